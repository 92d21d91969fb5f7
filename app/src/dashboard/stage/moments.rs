//! Tells the steps that deserve a sentence in any scene: damage, and an event that a protection stops.

use model::shop::{Process, StepKind};

use super::picture::Place;
use super::script::Cue;
use super::sentences::{self, Caption, EventName, Tone, quoted};

/// The sentence for a step, if it deserves one.
pub fn tell(cue: &Cue<'_>) -> Option<Caption> {
    let (step, event) = (cue.step, cue.event());
    Some(match step.kind {
        StepKind::Committed => {
            let other = cue.after.request(step.overwrote?).filter(|other| other.wrote.is_some());
            lost_update(cue.order, other.map(|other| other.order))
        }
        StepKind::SoldOut if !cue.scene.is_close_up() => sold_out(cue.order),
        StepKind::Failed => sentences::failed(cue.order),
        StepKind::PublishFailed if cue.was_in(Place::Sending) => lost_in_outage(event),
        StepKind::Crashed => match step.process? {
            Process::Service if cue.was_in(Place::Sending) => lost_in_crash(event),
            Process::Service => safe_in_crash(event),
            Process::Relay => relay_crash(event),
            Process::Consumer => consumer_crash(event),
        },
        StepKind::Delivered if cue.was_in(Place::Lost) => arrived_after_all(event),
        StepKind::CarrierRefused => carrier_refused(event, step.wait_ms),
        StepKind::DeadLettered => dead_letter(event),
        StepKind::DuplicateDropped => dropped(event),
        StepKind::LateIgnored => late_ignored(event),
        StepKind::RepeatIgnored => repeat_ignored(event),
        StepKind::Buffered => buffered(event, step.missing?),
        StepKind::Applied if step.shipment.is_some() && cue.before.tables.shipments_of(cue.order) > 0 => {
            shipped_twice(event)
        }
        StepKind::Applied if step.from_buffer => left_buffer(event),
        StepKind::Applied => {
            let view = step.view?;
            if view.to < view.from {
                let is_cancelled = cue.before.tables.view_of(cue.order).is_some_and(|row| row.is_cancelled);
                went_back(event, EventName { version: view.from, is_cancelled, ..event })
            } else if cue.after.has(cue.order, view.to + 1, |place| place == Place::Buffer) {
                gap_closed(event)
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
    (view.to > view.from + 1).then(|| overtakes(cue.event()))
}

fn lost_in_outage(event: EventName) -> Caption {
    Tone::Bad
        .says("An event is lost", format!("The broker is cut off. The order commits, but {event} is lost."))
        .running()
}

fn arrived_after_all(event: EventName) -> Caption {
    Tone::Plain.says(
        "It arrives after all",
        format!("The broker did not confirm {event}, but had stored it: it arrives after all."),
    )
}

fn lost_in_crash(event: EventName) -> Caption {
    Tone::Bad.says(
        "Crash: event lost",
        format!("The service crashes between its commit and its publish: {event} is lost."),
    )
}

fn safe_in_crash(event: EventName) -> Caption {
    Tone::Good.says(
        "Crash: nothing lost",
        format!("The service crashes, but its commit has put {event} into the outbox."),
    )
}

fn relay_crash(event: EventName) -> Caption {
    Tone::Plain.says(
        "The relay crashes",
        format!("The relay crashes before it marks {event} as sent, so it sends it again."),
    )
}

fn consumer_crash(event: EventName) -> Caption {
    Tone::Plain.says(
        "The consumer crashes",
        format!("The consumer crashes before its ack, so the broker sends {event} again."),
    )
}

fn dropped(event: EventName) -> Caption {
    Tone::Good.says(
        "The inbox drops the copy",
        format!("{event} comes a second time. The inbox knows its id, and drops it."),
    )
}

fn shipped_twice(event: EventName) -> Caption {
    Tone::Bad.says("A second parcel", format!("{event} comes a second time, and the order ships twice."))
}

fn repeat_ignored(event: EventName) -> Caption {
    Tone::Good.says(
        "The copy is ignored",
        format!("{event} comes a second time. Its version keeps it out of the view."),
    )
}

fn overtakes(event: EventName) -> Caption {
    Tone::Plain.says("The next overtakes it", format!("{event} overtakes {}.", quoted(event.version - 1)))
}

fn late_ignored(event: EventName) -> Caption {
    Tone::Good.says(
        "The late one is ignored",
        format!("{event} comes late. The version check keeps it out of the view."),
    )
}

fn went_back(event: EventName, newer: EventName) -> Caption {
    Tone::Bad.says(
        "The view goes back",
        format!("{event} comes late, and overwrites {} in the view.", newer.quoted()),
    )
}

fn buffered(event: EventName, missing: u8) -> Caption {
    Tone::Plain
        .says("Early: buffered", format!("{event} came early. It waits in the buffer for version {missing}."))
}

fn gap_closed(event: EventName) -> Caption {
    Tone::Plain.says("The gap closes", format!("{event}, the missing version {}, is applied.", event.version))
}

fn left_buffer(event: EventName) -> Caption {
    Tone::Good.says("All applied in order", format!("{event} came early, and leaves the buffer in its turn."))
}

fn dead_letter(event: EventName) -> Caption {
    Tone::Plain.says("A dead letter", format!("{event} fails in every try, and becomes a dead letter."))
}

fn carrier_refused(event: EventName, wait_ms: Option<u32>) -> Caption {
    let then = wait_ms
        .map_or_else(|| "That was its last try.".to_owned(), |ms| format!("It tries again after {ms} ms."));
    Tone::Plain
        .says("The carrier is down", format!("The consumer cannot ship, and rolls {event} back. {then}"))
}

fn lost_update(order: u64, other: Option<u64>) -> Caption {
    let other = other.map_or_else(|| "another buyer".to_owned(), |other| format!("buyer {other}"));
    Tone::Bad.says(
        "A lost update",
        format!("Lost update: buyer {order} overwrites the write of {other}, which it never read."),
    )
}

fn sold_out(order: u64) -> Caption {
    Tone::Plain.says("Sold out", format!("Buyer {order} finds no unit left, and is refused."))
}
