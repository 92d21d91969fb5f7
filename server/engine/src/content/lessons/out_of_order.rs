//! A lesson on events that arrive out of order.

use super::FactDef::{AllHold, Breaks, Times};
use super::{LessonDef, PartDef};
use crate::strategies::order_status::OLDER_FETCH_WRITTEN_LAST;

/// The second event is applied first.
const OVERTAKEN: [&str; 6] = [
    "publisher/publish#1",
    "publisher/publish#2",
    "consumer-1/receive#1",
    "consumer-2/receive#1",
    "consumer-2/apply#1",
    "consumer-1/apply#1",
];

/// The same run with delta events.
const DELTAS_OVERTAKEN: [&str; 7] =
    ["deltas=1", OVERTAKEN[0], OVERTAKEN[1], OVERTAKEN[2], OVERTAKEN[3], OVERTAKEN[4], OVERTAKEN[5]];

/// The second consumer buffers and acknowledges its delta before the first consumer writes.
const BUFFERED: [&str; 11] = [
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

pub(super) const LESSON: LessonDef = LessonDef {
    name: "out-of-order",
    title: "Out-of-order events",
    aim: "Why events arrive out of order, how a version check helps, and what to do with deltas or without \
          versions.",
    challenge: "small-steps-safe",
    parts: &[
        PartDef {
            text: &[
                "A shop publishes *events* about an order: first *placed*, then *paid*. A *broker* delivers \
                 each event to a *consumer*, which handles it and sends an acknowledgement (*ack*). Without \
                 an ack, the broker delivers the event again.",
                "Two consumers share one queue, so that a slow event does not block the rest. They write \
                 each order's status to a *view* that the customer sees, without a version check.",
            ],
            scenario: "order-status",
            strategy: "arrival-order",
            given: &OVERTAKEN,
            question: "Consumer 1 receives *placed* and consumer 2 receives *paid*. Consumer 2 is faster. \
                       What is the final status in the view?",
            answers: &[("*paid*", AllHold), ("*placed*", Breaks("final-view-correct"))],
            right: 1,
            after: &["The older event was written last and overwrote the newer state. No event was lost or \
                 duplicated. The view stays wrong until the order's next event arrives, if there is one."],
            shows: &[Breaks("view-never-goes-back"), Times("delivered", "", 2), Times("published", "", 2)],
        },
        PartDef {
            text: &[
                "Arrival order does not tell you which event is newer. The source knows, so it gives each \
                 event of an order a *version*. The consumer adds `where version < $1` to its write.",
            ],
            scenario: "order-status",
            strategy: "version-ignore-stale",
            given: &OVERTAKEN,
            question: "Consumer 2 writes version 2 first. Then consumer 1 tries to write version 1. \
                       What is the final status?",
            answers: &[("*placed*", Breaks("final-view-correct")), ("*paid*", AllHold)],
            right: 1,
            after: &[
                "The late event found a higher version and changed nothing. This is correct when each event \
                 carries the *full state*, because version 2 then replaces version 1 completely.",
            ],
            shows: &[
                Times("stored", "consumer-1", 1),
                Times("stored", "consumer-2", 1),
                Times("acked", "", 2),
            ],
        },
        PartDef {
            text: &[
                "Two consumers share one queue. One receives *placed*, version 1, and the other *paid*, \
                 version 2. Each reads the view's version, compares it with the event's, and then writes.",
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
            question: "Both consumers read before either writes, and consumer 2 writes *paid* first. What \
                       is the final status?",
            answers: &[("*paid*", AllHold), ("*placed*", Breaks("final-view-correct"))],
            right: 1,
            after: &[
                "Both consumers saw an empty view, so both checks passed. This is the race from the first \
                 lesson: the row changed between the read and the write. Put the comparison in the \
                 statement that writes: `where version < $1`.",
            ],
            shows: &[Breaks("view-never-goes-back"), Times("looked", "", 2), Times("stored", "", 2)],
        },
        PartDef {
            text: &[
                "Many events are *deltas*: they carry only a change, such as one more item or 50 added. \
                 Here each event adds one to the order's step count. To keep old events out, each has a \
                 *version*, and the consumer writes with `where version < $1`.",
            ],
            scenario: "order-status",
            strategy: "version-ignore-stale",
            given: &DELTAS_OVERTAKEN,
            question: "Consumer 1 is slow with version 1, so consumer 2 writes version 2 first. How many \
                       steps does the view count in the end?",
            answers: &[("Two", AllHold), ("One", Breaks("no-event-lost"))],
            right: 1,
            after: &[
                "The view shows *paid*, version 2 and one step. The version check skipped a change that no \
                 other event contains. The skipped event was acknowledged, so the broker will not redeliver \
                 it.",
            ],
            shows: &[Breaks("final-view-correct"), Times("acked", "consumer-1", 1)],
        },
        PartDef {
            text: &[
                "Deltas that only add could be applied in any order, if each were applied once. But this \
                 view stores only its latest version, so an early event must wait for its predecessors.",
            ],
            scenario: "order-status",
            strategy: "version-buffer",
            given: &BUFFERED,
            question: "Consumer 1 has received version 1, but not written it. So consumer 2 sets version 2 \
                       aside. When is it safe to acknowledge version 2?",
            answers: &[
                ("Once it is in the consumer's memory", Breaks("no-event-lost")),
                ("Once it is stored in a table", Times("acked", "consumer-2", 1)),
                ("Never: it must go back to the broker", Times("nacked", "consumer-2", 1)),
            ],
            right: 1,
            after: &[
                "An acknowledged event that exists only in memory is lost in a crash. Here consumer 2 \
                 stores version 2 in a buffer table and acknowledges it. Consumer 1 then applies version 1, \
                 finds version 2 in the buffer, and applies it too.",
                "A predecessor may never arrive, so the lab has settings for the buffer's size and timeout. \
                 If the timeout is too short, the view is wrong again.",
                "Returning the early event to the broker also works. The broker's delivery limit then \
                 decides how long it can wait. From RabbitMQ 4.3, a reject counts, but a nack does not.",
            ],
            shows: &[
                AllHold,
                Times("stored", "consumer-2", 2),
                Times("claimed", "consumer-1", 1),
                Times("stored", "consumer-1", 3),
                Times("acked", "", 2),
            ],
        },
        PartDef {
            text: &[
                "Version checks depend on the source's counter. A source can lose it, for example after a \
                 restore from an old backup, or because the counter was in memory. Here the source restarts \
                 at 1 for the order's second event, *paid*.",
            ],
            scenario: "order-status",
            strategy: "version-ignore-stale",
            given: &["numbering=1", "consumers=1", OVERTAKEN[0], OVERTAKEN[1]],
            question: "There is one consumer, and the events arrive in order. What is the final status?",
            answers: &[("*paid*", AllHold), ("*placed*", Breaks("final-view-correct"))],
            right: 1,
            after: &[
                "The view and the new event both had version 1, so the check skipped the event, without an \
                 error. Each order loses events in this way until its new versions pass the old ones.",
            ],
            shows: &[Breaks("no-event-lost"), Times("delivered", "", 2), Times("acked", "", 2)],
        },
        PartDef {
            text: &[
                "A source can count its resets and put that number, the *epoch*, in front of each version. \
                 Here version 1 is followed by 1001.",
            ],
            scenario: "order-status",
            strategy: "version-ignore-stale",
            given: &["numbering=2", "consumers=1", OVERTAKEN[0], OVERTAKEN[1]],
            question: "The same statement handles the same two events. What is the final status?",
            answers: &[("*placed*", Breaks("final-view-correct")), ("*paid*", AllHold)],
            right: 1,
            after: &[
                "1001 is higher than every version of the earlier epoch, however late one arrives. Store \
                 the epoch where a restore cannot reset it.",
                "An epoch does not help consumers that buffer or requeue early events. They would wait for \
                 version 1000. Try it in the lab.",
            ],
            shows: &[Times("stored", "", 2), Times("acked", "", 2)],
        },
        PartDef {
            text: &[
                "Many *webhooks* have no version. Stripe, for example, does not guarantee the order of its \
                 events. A common answer is to ignore the payload, and *fetch* the current state from the \
                 source's API.",
                "Here the broker models the webhooks, and the API is simulated. The lab still numbers the \
                 states for its checks, but the consumers do not compare those numbers.",
            ],
            scenario: "order-status",
            strategy: "refetch",
            given: OLDER_FETCH_WRITTEN_LAST,
            question: "Consumer 1 fetches the order. The order is then paid, and consumer 2 fetches and \
                       writes it before consumer 1 writes. What is the final status?",
            answers: &[("*paid*", AllHold), ("*placed*", Breaks("final-view-correct"))],
            right: 1,
            after: &[
                "Each response was current when it was fetched. Consumer 1's was stale by the time it was \
                 written. After a fetch the order of deliveries no longer matters, but two handlers can \
                 still race.",
            ],
            shows: &[Breaks("view-never-goes-back"), Times("looked", "", 2), Times("stored", "", 2)],
        },
        PartDef {
            text: &["Now each consumer takes a lock before it fetches, and holds it until its write is \
                 committed. This run uses SQLite's write lock. On PostgreSQL, the strategy takes an \
                 advisory lock on the order."],
            scenario: "order-status",
            strategy: "refetch-locked",
            given: OLDER_FETCH_WRITTEN_LAST,
            question: "Consumer 1 is slow again, and the order is paid after its fetch. What is the final \
                       status?",
            answers: &[("*paid*", AllHold), ("*placed*", Breaks("final-view-correct"))],
            right: 0,
            after: &[
                "Consumer 2 waited for the lock, and fetched after consumer 1 had committed. So the last \
                 write has the newest state. A lock around the write alone would not help.",
                "The lock is held during a call to another service, so give that call a timeout. The source \
                 must also return its latest state, and not a cached one.",
            ],
            shows: &[Times("blocked", "consumer-2", 1), Times("looked", "", 2), Times("committed", "", 2)],
        },
    ],
};
