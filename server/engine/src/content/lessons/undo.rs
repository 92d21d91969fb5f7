//! A lesson on sagas, compensation and recovery of the coordinator.

use super::Told::{AllHold, Breaks, Found, Times};
use super::{Plan, Scene};

/// The coordinator dies when it is about to give the goods back.
const DECLINED_AND_DEAD: &[&str] = &["declined=100", "crash coordinator-1/release#1"];

pub(super) const LESSON: Plan = Plan {
    name: "undo",
    title: "Undo what cannot be rolled back",
    aim: "Several services without a common transaction: compensation, why memory is not enough for it, the saga log, and \
          what it does not give.",
    challenge: "finish-what-you-began",
    parts: &[
        Scene {
            text: &[
                "To take an order, a *coordinator* asks three services: the warehouse keeps the goods, the bank takes \
                 the money, the carrier takes the parcel. A transaction ends where a service ends. When the second \
                 one says no, the first one has long committed.",
                "(Here the services are three tables of one database, and no transaction touches two of them.)",
            ],
            scenario: "checkout",
            strategy: "no-compensation",
            given: &["declined=100"],
            question: "The goods are kept. Then the payment is declined, and the coordinator writes the order down as \
                       cancelled. What is left?",
            answers: &[
                ("Nothing: the order is cancelled", AllHold),
                ("Goods that nobody pays for, and nobody can buy", Breaks("nothing-kept-unpaid")),
                ("Money that was taken for nothing", Breaks("nobody-charged-for-nothing")),
            ],
            right: 1,
            after: &[
                "*Cancelled* is a word in one table; the goods are kept in another. Somebody has to undo each step \
                 that was done, which is called *compensation*. It is no rollback: others may have seen the goods \
                 kept meanwhile. And it is a step like all others, which can fail.",
            ],
            shows: &[Breaks("no-order-half-way"), Times("stored", "coordinator-1", 3)],
        },
        Scene {
            text: &[
                "So the coordinator gives back what was kept. It knows what that is: it stands in a variable of its own.",
            ],
            scenario: "checkout",
            strategy: "compensation-in-memory",
            given: DECLINED_AND_DEAD,
            question: "The payment is declined. Just before it releases the goods the coordinator dies, and starts \
                       again. What becomes of the goods?",
            answers: &[
                ("They are released when it is up again", AllHold),
                ("They stay kept", Breaks("nothing-kept-unpaid")),
            ],
            right: 1,
            after: &[
                "The variable died with the process. Whoever starts again knows of no order, and nobody will ever \
                 come for these goods.",
            ],
            shows: &[Times("crashed", "coordinator-1", 1), Times("restarted", "coordinator-1", 1)],
        },
        Scene {
            text: &[
                "Nobody even has to die for that. The coordinator remembers again what was done. The payment service takes \
                 the money, and its answer is lost on the way back. The coordinator hears nothing, and gives up.",
            ],
            scenario: "checkout",
            strategy: "compensation-in-memory",
            given: &["retry.attempts_max=1", "lost-answer coordinator-1/pay#1"],
            question: "It takes back what it knows of, which are the goods. What becomes of the money?",
            answers: &[
                ("It is given back with the goods", AllHold),
                ("It is gone: the coordinator knows of no payment", Breaks("nobody-charged-for-nothing")),
            ],
            right: 1,
            after: &[
                "No answer is not a *no*. Whoever hears nothing has to take back what may have been done, too, and must still \
                 know that it was asked for.",
            ],
            shows: &[Times("no-answer", "coordinator-1", 1), Times("crashed", "", 0)],
        },
        Scene {
            text: &[
                "So it is written down beforehand. A *saga log* names each step before its call, and that an order is \
                 being cancelled before the first thing is taken back, in a database that outlives the process. \
                 Whoever starts up reads it.",
                "It cannot know whether its last call got through, so it calls again. A step and its compensation \
                 carry the order's number: to ask for either once more changes nothing more.",
            ],
            scenario: "checkout",
            strategy: "saga-log",
            given: DECLINED_AND_DEAD,
            question: "The same decline, the same death before the release. This time there is a log. What becomes of \
                       the goods?",
            answers: &[
                ("They stay kept", Breaks("nothing-kept-unpaid")),
                ("They are released after the restart", AllHold),
            ],
            right: 1,
            after: &[
                "After the restart the log said that this order was being cancelled, and the coordinator took \
                 everything back once more, what it had already taken back as well. A compensation that keeps failing ends \
                 in the log as *needs a person*.",
            ],
            shows: &[Times("crashed", "coordinator-1", 1), Times("claimed", "coordinator-1", 1)],
        },
        Scene {
            text: &[
                "A coordinator may also be only slow. This one has had the goods kept, and stands still for a second before \
                 it asks for the money. A *supervisor* finds nothing new in the log, takes it for dead, and cancels the \
                 order: the payment, too, which there is not yet. The services here write down every cancellation that they \
                 get.",
            ],
            scenario: "checkout",
            strategy: "saga-log",
            given: &["supervisor=1", "pause coordinator-1/pay#1"],
            question: "The coordinator wakes up, knows nothing of all this, and asks for the money. What does the payment \
                       service do?",
            answers: &[
                (
                    "It takes it: there was no payment that could be cancelled",
                    Breaks("nobody-charged-for-nothing"),
                ),
                (
                    "It refuses: the cancellation has come before",
                    Found("coordinator-1", "payments", "cancelled"),
                ),
            ],
            right: 1,
            after: &[
                "The cancellation found nothing to take back, and left a row all the same, a *tombstone*, that says \
                 *cancelled*. The request for the money found it there. Without it the money would have been taken for an \
                 order that nobody works on any more.",
            ],
            shows: &[AllHold, Times("paused", "coordinator-1", 1), Times("crashed", "", 0)],
        },
        Scene {
            text: &[
                "What was taken back was there for a while. Once more a payment will be declined, and between the steps \
                 somebody looks into the tables of the services: an *auditor*.",
            ],
            scenario: "checkout",
            strategy: "saga-log",
            given: &["declined=100", "auditor=1", "coordinator-1/reserve#1", "auditor/look#3"],
            question: "The order will come to nothing. What does the auditor find at the warehouse?",
            answers: &[
                ("Nothing: an order is seen when it is whole", Found("auditor", "reservations", "")),
                ("Goods that are kept for it", Found("auditor", "reservations", "taken")),
            ],
            right: 1,
            after: &[
                "The goods were kept, and there was neither a payment nor a parcel: half an order. A moment later they were \
                 released. Whoever had counted them, or ordered new ones, did it for an order that never came about.",
                "A transaction would have shown this to nobody. A saga has no such isolation. What helps is to say in the \
                 data what is not certain yet, and to let nobody rely on it before the end.",
            ],
            shows: &[AllHold, Found("auditor", "payments", ""), Found("auditor", "parcels", "")],
        },
    ],
};
