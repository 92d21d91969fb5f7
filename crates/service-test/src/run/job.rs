//! Tracks the steps of one worker job, to distinguish real work from an empty poll. No I/O.

use std::collections::BTreeSet;

use sql_check::external::Role;

use crate::step::ids::{ProcessId, RoundId};
use crate::step::{Statement, TransactionEnd, hash};
use crate::transport::{Effect, Operation, OperationKind};
use crate::world::background::{Background, Round};

/// The longest cell with a digit that is taken for a count or an amount, and not for a time, an id or a token.
const SMALL_NUMBER_CHARACTERS_MAX: usize = 4;

/// When to let a worker poll again after it did nothing with the poll's result.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Retry {
    /// Never rerun the poll while its result is the same, because the worker looked at nothing else.
    Never,
    /// Rerun the poll after a commit or a time jump, which may change other rows that the job read.
    AfterChange,
    /// Rerun the poll after a commit, a time jump, or any step of another actor that may release a lock.
    AfterRelease,
}

/// A job that ended without any effect. `answer` is the hash of the poll result that started it.
pub(super) struct Fruitless {
    pub answer: u64,
    pub retry: Retry,
    pub failure: Option<String>,
    /// The keys of the job's operations. `None` if the SQL of one is wrong, so that no try can succeed.
    pub keys: Option<BTreeSet<u64>>,
    pub results: u64,
}

#[derive(Default)]
pub(super) struct Job {
    round: Option<RoundId>,
    /// A hash of the poll result, message or notification that started the job.
    cause: u64,
    has_effect: bool,
    has_commit: bool,
    /// Whether the job has changed any rows besides its heartbeat.
    has_changes: bool,
    /// Whether the job has sent operations that an empty poll does not send.
    has_done_more: bool,
    was_interrupted: bool,
    /// The job began while another of the same worker was under way.
    is_second: bool,
    failure: Option<String>,
    has_coding_error: bool,
    keys: BTreeSet<u64>,
    /// A hash of the statements' results, without the values that change from run to run.
    results: u64,
}

impl Job {
    pub(super) fn new(round: Option<RoundId>, cause: u64, is_second: bool) -> Self {
        Self { round, cause, is_second, was_interrupted: is_second, ..Self::default() }
    }

    /// The polling loop that started the job, or `None` if a message or notification did.
    pub(super) fn round(&self) -> Option<RoundId> {
        self.round
    }

    pub(super) fn cause(&self) -> u64 {
        self.cause
    }

    pub(crate) fn has_effect(&self) -> bool {
        self.has_effect
    }

    pub(crate) fn has_commit(&self) -> bool {
        self.has_commit
    }

    pub(crate) fn note_interruption(&mut self) {
        self.was_interrupted = true;
    }

    /// Whether the worker may poll for a second job while this one runs. `round` is its polling loop.
    pub(crate) fn allows_second(&self, round: &Round) -> bool {
        !self.is_second && (round.overlaps || self.has_commit || self.has_done_more)
    }

    pub(crate) fn seems_idle(&self, round: &Round) -> bool {
        !self.has_effect && !self.has_done_more && !round.is_periodic && round.heartbeats.is_empty()
    }

    /// Records a completed step of the job. Returns whether it had an effect other than a heartbeat.
    pub(crate) fn note_step(
        &mut self,
        round: Option<&Round>,
        operation: Operation,
        statement: Option<&Statement>,
        mut has_effect: bool,
    ) -> bool {
        let is_usual = round.is_some_and(|round| round.replies.iter().any(|(key, _)| *key == operation.key));
        let is_end = statement.is_some_and(|statement| statement.role == Role::Commit)
            || operation.effect == Effect::Releases
            || operation.kind == OperationKind::Notification;
        self.has_done_more |= !is_usual && !is_end;
        self.keys.insert(operation.key);
        if let Some(statement) = statement {
            self.results = hash((self.results, statement.row_count, steady_cells(statement)));
            let heartbeats = round.map_or(&[][..], |round| &round.heartbeats);
            self.has_changes |= !heartbeats.contains(&operation.key) && !statement.changes.is_empty();
            has_effect &= self.has_changes || heartbeats.is_empty();
            self.has_commit |= has_effect;
            let is_unusual = self.has_done_more || round.is_some_and(|round| !round.rolls_back);
            if let Some(error) = &statement.error {
                self.has_coding_error |= statement.coding_error().is_some();
                self.failure.get_or_insert_with(|| error.message.clone());
            } else if statement.end == Some(TransactionEnd::RolledBack) && is_unusual {
                self.failure.get_or_insert_with(|| "it rolls its work back".into());
            }
        }
        self.has_effect |= has_effect;
        has_effect
    }

    /// Ends a job started by a notification. Records and returns whether it merely woke a polling loop.
    pub(crate) fn end_of_notification(self, background: &mut Background, process: ProcessId) -> bool {
        let only_wakes = !self.has_done_more && background.rounds_of(process).next().is_some();
        if only_wakes {
            background.learn_wake_up(self.cause);
        }
        only_wakes
    }

    /// Ends a polled job, returning `Some` if it did nothing. `has_rival` means another actor is paused.
    pub(crate) fn end_of_poll(self, round: &mut Round, has_rival: bool) -> Option<Fruitless> {
        round.has_worked |= self.has_effect;
        let retry = match (self.has_done_more || self.failure.is_some(), has_rival) {
            (false, _) => Retry::Never,
            (true, false) => Retry::AfterChange,
            (true, true) => Retry::AfterRelease,
        };
        let is_fruitless = !self.has_effect && !self.was_interrupted && !round.is_periodic;
        let keys = (!self.has_coding_error).then_some(self.keys);
        let Self { cause, failure, results, .. } = self;
        is_fruitless.then_some(Fruitless { answer: cause, retry, failure, keys, results })
    }
}

/// The cells of a statement's result that are the same in each run: nulls, words and small numbers.
fn steady_cells(statement: &Statement) -> Vec<Option<&str>> {
    let is_steady = |cell: &str| {
        cell.len() <= SMALL_NUMBER_CHARACTERS_MAX || !cell.bytes().any(|byte| byte.is_ascii_digit())
    };
    let cells = statement.rows.iter().flatten().map(Option::as_deref);
    cells.filter(|cell| cell.is_none_or(is_steady)).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    const CALL: Operation =
        Operation { number: 1, kind: OperationKind::Call, shape: 1, key: 1, effect: Effect::Durable };

    #[test]
    fn a_job_without_effect_is_tried_again_only_if_it_looked_further() {
        let retry = |looks_further: bool, has_rival: bool| {
            let (mut job, mut round) = (Job::new(Some(RoundId::FIRST), 7, false), Round::default());
            if looks_further {
                job.note_step(Some(&round), CALL, None, false);
            }
            job.end_of_poll(&mut round, has_rival).unwrap().retry
        };
        assert_eq!(retry(false, true), Retry::Never);
        assert_eq!(retry(true, false), Retry::AfterChange);
        assert_eq!(retry(true, true), Retry::AfterRelease);
    }

    #[test]
    fn a_job_with_an_effect_or_an_interruption_is_not_fruitless() {
        let (mut job, mut round) = (Job::new(Some(RoundId::FIRST), 7, false), Round::default());
        job.note_interruption();
        assert!(job.end_of_poll(&mut round, false).is_none() && !round.has_worked);
        let mut job = Job::new(Some(RoundId::FIRST), 7, false);
        job.note_step(Some(&round), CALL, None, true);
        assert!(job.end_of_poll(&mut round, false).is_none() && round.has_worked);
    }
}
