//! Shows an event that is delayed, so that the next one overtakes it.

use model::shop::{Action, ActionResult, Protection, RABBITMQ, StepKind, Trigger};

use super::{Concern, Group, TriggerButton, TriggerView};
use crate::dashboard::stage::close_up::overtaking::DELAY;
use crate::dashboard::stage::moments::overtaking;
use crate::dashboard::stage::script::{Cue, Script, Shot};
use crate::dashboard::stage::sentences::{Caption, EventName, Tone};
use crate::dashboard::text::verdicts::{first_order, view_says};

pub const REORDER: TriggerView = TriggerView {
    trigger: Trigger::Reorder,
    label: "Reorder",
    button: Some(TriggerButton {
        action: &Action::Reorder {},
        group: Group::Card(Concern::Ordering),
        key: Some("2"),
        help: |broker| match broker {
            RABBITMQ => {
                "Reorder: a consumer requeues an event, and the next one overtakes it. Protection: version check."
            }
            _ => {
                "Reorder: two events swap in the simulated network behind the broker, so partitioning does not help. Protection: version check."
            }
        },
    }),
    fault: |result| {
        format!("\u{201c}shipped\u{201d} of {} overtakes \u{201c}paid\u{201d}", first_order(result))
    },
    success,
    script: |_| script(),
};

/// A version check and a buffer end with the same view, so the headline also says what became of the late event.
fn success(result: &ActionResult) -> Option<String> {
    let late_event = match (result.counters.stale_events_ignored, result.counters.events_buffered) {
        (0, 0) => "",
        (0, _) => "; no event was skipped",
        _ => "; the late event was skipped",
    };
    Some(view_says(result)? + late_event)
}

fn script() -> Script {
    Script {
        guard: Some(Protection::Ordering),
        tell,
        shot: |scene| Shot::behind_broker(scene, &DELAY),
        ..Script::new(Tone::Plain.says("An order", "A customer orders. Two of the order's events will swap."))
    }
}

pub fn tell(cue: &Cue<'_>) -> Option<Caption> {
    if cue.step.kind == StepKind::Delayed { Some(delayed(cue.event())) } else { overtaking(cue) }
}

fn delayed(event: EventName) -> Caption {
    Tone::Plain.says("An event is delayed", format!("{event} is delayed on its way."))
}
