//! Shows the events that wait for the user, and each delivery.

use lab::shop::{HELD_ORDERS_MAX, Trigger};

use super::TriggerView;
use crate::parts::shop_stage::moments;
use crate::parts::shop_stage::script::{Script, Shot, Subject};
use crate::words::dashboard::result::first_order;
use crate::words::dashboard::stage::{self as words, Tone, events};

pub const HOLD: TriggerView = TriggerView {
    trigger: Trigger::Hold,
    label: words::HOLD,
    button: None,
    fault: |result| format!("you deliver the events of {}", first_order(result)),
    success: |_| None,
    script: |_| script(),
};

pub const HOLD_DECLINED: TriggerView = TriggerView { trigger: Trigger::HoldDeclined, ..HOLD };

pub const DELIVER: TriggerView = TriggerView { trigger: Trigger::Deliver, label: "Deliver", ..HOLD };

pub const RELEASE: TriggerView =
    TriggerView { trigger: Trigger::Release, label: words::RELEASE, script: |_| release(), ..HOLD };

fn script() -> Script {
    Script {
        subject: Subject::Manual,
        tell: |cue| moments::tell(cue).or_else(|| cue.step.view.map(|_| events::applied(cue.event()))),
        shot: Shot::with_buffer,
        drawn_max: HELD_ORDERS_MAX,
        ..Script::new(Tone::Plain.says("Events held", "You are the network. Deliver \u{201c}placed\u{201d}, and then \u{201c}shipped\u{201d} before \u{201c}paid\u{201d}."))
    }
}

fn release() -> Script {
    Script {
        opening: Tone::Plain
            .says("Release", "The held events are released, and go to the consumers in order."),
        ..script()
    }
}
