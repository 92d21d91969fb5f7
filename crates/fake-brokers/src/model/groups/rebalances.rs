//! Rebalances: which partitions a member is assigned on the wire, and when it must join again.
//!
//! A rebalance waits for a heartbeat, which takes seconds. So a run makes one only if the consumer can notice it.
//!
//! 1. The members of a group with several processes begin without partitions. The first delivery is preceded by a real
//!    rebalance, which shows whether the rebalance listener (`on_assign`, `on_revoke`) sends an operation.
//! 2. If it does not, every member fetches every partition, and the model decides who gets the records.
//! 3. Such a listener may still change memory. So the caller repeats some runs with real rebalances at each takeover.
//! 4. If either shows that the listener matters, a member is assigned only what it owns. Each assignment is then a move
//!    with a real rebalance.

use std::collections::BTreeSet;

use super::{Extent, Group, Member};
use crate::model::{Delivery, Logs, PartitionId, Source};
use crate::{Act, BrokerStep, Process};

/// What a group's rebalance listener is known to do.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(super) enum Listener {
    #[default]
    Unknown,
    /// It has made no difference so far.
    Silent,
    Active,
}

/// How far a member is in a rebalance that we have begun.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(super) enum Rebalance {
    #[default]
    None,
    /// Its next heartbeat tells it.
    Announced,
    /// It has joined again, and has yet to ask for its assignment.
    Joined,
}

impl Group {
    /// The partitions that its assignor keeps together with this one.
    pub(super) fn share_of(&self, partition: &PartitionId) -> BTreeSet<PartitionId> {
        let share = self.shares.iter().find(|share| share.contains(partition));
        share.cloned().unwrap_or_else(|| [partition.clone()].into())
    }
}

impl Member {
    pub(super) fn lacks(&self, partition: &PartitionId) -> bool {
        self.assigned.as_ref().is_some_and(|assigned| !assigned.contains(partition))
    }
}

impl Logs {
    pub(super) fn listener_of(&self, member: &Member) -> Listener {
        self.groups.get(&member.group).map_or(Listener::Unknown, |group| group.listener)
    }

    /// Whether another process is in the member's group, has been, or is about to join it.
    pub(super) fn has_rivals(&self, member: &Member) -> bool {
        self.copies.contains(&member.process)
            || self.groups.get(&member.group).is_some_and(|group| group.has_rivals)
    }

    /// What a member may be assigned now. None stands for every partition.
    pub(super) fn assignment_for(&self, id: &str, member: &Member) -> Option<BTreeSet<PartitionId>> {
        let group = self.groups.get(&member.group)?;
        let owned = group
            .cursors
            .iter()
            .filter(|(_, cursor)| cursor.owner.as_deref() == Some(id) && !cursor.is_revoked);
        match group.listener {
            _ if member.topics.is_empty() => Some(BTreeSet::new()),
            listener if listener == Listener::Active || member.job.revokes_first => {
                Some(owned.map(|(partition, _)| partition.clone()).collect())
            }
            Listener::Unknown if self.has_rivals(member) && !member.job.is_rebalance => Some(BTreeSet::new()),
            _ => None,
        }
    }

    /// Takes what the client's assignor has given to each of the members that it was shown. Partitions of topics with
    /// equally many stay together if the assignor has left them so.
    pub(crate) fn learn_shares(&mut self, id: &str, assignments: &[BTreeSet<PartitionId>]) {
        let size = |partition: &PartitionId| self.partitions_of(&partition.topic).count();
        let mut shares = Vec::new();
        for assignment in assignments {
            for partition in assignment {
                let mates = assignment.iter().filter(|other| other.index == partition.index);
                let share =
                    BTreeSet::from_iter(mates.filter(|other| size(other) == size(partition)).cloned());
                if share.len() > 1 && !shares.contains(&share) {
                    shares.push(share);
                }
            }
        }
        let Some(member) = self.members.get(id).filter(|member| self.has_rivals(member)) else { return };
        let Some(group) = self.groups.get_mut(&member.group) else { return };
        group.shares.retain(|share| share.iter().all(|partition| !member.topics.contains(&partition.topic)));
        group.shares.extend(shares);
    }

    /// Ends a member's rebalance, and returns those of the partitions that it gets. None if it is unknown.
    pub(crate) fn sync(
        &mut self,
        id: &str,
        mut partitions: BTreeSet<PartitionId>,
    ) -> Option<BTreeSet<PartitionId>> {
        let member = self.members.get(id)?;
        let assigned = self.assignment_for(id, member);
        let is_left_out = |topic: &&String| {
            self.partitions_of(topic).count() > 0 && partitions.iter().all(|given| given.topic != **topic)
        };
        let undivided = member.topics.iter().filter(is_left_out).cloned().collect();
        let member = self.members.get_mut(id)?;
        member.assigned = assigned;
        member.undivided = undivided;
        member.has_synced = true;
        if member.rebalance == Rebalance::Joined {
            let has_second = std::mem::take(&mut member.job.revokes_first);
            member.rebalance = if has_second { Rebalance::Announced } else { Rebalance::None };
        }
        partitions.retain(|partition| !member.lacks(partition));
        Some(partitions)
    }

    /// Makes a member the owner of a partition, and of those that stay together with it.
    pub(super) fn claim(&mut self, id: &str, partition: &PartitionId) {
        let Some(member) = self.members.get(id) else { return };
        let Some(group) = self.groups.get_mut(&member.group) else { return };
        for mate in group.share_of(partition).into_iter().filter(|mate| member.topics.contains(&mate.topic)) {
            group.cursors.entry(mate).or_default().owner.get_or_insert_with(|| id.to_owned());
        }
    }

    /// The step in which a member is assigned a partition, if it needs one before it can get a record from there.
    pub(super) fn assignment_step(&self, member: &Member, partition: &PartitionId) -> Option<BrokerStep> {
        let group = self.groups.get(&member.group)?;
        if group.listener != Listener::Active || !member.lacks(partition) {
            return None;
        }
        let places = Vec::from_iter(group.share_of(partition).iter().map(PartitionId::to_string));
        let title = format!("is assigned {} in a rebalance", places.join(", "));
        Some(BrokerStep { subject: partition.to_string(), places, ..BrokerStep::new(Act::Assign, title) })
    }

    /// Whether the delivery's partition has lost its owner since the member joined, and the member fetches it already.
    pub(crate) fn is_silent_takeover(&self, delivery: &Delivery) -> bool {
        let Source::Log { member: id, partition, .. } = &delivery.source else { return false };
        self.members.get(id).is_some_and(|member| {
            delivery.step.is_delivery()
                && self.listener_of(member) == Listener::Silent
                && self.cursor(&member.group, partition).freed_after >= Some(member.joined)
        })
    }

    /// Tells whether the delivery needs a rebalance, and begins that.
    pub(crate) fn begin_rebalance(&mut self, delivery: &Delivery) -> bool {
        let Source::Log { member: id, partition, .. } = &delivery.source else { return false };
        match delivery.step.act {
            Act::Rejoin => self.begin_return(id, partition),
            Act::Revoke => self.begin_revocation(id),
            _ => return self.begin_assignment(id, partition, delivery),
        }
        true
    }

    /// A client that commits on a timer also commits before it gives its partitions up.
    pub(super) fn commit_before_rebalance(&mut self, id: &str) {
        let Some(member) = self.members.get(id) else { return };
        for (_, offsets) in self.timer_offsets(member.process, Extent::All).iter().filter(|own| own.0 == id) {
            self.commit(id, offsets);
        }
    }

    fn begin_assignment(&mut self, id: &str, partition: &PartitionId, delivery: &Delivery) -> bool {
        let Some(member) = self.members.get(id) else { return false };
        let is_takeover = self.rebalances_at_takeovers && self.is_silent_takeover(delivery);
        let is_needed = match self.listener_of(member) {
            Listener::Unknown => self.has_rivals(member) || member.lacks(partition),
            Listener::Silent => is_takeover,
            Listener::Active => member.lacks(partition),
        };
        if !is_needed {
            return false;
        }
        self.commit_before_rebalance(id);
        if delivery.step.act == Act::Assign {
            self.claim(id, partition);
        }
        self.members.entry(id.to_owned()).and_modify(|member| {
            member.rebalance = Rebalance::Announced;
            member.job.is_rebalance = true;
            member.job.revokes_first = is_takeover;
        });
        true
    }

    /// Learns whether the process has sent an operation in its rebalance. That is news unless it was known.
    pub(crate) fn learn_listener(&mut self, process: Process, has_acted: bool) {
        let rebalanced = self.members_of_mut(process).find(|member| member.job.is_rebalance);
        let Some(name) = rebalanced.map(|member| member.group.clone()) else { return };
        let Some(group) = self.groups.get_mut(&name).filter(|group| group.listener != Listener::Active)
        else {
            return;
        };
        self.has_news |= has_acted;
        group.listener = match group.listener {
            Listener::Unknown if !group.has_rivals => Listener::Unknown,
            _ if has_acted => Listener::Active,
            _ => Listener::Silent,
        };
        let is_silent = group.listener == Listener::Silent;
        for member in self.members.values_mut().filter(|member| member.group == name) {
            member.job.is_rebalance = false;
            if is_silent && member.assigned.is_some() && !member.topics.is_empty() {
                member.rebalance = Rebalance::Announced;
            }
        }
    }

    /// Takes the listeners of a process's groups to matter. Tells whether that is new.
    pub(crate) fn activate_listeners(&mut self, process: Process) -> bool {
        let mut is_new = false;
        for group in self.groups.values_mut().filter(|group| group.has_rivals) {
            if group.processes.contains(&process) {
                is_new |= std::mem::replace(&mut group.listener, Listener::Active) != Listener::Active;
            }
        }
        is_new
    }

    /// Whether a member has no partitions, and waits for some. Its heartbeat is parked, so that it hears of them at once.
    pub(crate) fn is_waiting(&self, id: &str) -> bool {
        self.members.get(id).is_some_and(|member| {
            let has_none = member.assigned.as_ref().is_some_and(BTreeSet::is_empty);
            has_none && !member.topics.is_empty() && member.rebalance == Rebalance::None
        })
    }

    /// Whether a member with an active listener has partitions from an earlier run.
    pub(crate) fn has_old_assignment(&self) -> bool {
        self.members.values().any(|member| {
            self.listener_of(member) == Listener::Active
                && (member.job.is_rebalance || member.assigned.as_ref().is_none_or(|own| !own.is_empty()))
        })
    }
}
