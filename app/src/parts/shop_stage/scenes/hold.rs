//! Shows the events that wait for the user, and each delivery.

use lab::shop::HELD_ORDERS_MAX;

use crate::parts::shop_stage::moments;
use crate::parts::shop_stage::script::{Script, Shot, Subject};
use crate::words::dashboard::stage::{events, openings};

pub fn script() -> Script {
    Script {
        subject: Subject::Manual,
        tell: |cue| moments::tell(cue).or_else(|| cue.step.view.map(|_| events::applied(cue.event()))),
        shot: Shot::with_buffer,
        drawn_max: HELD_ORDERS_MAX,
        ..Script::new(openings::hold())
    }
}

pub fn release() -> Script {
    Script { opening: openings::release(), ..script() }
}
