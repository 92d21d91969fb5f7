//! Shows an order's last event, which is delivered twice.

use model::shop::{Action, KAFKA, Protection, RABBITMQ, StepKind, Trigger};

use super::{Concern, Group, TriggerButton, TriggerView};
use crate::dashboard::stage::close_up::copies::FROM_BROKER;
use crate::dashboard::stage::picture::Place;
use crate::dashboard::stage::script::{Cue, Script, Shot};
use crate::dashboard::stage::sentences::{Caption, EventName, Tone};
use crate::dashboard::text::verdicts::first_order;

pub const DUPLICATE: TriggerView = TriggerView {
    trigger: Trigger::Duplicate,
    label: "Duplicate",
    button: Some(TriggerButton {
        action: &Action::Duplicate {},
        group: Group::Card(Concern::Duplicates),
        key: Some("3"),
        help: |broker| match broker {
            KAFKA => {
                "Duplicate: the consumer seeks back, and reads an order's last event again. Protection: inbox."
            }
            RABBITMQ => {
                "Duplicate: the consumer requeues an order's last event after handling it. Protection: inbox."
            }
            _ => "Duplicate: the simulated network delivers an order's last event twice. Protection: inbox.",
        },
    }),
    fault: |result| format!("\u{201c}shipped\u{201d} of {} is delivered twice", first_order(result)),
    success: |_| None,
    script: |_| script(),
};

fn script() -> Script {
    Script {
        guard: Some(Protection::Dedup),
        tell,
        shot: |scene| Shot::behind_broker(scene, &FROM_BROKER),
        ..Script::new(
            Tone::Plain.says("An order", "A customer orders. The order's last event will come twice."),
        )
    }
}

fn tell(cue: &Cue<'_>) -> Option<Caption> {
    match cue.step.kind {
        StepKind::Duplicated if cue.was_in(Place::Applied) => Some(given_back(cue.event())),
        StepKind::Duplicated => Some(doubled(cue.event())),
        _ => None,
    }
}

fn doubled(event: EventName) -> Caption {
    Tone::Plain.says("An event is duplicated", format!("The network duplicates {event}."))
}

fn given_back(event: EventName) -> Caption {
    Tone::Plain.says(
        "An event comes again",
        format!("The consumer gives {event} back after handling it, so it comes again."),
    )
}
