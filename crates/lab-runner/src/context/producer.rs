//! Decides whether the broker stores a send, which may fail on its way or have the wrong sequence number.

use model::journal::event::{Event, Message};
use model::spec::FaultKind;

use super::Tools;
use crate::backends::broker::producer::Sequences;

/// The setting for the percentage of messages whose first send fails.
const FAILED_SETTING: &str = "failed_sends";

impl Tools {
    /// Makes this actor an idempotent producer.
    pub(crate) fn number_messages(&mut self) {
        self.messages.sequences = Some(Sequences::default());
    }

    /// Whether this actor is an idempotent producer.
    pub(crate) fn numbers_messages(&self) -> bool {
        self.messages.sequences.is_some()
    }

    /// Returns an idempotent producer's number for a message, and the number that the broker expects.
    pub(super) fn sequence_numbers(&mut self, message: &Message) -> Option<(u64, u64)> {
        let sequences = self.messages.sequences.as_mut()?;
        Some(sequences.number(&message.id, self.messages.network.partition(message, self.now_us)))
    }

    /// Returns the event that says why the broker does not store this send, and whether the publisher still gets a
    /// confirmation. Returns `None` if nothing stops the send.
    pub(super) fn stops_send(
        &mut self,
        message: &Message,
        step: &str,
        numbers: Option<(u64, u64)>,
    ) -> Option<(Event, bool)> {
        let (id, now_us) = (message.id.clone(), self.now_us);
        if self.send_fails(message, step) {
            return Some((Event::SendFailed { message: id }, false));
        }
        let is_reached = !self.messages.network.is_down(now_us);
        let (sequence, expected) =
            numbers.filter(|(sequence, expected)| is_reached && sequence != expected)?;
        Some((Event::OutOfSequence { message: id, sequence, expected }, sequence < expected))
    }

    /// Whether the spec or the seed makes this send fail. The seed does so at most once for each message.
    fn send_fails(&mut self, message: &Message, step: &str) -> bool {
        self.has_fault_at(step, FaultKind::FailedSend)
            || self.messages.network.named().strikes(FaultKind::FailedSend, message)
            || self.draws(FAILED_SETTING, &["failed-send", &message.id])
                && self.messages.failed_sends.insert(message.id.clone())
    }
}
