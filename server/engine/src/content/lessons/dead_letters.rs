//! A lesson on dead-letter queues and redrive.

use super::Told::{AllHold, Breaks, Found, Times};
use super::{Plan, Scene};

/// Nobody can read the first event, so it is put aside; when it is redriven the second one has been handled.
const BROUGHT_BACK: [&str; 6] = [
    "consumers=1",
    "deliveries_max=1",
    "redrive=1",
    "poison publisher/publish#1",
    "publisher/publish#1",
    "publisher/publish#2",
];

/// The same, and an event says only what changed.
const DELTA_BROUGHT_BACK: [&str; 7] = [
    "deltas=1",
    BROUGHT_BACK[0],
    BROUGHT_BACK[1],
    BROUGHT_BACK[2],
    BROUGHT_BACK[3],
    BROUGHT_BACK[4],
    BROUGHT_BACK[5],
];

pub(super) const LESSON: Plan = Plan {
    name: "dead-letters",
    title: "Put aside, and brought back",
    aim: "What becomes of an event that nobody can handle, and what it does when it is brought back after newer ones.",
    challenge: "",
    parts: &[
        Scene {
            text: &[
                "One trouble of partitions comes from the line itself. This time the first event is one that nobody can \
                 read: its publisher writes it in a new way, which the consumers do not know yet.",
            ],
            scenario: "order-status",
            strategy: "partitioned",
            given: &[
                "consumers=1",
                "publisher/publish#1",
                "publisher/publish#2",
                "poison publisher/publish#1",
            ],
            question: "The consumer gives the unreadable event back, again and again. What becomes of the second one, \
                       which can be read?",
            answers: &[
                ("It is handled meanwhile", Times("acked", "consumer-1", 1)),
                ("It waits, and is never handed out", Breaks("no-event-lost")),
            ],
            right: 1,
            after: &[
                "The first event was handed out twelve times, and then the run gave up waiting. In line means in \
                 line: what cannot be handled blocks everything behind it.",
            ],
            shows: &[Times("delivered", "consumer-1", 12), Times("stuck", "", 1), Times("stored", "", 0)],
        },
        Scene {
            text: &[
                "So attempts are counted. After the last one, here after the first, an event is put aside: it goes to \
                 the *dead letters*, and the partition goes on. There somebody can look at it, and when the consumers \
                 have learned to read it, publish it anew. That is a *redrive*.",
            ],
            scenario: "order-status",
            strategy: "partitioned",
            given: &BROUGHT_BACK,
            question: "*Placed* lies with the dead letters, and *paid* is in the view. Now an operator redrives \
                       *placed*. What does the customer see in the end?",
            answers: &[
                ("*paid*: that is what happened last", AllHold),
                ("*placed*", Breaks("final-view-correct")),
            ],
            right: 1,
            after: &[
                "The event was published anew, behind everything that was there, and the consumer took it for news. A \
                 redrive puts events out of order by hand, and a partition keeps the order in which they come. Whoever \
                 redrives all that an outage has left does this to every order that has gone on since.",
            ],
            shows: &[
                Breaks("view-never-goes-back"),
                Times("dead-lettered", "consumer-1", 1),
                Times("redriven", "operator", 1),
            ],
        },
        Scene {
            text: &[
                "Against events that come too late there were versions. Now the consumer's statement says `where version \
                 < $1` once more.",
            ],
            scenario: "order-status",
            strategy: "partitioned-versioned",
            given: &BROUGHT_BACK,
            question: "The same dead letter, and the same redrive. What does the customer see in the end?",
            answers: &[("*paid*", AllHold), ("*placed*", Breaks("final-view-correct"))],
            right: 0,
            after: &[
                "Version 1 met version 2, and changed nothing. The redrive came too late and did no harm. It did no good \
                 either: these events are *documents*, and *paid* had said everything already.",
            ],
            shows: &[Times("redriven", "operator", 1), Times("stored", "consumer-1", 2)],
        },
        Scene {
            text: &["With *deltas* nobody says it again. Here each event counts one step of the order."],
            scenario: "order-status",
            strategy: "partitioned-versioned",
            given: &DELTA_BROUGHT_BACK,
            question: "The first step lies with the dead letters, the second one is counted, and then the first one is \
                       redriven. How many steps does the view count in the end, of two?",
            answers: &[
                ("Two: the redrive brings what was missing", AllHold),
                ("One", Breaks("no-event-lost")),
                ("Three", Breaks("none-applied-twice")),
            ],
            right: 1,
            after: &[
                "The version kept the late event out, and that was the step that was missing. Before the redrive it lay \
                 with the dead letters, where somebody could find it. Now it is acknowledged, and nowhere.",
            ],
            shows: &[Breaks("final-view-correct"), Times("redriven", "operator", 1), Times("acked", "", 2)],
        },
        Scene {
            text: &[
                "So what follows a delta has to wait for it, also when it lies with the dead letters. *Version, buffer* \
                 does that: an event is applied only on the version just before it, and one that comes too early waits \
                 in a table.",
            ],
            scenario: "order-status",
            strategy: "version-buffer",
            given: &DELTA_BROUGHT_BACK,
            question: "Once more the first step lies with the dead letters, and the second one comes. What does the \
                       view show before the redrive, and how many steps does it count afterwards?",
            answers: &[
                ("The second step, and then one", Breaks("no-event-lost")),
                ("Nothing, and then two", AllHold),
            ],
            right: 1,
            after: &[
                "The second event was stored and acknowledged, and the customer saw nothing of the order until somebody \
                 redrove the first one. Then both were counted, in order.",
                "That is the choice: a view that goes on and is wrong, or one that is right and stands still. Either way \
                 somebody has to look after the dead letters. A redrive makes the view whole that waits; the one that \
                 went on has to be repaired, or built anew.",
            ],
            shows: &[
                Found("consumer-1", "order_view", ""),
                Times("redriven", "operator", 1),
                Times("acked", "consumer-1", 2),
            ],
        },
    ],
};
