//! Steps of a consumer that commits offsets, as in a Kafka consumer group.

use std::slice;
use std::sync::Arc;

use model::journal::event::{COMMITTED_OFFSET, Event};

use super::{Delivery, Halt, Tools};
use crate::Error;
use crate::backends::broker::group::{Commit, ConsumerGroup};
use crate::backends::broker::network::Network;

fn group(network: &Network) -> Result<&dyn ConsumerGroup, Halt> {
    network.broker().group().ok_or_else(|| Halt::Broken(Error::new("this broker has no offset commits")))
}

impl Tools {
    /// Commits the offset after this delivery, and so every earlier offset of its partition. If the commit is lost, the
    /// consumer still continues with the next message.
    ///
    /// # Errors
    /// When the process crashes.
    pub(crate) async fn commit_offset(&mut self, delivery: &Delivery) -> Result<(), Halt> {
        let (network, message) = (Arc::clone(&self.messages.network), delivery.message.id.clone());
        self.steps.about = Some(message.clone());
        let mut draft = self.start_step("ack", None).await?;
        if network.loses_ack(slice::from_ref(delivery), self.now_us) {
            group(&network)?.read_on(delivery, true);
            draft.event = Event::AckLost { message };
            draft.raw.insert(COMMITTED_OFFSET.into(), (delivery.place.offset + 1).to_string());
            return self.record_and_wake(draft).await;
        }
        let offset = delivery.place.offset + 1;
        let passed = match group(&network)?.commit(delivery) {
            Commit::Refused { current } => {
                draft.event = Event::CommitRefused { message, generation: delivery.generation, current };
                return self.record_and_wake(draft).await;
            }
            Commit::Stored { passed } => passed,
        };
        draft.event = Event::Acked { message };
        draft.raw.insert(COMMITTED_OFFSET.into(), offset.to_string());
        self.record_and_wake(draft).await?;
        for message in passed {
            self.turn.note(self.draft(Event::CommittedPast { message, offset })).await?;
        }
        Ok(())
    }

    /// Leaves a failed delivery uncommitted, and goes on to the next message of its partition.
    ///
    /// # Errors
    /// When the process crashes.
    pub(crate) async fn read_on(&mut self, delivery: &Delivery, reason: &str) -> Result<(), Halt> {
        self.steps.about = Some(delivery.message.id.clone());
        let mut draft = self.start_step("skip", None).await?;
        group(&self.messages.network)?.read_on(delivery, false);
        draft.event = Event::Skipped { message: delivery.message.id.clone(), reason: reason.to_owned() };
        self.record_and_wake(draft).await
    }

    /// Moves the consumer's position back to a failed delivery, which it reads again after a delay.
    ///
    /// # Errors
    /// When the process crashes.
    pub(crate) async fn seek_back(&mut self, delivery: &Delivery, reason: &str) -> Result<(), Halt> {
        self.steps.about = Some(delivery.message.id.clone());
        let mut draft = self.start_step("seek", None).await?;
        // The position of a consumer that has lost the partition does not move the new owner's.
        draft.event = if group(&self.messages.network)?.is_current(delivery) {
            self.give_back(delivery, reason).await?
        } else {
            Event::Nacked { message: delivery.message.id.clone(), reason: reason.to_owned(), again_us: 0 }
        };
        self.record_and_wake(draft).await
    }

    /// Resets a restarted consumer's positions to the committed offsets.
    pub(crate) fn resume_from_committed(&mut self, consumer: u64) -> Result<(), Error> {
        group(&self.messages.network).map_err(Halt::into_error)?.restart(consumer, self.now_us);
        self.turn.changed();
        Ok(())
    }
}
