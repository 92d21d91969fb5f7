//! Shows the events that wait for the user, and each delivery.

use model::shop::{ActionResult, HELD_ORDERS_MAX, Protection, Trigger};
use model::spec::names::SHIPMENTS;

use super::TriggerView;
use crate::dashboard::stage::moments;
use crate::dashboard::stage::script::{Script, Shot, Subject};
use crate::dashboard::stage::sentences::{self, Caption, EventName, Tone};
use crate::dashboard::text::verdicts::{first_order, view_says};

pub const HOLD: TriggerView = TriggerView {
    trigger: Trigger::Hold,
    label: sentences::HOLD,
    button: None,
    fault: |result| format!("you deliver the events of {}", first_order(result)),
    success,
    script: |_| script(),
};

pub const HOLD_DECLINED: TriggerView = TriggerView { trigger: Trigger::HoldDeclined, ..HOLD };

pub const DELIVER: TriggerView = TriggerView { trigger: Trigger::Deliver, label: "Deliver", ..HOLD };

pub const RELEASE: TriggerView =
    TriggerView { trigger: Trigger::Release, label: sentences::RELEASE, script: |_| release(), ..HOLD };

/// The verdict answers both things that the user can try: another order of the events, and a copy.
fn success(result: &ActionResult) -> Option<String> {
    let (counters, view) = (result.counters, view_says(result)?);
    let verdict = if counters.stale_events_ignored > 0 {
        format!("{view}, although an event came late")
    } else if counters.events_buffered > 0 {
        format!("{view}, although an event came early")
    } else if result.protections.is_on(Protection::Ordering) || !result.switched.is_empty() {
        view
    } else {
        format!("{view}, but only because that event came last")
    };
    Some(if result.rows_of(SHIPMENTS).len() == 1 { verdict + ". The order shipped once" } else { verdict })
}

fn script() -> Script {
    Script {
        subject: Subject::Manual,
        tell: |cue| moments::tell(cue).or_else(|| cue.step.view.map(|_| applied(cue.event()))),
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

fn applied(event: EventName) -> Caption {
    Tone::Plain.says("Applied", format!("{event} is applied: the view says {}.", event.status()))
}
