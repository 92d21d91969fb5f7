//! Finds other partitions for the keys of the test file's messages, so that any two keys of a topic are apart once.
//!
//! Two keys that hash to one partition keep an order which another client or partition count would not keep. A key
//! gets the same partition in all topics with the same number of partitions, because a consumer may join them.

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;

use super::Logs;
use crate::Address;
use crate::message::Message;

/// The partition of each key that may move, by the partition count of its topics and the key.
pub(crate) type Placement = BTreeMap<(usize, Bytes), usize>;

/// A key in the topics that have one partition count.
struct Key<'a> {
    bytes: &'a Bytes,
    partition_count: usize,
    topics: BTreeSet<&'a str>,
    /// Whether the test file names the key's partition, or the setup has already published the key.
    is_fixed: bool,
    /// The key's partition by default, and then in each placement so far.
    partitions: Vec<usize>,
}

impl Key<'_> {
    /// Whether two keys of one topic have shared a partition in each of the first `rounds` placements.
    fn collides_with(&self, other: &Self, rounds: usize) -> bool {
        !self.topics.is_disjoint(&other.topics) && self.partitions[..rounds] == other.partitions[..rounds]
    }
}

/// The placements to try besides the default. There are none if the hash already keeps all keys apart.
pub(super) fn placements(logs: &Logs, messages: &[Message]) -> Vec<Placement> {
    let mut keys = keys_of(logs, messages);
    keys.sort_by_key(|key| !key.is_fixed);
    let mut placements = Vec::new();
    // Each round parts at least half of the keys that still collide and can move, so there are only a few.
    for rounds in 1.. {
        let mut placement = Placement::new();
        for index in 0..keys.len() {
            let partition = next_partition(&keys[index], &keys[..index], rounds);
            let key = &mut keys[index];
            key.partitions.push(partition);
            if !key.is_fixed {
                placement.insert((key.partition_count, key.bytes.clone()), partition);
            }
        }
        if collisions(&keys, rounds + 1) == collisions(&keys, rounds) {
            break;
        }
        placements.push(placement);
    }
    placements
}

fn keys_of<'a>(logs: &Logs, messages: &'a [Message]) -> Vec<Key<'a>> {
    let mut keys: Vec<Key> = Vec::new();
    for Message { draft, .. } in messages {
        let Address::Topic { name, partition } = &draft.address else { continue };
        let Some(bytes) = &draft.key else { continue };
        let partition_count = logs.partitions_of(name).count();
        if partition_count < 2 {
            continue;
        }
        match keys.iter_mut().find(|key| key.bytes == bytes && key.partition_count == partition_count) {
            Some(key) => {
                key.topics.insert(name);
                key.is_fixed |= partition.is_some();
            }
            None => keys.push(Key {
                bytes,
                partition_count,
                topics: BTreeSet::from([name.as_str()]),
                is_fixed: partition.is_some() || logs.has_saved_key(bytes),
                partitions: vec![logs.default_partition_for(draft).index],
            }),
        }
    }
    keys
}

/// The partition with the fewest of the `placed` keys that `key` has always collided with. Its own is preferred.
fn next_partition(key: &Key, placed: &[Key], rounds: usize) -> usize {
    let default = key.partitions[0];
    if key.is_fixed {
        return default;
    }
    let mut rivals = vec![0_usize; key.partition_count];
    for other in placed.iter().filter(|other| key.collides_with(other, rounds)) {
        rivals[other.partitions[rounds]] += 1;
    }
    let partitions = 0..key.partition_count;
    partitions.min_by_key(|partition| (rivals[*partition], *partition != default)).unwrap_or(default)
}

/// The number of pairs of keys that have shared a partition in each of the first `rounds` placements.
fn collisions(keys: &[Key], rounds: usize) -> usize {
    let with_earlier = |(index, key): (usize, &Key)| {
        keys[..index].iter().filter(|other| key.collides_with(other, rounds)).count()
    };
    keys.iter().enumerate().map(with_earlier).sum()
}
