//! A lesson on the order that partitions preserve, and its limits.

use super::Told::{AllHold, Breaks, Times};
use super::{Plan, Scene};

/// A delta is applied, and its consumer dies before it says so.
const APPLIED_AND_DEAD: &[&str] =
    &["consumers=1", "deltas=1", "publisher/publish#1", "consumer-1/receive#1", "crash consumer-1/ack#1"];

pub(super) const LESSON: Plan = Plan {
    name: "in-line",
    title: "Keep them in line",
    aim: "What partitions are good for, what ends their order, and why order alone is not enough.",
    challenge: "in-order-and-twice",
    parts: &[
        Scene {
            text: &[
                "There is another way: let no event overtake another. The broker's queue is cut into *partitions*. A \
                 key, here the order's number, decides in which one an event lies, and each partition has one \
                 consumer.",
            ],
            scenario: "order-status",
            strategy: "partitioned",
            given: &[
                "publisher/publish#1",
                "publisher/publish#2",
                "consumer-1/receive#1",
                "consumer-2/receive#1",
                "consumer-2/apply#1",
                "consumer-1/apply#1",
            ],
            question: "Two events of one order, two partitions, two consumers. Who is handed them?",
            answers: &[
                ("Each consumer is handed one", Times("delivered", "consumer-2", 1)),
                ("One consumer is handed both, one after the other", Times("delivered", "consumer-1", 2)),
            ],
            right: 1,
            after: &[
                "Both lie in one partition, and here its consumer is handed the second one after it has acknowledged \
                 the first. No versions are needed for that.",
                "The other consumer had nothing to do, and that is the price: only what lies in different partitions \
                 goes on side by side.",
            ],
            shows: &[AllHold, Times("delivered", "consumer-2", 0)],
        },
        Scene {
            text: &[
                "So the key also decides who has work. Here it is the customer in place of the order, which keeps \
                 everything of a customer in line. There are six orders, and five of them are one customer's: a *hot \
                 key*.",
            ],
            scenario: "order-status",
            strategy: "partitioned",
            given: &[
                "orders=6",
                "routed_by=1",
                "publisher/publish#12",
                "consumer-2/ack#1",
                "consumer-1/ack#1",
                "consumer-2/ack#2",
                "consumer-1/ack#2",
            ],
            question: "Twelve events lie in two partitions, and each partition has a consumer. How many does each of \
                       the two handle?",
            answers: &[
                ("Six and six", Times("acked", "consumer-1", 6)),
                ("Two and ten", Times("acked", "consumer-1", 2)),
                ("Whoever is free takes the next one: seven and five", Times("acked", "consumer-1", 7)),
            ],
            right: 1,
            after: &[
                "Ten lay in one partition. When consumer 1 had done its two, consumer 2 still had eight before it, and \
                 consumer 1 could not help. Nor would a third consumer: what has one key has one partition, however \
                 many there are.",
                "By the order's number the same events lie six and six. The finer the key, the better it spreads, and \
                 the less it keeps in line: it should be as coarse as the rule needs, and no coarser.",
            ],
            shows: &[AllHold, Times("acked", "consumer-2", 10)],
        },
        Scene {
            text: &[
                "It holds only while everybody on the way puts the events of one order under one key, and while no partition \
                 changes hands before its old owner has stopped.",
            ],
            scenario: "order-status",
            strategy: "partitioned",
            given: &[
                "wrong_key=100",
                "publisher/publish#1",
                "publisher/publish#2",
                "consumer-1/receive#1",
                "consumer-2/receive#1",
                "consumer-1/apply#1",
                "consumer-2/apply#1",
            ],
            question: "A publisher gives each event a key of its own. The events carry versions. What happens?",
            answers: &[
                ("Nothing: the versions tell the order all the same", AllHold),
                (
                    "The second event lies elsewhere, and overtakes the first one",
                    Breaks("view-never-goes-back"),
                ),
            ],
            right: 1,
            after: &[
                "The broker does not know what belongs together. It knows keys: both events are about order 1, and lie in \
                 two partitions. And a version helps only if somebody \
                 looks at it. The same happens when a service in between passes the events on under another key, when \
                 a partition is added, so that some keys lie elsewhere, or when failed events are tried again \
                 in a queue of their own. Each of them is a setting on the workbench.",
            ],
            shows: &[Breaks("final-view-correct"), Times("delivered", "consumer-2", 1)],
        },
        Scene {
            text: &[
                "The line begins at the publisher. This one does not wait until the broker has confirmed an event: it has the \
                 next one on its way already, because that is quicker. What is not confirmed it sends again.",
            ],
            scenario: "order-status",
            strategy: "partitioned",
            given: &[
                "in_flight=2",
                "consumers=1",
                "lost-confirm publisher/publish#1",
                "publisher/publish#1",
                "publisher/publish#2",
            ],
            question: "The broker has *placed*, but its confirmation is lost. *Paid* is on its way already. What does the \
                       customer see in the end?",
            answers: &[
                ("*paid*: one partition, one consumer, nothing is overtaken", AllHold),
                ("*placed*", Breaks("final-view-correct")),
            ],
            right: 1,
            after: &[
                "A partition keeps the order in which events come to it: *placed*, *paid*, and *placed* once more. The \
                 publisher keeps the line if it has one event on its way at a time, which is slower. Or somebody \
                 recognises the repeated one: the broker by its id, for as long as it remembers it, or the view by its \
                 version. The id helps only because *placed* had arrived. Had it been lost itself, the second one would be \
                 no repetition, and would still come after *paid*: then the version alone keeps it out.",
            ],
            shows: &[
                Breaks("view-never-goes-back"),
                Times("published", "publisher", 3),
                Times("delivered", "consumer-1", 3),
            ],
        },
        Scene {
            text: &["And whoever is in line may still come twice. Here an event is a delta, one step more."],
            scenario: "order-status",
            strategy: "partitioned",
            given: APPLIED_AND_DEAD,
            question: "The consumer counts the first event, dies before it acknowledges it, and starts again. How \
                       many steps does the view count in the end, of two?",
            answers: &[
                ("One", Breaks("no-event-lost")),
                ("Two", AllHold),
                ("Three", Breaks("none-applied-twice")),
            ],
            right: 2,
            after: &[
                "Three. The broker heard nothing and handed the event out again, as it must. The order was kept the \
                 whole time: first, first, second.",
            ],
            shows: &[Times("delivered", "consumer-1", 3), Times("published", "", 2)],
        },
        Scene {
            text: &["Now the consumer's statement also says `where version < $1`, as in the lesson before."],
            scenario: "order-status",
            strategy: "partitioned-versioned",
            given: APPLIED_AND_DEAD,
            question: "The same crash. How many steps does the view count now?",
            answers: &[("Two", AllHold), ("Three", Breaks("none-applied-twice"))],
            right: 0,
            after: &[
                "Each makes up for what the other one lacks. The version lets no event count twice; the partition \
                 lets no delta be overtaken, which a version alone would leave out.",
            ],
            shows: &[Times("delivered", "consumer-1", 3)],
        },
        Scene {
            text: &[
                "Many consumers take several messages at once, because a commit costs more than a write. This one takes \
                 whatever there is, up to ten events, brings them into the view in one transaction, and acknowledges them together.",
            ],
            scenario: "order-status",
            strategy: "partitioned",
            given: &[
                "steps=4",
                "consumers=1",
                "deltas=1",
                "together=10",
                "publisher/publish#1",
                "publisher/publish#2",
                "publisher/publish#3",
                "publisher/publish#4",
                "crash consumer-1/ack#1",
            ],
            question: "Without versions again: the consumer counts four events, commits, and dies before the \
                       acknowledgement. How many steps does the view count in the end, of four?",
            answers: &[
                ("Four", AllHold),
                ("Five", Times("delivered", "consumer-1", 5)),
                ("Eight", Times("delivered", "consumer-1", 8)),
            ],
            right: 2,
            after: &[
                "Eight. What was not acknowledged comes again, and that was the whole batch. A larger one saves more commits \
                 and acknowledgements, and repeats more after a crash.",
                "Had it died before the commit, nothing of the batch would have counted, and everything would have come \
                 again: that does no harm.",
            ],
            shows: &[Times("committed", "consumer-1", 2), Times("crashed", "consumer-1", 1)],
        },
    ],
};
