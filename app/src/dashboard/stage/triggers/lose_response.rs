//! Shows a customer who gets no response, and sends the request again.

use model::shop::{Action, Protection, StepKind, Trigger};

use super::{Concern, Group, TriggerButton, TriggerView};
use crate::parts::shop_stage::close_up::retry::RETRY;
use crate::parts::shop_stage::script::{Cue, Script, Shot};
use crate::words::dashboard::result::{first_order, only_order};
use crate::words::dashboard::stage::{Caption, Tone, requests};

pub const LOSE_RESPONSE: TriggerView = TriggerView {
    trigger: Trigger::LoseResponse,
    label: "Lose response",
    button: Some(TriggerButton {
        action: &Action::LoseResponse {},
        group: Group::CardFoot(Concern::Duplicates),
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
        StepKind::ResponseLost => Some(requests::response_lost(cue.order)),
        StepKind::Replayed => Some(requests::replayed(cue.step.other_order?)),
        StepKind::Committed => Some(requests::second_order(cue.order, cue.step.other_order?)),
        _ => None,
    }
}
