//! Shows an order whose payment is declined after it has taken its unit.

use model::shop::{Action, COMPENSATIONS, Protection, StepKind, Trigger};

use super::{Concern, Group, TriggerButton, TriggerView};
use crate::dashboard::stage::close_up::payment;
use crate::dashboard::stage::script::{Cue, Script, Shot};
use crate::dashboard::stage::sentences::{Caption, Tone};
use crate::dashboard::text::verdicts::{first_order, only_order};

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
        StepKind::Committed if step.cancelled => Some(declined(order)),
        StepKind::Committed => Some(took_unit(order, step.stock?.amount)),
        StepKind::Compensated if payment::returns(cue.after) > 1 => Some(compensated_twice(order)),
        StepKind::Compensated => Some(compensated(order, step.stock?.amount)),
        StepKind::Applied if payment::returns(cue.after) == 0 => Some(stranded(order)),
        _ => None,
    }
}

fn took_unit(order: u64, amount: i64) -> Caption {
    Tone::Plain.says("It takes a unit", format!("Order {order} takes a unit and commits: {amount} left."))
}

fn declined(order: u64) -> Caption {
    Tone::Plain.says(
        "Payment declined",
        format!("The payment is declined, too late for a rollback. Order {order} is cancelled."),
    )
}

fn compensated(order: u64, amount: i64) -> Caption {
    Tone::Good.says(
        "The unit is back",
        format!("In a second transaction, a consumer returns the unit of order {order}: {amount} left."),
    )
}

fn compensated_twice(order: u64) -> Caption {
    Tone::Bad.says(
        "Returned twice",
        format!(
            "\u{201c}cancelled\u{201d} comes a second time, and the unit of order {order} is returned again."
        ),
    )
}

fn stranded(order: u64) -> Caption {
    Tone::Bad.says(
        "The unit is stranded",
        format!("Nothing returns the unit of order {order}, so it cannot be sold."),
    )
}
