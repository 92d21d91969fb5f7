//! Shows an order whose payment is declined after it has taken its unit.

use model::shop::{Action, COMPENSATIONS, Protection, StepKind, Trigger};

use super::{Concern, Group, TriggerButton, TriggerView};
use crate::parts::shop_stage::close_up::payment;
use crate::parts::shop_stage::script::{Cue, Script, Shot};
use crate::words::dashboard::result::{first_order, only_order};
use crate::words::dashboard::stage::{Caption, Tone, requests};

pub const DECLINE_PAYMENT: TriggerView = TriggerView {
    trigger: Trigger::DeclinePayment,
    label: "Decline payment",
    button: Some(TriggerButton {
        action: &Action::DeclinePayment {},
        group: Group::Below(Concern::Writes),
        key: None,
        help: |_| "Decline payment: an order takes its unit, and is then cancelled. Protection: compensation.",
    }),
    fault: |result| format!("{} takes a unit, and is then cancelled", first_order(result)),
    success: |result| {
        let order = only_order(result).filter(|_| !result.rows_of(COMPENSATIONS).is_empty())?;
        Some(format!("Order {order} is cancelled, and its unit is back"))
    },
    script: |_| script(),
};

fn script() -> Script {
    Script {
        guard: Some(Protection::Compensation),
        tell,
        shot: |_| Shot::CloseUp(&payment::PAYMENT),
        ..Script::new(Tone::Plain.says("An order", "A customer orders with a card that will be declined."))
    }
}

fn tell(cue: &Cue<'_>) -> Option<Caption> {
    let (order, step) = (cue.order, cue.step);
    match step.kind {
        StepKind::Committed if step.cancelled => Some(requests::declined(order)),
        StepKind::Committed => Some(requests::took_unit(order, step.stock?.amount)),
        StepKind::Compensated if payment::returns(cue.after) > 1 => Some(requests::compensated_twice(order)),
        StepKind::Compensated => Some(requests::compensated(order, step.stock?.amount)),
        StepKind::Applied if payment::returns(cue.after) == 0 => Some(requests::stranded(order)),
        _ => None,
    }
}
