//! A lesson on dead-letter queues and redrive.

use super::FactDef::{AllHold, Breaks, Found, Times};
use super::{LessonDef, PartDef};

/// The unreadable first event is dead-lettered, and redriven after the second is handled.
const REDRIVEN: [&str; 6] = [
    "consumers=1",
    "deliveries_max=1",
    "redrive=1",
    "poison publisher/publish#1",
    "publisher/publish#1",
    "publisher/publish#2",
];

/// The same run with delta events.
const DELTA_REDRIVEN: [&str; 7] =
    ["deltas=1", REDRIVEN[0], REDRIVEN[1], REDRIVEN[2], REDRIVEN[3], REDRIVEN[4], REDRIVEN[5]];

pub(super) const LESSON: LessonDef = LessonDef {
    name: "dead-letters",
    title: "Dead-letter queues and redrive",
    aim: "What happens to an event that no consumer can handle, and how a redrive reorders events.",
    challenge: "",
    parts: &[
        PartDef {
            text: &["A *poison message* is one that no consumer can handle. Here the first event in a \
                 partition uses a new format that the consumers cannot parse yet. This broker has no \
                 delivery limit and no dead-letter queue."],
            scenario: "order-status",
            strategy: "partitioned",
            given: &[
                "consumers=1",
                "publisher/publish#1",
                "publisher/publish#2",
                "poison publisher/publish#1",
            ],
            question: "The consumer rejects the first event on every delivery. What happens to the second \
                       event, which is valid?",
            answers: &[
                ("It is handled in the meantime", Times("acked", "consumer-1", 1)),
                ("It is never delivered", Breaks("no-event-lost")),
            ],
            right: 1,
            after: &[
                "The first event was delivered twelve times, and then the run stopped waiting. A partition \
                 delivers in order, so a poison message blocks everything behind it.",
            ],
            shows: &[Times("delivered", "consumer-1", 12), Times("stuck", "", 1), Times("stored", "", 0)],
        },
        PartDef {
            text: &[
                "Now there is a delivery limit of 1. After its last attempt, an event moves to a \
                 *dead-letter queue* (DLQ).",
                "Once the consumers are fixed, an operator can publish the event again. This is a \
                 *redrive*.",
            ],
            scenario: "order-status",
            strategy: "partitioned",
            given: &REDRIVEN,
            question: "*Placed* is in the dead-letter queue and the view shows *paid*. The operator \
                       redrives *placed*. What is the final status?",
            answers: &[("*paid*", AllHold), ("*placed*", Breaks("final-view-correct"))],
            right: 1,
            after: &[
                "The redriven event went to the end of the partition, and the consumer applied it as the \
                 newest. A redrive reorders events. A bulk redrive after an outage does this to every order \
                 that has moved on since.",
            ],
            shows: &[
                Breaks("view-never-goes-back"),
                Times("dead-lettered", "consumer-1", 1),
                Times("redriven", "operator", 1),
            ],
        },
        PartDef {
            text: &["Add the version check to the consumer's write: `where version < $1`."],
            scenario: "order-status",
            strategy: "partitioned-versioned",
            given: &REDRIVEN,
            question: "The same event is dead-lettered and redriven. What is the final status?",
            answers: &[("*paid*", AllHold), ("*placed*", Breaks("final-view-correct"))],
            right: 0,
            after: &[
                "The view had version 2, so version 1 changed nothing. Nothing was missing either: these \
                 events carry the *full state*, and *paid* already contained it.",
            ],
            shows: &[Times("redriven", "operator", 1), Times("stored", "consumer-1", 2)],
        },
        PartDef {
            text: &["Keep the version check, but make the events *deltas*. Each of the two events adds one \
                 step."],
            scenario: "order-status",
            strategy: "partitioned-versioned",
            given: &DELTA_REDRIVEN,
            question: "The first event is dead-lettered, the second is applied, and then the first is \
                       redriven. How many steps does the view count?",
            answers: &[
                ("Two", AllHold),
                ("One", Breaks("no-event-lost")),
                ("Three", Breaks("none-applied-twice")),
            ],
            right: 1,
            after: &[
                "The version check skipped the redriven event, so its step is missing. Before the redrive, \
                 an operator could still find the event in the dead-letter queue. Now it is acknowledged \
                 and lost.",
            ],
            shows: &[Breaks("final-view-correct"), Times("redriven", "operator", 1), Times("acked", "", 2)],
        },
        PartDef {
            text: &["The strategy *Version check with buffer* applies an event only directly after its \
                 predecessor. An early event waits in a table."],
            scenario: "order-status",
            strategy: "version-buffer",
            given: &DELTA_REDRIVEN,
            question: "The first delta is dead-lettered again, and the second arrives. What does the view \
                       hold before and after the redrive?",
            answers: &[
                ("One step before, one step after", Breaks("no-event-lost")),
                ("Nothing before, two steps after", AllHold),
            ],
            right: 1,
            after: &[
                "The second event was buffered and acknowledged. The customer saw nothing until the first \
                 event was redriven. Then both were applied in order.",
                "You choose between a view that continues and is wrong, and one that waits and is correct. \
                 A redrive completes the view that waited; the other must be repaired or rebuilt. In both \
                 cases, monitor the dead-letter queue.",
            ],
            shows: &[
                Found("consumer-1", "order_view", ""),
                Times("redriven", "operator", 1),
                Times("acked", "consumer-1", 2),
            ],
        },
    ],
};
