//! A lesson on the order that partitions preserve, and its limits.

use super::FactDef::{AllHold, Breaks, Times};
use super::{LessonDef, PartDef};

/// The consumer applies a delta and crashes before the ack.
const CRASH_BEFORE_ACK: &[&str] =
    &["consumers=1", "deltas=1", "publisher/publish#1", "consumer-1/receive#1", "crash consumer-1/ack#1"];

pub(super) const LESSON: LessonDef = LessonDef {
    name: "in-line",
    title: "Partitions and message ordering",
    aim: "How partitions keep events in order, what breaks that order, and why duplicates remain.",
    challenge: "in-order-and-twice",
    parts: &[
        PartDef {
            text: &[
                "A broker can split a queue into *partitions*. A *key*, here the order ID, decides which \
                 partition an event goes to. Each partition is read by one consumer, as in a Kafka consumer \
                 group.",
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
            question: "There are two events for one order, two partitions and two consumers. How are the \
                       events delivered?",
            answers: &[
                ("One to each consumer", Times("delivered", "consumer-2", 1)),
                ("Both to the same consumer", Times("delivered", "consumer-1", 2)),
            ],
            right: 1,
            after: &[
                "Both events have the same key, so they are in the same partition. This broker delivers the \
                 second only after the first is acknowledged, so the order is preserved without versions.",
                "The cost is parallelism: the other consumer was idle. Only events in different partitions \
                 are handled at the same time.",
            ],
            shows: &[AllHold, Times("delivered", "consumer-2", 0)],
        },
        PartDef {
            text: &[
                "Now the key is the customer ID. There are six orders with two events each. Five of the \
                 orders belong to one customer.",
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
            question: "There are two partitions, each with one consumer. How many events does each consumer \
                       handle?",
            answers: &[
                ("Six and six", Times("acked", "consumer-1", 6)),
                ("Two and ten", Times("acked", "consumer-1", 2)),
                ("Seven and five", Times("acked", "consumer-1", 7)),
            ],
            right: 1,
            after: &[
                "Ten events went to one partition, because that customer is a *hot key*. Consumer 1 \
                 finished its two while consumer 2 still had eight, and could not help. More partitions or \
                 consumers would not help either: one key has one partition.",
                "Keyed by order ID, the same events split six and six. A finer key spreads the load better \
                 but orders fewer events. Choose the finest key that your rule allows.",
            ],
            shows: &[AllHold, Times("acked", "consumer-2", 10)],
        },
        PartDef {
            text: &["The key should be the order ID, but this publisher has a bug: it gives each event a \
                 different key. The consumers apply each event as it comes."],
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
            question: "The consumer that receives the newer event is faster. What happens to the view?",
            answers: &[
                ("It ends with the newer status", AllHold),
                ("It goes back to the older status", Breaks("view-never-goes-back")),
            ],
            right: 1,
            after: &[
                "The broker only knows keys, so the two events of order 1 went to different partitions. The \
                 versions did not help, because this consumer does not check them.",
                "Ordering also breaks when a forwarding service changes the key, when a new partition moves \
                 keys, or when failed events go to a retry topic. It breaks in a rebalance too, if the old \
                 owner is still working. Each case is a setting in the lab.",
            ],
            shows: &[Breaks("final-view-correct"), Times("delivered", "consumer-2", 1)],
        },
        PartDef {
            text: &[
                "Ordering also depends on the publisher. For speed, this one sends the next event before \
                 the broker has confirmed the previous one. It resends any event that is not confirmed.",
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
            question: "The broker stores *placed*, but the confirmation is lost. *Paid* is already in \
                       flight. What is the final status?",
            answers: &[("*paid*", AllHold), ("*placed*", Breaks("final-view-correct"))],
            right: 1,
            after: &[
                "A partition keeps the order of arrival: *placed*, *paid*, and *placed* again. One fix is \
                 to allow only one event in flight, which is slower.",
                "Another fix is to drop the repeat. The broker can recognise its ID, for as long as it \
                 stores IDs, or the view can check its version.",
                "The ID works here only because the first *placed* arrived. If that send had been lost, the \
                 retry would be no duplicate and would still follow *paid*. Only the version check handles \
                 that case.",
            ],
            shows: &[
                Breaks("view-never-goes-back"),
                Times("published", "publisher", 3),
                Times("delivered", "consumer-1", 3),
            ],
        },
        PartDef {
            text: &[
                "Now each event is a delta that adds one step. There is one consumer, and the order has two \
                 events.",
            ],
            scenario: "order-status",
            strategy: "partitioned",
            given: CRASH_BEFORE_ACK,
            question: "The consumer applies the first event, crashes before the ack, and restarts. How many \
                       steps does the view count in the end?",
            answers: &[
                ("One", Breaks("no-event-lost")),
                ("Two", AllHold),
                ("Three", Breaks("none-applied-twice")),
            ],
            right: 2,
            after: &[
                "The broker received no ack, so it redelivered the event. The order was preserved: first, \
                 first, second. Ordering does not prevent duplicates.",
            ],
            shows: &[Times("delivered", "consumer-1", 3), Times("published", "", 2)],
        },
        PartDef {
            text: &["Add a version check to the consumer's write: `where version < $1`."],
            scenario: "order-status",
            strategy: "partitioned-versioned",
            given: CRASH_BEFORE_ACK,
            question: "The same crash happens. How many steps does the view count?",
            answers: &[("Two", AllHold), ("Three", Breaks("none-applied-twice"))],
            right: 0,
            after: &[
                "The two protections work together. The version check skips the duplicate. The partition \
                 stops a delta from arriving late, when the version check would skip it too.",
            ],
            shows: &[Times("delivered", "consumer-1", 3)],
        },
        PartDef {
            text: &["Consumers often work in *batches*, because a commit costs more than a write. This one \
                 takes up to ten events, applies them in one transaction, and acknowledges them together. \
                 It has no version check."],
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
            question: "The consumer applies four events, commits, and crashes before the ack. How many \
                       steps does the view count in the end?",
            answers: &[
                ("Four", AllHold),
                ("Five", Times("delivered", "consumer-1", 5)),
                ("Eight", Times("delivered", "consumer-1", 8)),
            ],
            right: 2,
            after: &[
                "The whole batch was unacknowledged, so the broker redelivered all four events. A larger \
                 batch saves commits and acks, but repeats more work after a crash.",
                "A crash before the commit would have been harmless: the batch would be rolled back and \
                 delivered again.",
            ],
            shows: &[Times("committed", "consumer-1", 2), Times("crashed", "consumer-1", 1)],
        },
    ],
};
