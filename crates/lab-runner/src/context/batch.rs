//! Steps that handle a batch of messages in one transaction and acknowledge them together.
//!
//! A commit and an ack cost more than most writes, so many consumers take a batch. The risk is that a consumer that
//! crashes before its ack gets the whole batch again.

use std::slice;

use model::journal::event::{Event, Text};

use super::{Delivery, Halt, Isolation, Tools};

/// The setting for the batch size.
pub(crate) const TOGETHER_SETTING: &str = "together";
/// The setting for when a consumer acknowledges a message: 1 means before handling it.
pub(crate) const ACKNOWLEDGED_SETTING: &str = model::spec::settings::ACKNOWLEDGED;
/// The reason for rejecting a message that the consumer has not tried to handle.
const BEHIND_REJECTED: &str = "one before it in its batch was given back";

/// The state of a consumer's current batch.
#[derive(Debug, Default)]
pub(super) struct Batch {
    /// Whether messages are acknowledged before they are handled.
    acks_first: bool,
    /// Whether acknowledgements wait for the commit.
    is_open: bool,
    /// The deliveries that were handled and are not acknowledged yet.
    handled: Vec<Delivery>,
    /// Whether the current message was acknowledged before it was handled.
    is_acked: bool,
}

impl Batch {
    pub(super) fn new(acks_first: bool) -> Self {
        Self { acks_first, ..Self::default() }
    }

    fn open(&mut self) {
        self.discard();
        self.is_open = true;
    }

    /// Ends the batch and returns the deliveries to acknowledge.
    fn close(&mut self) -> Vec<Delivery> {
        std::mem::replace(self, Self::new(self.acks_first)).handled
    }

    /// Forgets a batch that was not closed; the broker redelivers its messages.
    pub(super) fn discard(&mut self) {
        *self = Self::new(self.acks_first);
    }

    /// Whether no acknowledgement is sent now: it was sent before handling, or it follows the batch's commit.
    pub(crate) fn defers_ack(&mut self, delivery: &Delivery) -> bool {
        if self.is_acked {
            return true;
        }
        if self.is_open {
            self.handled.push(delivery.clone());
        }
        self.is_open
    }
}

impl Tools {
    /// Whether a consumer takes a batch when several messages are waiting.
    pub(crate) fn takes_several(&self) -> bool {
        self.spec.setting(TOGETHER_SETTING) > 1
            && self.messages.network.is_partitioned()
            && !self.batch.acks_first
    }

    /// Acknowledges a message before it is handled, if this consumer does so. The broker will then never redeliver it.
    ///
    /// # Errors
    /// When the process crashes.
    pub(crate) async fn ack_first(&mut self, delivery: &Delivery) -> Result<(), Halt> {
        if self.batch.acks_first {
            self.ack_after(delivery, || ()).await?;
            self.batch.is_acked = true;
        }
        Ok(())
    }

    /// Takes the messages that follow `first` in its partition, and begins the transaction that handles them all.
    pub(crate) async fn open_batch(&mut self, first: Delivery) -> Result<Vec<Delivery>, Halt> {
        let more = self.spec.setting(TOGETHER_SETTING).saturating_sub(1);
        let behind = self
            .messages
            .network
            .take_behind(&first, self.now_us, more)
            .await
            .map_err(Halt::from_unreachable)?;
        for (delivery, fault) in &behind {
            if let Some(fault) = fault {
                self.record_message_fault(fault.clone()).await?;
            }
            let mut draft = self.draft(Event::NothingThere);
            self.describe_delivery(&mut draft, delivery).await;
            self.turn.note(draft).await?;
        }
        self.operation.id = Text::default();
        self.begin(Isolation::ToWrite).await?;
        self.batch.open();
        Ok(std::iter::once(first).chain(behind.into_iter().map(|(delivery, _)| delivery)).collect())
    }

    /// Commits, acknowledges the handled messages, and returns the rest to the broker, because they follow a message
    /// that will be redelivered.
    pub(crate) async fn close_batch(&mut self, rest: &[Delivery]) -> Result<(), Halt> {
        let handled = self.batch.close();
        self.operation.id = Text::default();
        self.commit().await?;
        if !handled.is_empty() {
            self.ack_all(&handled, || ()).await?;
        }
        for delivery in rest {
            self.set_operation(&delivery.message.id);
            // If the broker is unreachable, the message is redelivered after its ack timeout.
            if self.messages.network.release(delivery, self.now_us).await.map_err(Halt::from_unreachable)? {
                let (message, reason) = (delivery.message.id.clone(), BEHIND_REJECTED.to_owned());
                self.turn.note(self.draft(Event::Nacked { message, reason, again_us: 0 })).await?;
            }
        }
        self.turn.changed();
        Ok(())
    }

    /// Acknowledges one delivery, after an action that must be visible when the ack is recorded.
    pub(super) async fn ack_after(
        &mut self,
        delivery: &Delivery,
        before: impl FnOnce() + Send,
    ) -> Result<(), Halt> {
        self.ack_all(slice::from_ref(delivery), before).await
    }

    /// Acknowledges deliveries in one request to the broker: one step, with an entry for each delivery.
    async fn ack_all(&mut self, deliveries: &[Delivery], before: impl FnOnce() + Send) -> Result<(), Halt> {
        let Some((first, others)) = deliveries.split_first() else { return Ok(()) };
        self.steps.about = Some(first.message.id.clone());
        self.operation.id.clone_from(&first.message.id);
        let mut draft = self.start_step("ack", None).await?;
        let taken =
            self.messages.network.ack(deliveries, self.now_us).await.map_err(Halt::from_unreachable)?;
        before();
        let ack_event = |delivery: &Delivery| {
            let message = delivery.message.id.clone();
            if taken { Event::Acked { message } } else { Event::AckLost { message } }
        };
        draft.event = ack_event(first);
        self.record_and_wake(draft).await?;
        for delivery in others {
            self.operation.id.clone_from(&delivery.message.id);
            self.turn.note(self.draft(ack_event(delivery))).await?;
        }
        Ok(())
    }
}
