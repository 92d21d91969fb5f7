//! A lesson on the outbox relay: its duplicates, draining after an outage, and cursors.

use super::FactDef::{AllHold, Breaks, Times};
use super::{LessonDef, PartDef};

/// The first service takes ID 1 and commits after the relay has polled.
const COMMITS_LATE: &[&str] = &[
    "store=postgres",
    "services=2",
    "service-1/begin#1",
    "service-1/order#1",
    "service-1/outbox#1",
    "service-2/begin#1",
    "service-2/order#1",
    "service-2/outbox#1",
    "service-2/commit#1",
    "relay/claim#1",
    "service-1/commit#1",
];

pub(super) const LESSON: LessonDef = LessonDef {
    name: "relay",
    title: "Outbox relays",
    aim: "Why a relay publishes some events twice, what happens in a broker outage, and how a cursor can \
          skip a row.",
    challenge: "the-relay-dies",
    parts: &[
        PartDef {
            text: &[
                "The relay publishes a row and then marks it as sent. Here the warehouse ships for every \
                 event that it receives, and the broker does not deduplicate.",
            ],
            scenario: "order-placed",
            strategy: "outbox-polling",
            given: &["keeps_inbox=0", "crash relay/mark#1"],
            question: "The relay publishes, crashes before it marks the row, and restarts. How often is the \
                       order shipped?",
            answers: &[
                ("Never", Breaks("no-event-lost")),
                ("Twice", Breaks("no-double-effect")),
                ("Once", AllHold),
            ],
            right: 1,
            after: &[
                "The row was still pending, so the relay published it again. Marking before publishing \
                 would lose events instead. A relay that must not lose events publishes *at least once*.",
                "Some brokers deduplicate by event ID, but only within a time window.",
            ],
            shows: &[Times("published", "relay", 2), Times("delivered", "warehouse", 2)],
        },
        PartDef {
            text: &[
                "Give the warehouse an *inbox*: it stores each event's ID in the same transaction as the \
                 shipment.",
            ],
            scenario: "order-placed",
            strategy: "outbox-polling",
            given: &["crash relay/mark#1"],
            question: "The same crash happens. How often is the event delivered, and how often is the order \
                       shipped?",
            answers: &[
                ("Delivered once, shipped once", Times("delivered", "warehouse", 1)),
                ("Delivered twice, shipped once", AllHold),
                ("Delivered twice, shipped twice", Breaks("no-double-effect")),
            ],
            right: 1,
            after: &[
                "With an outbox and an inbox, no committed event is lost when a service, relay or consumer \
                 crashes, and a duplicate has no effect.",
                "In practice, this is what processing an event once means: at-least-once delivery with one \
                 effect. It holds while the inbox retains the ID and the effect is in the same database.",
            ],
            shows: &[Times("published", "relay", 2), Times("delivered", "warehouse", 2)],
        },
        PartDef {
            text: &[
                "The broker becomes unreachable for 60 ms of run time, just as a service starts to place \
                 two orders. The network is simulated; the outbox is a real table.",
            ],
            scenario: "order-placed",
            strategy: "outbox-polling",
            given: &["orders=2", "outage_at_ms=1", "outage_ms=60"],
            question: "What happens to the two orders?",
            answers: &[
                ("They are rejected during the outage", Times("committed", "service-1", 0)),
                ("They are saved, and their events are lost", Breaks("no-event-lost")),
                ("They are saved, and their events are sent later", AllHold),
            ],
            right: 2,
            after: &[
                "The service was not affected, because it writes only to its own database. The relay failed \
                 to reach the broker three times, backing off longer each time, and then drained the \
                 outbox.",
                "An outbox decouples the service from the broker. The backlog waits in a table that you can \
                 query.",
            ],
            shows: &[
                Times("committed", "service-1", 2),
                Times("unreachable", "relay", 3),
                Times("published", "relay", 2),
            ],
        },
        PartDef {
            text: &[
                "Marking costs one write per row. A relay can keep a *cursor* instead: it remembers the \
                 last ID that it sent, and selects higher IDs. This run is on PostgreSQL.",
            ],
            scenario: "order-placed",
            strategy: "outbox-last-id",
            given: COMMITS_LATE,
            question: "Service 1 inserts row 1. Service 2 inserts row 2 and commits. The relay polls, and \
                       then service 1 commits. Which rows are published?",
            answers: &[("Both", AllHold), ("Only row 2", Breaks("no-event-lost"))],
            right: 1,
            after: &[
                "PostgreSQL assigns an ID at the insert, but the row is visible only after the commit. The \
                 cursor moved to 2, so no later poll returns row 1.",
                "SQLite has one writer at a time, so its IDs follow commit order and this cannot happen.",
            ],
            shows: &[
                Breaks("outbox-drained"),
                Times("published", "relay", 1),
                Times("committed", "service-1", 1),
            ],
        },
        PartDef {
            text: &[
                "This relay keeps another cursor. Each row also stores its transaction's ID, \
                 `pg_current_xact_id()`. A snapshot's *xmin* is the ID of the oldest transaction that is \
                 still running.",
                "The relay selects `where xid < pg_snapshot_xmin(pg_current_snapshot())`. It sorts by \
                 transaction ID and row ID, and that pair is its cursor.",
            ],
            scenario: "order-placed",
            strategy: "outbox-transaction-id",
            given: COMMITS_LATE,
            question: "Row 2 commits, the relay polls, and then row 1 commits. Which rows are published?",
            answers: &[("Both", AllHold), ("Only row 2", Breaks("no-event-lost"))],
            right: 0,
            after: &[
                "The first poll returned nothing, because service 1's older transaction was still open. \
                 Every transaction below xmin has ended, so no row can appear behind the cursor.",
                "The cost is delay. One long transaction that has written anything, in any database of the \
                 server, holds back all newer rows.",
                "Transaction IDs do not follow commit order either, because a transaction gets its ID at \
                 its first write. Two events of one order can be swapped, so a consumer that needs their \
                 order must compare versions.",
            ],
            shows: &[Times("published", "relay", 2), Times("claimed", "relay", 1)],
        },
    ],
};
