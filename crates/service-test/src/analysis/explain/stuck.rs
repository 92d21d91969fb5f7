//! Explains work that is stuck: locks that were taken in opposite orders, and a row that blocks a queue.

use sql_check::{Cause, CauseKind};

use super::history::History;
use super::marks::Marks;
use super::patterns::Pattern;
use super::{Candidate, CauseTest};
use crate::analysis::deadlock::{Wait, first_cycle};
use crate::step::ids::StepId;

/// A poison message: a row that a worker kept retrying, and that blocked it until the tester deleted it.
#[derive(Debug, Clone)]
pub(crate) struct Blocker {
    /// A description of the row, such as "the row of `outbox` with id 1".
    pub row: String,
    /// The steps of the worker's first attempts to process the row.
    pub steps: Vec<StepId>,
    /// The error line that the worker printed at each attempt.
    pub error: Option<String>,
}

pub(crate) fn blocked_queue(history: &History) -> Option<(Pattern, Candidate)> {
    let Blocker { steps, .. } = history.evidence.blocker?;
    let name = history.name(*steps.first()?);
    let sentence = format!(
        "{name} took that row again and again, and never finished it. When the test deleted the row, {name} went on."
    );
    Some((
        Pattern::BlockedQueue,
        Candidate { cause: Cause::with_steps(sentence, steps.clone()), test: CauseTest::None },
    ))
}

/// Explains a deadlock that involves a Redis lock, which neither Redis nor PostgreSQL can detect.
pub(super) fn deadlock(history: &History) -> Option<(Pattern, Candidate)> {
    let cycle = first_cycle(history.steps)?;
    let clause = |(index, wait): (usize, &Wait)| {
        let held = &cycle[(index + cycle.len() - 1) % cycle.len()];
        format!("{} held {} and waited for {}", history.name(wait.step), held.lock(), wait.lock())
    };
    let sentence = format!("{}.", cycle.iter().enumerate().map(clause).collect::<Vec<_>>().join(", while "));
    let steps = cycle.iter().flat_map(|wait| wait.taken().into_iter().chain([wait.step])).collect();
    let last = cycle.iter().max_by_key(|wait| wait.taken())?;
    let test = CauseTest::Delay { step: last.taken()?, until: last.step };
    Some((
        Pattern::LockOrder,
        Candidate { cause: Cause::with_steps(sentence, steps).with_kind(CauseKind::Deadlock), test },
    ))
}
