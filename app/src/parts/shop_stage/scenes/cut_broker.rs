//! Shows the events of a broker's outage, which wait in the outbox or are lost, and the end of that outage.

use lab::shop::{Protection, StepKind};

use crate::parts::shop_stage::layout::OUTBOX_SLOTS;
use crate::parts::shop_stage::picture::{LAST_VERSION, Picture, Place};
use crate::parts::shop_stage::scene::Scene;
use crate::parts::shop_stage::script::{Script, Subject};
use crate::words::dashboard::stage::{Caption, events, openings};

pub fn script() -> Script {
    Script {
        subject: Subject::Outage,
        guard: Some(Protection::Publishing),
        tell: |cue| (cue.step.in_outbox && cue.step.overwrote.is_none()).then(events::kept),
        drawn_max: OUTBOX_SLOTS / usize::from(LAST_VERSION),
        ..Script::new(openings::cut_broker())
    }
}

pub fn restore() -> Script {
    Script {
        subject: Subject::Recovery,
        opening: openings::restore_broker(),
        tell: |cue| {
            (cue.step.kind == StepKind::Published && cue.was_in(Place::Outbox)).then(events::draining)
        },
        ending,
        begins_at: |_, step| matches!(step.kind, StepKind::Published | StepKind::Delivered),
        ..script()
    }
}

fn ending(_: &Scene, picture: &Picture) -> Option<Caption> {
    (picture.count(Place::Lost) > 0).then(events::still_lost)
}
