//! Explains a conflict that the service did not handle: a deadlock, a serialization failure, a refused lock, or a
//! conditional write that changed no row.

use sql_check::{Cause, CauseKind};

use super::MissedWrite;
use super::history::History;
use super::marks::{Marks, numbers};
use super::patterns::Pattern;
use super::relevance::{changed_columns, is_same_row};
use super::{Candidate, CauseTest};
use crate::step::ids::StepId;
use crate::step::{LOCK_NOT_AVAILABLE, Reply, StepBody};

pub(crate) const DEADLOCK: &str = "40P01";
const SERIALIZATION_FAILURE: &str = "40001";

/// Explains the last deadlock and the last serialization failure.
pub(crate) fn aborts(history: &History) -> Vec<Candidate> {
    let last = |code: &str| last_abort(history, code);
    let deadlock = last(DEADLOCK).map(|victim| deadlock(history, victim));
    deadlock
        .into_iter()
        .chain(last(SERIALIZATION_FAILURE).and_then(|victim| serialization(history, victim)))
        .collect()
}

/// The last statement that failed with this SQLSTATE, and whose transaction was not retried.
fn last_abort(history: &History, code: &str) -> Option<StepId> {
    history.steps.keys().rfind(|step| history.error_code(*step) == Some(code) && !is_retried(history, *step))
}

/// Finds a deadlock of transactions that had taken the same shared lock, and then needed it exclusively.
pub(super) fn upgrade(history: &History) -> Option<(Pattern, Candidate)> {
    let victim = last_abort(history, DEADLOCK)?;
    let [one, other] = cycle(history, victim)[..] else { return None };
    let (first, second) = (held_lock(history, one, other)?, held_lock(history, other, one)?);
    let is_shared =
        |step: StepId| history.sql(step).locks_rows() && !history.sql(step).locks_rows_exclusively();
    let (read, other_read) = history.statement(first).zip(history.statement(second))?;
    let is_upgrade = is_shared(first)
        && is_shared(second)
        && read.rows == other_read.rows
        && history.sql(first).table() == history.sql(second).table();
    is_upgrade.then(|| (Pattern::LockUpgrade, deadlock(history, victim)))
}

/// The 5xx or the exit that broke the test, if it is the actor's next response after `step`, and a clause for it.
fn failure_after(history: &History, step: StepId) -> Option<(StepId, &'static str)> {
    let is_response = |later: &StepId| {
        history.actor(*later) == history.actor(step)
            && matches!(history.steps[*later].body, StepBody::Response(_))
    };
    let end = step
        .until(history.steps.next_key())
        .find(is_response)
        .filter(|_| history.relevance.is_about_a_failure)?;
    match history.steps[end].body {
        StepBody::Response(Reply::Answered { status: ..500, .. }) => None,
        StepBody::Response(Reply::Exited(_)) => Some((end, "its process ended")),
        _ => Some((end, "its request failed")),
    }
}

/// Finds a failure after NOWAIT or `lock_timeout`. The cause's steps are the held lock, the refusal and the failure.
pub(crate) fn refused_lock(history: &History) -> Option<(Pattern, Candidate)> {
    let victim = last_abort(history, LOCK_NOT_AVAILABLE)?;
    let ((end, failure), table) = (failure_after(history, victim)?, history.sql(victim).table()?);
    let has_ended =
        |step: &StepId| *step < victim && history.statement(*step).is_some_and(|own| own.end.is_some());
    let holder = victim.earlier().rfind(|&step| {
        history.actor(step) != history.actor(victim)
            && history.sql(step).names(table)
            && (history.sql(step).locks_rows() || !history.changes(step).is_empty())
            && !history.transaction(step).iter().any(has_ended)
    })?;
    let (name, other) = (history.name(victim), history.name(holder));
    let sentence = format!(
        "{name} could not get a lock on `{table}` that {other} held ({LOCK_NOT_AVAILABLE}), and then {failure}."
    );
    let step = *history.transaction(victim).first()?;
    let test = history.commit(holder).map_or(CauseTest::None, |until| CauseTest::Delay { step, until });
    Some((
        Pattern::RefusedLock,
        Candidate { cause: Cause::with_steps(sentence, vec![holder, victim, end]), test },
    ))
}

/// Finds a failure after a write whose condition another actor had made false, as in a version check.
pub(crate) fn fatal_conflict(history: &History) -> Option<(Pattern, Candidate)> {
    history.evidence.missed.iter().find_map(|&MissedWrite { read, write: winner }| {
        let write = *history.after(read).iter().rfind(|step| history.sql(**step).verb().is_some())?;
        let own = history.statement(write).filter(|own| own.row_count == Some(0) && own.error.is_none())?;
        let until = history.commit(winner).filter(|commit| *commit <= own.resumed_after.unwrap_or(write))?;
        let ((end, failure), sql) = (failure_after(history, write)?, history.sql(write));
        let change = history.changes(winner).iter().find(|change| sql.names(&change.table.name))?;
        let mut columns =
            changed_columns(change).into_iter().map(|column| &change.table.columns[column].name);
        let column = columns.find(|column| sql.filters_by(column))?;
        let (name, other, verb) = (history.name(write), history.name(winner), sql.verb()?);
        let sentence = format!(
            "{name}'s {verb} changed no row, because {other} had changed `{column}`, and then {failure}."
        );
        let cause = Cause::with_steps(sentence, vec![read, winner, until, write, end]);
        Some((Pattern::FatalConflict, Candidate { cause, test: CauseTest::Delay { step: read, until } }))
    })
}

/// Whether the actor began the same transaction again, and committed it.
fn is_retried(history: &History, victim: StepId) -> bool {
    let Some(&first) = history.transaction(victim).first() else { return false };
    let shape = history.sql(first).shape();
    (victim + 1).until(history.steps.next_key()).any(|step| {
        history.actor(step) == history.actor(victim)
            && history.steps[step].line == history.steps[victim].line
            && history.commit(step).is_some()
            && history.sql(step).shape() == shape
    })
}

pub(super) fn deadlock(history: &History, victim: StepId) -> Candidate {
    let cycle = cycle(history, victim);
    let mut steps = vec![victim];
    for (position, &waiter) in cycle.iter().enumerate() {
        steps.push(waiter);
        steps.extend(held_lock(history, cycle[(position + 1) % cycle.len()], waiter));
    }
    let names: Vec<&str> = cycle.iter().map(|step| history.name(*step)).collect();
    let first = history.transaction(victim).first().copied().unwrap_or(victim);
    let ends =
        cycle.iter().filter(|step| **step != victim).filter_map(|step| history.transaction(*step).last());
    // The victim's exit may stop the run in the winner's transaction, and then no rerun can wait for its end.
    let until = ends.max().filter(|last| history.statement(**last).is_some_and(|own| own.end.is_some()));
    Candidate {
        cause: Cause::deadlock(&names, "PostgreSQL", history.name(victim), DEADLOCK, numbers(steps)),
        test: until.map_or(CauseTest::None, |&until| CauseTest::Delay { step: first, until }),
    }
}

/// The statements of the victim's deadlock, each waiting for the next. Empty if the waits are ambiguous.
fn cycle(history: &History, victim: StepId) -> Vec<StepId> {
    let closing = history.statement(victim).and_then(|statement| statement.resumed_after).unwrap_or(victim);
    let was_waiting = |step: &StepId| {
        let statement = history.statement(*step).filter(|statement| statement.waits_for.is_some());
        statement.is_some_and(|statement| statement.resumed_after.is_none_or(|after| after >= closing))
    };
    let waiters: Vec<StepId> = closing.min(history.steps.next_key()).earlier().filter(was_waiting).collect();
    let waits_for = |waiter: StepId, holder: StepId| {
        let holders = history.statement(waiter).and_then(|statement| statement.waits_for.as_ref());
        holders.is_some_and(|holders| holders.contains(&history.actor(holder)))
    };
    // The wait that closed the cycle ended before it could be observed, so follow the cycle backwards.
    let mut cycle = vec![closing];
    loop {
        let behind: Vec<StepId> = waiters
            .iter()
            .copied()
            .filter(|waiter| !cycle.contains(waiter) && waits_for(*waiter, cycle[0]))
            .collect();
        // A transaction's first statement holds no earlier lock, so it only queues behind the cycle.
        let holders: Vec<StepId> = behind
            .into_iter()
            .filter(|waiter| history.transaction(*waiter).first() != Some(waiter))
            .collect();
        match holders[..] {
            [only] => cycle.insert(0, only),
            [] if cycle.len() > 1 && cycle.contains(&victim) => return cycle,
            _ => return Vec::new(),
        }
    }
}

/// The earlier statement in the transaction of `holder` that took the lock for which `waiter` waited.
fn held_lock(history: &History, holder: StepId, waiter: StepId) -> Option<StepId> {
    let earlier = || history.transaction(holder).iter().copied().filter(|step| *step < holder);
    let wrote_the_row = |step: &StepId| {
        history
            .changes(*step)
            .iter()
            .any(|held| history.changes(waiter).iter().any(|wanted| is_same_row(held, wanted)))
    };
    let locks_the_table = |step: &StepId| {
        let sql = history.sql(*step);
        let takes_locks = sql.locks_rows() || sql.verb().is_some();
        takes_locks && history.sql(waiter).table().is_some_and(|table| sql.table() == Some(table))
    };
    let has_the_values = |step: &StepId| {
        let sql_of =
            |step: StepId| history.statement(step).and_then(|statement| statement.sql.rsplit("; ").next());
        sql_of(*step) == sql_of(waiter)
    };
    earlier()
        .find(wrote_the_row)
        .or_else(|| earlier().find(has_the_values))
        .or_else(|| earlier().find(locks_the_table))
}

fn serialization(history: &History, victim: StepId) -> Option<Candidate> {
    let own = history.transaction(victim);
    let first = *own.first()?;
    let missed = history.evidence.missed.iter().map(|missed| (missed.read, missed.write));
    let pairs = missed.chain(history.evidence.conflicts.iter().copied());
    let (mine, other, commit) = pairs
        .flat_map(|(one, other)| [(one, other), (other, one)])
        .filter(|(mine, other)| own.binary_search(mine).is_ok() && !history.changes(*other).is_empty())
        .filter(|(_, other)| history.actor(*other) != history.actor(victim))
        .filter_map(|(mine, other)| {
            Some((mine, other, history.commit(other).filter(|commit| *commit > first)?))
        })
        .min_by_key(|(mine, _, commit)| (*commit, *mine != victim))?;
    let (name, winner) = (history.name(victim), history.name(other));
    let sentence = format!(
        "PostgreSQL aborted {name}'s transaction ({SERIALIZATION_FAILURE}), which overlapped {winner}'s, and no retry succeeded."
    );
    Some(Candidate {
        cause: Cause::with_steps(sentence, vec![mine, other, commit, victim])
            .with_kind(CauseKind::SerializationFailure),
        test: CauseTest::Delay { step: first, until: commit },
    })
}
