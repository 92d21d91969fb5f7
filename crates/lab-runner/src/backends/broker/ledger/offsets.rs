//! Tracks the messages between a partition's committed offset and its consumer's position.

use super::{Ledger, State};
use crate::backends::broker::Delivery;
use crate::backends::broker::group::Commit;

impl Ledger {
    /// Whether the delivery's partition has had the same owner since.
    pub fn is_current(&self, delivery: &Delivery) -> bool {
        delivery.generation == self.generation(delivery.place.partition)
    }

    /// Commits the offset after a delivery, which finishes every message that was read before it.
    pub fn commit(&mut self, delivery: &Delivery) -> Commit {
        let partition = delivery.place.partition;
        if !self.is_current(delivery) {
            return Commit::Refused { current: self.generation(partition) };
        }
        self.ack(delivery.place);
        let mut passed = Vec::new();
        let mut uncommitted = self.uncommitted.remove(&partition).unwrap_or_default();
        for at in
            uncommitted.extract_if(.., |at| self.messages[*at].place <= delivery.place).collect::<Vec<_>>()
        {
            let kept = &mut self.messages[at];
            if kept.state == (State::Uncommitted { is_processed: false }) && kept.place != delivery.place {
                passed.push(kept.message.id.clone());
            }
            kept.state = State::Done;
        }
        self.uncommitted.insert(partition, uncommitted);
        Commit::Stored { passed }
    }

    /// Takes a delivered message out of the queue without committing it, so that the next one can be read.
    pub(crate) fn read_on(&mut self, delivery: &Delivery, is_processed: bool) {
        if !self.is_current(delivery) {
            return;
        }
        for at in self.all_at(delivery.place) {
            if !self.messages[at].awaits_ack() {
                continue;
            }
            if self.messages[at].copy {
                self.end(at, State::Done);
            } else {
                self.end(at, State::Uncommitted { is_processed });
                self.uncommitted.entry(delivery.place.partition).or_default().push(at);
            }
        }
    }

    /// Rewinds the partitions of a restarted consumer.
    pub fn restart(&mut self, consumer: u64, now_us: u64) {
        let partitions: Vec<u64> = self.uncommitted.keys().copied().collect();
        for partition in partitions {
            if self.owner(partition).0 == consumer {
                self.rewind(partition, now_us);
            }
        }
    }

    /// Puts a partition's uncommitted messages back at the front of the queue, in order.
    pub(super) fn rewind(&mut self, partition: u64, now_us: u64) {
        for at in self.uncommitted.remove(&partition).unwrap_or_default().into_iter().rev() {
            let first = self.queue.slots().next();
            let rank = match first {
                Some(first) => self.rank_before(first),
                None => self.queue.end(),
            };
            let kept = &mut self.messages[at];
            (kept.state, kept.rank, kept.leased, kept.from_us) = (State::Open, rank, false, now_us);
            self.queue.join(rank, at, partition);
        }
    }
}
