//! Shows a consumer that stalls on an event, while the next one waits or goes to another consumer.

use model::shop::{Action, Protection, StepKind, Trigger};

use super::{Concern, Group, TriggerButton, TriggerView};
use crate::dashboard::stage::close_up::overtaking::STALL;
use crate::dashboard::stage::moments::overtaking;
use crate::dashboard::stage::overview::stall_mark;
use crate::dashboard::stage::picture::LAST_VERSION;
use crate::dashboard::stage::script::{Cue, Script, Shot};
use crate::dashboard::stage::sentences::{self, Caption, EventName, Tone};
use crate::dashboard::text::verdicts::{first_order, view_says};

const STALLED_VERSION: u8 = LAST_VERSION - 1;

pub const SLOW_CONSUMER: TriggerView = TriggerView {
    trigger: Trigger::SlowConsumer,
    label: "Slow consumer",
    button: Some(TriggerButton {
        action: &Action::SlowConsumer {},
        group: Group::Below(Concern::Ordering),
        key: Some("6"),
        help: |_| "Slow consumer: one consumer stalls while it holds an event. Protection: partition by key, or version check.",
    }),
    fault: |result| format!("it stalls on \u{201c}paid\u{201d} of {}", first_order(result)),
    success: view_says,
    script: |_| script(),
};

fn script() -> Script {
    Script {
        guard: Some(Protection::Routing),
        tell,
        shot: |scene| Shot::behind_broker(scene, &STALL),
        marks: |scene, picture| stall_mark(scene, picture, STALLED_VERSION),
        ..Script::new(Tone::Plain.says("An order", "A customer orders, and a consumer will stall."))
    }
}

fn tell(cue: &Cue<'_>) -> Option<Caption> {
    let step = cue.step;
    let is_in_order = step.view.is_some_and(|view| (view.from, view.to) == (STALLED_VERSION, LAST_VERSION));
    match step.kind {
        StepKind::Delivered if step.version == Some(STALLED_VERSION) => Some(sentences::stalls(cue.event())),
        StepKind::Applied if is_in_order && !step.from_buffer => Some(in_order(cue.event())),
        _ => overtaking(cue),
    }
}

fn in_order(event: EventName) -> Caption {
    Tone::Good.says(
        "The order is kept",
        format!("{event} waited for the slow consumer, so the events kept their order."),
    )
}
