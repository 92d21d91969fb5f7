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
        setting("services", "Services")
            .help("Number of services that place orders concurrently.")
            .range(1..=8, "services")
            .default(1),
        setting("orders", "Orders each")
            .help("Orders that each service places.")
            .range(1..=200, "orders")
            .default(1),
        setting("changes", "Changes per order")
            .help("How often each order is changed later, each time by the next service in turn.")
            .range(0..=4, "changes")
            .default(0),
        setting("row_last", "Write order row last")
            .help("Write, and so lock, the order's row after its event instead of before it.")
            .off_by_default(),
        outsider(),
    ]
}

/// The parameter that adds a writer who changes an order without an event.
pub(in crate::content::scenarios) fn outsider() -> Setting {
    setting(OUTSIDER_SETTING, "Unprotected writer")
        .help(
            "Adds a script that bypasses the strategy. It changes the first order without publishing an \
             event or writing to the outbox.",
        )
        .range(0..=1, "unprotected writers")
        .default(0)
}

fn relays() -> Vec<Setting> {
    vec![
        setting("relays", "Relays")
            .help("Number of relays that drain the outbox.")
            .range(1..=4, "relays")
            .default(1),
        setting("relay_batch", "Relay batch size")
            .help(
                "Rows that a relay fetches at once. Applies to the polling, NOTIFY, SKIP LOCKED and CDC \
                 relays.",
            )
            .range(1..=1_000, "rows")
            .default(10),
        setting("mark_together", "Mark rows per batch")
            .help(
                "Mark a whole batch as sent in one statement, instead of row by row. A crash before that \
                 republishes the batch. Applies to the polling, NOTIFY and SKIP LOCKED relays.",
            )
            .off_by_default(),
        setting(ALSO_POLLS_SETTING, "Fallback polling")
            .help(
                "The NOTIFY relay also polls after it starts listening, and periodically. When off, it reads \
                 the outbox only when notified.",
            )
            .on_by_default(),
        setting("lease_ms", "Lease duration")
            .help("How long a relay's claim on rows or keys lasts.")
            .range(20..=10_000, "ms")
            .default(200),
    ]
}

fn outbox() -> Vec<Setting> {
    vec![
        setting("poison", "Unreadable rows")
            .help("Number of orders whose first outbox row is unreadable until an operator repairs it.")
            .range(0..=10, "orders")
            .default(0),
        setting("park_row_only", "Park only the bad row")
            .help("An unreadable row blocks no other row. When off, it blocks the later rows of its order.")
            .off_by_default(),
        setting(REMOVES_SENT_SETTING, "Delete sent rows")
            .help("The last-ID relay deletes each outbox row after sending it.")
            .off_by_default(),
        setting(super::NUMBERS_AGAIN, "Reuse row IDs")
            .help(
                "Create the outbox without AUTOINCREMENT, so that SQLite may reuse the ID of a deleted row. \
                 PostgreSQL never reuses IDs.",
            )
            .off_by_default(),
    ]
}

fn consumer() -> Vec<Setting> {
    vec![
        setting("keeps_inbox", "Inbox")
            .help("The warehouse stores the ID of each event that it handles, and skips duplicates.")
            .on_by_default(),
        setting("version_check", "Version check")
            .help("The warehouse skips an event if it has seen a later one for the same order.")
            .off_by_default(),
    ]
}

fn faults() -> Vec<Setting> {
    vec![
        setting("lost_acks", "Lost acks")
            .help("Share of the warehouse's acks that the simulated network drops.")
            .range(0..=100, "%")
            .default(0),
        setting("lost_confirms", "Lost publish confirmations")
            .help("Share of publishes that reach the broker but are not confirmed to the sender.")
            .range(0..=100, "%")
            .default(0),
        setting("crashes", "Crash rate")
            .help("Chance that a process crashes before a step.")
            .range(0..=50, "%")
            .default(0),
        setting("relay_killed_ms", "Kill relay after")
            .help(
                "Kill each relay at its next step whenever it has run this long (in a live run, after at \
                 least eight steps). 0 means never. The kills stop when all work is done, or after ten \
                 restarts in a row (a crash loop). Use several orders to see the effect.",
            )
            .range(0..=10_000, "ms")
            .default(0),
        setting("pauses", "Process pause rate")
            .help(
                "Chance that a process pauses before a step, for two lease durations and at least a second.",
            )
            .range(0..=20, "%")
            .default(0),
    ]
}

fn slots() -> Vec<Setting> {
    vec![
        setting(super::SLOT_LATE, "Create slot late")
            .help(
                "The CDC relay creates its replication slot on its first read. When off, the slot exists \
                 before the first order.",
            )
            .off_by_default(),
        setting(super::SLOT_DROPPED, "Drop slot at")
            .help("When an administrator drops the CDC relay's replication slot, in run time. 0 means never.")
            .range(0..=10_000, "ms")
            .default(0),
    ]
}
