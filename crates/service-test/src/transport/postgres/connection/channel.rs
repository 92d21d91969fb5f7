//! Implements [`Channel`] for a PostgreSQL connection, so that the scheduler can control it.

use std::rc::Rc;

use sql_check::external::Role;
use typed_index_collections::TiVec;

use super::{Connection, State};
use crate::step::{Statement, StepBody, TransactionEnd, hash};
use crate::transport::postgres::transaction::Transaction;
use crate::transport::postgres::trial::SqlProbe;
use crate::transport::postgres::unit::{Kind, Unit};
use crate::transport::postgres::wire::ClientMessage;
use crate::transport::{
    Backend, Channel, Effect, Finished, Operation, OperationKind, Probe, Recording, Stage,
};

impl Connection {
    pub(super) fn describe(&self, unit: &Unit) -> Operation {
        let shape = self.proxy.shape_here(match unit.facts() {
            Some(facts) => facts.shape,
            None => hash(implicit_text(unit)),
        });
        Operation {
            number: self.operation.map_or(1, |(last, _)| last.number + 1),
            kind: match unit.statements().iter().filter(|facts| facts.role == Role::Data).count() {
                _ if !unit.executes => OperationKind::Preparation,
                0 | 1 => OperationKind::Statement,
                _ => OperationKind::Batch,
            },
            shape,
            key: hash((shape, unit.steady_values())),
            effect: self.effect(unit),
        }
    }

    fn effect(&self, unit: &Unit) -> Effect {
        let has_role = |role: Role| unit.statements().iter().any(|facts| facts.role == role);
        let locks = unit.statements().iter().any(|facts| facts.locks);
        let is_uncommitted = unit.kind == Kind::Extended || unit.begins || self.transaction.is_in_block;
        let commits = matches!(unit.kind, Kind::Sync | Kind::Commit) || has_role(Role::Commit);
        let commits_itself = has_role(Role::Procedure) || locks && (commits || !is_uncommitted);
        if commits_itself || commits && self.transaction.has_changes {
            Effect::Durable
        } else if !has_role(Role::Data) && !has_role(Role::Ping) {
            Effect::Releases
        } else if locks {
            Effect::Tentative
        } else {
            Effect::Reads
        }
    }

    fn statement(&self, unit: &Unit) -> Statement {
        let implicit = implicit_text(unit);
        let role = match (unit.facts(), unit.kind) {
            (Some(facts), _) => facts.role,
            (None, Kind::Sync | Kind::Commit) => Role::Commit,
            (None, Kind::Close | Kind::Rollback) => Role::Rollback,
            (None, _) => Role::Data,
        };
        Statement {
            source: implicit.map_or_else(|| unit.source(), Rc::from),
            parameters: unit.parameters(),
            sql: implicit.map_or_else(|| self.transaction.unshown_begin.clone() + unit.text(), str::to_owned),
            role,
            is_implicit: implicit.is_some(),
            database: self.proxy.database,
            connection: self.link.id,
            transaction: self.transaction.number.unwrap_or_default(),
            has_snapshot: self.has_snapshot(),
            end: (unit.kind == Kind::Close).then_some(TransactionEnd::RolledBack),
            waits_for: None,
            resumed_after: None,
            is_finished: false,
            columns: TiVec::new(),
            rows: Vec::new(),
            row_count: None,
            error: None,
            changes: Vec::new(),
        }
    }

    fn sql_probe(&self) -> Option<SqlProbe> {
        let unit = self.unit().filter(|unit| unit.executes)?;
        unit.facts().filter(|facts| facts.role == Role::Data || facts.role == Role::Procedure)?;
        Some(SqlProbe {
            database: self.proxy.database,
            source: unit.source(),
            parameter_types: unit.parameter_types(),
            bind: unit.bind.clone(),
            settings: self.settings.statements.clone(),
            login: Rc::clone(&self.link.parameters),
            sent: self.operation?.1,
        })
    }

    fn take_held(&mut self) -> Option<Unit> {
        match std::mem::replace(&mut self.state, State::Free) {
            State::Held(unit) => Some(unit),
            other => {
                self.state = other;
                None
            }
        }
    }
}

/// The SQL to show for an implicit commit or rollback, such as a Sync or a disconnect.
fn implicit_text(unit: &Unit) -> Option<&'static str> {
    match unit.kind {
        Kind::Sync | Kind::Commit => Some("commit"),
        Kind::Close | Kind::Rollback => Some("rollback"),
        Kind::Query | Kind::Extended | Kind::Own => None,
    }
}

impl Channel for Connection {
    fn stage(&self) -> Stage {
        match &self.state {
            State::Free => Stage::Idle,
            State::Held(_) => Stage::Held,
            State::Running(unit) if unit.is_step => Stage::Running,
            State::Running(_) => Stage::Busy,
            State::Done(_) => Stage::Done,
            State::Closed => Stage::Closed,
        }
    }

    fn is_holding(&self) -> bool {
        matches!(self.state, State::Held(_)) || self.queue.front().is_some_and(|unit| unit.is_step)
    }

    fn operation(&self) -> Option<Operation> {
        let has_step = self.is_holding() || self.unit().is_some_and(|unit| unit.is_step);
        self.operation.filter(|_| has_step).map(|(operation, _)| operation)
    }

    fn step(&self) -> Option<StepBody> {
        let mut statement = self.statement(self.unit()?);
        statement.transaction = self.transaction.number.unwrap_or_else(|| self.proxy.new_transaction());
        Some(StepBody::Statement(Box::new(statement)))
    }

    fn start(&mut self) {
        if let Some(unit) = self.take_held() {
            self.transaction.number.get_or_insert_with(|| self.proxy.new_transaction());
            self.send(unit);
        }
    }

    fn finish(&mut self) -> Option<Finished> {
        let State::Done(unit) = &self.state else { return None };
        let mut statement = self.statement(unit);
        let State::Done(unit) = std::mem::replace(&mut self.state, State::Free) else { return None };
        let (outcome, ended) = self.complete(&unit);
        // In autocommit, the Sync after a read or an error is not scheduled, so report the end here.
        let is_over =
            !self.transaction.is_in_block && (!self.transaction.locks || self.transaction.has_failed);
        let implicit_end = match outcome.error {
            Some(_) if is_over || unit.begins => Some(TransactionEnd::RolledBack),
            None if is_over && unit.executes => Some(TransactionEnd::Committed),
            _ => None,
        };
        statement.end = ended.as_ref().map(|ended| ended.end).or(implicit_end);
        let has_effect =
            ended.is_some_and(|ended| ended.end == TransactionEnd::Committed && ended.has_changes);
        statement.is_finished = true;
        statement.columns = outcome.columns.into();
        statement.rows = outcome.rows;
        statement.row_count = outcome.row_count;
        statement.error = outcome.error;
        statement.changes = outcome.changes;
        self.advance();
        let step = StepBody::Statement(Box::new(statement));
        Some(Finished { step, answer: outcome.answer, reply: outcome.recording, has_effect })
    }

    fn dismiss(&mut self, reply: &Recording) {
        if let Some(mut unit) = self.take_held() {
            unit.replace_result(reply.clone());
            unit.is_step = false;
            self.send(unit);
        }
    }

    fn probe(&self) -> Option<Probe> {
        self.sql_probe().map(|probe| Probe::Sql(Rc::new(probe)))
    }

    /// Restarts a still empty transaction to update `now()`. Returns false if the poll must be resent.
    fn refresh(&mut self) -> bool {
        if self.sql_probe().is_some_and(|probe| probe.has_clock()) {
            return false;
        }
        // A commit would close a portal that was bound in an earlier round trip.
        let needs_portal = self.unit().is_some_and(|unit| {
            unit.kind == Kind::Extended
                && unit.frames.iter().all(|frame| frame.request() != ClientMessage::Bind)
        });
        !self.transaction.is_in_block
            || !self.transaction.has_statements && !needs_portal && self.interpose(&["commit and chain"])
    }

    fn backend(&self) -> Option<Backend> {
        let transaction = &self.transaction;
        Some(Backend {
            pid: self.link.pid,
            has_begun: transaction.is_in_block,
            is_in_transaction: transaction.has_steps,
            may_hold_locks: transaction.locks,
            has_uncommitted_writes: transaction.has_changes && !transaction.has_failed,
            has_lock_timeout: self.settings.has_lock_timeout,
            asked_database: self.link.asked_database,
        })
    }

    fn listens(&self) -> bool {
        self.settings.listens
    }

    /// Sends an empty query, because PostgreSQL delivers pending notifications before its ReadyForQuery.
    fn fetch_notifications(&mut self) {
        if self.settings.listens && !self.transaction.is_in_block {
            self.interpose(&[""]);
        }
    }

    /// A transaction that was left open is replaced by an empty one, since its locks would block the reset.
    fn end_run(&mut self) {
        if self.transaction.is_in_block
            && self.transaction.has_steps
            && self.interpose(&["rollback", "begin"])
        {
            self.transaction = Transaction::default();
        }
    }
}
