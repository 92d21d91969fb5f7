//! Assigns partitions to consumers, and rebalances when a lease expires or a consumer joins.

use super::{Ledger, StoredMessage};
use crate::backends::broker::{BrokerSettings, PollResult, Topology};

impl Ledger {
    /// Returns a partition's owner and generation.
    pub(super) fn owner(&self, partition: u64) -> (u64, u64) {
        let first = || (self.joined_or_next(self.terms.topology.first_owner(partition), 0), 1);
        self.owners.get(&partition).copied().unwrap_or_else(first)
    }

    /// Returns this consumer, or the next one if this one has not joined yet. Only the last consumer may join late.
    fn joined_or_next(&self, consumer: u64, now_us: u64) -> u64 {
        let BrokerSettings { topology, joins_us, .. } = self.terms;
        let has_joined =
            topology.last_consumer() != Some(consumer) || joins_us.is_none_or(|at_us| at_us <= now_us);
        if has_joined { consumer } else { topology.owner_after(consumer) }
    }

    /// Returns when the last consumer joined, if this partition is assigned to it and still with its previous owner.
    fn pending_move_us(&self, partition: u64, now_us: u64) -> Option<u64> {
        let BrokerSettings { topology, joins_us, .. } = self.terms;
        let is_assigned = topology.last_consumer() == Some(topology.first_owner(partition));
        joins_us.filter(|at_us| *at_us <= now_us && is_assigned && !self.given.contains(&partition))
    }

    /// Returns when a late consumer joins, if it has not yet and messages wait for it.
    pub(super) fn joins_for_work(&self, consumer: u64, now_us: u64) -> Option<u64> {
        let BrokerSettings { topology, joins_us, .. } = self.terms;
        let is_assigned = |at: &usize| topology.first_owner(self.messages[*at].place.partition) == consumer;
        joins_us.filter(|at_us| {
            *at_us > now_us
                && topology.last_consumer() == Some(consumer)
                && self.queue.firsts().iter().any(is_assigned)
        })
    }

    /// Returns when a message may be delivered. An unacknowledged one goes at once to a consumer that joins and gets
    /// its partition.
    pub(super) fn due_us(&self, kept: &StoredMessage, now_us: u64) -> u64 {
        let joined_us = self.pending_move_us(kept.place.partition, now_us).filter(|_| kept.leased);
        joined_us.unwrap_or(kept.from_us)
    }

    /// Returns a partition's generation, which starts at 1 and grows with each rebalance.
    pub(super) fn generation(&self, partition: u64) -> u64 {
        self.owners.get(&partition).map_or(1, |(_, generation)| *generation)
    }

    /// Returns the consumer that gets a partition's first message next. If the message is unacknowledged, that happens
    /// when its lease expires, and by then the owner counts as gone.
    pub(super) fn next_owner(&self, first: &StoredMessage, now_us: u64) -> u64 {
        let (partition, topology) = (first.place.partition, self.terms.topology);
        let (owner, _) = self.owner(partition);
        if self.pending_move_us(partition, now_us).is_some() {
            return topology.first_owner(partition);
        }
        if self.terms.rebalances && first.leased {
            self.joined_or_next(topology.owner_after(owner), now_us)
        } else {
            owner
        }
    }

    pub(super) fn rebalance(&mut self, at: usize, to: u64, now_us: u64) -> Option<PollResult> {
        let Topology::Partitioned { .. } = self.terms.topology else { return None };
        let partition = self.messages[at].place.partition;
        let (from, generation) = self.owner(partition);
        if from == to {
            return None;
        }
        let behind: Vec<usize> = self.queue.behind(partition, self.messages[at].rank).collect();
        let joined = self.pending_move_us(partition, now_us).is_some();
        if joined {
            self.given.push(partition);
        }
        for each in behind.into_iter().chain([at]) {
            let kept = &mut self.messages[each];
            if std::mem::take(&mut kept.leased) {
                kept.from_us = kept.from_us.min(now_us);
            }
        }
        let generation = generation + 1;
        self.owners.insert(partition, (to, generation));
        self.rewind(partition, now_us);
        Some(PollResult::Moved { partition, from, generation, joined })
    }
}
