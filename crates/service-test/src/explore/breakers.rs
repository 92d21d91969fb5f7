//! Detects a process that only temporarily rejects work after a fault, as a circuit breaker does.
//!
//! Our clients and brokers retry at once, and simulated time does not affect in-memory state. So the run is
//! repeated with a real delay after its fault. If a short delay helps, all later runs use it.

use std::collections::BTreeMap;

use fake_brokers::Act;

use super::evaluator::RunEvaluator;
use super::schedule::Schedule;
use crate::analysis::explain::has_no_success_after_outage;
use crate::file::FaultKind;
use crate::limits::waits;
use crate::report::doubt::{Doubt, Reason, Stall};
use crate::run::Halt;
use crate::run::clock::DeadlineKind;
use crate::run::record::Record;
use crate::step::{Fault, Reply, Step, StepBody};

/// The number of rejections or deliveries after a fault that suggests an open circuit breaker.
const TRIES_MIN: usize = 2;

fn has_failed_call(record: &Record) -> bool {
    let mut faults = record.moves().iter().filter_map(|choice| choice.action.fault_kind());
    faults.any(|fault| matches!(fault, FaultKind::Outage | FaultKind::LostCall))
}

/// Whether work was repeatedly rejected after the fault, with retries faster than in production.
pub(crate) fn keeps_refusing(record: &Record) -> bool {
    let is_fault = |step: &&Step| matches!(&step.body, StepBody::Fault(fault) if fault.is_injected());
    let (mut by_client, mut by_message, mut delays) = (BTreeMap::new(), BTreeMap::new(), 0);
    let has_failed_call = has_failed_call(record);
    let is_still_failing = has_no_success_after_outage(record.steps());
    for step in record.steps().iter().skip_while(|step| !is_fault(step)) {
        match &step.body {
            StepBody::Response(Reply::Answered { status: status @ (429 | 500..), .. })
                if has_failed_call || matches!(status, 429 | 503) =>
            {
                *by_client.entry(step.actor).or_insert(0) += 1;
            }
            _ if !has_failed_call || record.has_done_too_much() && !is_still_failing => {}
            StepBody::Fault(Fault::TimePasses(..)) => delays += 1,
            StepBody::Broker(sent) if sent.is_delivery() => {
                *by_message.entry((step.line, sent.messages.first())).or_insert(0) += 1;
            }
            // Ignore settled messages: real brokers also redeliver at once, so giving up is realistic.
            StepBody::Broker(sent) if matches!(sent.act, Act::Ack | Act::Reject | Act::Commit) => {
                by_message.remove(&(step.line, sent.messages.first()));
            }
            _ => {}
        }
    }
    let delays_min = if is_still_failing { 1 } else { TRIES_MIN };
    delays >= delays_min + record.count_passages(DeadlineKind::Guess)
        || by_client.values().chain(by_message.values()).any(|tries| *tries >= TRIES_MIN)
}

/// Whether a worker took jobs endlessly after a failed call, as it might with an open circuit breaker.
pub(crate) fn has_spun(record: &Record) -> bool {
    let is_endless = |doubt: &Doubt| matches!(doubt.reason, Reason::Stall { stall: Stall::TooManyJobs, .. });
    has_failed_call(record) && record.stall().is_some_and(is_endless)
}

/// Checks whether an open circuit breaker explains a failure, by replaying with a pause after the fault. If a
/// short pause helps, the search restarts with it. If only a long one does, returns that as a caveat.
pub(super) async fn check(
    evaluator: &mut RunEvaluator<'_>,
    record: &Record,
    broken: &[String],
) -> Result<Option<Doubt>, Halt> {
    let (grace, longest) = (evaluator.world().testbed.grace.length, waits::longest_timer(None));
    let is_refused = keeps_refusing(record);
    let has_signs = is_refused || has_spun(record) || has_failed_call(record) && record.has_work_in_sight();
    if !has_signs {
        return Ok(None);
    }
    let mut pauses = vec![waits::TIMER.min(grace), longest.min(grace)];
    if is_refused && !record.is_aborted() {
        pauses.push(grace);
    }
    pauses.dedup();
    let known = evaluator.runner.timing.pause_after_fault;
    for pause in pauses.into_iter().filter(|pause| *pause > known) {
        evaluator.runner.world.prefer_restart();
        evaluator.runner.timing.pause_after_fault = pause;
        let control = evaluator.play(&Schedule::of(record)).await;
        evaluator.runner.timing.pause_after_fault = known;
        let control = control?;
        if control.record.is_aborted() || control.breaks_any(broken) {
            continue;
        } else if pause <= longest {
            evaluator.runner.timing.pause_after_fault = pause;
            return Err(Halt::Learned);
        }
        let doubt = Reason::RecoversSlowly { within: pause }.at(evaluator.world().cast.line_of_system());
        evaluator.runner.timing.rests.note_late_work(pause, doubt.clone());
        return Ok(Some(doubt));
    }
    Ok(None)
}
