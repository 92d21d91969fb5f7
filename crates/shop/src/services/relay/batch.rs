//! Cuts a batch of outbox rows into waves, whose events the relay may publish side by side.

use std::collections::VecDeque;

use model::journal::event::Message;

/// The events of a batch that are still to be published, oldest first.
pub(super) struct Batch<'a>(VecDeque<&'a Message>);

impl<'a> Batch<'a> {
    pub(super) fn new(events: &'a [Message]) -> Self {
        Self(events.iter().collect())
    }

    /// Takes the oldest events, and stops before the first that repeats a key. Two events of one order are thus never
    /// in flight together, and the waves keep the outbox's order.
    pub(super) fn next_wave(&mut self) -> Option<Vec<&'a Message>> {
        let mut wave = vec![self.0.pop_front()?];
        while let Some(event) = self.0.pop_front_if(|next| wave.iter().all(|other| other.key != next.key)) {
            wave.push(event);
        }
        Some(wave)
    }

    /// Drops the later events of each key whose publish has failed. They would overtake its retry.
    pub(super) fn stop_failed_keys(&mut self, wave: &[&Message], confirmed: &[&Message]) {
        for sent in wave {
            let is_confirmed = confirmed.iter().any(|event| event.id == sent.id);
            if !is_confirmed {
                self.0.retain(|event| event.key != sent.key);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::state::schema::event;

    #[test]
    fn a_key_has_one_event_in_flight_and_stops_at_a_failure() {
        let events = [(1, 1), (2, 1), (1, 2), (2, 2), (3, 1), (2, 3), (1, 3)]
            .map(|(order, version)| event(order, version, ""));
        let mut batch = Batch::new(&events);
        let first = batch.next_wave().expect("a wave");
        assert_eq!(first, [&events[0], &events[1]]);
        batch.stop_failed_keys(&first, &[&events[1]]);
        assert_eq!(batch.next_wave(), Some(vec![&events[3], &events[4]]));
        assert_eq!(batch.next_wave(), Some(vec![&events[5]]));
        assert_eq!(batch.next_wave(), None);
    }
}
