//! Describes how messages are spread over partitions, topics and consumers.

use model::spec::dice::NamedRng;

/// The first topic has two extra partitions: one that may be added during the run, and one for retries.
const EXTRA_PARTITIONS: u64 = 2;

/// Returns the forwarder's consumer number, which follows those of this many consumers.
pub fn forwarder(consumers: u64) -> u64 {
    consumers.max(1)
}

/// How messages are spread over consumers.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Topology {
    /// One queue, from which every consumer takes the next message.
    Shared,
    /// Partitions by key, each with one consumer that takes one message at a time.
    Partitioned {
        /// The number of partitions.
        partitions: u64,
        /// The number of consumers.
        consumers: u64,
        /// Whether a forwarder reads these partitions and publishes to a second topic of the same size, which the
        /// consumers read.
        second_hop: bool,
    },
}

impl Topology {
    /// Returns a key's partition when `added` partitions have been added. It does not depend on the seed.
    pub fn partition(self, key: &str, added: u64) -> u64 {
        match self {
            Self::Shared => 0,
            Self::Partitioned { partitions, .. } => {
                NamedRng::new(0).below(&["partition", key], (partitions + added).max(1))
            }
        }
    }

    /// Returns the partition of the retry topic, or `None` for a shared queue, in which no message blocks another.
    pub(crate) fn retry_partition(self) -> Option<u64> {
        match self {
            Self::Shared => None,
            // The partition before it may be added during the run.
            Self::Partitioned { partitions, .. } => Some(partitions + 1),
        }
    }

    /// Returns a key's partition in the second topic, if there is that topic.
    pub(crate) fn second_partition(self, key: &str) -> Option<u64> {
        match self {
            Self::Partitioned { partitions, second_hop: true, .. } => {
                Some(partitions + EXTRA_PARTITIONS + self.partition(key, 0))
            }
            _ => None,
        }
    }

    /// Returns the most partitions that all topics together can have.
    pub(crate) fn partitions_max(self) -> u64 {
        match self {
            Self::Shared => 1,
            Self::Partitioned { partitions, second_hop, .. } => {
                let second = if second_hop { partitions } else { 0 };
                partitions + EXTRA_PARTITIONS + second
            }
        }
    }

    /// Returns the last consumer, if there are others that can own its partitions until it joins.
    pub(crate) fn last_consumer(self) -> Option<u64> {
        match self {
            Self::Partitioned { consumers, .. } if consumers > 1 => Some(consumers - 1),
            _ => None,
        }
    }

    /// Returns a partition's first owner. The forwarder's number follows the last consumer's.
    pub(crate) fn first_owner(self, partition: u64) -> u64 {
        match self {
            Self::Shared => 0,
            Self::Partitioned { partitions, consumers, second_hop: true } if partition <= partitions => {
                forwarder(consumers)
            }
            Self::Partitioned { consumers, .. } => partition % consumers.max(1),
        }
    }

    /// Returns the consumer that takes over from an owner that timed out. The only forwarder keeps its partitions.
    pub(crate) fn owner_after(self, owner: u64) -> u64 {
        match self {
            Self::Partitioned { consumers, .. } if owner < consumers => (owner + 1) % consumers.max(1),
            _ => owner,
        }
    }
}
