//! Shows a consumer that stalls until another one takes its partition over.

use model::shop::{Action, Protection, StepKind, Trigger};

use super::{Group, TriggerButton, TriggerView};
use crate::dashboard::stage::overview::stall_mark;
use crate::dashboard::stage::picture::{LAST_VERSION, Place};
use crate::dashboard::stage::script::{Cue, Script, Shot};
use crate::dashboard::stage::sentences::{self, Caption, EventName, Tone};
use crate::dashboard::text::verdicts::first_order;

pub const REBALANCE: TriggerView = TriggerView {
    trigger: Trigger::Rebalance,
    label: "Rebalance",
    button: Some(TriggerButton {
        action: &Action::Rebalance {},
        group: Group::Menu,
        key: None,
        help: |_| "A consumer stalls, loses its partition, and goes on beside the new owner.",
    }),
    fault: |result| format!("a stalled consumer and its successor both handle {}", first_order(result)),
    success: |_| None,
    script: |_| script(),
};

fn script() -> Script {
    Script {
        guard: Some(Protection::Dedup),
        tell,
        shot: |scene| if scene.is_side { Shot::Delivery } else { Shot::Whole },
        marks: |scene, picture| stall_mark(scene, picture, LAST_VERSION),
        ..Script::new(
            Tone::Plain.says("An order", "A customer orders, and a consumer will stall for too long."),
        )
    }
}

fn tell(cue: &Cue<'_>) -> Option<Caption> {
    let event = Some(cue.event()).filter(|event| event.version == LAST_VERSION)?;
    let is_at_consumer = cue.before.has(cue.order, LAST_VERSION, |place| matches!(place, Place::Consumer(_)));
    match cue.step.kind {
        StepKind::Delivered if is_at_consumer => Some(taken_over(event)),
        StepKind::Delivered => Some(sentences::stalls(event)),
        StepKind::Stalled => Some(wakes_up(event)),
        _ => None,
    }
}

fn taken_over(event: EventName) -> Caption {
    Tone::Plain
        .says("Another takes over", format!("The stalled consumer has timed out. Another one gets {event}."))
}

fn wakes_up(event: EventName) -> Caption {
    Tone::Plain
        .says("The first wakes up", format!("The stalled consumer wakes up, and goes on with {event}."))
}
