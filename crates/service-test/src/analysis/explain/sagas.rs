//! Explains a saga that failed, and did not undo a step that it had committed.

use std::cmp::Ordering;

use sql_check::Cause;

use super::brokers::{message_of, publish_of};
use super::effects::{Effect, verb};
use super::history::History;
use super::marks::Marks;
use super::order::STEPS_MAX;
use super::patterns::Pattern;
use super::relevance::{cell, changed_columns, is_same_row, number};
use super::sql::Sql;
use super::{Candidate, CauseTest};
use crate::step::ids::StepId;
use crate::step::rows::RowChange;
use crate::step::{Reply, StepBody};

/// The endings of the states that say that work was called off, such as `PAYMENT_DECLINED`.
const FAILED_STATES: [&str; 6] = ["cancelled", "canceled", "declined", "rejected", "failed", "aborted"];

/// Finds a write that a failed saga left in place. No rerun tests this, so the broken invariant must read its table.
pub(crate) fn missing_compensation(history: &History) -> Option<(Pattern, Candidate)> {
    let invariants: Vec<_> = history.evidence.invariants.iter().map(|sql| Sql::new(sql)).collect();
    let is_read = |name: &str| invariants.iter().any(|sql| sql.names(name));
    if history.evidence.serial_differences.is_some() || history.has_fault() || is_read("interleave") {
        return None;
    }
    history.steps.keys().take(STEPS_MAX).filter(|step| gives_up(history, *step)).find_map(|end| {
        let is_left = |change: &RowChange| is_read(&change.table.name) && is_never_undone(history, change);
        let is_step = |write: &&Effect| {
            write.commit < end
                && is_same_saga(history, write.step, end)
                && history.changes(write.step).iter().any(is_left)
                && !may_have_counter_entry(history, write, end)
        };
        let write =
            history.effects.iter().filter(is_step).max_by_key(|write| write.weight(&history.relevance))?;
        let (name, work) = (history.name(write.step), write.noun(&history.relevance));
        let sentence = format!(
            "{name}'s {work} was committed before {} gave the work up, and nothing undid it.",
            history.name(end)
        );
        let cause = Cause::with_steps(sentence, vec![write.step, write.commit, end]);
        Some((Pattern::NoCompensation, Candidate { cause, test: CauseTest::None }))
    })
}

/// Whether the step commits a failed state, or refuses a request right after a call.
fn gives_up(history: &History, step: StepId) -> bool {
    if let StepBody::Response(Reply::Answered { status: 400.., .. }) = history.steps[step].body {
        let before = history.task(step).iter().rfind(|own| **own < step).map(|own| &history.steps[*own].body);
        return matches!(before, Some(StepBody::Call(_) | StepBody::ServiceAnswer(..)));
    }
    history.is_effect(step) && history.changes(step).iter().any(sets_failed_state)
}

fn sets_failed_state(change: &RowChange) -> bool {
    let mut values =
        changed_columns(change).into_iter().filter_map(|column| cell(change.new.as_ref()?, column));
    values.any(|value| FAILED_STATES.iter().any(|state| value.to_lowercase().ends_with(*state)))
}

/// Whether both steps stem from one request or job, or `end` changes a row that the work of `write` changed too.
fn is_same_saga(history: &History, write: StepId, end: StepId) -> bool {
    let origin = |step: StepId| {
        let publish = |step: &StepId| publish_of(history, message_of(history, *step)?);
        std::iter::successors(Some(step), publish).take(STEPS_MAX).last().map(|first| history.task(first))
    };
    let mut written = history.task(write).iter().flat_map(|step| history.changes(*step));
    origin(write) == origin(end)
        || written.any(|own| history.changes(end).iter().any(|last| is_same_row(own, last)))
}

/// Whether another commit of the saga adds a row to a table of `write`, as a refund does in a ledger.
fn may_have_counter_entry(history: &History, write: &Effect, end: StepId) -> bool {
    let is_entry = |change: &RowChange| {
        verb(change) == "insert"
            && history.changes(write.step).iter().any(|own| own.table.oid == change.table.oid)
    };
    history.effects.iter().any(|other| {
        other.commit != write.commit
            && history.changes(other.step).iter().any(is_entry)
            && is_same_saga(history, other.step, end)
    })
}

/// Whether all committed changes of the table are of this kind, and move its numbers in the same direction.
fn is_never_undone(history: &History, change: &RowChange) -> bool {
    let directions = |change: &RowChange| -> Vec<Option<Ordering>> {
        let direction = |column| {
            let old = number(change.old.as_ref(), column).unwrap_or(0.0);
            number(change.new.as_ref(), column)?.partial_cmp(&old)
        };
        change.table.columns.keys().map(direction).collect()
    };
    let restores =
        |other: &RowChange| other.new.is_some() && other.new == change.old || sets_failed_state(other);
    let all = history.effects.iter().flat_map(|effect| history.changes(effect.step));
    all.filter(|other| other.table.oid == change.table.oid).all(|other| {
        verb(other) == verb(change) && directions(other) == directions(change) && !restores(other)
    })
}
