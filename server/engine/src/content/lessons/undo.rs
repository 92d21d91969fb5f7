//! A lesson on sagas, compensation and recovery of the coordinator.

use super::FactDef::{AllHold, Breaks, Found, Times};
use super::{LessonDef, PartDef};

/// The payment is declined, and the coordinator crashes before it releases the goods.
const CRASH_BEFORE_RELEASE: &[&str] = &["declined=100", "crash coordinator-1/release#1"];

pub(super) const LESSON: LessonDef = LessonDef {
    name: "undo",
    title: "Sagas and compensation",
    aim: "How to undo work across services that share no transaction, and why the coordinator needs a log.",
    challenge: "finish-what-you-began",
    parts: &[
        PartDef {
            text: &[
                "To process an order, a *coordinator* calls three services. The warehouse reserves the \
                 goods, the payment service charges the customer, and the carrier ships the parcel. Each \
                 service commits its own transaction.",
                "Here the services are three tables in one database. This coordinator has no \
                 compensations.",
            ],
            scenario: "checkout",
            strategy: "no-compensation",
            given: &["declined=100"],
            question: "The goods are reserved. Then the payment is declined, and the coordinator marks the \
                       order as cancelled. What is left over?",
            answers: &[
                ("Nothing", AllHold),
                ("Reserved goods", Breaks("nothing-kept-unpaid")),
                ("A charge", Breaks("nobody-charged-for-nothing")),
            ],
            right: 1,
            after: &[
                "The reservation was already committed, and cancelling the order did not change it. Each \
                 completed step must be undone by another step, its *compensation*. A sequence of such \
                 steps is a *saga*.",
                "A compensation is not a rollback. Other transactions may have seen the reservation, and \
                 the compensation itself can fail.",
            ],
            shows: &[Breaks("no-order-half-way"), Times("stored", "coordinator-1", 3)],
        },
        PartDef {
            text: &[
                "To know what it must undo, the coordinator keeps a list of the completed steps in memory.",
            ],
            scenario: "checkout",
            strategy: "compensation-in-memory",
            given: CRASH_BEFORE_RELEASE,
            question: "The payment is declined. The coordinator crashes just before it releases the goods, \
                       and restarts. What happens to the goods?",
            answers: &[("They are released", AllHold), ("They stay reserved", Breaks("nothing-kept-unpaid"))],
            right: 1,
            after: &[
                "The list was lost in the crash. The restarted coordinator does not know about the order, \
                 so the goods stay reserved forever.",
            ],
            shows: &[Times("crashed", "coordinator-1", 1), Times("restarted", "coordinator-1", 1)],
        },
        PartDef {
            text: &["This coordinator compensates each step that has reported success. The payment service \
                 charges the customer, but its response is lost. The coordinator gives up."],
            scenario: "checkout",
            strategy: "compensation-in-memory",
            given: &["retry.attempts_max=1", "lost-answer coordinator-1/pay#1"],
            question: "The coordinator compensates the steps on its list. What happens to the charge?",
            answers: &[
                ("It is refunded", AllHold),
                ("It is not refunded", Breaks("nobody-charged-for-nothing")),
            ],
            right: 1,
            after: &[
                "The payment was not on the list, because no response arrived. A missing response does not \
                 mean that the call failed. The coordinator must compensate every step that it *attempted*.",
            ],
            shows: &[Times("no-answer", "coordinator-1", 1), Times("crashed", "", 0)],
        },
        PartDef {
            text: &[
                "A *saga log* is a table that records each step before the call is made. It also records \
                 the decision to cancel, before the first compensation. The coordinator reads the log when \
                 it starts.",
                "Steps and compensations carry the order ID and are *idempotent*: repeating one changes \
                 nothing.",
            ],
            scenario: "checkout",
            strategy: "saga-log",
            given: CRASH_BEFORE_RELEASE,
            question: "The payment is declined, and the coordinator again crashes before the release. What \
                       happens to the goods?",
            answers: &[("They stay reserved", Breaks("nothing-kept-unpaid")), ("They are released", AllHold)],
            right: 1,
            after: &[
                "After the restart, the log showed that the order was being cancelled. The coordinator ran \
                 all the compensations again, including those that had already succeeded.",
                "If a compensation keeps failing, the log marks the order as *needs a person*.",
            ],
            shows: &[Times("crashed", "coordinator-1", 1), Times("claimed", "coordinator-1", 1)],
        },
        PartDef {
            text: &[
                "A coordinator can also be slow. This one reserves the goods and then pauses for a second. \
                 A *supervisor* sees no progress in the log, assumes a crash, and cancels the order.",
                "It also cancels the payment, which does not exist yet. The services record every \
                 cancellation that they receive.",
            ],
            scenario: "checkout",
            strategy: "saga-log",
            given: &["supervisor=1", "pause coordinator-1/pay#1"],
            question: "The coordinator resumes and requests the payment. What does the payment service do?",
            answers: &[
                ("It charges the customer", Breaks("nobody-charged-for-nothing")),
                ("It rejects the request", Found("coordinator-1", "payments", "cancelled")),
            ],
            right: 1,
            after: &["The cancellation had nothing to refund, but it left a row marked *cancelled*: a \
                 *tombstone*. The late request found that row and was rejected. Without it, the customer \
                 would have paid for a cancelled order."],
            shows: &[AllHold, Times("paused", "coordinator-1", 1), Times("crashed", "", 0)],
        },
        PartDef {
            text: &[
                "One more payment will be declined. This time an *auditor* reads the services' tables while \
                 the saga runs.",
            ],
            scenario: "checkout",
            strategy: "saga-log",
            given: &["declined=100", "auditor=1", "coordinator-1/reserve#1", "auditor/look#3"],
            question: "The auditor reads after the first step of an order that will be cancelled. What does \
                       it find in the warehouse table?",
            answers: &[
                ("No reservation", Found("auditor", "reservations", "")),
                ("A reservation", Found("auditor", "reservations", "taken")),
            ],
            right: 1,
            after: &[
                "The auditor saw a reservation with no payment and no parcel. A moment later, the goods \
                 were released. A report or a restock based on that read would have been wrong.",
                "A saga has no *isolation*: its intermediate states are visible. Mark such data as pending, \
                 and do not rely on it until the saga ends.",
            ],
            shows: &[AllHold, Found("auditor", "payments", ""), Found("auditor", "parcels", "")],
        },
        PartDef {
            text: &["A *coordinator* calls three services: the warehouse reserves the goods, the payment \
                 service charges the customer, and the carrier ships. Each commits its own transaction. \
                 Here they are three tables."],
            scenario: "checkout",
            strategy: "compensation-in-memory",
            given: &["unshippable=100"],
            question: "The customer is charged. Then the carrier rejects the parcel. What does the saga do \
                       about the charge?",
            answers: &[
                ("It rolls the charge back, as if it had never happened", Times("rolled-back", "", 1)),
                ("Nothing: only the failed step is undone", Breaks("nobody-charged-for-nothing")),
                ("It sends a refund, as a new transaction", AllHold),
            ],
            right: 2,
            after: &[
                "The charge was committed, so no rollback can reach it. The coordinator undid the \
                 completed steps in reverse order: it refunded the payment, and then released the goods.",
                "A refund is a *compensation*: a new step that makes up for an earlier one. The customer \
                 sees both the charge and the refund, and the refund can fail too.",
            ],
            shows: &[Times("crashed", "", 0), Times("stored", "coordinator-1", 6)],
        },
    ],
};
