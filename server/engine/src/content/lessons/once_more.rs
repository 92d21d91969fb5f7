//! A lesson on deduplicating redelivered messages.

use super::FactDef::{AllHold, Breaks, Times};
use super::{LessonDef, PartDef};

pub(super) const LESSON: LessonDef = LessonDef {
    name: "once-more",
    title: "At-least-once delivery and the inbox",
    aim: "Why messages are delivered twice, two ways to get deduplication wrong, and how an inbox fixes it.",
    challenge: "charged-once",
    parts: &[
        PartDef {
            text: &["A message asks a consumer to charge 1000 cents. The consumer writes the charge to a \
                 ledger, then acknowledges the message. It has no inbox."],
            scenario: "payments",
            strategy: "none",
            given: &["publisher/publish#1", "consumer-1/receive#1", "crash consumer-1/ack#1"],
            question: "The consumer charges, crashes just before the ack, and restarts. What is the final \
                       total in the ledger?",
            answers: &[
                ("Nothing", Breaks("no-missing-charge")),
                ("1000 cents", AllHold),
                ("2000 cents", Breaks("no-double-charge")),
            ],
            right: 2,
            after: &[
                "The broker received no ack. It cannot know whether the consumer crashed before or after \
                 its work, so it redelivered the message, and the consumer charged again. This is \
                 *at-least-once delivery*.",
            ],
            shows: &[Times("published", "", 1), Times("delivered", "consumer-1", 2)],
        },
        PartDef {
            text: &["A consumer without an inbox acknowledges first and charges afterwards. Many clients \
                 acknowledge on receipt by default."],
            scenario: "payments",
            strategy: "none",
            given: &[
                "acknowledged=1",
                "publisher/publish#1",
                "consumer-1/receive#1",
                "crash consumer-1/charge#1",
            ],
            question: "The consumer acknowledges, crashes just before the charge, and restarts. What is the \
                       final total?",
            answers: &[
                ("Nothing", Breaks("no-missing-charge")),
                ("1000 cents", AllHold),
                ("2000 cents", Breaks("no-double-charge")),
            ],
            right: 0,
            after: &[
                "The broker does not redeliver an acknowledged message, so the charge is lost. This is \
                 *at-most-once delivery*.",
                "When the work happens outside the broker, no broker setting prevents both loss and \
                 duplicates. Acknowledge last, and make the consumer *idempotent*: a second delivery must \
                 have no effect.",
            ],
            shows: &[
                Times("acked", "consumer-1", 1),
                Times("crashed", "consumer-1", 1),
                Times("delivered", "consumer-1", 1),
            ],
        },
        PartDef {
            text: &[
                "To *deduplicate*, the consumer stores message IDs in a table and skips those it knows. \
                 This one stores the ID first and charges afterwards.",
            ],
            scenario: "payments",
            strategy: "dedup-then-effect",
            given: &["publisher/publish#1", "consumer-1/receive#1", "crash consumer-1/charge#1"],
            question: "The consumer crashes between the two writes, and restarts. What becomes of the payment?",
            answers: &[
                ("It is skipped, and never charged", Breaks("no-missing-charge")),
                ("It is charged on the redelivery", AllHold),
                ("It is charged twice", Breaks("no-double-charge")),
            ],
            right: 0,
            after: &[
                "The message was redelivered, but its ID was already stored, so the consumer skipped it. \
                 The payment is never charged. The ID and the charge must commit together.",
            ],
            shows: &[Times("delivered", "consumer-1", 2), Times("crashed", "consumer-1", 1)],
        },
        PartDef {
            text: &["This consumer charges first, and stores the message's ID in a second transaction."],
            scenario: "payments",
            strategy: "effect-then-dedup",
            given: &["publisher/publish#1", "consumer-1/receive#1", "crash consumer-1/remember#1"],
            question: "The consumer crashes between the two writes. What is the final total?",
            answers: &[
                ("Nothing", Breaks("no-missing-charge")),
                ("1000 cents", AllHold),
                ("2000 cents", Breaks("no-double-charge")),
            ],
            right: 2,
            after: &[
                "The ID was not stored, so the redelivered message was charged again. In either order, a \
                 crash can separate the two writes. They must commit together.",
            ],
            shows: &[Times("delivered", "consumer-1", 2), Times("looked", "consumer-1", 2)],
        },
        PartDef {
            text: &[
                "An *inbox* stores the ID and the charge in one transaction. The consumer runs `insert .. \
                 on conflict do nothing` for the ID, and charges only if that inserted a row. Then it \
                 commits and acknowledges.",
            ],
            scenario: "payments",
            strategy: "inbox",
            given: &["publisher/publish#1", "consumer-1/receive#1", "crash consumer-1/ack#1"],
            question: "The consumer crashes after the commit and before the ack. What does it do with the redelivery?",
            answers: &[
                ("It undoes the charge", Breaks("no-missing-charge")),
                ("It only acknowledges", AllHold),
                ("It charges again", Breaks("no-double-charge")),
            ],
            right: 1,
            after: &[
                "The message was delivered twice and charged once. A crash at any other point is safe too: \
                 either both writes commit, or neither does and the message is redelivered. The lab's \
                 crash-point table tries every point.",
            ],
            shows: &[
                Times("delivered", "consumer-1", 2),
                Times("committed", "consumer-1", 2),
                Times("acked", "consumer-1", 1),
            ],
        },
        PartDef {
            text: &[
                "The inbox grows with every message, so old IDs are deleted. Here the *retention* is 100 \
                 ms. The broker redelivers an unacknowledged message after 500 ms.",
            ],
            scenario: "payments",
            strategy: "inbox",
            given: &["kept_ms=100", "publisher/publish#1", "consumer-1/receive#1", "crash consumer-1/ack#1"],
            question: "The consumer crashes after the commit and before the ack. What is the final total?",
            answers: &[
                ("Nothing", Breaks("no-missing-charge")),
                ("1000 cents", AllHold),
                ("2000 cents", Breaks("no-double-charge")),
            ],
            right: 2,
            after: &["The ID was deleted before the redelivery. Retention must be longer than the longest \
                 possible delay of a message, including time in a dead-letter queue before a redrive."],
            shows: &[Times("pruned", "consumer-1", 2), Times("delivered", "consumer-1", 2)],
        },
    ],
};
