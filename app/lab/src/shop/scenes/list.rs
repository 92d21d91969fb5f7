//! Lists the scenes.

use super::Ending::{self, Broken, Intact};
use super::{SceneSpec, SideSpec};
use crate::shop::{
    Action, Compensation, Dedup, Link, Ordering, Process, Protections, Publishing, Requests, Routing, Stock,
};

/// Every scene.
pub static SCENES: &[&SceneSpec] = &[
    &LOST_UPDATE,
    &ROW_LOCK,
    &MUTEX,
    &FENCING,
    &HOT_KEY,
    &COMPENSATION,
    &LATE_EVENT,
    &NEW_PARTITION,
    &DEAD_LETTER,
    &RETRIED_REQUEST,
    &SECOND_DELIVERY,
    &DUAL_WRITE,
    &BROKER_OUTAGE,
    &ACK_TIMEOUT,
    &CONSUMER_CRASH,
    &WRITE_SKEW,
    &READ_SKEW,
];

/// The tour's scenes, which go through the shop from left to right.
pub static TOUR: [&SceneSpec; 4] = [&LOST_UPDATE, &BROKER_OUTAGE, &SECOND_DELIVERY, &LATE_EVENT];

/// The sides that the dashboard suggests on a first visit.
pub static TIPS: [&SideSpec; 3] = [&SECOND_DELIVERY.sides[0], &LOST_UPDATE.sides[0], &BROKER_OUTAGE.sides[1]];

const ON: Protections = Protections::ON;
const NO_COMPENSATION: Protections = Protections { compensation: Compensation::None, ..ON };
const NO_INBOX: Protections = Protections { dedup: Dedup::None, ..ON };
const NO_OUTBOX: Protections = Protections { publishing: Publishing::AfterCommit, ..ON };
const LAST_WRITE_WINS: Protections = Protections { ordering: Ordering::LastWriteWins, ..ON };
const SHARED_QUEUE: Protections = Protections { routing: Routing::SharedQueue, ..ON };
const UNORDERED: Protections = Protections { ordering: Ordering::LastWriteWins, ..SHARED_QUEUE };
const UNPROTECTED: Protections = Protections { compensation: Compensation::Saga, ..Protections::OFF };

const TWO_ORDERS: &[Action] = &[Action::Burst { clients: Some(2) }];
const FOUR_ORDERS: &[Action] = &[Action::Burst { clients: Some(4) }];
const CUT: Action = Action::Cut { target: Link::Broker };
const RESTORE: Action = Action::Restore { target: Link::Broker };
/// In place of presses: a lab's run, which the lesson's file in `engine` defines.
const LAB_RUN: &[Action] = &[];

const fn side(
    label: &'static str,
    protections: Protections,
    presses: &'static [Action],
    ending: Ending,
) -> SideSpec {
    SideSpec { label, protections, replicas: 1, presses, adds_order: false, ending }
}

static LOST_UPDATE: SceneSpec = SceneSpec {
    name: "lost-update",
    lesson: "versions",
    button: "Two customers buy",
    sides: &[
        side("No protection", ON.with_stock(Stock::None), TWO_ORDERS, Broken),
        side("Optimistic locking", ON, TWO_ORDERS, Intact),
    ],
};

static ROW_LOCK: SceneSpec = SceneSpec {
    name: "row-lock",
    lesson: "wait-your-turn",
    button: "Two customers buy",
    sides: &[
        side("No lock", ON.with_stock(Stock::None), TWO_ORDERS, Broken),
        side("Lock", ON.with_stock(Stock::RowLock), TWO_ORDERS, Intact),
    ],
};

static MUTEX: SceneSpec = SceneSpec {
    name: "mutex",
    lesson: "lost-update",
    button: "Four customers buy",
    sides: &[
        side("One server", ON.with_stock(Stock::Mutex), FOUR_ORDERS, Intact),
        SideSpec { replicas: 2, ..side("Two servers", ON.with_stock(Stock::Mutex), FOUR_ORDERS, Broken) },
    ],
};

static FENCING: SceneSpec = SceneSpec {
    name: "fencing",
    lesson: "leases",
    button: "Pause the holder",
    sides: &[
        side("Lease only", ON.with_stock(Stock::UnfencedLock), &[Action::PauseHolder {}], Broken),
        side("Fencing token", ON.with_stock(Stock::DistributedLock), &[Action::PauseHolder {}], Intact),
    ],
};

static HOT_KEY: SceneSpec = SceneSpec {
    name: "hot-key",
    lesson: "in-line",
    button: "Send the orders",
    sides: &[
        side("A few orders", ON.with_stock(Stock::SingleWriter), FOUR_ORDERS, Intact),
        side("A hot key", ON.with_stock(Stock::SingleWriter), &[Action::HotKey {}], Intact),
    ],
};

static COMPENSATION: SceneSpec = SceneSpec {
    name: "compensation",
    lesson: "undo",
    button: "Decline a payment",
    sides: &[
        side("No compensation", NO_COMPENSATION, &[Action::DeclinePayment {}], Broken),
        side("Compensation", ON, &[Action::DeclinePayment {}], Intact),
    ],
};

static LATE_EVENT: SceneSpec = SceneSpec {
    name: "late-event",
    lesson: "out-of-order",
    button: "Swap two events",
    sides: &[
        side("Last write wins", UNORDERED, &[Action::Reorder {}], Broken),
        side("Version check", SHARED_QUEUE, &[Action::Reorder {}], Intact),
    ],
};

static NEW_PARTITION: SceneSpec = SceneSpec {
    name: "new-partition",
    lesson: "kafka",
    button: "Add a partition",
    sides: &[
        side("Last write wins", LAST_WRITE_WINS, &[Action::AddPartition {}], Broken),
        side("Version check", ON, &[Action::AddPartition {}], Intact),
    ],
};

static DEAD_LETTER: SceneSpec = SceneSpec {
    name: "dead-letter",
    lesson: "dead-letters",
    button: "Send a bad event",
    sides: &[
        side("Leave it", ON, &[Action::Poison {}], Intact),
        side("Redrive it", ON, &[Action::Poison {}, Action::Redrive {}], Intact),
    ],
};

static RETRIED_REQUEST: SceneSpec = SceneSpec {
    name: "retried-request",
    lesson: "another-service",
    button: "Lose a response",
    sides: &[
        side("No key", Protections { requests: Requests::None, ..ON }, &[Action::LoseResponse {}], Broken),
        side("Idempotency key", ON, &[Action::LoseResponse {}], Intact),
    ],
};

static SECOND_DELIVERY: SceneSpec = SceneSpec {
    name: "second-delivery",
    lesson: "once-more",
    button: "Deliver twice",
    sides: &[
        side("No inbox", NO_INBOX, &[Action::Duplicate {}], Broken),
        side("Inbox", ON, &[Action::Duplicate {}], Intact),
    ],
};

static DUAL_WRITE: SceneSpec = SceneSpec {
    name: "dual-write",
    lesson: "two-systems",
    button: "Crash the service",
    sides: &[
        side("Dual write", NO_OUTBOX, &[Action::Crash { target: Process::Service }], Broken),
        side("Outbox", ON, &[Action::Crash { target: Process::Service }], Intact),
    ],
};

static BROKER_OUTAGE: SceneSpec = SceneSpec {
    name: "broker-outage",
    lesson: "relay",
    button: "Cut the broker",
    sides: &[
        side("No outbox", NO_OUTBOX, &[CUT], Broken),
        SideSpec { adds_order: true, ..side("Outbox and relay", ON, &[CUT, RESTORE], Intact) },
    ],
};

static ACK_TIMEOUT: SceneSpec = SceneSpec {
    name: "ack-timeout",
    lesson: "ack-timeout",
    button: "Stall a consumer",
    sides: &[
        side("No inbox", NO_INBOX, &[Action::Rebalance {}], Broken),
        side("Inbox", ON, &[Action::Rebalance {}], Intact),
    ],
};

static CONSUMER_CRASH: SceneSpec = SceneSpec {
    name: "consumer-crash",
    lesson: "whole-way",
    button: "Crash a consumer",
    sides: &[
        side("No protections", UNPROTECTED, &[Action::Crash { target: Process::Consumer }], Broken),
        side("All protections", ON, &[Action::Crash { target: Process::Consumer }], Intact),
    ],
};

static WRITE_SKEW: SceneSpec = SceneSpec {
    name: "write-skew",
    lesson: "two-rows",
    button: "Two tellers transfer",
    sides: &[side("In turn", ON, LAB_RUN, Intact), side("At the same time", ON, LAB_RUN, Broken)],
};

static READ_SKEW: SceneSpec = SceneSpec {
    name: "read-skew",
    lesson: "levels",
    button: "Run both sessions",
    sides: &[side("Read uncommitted", ON, LAB_RUN, Broken), side("Serializable", ON, LAB_RUN, Intact)],
};
