//! Follows a connection's transaction from its statements and the server's status.

use sql_check::external::Role;
use text::clip_to;

use super::replies::{Outcome, Status};
use super::unit::{Kind, Unit};
use crate::step::TransactionEnd;
use crate::step::ids::TransactionId;

/// The longest text of BEGIN and SET TRANSACTION that a transcript shows.
const BEGIN_CHARACTERS_MAX: usize = 200;

#[derive(Default)]
pub(super) struct Transaction {
    /// The transaction's id within the test, assigned at its first scheduled statement.
    pub number: Option<TransactionId>,
    /// Whether this is a transaction block opened by BEGIN, rather than an implicit transaction.
    pub is_in_block: bool,
    pub has_steps: bool,
    /// Whether the transaction has run anything besides BEGIN and SET TRANSACTION.
    pub has_statements: bool,
    /// Whether the isolation level is REPEATABLE READ or SERIALIZABLE.
    pub has_snapshot: bool,
    /// Whether the transaction may hold locks or uncommitted writes.
    pub locks: bool,
    /// Whether our triggers have reported row changes in this transaction.
    pub has_changes: bool,
    pub has_failed: bool,
    /// The text of BEGIN, kept so that the transcript can show it before the first scheduled statement.
    pub unshown_begin: String,
}

/// How a transaction ended, and whether it had changed rows.
pub(super) struct Ended {
    pub end: TransactionEnd,
    pub has_changes: bool,
}

impl Transaction {
    /// Updates the state after a completed unit of work. Returns how the transaction ended, if it did.
    pub(super) fn record(&mut self, unit: &Unit, outcome: &Outcome) -> Option<Ended> {
        let has_failed = outcome.error.is_some();
        let mut ended = None;
        self.has_steps |= unit.is_step;
        self.has_changes |= !outcome.changes.is_empty();
        if unit.is_step && unit.executes {
            self.unshown_begin.clear();
        }
        for facts in unit.statements().iter().filter(|_| unit.executes) {
            self.has_snapshot |= facts.asks_for_snapshot;
            self.locks |= facts.locks && unit.substitute.is_none();
            self.has_statements |= !facts.is_for_transaction;
            if facts.is_for_transaction && !self.has_steps {
                let begin = format!("{}{}; ", self.unshown_begin, facts.sql);
                self.unshown_begin = clip_to(&begin, BEGIN_CHARACTERS_MAX);
            }
            // If a multi-statement query failed, this statement may never have run.
            let has_run = !has_failed || unit.statements().len() == 1;
            match facts.role {
                Role::Begin if !has_failed => self.is_in_block = true,
                Role::RollbackTo if !has_failed => self.has_failed = false,
                Role::Commit if has_run => ended = Some(self.end(!has_failed)),
                Role::Rollback if has_run => ended = Some(self.end(false)),
                _ => {}
            }
        }
        self.has_failed |= has_failed;
        match outcome.status {
            Some(Status::Idle) => {
                let implicit = self.end(unit.kind != Kind::Rollback);
                ended = ended.or(Some(implicit));
            }
            Some(status) => {
                self.is_in_block = true;
                self.has_failed = status == Status::Failed;
            }
            None => {}
        }
        ended
    }

    fn end(&mut self, asks_to_commit: bool) -> Ended {
        let ended = std::mem::take(self);
        let commits = asks_to_commit && !ended.has_failed;
        let end = if commits { TransactionEnd::Committed } else { TransactionEnd::RolledBack };
        Ended { end, has_changes: ended.has_changes }
    }
}
