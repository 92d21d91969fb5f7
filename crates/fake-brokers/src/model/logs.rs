//! The topics of Kafka: partitions of records, and their offsets.
//!
//! A consumer that lives on from one run to the next cannot be made to read an offset twice. So the offsets of each run
//! begin above those of the last, as after a compaction. They begin at 0 when every consumer is new.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::rc::Rc;

use bytes::Bytes;

use super::groups::{Group, Member};
use super::placements::Placement;
use super::repeats;
use crate::limits::{DECLARATIONS_MAX, PARTITIONS_MAX, SPREADS_MAX};
use crate::message::Message;
use crate::{Address, Draft, Process, Spared};

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct PartitionId {
    pub topic: String,
    pub index: usize,
}

#[derive(Default)]
pub(crate) struct Partition {
    pub records: Vec<Rc<Message>>,
    saved: Vec<Rc<Message>>,
    /// The offset of the first record.
    pub base: i64,
    /// The highest offset that a consumer has got as far as.
    pub reached: i64,
}

#[derive(Default)]
pub(crate) struct Logs {
    topics: BTreeMap<String, Vec<Partition>>,
    pub(super) groups: BTreeMap<String, Group>,
    pub(super) members: BTreeMap<String, Member>,
    /// Orders the joins of all members.
    pub(super) joined: usize,
    /// Until the first run: the processes that have a copy, which will probably join the same groups.
    pub copies: BTreeSet<Process>,
    /// The processes that have looked for the coordinator of a group.
    pub consumers: BTreeSet<Process>,
    /// The topics that a client has created since the processes were new.
    pub created: BTreeSet<String>,
    pub compacted: BTreeSet<String>,
    /// The `max.message.bytes` of the topics that have their own.
    pub size_limits: BTreeMap<String, usize>,
    /// The processes that have had a member for a topic.
    pub(super) subscribers: BTreeSet<(Process, String)>,
    /// In this run: the processes that were told that a group no longer knows them.
    pub(super) evicted: BTreeSet<(Process, String)>,
    pub(super) is_running: bool,
    /// In this run a record has come again although a commit, which was taken for a timer's, had covered it.
    pub has_ignored_a_commit: bool,
    /// In this run: the records that kept failing, and were deferred until other work was done.
    pub spared: Vec<Spared>,
    /// In this run a takeover calls the rebalance listeners, although they are not known to matter.
    pub rebalances_at_takeovers: bool,
    pub has_news: bool,
    /// Which of its [`Self::spreads`] the next publish takes.
    pub next_spread: usize,
    /// In this run: the keys whose partition is not chosen by a hash.
    placement: Placement,
    /// For a topic's first key, its second and so on: whether any run has given it a partition without other keys.
    separated_keys: BTreeMap<(String, usize), bool>,
}

impl fmt::Display for PartitionId {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{}/{}", self.topic, self.index)
    }
}

impl Partition {
    pub(crate) fn offset_of(&self, index: usize) -> i64 {
        self.base + index as i64
    }

    /// The first record at or after an offset.
    pub(crate) fn index_of(&self, offset: i64) -> usize {
        usize::try_from(offset.saturating_sub(self.base)).unwrap_or(0)
    }

    pub(crate) fn end(&self) -> i64 {
        self.offset_of(self.records.len())
    }
}

impl Logs {
    pub(crate) fn is_full(&self) -> bool {
        self.topics.len().max(self.groups.len()).max(self.members.len()) >= DECLARATIONS_MAX
    }

    /// Returns how many partitions it has.
    pub(crate) fn create_topic(&mut self, name: &str, partitions: usize) -> usize {
        let new =
            || std::iter::repeat_with(Partition::default).take(partitions.clamp(1, PARTITIONS_MAX)).collect();
        self.topics.entry(name.to_owned()).or_insert_with(new).len()
    }

    pub(crate) fn has_topic(&self, name: &str) -> bool {
        self.topics.contains_key(name)
    }

    pub(crate) fn topics(&self) -> impl Iterator<Item = &str> {
        self.topics.keys().map(String::as_str)
    }

    pub(crate) fn partition(&self, id: &PartitionId) -> Option<&Partition> {
        self.topics.get(&id.topic)?.get(id.index)
    }

    pub(super) fn partition_mut(&mut self, id: &PartitionId) -> Option<&mut Partition> {
        self.topics.get_mut(&id.topic)?.get_mut(id.index)
    }

    pub(crate) fn partitions_of(&self, topic: &str) -> impl Iterator<Item = (PartitionId, &Partition)> {
        let partitions = self.topics.get(topic).into_iter().flatten().enumerate();
        partitions.map(|(index, partition)| (PartitionId { topic: topic.to_owned(), index }, partition))
    }

    /// A key that this run has moved takes its new partition also when a process publishes it, to keep its order.
    pub(crate) fn partition_for(&self, draft: &Draft) -> PartitionId {
        let default = self.default_partition_for(draft);
        let count = self.topics.get(&default.topic).map_or(0, Vec::len);
        match draft.key.clone().and_then(|key| self.placement.get(&(count, key))) {
            Some(index) => PartitionId { index: *index, ..default },
            None => default,
        }
    }

    /// The partition that has this message.
    pub(super) fn partition_of(&self, message: &Message) -> Option<PartitionId> {
        let Address::Topic { name, .. } = &message.draft.address else { return None };
        let has_it = |log: &Partition| log.records.iter().any(|record| record.number == message.number);
        self.partitions_of(name).find(|(_, log)| has_it(log)).map(|(id, _)| id)
    }

    pub(super) fn has_saved_key(&self, key: &Bytes) -> bool {
        let mut saved = self.topics.values().flatten().flat_map(|partition| &partition.saved);
        saved.any(|record| record.draft.key.as_ref() == Some(key))
    }

    /// Appends the run's first `messages` anew, with their keys on other partitions.
    pub(super) fn place_keys(&mut self, placement: Placement, messages: &[Message]) {
        self.placement = placement;
        self.all_partitions().for_each(|partition| partition.records.clone_from(&partition.saved));
        for message in messages {
            if let Address::Topic { .. } = message.draft.address {
                self.append(Rc::new(message.clone()));
            }
        }
    }

    pub(super) fn move_behind(&mut self, id: &PartitionId, original: usize, copy: usize) {
        if let Some(partition) = self.partition_mut(id) {
            repeats::move_behind(&mut partition.records, |record| record.number, original, copy);
        }
    }

    pub(super) fn default_partition_for(&self, draft: &Draft) -> PartitionId {
        let topic = draft.address.destination().to_owned();
        let partitions = self.topics.get(&topic).map_or(&[][..], Vec::as_slice);
        let choice = match (&draft.address, &draft.key) {
            (Address::Topic { partition: Some(index), .. }, _) => *index,
            (_, Some(key)) => (murmur2(key) & 0x7fff_ffff) as usize,
            _ => partitions.iter().map(|partition| partition.records.len()).sum(),
        };
        PartitionId { topic, index: choice % partitions.len().max(1) }
    }

    /// The partitions that each record of a publish may take in place of its client's, the emptiest first. A client
    /// picks that of a record without a key by chance. Empty partitions are alike, so only a few of them are listed.
    fn options(&self, drafts: &[Draft]) -> Vec<Vec<usize>> {
        let keyless = drafts.iter().filter(|draft| draft.key.is_none()).count();
        let of = |draft: &Draft| match &draft.address {
            Address::Topic { name, partition: Some(_) } if draft.key.is_none() => {
                let mut all =
                    Vec::from_iter(self.partitions_of(name).map(|(id, log)| (log.records.len(), id.index)));
                all.sort_unstable();
                let empty = all.iter().take_while(|(records, _)| *records == 0).count();
                all.drain(empty.min(keyless + 1)..empty);
                all.into_iter().map(|(_, index)| index).collect()
            }
            _ => Vec::new(),
        };
        drafts.iter().map(of).collect()
    }

    /// In how many ways a publish can place its records. None if the ways are too many, or no run has begun.
    pub(crate) fn spreads(&self, drafts: &[Draft]) -> Option<usize> {
        let is_read = |(_, draft): &(Vec<usize>, &Draft)| self.is_consumed(draft.address.destination());
        let mut options = self.options(drafts).into_iter().zip(drafts).filter(is_read);
        let count = options.try_fold(1_usize, |count, (own, _)| count.checked_mul(own.len().max(1)));
        count.filter(|count| *count <= SPREADS_MAX && self.is_running)
    }

    /// Places the records without a key. The digits of `next_spread` choose their partitions.
    pub(crate) fn spread(&mut self, drafts: &mut [Draft]) {
        let (mut spread, is_chosen) = (std::mem::take(&mut self.next_spread), self.spreads(drafts).is_some());
        for (turn, (options, draft)) in self.options(drafts).into_iter().zip(drafts).enumerate() {
            if let (Address::Topic { name, partition }, count @ 1..) = (&mut draft.address, options.len()) {
                *partition = is_chosen.then(|| options[(spread + turn) % count]);
                spread /= if self.is_consumed(name) { count } else { 1 };
            }
        }
    }

    /// Returns the record's offset.
    pub(crate) fn append(&mut self, message: Rc<Message>) -> i64 {
        let id = self.partition_for(&message.draft);
        if self.create_topic(&id.topic, 1) > 1 && self.is_running && message.draft.name.is_none() {
            self.note_key(&id, &message.draft);
        }
        let Some(partition) = self.partition_mut(&id) else { return 0 };
        partition.records.push(message);
        partition.end() - 1
    }

    fn note_key(&mut self, id: &PartitionId, draft: &Draft) {
        let mut places = BTreeMap::new();
        for (place, partition) in self.partitions_of(&id.topic) {
            let keys = partition.records.iter().filter_map(|record| record.draft.key.clone());
            places.extend(keys.map(|key| (key, place.index)));
        }
        if draft.key.as_ref().is_some_and(|key| !places.contains_key(key)) {
            let is_alone = places.values().all(|index| *index != id.index);
            *self.separated_keys.entry((id.topic.clone(), places.len())).or_default() |= is_alone;
        }
    }

    /// Two keys that hash to one partition keep an order which other keys would not keep.
    pub(crate) fn collision_doubt(&self) -> Option<String> {
        let was_consumed = |name: &String| self.subscribers.iter().any(|(_, topic)| topic == name);
        let mut colliding = self.separated_keys.iter().filter(|(_, was_alone)| !**was_alone);
        let ((name, _), _) = colliding.find(|((name, _), _)| was_consumed(name))?;
        let more = (4 * self.partitions_of(name).count() + 1).min(PARTITIONS_MAX);
        Some(format!(
            "two keys shared a partition of {name} in every run, so their records were never reordered; give it a \
             [[topic]] with partitions = {more}"
        ))
    }

    /// Records without a key take turns if the search cannot choose their partitions, so no run tries their other orders.
    pub(crate) fn placement_doubt(&self) -> Option<String> {
        let is_in_doubt = |(name, partitions): &(&String, &Vec<Partition>)| {
            let records = || partitions.iter().flat_map(|partition| &partition.records);
            let is_spread = |record: &Rc<Message>| {
                let Draft { address, key, name, .. } = &record.draft;
                key.is_none() && name.is_none() && matches!(address, Address::Topic { partition: None, .. })
            };
            partitions.len() > 1
                && self.is_consumed(name)
                && records().count() > 1
                && records().any(is_spread)
        };
        self.topics.iter().find(is_in_doubt).map(|(name, _)| {
            format!(
                "a producer sent a record without a key to the topic {name}, so chance decides its partition and its \
                 order; give it a key"
            )
        })
    }

    /// Compaction can remove a record before a consumer has read it, if a later one has the same key.
    pub(crate) fn compaction_doubt(&self) -> Option<String> {
        let repeats_a_key = |name: &&String| {
            let records = self.partitions_of(name).flat_map(|(_, partition)| &partition.records);
            let mut keys = BTreeSet::new();
            records.filter_map(|record| record.draft.key.as_ref()).any(|key| !keys.insert(key))
        };
        let name = self.compacted.iter().filter(|name| self.is_consumed(name)).find(repeats_a_key)?;
        Some(format!(
            "the topic {name} is compacted, so a slow consumer may miss the earlier records of a key, which no run tries"
        ))
    }

    pub(crate) fn is_consumed(&self, topic: &str) -> bool {
        self.members.values().any(|member| member.topics.contains(topic))
    }

    fn all_partitions(&mut self) -> impl Iterator<Item = &mut Partition> {
        self.topics.values_mut().flatten()
    }

    pub(crate) fn save(&mut self) {
        self.all_partitions().for_each(|partition| partition.saved.clone_from(&partition.records));
    }

    pub(crate) fn size_limit(&self, topic: &str) -> usize {
        self.size_limits.get(topic).copied().unwrap_or(crate::limits::KAFKA_BATCH_BYTES_MAX)
    }

    pub(crate) fn forget_saved(&mut self) {
        self.created.clear();
        self.all_partitions().for_each(|partition| partition.saved.clear());
    }

    pub(crate) fn restore(&mut self) {
        let has_consumers = !self.members.is_empty();
        self.created.retain(|_| has_consumers);
        for partition in self.all_partitions() {
            partition.records.clone_from(&partition.saved);
            if !has_consumers {
                partition.base = 0;
            } else if partition.reached > partition.base {
                // The gap tells a late commit of the last run from one of this run.
                partition.base = partition.reached.saturating_add(1);
            }
            partition.reached = partition.base;
        }
        self.restore_groups();
        self.next_spread = 0;
        self.placement.clear();
        self.is_running = false;
    }

    pub(crate) fn begin_run(&mut self) {
        self.is_running = true;
        self.copies.clear();
    }
}

/// The hash by which Kafka's own client picks the partition of a key.
fn murmur2(key: &[u8]) -> u32 {
    const SEED: u32 = 0x9747_b28c;
    const FACTOR: u32 = 0x5bd1_e995;
    let mut hash = SEED ^ key.len() as u32;
    let (words, rest) = key.as_chunks::<4>();
    for word in words {
        let mixed = u32::from_le_bytes(*word).wrapping_mul(FACTOR);
        hash = hash.wrapping_mul(FACTOR) ^ (mixed ^ mixed >> 24).wrapping_mul(FACTOR);
    }
    if !rest.is_empty() {
        let tail = rest.iter().rev().fold(0, |tail, byte| tail << 8 | u32::from(*byte));
        hash = (hash ^ tail).wrapping_mul(FACTOR);
    }
    hash = (hash ^ hash >> 13).wrapping_mul(FACTOR);
    hash ^ hash >> 15
}

#[cfg(test)]
mod tests {
    #[test]
    fn keys_hash_as_in_kafkas_own_client() {
        let hashes = ["21", "foobar", "abc"].map(|key| super::murmur2(key.as_bytes()) as i32);
        assert_eq!(hashes, [-973_932_308, -790_332_482, 479_470_107]);
    }
}
