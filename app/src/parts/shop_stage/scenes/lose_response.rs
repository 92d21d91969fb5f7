//! Shows a customer who gets no response, and sends the request again.

use lab::shop::{Protection, StepKind};

use crate::parts::shop_stage::script::{Cue, Script};
use crate::words::dashboard::stage::{Caption, openings, requests};

pub fn script() -> Script {
    Script { guard: Some(Protection::Requests), tell, ..Script::new(openings::lose_response()) }
}

fn tell(cue: &Cue<'_>) -> Option<Caption> {
    match cue.step.kind {
        StepKind::ResponseLost => Some(requests::response_lost(cue.order)),
        StepKind::Replayed => Some(requests::replayed(cue.step.other_order?)),
        StepKind::Committed => Some(requests::second_order(cue.order, cue.step.other_order?)),
        _ => None,
    }
}
