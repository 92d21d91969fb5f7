//! Defines the scenes about concurrent writes.

use super::Ending::{Broken, Intact};
use super::{ON, SceneSpec, SideSpec, side};
use crate::shop::{Action, Compensation, Protections, Stock};

const TWO_ORDERS: &[Action] = &[Action::Burst { clients: Some(2) }];
const FOUR_ORDERS: &[Action] = &[Action::Burst { clients: Some(4) }];
const NO_COMPENSATION: Protections = Protections { compensation: Compensation::None, ..ON };

pub(super) static LOST_UPDATE: SceneSpec = SceneSpec {
    name: "lost-update",
    title: "Lost update",
    about: "Two customers buy the same product at the same moment.",
    lesson: "lost-update",
    recipe: Some("optimistic-locking"),
    has_twin: true,
    button: "Two customers buy",
    path: &[0, 1],
    sides: &[
        SideSpec {
            reason: "The update writes an amount that comes from an outdated read.",
            ..side("No protection", ON.with_stock(Stock::None), TWO_ORDERS, Broken)
        },
        SideSpec {
            reason: "The update matches no row if another buyer wrote first, so this buyer reads again.",
            cost: Some("a retry for each conflict, and every writer must raise the version."),
            ..side("Optimistic locking", ON, TWO_ORDERS, Intact)
        },
    ],
};

pub(super) static ROW_LOCK: SceneSpec = SceneSpec {
    name: "row-lock",
    title: "Waiting for a lock",
    about: "Two buyers want the same row. A lock makes the second one wait.",
    lesson: "wait-your-turn",
    recipe: Some("row-locks"),
    has_twin: true,
    button: "Two customers buy",
    path: &[0, 1],
    sides: &[
        SideSpec {
            reason: "A plain select locks nothing, so both buyers read the same amount.",
            ..side("No lock", ON.with_stock(Stock::None), TWO_ORDERS, Broken)
        },
        SideSpec {
            reason: "The lock lasts from the read to the commit, so the next buyer reads the new amount.",
            cost: Some("buyers wait. PostgreSQL locks the row; SQLite stops all other writers."),
            ..side("Lock", ON.with_stock(Stock::RowLock), TWO_ORDERS, Intact)
        },
    ],
};

pub(super) static MUTEX: SceneSpec = SceneSpec {
    name: "mutex",
    title: "A mutex on two servers",
    about: "A mutex makes buyers take turns, but only inside one process.",
    lesson: "lost-update",
    recipe: Some("row-locks"),
    has_twin: false,
    button: "Four customers buy",
    path: &[1, 2],
    sides: &[
        SideSpec {
            reason: "All buyers pass the same mutex, so they take turns.",
            cost: Some("you can never run a second server, not even during a deployment."),
            ..side("One server", ON.with_stock(Stock::Mutex), FOUR_ORDERS, Intact)
        },
        SideSpec {
            replicas: 2,
            reason: "Each server has its own mutex, so two buyers are inside at once.",
            ..side("Two servers", ON.with_stock(Stock::Mutex), FOUR_ORDERS, Broken)
        },
        SideSpec {
            replicas: 2,
            reason: "The lock is in the database, which both servers share.",
            cost: Some("buyers wait, and each holds a database connection meanwhile."),
            ..side("Database lock", ON.with_stock(Stock::RowLock), FOUR_ORDERS, Intact)
        },
    ],
};

pub(super) static FENCING: SceneSpec = SceneSpec {
    name: "fencing",
    title: "A lock that expires",
    about: "A distributed lock expires in case its holder has crashed. This holder only pauses.",
    lesson: "leases",
    recipe: Some("fenced-lease"),
    has_twin: true,
    button: "Pause the holder",
    path: &[0, 1],
    sides: &[
        SideSpec {
            reason: "The holder does not know that its lease has expired, and the update does not check.",
            ..side("Lease only", ON.with_stock(Stock::UnfencedLock), &[Action::PauseHolder {}], Broken)
        },
        SideSpec {
            reason: "The row keeps the highest token that it has seen, and refuses a lower one.",
            cost: Some("one more column and write, and every writer must check the token."),
            ..side("Fencing token", ON.with_stock(Stock::DistributedLock), &[Action::PauseHolder {}], Intact)
        },
    ],
};

pub(super) static HOT_KEY: SceneSpec = SceneSpec {
    name: "hot-key",
    title: "A hot key",
    about: "Each product has one writer, so no lock is needed. Then one product gets most orders.",
    lesson: "in-line",
    recipe: None,
    has_twin: false,
    button: "Send the orders",
    path: &[1, 0],
    sides: &[
        SideSpec {
            reason: "One writer runs the orders of a product in turn, and a short queue is soon empty.",
            cost: Some("a product can never use more than one writer."),
            ..side("A few orders", ON.with_stock(Stock::SingleWriter), FOUR_ORDERS, Intact)
        },
        SideSpec {
            reason: "A hash of the product picks the writer, so the idle writers cannot help.",
            cost: Some("other products of that writer wait too. Give a hot key its own writer."),
            ..side("A hot key", ON.with_stock(Stock::SingleWriter), &[Action::HotKey {}], Intact)
        },
    ],
};

pub(super) static COMPENSATION: SceneSpec = SceneSpec {
    name: "compensation",
    title: "Compensation",
    about: "An order has committed its unit of stock. Then its payment is declined.",
    lesson: "undo",
    recipe: Some("saga"),
    has_twin: true,
    button: "Decline a payment",
    path: &[0, 1],
    sides: &[
        SideSpec {
            reason: "The unit was taken in an earlier transaction, which no rollback can undo.",
            ..side("No compensation", NO_COMPENSATION, &[Action::DeclinePayment {}], Broken)
        },
        SideSpec {
            reason: "The consumer of \u{201c}cancelled\u{201d} returns the unit in a new transaction.",
            cost: Some("the stock is too low until then, and each step needs its own undo."),
            ..side("Compensation", ON, &[Action::DeclinePayment {}], Intact)
        },
    ],
};
