//! Makes the control run that tells whether a retry does harm even after a complete first attempt.

use super::evaluator::RunEvaluator;
use super::schedule::Schedule;
use crate::analysis::explain::{EndOfAttempt, end_of_attempt};
use crate::file::FaultKind;
use crate::judge::Judged;
use crate::run::Halt;
use crate::step::ids::StepId;

/// Repeats the run `faultless` with a fault just after all work of the attempt with `step`: its response is
/// lost, or else its process crashes.
pub(crate) async fn play_with_fault_after(
    evaluator: &mut RunEvaluator<'_>,
    faultless: &Judged,
    step: StepId,
) -> Result<Option<Judged>, Halt> {
    let Some(EndOfAttempt { end, response }) = end_of_attempt(&faultless.evidence(None), step) else {
        return Ok(None);
    };
    let (record, moves) = (&faultless.record, faultless.record.move_of_step());
    let (position, fault) = match response {
        Some(response) => (moves[response], FaultKind::LostResponse),
        None => (moves[end] + 1, FaultKind::Crash),
    };
    let schedule = Schedule::of(record).ending_in_fault(position, record.steps()[end].actor, fault);
    evaluator.play(&schedule).await.map(Some)
}
