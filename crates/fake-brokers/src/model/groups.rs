//! The consumer groups of Kafka: who owns a partition, and which offsets are committed.
//!
//! - The first member to get a record of a partition owns it, and with it those that the client's assignor keeps
//!   together with it. [`rebalances`] says what a member is assigned on the wire.
//! - A member that has lost its partitions learns that as from the real broker: its commit or its heartbeat is refused.
//!   [`returns`] lets it get partitions again.
//! - The commits of a timer come at no fixed point of a run. They are answered and dropped, and the caller decides when
//!   the timer has fired.

mod members;
mod pauses;
mod rebalances;
mod returns;

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use std::time::Duration;

use bytes::Bytes;
pub(crate) use members::{Join, Standing};
use rebalances::{Listener, Rebalance};

use super::{Debt, Delivery, Logs, PartitionId, Source};
use crate::limits::MESSAGES_MAX;
use crate::message::Message;
use crate::{Act, BrokerStep, ConnectionId, Process, Protocol, Spared};

pub(crate) type Offsets = Vec<(PartitionId, i64)>;

/// How far a timer commits.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Extent {
    All,
    /// What earlier polls have returned, and the latest records too if the timer is known to fire while a handler works.
    BeforeCrash,
}

/// What a request to commit is.
pub(crate) enum CommitKind {
    Step,
    /// It changes nothing, or comes from a timer.
    Dropped,
    UnknownMember,
}

#[derive(Default)]
pub(super) struct Group {
    has_timer: bool,
    /// If its timer has committed a record whose handler then went on: the fewest effects that came before.
    commits_early_after: Option<usize>,
    has_received: bool,
    has_committed: bool,
    /// It was first seen in this run, so it has no committed offsets.
    is_new: bool,
    cursors: BTreeMap<PartitionId, Cursor>,
    generation: i32,
    /// It has had members in two processes.
    has_rivals: bool,
    /// Those that have ever joined it.
    processes: BTreeSet<Process>,
    listener: Listener,
    /// Its assignor leaves partitions with their owners where it can.
    is_sticky: bool,
    /// Partitions that its assignor never separates.
    shares: Vec<BTreeSet<PartitionId>>,
    /// The first subscription to each set of topics.
    subscriptions: BTreeMap<BTreeSet<String>, Bytes>,
}

/// A group's progress in a partition, as indexes of records.
#[derive(Clone, Default)]
struct Cursor {
    committed: Option<usize>,
    /// Its latest commit came after this join.
    committed_after: Option<usize>,
    owner: Option<String>,
    /// The first record that the owner has got.
    start: Option<usize>,
    /// It lost an owner after this join.
    freed_after: Option<usize>,
    /// Only this process, which has rejoined the group, gets further records.
    reserved_for: Option<Process>,
    /// Its owner is giving it up.
    is_revoked: bool,
    /// The metadata of commits, by their offsets.
    metadata: BTreeMap<i64, String>,
    /// The furthest that a commit which was dropped would have gone.
    dropped: usize,
    /// The process of that commit.
    dropped_by: Option<Process>,
    /// Records before this one have been delivered.
    delivered: usize,
    /// How often in a row a member has asked for a record again, without an effect in between.
    failures: u32,
}

impl Cursor {
    fn free(&mut self, last_join: usize) {
        self.owner = None;
        self.start = None;
        self.is_revoked = false;
        self.freed_after = Some(last_join);
    }

    fn keeps_failing(&self) -> bool {
        self.failures > 1
    }
}

pub(super) struct Member {
    pub process: Process,
    pub connection: ConnectionId,
    group: String,
    client_id: String,
    instance: Option<String>,
    /// Empty if another member of its process and group reads them.
    pub topics: BTreeSet<String>,
    /// The topics that it asked for and leaves to that other member.
    ceded: BTreeSet<String>,
    /// The number of its latest join, among those of all members.
    joined: usize,
    /// None if it is assigned every partition.
    assigned: Option<BTreeSet<PartitionId>>,
    /// The topics that its assignor has yet to divide. A client that joins before it has their metadata joins again.
    undivided: BTreeSet<String>,
    rebalance: Rebalance,
    /// The member has asked for its assignment since its latest join.
    has_synced: bool,
    /// The offsets that it fetches next.
    positions: BTreeMap<PartitionId, i64>,
    /// The partitions that the member leaves out of its fetches.
    paused: BTreeSet<PartitionId>,
    job: Job,
    /// The partitions that it has lost.
    lost: Option<BTreeSet<PartitionId>>,
}

/// The records that a member is handling.
#[derive(Default)]
struct Job {
    records: BTreeMap<PartitionId, usize>,
    /// Where the latest batch of each partition begins.
    batches: BTreeMap<PartitionId, usize>,
    uncommitted: BTreeSet<PartitionId>,
    unfetched: BTreeSet<PartitionId>,
    /// The partitions that no fetch has named since their latest record.
    just_delivered: BTreeSet<PartitionId>,
    /// How often each partition was fetched since the handler seemed to have returned.
    fetches: BTreeMap<PartitionId, usize>,
    /// The partitions that the member has rewound or resumed. Their records wait for the end of the job, because the
    /// fetch that shows this comes at no fixed point of it.
    postponed: BTreeSet<PartitionId>,
    /// The handler's commits and calls since the latest record.
    effects: usize,
    /// How many effects there were when a timer first tried to commit the records.
    auto_committed_after: Option<usize>,
    /// Its handler seems to have returned.
    has_returned: bool,
    /// The job is a rebalance, and has no records.
    is_rebalance: bool,
    /// A first rebalance revokes the partitions that the member does not own, so that they are new to it in a second.
    revokes_first: bool,
}

/// Fetches and deliveries.
impl Logs {
    /// The member on whose behalf a process fetches a topic. A fetch names no group.
    pub(crate) fn fetcher(&self, process: Process, client_id: &str, topic: &str) -> Option<&String> {
        let readers = self.members_of(process).filter(|(_, member)| member.topics.contains(topic));
        readers.min_by_key(|(_, member)| member.client_id != client_id).map(|(id, _)| id)
    }

    pub(crate) fn has_subscribed(&self, process: Process, topic: &str) -> bool {
        self.subscribers.contains(&(process, topic.to_owned()))
    }

    /// Whether this is the first fetch after a record, and asks for that record again. kafka-python may send such a
    /// prefetch before it advances its position, and then discards the answer. Only a repeated fetch shows a seek.
    pub(crate) fn take_stale_prefetch(&mut self, id: &str, partition_id: &PartitionId, offset: i64) -> bool {
        let index = self.partition(partition_id).map(|partition| partition.index_of(offset));
        let Some((Member { job, .. }, index)) = self.members.get_mut(id).zip(index) else { return false };
        job.just_delivered.remove(partition_id)
            && job.records.get(partition_id).is_some_and(|record| index <= *record)
    }

    pub(crate) fn note_fetch(&mut self, id: &str, partition_id: &PartitionId, offset: i64) {
        let Some(partition) = self.partition_mut(partition_id) else { return };
        partition.reached = partition.reached.max(offset.min(partition.end()));
        let index = partition.index_of(offset);
        let Some(member) = self.members.get_mut(id).filter(|member| member.rebalance != Rebalance::Joined)
        else {
            return;
        };
        member.positions.insert(partition_id.clone(), offset);
        member.job.unfetched.remove(partition_id);
        let asks_again = member.job.records.get(partition_id).is_some_and(|record| index <= *record);
        *member.job.fetches.entry(partition_id.clone()).or_default() += 1;
        let has_resumed = member.paused.remove(partition_id);
        if asks_again || has_resumed && !member.job.batches.is_empty() {
            member.job.postponed.insert(partition_id.clone());
        }
        if asks_again {
            member.job.records.remove(partition_id);
            member.job.uncommitted.remove(partition_id);
            let group = member.group.clone();
            self.cursor_mut(&group, partition_id).failures += 1;
        }
    }

    fn cursor(&self, group: &str, partition: &PartitionId) -> Cursor {
        self.groups.get(group).and_then(|group| group.cursors.get(partition)).cloned().unwrap_or_default()
    }

    fn cursor_mut(&mut self, group: &str, partition: &PartitionId) -> &mut Cursor {
        self.groups.entry(group.to_owned()).or_default().cursors.entry(partition.clone()).or_default()
    }

    /// The record that a member would get next from a partition, if it may read that partition.
    fn next_index(&self, id: &str, partition_id: &PartitionId) -> Option<usize> {
        let member = self.members.get(id).filter(|member| member.lost.is_none())?;
        let cursor = self.cursor(&member.group, partition_id);
        if cursor.owner.as_ref().is_some_and(|owner| owner != id) {
            return None;
        }
        let knows_last_commit = cursor.committed_after < Some(member.joined);
        let position = match member.positions.get(partition_id) {
            // If it asks for an earlier record all the same, it has chosen that with a seek.
            Some(offset) if knows_last_commit => {
                return Some(self.partition(partition_id)?.index_of(*offset));
            }
            Some(offset) => self.partition(partition_id)?.index_of(*offset),
            // It fetches the partition after a rebalance.
            None if member.assigned.is_some() || self.has_rivals(member) => 0,
            None => return None,
        };
        Some(position.max(cursor.start.or(cursor.committed).unwrap_or(0)))
    }

    pub(crate) fn deliveries(&self, process: Process) -> Vec<Delivery> {
        // A member joins again only between two jobs.
        let is_busy = self.members_of(process).any(|(_, own)| !own.job.batches.is_empty());
        let members = self.members_of(process).filter(|(_, member)| !member.job.is_rebalance);
        let moves = members.flat_map(|(id, member)| self.moves_of(id, member));
        moves.filter(|delivery| !is_busy || delivery.step.is_delivery()).collect()
    }

    fn moves_of(&self, id: &str, member: &Member) -> Vec<Delivery> {
        if self.is_away(member) {
            return self.ways_to_rejoin(id, member);
        } else if let Some(revocation) = self.revocation(id, member) {
            return vec![revocation];
        }
        let partitions = member.topics.iter().flat_map(|topic| self.partitions_of(topic));
        partitions
            .filter(|(partition, _)| member.reads(partition))
            .filter(|(partition, _)| self.cursor(&member.group, partition).is_open_to(member.process))
            .filter_map(|(partition, _)| self.delivery(id, &partition, self.next_index(id, &partition)?))
            .collect()
    }

    pub(crate) fn delivery(&self, id: &str, partition_id: &PartitionId, index: usize) -> Option<Delivery> {
        let (member, partition) = self.members.get(id).zip(self.partition(partition_id))?;
        let record = partition.records.get(index)?;
        let cursor = self.cursor(&member.group, partition_id);
        let source = format!("{partition_id} at offset {}", partition.offset_of(index));
        let mut step = BrokerStep::receive(Act::Receive, record, index < cursor.delivered, &source);
        step.subject = partition_id.to_string();
        step.places = vec![partition_id.to_string()];
        step.topic = Some(partition_id.topic.clone());
        step.key.clone_from(&record.draft.key);
        if let Some(assignment) = self.assignment_step(member, partition_id) {
            step = BrokerStep { messages: step.messages, ..assignment };
        }
        Some(Delivery {
            step,
            name: record.draft.name.clone(),
            is_deferred: cursor.keeps_failing(),
            delay: Duration::ZERO,
            process: member.process,
            source: Source::Log { member: id.to_owned(), partition: partition_id.clone(), index },
            is_successor: false,
        })
    }

    /// Whether the member has asked for this record since its latest rebalance.
    pub(crate) fn is_next(&self, id: &str, partition: &PartitionId, index: usize) -> bool {
        let has_asked = |member: &Member| {
            member.rebalance == Rebalance::None
                && !member.lacks(partition)
                && member.positions.contains_key(partition)
        };
        self.members.get(id).is_some_and(has_asked) && self.next_index(id, partition) == Some(index)
    }

    /// Hands a record to a member, and returns it with its offset.
    pub(crate) fn take(&mut self, delivery: &Delivery) -> Option<(Rc<Message>, i64)> {
        let Source::Log { member: id, partition: partition_id, index } = &delivery.source else {
            return None;
        };
        let index = *index;
        self.claim(id, partition_id);
        let partition = self.partition_mut(partition_id)?;
        let (record, offset) = (Rc::clone(partition.records.get(index)?), partition.offset_of(index));
        partition.reached = partition.reached.max(offset + 1);
        let member = self.members.get_mut(id)?;
        member.positions.insert(partition_id.clone(), offset + 1);
        member.job.records.insert(partition_id.clone(), index);
        member.job.uncommitted.insert(partition_id.clone());
        member.job.just_delivered.insert(partition_id.clone());
        member.job.effects = 0;
        member.job.auto_committed_after = None;
        if !delivery.is_successor {
            member.job.batches.insert(partition_id.clone(), index);
        }
        let group = self.groups.get_mut(&member.group)?;
        group.has_received = true;
        let cursor = group.cursors.entry(partition_id.clone()).or_default();
        self.has_ignored_a_commit |= index < cursor.dropped && cursor.start.is_none();
        cursor.delivered = cursor.delivered.max(index + 1);
        cursor.start = Some(cursor.start.map_or(index, |start| start.min(index)));
        cursor.freed_after = None;
        Some((record, offset))
    }

    /// Tells whether a member of the process has records.
    pub(crate) fn expect_fetch(&mut self, process: Process) -> bool {
        let mut has_records = false;
        for member in self.members_of_mut(process) {
            member.job.unfetched = member.job.records.keys().chain(&member.paused).cloned().collect();
            member.job.fetches.clear();
            member.job.has_returned = true;
            has_records |= !member.job.records.is_empty();
        }
        has_records
    }

    pub(crate) fn debt(&self, process: Process) -> Option<Debt> {
        let is_back = |group: &String| {
            let mut own = self.members_of(process).map(|(_, member)| member);
            own.any(|member| member.group == *group && self.fetched_topics(member) > 0)
        };
        if self.evicted.iter().any(|(evicted, group)| *evicted == process && !is_back(group)) {
            return Some(Debt::Rejoin);
        }
        self.members_of(process).find_map(|(_, member)| {
            if !member.job.uncommitted.is_empty() && !self.has_timer(member) {
                Some(Debt::Commit)
            } else if self.must_rejoin(member)
                || member.job.is_rebalance && self.fetched_topics(member) < member.topics.len()
            {
                Some(Debt::Rejoin)
            } else {
                (!member.job.unfetched.is_empty()).then_some(Debt::Poll)
            }
        })
    }

    pub(crate) fn end_job(&mut self, process: Process) {
        self.end_revocations(process);
        self.members_of_mut(process).for_each(|member| member.job = Job::default());
    }

    pub(crate) fn note_effect(&mut self, consumer: Option<Process>) {
        for member in self.members.values_mut().filter(|member| Some(member.process) == consumer) {
            member.job.effects += 1;
            if let Some((group, effects)) =
                self.groups.get_mut(&member.group).zip(member.job.auto_committed_after)
                && group.commits_early_after.is_none_or(|known| effects < known)
            {
                group.commits_early_after = Some(effects);
                self.has_news = true;
            }
        }
        let deferred = self.members.keys().flat_map(|id| self.deferred_records(id, consumer));
        for spared in Vec::from_iter(deferred) {
            if !self.spared.contains(&spared) {
                self.spared.push(spared);
            }
        }
        let cursors = self.groups.values_mut().flat_map(|group| group.cursors.values_mut());
        cursors.for_each(|cursor| cursor.failures = cursor.failures.min(1));
    }

    /// The records that a member keeps asking for, and does not get before an effect in the job of `consumer`.
    fn deferred_records(&self, id: &str, consumer: Option<Process>) -> Vec<Spared> {
        let Some(member) = self.members.get(id) else { return Vec::new() };
        let cursors = self.groups.get(&member.group).into_iter().flat_map(|group| &group.cursors);
        let waiting = cursors.filter(|(partition, cursor)| {
            cursor.keeps_failing() && !member.job.records.contains_key(partition)
        });
        let spared = waiting.filter_map(|(partition, _)| {
            let record = self.partition(partition)?.records.get(self.next_index(id, partition)?)?;
            Some(Spared {
                message: record.number,
                protocol: Protocol::Kafka,
                queue: partition.topic.clone(),
                has_limit: false,
                was_deferred: true,
                has_awaited_others: consumer != Some(member.process),
            })
        });
        spared.collect()
    }

    pub(crate) fn can_expire(&self, process: Process) -> bool {
        let has_records = self.members_of(process).any(|(_, member)| !member.job.records.is_empty());
        has_records || !self.timer_offsets(process, Extent::All).is_empty()
    }

    /// Returns the names of the partitions, and adds them to the step.
    pub(crate) fn expire(&mut self, process: Process, step: &mut BrokerStep) -> Vec<String> {
        let mut names = Vec::new();
        for id in self.ids_where(|member| member.process == process) {
            let lost = self.free_partitions(&id);
            names.extend(lost.iter().map(|partition| format!("the partition {partition}")));
            step.places.extend(lost.iter().map(PartitionId::to_string));
            if let Some(member) = self.members.get_mut(&id).filter(|_| !lost.is_empty()) {
                member.lost = Some(lost);
            }
        }
        names
    }
}

/// Commits.
impl Logs {
    /// A group that is older than the run has committed the start of the run's records.
    pub(crate) fn committed_offset(&self, group: &str, id: &PartitionId) -> Option<i64> {
        let is_new = self.groups.get(group).map_or(self.is_running, |group| group.is_new);
        let index = self.cursor(group, id).committed.or((!is_new).then_some(0))?;
        Some(self.partition(id)?.offset_of(index))
    }

    /// The topics to which a group has subscribed.
    pub(crate) fn topics_of(&self, group: &str) -> BTreeSet<&str> {
        let subscriptions = self.groups.get(group).into_iter().flat_map(|group| group.subscriptions.keys());
        subscriptions.flatten().map(String::as_str).collect()
    }

    pub(crate) fn committed_metadata(&self, group: &str, id: &PartitionId) -> String {
        let offset = self.committed_offset(group, id);
        offset.and_then(|offset| self.cursor(group, id).metadata.remove(&offset)).unwrap_or_default()
    }

    /// Keeps the metadata of a commit that a partition's owner asks for.
    pub(crate) fn note_metadata(&mut self, id: &str, partition: &PartitionId, offset: i64, text: String) {
        let group = self.members.get(id).and_then(|member| self.groups.get_mut(&member.group));
        let cursor = group.and_then(|group| group.cursors.get_mut(partition));
        let is_kept = |cursor: &&mut Cursor| {
            cursor.owner.as_deref() == Some(id) && cursor.metadata.len() < MESSAGES_MAX
        };
        if let Some(cursor) = cursor.filter(is_kept) {
            cursor.metadata.insert(offset, text);
        }
    }

    fn has_timer(&self, member: &Member) -> bool {
        self.groups.get(&member.group).is_some_and(|group| group.has_timer)
    }

    /// Keeps only the offsets that would change something: a member also commits the partitions that it does not own.
    pub(crate) fn classify_commit(&mut self, id: &str, offsets: &mut Offsets) -> CommitKind {
        let Some(member) = self.members.get(id) else { return CommitKind::UnknownMember };
        offsets.retain(|(partition_id, offset)| {
            let cursor = self.cursor(&member.group, partition_id);
            let was_lost = member.lost.as_ref().is_some_and(|lost| lost.contains(partition_id));
            let Some(partition) = self.partition(partition_id) else { return false };
            if was_lost {
                return member.job.uncommitted.contains(partition_id) && *offset > partition.base;
            }
            let is_new =
                *offset >= partition.base && partition.index_of(*offset) != cursor.committed.unwrap_or(0);
            is_new && cursor.owner.as_deref() == Some(id)
        });
        let covers_the_job = member.job.records.iter().all(|(id, record)| {
            let offset = self.partition(id).map_or(0, |partition| partition.offset_of(*record));
            offsets.iter().any(|(other, committed)| other == id && *committed > offset)
        });
        let (Some(group), false) = (self.groups.get_mut(&member.group), offsets.is_empty()) else {
            return CommitKind::Dropped;
        };
        group.has_committed = true;
        if !group.has_timer {
            return CommitKind::Step;
        }
        let (group, is_owner, process) = (member.group.clone(), member.lost.is_none(), member.process);
        for (partition, offset) in offsets.iter().filter(|_| is_owner) {
            let index = self.partition(partition).map_or(0, |partition| partition.index_of(*offset));
            let cursor = self.cursor_mut(&group, partition);
            cursor.dropped = index;
            cursor.dropped_by = Some(process);
        }
        if let Some(Member { job, .. }) = self.members.get_mut(id).filter(|_| covers_the_job) {
            job.auto_committed_after.get_or_insert(job.effects);
        }
        CommitKind::Dropped
    }

    pub(crate) fn describe_commit(&self, id: &str, offsets: &Offsets) -> BrokerStep {
        let mut step = self.commit_step(Act::Commit, offsets);
        if self.members.get(id).is_none_or(|member| member.lost.is_some()) {
            step.title.push_str(", and is refused");
        }
        step
    }

    fn commit_step(&self, act: Act, offsets: &Offsets) -> BrokerStep {
        let word = if act == Act::AutoCommit { "auto-commits" } else { "commits" };
        let parts = offsets.iter().map(|(partition, offset)| format!("offset {offset} of {partition}"));
        let mut step = BrokerStep::new(act, format!("{word} {}", Vec::from_iter(parts).join(", ")));
        for (id, offset) in offsets {
            let Some(partition) = self.partition(id) else { continue };
            let covered = partition.records.iter().take(partition.index_of(*offset));
            step.messages.extend(covered.map(|record| record.number));
        }
        step
    }

    /// Tells whether the group has accepted it.
    pub(crate) fn commit(&mut self, id: &str, offsets: &Offsets) -> bool {
        let Some(member) = self.members.get(id).filter(|member| member.lost.is_none()) else {
            self.evict(id);
            return false;
        };
        let (group, last_join) = (member.group.clone(), self.joined);
        for (partition, offset) in offsets {
            let index = self.partition(partition).map(|partition| partition.index_of(*offset));
            let cursor = self.cursor_mut(&group, partition);
            cursor.committed = index;
            cursor.committed_after = Some(last_join);
            // A batch that arrived while the member handled an earlier one still awaits its own commit.
            if let Some(Member { job, .. }) = self.members.get_mut(id)
                && index > job.batches.get(partition).copied()
            {
                job.uncommitted.remove(partition);
            }
        }
        true
    }

    pub(crate) fn learn_timer(&mut self, process: Process) {
        for member in self.members.values().filter(|member| member.process == process) {
            if let Some(group) = self.groups.get_mut(&member.group).filter(|group| group.has_received) {
                self.has_news |= !std::mem::replace(&mut group.has_timer, true);
            }
        }
    }

    pub(crate) fn has_uncommitted_record(&self, process: Process) -> bool {
        let mut jobs = self.members_of(process).map(|(_, member)| &member.job);
        jobs.any(|job| !job.uncommitted.is_empty() && job.auto_committed_after.is_none())
    }

    /// Whether a member with a timer has got a record that the real timer has not yet tried to commit.
    pub(crate) fn owes_timer_commit(&self, process: Process) -> bool {
        self.members_of(process).any(|(id, member)| {
            let group = self.groups.get(&member.group).filter(|group| group.has_timer);
            let cursors = group.into_iter().flat_map(|group| group.cursors.values());
            cursors
                .filter(|cursor| cursor.owner.as_ref() == Some(id))
                .any(|cursor| cursor.delivered > cursor.dropped.max(cursor.committed.unwrap_or(0)))
        })
    }

    /// What the timers of a process's members would commit.
    pub(crate) fn timer_offsets(&self, process: Process, extent: Extent) -> Vec<(String, Offsets)> {
        let offsets_of = |(id, member): (&String, &Member)| {
            let group = self.groups.get(&member.group).filter(|group| group.has_timer)?;
            let owned = group.cursors.iter().filter(|(_, cursor)| cursor.owner.as_ref() == Some(id));
            let offset = |(partition_id, cursor): (&PartitionId, &Cursor)| {
                let is_working = member.job.records.contains_key(partition_id);
                let commits_early =
                    group.commits_early_after.is_some_and(|effects| effects <= member.job.effects);
                let is_whole = extent == Extent::All || commits_early && is_working;
                let next =
                    self.next_index(id, partition_id).filter(|_| !member.paused.contains(partition_id))?;
                let index = match member.job.batches.get(partition_id) {
                    _ if is_whole => next,
                    Some(first) if is_working => *first,
                    _ => next.checked_sub(1)?,
                };
                let offset = self.partition(partition_id)?.offset_of(index);
                (index > cursor.committed.unwrap_or(0)).then(|| (partition_id.clone(), offset))
            };
            Some((id.clone(), Vec::from_iter(owned.filter_map(offset))))
                .filter(|(_, offsets)| !offsets.is_empty())
        };
        self.members_of(process).filter_map(offsets_of).collect()
    }

    pub(crate) fn run_timer(&mut self, process: Process, extent: Extent) -> Option<BrokerStep> {
        let mut all = Offsets::new();
        for (id, offsets) in self.timer_offsets(process, extent) {
            self.commit(&id, &offsets);
            all.extend(offsets);
        }
        (!all.is_empty()).then(|| self.commit_step(Act::AutoCommit, &all))
    }

    /// Lets the last commits of a process take effect, which were dropped as a timer's.
    pub(crate) fn commit_dropped(&mut self, process: Process) -> Option<BrokerStep> {
        let (mut indexes, last_join) = (Vec::new(), self.joined);
        for (partition, cursor) in self.groups.values_mut().flat_map(|group| &mut group.cursors) {
            if cursor.dropped_by == Some(process) && cursor.dropped > cursor.committed.unwrap_or(0) {
                cursor.committed = Some(cursor.dropped);
                cursor.committed_after = Some(last_join);
                indexes.push((partition.clone(), cursor.dropped));
            }
        }
        let offset =
            |(id, index): (PartitionId, usize)| Some((id.clone(), self.partition(&id)?.offset_of(index)));
        let offsets = Offsets::from_iter(indexes.into_iter().filter_map(offset));
        (!offsets.is_empty()).then(|| self.commit_step(Act::AutoCommit, &offsets))
    }

    pub(crate) fn group_without_commits(&self) -> Option<&str> {
        let silent = self.groups.iter().find(|(_, group)| group.has_timer && !group.has_committed);
        silent.map(|(name, _)| name.as_str())
    }
}
