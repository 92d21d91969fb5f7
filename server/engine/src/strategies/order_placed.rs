//! Lists the strategies for writing an order and publishing its event.

use super::{About, Beside, Cell, EVERY_STORE, POSTGRES, Play, SQLITE, Strategy};

registry! {
    "order-placed" in "order_placed", place:
    publish_after_commit,
    publish_before_commit,
    outbox_last_id,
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

/// Two services change the first order. The one with the higher number in the outbox is the first to write its row.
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

/// The first event of the order cannot be read. Parked alone, it is overtaken by the second before somebody mends it.
const OVERTAKES_A_PARKED_ROW: &[&str] = &["changes=1", "poison=1", "park_row_only=1"];

/// Why every event is acted upon.
const ACTED_UPON: &str = "the consumer has no version check: it handles every event, in any order";
/// Why one is not.
const LEFT_ASIDE: &str = "an event is overtaken and the consumer checks versions: the late event is skipped \
    and never shipped";
/// What is set for that.
const MINDS_VERSIONS: &[&str] = &["version_check=1"];

/// Somebody who takes no part in the strategy changes the first order.
pub(super) const WRITES_ALONE: &[&str] = &["outsider=1"];
/// What that one does not do, where there is an outbox.
pub(super) const NOTHING_BESIDE: &str =
    "one writer bypasses the strategy: it changes an order without writing to the outbox";
/// What keeps events from being lost with an outbox whose rows are marked.
pub(super) const EVENT_BESIDE_CHANGE: &str = "every writer saves its event in the same transaction as its \
    change; relays restart after a crash; the broker retains what it accepted";

/// What catches an event that comes again.
const INBOX: &str =
    "the consumer has an inbox in the same database as its shipments, and never deletes its IDs";

/// The premise that the first order of steps violates.
const LOCKED_LATE: &str =
    "the order's row is written after the outbox row: IDs are assigned before any lock is taken";
/// The premise that the second one violates.
const PARKED_ALONE: &str = "only the unreadable row is parked, and later rows of its order are published";
