//! Finds the steps of a scene that deserve a sentence.

use lab::shop::{Process, StepKind, Stock, TraceStep};

use super::picture::{LAST_VERSION, Picture, Place};
use super::scene::{Scene, Subject};
use crate::words::dashboard::stage::Moment;

/// The moment that a step brings about in the picture before it, if any.
pub fn moment(scene: &Scene, before: &Picture, order: u64, step: &TraceStep) -> Option<Moment> {
    let (subject, version) = (scene.subject, step.version.unwrap_or(1));
    let is_unsent = before.has(order, version, |place| place == Place::Sending);
    // In a scene about something else, a protection of the stock must not become the outcome.
    let is_about_stock = matches!(subject, Subject::Race | Subject::Background);
    Some(match step.kind {
        StepKind::Waited | StepKind::Conflict | StepKind::Retry if !is_about_stock => return None,
        StepKind::Delivered if before.has(order, version, |place| place == Place::Lost) => {
            Moment::ArrivedAfterAll
        }
        StepKind::Read => {
            let read = step.stock.map(|stock| stock.version);
            let mut others =
                before.requests.iter().filter(|other| other.order != order && other.last == StepKind::Read);
            let other = others.find(|other| other.read == read).filter(|_| subject == Subject::Race)?;
            Moment::SameRead { other: other.order }
        }
        StepKind::Waited => Moment::Waits,
        StepKind::Conflict => Moment::Conflict,
        StepKind::Retry if before.request(order)?.last == StepKind::Conflict => Moment::Retry,
        StepKind::SoldOut => Moment::SoldOut,
        StepKind::ResponseLost => Moment::ResponseLost,
        StepKind::Replayed => Moment::Replayed { first: step.other_order? },
        StepKind::Committed if subject == Subject::Outage && step.in_outbox => Moment::Kept,
        StepKind::Committed if version == 1 => return of_commit(scene, before, order, step),
        StepKind::Published
            if subject == Subject::Recovery && before.has(order, version, |place| place == Place::Outbox) =>
        {
            Moment::Draining
        }
        StepKind::PublishFailed if is_unsent => Moment::LostInOutage,
        StepKind::Crashed => match step.process? {
            Process::Service if is_unsent => Moment::LostInCrash,
            Process::Service => Moment::SafeInCrash,
            Process::Relay => Moment::RelayCrash,
            Process::Consumer => Moment::ConsumerCrash,
        },
        StepKind::Duplicated
            if subject != Subject::Manual && before.has(order, version, |place| place == Place::Applied) =>
        {
            Moment::GivenBack
        }
        StepKind::Duplicated if subject != Subject::Manual => Moment::Doubled,
        StepKind::Delayed => Moment::Delayed,
        StepKind::Delivered
            if subject == Subject::Rebalance
                && before.has(order, version, |place| matches!(place, Place::Consumer(_))) =>
        {
            Moment::TakesOver
        }
        StepKind::Stalled if subject == Subject::Rebalance => Moment::WakesUp,
        StepKind::Delivered if is_stalling(subject, version) => Moment::Stalls,
        StepKind::Rejected => Moment::Unreadable,
        StepKind::DeadLettered => Moment::DeadLetter,
        StepKind::DuplicateDropped => Moment::Dropped,
        StepKind::LateIgnored => Moment::Ignored,
        StepKind::RepeatIgnored => Moment::RepeatIgnored,
        StepKind::Applied => return of_application(subject, before, order, step),
        _ => return None,
    })
}

/// Whether a consumer stalls on the event of this version. The journal says so only when the stall has ended.
pub fn is_stalling(subject: Subject, version: u8) -> bool {
    [(Subject::SlowConsumer, LAST_VERSION - 1), (Subject::Rebalance, LAST_VERSION)]
        .contains(&(subject, version))
}

fn of_commit(scene: &Scene, before: &Picture, order: u64, step: &TraceStep) -> Option<Moment> {
    let request = before.request(order)?;
    if let Some(other) = step.overwrote {
        Some(Moment::LostUpdate { other })
    } else if let Some(first) = step.other_order {
        Some(Moment::SecondOrder { first })
    } else if !matches!(scene.subject, Subject::Race | Subject::Background) {
        None
    } else if request.has_waited {
        Some(Moment::TookTurn)
    } else if request.has_conflicted {
        Some(Moment::Retried)
    } else {
        (scene.subject == Subject::Race && scene.protections.stock == Stock::AtomicUpdate)
            .then_some(Moment::Atomic)
    }
}

fn of_application(subject: Subject, before: &Picture, order: u64, step: &TraceStep) -> Option<Moment> {
    if step.shipment.is_some() && before.tables.shipments_of(order) > 0 {
        return Some(Moment::ShippedTwice);
    }
    let view = step.view?;
    if view.to < view.from {
        return Some(Moment::WentBack { from: view.from });
    }
    match subject {
        Subject::Manual => Some(Moment::Applied),
        _ if view.to != LAST_VERSION => None,
        Subject::Reorder | Subject::SlowConsumer if view.from < LAST_VERSION - 1 => Some(Moment::Overtakes),
        Subject::SlowConsumer => Some(Moment::InOrder),
        Subject::Redrive => Some(Moment::Redriven),
        _ => None,
    }
}
