//! Tells the steps that deserve a sentence in any scene: damage, and an event that a protection stops.

use model::shop::{Process, StepKind};

use super::picture::Place;
use super::script::Cue;
use crate::words::dashboard::stage::{Caption, EventName, events, requests};

/// The sentence for a step, if it deserves one.
pub fn tell(cue: &Cue<'_>) -> Option<Caption> {
    let (step, event) = (cue.step, cue.event());
    Some(match step.kind {
        StepKind::Committed => {
            let other = cue.after.request(step.overwrote?).filter(|other| other.wrote.is_some());
            requests::lost_update(cue.order, other.map(|other| other.order))
        }
        StepKind::SoldOut if !cue.scene.is_close_up() => requests::sold_out(cue.order),
        StepKind::Failed => requests::failed(cue.order),
        StepKind::PublishFailed if cue.was_in(Place::Sending) => events::lost_in_outage(event),
        StepKind::Crashed => match step.process? {
            Process::Service if cue.was_in(Place::Sending) => events::lost_in_crash(event),
            Process::Service => events::safe_in_crash(event),
            Process::Relay => events::relay_crash(event),
            Process::Consumer => events::consumer_crash(event),
        },
        StepKind::Delivered if cue.was_in(Place::Lost) => events::arrived_after_all(event),
        StepKind::DeadLettered => events::dead_letter(event),
        StepKind::DuplicateDropped => events::dropped(event),
        StepKind::LateIgnored => events::late_ignored(event),
        StepKind::RepeatIgnored => events::repeat_ignored(event),
        StepKind::Buffered => events::buffered(event, step.missing?),
        StepKind::Applied if step.shipment.is_some() && cue.before.tables.shipments_of(cue.order) > 0 => {
            events::shipped_twice(event)
        }
        StepKind::Applied if step.from_buffer => events::left_buffer(event),
        StepKind::Applied => {
            let view = step.view?;
            if view.to < view.from {
                let is_cancelled = cue.before.tables.view_of(cue.order).is_some_and(|row| row.is_cancelled);
                events::went_back(event, EventName { version: view.from, is_cancelled, ..event })
            } else if cue.after.has(cue.order, view.to + 1, |place| place == Place::Buffer) {
                events::gap_closed(event)
            } else {
                return None;
            }
        }
        _ => return None,
    })
}

/// The sentence for an event that is applied before the one that precedes it.
pub fn overtaking(cue: &Cue<'_>) -> Option<Caption> {
    let view = cue.step.view?;
    (view.to > view.from + 1).then(|| events::overtakes(cue.event()))
}
