//! Shows an unreadable event that becomes a dead letter, and its redrive.

use model::shop::{Action, Ordering, StepKind, TraceStep, Trigger};

use super::{Group, TriggerButton, TriggerView};
use crate::dashboard::stage::close_up::dead_letter::{DEAD_LETTER, other_order};
use crate::dashboard::stage::moments;
use crate::dashboard::stage::picture::{LAST_VERSION, Picture, Place};
use crate::dashboard::stage::scene::Scene;
use crate::dashboard::stage::script::{Cue, Script, Shot, Subject};
use crate::dashboard::stage::sentences::{Caption, EventName, Tone, quoted};
use crate::dashboard::text::verdicts::first_order;

pub const POISON: TriggerView = TriggerView {
    trigger: Trigger::Poison,
    label: "Poison message",
    button: Some(TriggerButton {
        action: &Action::Poison {},
        group: Group::Menu,
        key: None,
        help: |_| "An event cannot be read and becomes a dead letter.",
    }),
    fault: |result| format!("an event of {} cannot be read", first_order(result)),
    success: |_| None,
    script: |_| script(),
};

pub const REDRIVE: TriggerView = TriggerView {
    trigger: Trigger::Redrive,
    label: "Redrive",
    button: Some(TriggerButton {
        action: &Action::Redrive {},
        group: Group::Menu,
        key: None,
        help: |_| "Publishes the dead letters again.",
    }),
    fault: |_| "the dead letters are published again".to_owned(),
    success: |result| result.orders.is_empty().then(|| "There were no dead letters".to_owned()),
    script: |_| redrive(),
};

fn script() -> Script {
    Script {
        subject: Subject::Poison,
        tell,
        ending,
        shot,
        ..Script::new(
            Tone::Plain.says("An order", "A customer orders. One of the order's events will be unreadable."),
        )
    }
}

fn redrive() -> Script {
    Script {
        subject: Subject::Redrive,
        tell,
        shot,
        begins_at: is_redriven,
        ..Script::new(Tone::Plain.says("Redrive", "Any dead letters are published again."))
    }
}

/// Whether a step comes after the last dead letter, and is about an event of that version.
fn is_redriven(scene: &Scene, step: &TraceStep) -> bool {
    let last =
        scene.all_steps().filter(|step| step.kind == StepKind::DeadLettered).max_by_key(|step| step.seq);
    last.is_none_or(|dead| step.seq > dead.seq && step.version == dead.version)
}

/// With the buffer, an earlier event is poisoned and blocks the last one. The close-up has no place for that.
fn shot(scene: &Scene) -> Shot {
    let is_earlier = |step: &TraceStep| step.kind == StepKind::Rejected && step.version != Some(LAST_VERSION);
    if scene.protections.ordering == Ordering::Buffer || scene.all_steps().any(is_earlier) {
        return Shot::Delivery;
    }
    Shot::behind_broker(scene, &DEAD_LETTER)
}

fn tell(cue: &Cue<'_>) -> Option<Caption> {
    let was_dead = cue.before.event(cue.order, cue.step.version?)?.has_taken(StepKind::DeadLettered);
    match cue.step.kind {
        StepKind::Rejected => Some(unreadable(cue.event())),
        StepKind::Applied if was_dead => moments::tell(cue).or_else(|| Some(redriven(cue.event()))),
        _ => None,
    }
}

/// Tells whom a dead letter holds up: with the buffer the later events of its order, but no other order.
fn ending(scene: &Scene, picture: &Picture) -> Option<Caption> {
    let find = |place| picture.events.iter().find(|chip| chip.place == place);
    let dead = find(Place::DeadLetter)?;
    if let Some(early) = find(Place::Buffer) {
        return Some(blocked(early.name(), dead.version));
    }
    let other = other_order(scene).filter(|other| picture.tables.shipments_of(*other) > 0)?;
    Some(set_aside(dead.name(), other))
}

fn blocked(event: EventName, missing: u8) -> Caption {
    Tone::Plain.says(
        "The order is blocked",
        format!("The buffer's cost: {event} is stuck until you redrive {}.", quoted(missing)),
    )
}

fn unreadable(event: EventName) -> Caption {
    Tone::Plain.says("Unreadable", format!("The consumer cannot read {event}, and gives it back."))
}

fn set_aside(dead: EventName, other: u64) -> Caption {
    Tone::Plain
        .says(
            "The others go on",
            format!("{dead} stays in the dead-letter queue, while order {other} is shipped."),
        )
        .about(dead.order)
}

fn redriven(event: EventName) -> Caption {
    Tone::Good.says("Applied at last", format!("A redrive publishes {event} again, and it can be read now."))
}
