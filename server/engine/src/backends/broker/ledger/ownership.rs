//! Assigns partitions to consumers, and rebalances when a lease expires or a consumer joins.

use super::{Kept, Ledger};
use crate::backends::broker::{Taken, Terms, Topology};

impl Ledger {
    /// Whose a partition is, and the how-many-th owner that is.
    pub(super) fn owner(&self, partition: u64) -> (u64, u64) {
        let first = || (self.present(self.terms.topology.first_owner(partition), 0), 1);
        self.owners.get(&partition).copied().unwrap_or_else(first)
    }

    /// The consumer, or the next one who is there already: the last one may join late.
    fn present(&self, consumer: u64, now_us: u64) -> u64 {
        let Terms { topology, joins_us, .. } = self.terms;
        let is_there =
            topology.last_consumer() != Some(consumer) || joins_us.is_none_or(|at_us| at_us <= now_us);
        if is_there { consumer } else { topology.owner_after(consumer) }
    }

    /// When the last consumer joined, if this partition is assigned to it and still with its previous owner.
    fn is_to_move(&self, partition: u64, now_us: u64) -> Option<u64> {
        let Terms { topology, joins_us, .. } = self.terms;
        let is_its = topology.last_consumer() == Some(topology.first_owner(partition));
        joins_us.filter(|at_us| *at_us <= now_us && is_its && !self.given.contains(&partition))
    }

    /// When a consumer joins who is not there yet, if work waits for it.
    pub(super) fn joins_for_work(&self, consumer: u64, now_us: u64) -> Option<u64> {
        let Terms { topology, joins_us, .. } = self.terms;
        let is_its = |at: &usize| topology.first_owner(self.kept[*at].place.partition) == consumer;
        joins_us.filter(|at_us| {
            *at_us > now_us
                && topology.last_consumer() == Some(consumer)
                && self.line.firsts().iter().any(is_its)
        })
    }

    /// When a message may be delivered. An unacknowledged one goes at once to a consumer that joins and gets its
    /// partition.
    pub(super) fn due_us(&self, kept: &Kept, now_us: u64) -> u64 {
        let joined_us = self.is_to_move(kept.place.partition, now_us).filter(|_| kept.leased);
        joined_us.unwrap_or(kept.from_us)
    }

    /// The how-many-th owner a partition has.
    pub(super) fn generation(&self, partition: u64) -> u64 {
        self.owners.get(&partition).map_or(1, |(_, generation)| *generation)
    }

    /// Which consumer gets a partition's first message next. If it is unacknowledged, that happens when its lease
    /// expires, and by then the owner counts as gone.
    pub(super) fn next_owner(&self, first: &Kept, now_us: u64) -> u64 {
        let (partition, topology) = (first.place.partition, self.terms.topology);
        let (owner, _) = self.owner(partition);
        if self.is_to_move(partition, now_us).is_some() {
            return topology.first_owner(partition);
        }
        if self.terms.rebalances && first.leased {
            self.present(topology.owner_after(owner), now_us)
        } else {
            owner
        }
    }

    pub(super) fn change_hands(&mut self, at: usize, to: u64, now_us: u64) -> Option<Taken> {
        let Topology::Partitioned { .. } = self.terms.topology else { return None };
        let partition = self.kept[at].place.partition;
        let (from, generation) = self.owner(partition);
        if from == to {
            return None;
        }
        let behind: Vec<usize> = self.line.behind(partition, self.kept[at].rank).collect();
        let joined = self.is_to_move(partition, now_us).is_some();
        if joined {
            self.given.push(partition);
        }
        for each in behind.into_iter().chain([at]) {
            let kept = &mut self.kept[each];
            if std::mem::take(&mut kept.leased) {
                kept.from_us = kept.from_us.min(now_us);
            }
        }
        let generation = generation + 1;
        self.owners.insert(partition, (to, generation));
        self.rewind(partition, now_us);
        Some(Taken::Moved { partition, from, generation, joined })
    }
}
