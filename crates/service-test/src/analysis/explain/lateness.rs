//! Tells work that may only be late from a double effect or a lost update, which no waiting undoes.

use super::history::History;
use super::{Evidence, effects, messages, outages};
use crate::step::{Fault, Step, StepBody};

/// Whether the violation may only be missing work, which waiting could repair. `evidence` has serial steps
/// only if the serial run does not break the same invariant.
pub(crate) fn may_be_late(evidence: &Evidence) -> bool {
    let history = History::new(evidence);
    if evidence.serial_steps.is_empty() {
        return messages::duplicate(&history).is_none();
    }
    let (counts, serial) = (effects::counts(&history.effects), effects::counts(&history.serial_effects));
    let lacks_effect = serial.iter().any(|(shape, usual)| counts.get(shape) < Some(usual));
    let repeats_effect = serial.iter().any(|(shape, usual)| counts.get(shape) > Some(usual));
    let cuts_work_short = |step: &Step| matches!(&step.body, StepBody::Fault(fault) if fault.is_injected() && !matches!(fault, Fault::Expire(_)));
    if history.steps.iter().any(cuts_work_short) {
        lacks_effect || !repeats_effect || outages::has_left_work(&history)
    } else {
        // One missing and one repeated effect suggest a race, in which the loser redid the winner's work.
        lacks_effect && !repeats_effect
    }
}
