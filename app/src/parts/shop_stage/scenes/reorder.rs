//! Shows an event that is delayed, so that the next one overtakes it.

use lab::shop::{Protection, StepKind};

use crate::parts::shop_stage::moments::overtaking;
use crate::parts::shop_stage::picture::LAST_VERSION;
use crate::parts::shop_stage::script::{Cue, Script, Shot};
use crate::words::dashboard::stage::{Caption, events, openings};

pub fn script() -> Script {
    Script {
        guard: Some(Protection::Ordering),
        tell,
        shot: Shot::with_buffer,
        begins_at: |scene, step| !scene.is_brief || step.version == Some(LAST_VERSION - 1),
        ..Script::new(openings::reorder())
    }
}

fn tell(cue: &Cue<'_>) -> Option<Caption> {
    if cue.step.kind == StepKind::Delayed { Some(events::delayed(cue.event())) } else { overtaking(cue) }
}
