//! Keeps the unfinished messages in delivery order.
//!
//! Ranks have gaps, so that a message can be inserted between two others. The next message, overall or of one
//! partition, is found without scanning finished ones.

use std::collections::BTreeMap;
use std::ops::Bound;

/// The distance between the ranks of two messages that were appended in turn. It can be halved 20 times.
const GAP: u64 = 1 << 20;

/// The unfinished messages, ordered by rank. A slot is a message's index in its ledger.
#[derive(Debug, Default)]
pub(super) struct DeliveryQueue {
    all: BTreeMap<u64, Entry>,
    partitions: BTreeMap<u64, BTreeMap<u64, usize>>,
}

#[derive(Debug, Clone, Copy)]
struct Entry {
    slot: usize,
    partition: u64,
}

impl DeliveryQueue {
    /// Returns all slots, in order.
    pub(super) fn slots(&self) -> impl Iterator<Item = usize> + '_ {
        self.all.values().map(|entry| entry.slot)
    }

    /// Returns the slots strictly between two ranks, in order.
    pub(super) fn between(&self, from: u64, to: u64) -> impl Iterator<Item = usize> + '_ {
        let inner = (from < to).then(|| self.all.range((Bound::Excluded(from), Bound::Excluded(to))));
        inner.into_iter().flatten().map(|(_, entry)| entry.slot)
    }

    /// Returns the first slot of each partition, in queue order.
    pub(super) fn firsts(&self) -> Vec<usize> {
        let firsts = self.partitions.values().filter_map(BTreeMap::first_key_value);
        let mut firsts: Vec<(u64, usize)> = firsts.map(|(rank, slot)| (*rank, *slot)).collect();
        firsts.sort_unstable();
        firsts.into_iter().map(|(_, slot)| slot).collect()
    }

    /// Returns a partition's slots after this rank, in order.
    pub(super) fn behind(&self, partition: u64, rank: u64) -> impl Iterator<Item = usize> + '_ {
        let behind = (Bound::Excluded(rank), Bound::Unbounded);
        self.partitions
            .get(&partition)
            .into_iter()
            .flat_map(move |queue| queue.range(behind))
            .map(|(_, slot)| *slot)
    }

    /// Returns the rank after the last entry.
    pub(super) fn end(&self) -> u64 {
        self.all.last_key_value().map_or(0, |(rank, _)| *rank) + GAP
    }

    /// Returns a free rank directly after this one, if there is one.
    pub(crate) fn room_behind(&self, rank: u64) -> Option<u64> {
        let next = self.all.range((Bound::Excluded(rank), Bound::Unbounded)).next();
        let next = next.map_or(rank + 2 * GAP, |(next, _)| *next);
        (next - rank > 1).then(|| rank + (next - rank) / 2)
    }

    /// Returns a free rank directly before this one, if there is one.
    pub(crate) fn room_before(&self, rank: u64) -> Option<u64> {
        let previous = self.all.range(..rank).next_back().map_or(0, |(previous, _)| *previous);
        (rank - previous > 1).then(|| previous + (rank - previous) / 2)
    }

    /// Inserts an entry at a free rank.
    pub(super) fn join(&mut self, rank: u64, slot: usize, partition: u64) {
        self.all.insert(rank, Entry { slot, partition });
        self.partitions.entry(partition).or_default().insert(rank, slot);
    }

    /// Removes the entry at this rank, if there is one.
    pub(super) fn leave(&mut self, rank: u64) {
        let Some(Entry { partition, .. }) = self.all.remove(&rank) else { return };
        if let Some(queue) = self.partitions.get_mut(&partition) {
            queue.remove(&rank);
        }
    }

    /// Renumbers all entries with gaps between them. Returns the slots with their ranks.
    pub(super) fn spread(&mut self) -> Vec<(usize, u64)> {
        let all = std::mem::take(&mut self.all);
        self.partitions.clear();
        let mut ranks = Vec::with_capacity(all.len());
        for Entry { slot, partition } in all.into_values() {
            let rank = self.end();
            self.join(rank, slot, partition);
            ranks.push((slot, rank));
        }
        ranks
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn queue(partitions: &[u64]) -> DeliveryQueue {
        let mut queue = DeliveryQueue::default();
        for (slot, partition) in partitions.iter().enumerate() {
            queue.join(queue.end(), slot, *partition);
        }
        queue
    }

    #[test]
    fn partition_heads_come_in_queue_order() {
        let mut queue = queue(&[2, 2, 0, 1, 0]);
        assert_eq!(queue.firsts(), [0, 2, 3]);
        queue.leave(GAP);
        assert_eq!(queue.firsts(), [1, 2, 3], "a removed entry is skipped");
        assert_eq!(queue.behind(0, 3 * GAP).collect::<Vec<_>>(), [4]);
        assert_eq!(queue.slots().count(), 4);
    }

    #[test]
    fn spread_restores_gaps_between_ranks() {
        let mut queue = queue(&[0, 0]);
        let mut last = GAP;
        for slot in 2..100 {
            match queue.room_behind(last) {
                Some(rank) => {
                    assert!(last < rank && rank < 2 * GAP);
                    queue.join(rank, slot, 0);
                    last = rank;
                }
                None => {
                    let order: Vec<usize> = queue.slots().collect();
                    let spread = queue.spread();
                    assert_eq!(spread.iter().map(|(slot, _)| *slot).collect::<Vec<_>>(), order);
                    assert!(queue.room_behind(GAP).is_some() && queue.room_before(GAP).is_some());
                    return;
                }
            }
        }
        panic!("the room is never used up");
    }
}
