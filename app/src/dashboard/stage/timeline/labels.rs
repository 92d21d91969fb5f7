//! Words the chip of each step of an order. A step at which a protection acts is a failure, which is never folded.

use model::shop::{StepKind, TraceStep};

use super::{Drawn, Topic};
use crate::dashboard::stage::scene::OrderStep;
use crate::dashboard::stage::sentences::{self, EventName};
use crate::pictures::timeline::Action;

pub(super) fn action(drawn: &Drawn<'_>, index: usize) -> Action {
    let OrderStep { order, step } = drawn.steps[index];
    let name = EventName::of(order, step);
    let event = if drawn.orders.len() > 1 { name.chip(false) } else { name.quoted() };
    let amount = step.stock.map_or(0, |row| row.amount);
    let other = |label: &str| Action::Other(label.to_owned());
    let failure = |label: &str| Action::Failure(label.to_owned());
    match step.kind {
        StepKind::Requested => other("arrives"),
        StepKind::Resent => other("repeats\nthe request"),
        StepKind::Waited => Action::Wait("waits for\nthe lock".to_owned()),
        StepKind::Queued => Action::Wait(queues(step)),
        StepKind::Locked => Action::Other(locks(step)),
        StepKind::Read => Action::Other(format!("reads {amount}")),
        StepKind::Committed => Action::Other(match drawn.topic {
            Topic::Buyers => format!("writes {amount}\nand commits"),
            Topic::Retry => format!("places\norder {order}"),
            Topic::Events => format!("commits\n{event}"),
        }),
        StepKind::Conflict if step.fence.is_some() => failure("old token:\nwrite refused"),
        StepKind::Conflict => failure("conflict:\nwrites no row"),
        StepKind::Retry => other("retries"),
        StepKind::SoldOut => failure(sentences::SOLD_OUT),
        StepKind::Failed => failure("fails"),
        StepKind::Paused => Action::Fault("pauses".to_owned()),
        StepKind::Resumed => other("goes on,\nlease expired"),
        StepKind::ResponseLost => Action::Fault(sentences::RESPONSE_LOST.to_owned()),
        StepKind::Replayed => failure("known key:\nstored response"),
        StepKind::Declined => Action::Fault("payment\ndeclined".to_owned()),
        StepKind::Published => Action::Message(format!("publishes\n{event}")),
        StepKind::PublishFailed => Action::Fault(format!("cannot send\n{event}")),
        StepKind::Crashed => Action::Fault("crashes".to_owned()),
        StepKind::Delayed => Action::Fault(format!("delays\n{event}")),
        StepKind::Duplicated => Action::Fault(format!("duplicates\n{event}")),
        StepKind::Held => Action::Wait(format!("holds\n{event}")),
        StepKind::PartitionAdded => Action::Fault("new partition:\nthe key moves".to_owned()),
        StepKind::Delivered | StepKind::Stalled => Action::Fault(format!("stalls with\n{event}")),
        StepKind::Applied if step.shipment.is_some() && drawn.has_shipped_before(index) => {
            other("ships\nagain")
        }
        StepKind::Applied if step.shipment.is_some() => Action::Other(format!("applies {event}\nand ships")),
        StepKind::Applied => Action::Other(format!("applies\n{event}")),
        StepKind::Compensated => Action::Other(format!("applies {event},\nreturns the unit")),
        StepKind::DuplicateDropped => Action::Failure(format!("inbox drops\n{event}")),
        StepKind::LateIgnored | StepKind::RepeatIgnored => {
            Action::Failure(format!("not newer:\nskips {event}"))
        }
        StepKind::Buffered => Action::Wait(format!("buffers\n{event}")),
        StepKind::Rejected => Action::Failure(format!("cannot read\n{event}")),
        StepKind::DeadLettered => Action::Failure(format!("dead letter:\n{event}")),
        StepKind::CarrierRefused => failure("carrier refuses:\nrolls back"),
        StepKind::ReplayBegan => other("replays\nthe events"),
        StepKind::ViewAwaited => Action::Wait("waits for\nthe view".to_owned()),
        StepKind::ViewMissed => failure("reads the view:\nno order"),
        StepKind::ViewFound => other("finds\nthe order"),
        StepKind::ViewTimedOut => failure("gives up"),
    }
}

fn queues(step: &TraceStep) -> String {
    let writer = sentences::writer(step.writer.unwrap_or(0));
    format!("queues at {writer},\n{} ahead", step.ahead.unwrap_or(0))
}

fn locks(step: &TraceStep) -> String {
    step.token.map_or_else(|| "gets\nthe mutex".to_owned(), |token| format!("gets the lock,\ntoken {token}"))
}
