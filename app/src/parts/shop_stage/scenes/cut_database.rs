//! Shows the requests that fail while the database is cut off, and the work that goes on afterwards.

use lab::shop::StepKind;

use crate::parts::shop_stage::overview::STOCK_LINES;
use crate::parts::shop_stage::script::Script;
use crate::words::dashboard::stage::{openings, requests};

pub fn script() -> Script {
    Script {
        tell: |cue| (cue.step.kind == StepKind::Failed).then(requests::no_database),
        ..Script::new(openings::cut_database())
    }
}

pub fn restore() -> Script {
    Script { drawn_max: STOCK_LINES, ..Script::new(openings::restore_database()) }
}
