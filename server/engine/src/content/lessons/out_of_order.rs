//! A lesson on events that arrive out of order.

use super::Told::{AllHold, Breaks, Times};
use super::{Plan, Scene};

/// The second event is applied first.
const OVERTAKEN: [&str; 6] = [
    "publisher/publish#1",
    "publisher/publish#2",
    "consumer-1/receive#1",
    "consumer-2/receive#1",
    "consumer-2/apply#1",
    "consumer-1/apply#1",
];

/// The same, and an event says only what changed.
const DELTAS_OVERTAKEN: [&str; 7] =
    ["deltas=1", OVERTAKEN[0], OVERTAKEN[1], OVERTAKEN[2], OVERTAKEN[3], OVERTAKEN[4], OVERTAKEN[5]];

/// The same, but the second consumer is done with its event before the first one writes.
const PUT_ASIDE: [&str; 11] = [
    "deltas=1",
    OVERTAKEN[0],
    OVERTAKEN[1],
    OVERTAKEN[2],
    OVERTAKEN[3],
    OVERTAKEN[4],
    "consumer-2/look#1",
    "consumer-2/buffer#1",
    "consumer-2/claim#1",
    "consumer-2/look#2",
    "consumer-2/ack#1",
];

pub(super) const LESSON: Plan = Plan {
    name: "out-of-order",
    title: "What comes last did not happen last",
    aim: "Why events overtake each other, what a version is good for, and what events need that say only what changed.",
    challenge: "small-steps-safe",
    parts: &[
        Scene {
            text: &[
                "A shop publishes *events*, messages about what has become of an order: it was placed, it was paid. A \
                 *broker* takes them and hands each to a *consumer*, who *acknowledges* it when its work is done; \
                 what is not acknowledged comes again. The consumers keep a view of each order for its customer. \
                 There are two of them, so that one slow event does not hold up all others, and they share a queue.",
            ],
            scenario: "order-status",
            strategy: "arrival-order",
            given: &OVERTAKEN,
            question: "Consumer 1 is handed *placed*, consumer 2 is handed *paid*, and consumer 2 is faster. What \
                       does the customer see in the end?",
            answers: &[
                ("*paid*: that is what happened last", AllHold),
                ("*placed*", Breaks("final-view-correct")),
            ],
            right: 1,
            after: &[
                "Each consumer wrote what it had been handed, and the one with the older event came last. No event \
                 was lost and none came twice. The view now says *placed*, and it will go on saying so until the next \
                 event comes, if there is one.",
            ],
            shows: &[Breaks("view-never-goes-back"), Times("delivered", "", 2), Times("published", "", 2)],
        },
        Scene {
            text: &[
                "When an event arrives says nothing about when it happened. Its source knows: it numbers the events \
                 of each order. And the consumer's statement says `where version < $1`.",
            ],
            scenario: "order-status",
            strategy: "version-ignore-stale",
            given: &OVERTAKEN,
            question: "The same moves. Version 2 is in the view when version 1 is to be written. What does the customer see?",
            answers: &[("*placed*", Breaks("final-view-correct")), ("*paid*", AllHold)],
            right: 1,
            after: &[
                "The late event met a newer version and changed nothing. That is right as long as an event is a \
                 *document*, the whole new state: whoever has version 2 can do without version 1.",
            ],
            shows: &[
                Times("stored", "consumer-1", 1),
                Times("stored", "consumer-2", 1),
                Times("acked", "", 2),
            ],
        },
        Scene {
            text: &[
                "The check can be written in two ways, and they look alike. Here the consumer first reads which version the \
                 view has, compares it in its program, and then writes.",
            ],
            scenario: "order-status",
            strategy: "version-read-first",
            given: &[
                OVERTAKEN[0],
                OVERTAKEN[1],
                OVERTAKEN[2],
                OVERTAKEN[3],
                "consumer-1/look#1",
                "consumer-2/look#1",
                OVERTAKEN[4],
                OVERTAKEN[5],
            ],
            question: "The same two events, and both consumers look before either writes. What does the customer see?",
            answers: &[("*paid*", AllHold), ("*placed*", Breaks("final-view-correct"))],
            right: 1,
            after: &[
                "Both saw an empty view, and to both their event was newer. What is true when one looks need not be true \
                 when one writes: it is the lost update of the first lesson again. So the comparison belongs into the \
                 statement that writes.",
            ],
            shows: &[Breaks("view-never-goes-back"), Times("looked", "", 2), Times("stored", "", 2)],
        },
        Scene {
            text: &[
                "Many events are no documents. One item more, 50 added: a *delta* says only what changed. Here each \
                 event counts one step of the order.",
            ],
            scenario: "order-status",
            strategy: "version-ignore-stale",
            given: &DELTAS_OVERTAKEN,
            question: "The same statement, the same arrival: the late event is left out. Is the view right?",
            answers: &[
                ("Yes: it has the latest version", AllHold),
                ("No: it has counted one step of two", Breaks("no-event-lost")),
            ],
            right: 1,
            after: &[
                "It shows *paid*, version 2, and one step. What was left out was half of the truth, and it has been \
                 acknowledged, so nobody will hand it out again.",
            ],
            shows: &[Breaks("final-view-correct"), Times("acked", "consumer-1", 1)],
        },
        Scene {
            text: &[
                "Deltas that only add could be counted in any order, if each counts once. This view remembers only its latest \
                 version, so one that comes too early has to wait for those before it.",
            ],
            scenario: "order-status",
            strategy: "version-buffer",
            given: &PUT_ASIDE,
            question: "Version 2 comes before version 1, and its consumer keeps it for later. When does the broker \
                       get its acknowledgement?",
            answers: &[
                ("At once: the consumer has it in memory", Breaks("no-event-lost")),
                ("When it stands in a table of the consumer's", Times("acked", "consumer-2", 1)),
                ("Never: it is given back to the broker", Times("nacked", "consumer-2", 1)),
            ],
            right: 1,
            after: &[
                "When it is stored: whoever keeps it in memory, and says that it is done, loses it with the next \
                 crash. Here consumer-2 has acknowledged version 2 while the view is still empty. Then consumer-1 \
                 brings version 1, looks into the buffer, finds what may follow now, and counts that, too.",
                "Two questions remain. How many may wait, and for how long, if a predecessor never comes? Both are \
                 settings on the workbench, and with a time-out that is too short the view is wrong again.",
                "Giving the event back to the broker until its turn has come works as well. Then the broker's attempt \
                 limit decides how long that may take.",
            ],
            shows: &[
                AllHold,
                Times("stored", "consumer-2", 2),
                Times("claimed", "consumer-1", 1),
                Times("stored", "consumer-1", 3),
                Times("acked", "", 2),
            ],
        },
        Scene {
            text: &[
                "All of this rests on the source's numbers, and a source may forget them: its database is restored from an old \
                 backup, or it kept its count in memory. Here it begins at 1 again with the order's second event.",
            ],
            scenario: "order-status",
            strategy: "version-ignore-stale",
            given: &["numbering=1", "consumers=1", OVERTAKEN[0], OVERTAKEN[1]],
            question: "One consumer, and nothing comes late. What does the customer see in the end?",
            answers: &[("*paid*: it came last", AllHold), ("*placed*", Breaks("final-view-correct"))],
            right: 1,
            after: &[
                "The view has version 1, the event has version 1, and the statement wants a lower one in the view. Nothing \
                 came late, nothing came twice, and nobody reported an error. So it goes on with every order until its new \
                 numbers have passed the old ones.",
            ],
            shows: &[Breaks("no-event-lost"), Times("delivered", "", 2), Times("acked", "", 2)],
        },
        Scene {
            text: &[
                "A source that begins anew can say so. It counts its beginnings and puts that number, the *epoch*, in front of \
                 every version: after 1 comes 1001.",
            ],
            scenario: "order-status",
            strategy: "version-ignore-stale",
            given: &["numbering=2", "consumers=1", OVERTAKEN[0], OVERTAKEN[1]],
            question: "The same statement, and the same two events. What does the customer see?",
            answers: &[("*placed*", Breaks("final-view-correct")), ("*paid*", AllHold)],
            right: 1,
            after: &[
                "1001 is higher than anything from before, however late that comes. The epoch itself has to be kept where no \
                 restore reaches it.",
                "Consumers who wait for the version before, with a buffer or by giving events back, are not helped: they \
                 would wait for 1000. Try it on the workbench.",
            ],
            shows: &[Times("stored", "", 2), Times("acked", "", 2)],
        },
    ],
};
