//! Holds the texts of the dashboard's triggers and first-visit suggestions.

use lab::shop::{Action, BURST_CLIENTS_DEFAULT, Link, PARTITIONS_MAX, Process};

use super::{number, texts};

#[expect(deprecated, reason = "released paths")]
#[doc(hidden)]
pub use crate::compat::words::dashboard::{help, label};

texts! {
    TITLE = "Traffic and triggers";
    TRAFFIC = "Traffic";
    MORE = "More";
    HINT = "Each button injects a fault. Try it with its protection on, then off.";
    NEEDS_OUTBOX = "Needs the outbox: without it there is no relay.";
    NEEDS_POSTGRES = "Needs PostgreSQL: SQLite has no connection to cut. See Settings.";
    SUGGESTION = "Suggestion";
    TRY = "Try it";
    NEXT = "Next tip";
    DONE = "Done";
}

/// The heading of the row of triggers.
pub(crate) const BREAK: &str = "Break";
/// The button that makes room for another partition.
pub(crate) const RESET_AND_ADD: &str = "Reset the shop and add one";

/// Says why no partition can be added.
pub(crate) fn no_more_partitions() -> String {
    format!(
        "The shop has its {PARTITIONS_MAX} partitions. A reset removes the added ones, and empties the tables."
    )
}

/// Says which setting a trigger needs.
pub(crate) fn need(action: &Action) -> String {
    let need = match action {
        Action::Crash { .. } => "the outbox: without it there is no relay",
        Action::Cut { .. } => "PostgreSQL: SQLite has no connection to cut",
        Action::PauseHolder {} => "a lock that can expire",
        Action::HotKey {} => "a single writer for each product",
        Action::AddPartition {} => "partitioning by key",
        _ => "another setting",
    };
    format!("{} needs {need}.", name(action))
}

/// The button that makes the setting that a trigger needs.
pub(crate) const fn meet_need(action: &Action) -> &'static str {
    match action {
        Action::Cut { .. } => "Choose the database",
        Action::PauseHolder {} => "Use an unfenced lock and run it",
        Action::HotKey {} => "Use single writers and run it",
        _ => "Switch it on and run",
    }
}

/// Each suggestion, before and after it was tried.
pub const TIPS: [(&str, &str); 3] = [
    (
        "Ship an order twice: switch the inbox off and deliver an event twice.",
        "Watch the copy pass. The button on the stage then switches the inbox on and repeats the trigger.",
    ),
    (
        "Lose an update: switch the stock protection off and send a burst of concurrent orders.",
        "Press Why? to see the SQL. Then fix it and repeat from the stage.",
    ),
    (
        "Survive an outage: switch all protections on and cut the broker.",
        "Orders go on, and their events wait in the outbox. End the outage and watch it drain.",
    ),
];

/// The position of a suggestion, counted from 1.
pub fn tip_number(number: usize) -> String {
    format!("{number} of {}", TIPS.len())
}

/// The slider's value.
pub fn rate(orders_per_s: u64) -> String {
    format!("{} orders/s", number(orders_per_s as f64))
}

/// The label of a trigger's button.
pub(crate) fn name(action: &Action) -> &'static str {
    match action {
        Action::Burst { .. } => "Burst",
        Action::LoseResponse {} => "Lose response",
        Action::Crash { target: Process::Service } => "Crash service",
        Action::Crash { target: Process::Relay } => "Crash relay",
        Action::Crash { target: Process::Consumer } => "Crash consumer",
        Action::Cut { target: Link::Broker } => "Cut broker",
        Action::Cut { target: Link::Database } => "Cut database",
        Action::Restore { target: Link::Broker } => "Restore broker",
        Action::Restore { target: Link::Database } => "Restore database",
        Action::Duplicate {} => "Duplicate",
        Action::Reorder {} => "Reorder",
        Action::SlowConsumer {} => "Slow consumer",
        Action::Poison {} => "Poison message",
        Action::Redrive {} => "Redrive",
        Action::Restock { .. } => "Restock",
        Action::FlashSale { .. } | Action::EndSale {} => super::sale::TITLE,
        Action::Reset {} => super::RESET,
        Action::Rebalance {} => "Rebalance",
        Action::Hold {} => super::stage::HOLD,
        Action::Release {} => super::stage::RELEASE,
        Action::PauseHolder {} => "Pause holder",
        Action::DeclinePayment {} => "Decline payment",
        Action::HotKey {} => "Hot key",
        Action::AddPartition {} => "Add partition",
        _ => action.kind(),
    }
}

// The help of a burst names the number.
const _: () = assert!(BURST_CLIENTS_DEFAULT == 16);

/// Describes a trigger and the protection against it.
pub(crate) fn description(action: &Action) -> &'static str {
    match action {
        Action::Burst { .. } => {
            "Burst: 16 customers order one product at the same moment. Protection: a lock, or an atomic update."
        }
        Action::LoseResponse {} => {
            "Lose response: the simulated network drops a response, and the customer retries. Protection: idempotency key."
        }
        Action::Crash { target: Process::Service } => {
            "Crash service: a simulated crash after the commit, before the event is published. Protection: outbox."
        }
        Action::Crash { target: Process::Relay } => {
            "It dies after publishing an event, before marking it as sent."
        }
        Action::Crash { target: Process::Consumer } => {
            "It dies after its commit, before its acknowledgement."
        }
        Action::Cut { target: Link::Broker } => {
            "Cut broker: a simulated network outage that lasts until you restore it. Protection: outbox."
        }
        Action::Cut { target: Link::Database } => {
            "Closes the connections to PostgreSQL until you restore them."
        }
        Action::Duplicate {} => {
            "Duplicate: the simulated network delivers an order's last event twice. Protection: inbox."
        }
        Action::Reorder {} => {
            "Reorder: two events swap in the simulated network behind the broker, so partitioning does not help. Protection: version check."
        }
        Action::SlowConsumer {} => {
            "Slow consumer: one consumer stalls while it holds an event. Protection: partition by key, or version check."
        }
        Action::Poison {} => "An event cannot be read and becomes a dead letter.",
        Action::Redrive {} => "Publishes the dead letters again.",
        Action::Restock { .. } => "Adds units of every product.",
        Action::Rebalance {} => "A consumer stalls, loses its partition, and goes on beside the new owner.",
        Action::Hold {} => super::stage::HOLD_HELP,
        Action::PauseHolder {} => {
            "Pause holder: an order pauses until its lock has expired, and then writes. Protection: a distributed lock with fencing."
        }
        Action::DeclinePayment {} => {
            "Decline payment: an order takes its unit, and is then cancelled. Protection: compensation."
        }
        Action::HotKey {} => {
            "Hot key: many orders for one product queue at its single writer, and that writer's other products wait too."
        }
        Action::AddPartition {} => {
            "Add partition: an order's key moves while its event waits in the old partition. Protection: version check, or buffer."
        }
        _ => HINT,
    }
}
