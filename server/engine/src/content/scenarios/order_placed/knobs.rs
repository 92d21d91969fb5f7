//! Defines the parameters of the order-placed scenario.

use lab::catalog::Knob;

use crate::bench::{REMOVES_SENT_KNOB, UNASKED_KNOB};
use crate::content::scenarios::acting::OUTSIDER_KNOB;
use crate::content::scenarios::{broker_outage, database_outage, knob};

/// All of them, in the order of the form.
pub(super) fn all() -> Vec<Knob> {
    let mut knobs = work();
    knobs.extend(relays());
    knobs.extend(outbox());
    knobs.extend(consumer());
    knobs.extend(broker_outage());
    knobs.extend(trouble());
    knobs.extend(slots());
    knobs.extend(database_outage());
    knobs
}

fn work() -> Vec<Knob> {
    vec![
        knob("services", "Services", "How many place orders at the same time.", "services", [1, 8, 1]),
        knob("orders", "Orders each", "How many orders each service places.", "orders", [1, 200, 1]),
        knob(
            "changes",
            "Changes",
            "How often each order is changed later: first by the next service, then by the one after it.",
            "changes",
            [0, 4, 0],
        ),
        knob(
            "row_last",
            "Row last",
            "The order's row is written, and so locked, after its message, not before it.",
            "",
            [0, 1, 0],
        ),
        outsider(),
    ]
}

/// Somebody who writes orders and puts no event beside them.
pub(in crate::content::scenarios) fn outsider() -> Knob {
    knob(
        OUTSIDER_KNOB,
        "One outsider",
        "An old script that takes no part in the strategy: it changes the first order, and neither publishes anything nor \
         puts anything into an outbox.",
        "outsiders",
        [0, 1, 0],
    )
}

fn relays() -> Vec<Knob> {
    vec![
        knob("relays", "Relays", "How many relays empty the outbox.", "relays", [1, 4, 1]),
        knob(
            "relay_batch",
            "Rows at once",
            "How many rows a relay takes at once that polls, is notified, skips locked rows, or reads the log.",
            "rows",
            [1, 1_000, 10],
        ),
        knob(
            "mark_together",
            "Mark together",
            "A relay that polls, is notified, or skips locked rows marks all rows that it took in one statement when they \
             are sent, not each for itself. Whoever dies before sends them all again.",
            "",
            [0, 1, 0],
        ),
        knob(
            UNASKED_KNOB,
            "Looks unasked",
            "A relay that is notified also looks when it begins to listen, and now and then without a notification; else \
             only when it hears one.",
            "",
            [0, 1, 1],
        ),
        knob(
            "lease_ms",
            "Lease",
            "How long a relay that claims rows or keys for a time has them for itself.",
            "ms",
            [20, 10_000, 200],
        ),
    ]
}

fn outbox() -> Vec<Knob> {
    vec![
        knob(
            "poison",
            "Unreadable rows",
            "So many orders have a first row in the outbox that cannot be read, until a person mends it.",
            "orders",
            [0, 10, 0],
        ),
        knob(
            "park_row_only",
            "Park the row only",
            "An unreadable row holds up nobody; else it holds up the later rows of its order.",
            "",
            [0, 1, 0],
        ),
        knob(
            REMOVES_SENT_KNOB,
            "Remove what is sent",
            "A relay that goes by the last number removes each row from the outbox once it is sent; else it leaves them there.",
            "",
            [0, 1, 0],
        ),
        knob(
            super::NUMBERS_AGAIN,
            "Numbers given again",
            "The outbox is made without AUTOINCREMENT: then SQLite may give a removed row's number to a new one. PostgreSQL never \
             does that.",
            "",
            [0, 1, 0],
        ),
    ]
}

fn consumer() -> Vec<Knob> {
    vec![
        knob("keeps_inbox", "Inbox", "The warehouse remembers what it has handled.", "", [0, 1, 1]),
        knob(
            "version_check",
            "Version check",
            "The warehouse leaves an event aside when it knows of a later one of its order.",
            "",
            [0, 1, 0],
        ),
    ]
}

fn trouble() -> Vec<Knob> {
    vec![
        knob(
            "lost_acks",
            "Lost acknowledgements",
            "Acknowledgements of the warehouse that the simulated network loses.",
            "%",
            [0, 100, 0],
        ),
        knob(
            "lost_confirms",
            "Lost confirmations",
            "Publications of which the sender does not learn that the broker has them.",
            "%",
            [0, 100, 0],
        ),
        knob("crashes", "Crashes", "Chance that a process dies before a step.", "%", [0, 50, 0]),
        knob(
            "relay_killed_ms",
            "Relay killed after",
            "A relay's process dies at its next step whenever it has lived so long, until it has nothing to send and all others are done, or has had to start over ten times in a row (a crash loop); in a live run after eight steps at the earliest. 0 for never. It takes several orders to show.",
            "ms",
            [0, 10_000, 0],
        ),
        knob(
            "pauses",
            "Standstills",
            "Chance that a process stands still before a step, for two leases, and for a second at least.",
            "%",
            [0, 20, 0],
        ),
    ]
}

fn slots() -> Vec<Knob> {
    vec![
        knob(
            super::SLOT_LATE,
            "Slot made late",
            "A relay that reads the database's log makes its slot when it first looks; else it is there before the first \
             order.",
            "",
            [0, 1, 0],
        ),
        knob(
            super::SLOT_DROPPED,
            "Slot dropped",
            "When somebody drops the slot of a relay that reads the database's log, in run time; 0 for never.",
            "ms",
            [0, 10_000, 0],
        ),
    ]
}
