//! Shows an order's last event, which is delivered twice.

use lab::shop::{Protection, StepKind};

use crate::parts::shop_stage::picture::{LAST_VERSION, Place};
use crate::parts::shop_stage::script::{Cue, Script};
use crate::words::dashboard::stage::{Caption, events, openings};

pub fn script() -> Script {
    Script {
        guard: Some(Protection::Dedup),
        tell,
        begins_at: |scene, step| !scene.is_brief || step.version == Some(LAST_VERSION),
        ..Script::new(openings::duplicate())
    }
}

fn tell(cue: &Cue<'_>) -> Option<Caption> {
    match cue.step.kind {
        StepKind::Duplicated if cue.was_in(Place::Applied) => Some(events::given_back(cue.event())),
        StepKind::Duplicated => Some(events::doubled(cue.event())),
        _ => None,
    }
}
