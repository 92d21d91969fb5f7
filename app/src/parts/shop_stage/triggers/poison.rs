//! Shows an unreadable event that becomes a dead letter, and its redrive.

use lab::shop::{Action, StepKind, TraceStep, Trigger};

use super::{Group, TriggerButton, TriggerView};
use crate::parts::shop_stage::moments;
use crate::parts::shop_stage::picture::{Picture, Place};
use crate::parts::shop_stage::scene::Scene;
use crate::parts::shop_stage::script::{Cue, Script, Shot, Subject};
use crate::words::dashboard::result::first_order;
use crate::words::dashboard::stage::{Caption, Tone, events};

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
        tell: |cue| (cue.step.kind == StepKind::Rejected).then(|| events::unreadable(cue.event())),
        ending,
        shot: Shot::with_buffer,
        ..Script::new(
            Tone::Plain.says("An order", "An order is placed. One of its events will be unreadable."),
        )
    }
}

pub fn redrive() -> Script {
    Script {
        subject: Subject::Redrive,
        tell: tell_redrive,
        shot: Shot::with_buffer,
        begins_at: is_redriven,
        ..Script::new(Tone::Plain.says("Redrive", "Any dead letters are published again."))
    }
}

/// The cost of the buffer: a dead letter blocks the later events of its order.
fn ending(_: &Scene, picture: &Picture) -> Option<Caption> {
    let find = |place| picture.events.iter().find(|chip| chip.place == place);
    Some(events::blocked(find(Place::Buffer)?.name(), find(Place::DeadLetter)?.version))
}

/// Whether a step comes after the last dead letter, and is about an event of that version.
fn is_redriven(scene: &Scene, step: &TraceStep) -> bool {
    let last =
        scene.all_steps().filter(|step| step.kind == StepKind::DeadLettered).max_by_key(|step| step.seq);
    last.is_none_or(|dead| step.seq > dead.seq && step.version == dead.version)
}

fn tell_redrive(cue: &Cue<'_>) -> Option<Caption> {
    moments::tell(cue).or_else(|| (cue.step.kind == StepKind::Applied).then(|| events::redriven(cue.event())))
}
