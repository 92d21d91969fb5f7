//! Tracks standbys: copies of a worker that wait for the leader's advisory lock.
//!
//! A standby is stuck in its startup, and is never scheduled. When the leader crashes, the first standby
//! takes over, and the crashed process comes back as a standby.

use std::collections::{BTreeMap, BTreeSet};

use typed_index_collections::TiVec;

use crate::step::ids::{ColumnId, ProcessId};
use crate::step::tokens::words;
use crate::step::{Statement, StepBody};
use crate::transport::Operation;

#[derive(Default)]
pub(crate) struct Standbys {
    /// Maps each standby process to the hash of the statement with which it requests the leader's lock.
    waiting: BTreeMap<ProcessId, u64>,
    /// The processes that have polled for work since they started.
    at_work: BTreeSet<ProcessId>,
    has_had_one: bool,
}

/// Whether a statement names `function` and has no FROM clause, as in `select pg_advisory_lock(1)`.
fn only_calls(statement: &Statement, function: &str) -> bool {
    let words: BTreeSet<_> = words(&statement.source).map(|word| word.to_lowercase()).collect();
    words.contains(function) && !words.contains("from")
}

/// Whether a step is a `pg_try_advisory_lock` that returned false, as when losing a leader election.
pub(crate) fn has_lost_election(step: &StepBody) -> bool {
    let StepBody::Statement(statement) = step else { return false };
    let is_false = |row: &TiVec<ColumnId, Option<String>>| matches!(&row.raw[..], [Some(cell)] if cell == "f" || cell == "false");
    statement.rows.first().is_some_and(is_false) && only_calls(statement, "pg_try_advisory_lock")
}

/// Whether a step is a blocking `pg_advisory_lock`, as a standby sends while it waits to become the leader.
pub(crate) fn awaits_election(step: &StepBody) -> bool {
    matches!(step, StepBody::Statement(statement) if only_calls(statement, "pg_advisory_lock"))
}

impl Standbys {
    pub(crate) fn contains(&self, process: ProcessId) -> bool {
        self.waiting.contains_key(&process)
    }

    pub(crate) fn has_had_one(&self) -> bool {
        self.has_had_one
    }

    /// Whether `operation` is a standby process's request for the leader's lock.
    pub(crate) fn is_election(&self, process: ProcessId, operation: Operation) -> bool {
        self.waiting.get(&process) == Some(&operation.shape)
    }

    pub(crate) fn add(&mut self, process: ProcessId, operation: Operation) {
        if !self.at_work.contains(&process) {
            self.waiting.insert(process, operation.shape);
            self.has_had_one = true;
        }
    }

    pub(crate) fn remove(&mut self, process: ProcessId) {
        self.waiting.remove(&process);
    }

    pub(crate) fn note_poll(&mut self, process: ProcessId) {
        self.remove(process);
        self.at_work.insert(process);
    }

    pub(crate) fn forget(&mut self, process: ProcessId) {
        self.remove(process);
        self.at_work.remove(&process);
    }
}
