//! Steps with which an operator republishes dead letters.

use std::sync::Arc;

use model::journal::event::{Event, Redriven};

use super::{Halt, Tools};
use crate::backends::broker::DeadLetter;
use crate::backends::broker::network::MayPublish;

impl Tools {
    /// Returns a token that keeps the operator active, because its holder may still publish.
    pub(crate) fn may_publish(&self) -> Arc<MayPublish> {
        self.messages.network.may_publish()
    }

    /// Whether any actor may still publish.
    pub(crate) fn has_publishers(&self) -> bool {
        self.messages.network.has_publishers()
    }

    /// Returns the first dead letter that has not been redriven, in the order of the source.
    pub(crate) async fn next_dead_letter(&mut self) -> Result<Option<DeadLetter>, Halt> {
        let letters = self.messages.network.broker().dead_letters().await.map_err(Halt::from_unreachable)?;
        Ok(letters.into_iter().find(|letter| !letter.redriven))
    }

    /// Publishes a dead letter again, if it is still one.
    pub(crate) async fn redrive(&mut self, letter: &DeadLetter) -> Result<(), Halt> {
        self.operation.id.clone_from(&letter.message.id);
        let mut draft = self.start_step("redrive", None).await?;
        // The user may have redriven it first.
        let letters = self.messages.network.broker().dead_letters().await.map_err(Halt::from_unreachable)?;
        if !letters.iter().any(|other| other.message.id == letter.message.id && !other.redriven) {
            draft.event = Event::NothingThere;
            return self.record_and_wake(draft).await;
        }
        let place = self
            .messages
            .network
            .broker()
            .redrive(letter, self.now_us)
            .await
            .map_err(Halt::from_unreachable)?;
        let message = letter.message.id.clone();
        draft.event = Event::Redriven(Redriven { message, partition: place.partition, offset: place.offset });
        self.record_and_wake(draft).await
    }
}
