//! A lesson on dual writes to a database and a broker.

use super::FactDef::{AllHold, Breaks, Times};
use super::{LessonDef, PartDef};

pub(super) const LESSON: LessonDef = LessonDef {
    name: "two-systems",
    title: "Dual writes and the outbox",
    aim: "Why writing to a database and a broker causes lost or phantom events, and how an outbox prevents \
          both.",
    challenge: "told-for-certain",
    parts: &[
        PartDef {
            text: &[
                "A service saves an order in its database and publishes an event for the warehouse. This \
                 is a *dual write*: two systems with no shared transaction. This service has no outbox. It \
                 commits first and publishes afterwards.",
            ],
            scenario: "order-placed",
            strategy: "publish-after-commit",
            given: &["service-1/begin#1", "crash service-1/publish#1"],
            question: "The service commits, crashes before it publishes, and restarts. What does the \
                       warehouse receive?",
            answers: &[
                ("The event, after the restart", AllHold),
                ("Nothing", Breaks("no-event-lost")),
                ("An event for an order that does not exist", Breaks("no-phantom")),
            ],
            right: 1,
            after: &[
                "The order is committed, but its event is *lost*. The unpublished event existed only in the \
                 service's memory, so the restarted service does not know about it.",
            ],
            shows: &[Times("published", "", 0), Times("committed", "service-1", 1)],
        },
        PartDef {
            text: &["This service has no outbox, and swaps the two writes: it publishes first, and then \
                 commits."],
            scenario: "order-placed",
            strategy: "publish-before-commit",
            given: &["service-1/begin#1", "crash service-1/commit#1"],
            question: "The service publishes and crashes before it commits. What happens?",
            answers: &[
                ("The event is rolled back with the order", AllHold),
                ("The order is saved, but the event is lost", Breaks("no-event-lost")),
                ("The event is delivered, but there is no order", Breaks("no-phantom")),
            ],
            right: 2,
            after: &[
                "The database rolled back the order, but the broker kept the event. The warehouse shipped \
                 an order that does not exist. This is a *phantom event*.",
            ],
            shows: &[Times("delivered", "warehouse", 1), Times("committed", "service-1", 0)],
        },
        PartDef {
            text: &[
                "With a *transactional outbox*, the service writes the event to a table, in the same \
                 transaction as the order.",
                "A separate process, the *relay*, reads that table, publishes each pending row, and marks \
                 it as sent.",
            ],
            scenario: "order-placed",
            strategy: "outbox-polling",
            given: &["service-1/begin#1", "crash service-1/commit#1"],
            question: "The service crashes before it commits, as before. What does the warehouse receive?",
            answers: &[
                ("An event for an order that does not exist", Breaks("no-phantom")),
                ("Nothing", Times("published", "", 0)),
            ],
            right: 1,
            after: &[
                "The order and its event were rolled back together, so the relay found an empty outbox. \
                 There is now one commit, which saves both or neither. *Two-phase commit* can do that \
                 across systems too, but makes them wait for each other.",
            ],
            shows: &[AllHold, Times("crashed", "service-1", 1)],
        },
        PartDef {
            text: &["This time the service commits, and the relay crashes."],
            scenario: "order-placed",
            strategy: "outbox-polling",
            given: &["crash relay/publish#1"],
            question: "The relay reads the row, crashes before it publishes, and restarts. What happens to \
                       the event?",
            answers: &[
                ("It is lost", Breaks("no-event-lost")),
                ("It is published", Times("published", "relay", 1)),
            ],
            right: 1,
            after: &[
                "The row was still pending, so the restarted relay published it. A committed row survives a \
                 process crash. Whether it survives a power failure depends on the database's settings.",
                "The relay can also crash after it publishes. The next lesson covers that case.",
            ],
            shows: &[AllHold, Times("claimed", "relay", 2), Times("restarted", "relay", 1)],
        },
    ],
};
