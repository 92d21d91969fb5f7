//! Lists the strategies for applying status events to the view.

use super::{About, Cell, EVERY_STORE, Play, Strategy};

registry! {
    "order-status" in "order_status", handle:
    arrival_order,
    newest_timestamp,
    version_read_first,
    version_ignore_stale,
    version_buffer,
    version_requeue,
    partitioned,
    partitioned_versioned,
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
