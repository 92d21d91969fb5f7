//! Shows the events of a broker's outage, which wait in the outbox or are lost, and the end of that outage.

use model::shop::{Action, KAFKA, Link, Protection, RABBITMQ, StepKind, Trigger};

use super::{Concern, Group, TriggerButton, TriggerView};
use crate::dashboard::stage::close_up::outage::{ORDERS_MAX, OUTAGE};
use crate::dashboard::stage::picture::{Picture, Place};
use crate::dashboard::stage::scene::Scene;
use crate::dashboard::stage::script::{Cue, Script, Shot, Subject};
use crate::dashboard::stage::sentences::{Caption, Tone};
use crate::dashboard::text::verdicts::outage;

pub const CUT_BROKER: TriggerView = TriggerView {
    trigger: Trigger::CutBroker,
    label: "Cut broker",
    button: Some(TriggerButton {
        action: &Action::Cut { target: Link::Broker },
        group: Group::Card(Concern::Outbox),
        key: Some("7"),
        help: |broker| match broker {
            KAFKA | RABBITMQ => {
                "Cut broker: closes the shop's connections until you restore them. Protection: outbox."
            }
            _ => {
                "Cut broker: a simulated network outage that lasts until you restore it. Protection: outbox."
            }
        },
    }),
    fault: |result| outage(result, Link::Broker),
    success: |_| None,
    script: |_| script(),
};

pub const RESTORE_BROKER: TriggerView = TriggerView {
    trigger: Trigger::RestoreBroker,
    label: "Restore broker",
    button: None,
    fault: |result| outage(result, Link::Broker),
    success: |_| None,
    script: |_| restore(),
};

fn script() -> Script {
    Script {
        subject: Subject::Outage,
        guard: Some(Protection::Publishing),
        tell,
        ending,
        shot,
        drawn_max: ORDERS_MAX,
        ..Script::new(Tone::Plain.says("Broker cut", "The broker is cut off."))
    }
}

fn restore() -> Script {
    Script {
        subject: Subject::Recovery,
        opening: Tone::Plain.says("Broker back", "The broker is back."),

        begins_at: |_, step| matches!(step.kind, StepKind::Published | StepKind::Delivered),
        ..script()
    }
}

/// A scene and the tour have no other orders. The console shows the flow instead.
fn shot(scene: &Scene) -> Shot {
    if scene.is_side || scene.is_brief { Shot::close_up(scene, &OUTAGE) } else { Shot::Whole }
}

fn tell(cue: &Cue<'_>) -> Option<Caption> {
    if cue.scene.is_broker_back(cue.after) {
        (cue.step.kind == StepKind::Published && cue.was_in(Place::Outbox)).then(draining)
    } else {
        (cue.step.in_outbox && cue.step.overwrote.is_none()).then(kept)
    }
}

fn ending(scene: &Scene, picture: &Picture) -> Option<Caption> {
    (scene.is_broker_back(picture) && picture.count(Place::Lost) > 0).then(still_lost)
}

fn kept() -> Caption {
    Tone::Good
        .says(
            "The outbox fills",
            "The broker is cut off. Orders still commit, and their events wait in the outbox.",
        )
        .running()
}

fn draining() -> Caption {
    Tone::Good
        .says("The outbox drains", "The broker is back. The relay drains the outbox, oldest event first.")
        .running()
}

fn still_lost() -> Caption {
    Tone::Bad.says("Still lost", "The broker is back, but nothing remembers the events that were lost.")
}
