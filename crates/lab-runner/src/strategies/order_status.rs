//! Lists the strategies for applying status events to the view.

use super::{About, EVERY_STORE, GuaranteeDecl, Play, Strategy};

registry! {
    "order-status" in "order_status", handle:
    arrival_order,
    newest_timestamp,
    version_read_first,
    version_ignore_stale,
    version_buffer,
    version_requeue,
    refetch,
    refetch_locked,
    partitioned,
    partitioned_versioned,
    idempotent_producer,
    offsets_read_on,
    offsets_seek_back,
}

/// The assumption that breaks every strategy based on versions.
const ANEW: &str = "the source resets its versions without signalling it";
/// The second event has the same version as the first, so it looks like a duplicate.
const NUMBERED_ANEW: &[&str] = &["numbering=1", "consumers=1", "publisher/publish#1", "publisher/publish#2"];

const ANEW_AND_LATE: &str = "the source resets its versions, and an event from before the reset arrives late";
/// The third event has version 1 and is written first, so the second looks newer.
const OLDER_LOOKS_NEWER: &[&str] = &[
    "numbering=1",
    "consumers=3",
    "steps=3",
    "publisher/publish#1",
    "publisher/publish#2",
    "publisher/publish#3",
    "consumer-1/receive#1",
    "consumer-2/receive#1",
    "consumer-3/receive#1",
    "consumer-3/apply#1",
    "consumer-2/apply#1",
];

const EPOCH: &str = "the source resets its versions with a new epoch: the preceding version is unknown";
/// The second event has version 1001, and waits for 1000.
const NO_PREDECESSOR: &[&str] = &["numbering=2", "consumers=1", "publisher/publish#1", "publisher/publish#2"];

/// The first consumer fetches before the order is paid, and writes after the second one.
const OLDER_FETCH_WRITTEN_LAST: &[&str] = &[
    "publisher/publish#1",
    "consumer-1/receive#1",
    "consumer-1/fetch#1",
    "publisher/publish#2",
    "consumer-2/receive#1",
    "consumer-2/fetch#1",
    "consumer-2/apply#1",
    "consumer-1/apply#1",
];

/// The faults under which the strategies that fetch are tested.
const FETCH_TRIAL: &[&str] = &[
    "consumers=3",
    "orders=2",
    "steps=4",
    "deltas=1",
    "held_back=30",
    "doubled=20",
    "lost_messages=20",
    "lost_acks=30",
    "crashes=5",
    "pauses=5",
];
/// The assumptions under which a fetch loses no event.
const FETCHED_AFTER_CHANGE: &str = "a fetch returns the source's latest state; events are readable; the \
    broker redelivers unacknowledged events";
/// The assumption under which a handler that fetches runs twice.
const FETCHED_AGAIN: &str = "an ack is lost: the state is fetched and written again, which is harmless \
    unless the handler has other effects";
/// The counterexample for [`FETCHED_AGAIN`].
const ACK_LOST: &[&str] = &["consumers=1", "lost_acks=100", "publisher/publish#1", "consumer-1/receive#1"];

/// The parameters that a consumer which commits offsets ignores.
const NOT_WITH_OFFSETS: &[&str] = &["retry_topic", "together"];
/// The partition's owner pauses while it holds the first event. The new owner applies both events and commits. Then
/// the old owner resumes, writes, and tries to commit.
const OLD_GENERATION: &[&str] = &[
    "partitions=1",
    "rebalance=1",
    "pause consumer-1/apply#1",
    "publisher/publish#1",
    "publisher/publish#2",
    "consumer-1/receive#1",
];
const WRITES_AFTER_REBALANCE: &str =
    "a rebalance while the old owner is only paused: its commit is refused, but its write is not";
/// The first send fails while the second event is in flight.
const RETRY_LANDS_BEHIND: &[&str] =
    &["in_flight=2", "consumers=1", "failed-send publisher/publish#1", "publisher/publish#1"];
