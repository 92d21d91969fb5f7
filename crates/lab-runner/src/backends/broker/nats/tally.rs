//! Accounts for every delivery that NATS makes: a consumer receives it, or it is set aside.

use std::collections::BTreeMap;

use crate::backends::broker::MessagePosition;

/// The deliveries of one run. NATS numbers each message's deliveries, so a gap shows one that was never fetched.
#[derive(Debug, Default)]
pub(super) struct Tally {
    /// By message: the highest delivery number that was fetched, and the highest that is accounted for.
    numbers: BTreeMap<MessagePosition, (u64, u64)>,
    /// Deliveries that were set aside, and are not yet recorded.
    set_aside: Vec<(MessagePosition, u64)>,
    /// The number of deliveries that went to a consumer.
    pub received: u64,
}

impl Tally {
    /// Records that NATS made this delivery.
    pub(crate) fn fetched(&mut self, place: MessagePosition, number: u64) {
        let (fetched, _) = self.numbers.entry(place).or_default();
        *fetched = number.max(*fetched);
    }

    /// Records that a consumer received this delivery. Earlier ones that no consumer received were set aside.
    pub(super) fn receive(&mut self, place: MessagePosition, number: u64) {
        let (_, accounted) = self.numbers.entry(place).or_default();
        self.set_aside.extend((*accounted + 1..number).map(|unused| (place, unused)));
        *accounted = number.max(*accounted);
        self.received += 1;
    }

    /// Ends the count when the run is over: every delivery that is left was set aside.
    pub(super) fn close(&mut self) {
        for (place, (fetched, accounted)) in std::mem::take(&mut self.numbers) {
            self.set_aside.extend((accounted + 1..=fetched).map(|unused| (place, unused)));
        }
    }

    /// The deliveries that were set aside since the last call.
    pub(crate) fn take_set_aside(&mut self) -> Vec<(MessagePosition, u64)> {
        std::mem::take(&mut self.set_aside)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_delivery_is_counted_once() {
        let place = MessagePosition { partition: 0, offset: 0 };
        let mut tally = Tally::default();
        tally.fetched(place, 3);
        tally.receive(place, 3);
        assert_eq!(tally.take_set_aside(), [(place, 1), (place, 2)]);
        tally.fetched(place, 4);
        tally.close();
        assert_eq!((tally.take_set_aside(), tally.received), (vec![(place, 4)], 1));
    }
}
