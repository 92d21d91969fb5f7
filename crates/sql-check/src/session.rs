//! Where one session is in its program: variables, branches, attempts, and what it has committed.

use std::collections::HashMap;

use super::conflicts::Footprint;
use super::database::{Answer, SqlError};
use super::failure::Place;
use super::syntax::budget::Budget;
use super::syntax::program::{
    Assignment, CLIENT_ID, ERROR, ERROR_CODE, Operation, Program, ROW_COUNT, SQLSTATE,
};
use super::syntax::statement::{Kind, Statement};
use super::value::Value;
use super::{ScriptError, StepError};

/// What a session does when it is next chosen.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Next<'a> {
    Statement(&'a Statement),
    /// The commit of this write, which was outside a transaction.
    Commit(&'a Statement),
    /// The rollback of a `\retry`, or at the end of a spec's session.
    Rollback(Place),
    /// It has ended.
    Nothing,
}

/// A part of a program that serial orders keep together: a transaction, with any that use what it read.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) struct Unit {
    pub session: usize,
    /// Its first operation.
    pub start: usize,
    /// If it was aborted midway: how many of its transactions count.
    pub transactions: Option<usize>,
}

/// What is known of the unit that is running.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Tally {
    pub start: usize,
    /// Transactions that have ended.
    pub ended: usize,
    /// The number of the last transaction that committed a change.
    last_change: usize,
    has_uncommitted_change: bool,
    may_write: bool,
    has_aborted: bool,
}

pub(crate) struct Session<'a> {
    pub index: usize,
    pub program: &'a Program,
    /// The operation of the next or running step.
    pub counter: usize,
    pub attempt: u32,
    pub next: Next<'a>,
    /// The index of its step in flight.
    pub running: Option<usize>,
    pub has_started: bool,
    /// Its last statement was a write that we put into a transaction.
    pub is_wrapped: bool,
    /// Where its open transaction began.
    pub opened: Option<Place>,
    /// What its open transaction has touched.
    pub held: Footprint,
    pub tally: Tally,
    /// Its open transaction began when the last one ended, and has run nothing yet.
    pub is_chained: bool,
    /// On PostgreSQL: an error has aborted its open transaction, so that COMMIT rolls back.
    pub is_aborted: bool,
    /// The `\gset` of its last write failed. The write commits, and then the session ends.
    pub ends_after_commit: bool,
    /// On MySQL: it has run LOCK TABLES, and a BEGIN would release those locks.
    pub has_table_locks: bool,
    /// What MySQL's `ROW_COUNT()` returns after its last statement.
    pub affected_rows: i64,
    /// One of its transactions has committed a change.
    pub has_committed_change: bool,
    /// The first operation of each unit that has run to its end.
    unit_starts: Vec<usize>,
    variables: HashMap<String, Value>,
    budget: Budget,
    row_count: u64,
    /// The SQLSTATE and the database's own code, if its last statement failed.
    error: Option<(String, String)>,
}

impl<'a> Session<'a> {
    pub(crate) fn new(index: usize, program: &'a Program) -> Self {
        Self {
            index,
            program,
            counter: 0,
            attempt: 1,
            next: Next::Nothing,
            running: None,
            has_started: false,
            is_wrapped: false,
            opened: None,
            held: Footprint::default(),
            tally: Tally::default(),
            variables: HashMap::new(),
            budget: Budget::default(),
            is_chained: false,
            is_aborted: false,
            ends_after_commit: false,
            has_table_locks: false,
            affected_rows: 0,
            has_committed_change: false,
            unit_starts: Vec::new(),
            row_count: 0,
            error: None,
        }
    }

    pub(crate) fn has_ended(&self) -> bool {
        self.running.is_none() && matches!(self.next, Next::Nothing)
    }

    pub(crate) fn can_move(&self) -> bool {
        self.running.is_none() && !self.has_ended()
    }

    pub(crate) fn variable(&self, name: &str) -> Option<Value> {
        match name {
            CLIENT_ID => Some(Value::Number(self.index.to_string())),
            ROW_COUNT => Some(Value::Number(self.row_count.to_string())),
            _ if let Some(value) = self.variables.get(name) => Some(value.clone()),
            ERROR => Some(Value::Bool(self.error.is_some())),
            SQLSTATE => Some(Value::Text(self.error.as_ref().map_or("00000", |(state, _)| state).into())),
            ERROR_CODE => {
                Some(self.error.as_ref().map_or(Value::Null, |(_, code)| Value::Text(code.clone())))
            }
            _ => None,
        }
    }

    /// Takes in an error that the next line tests for.
    pub(crate) fn catch(&mut self, error: &SqlError) {
        (self.row_count, self.affected_rows) = (0, -1);
        self.error = Some((sqlstate(error).to_owned(), error.code.clone()));
    }

    /// Makes serial orders include the running unit, whatever its statements are.
    pub(crate) fn count_as_write(&mut self) {
        (self.tally.may_write, self.tally.has_uncommitted_change) = (true, true);
    }

    /// Takes in a statement's result. As in psql, `\gset` fails on more than one row.
    pub(crate) fn store(&mut self, statement: &Statement, answer: &Answer) -> Result<(), StepError> {
        let has_result = !answer.columns.is_empty() || statement.kind == Kind::Read && !statement.has("into");
        (self.error, self.affected_rows) =
            (None, if has_result { -1 } else { answer.row_count.cast_signed() });
        self.is_aborted &= !statement.starts_with(&["rollback"]);
        self.has_table_locks = statement.starts_with(&["lock"])
            || self.has_table_locks && statement.kind != Kind::Begin && !statement.starts_with(&["unlock"]);
        let counts = matches!(statement.kind, Kind::Read | Kind::Write | Kind::Other);
        self.row_count = if counts { answer.row_count } else { 0 };
        self.tally.may_write |= !matches!(statement.kind, Kind::Read | Kind::Begin | Kind::Commit);
        self.tally.has_uncommitted_change |= statement.kind == Kind::Other
            || statement.kind == Kind::Write && (answer.row_count > 0 || statement.starts_with(&["with"]));
        let Some(prefix) = &statement.gset else { return Ok(()) };
        if answer.rows.len() > 1 {
            let message =
                format!("\\gset needs at most one row, but the query returned {}", answer.rows.len());
            return Err(StepError { code: "gset".into(), message });
        }
        for (index, column) in answer.columns.iter().enumerate() {
            let value = answer.rows.first().and_then(|row| row.get(index)).cloned();
            self.variables.insert(format!("{prefix}{}", column.to_lowercase()), value.unwrap_or(Value::Null));
        }
        Ok(())
    }

    pub(crate) fn end_transaction(&mut self, has_committed: bool) {
        (self.opened, self.held, self.is_aborted) = (None, Footprint::default(), false);
        self.tally.ended += 1;
        self.tally.has_aborted |= !has_committed;
        if std::mem::take(&mut self.tally.has_uncommitted_change) && has_committed {
            (self.tally.last_change, self.has_committed_change) = (self.tally.ended, true);
        }
    }

    /// Ends the running unit, and returns it if serial orders must include it. With `reads_may_write` a query counts too.
    pub(crate) fn end_unit(&mut self, is_cut_short: bool, reads_may_write: bool) -> Option<Unit> {
        let tally = std::mem::replace(&mut self.tally, Tally { start: self.counter, ..Tally::default() });
        if tally.ended > 0 && !is_cut_short {
            self.unit_starts.push(tally.start);
        }
        let transactions = (is_cut_short || tally.has_aborted).then_some(tally.last_change);
        let counts = tally.ended > 0 && transactions != Some(0) && (tally.may_write || reads_may_write);
        counts.then_some(Unit { session: self.index, start: tally.start, transactions })
    }

    /// The line at which its second unit starts, if it has run several.
    pub(crate) fn second_unit_line(&self) -> Option<usize> {
        self.program.operations[*self.unit_starts.get(1)?..].iter().find_map(|operation| match operation {
            Operation::Statement(statement) => Some(statement.place.line),
            _ => None,
        })
    }

    /// Whether the session is between two units.
    pub(crate) fn is_at_boundary(&self) -> bool {
        (self.opened.is_none() || self.is_chained)
            && !self.program.is_tied.get(self.counter).is_some_and(|is_tied| *is_tied)
    }

    /// Goes to `counter` with no variables but the constants.
    pub(crate) fn jump(&mut self, counter: usize) -> Result<(), ScriptError> {
        (self.counter, self.row_count, self.error) = (counter, 0, None);
        self.tally = Tally { start: counter, ..Tally::default() };
        self.variables.clear();
        self.budget = Budget::default();
        let program = self.program;
        program.operations.iter().take(counter).try_for_each(|operation| match operation {
            Operation::Set { assignment, is_constant: true } => self.assign(assignment),
            _ => Ok(()),
        })
    }

    fn assign(&mut self, assignment: &Assignment) -> Result<(), ScriptError> {
        let mut budget = self.budget;
        let value = assignment.value.value(&|name| self.variable(name), &mut budget)?;
        self.budget = budget;
        self.variables.insert(assignment.name.clone(), value);
        Ok(())
    }

    /// Evaluates the operation at the counter if it is a branch or a `\set`, and tells whether it was one.
    pub(crate) fn branch(&mut self) -> Result<bool, ScriptError> {
        self.counter = match self.program.operations.get(self.counter) {
            Some(Operation::If { condition, otherwise }) => {
                let mut budget = self.budget;
                let is_true = condition.is_true(&|name| self.variable(name), &mut budget)?;
                self.budget = budget;
                if is_true { self.counter + 1 } else { *otherwise }
            }
            Some(Operation::Jump(target)) => *target,
            Some(Operation::Set { assignment, .. }) => {
                self.assign(assignment)?;
                self.counter + 1
            }
            _ => return Ok(false),
        };
        Ok(true)
    }
}

/// An error's SQLSTATE. SQLite has none, so its errors get those of PostgreSQL.
fn sqlstate(error: &SqlError) -> &str {
    const CONSTRAINTS: [(&str, &str); 4] =
        [("UNIQUE", "23505"), ("FOREIGN KEY", "23503"), ("NOT NULL", "23502"), ("CHECK", "23514")];
    match error.code.as_str() {
        "SQLITE_BUSY" => "40001",
        "SQLITE_CONSTRAINT" => CONSTRAINTS
            .iter()
            .find(|(start, _)| error.message.starts_with(start))
            .map_or("23000", |(_, state)| state),
        code if code.starts_with("SQLITE") => "HY000",
        _ => &error.state,
    }
}
