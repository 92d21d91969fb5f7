//! Shows a customer who gets no response, and sends the request again.

use model::shop::{Action, Protection, StepKind, Trigger};

use super::{Concern, Group, TriggerButton, TriggerView};
use crate::dashboard::stage::close_up::retry::RETRY;
use crate::dashboard::stage::script::{Cue, Script, Shot};
use crate::dashboard::stage::sentences::{Caption, Tone};
use crate::dashboard::text::verdicts::{first_order, only_order};

pub const LOSE_RESPONSE: TriggerView = TriggerView {
    trigger: Trigger::LoseResponse,
    label: "Lose response",
    button: Some(TriggerButton {
        action: &Action::LoseResponse {},
        group: Group::Below(Concern::Duplicates),
        key: Some("4"),
        help: |_| "Lose response: the simulated network drops a response, and the customer retries. Protection: idempotency key.",
    }),
    fault: |result| format!("the response to {} is lost, and the customer retries", first_order(result)),
    success: |result| Some(format!("Only order {} was placed", only_order(result)?)),
    script: |_| script(),
};

fn script() -> Script {
    Script {
        guard: Some(Protection::Requests),
        tell,
        shot: |scene| Shot::close_up(scene, &RETRY),
        ..Script::new(Tone::Plain.says("An order", "A customer orders, and the response will be lost."))
    }
}

pub fn tell(cue: &Cue<'_>) -> Option<Caption> {
    match cue.step.kind {
        StepKind::ResponseLost => Some(response_lost(cue.order)),
        StepKind::Resent => Some(resent(cue.step.wait_ms?)),
        StepKind::Replayed => Some(replayed(cue.step.other_order?)),
        StepKind::Committed => Some(second_order(cue.order, cue.step.other_order?)),
        _ => None,
    }
}

fn response_lost(order: u64) -> Caption {
    Tone::Plain.says(
        "The response is lost",
        format!("The response to order {order} is lost, so the customer has to try again."),
    )
}

fn resent(after_ms: u32) -> Caption {
    Tone::Plain
        .says("Sent again", format!("The customer had no response within {after_ms} ms, and sends again."))
}

fn replayed(first: u64) -> Caption {
    Tone::Good
        .says(
            "The key matches",
            format!("The idempotency key matches, so the retry gets order {first} again."),
        )
        .about(first)
}

fn second_order(order: u64, first: u64) -> Caption {
    Tone::Bad
        .says("A second order", format!("The retry places order {order}, although order {first} exists."))
}
