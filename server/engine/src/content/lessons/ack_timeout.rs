//! A lesson on handlers that outlast the broker's ack timeout.

use super::FactDef::{AllHold, Breaks, Times};
use super::{FactDef, LessonDef, PartDef};

/// The provider takes 600 ms for the first call.
const SLOW_CALL: &[&str] = &[
    "effect=1",
    "consumers=2",
    "late-answer consumer-1/call#1",
    "publisher/publish#1",
    "consumer-1/receive#1",
];
const TOTALS: &[(&str, FactDef)] = &[
    ("1000 cents", AllHold),
    ("2000 cents", Breaks("no-double-charge")),
    ("Nothing", Breaks("no-missing-charge")),
];

pub(super) const LESSON: LessonDef = LessonDef {
    name: "ack-timeout",
    title: "Ack timeouts and heartbeats",
    aim: "Why a slow handler runs twice, what a longer timeout or a heartbeat fixes, and what they do not.",
    challenge: "somebody-elses-machine",
    parts: &[
        PartDef {
            text: &["SQS calls the *ack timeout* the visibility timeout, and NATS the ack wait. In Kafka, \
                 `max.poll.interval.ms` has the same effect. Here it is 500 ms, and there are two consumers, \
                 with no heartbeat and no idempotency key."],
            scenario: "payments",
            strategy: "none",
            given: SLOW_CALL,
            question: "Nothing crashes and nothing is lost, but the payment provider takes 600 ms to answer \
                       consumer 1. What happens meanwhile?",
            answers: &[
                ("The broker waits, since consumer 1 is connected", AllHold),
                ("Consumer 2 gets the message, and charges too", Breaks("no-double-charge")),
                ("The broker cancels the charge", Breaks("no-missing-charge")),
            ],
            right: 1,
            after: &[
                "The broker cannot tell a slow consumer from a dead one. After 500 ms it gave the message to \
                      the second consumer, while the first was still waiting for the provider.",
            ],
            shows: &[Times("crashed", "", 0), Times("delivered", "consumer-2", 1)],
        },
        PartDef {
            text: &["Raise the ack timeout to five seconds."],
            scenario: "payments",
            strategy: "none",
            given: &[
                "effect=1",
                "consumers=2",
                "ack_timeout_ms=5000",
                "late-answer consumer-1/call#1",
                "publisher/publish#1",
                "consumer-1/receive#1",
            ],
            question: "The provider takes 600 ms again. What is the total charged?",
            answers: TOTALS,
            right: 0,
            after: &[
                "The ack arrived in time. But the timeout must now exceed your slowest call, and after a real \
                      crash the message waits five seconds for its redelivery.",
            ],
            shows: &[Times("delivered", "", 1)],
        },
        PartDef {
            text: &[
                "A consumer calls a payment provider, and the ack timeout is 500 ms. While it waits, the \
                 consumer sends a *heartbeat*, which restarts the timeout: `ChangeMessageVisibility` in \
                 SQS, an in-progress ack in NATS. In KafkaJS, call `heartbeat()` within `sessionTimeout`. The \
                 heartbeats of Kafka's Java client and librdkafka do not extend `max.poll.interval.ms`.",
            ],
            scenario: "payments",
            strategy: "heartbeat",
            given: SLOW_CALL,
            question: "The provider takes 600 ms again. Which consumers charge?",
            answers: &[
                ("Only the first", AllHold),
                ("Both", Breaks("no-double-charge")),
                ("Neither", Breaks("no-missing-charge")),
            ],
            right: 0,
            after: &[
                "Each heartbeat gave the consumer another 500 ms. The timeout can stay short, so a crash is \
                      still noticed quickly.",
            ],
            shows: &[Times("ack-extended", "consumer-1", 3), Times("delivered", "", 1)],
        },
        PartDef {
            text: &[
                "The same consumer has a *process pause* of one second just before its call, as in a long \
                     garbage collection.",
            ],
            scenario: "payments",
            strategy: "heartbeat",
            given: &[
                "effect=1",
                "consumers=2",
                "pause consumer-1/call#1",
                "publisher/publish#1",
                "consumer-1/receive#1",
            ],
            question: "Does the heartbeat still protect the payment?",
            answers: &[
                ("Yes: consumer 1 keeps the message", AllHold),
                ("No: both consumers charge", Breaks("no-double-charge")),
                ("No: the message is dropped", Breaks("no-missing-charge")),
            ],
            right: 1,
            after: &[
                "A paused process sends no heartbeats. Timeouts and heartbeats make duplicates rarer; they \
                      cannot prevent them. The handler must still be idempotent.",
            ],
            shows: &[Times("ack-extended", "", 0), Times("delivered", "consumer-2", 1)],
        },
        PartDef {
            text: &[
                "There is no heartbeat now, but each call carries an *idempotency key*. The provider takes \
                     600 ms, so the second consumer calls while the first request is still executing.",
            ],
            scenario: "payments",
            strategy: "idempotency-key",
            given: SLOW_CALL,
            question: "What is the total charged?",
            answers: TOTALS,
            right: 0,
            after: &[
                "The provider had no response to replay yet, so it answered 409. The second consumer returned \
                 the message to the broker instead of acknowledging it.",
                "A 409 does not mean that the charge succeeded: the first request can still fail. Retry after \
                 409, 429 and 5xx, with the same key.",
            ],
            shows: &[Times("acked", "consumer-1", 1), Times("acked", "consumer-2", 0)],
        },
    ],
};
