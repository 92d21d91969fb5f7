//! Shows an order whose payment is declined after it has taken its unit.

use lab::shop::{Protection, StepKind};

use crate::parts::shop_stage::close_up::payment;
use crate::parts::shop_stage::script::{Cue, Script, Shot};
use crate::words::dashboard::stage::{Caption, openings, requests};

pub fn script() -> Script {
    Script {
        guard: Some(Protection::Compensation),
        tell,
        shot: |_| Shot::CloseUp(payment::draw),
        ..Script::new(openings::decline_payment())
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
