//! Explains work that lost a conflict in each of its attempts, and was then given up.

use sql_check::{Cause, CauseKind};

use super::brokers::message_of;
use super::effects::{Effect, shape_of};
use super::history::History;
use super::marks::Marks;
use super::patterns::{Pattern, refusal_at};
use super::{Candidate, CauseTest};
use crate::step::StepBody;
use crate::step::ids::StepId;

/// The most statements that are examined for having lost a conflict, starting with the latest.
const LOSSES_MAX: usize = 50;
/// The SQLSTATEs of a serialization failure, a deadlock and an unavailable lock.
const CONFLICTS: [&str; 3] = ["40001", "40P01", "55P03"];

fn has_lost(history: &History, step: StepId) -> bool {
    match history.error_code(step) {
        Some(code) => CONFLICTS.contains(&code),
        None => refusal_at(history, step).is_some_and(|refusal| refusal.change.old.is_some()),
    }
}

/// The steps of a request or job, with those of the other deliveries of its message.
fn work_of(history: &History, step: StepId) -> Vec<StepId> {
    let message = |step: StepId| message_of(history, step);
    match message(step) {
        None => history.task(step).to_vec(),
        own => history.steps.keys().filter(|other| message(*other) == own).collect(),
    }
}

/// Finds work that was given up after it had lost its conflicts.
pub(crate) fn ran_out(history: &History) -> Option<(Pattern, Candidate)> {
    let losses = history.steps.keys().rev().filter(|step| has_lost(history, *step));
    let candidate = losses.take(LOSSES_MAX).find_map(|last| given_up_after(history, last))?;
    Some((Pattern::RetriesRanOut, candidate))
}

fn given_up_after(history: &History, last: StepId) -> Option<Candidate> {
    let (work, shape) = (work_of(history, last), history.sql(last).shape());
    let attempts: Vec<_> = work.iter().copied().filter(|step| history.sql(*step).shape() == shape).collect();
    let [first, .., _] = attempts[..] else { return None };
    if !attempts.iter().all(|step| has_lost(history, *step)) {
        return None;
    }
    let (first_refusal, last_refusal) = (refusal_at(history, first), refusal_at(history, last));
    if let Some(refusal) = &last_refusal {
        // Nothing is lost if the write took effect as often as in the serial run: another actor did the work.
        let shape = shape_of(history.statement(refusal.winner)?);
        let count = |effects: &[Effect]| effects.iter().filter(|effect| effect.shape == shape).count();
        if count(&history.effects) >= count(&history.serial_effects) {
            return None;
        }
    }
    let is_rival = |step: &StepId| !work.contains(step) && history.commit(*step) == Some(*step);
    let until =
        history.steps.keys().filter(is_rival).rfind(|step| history.actor(*step) != history.actor(first))?;
    let is_end =
        |step: &StepId| matches!(history.steps[*step].body, StepBody::Response(_) | StepBody::Broker(_));
    let end = history.after(last).iter().copied().find(is_end);
    let winners = first_refusal.iter().chain(&last_refusal).map(|refusal| refusal.winner);
    let subject = history.sql(last).verb().unwrap_or("transaction");
    let (name, count) = (history.name(last), attempts.len());
    let sentence = format!(
        "{name}'s {subject} lost a conflict in each of its {count} attempts, and {name} then gave up."
    );
    let mut cause = Cause::with_steps(sentence, winners.chain([first, last]).chain(end).collect());
    cause.kind = match history.error_code(last) {
        Some("40001") => Some(CauseKind::SerializationFailure),
        Some("40P01") => Some(CauseKind::Deadlock),
        _ => None,
    };
    Some(Candidate { cause, test: CauseTest::Delay { step: *work.first()?, until } })
}
