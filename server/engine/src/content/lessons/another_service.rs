//! A lesson on idempotency keys for calls to another service.

use super::FactDef::{AllHold, Breaks, Times};
use super::{LessonDef, PartDef};

pub(super) const LESSON: LessonDef = LessonDef {
    name: "another-service",
    title: "Idempotency keys",
    aim: "Why an inbox cannot protect a call to another service, and how to choose an idempotency key.",
    challenge: "somebody-elses-machine",
    parts: &[
        PartDef {
            text: &[
                "Could an inbox replace the key? This consumer has an inbox, and calls the payment provider \
                 without a key.",
            ],
            scenario: "payments",
            strategy: "inbox",
            given: &["effect=1", "publisher/publish#1", "consumer-1/receive#1", "crash consumer-1/commit#1"],
            question: "The consumer begins a transaction, stores the ID, calls the provider, and crashes before \
                       the commit. What does the rollback undo?",
            answers: &[
                ("The ID and the charge", AllHold),
                ("Only the ID", Breaks("no-double-charge")),
                ("Only the charge", Breaks("no-missing-charge")),
            ],
            right: 1,
            after: &[
                "The rollback removed the ID but could not undo the call, so the redelivery charged again. \
                 A transaction covers only its own database.",
                "This consumer also holds its locks for as long as the provider takes to respond.",
            ],
            shows: &[Times("called", "consumer-1", 2), Times("call-answered", "consumer-1", 2)],
        },
        PartDef {
            text: &[
                "Your service is a caller too. This consumer charges by an HTTP call to a payment provider, \
                 with an *idempotency key* that is derived from the message.",
                "The provider is a service built into this lab, with a real ledger and real connections.",
            ],
            scenario: "payments",
            strategy: "idempotency-key",
            given: &[
                "effect=1",
                "publisher/publish#1",
                "consumer-1/receive#1",
                "lost-answer consumer-1/call#1",
            ],
            question: "The provider charges, but its response is lost. The message is redelivered, and the \
                       consumer calls with the same key. What does the provider do?",
            answers: &[
                ("It repeats its first response", AllHold),
                ("It charges again", Breaks("no-double-charge")),
                ("It cancels the first charge", Breaks("no-missing-charge")),
            ],
            right: 0,
            after: &[
                "The key matched, so the provider returned the stored response and did not charge again. \
                 This works for as long as the provider retains the key.",
                "A key must always go with the same request. This provider rejects a known key with a \
                 different amount. Others return the first response, and the new amount is never charged.",
            ],
            shows: &[Times("no-answer", "consumer-1", 1), Times("called", "consumer-1", 2)],
        },
        PartDef {
            text: &[
                "Many client libraries generate a key for each call, and reuse it for their own retries. \
                 This consumer does the same: it makes a new call for each delivery.",
            ],
            scenario: "payments",
            strategy: "idempotency-key-attempt",
            given: &[
                "effect=1",
                "publisher/publish#1",
                "consumer-1/receive#1",
                "lost-answer consumer-1/call#1",
            ],
            question: "The response is lost again, and the message is redelivered. How does the provider treat \
                       the second call?",
            answers: &[
                ("As a retry", AllHold),
                ("As a new payment", Breaks("no-double-charge")),
                ("As a conflict that cancels both", Breaks("no-missing-charge")),
            ],
            right: 1,
            after: &[
                "The two calls had different keys, so the provider saw two payments. Derive the key from \
                 the request, or store it before the first attempt, so that every retry uses the same key.",
                "A correction to a payment is a new request and needs its own key.",
            ],
            shows: &[Times("no-answer", "consumer-1", 1), Times("called", "consumer-1", 2)],
        },
    ],
};
