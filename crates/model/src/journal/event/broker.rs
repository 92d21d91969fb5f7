//! Defines the broker's events other than delivery: dead letters, stuck messages, redrives and rebalances.

use serde::{Deserialize, Serialize};

use super::Text;

/// The reason for rejecting an unreadable message.
pub const UNREADABLE: &str = "cannot be read";
/// The reason for rejecting a readable message after a temporary failure.
pub const FAILED: &str = "a dependency did not respond";
/// The reason for rejecting an event that is too far ahead of the view to be buffered.
pub const TOO_FAR_AHEAD: &str = "too far ahead for the buffer";
/// The reason for rejecting an event that came before its predecessor.
pub const TOO_EARLY: &str = "its predecessor has not been applied";
/// The reason for rejecting a message whose call to the provider got a retryable status.
pub const TRY_LATER: &str = "the provider asks for a retry";

/// In the `raw` fields of an acknowledgement that is an offset commit: the offset of the next message to read.
pub const COMMITTED_OFFSET: &str = "committed_offset";
/// In the `raw` fields of a final read: how many deliveries NATS made, by its own count.
pub const BROKER_DELIVERIES: &str = "broker_deliveries";
/// In the `raw` fields of a final read: how many of NATS's deliveries no consumer received.
pub const DELIVERIES_SET_ASIDE: &str = "deliveries_set_aside";

/// The broker moved a message to the dead-letter queue.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct DeadLettered {
    /// The message's id.
    pub message: Text,
    /// Its partition, from 0.
    pub partition: u64,
    /// The number of its deliveries.
    pub deliveries: u64,
    /// The reason for its last rejection.
    pub reason: String,
}

/// The lab stopped a message that the broker would redeliver for ever. It keeps its place in the partition.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct Stuck {
    /// The message's id.
    pub message: Text,
    /// Its partition, from 0.
    pub partition: u64,
    /// The number of its deliveries.
    pub deliveries: u64,
    /// The number of messages that wait behind it in its partition.
    pub behind: u64,
}

/// A dead letter was published again, behind all other messages.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct Redriven {
    /// The message's id.
    pub message: Text,
    /// Its new partition, from 0.
    pub partition: u64,
    /// Its offset in the partition, from 0.
    pub offset: u64,
}

/// A consumer group gave a partition to another consumer: its owner was silent for longer than a lease, or the other one
/// joined.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct Rebalanced {
    /// The partition, from 0.
    pub partition: u64,
    /// The previous owner.
    pub from: Text,
    /// The new owner.
    pub to: Text,
    /// The partition's generation, which counts its owners from 1.
    pub generation: u64,
    /// Whether the new owner joined; otherwise the old one timed out.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub joined: bool,
}
