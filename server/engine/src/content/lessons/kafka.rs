//! A lesson on Kafka's producer retries and offset commits, as the embedded broker models them.

use super::FactDef::{AllHold, Breaks, Times};
use super::{FactDef, LessonDef, PartDef};

/// The first send fails while the second event is in flight.
const FIRST_SEND_FAILS: &[&str] =
    &["in_flight=2", "consumers=1", "failed-send publisher/publish#1", "publisher/publish#1"];
/// The second of three deltas fails once.
const SECOND_FAILS: &[&str] = &["steps=3", "consumers=1", "deltas=1", "failures=50", "publisher/publish#1"];
const STATUSES: &[(&str, FactDef)] = &[("*paid*", AllHold), ("*placed*", Breaks("final-view-correct"))];
const STEPS: &[(&str, FactDef)] =
    &[("Two", Breaks("no-event-lost")), ("Three", AllHold), ("Four", Breaks("none-applied-twice"))];

pub(super) const LESSON: LessonDef = LessonDef {
    name: "kafka",
    title: "Kafka: producer retries and offset commits",
    aim: "How a retry reorders a partition, how a commit loses an event, and what a refused commit does not undo.",
    challenge: "in-order-and-twice",
    parts: &[
        PartDef {
            text: &[
                "These runs use a model of Kafka's rules on the embedded broker, not a Kafka server.",
                "The publisher has two events in flight, *placed* and *paid*, and retries a send that fails.",
            ],
            scenario: "order-status",
            strategy: "partitioned",
            given: FIRST_SEND_FAILS,
            question: "The send of *placed* fails. What is the final status?",
            answers: STATUSES,
            right: 1,
            after: &[
                "*Paid* was stored first, and the retry of *placed* behind it. No event was stored twice, so \
                 deduplication would not help.",
                "One fix is `max.in.flight.requests.per.connection=1`, which costs a round trip for each request.",
            ],
            shows: &[Times("send-failed", "publisher", 1), Times("published", "publisher", 2)],
        },
        PartDef {
            text: &[
                "Now the publisher is an *idempotent producer*. Set `enable.idempotence=true`: it is off \
                 by default in librdkafka, and in the Java client up to 3.0.0 and in 3.1.0. It numbers the \
                 events of each partition, and the broker stores only the next number.",
            ],
            scenario: "order-status",
            strategy: "idempotent-producer",
            given: FIRST_SEND_FAILS,
            question: "The send of *placed* fails again, with *paid* in flight. What is the final status?",
            answers: STATUSES,
            right: 0,
            after: &[
                "The broker expected the number of *placed*, so it refused *paid*. The producer then sent both \
                 again, in order.",
                "Kafka checks this once it has stored one event of the producer; unlike this model, it \
                 usually accepts any first number. The numbers last for one producer session: what a restarted \
                 publisher resends is stored again.",
            ],
            shows: &[Times("out-of-sequence", "publisher", 1), Times("published", "publisher", 2)],
        },
        PartDef {
            text: &[
                "A consumer in a *consumer group* does not acknowledge messages. It commits an *offset*, the \
                 position of the next event to read.",
                "This consumer commits after each event that it has processed, and does not commit one that \
                 failed. Each of three events adds one step to the view.",
            ],
            scenario: "order-status",
            strategy: "offsets-read-on",
            given: SECOND_FAILS,
            question: "The second event fails once, and would succeed on a retry. How many steps does the view \
                       count in the end?",
            answers: STEPS,
            right: 0,
            after: &[
                "The consumer read on to the third event and committed offset 3, which covers the second too. \
                 Not even a restart brings it back.",
                "The same happens with a pool of workers: a fast one commits past a slow one, and a crash then \
                 loses the slow one's event.",
            ],
            shows: &[Times("committed-past", "consumer-1", 1), Times("delivered", "consumer-1", 3)],
        },
        PartDef {
            text: &["Now the consumer seeks back to an event that failed, and reads it again."],
            scenario: "order-status",
            strategy: "offsets-seek-back",
            given: SECOND_FAILS,
            question: "The second event fails once. How many steps does the view count in the end?",
            answers: STEPS,
            right: 1,
            after: &[
                "Commit an offset only when every earlier event is finished. The partition waits meanwhile, \
                      so an event that always fails needs a dead-letter queue.",
            ],
            shows: &[Times("committed-past", "", 0), Times("delivered", "consumer-1", 4)],
        },
        PartDef {
            text: &["A consumer loses its partitions in a *rebalance* if it sends no heartbeat for \
                 `session.timeout.ms`, or does not poll for `max.poll.interval.ms`. The group then starts a new \
                 generation, and refuses commits from the old one."],
            scenario: "order-status",
            strategy: "offsets-seek-back",
            given: &[
                "partitions=1",
                "rebalance=1",
                "pause consumer-1/apply#1",
                "publisher/publish#1",
                "publisher/publish#2",
                "consumer-1/receive#1",
            ],
            question: "Consumer 1 pauses with *placed* in hand. Consumer 2 takes over, and applies *placed* and \
                       *paid*. Then consumer 1 resumes. What is the final status?",
            answers: STATUSES,
            right: 1,
            after: &["The broker refused consumer 1's commit, but the write came before it. The generation \
                      protects the offsets, not your database. For that, the write needs a version check."],
            shows: &[Times("commit-refused", "consumer-1", 1), Times("rebalanced", "", 1)],
        },
    ],
};
