//! Explains a transaction that PostgreSQL aborted and the service did not retry: a deadlock, or a serialization failure.

use script::{Cause, CauseKind};

use super::history::History;
use super::relevance::is_same_row;
use super::{Candidate, CauseTest};

const DEADLOCK: &str = "40P01";
const SERIALIZATION_FAILURE: &str = "40001";

pub fn aborts(history: &History) -> Vec<Candidate> {
    let last = |code: &str| {
        (0..history.steps.len())
            .rfind(|step| history.error_code(*step) == Some(code) && !is_retried(history, *step))
    };
    let deadlock = last(DEADLOCK).map(|victim| deadlock(history, victim));
    deadlock
        .into_iter()
        .chain(last(SERIALIZATION_FAILURE).and_then(|victim| serialization(history, victim)))
        .collect()
}

/// Whether the actor began the same transaction again, and committed it.
fn is_retried(history: &History, victim: usize) -> bool {
    let Some(&first) = history.transaction(victim).first() else { return false };
    let shape = history.sql(first).shape();
    (victim + 1..history.steps.len()).any(|step| {
        history.actor(step) == history.actor(victim)
            && history.steps[step].line == history.steps[victim].line
            && history.commit(step).is_some()
            && history.sql(step).shape() == shape
    })
}

fn deadlock(history: &History, victim: usize) -> Candidate {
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
    Candidate {
        cause: Cause::deadlock(&names, "PostgreSQL", history.name(victim), DEADLOCK, steps),
        test: ends.max().map_or(CauseTest::None, |&until| CauseTest::Delay { step: first, until }),
    }
}

/// The statements of the victim's deadlock, each waiting for the next. Empty if the waits are ambiguous.
fn cycle(history: &History, victim: usize) -> Vec<usize> {
    let closing = history.statement(victim).and_then(|statement| statement.resumed_after).unwrap_or(victim);
    let was_waiting = |step: &usize| {
        let statement = history.statement(*step).filter(|statement| statement.waits_for.is_some());
        statement.is_some_and(|statement| statement.resumed_after.is_none_or(|after| after >= closing))
    };
    let waiters: Vec<usize> = (0..closing.min(history.steps.len())).filter(was_waiting).collect();
    let waits_for = |waiter: usize, holder: usize| {
        let holders = history.statement(waiter).and_then(|statement| statement.waits_for.as_ref());
        holders.is_some_and(|holders| holders.contains(&history.actor(holder)))
    };
    // The wait that closed the cycle ended before it could be observed, so follow the cycle backwards.
    let mut cycle = vec![closing];
    loop {
        let behind: Vec<usize> = waiters
            .iter()
            .copied()
            .filter(|waiter| !cycle.contains(waiter) && waits_for(*waiter, cycle[0]))
            .collect();
        // A transaction's first statement holds no earlier lock, so it only queues behind the cycle.
        let holders: Vec<usize> = behind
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
fn held_lock(history: &History, holder: usize, waiter: usize) -> Option<usize> {
    let earlier = || history.transaction(holder).iter().copied().filter(|step| *step < holder);
    let wrote_the_row = |step: &usize| {
        history
            .changes(*step)
            .iter()
            .any(|held| history.changes(waiter).iter().any(|wanted| is_same_row(held, wanted)))
    };
    let locks_the_table = |step: &usize| {
        let sql = history.sql(*step);
        let takes_locks = sql.locks_rows() || sql.verb().is_some();
        takes_locks && history.sql(waiter).table().is_some_and(|table| sql.table() == Some(table))
    };
    let has_the_values = |step: &usize| {
        let sql_of =
            |step: usize| history.statement(step).and_then(|statement| statement.sql.rsplit("; ").next());
        sql_of(*step) == sql_of(waiter)
    };
    earlier()
        .find(wrote_the_row)
        .or_else(|| earlier().find(has_the_values))
        .or_else(|| earlier().find(locks_the_table))
}

fn serialization(history: &History, victim: usize) -> Option<Candidate> {
    let own = history.transaction(victim);
    let first = *own.first()?;
    let pairs = history.evidence.missed.iter().chain(history.evidence.conflicts);
    let (mine, other, commit) = pairs
        .flat_map(|&(one, other)| [(one, other), (other, one)])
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
        cause: Cause::new(sentence, vec![mine, other, commit, victim])
            .with_kind(CauseKind::SerializationFailure),
        test: CauseTest::Delay { step: first, until: commit },
    })
}
