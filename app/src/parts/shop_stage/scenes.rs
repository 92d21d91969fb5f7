//! Lists the script of each trigger. A new trigger gets a file in `scenes`, and a line in [`of`].

mod add_partition;
mod burst;
mod crash;
mod cut_broker;
mod cut_database;
mod decline_payment;
mod duplicate;
mod hold;
mod hot_key;
mod lose_response;
mod pause_holder;
mod poison;
mod rebalance;
mod reorder;
mod slow_consumer;

use lab::shop::{Action, ActionResult, BURST_CLIENTS_DEFAULT, Link, StepKind};

use super::script::{Script, Shot, Subject};
use crate::words::dashboard::stage::openings;

/// The script of a trigger.
pub fn of(trigger: &Action) -> Script {
    match trigger {
        Action::AddPartition {} => add_partition::script(),
        Action::Burst { clients } => burst::script(clients.unwrap_or(BURST_CLIENTS_DEFAULT)),
        Action::Crash { target } => crash::script(*target),
        Action::Cut { target: Link::Broker } => cut_broker::script(),
        Action::Cut { target: Link::Database } => cut_database::script(),
        Action::DeclinePayment {} => decline_payment::script(),
        Action::Duplicate {} => duplicate::script(),
        Action::EndSale {} => Script::new(openings::end_sale()),
        Action::FlashSale { .. } => burst::flash_sale(),
        Action::Hold {} | Action::Deliver { .. } => hold::script(),
        Action::HotKey {} => hot_key::script(),
        Action::LoseResponse {} => lose_response::script(),
        Action::PauseHolder {} => pause_holder::script(),
        Action::Poison {} => poison::script(),
        Action::Rebalance {} => rebalance::script(),
        Action::Redrive {} => poison::redrive(),
        Action::Release {} => hold::release(),
        Action::Reorder {} => reorder::script(),
        Action::Restock { .. } => Script::new(openings::restock()),
        Action::Restore { target: Link::Broker } => cut_broker::restore(),
        Action::Restore { target: Link::Database } => cut_database::restore(),
        Action::SlowConsumer {} => slow_consumer::script(),
        _ => idle(),
    }
}

/// The script of a trigger in a lesson, which shows only the part of the shop that it is about.
pub fn for_lesson(result: &ActionResult) -> Script {
    match result.trigger {
        Action::Burst { clients: Some(2) } => burst::two_orders(),
        Action::Redrive {} => Script { shot: |_| Shot::Delivery, ..poison::redrive() },
        Action::AddPartition {}
        | Action::Duplicate {}
        | Action::Poison {}
        | Action::Rebalance {}
        | Action::Reorder {} => Script {
            shot: |_| Shot::Delivery,
            begins_at: |_, step| matches!(step.kind, StepKind::Published | StepKind::Delivered),
            ..of(&result.trigger)
        },
        _ => of(&result.trigger),
    }
}

/// The script of the empty stage.
pub fn idle() -> Script {
    Script { subject: Subject::Background, ..Script::new(openings::idle()) }
}

/// The script of an order of the background traffic.
pub fn background(order: u64) -> Script {
    Script { opening: openings::background(order), tell: burst::tell_contention, ..idle() }
}
