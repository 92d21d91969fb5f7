//! The members of a consumer group: how they join, leave and are turned away.

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;

use super::rebalances::{Listener, Rebalance};
use super::{Group, Job, Member};
use crate::limits::PARTITIONS_MAX;
use crate::model::{Logs, PartitionId};
use crate::{ConnectionId, Process};

/// A request to join a group.
pub(crate) struct Join {
    /// Empty for a new member.
    pub id: String,
    pub group: String,
    pub client_id: String,
    /// `group.instance.id`.
    pub instance: Option<String>,
    pub process: Process,
    pub connection: ConnectionId,
    pub topics: BTreeSet<String>,
    /// The name of its assignor, such as `range`.
    pub assignor: String,
    /// Its topics and partitions, as its assignor reads them.
    pub subscription: Bytes,
}

/// The group as a member sees it. It is the leader, so its assignor divides the partitions.
pub(crate) struct Joined {
    pub id: String,
    pub generation: i32,
    /// How many members there seem to be. With one for each partition, the assignor shows which it never separates.
    pub members: usize,
    pub subscription: Bytes,
}

/// What a heartbeat tells a member.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Standing {
    Member,
    MustRejoin,
    Unknown,
}

impl Logs {
    pub(crate) fn join(&mut self, mut join: Join) -> Joined {
        // Some clients leave, or close their connection, before they join again.
        let is_called = |(id, member): &(&String, &Member)| {
            let is_same = member.process == join.process && member.group == join.group;
            member.rebalance != Rebalance::None && (**id == join.id || is_same && join.id.is_empty())
        };
        let called = self.members.iter().find(is_called).map(|(id, _)| id.clone());
        let called = called.and_then(|id| self.members.remove_entry(&id));
        let id = match &called {
            Some((id, _)) => id.clone(),
            None if self.members.contains_key(&join.id) => join.id.clone(),
            None => format!("member-{}", self.joined + 1),
        };
        self.remove_member(&id);
        // A client drops the answer to its join if an earlier heartbeat is refused meanwhile, and joins as a new member.
        // Kafka would end the abandoned member's session, so that member must not keep the topics.
        let abandoned = self.ids_where(|member| {
            member.connection == join.connection && member.group == join.group && !member.has_synced
        });
        for id in &abandoned {
            self.remove_member(id);
        }
        self.joined += 1;
        let in_group = || self.members.values().filter(|other| other.group == join.group);
        let mut ceded = BTreeSet::new();
        if in_group().any(|other| other.process == join.process && other.topics == join.topics) {
            ceded = std::mem::take(&mut join.topics);
        }
        let has_rivals = in_group().any(|other| other.process != join.process);
        self.subscribers.extend(join.topics.iter().map(|topic| (join.process, topic.clone())));
        let is_new = self.is_running;
        let group =
            self.groups.entry(join.group.clone()).or_insert_with(|| Group { is_new, ..Group::default() });
        group.has_rivals |= has_rivals;
        group.is_sticky = join.assignor.contains("sticky");
        group.processes.insert(join.process);
        group.generation = group.generation.wrapping_add(1);
        let generation = group.generation;
        // A later subscription may name the partitions that its member has, which no two members can share.
        let first =
            group.subscriptions.entry(join.topics.clone()).or_insert(join.subscription.clone()).clone();
        let is_rebalance = called.as_ref().is_some_and(|(_, member)| member.job.is_rebalance);
        let revokes_first = called.as_ref().is_some_and(|(_, member)| member.job.revokes_first);
        let mut member = Member {
            process: join.process,
            connection: join.connection,
            group: join.group,
            client_id: join.client_id,
            instance: join.instance,
            undivided: join.topics.clone(),
            topics: join.topics,
            ceded,
            joined: self.joined,
            assigned: None,
            rebalance: if called.is_some() { Rebalance::Joined } else { Rebalance::None },
            has_synced: false,
            positions: BTreeMap::new(),
            paused: BTreeSet::new(),
            job: Job { is_rebalance, revokes_first, ..Job::default() },
            lost: None,
        };
        member.assigned = self.assignment_for(&id, &member);
        let partitions = member.topics.iter().flat_map(|topic| self.partitions_of(topic)).count();
        let (members, subscription) = match member.topics.len() > 1 && self.has_rivals(&member) {
            true => (partitions.clamp(1, PARTITIONS_MAX), first),
            false => (1, join.subscription),
        };
        self.members.insert(id.clone(), member);
        Joined { id, generation, members, subscription }
    }

    /// Why the members of a process cannot be scheduled as they would run.
    pub(crate) fn membership_doubt(&self, id: &str) -> Option<String> {
        let member = self.members.get(id)?;
        let is_rival = |other: &&Member| {
            let is_same_client = other.process == member.process && other.client_id == member.client_id;
            is_same_client && !std::ptr::eq(*other, member) && !other.topics.is_disjoint(&member.topics)
        };
        let rival = self.members.values().find(is_rival)?;
        Some(format!(
            "two consumers in one process, of the groups {} and {}, read one topic under one client id, so their fetches \
             cannot be told apart; give each a client id of its own",
            rival.group, member.group
        ))
    }

    /// Kafka would fence one of two members with the same instance id.
    pub(crate) fn instance_doubt(&self, id: &str) -> Option<String> {
        let member = self.members.get(id).filter(|member| member.instance.is_some())?;
        let is_twin = |other: &Member| {
            other.process != member.process
                && other.group == member.group
                && other.instance == member.instance
        };
        self.members.values().any(is_twin).then(|| {
            format!(
                "two consumers of the group {} have one group.instance.id, so Kafka would fence one of them; give each \
                 its own",
                member.group
            )
        })
    }

    pub(crate) fn has_idle_member(&self, process: Process) -> bool {
        self.members_of(process)
            .any(|(_, member)| member.ceded.iter().flat_map(|topic| self.partitions_of(topic)).count() > 1)
    }

    /// A member that was told to join again is expected back.
    pub(crate) fn leave(&mut self, id: &str) {
        if self.members.get(id).is_some_and(|member| member.rebalance == Rebalance::None) {
            self.remove_member(id);
        }
    }

    pub(crate) fn disconnect(&mut self, connection: ConnectionId) {
        self.ids_where(|member| member.connection == connection).iter().for_each(|id| self.leave(id));
    }

    pub(crate) fn end_process(&mut self, process: Process) {
        self.ids_where(|member| member.process == process).iter().for_each(|id| self.remove_member(id));
        self.evicted.retain(|(evicted, _)| *evicted != process);
        self.consumers.remove(&process);
    }

    pub(super) fn ids_where(&self, is_wanted: impl Fn(&Member) -> bool) -> Vec<String> {
        self.members.iter().filter(|(_, member)| is_wanted(member)).map(|(id, _)| id.clone()).collect()
    }

    fn remove_member(&mut self, id: &str) {
        if self.members.remove(id).is_some() {
            self.free_partitions(id);
        }
    }

    pub(super) fn free_partitions(&mut self, id: &str) -> BTreeSet<PartitionId> {
        let mut freed = BTreeSet::new();
        for (partition, cursor) in self.groups.values_mut().flat_map(|group| &mut group.cursors) {
            if cursor.owner.as_deref() == Some(id) {
                cursor.free(self.joined);
                freed.insert(partition.clone());
            }
        }
        freed
    }

    pub(crate) fn heartbeat(&mut self, id: &str) -> Standing {
        if self.members.get(id).is_some_and(|member| self.must_rejoin(member) && member.job.has_returned) {
            self.evict(id);
        }
        match self.members.get(id).map(|member| member.rebalance) {
            None => Standing::Unknown,
            Some(Rebalance::Announced) => Standing::MustRejoin,
            Some(_) => Standing::Member,
        }
    }

    /// A member that has lost its partitions is told so if it is to get some again, or if its listener may act.
    pub(super) fn must_rejoin(&self, member: &Member) -> bool {
        let may_act = self.rebalances_at_takeovers || self.listener_of(member) == Listener::Active;
        member.lost.is_some() && (may_act || !self.is_away(member))
    }

    pub(super) fn has_peer(&self, member: &Member) -> bool {
        let is_peer = |other: &Member| {
            other.group == member.group && other.process != member.process && other.topics == member.topics
        };
        self.members.values().any(is_peer)
    }

    pub(super) fn evict(&mut self, id: &str) {
        self.evicted.extend(self.members.remove(id).map(|member| (member.process, member.group)));
    }

    pub(crate) fn was_evicted(&self, process: Process) -> bool {
        self.evicted.iter().any(|(evicted, _)| *evicted == process)
    }

    pub(super) fn members_of(&self, process: Process) -> impl Iterator<Item = (&String, &Member)> {
        self.members.iter().filter(move |(_, member)| member.process == process)
    }

    pub(super) fn members_of_mut(&mut self, process: Process) -> impl Iterator<Item = &mut Member> {
        self.members.values_mut().filter(move |member| member.process == process)
    }

    /// The topics of which a member has fetched every partition that it is assigned.
    pub(super) fn fetched_topics(&self, member: &Member) -> usize {
        let is_fetched = |topic: &&String| {
            self.partitions_of(topic).all(|(id, _)| member.lacks(&id) || member.positions.contains_key(&id))
        };
        let divided = member.topics.difference(&member.undivided);
        divided.filter(is_fetched).filter(|_| member.rebalance == Rebalance::None).count()
    }

    pub(crate) fn subscriptions(&self, process: Process) -> usize {
        self.members_of(process).map(|(_, member)| self.fetched_topics(member)).sum()
    }

    pub(in crate::model) fn restore_groups(&mut self) {
        self.evicted.clear();
        self.rebalances_at_takeovers = false;
        self.has_ignored_a_commit = false;
        self.spared.clear();
        self.groups
            .retain(|name, group| !group.is_new || self.members.values().any(|member| member.group == *name));
        for group in self.groups.values_mut() {
            group.cursors.clear();
            group.is_new = false;
        }
        for member in self.members.values_mut() {
            member.job = Job::default();
            member.lost = None;
        }
    }
}
