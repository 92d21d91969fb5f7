//! Shows a consumer that stalls on an event, while the next one waits or goes to another consumer.

use lab::shop::{Protection, StepKind};

use crate::parts::shop_stage::moments::overtaking;
use crate::parts::shop_stage::overview::stall_mark;
use crate::parts::shop_stage::picture::LAST_VERSION;
use crate::parts::shop_stage::script::{Cue, Script};
use crate::words::dashboard::stage::{Caption, events, openings};

const STALLED_VERSION: u8 = LAST_VERSION - 1;

pub fn script() -> Script {
    Script {
        guard: Some(Protection::Routing),
        tell,
        marks: |scene, picture| stall_mark(scene, picture, STALLED_VERSION),
        ..Script::new(openings::slow_consumer())
    }
}

fn tell(cue: &Cue<'_>) -> Option<Caption> {
    let step = cue.step;
    let is_in_order = step.view.is_some_and(|view| (view.from, view.to) == (STALLED_VERSION, LAST_VERSION));
    match step.kind {
        StepKind::Delivered if step.version == Some(STALLED_VERSION) => Some(events::stalls(cue.event())),
        StepKind::Applied if is_in_order && !step.from_buffer => Some(events::in_order(cue.event())),
        _ => overtaking(cue),
    }
}
