//! Lists the strategies for writing an order and publishing its event.

use super::{About, EVERY_STORE, GuaranteeDecl, POSTGRES, Play, RelayResource, SQLITE, Strategy};

// A label such as `place_listening` selects how the strategies after it are run; `registry.rs` lists the labels.
registry! {
    "order-placed" in "order_placed", place:
    publish_after_commit,
    publish_before_commit,
    outbox_last_id,
    outbox_transaction_id,
    outbox_polling,
    ; place_listening:
    outbox_notify,
    ; place:
    outbox_competing,
    outbox_competing_leases,
    outbox_competing_by_key,
    ; place_logged:
    outbox_cdc,
}

/// Two services change the first order. The one with the higher outbox ID writes the order's row first.
const NUMBERED_BEFORE_LOCKED: &[&str] = &[
    "services=2",
    "changes=2",
    "row_last=1",
    "service-1/begin#1",
    "service-1/outbox#1",
    "service-1/order#1",
    "service-1/commit#1",
    "service-2/begin#1",
    "service-2/outbox#1",
    "service-2/order#1",
    "service-2/commit#1",
    "service-2/begin#2",
    "service-2/look#1",
    "service-2/outbox#2",
    "service-1/begin#2",
    "service-1/look#1",
    "service-1/outbox#2",
    "service-1/change#1",
    "service-1/commit#2",
    "service-1/begin#3",
    "service-1/look#2",
    "service-1/outbox#3",
    "service-1/change#2",
    "service-1/commit#3",
];

/// The order's first event is unreadable and parked alone, so the second overtakes it before the repair.
const OVERTAKES_A_PARKED_ROW: &[&str] = &["changes=1", "poison=1", "park_row_only=1"];

/// The assumption under which every event is handled.
const ACTED_UPON: &str = "the consumer has no version check: it handles every event, in any order";
/// The assumption under which an event is skipped.
const LEFT_ASIDE: &str = "an event is overtaken and the consumer checks versions: the late event is skipped \
    and never shipped";
/// Turns on the consumer's version check.
const MINDS_VERSIONS: &[&str] = &["version_check=1"];

/// An unprotected writer changes the first order.
pub(super) const WRITES_ALONE: &[&str] = &["outsider=1"];
/// The assumption that this writer bypasses the outbox.
pub(super) const NOTHING_BESIDE: &str =
    "one writer bypasses the strategy: it changes an order without writing to the outbox";
/// The assumptions under which an outbox with marked rows loses no event.
pub(super) const EVENT_BESIDE_CHANGE: &str = "every writer saves its event in the same transaction as its \
    change; relays restart after a crash; the broker retains what it accepted";

/// The assumption under which duplicates have no effect.
const INBOX: &str =
    "the consumer has an inbox in the same database as its shipments, and never deletes its IDs";

/// The assumption of [`NUMBERED_BEFORE_LOCKED`].
const LOCKED_LATE: &str =
    "the order's row is written after the outbox row: IDs are assigned before any lock is taken";
/// The assumption of [`OVERTAKES_A_PARKED_ROW`].
const PARKED_ALONE: &str = "only the unreadable row is parked, and later rows of its order are published";
