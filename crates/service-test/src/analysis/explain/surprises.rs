//! Finds the steps whose result a trace must not hide, and the writes of other actors that a step met.

use sql_check::Cause;

use super::effects::EffectBody;
use super::history::History;
use super::races::{is_refused_lock, lock_holder};
use crate::step::commands::commands;
use crate::step::ids::StepId;
use crate::step::{Reply, StepBody};

/// Whether the step is a write that changed nothing, a query that returned false, or a call that got an error status.
pub(crate) fn is_surprise(history: &History, step: StepId) -> bool {
    match &history.steps[step].body {
        StepBody::Statement(statement) => {
            let is_false =
                |row: &[Option<String>]| matches!(row, [Some(only)] if only == "false" || only == "f");
            let has_changed_nothing = statement.row_count == Some(0) && statement.changes.is_empty();
            has_changed_nothing && history.sql(step).verb().is_some()
                || matches!(&statement.rows[..], [row] if is_false(&row.raw))
        }
        StepBody::Command(command) if command.changes.is_empty() => {
            command.reply.as_deref().is_some_and(|reply| reply == "0" || reply == "nil" && command.may_write)
        }
        StepBody::Call(call) => call.error_answer.is_some(),
        StepBody::ServiceAnswer(_, Reply::Answered { status, .. }) => *status >= 400,
        _ => false,
    }
}

/// The steps in which other actors wrote the rows or keys that `step` used, or took the lock that it was refused.
/// Only the latest step of each actor is listed.
pub(crate) fn met_by(history: &History, step: StepId) -> Vec<StepId> {
    let mut writes = Vec::new();
    if let Some(command) = history.steps[step].command().filter(|command| !command.is_expiry()) {
        for key in &command.keys {
            let last = commands(&history.steps[..step]).rfind(|(_, other)| other.has_changed(key));
            writes.extend(last.filter(|(_, other)| !other.is_expiry()).map(|(write, _)| write));
        }
    } else if is_refused_lock(history, step) {
        writes.extend(lock_holder(history, step));
    } else {
        let meetings = history.evidence.meetings.iter().filter(|meeting| meeting.reader == step);
        writes.extend(meetings.map(|meeting| meeting.writer));
    }
    writes.retain(|write| history.actor(*write) != history.actor(step));
    writes.sort_unstable_by_key(|write| (history.actor(*write), std::cmp::Reverse(*write)));
    writes.dedup_by_key(|write| history.actor(*write));
    writes
}

/// The writes that `step` met after it had waited for their locks.
pub(crate) fn blockers_of(history: &History, step: StepId) -> Vec<StepId> {
    let Some(holders) = history.statement(step).and_then(|own| own.waits_for.as_ref()) else {
        return Vec::new();
    };
    met_by(history, step).into_iter().filter(|write| holders.contains(&history.actor(*write))).collect()
}

/// Names a write that [`met_by`] has found for `step`, such as "ann's insert" or "bob's SET".
pub(super) fn title(history: &History, step: StepId, write: StepId) -> String {
    let operation = match history.steps[write].command() {
        Some(command) => &command.name,
        None if history.changes(write).is_empty() => "lock",
        None => history.sql(write).verb().unwrap_or("write"),
    };
    let meetings = history.evidence.meetings.iter().filter(|met| met.reader == step && met.writer == write);
    let is_unsure = meetings.map(|met| met.is_selected).max() == Some(false);
    let place = if is_unsure { " in this table" } else { "" };
    format!("{}'s {operation}{place}", history.name(write))
}

/// Rewords a cause which says that a call took effect, if that call got an error status.
pub(crate) fn reword_refused_calls(history: &History, Cause { sentence, steps, .. }: &mut Cause) {
    for effect in history.effects.iter().filter(|effect| steps.contains(&effect.step.get())) {
        if matches!(effect.body, EffectBody::Call(call) if call.error_answer.is_some()) {
            let noun = effect.noun(&history.relevance);
            *sentence = sentence.replace(&format!("{noun} took effect"), &format!("{noun} was sent"));
        }
    }
}
