//! The return of a consumer that has lost its partitions to a peer. It lives on, so what it keeps in memory may be stale.
//!
//! 1. It gets nothing until it *rejoins*. That is a move, which reserves a partition with a waiting record for it.
//! 2. The partition's owner ends its job, and then *gives the partition up*, which is a move too.
//! 3. The consumer takes the partition over as after a crash.

use std::collections::BTreeSet;
use std::time::Duration;

use super::rebalances::{Listener, Rebalance};
use super::{Cursor, Member};
use crate::model::{Delivery, Logs, PartitionId, Source};
use crate::{Act, BrokerStep, Process};

impl Cursor {
    pub(super) fn is_open_to(&self, process: Process) -> bool {
        self.reserved_for.is_none_or(|reserved| reserved == process)
    }
}

impl Logs {
    /// Whether the member's peers have taken over, and it has yet to rejoin.
    pub(super) fn is_away(&self, member: &Member) -> bool {
        let has_lost =
            member.lost.is_some() || self.evicted.contains(&(member.process, member.group.clone()));
        has_lost && self.has_peer(member) && !self.has_rejoined(member)
    }

    fn has_rejoined(&self, member: &Member) -> bool {
        let mut cursors = self.groups.get(&member.group).into_iter().flat_map(|group| group.cursors.values());
        cursors.any(|cursor| cursor.reserved_for == Some(member.process))
    }

    /// The moves with which a member that is away can rejoin: one for each share of partitions that it could get.
    pub(super) fn ways_to_rejoin(&self, id: &str, member: &Member) -> Vec<Delivery> {
        let Some(group) = self.groups.get(&member.group) else { return Vec::new() };
        let partitions = Vec::from_iter(member.topics.iter().flat_map(|topic| self.partitions_of(topic)));
        // A sticky assignor moves a partition only to even the members out.
        let owners_stay = group.is_sticky && partitions.len() < group.processes.len();
        let (mut ways, mut shares) = (Vec::new(), BTreeSet::new());
        for (partition_id, partition) in partitions {
            let cursor = self.cursor(&member.group, &partition_id);
            let next = match &cursor.owner {
                Some(_) if owners_stay => None,
                Some(owner) => self.next_index(owner, &partition_id),
                None => Some(cursor.committed.unwrap_or(0)),
            };
            let has_record =
                next.is_some_and(|next| next < partition.records.len()) && !cursor.keeps_failing();
            if has_record && shares.insert(group.share_of(&partition_id)) {
                ways.extend(self.handover(id, Act::Rejoin, &partition_id));
            }
        }
        ways
    }

    /// The move in which a member gives up what is reserved for another.
    pub(super) fn revocation(&self, id: &str, member: &Member) -> Option<Delivery> {
        let mut cursors = self.groups.get(&member.group)?.cursors.iter();
        let (partition, _) = cursors
            .find(|(_, cursor)| cursor.owner.as_deref() == Some(id) && !cursor.is_open_to(member.process))?;
        self.handover(id, Act::Revoke, partition)
    }

    fn handover(&self, id: &str, act: Act, partition: &PartitionId) -> Option<Delivery> {
        let member = self.members.get(id)?;
        let share = self.groups.get(&member.group)?.share_of(partition);
        let places = Vec::from_iter(share.iter().map(PartitionId::to_string));
        let title = match act {
            Act::Rejoin => format!("rejoins its group, which moves {} to it", places.join(", ")),
            _ => format!("gives up {} in a rebalance", places.join(", ")),
        };
        Some(Delivery {
            step: BrokerStep { subject: partition.to_string(), places, ..BrokerStep::new(act, title) },
            name: None,
            is_deferred: false,
            delay: Duration::ZERO,
            process: member.process,
            source: Source::Log { member: id.to_owned(), partition: partition.clone(), index: 0 },
            is_successor: false,
        })
    }

    /// A member that does not know of its loss yet hears of it with its next heartbeat.
    pub(super) fn begin_return(&mut self, id: &str, partition: &PartitionId) {
        let Some(member) = self.members.get_mut(id) else { return };
        let Some(group) = self.groups.get_mut(&member.group) else { return };
        member.job.has_returned = true;
        for mate in group.share_of(partition).into_iter().filter(|mate| member.topics.contains(&mate.topic)) {
            group.cursors.entry(mate).or_default().reserved_for = Some(member.process);
        }
    }

    /// The member stays the owner until this job ends, so that its listener can commit.
    pub(super) fn begin_revocation(&mut self, id: &str) {
        self.commit_before_rebalance(id);
        let Some(member) = self.members.get_mut(id) else { return };
        let Some(group) = self.groups.get_mut(&member.group) else { return };
        for cursor in group.cursors.values_mut().filter(|cursor| cursor.owner.as_deref() == Some(id)) {
            cursor.is_revoked = !cursor.is_open_to(member.process);
        }
        if self.rebalances_at_takeovers || group.listener == Listener::Active {
            member.rebalance = Rebalance::Announced;
            member.job.is_rebalance = true;
            // A cooperative client joins a second time when it has given something up.
            member.job.revokes_first = true;
        }
    }

    pub(super) fn end_revocations(&mut self, process: Process) {
        let own = self.ids_where(|member| member.process == process);
        for cursor in self.groups.values_mut().flat_map(|group| group.cursors.values_mut()) {
            if cursor.is_revoked && cursor.owner.as_ref().is_some_and(|owner| own.contains(owner)) {
                cursor.free(self.joined);
            }
        }
    }
}
