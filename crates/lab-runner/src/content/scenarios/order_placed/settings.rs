//! Defines the parameters of the order-placed scenario.

use model::spec::catalog::Setting;

use crate::content::scenarios::acting::OUTSIDER_SETTING;
use crate::content::scenarios::{broker_outage, database_outage, setting};
use crate::context::{ALSO_POLLS_SETTING, REMOVES_SENT_SETTING};

/// All parameters, in form order.
pub(super) fn all() -> Vec<Setting> {
    let mut settings = work();
    settings.extend(relays());
    settings.push(crate::content::scenarios::acting::ack_timeout());
    settings.extend(outbox());
    settings.extend(consumer());
    settings.extend(broker_outage());
    settings.extend(faults());
    settings.extend(slots());
    settings.extend(database_outage());
    settings
}

fn work() -> Vec<Setting> {
    vec![
        setting(
            "services",
            "Services",
            "Number of services that place orders concurrently.",
            "services",
            [1, 8, 1],
        ),
        setting("orders", "Orders each", "Orders that each service places.", "orders", [1, 200, 1]),
        setting(
            "changes",
            "Changes per order",
            "How often each order is changed later, each time by the next service in turn.",
            "changes",
            [0, 4, 0],
        ),
        setting(
            "row_last",
            "Write order row last",
            "Write, and so lock, the order's row after its event instead of before it.",
            "",
            [0, 1, 0],
        ),
        outsider(),
    ]
}

/// The parameter that adds a writer who changes an order without an event.
pub(in crate::content::scenarios) fn outsider() -> Setting {
    setting(
        OUTSIDER_SETTING,
        "Unprotected writer",
        "Adds a script that bypasses the strategy. It changes the first order without publishing an event \
         or writing to the outbox.",
        "unprotected writers",
        [0, 1, 0],
    )
}

fn relays() -> Vec<Setting> {
    vec![
        setting("relays", "Relays", "Number of relays that drain the outbox.", "relays", [1, 4, 1]),
        setting(
            "relay_batch",
            "Relay batch size",
            "Rows that a relay fetches at once. Applies to the polling, NOTIFY, SKIP LOCKED and CDC relays.",
            "rows",
            [1, 1_000, 10],
        ),
        setting(
            "mark_together",
            "Mark rows per batch",
            "Mark a whole batch as sent in one statement, instead of row by row. A crash before that \
             republishes the batch. Applies to the polling, NOTIFY and SKIP LOCKED relays.",
            "",
            [0, 1, 0],
        ),
        setting(
            ALSO_POLLS_SETTING,
            "Fallback polling",
            "The NOTIFY relay also polls after it starts listening, and periodically. When off, it reads \
             the outbox only when notified.",
            "",
            [0, 1, 1],
        ),
        setting(
            "lease_ms",
            "Lease duration",
            "How long a relay's claim on rows or keys lasts.",
            "ms",
            [20, 10_000, 200],
        ),
    ]
}

fn outbox() -> Vec<Setting> {
    vec![
        setting(
            "poison",
            "Unreadable rows",
            "Number of orders whose first outbox row is unreadable until an operator repairs it.",
            "orders",
            [0, 10, 0],
        ),
        setting(
            "park_row_only",
            "Park only the bad row",
            "An unreadable row blocks no other row. When off, it blocks the later rows of its order.",
            "",
            [0, 1, 0],
        ),
        setting(
            REMOVES_SENT_SETTING,
            "Delete sent rows",
            "The last-ID relay deletes each outbox row after sending it.",
            "",
            [0, 1, 0],
        ),
        setting(
            super::NUMBERS_AGAIN,
            "Reuse row IDs",
            "Create the outbox without AUTOINCREMENT, so that SQLite may reuse the ID of a deleted row. \
             PostgreSQL never reuses IDs.",
            "",
            [0, 1, 0],
        ),
    ]
}

fn consumer() -> Vec<Setting> {
    vec![
        setting(
            "keeps_inbox",
            "Inbox",
            "The warehouse stores the ID of each event that it handles, and skips duplicates.",
            "",
            [0, 1, 1],
        ),
        setting(
            "version_check",
            "Version check",
            "The warehouse skips an event if it has seen a later one for the same order.",
            "",
            [0, 1, 0],
        ),
    ]
}

fn faults() -> Vec<Setting> {
    vec![
        setting(
            "lost_acks",
            "Lost acks",
            "Share of the warehouse's acks that the simulated network drops.",
            "%",
            [0, 100, 0],
        ),
        setting(
            "lost_confirms",
            "Lost publish confirmations",
            "Share of publishes that reach the broker but are not confirmed to the sender.",
            "%",
            [0, 100, 0],
        ),
        setting("crashes", "Crash rate", "Chance that a process crashes before a step.", "%", [0, 50, 0]),
        setting(
            "relay_killed_ms",
            "Kill relay after",
            "Kill each relay at its next step whenever it has run this long (in a live run, after at least \
             eight steps). 0 means never. The kills stop when all work is done, or after ten restarts in a \
             row (a crash loop). Use several orders to see the effect.",
            "ms",
            [0, 10_000, 0],
        ),
        setting(
            "pauses",
            "Process pause rate",
            "Chance that a process pauses before a step, for two lease durations and at least a second.",
            "%",
            [0, 20, 0],
        ),
    ]
}

fn slots() -> Vec<Setting> {
    vec![
        setting(
            super::SLOT_LATE,
            "Create slot late",
            "The CDC relay creates its replication slot on its first read. When off, the slot exists before \
             the first order.",
            "",
            [0, 1, 0],
        ),
        setting(
            super::SLOT_DROPPED,
            "Drop slot at",
            "When an administrator drops the CDC relay's replication slot, in run time. 0 means never.",
            "ms",
            [0, 10_000, 0],
        ),
    ]
}
