//! Defines the interface of a database: the statements that an actor can run, and their results.
//!
//! Statements are data, so that the journal shows what ran and the contract tests can run the same statements on every
//! adapter. Only the adapters know SQL, a dialect or a driver's errors.

pub(crate) mod cable;
mod comma_list;
mod common_statements;
mod counter_sql;
mod layout;
mod locking;
mod observers;
pub mod postgres;
mod record_sql;
mod record_writes;
mod slot;
pub mod sqlite;
pub(crate) mod table;

use std::collections::BTreeMap;

use futures::future::BoxFuture;
use model::journal::event::{Counter, CounterRow, Effect, Record, Refusal, RowRef, Sale, Sql, Text};
use smol_str::format_smolstr;

pub use layout::{Contents, Layout};
pub use locking::{LockNeed, Locking};
pub use model::spec::counters::{self, Counters};
pub(crate) use observers::{Listener, LockWait, LockWatch};
pub use slot::{ChangeCapture, SlotOp};
pub use table::{Claim, Column, Mark, OnExisting, Put, RecordFilter, Table};

/// A statement that an actor runs on the database.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Statement {
    /// Open a transaction.
    Begin {
        /// The isolation level.
        isolation: Isolation,
    },
    /// Commit the open transaction.
    Commit,
    /// Roll the open transaction back.
    Rollback,
    /// Read a counter row.
    Read {
        /// The row to read.
        row: RowRef,
        /// Whether the row is locked against other writers until the transaction ends, and what happens if another
        /// transaction has locked it.
        locking: Locking,
    },
    /// Read a product's first unsold unit, where each unit is a row.
    Find {
        /// The product.
        product: RowRef,
        /// Only units whose key comes after this one.
        after: Option<Text>,
        /// How to treat units that another transaction has locked.
        locking: Locking,
    },
    /// Take an advisory lock until the transaction ends.
    TakeLock {
        /// The lock's name.
        name: Text,
    },
    /// Notify the listeners when the transaction commits.
    Notify,
    /// Set a counter row to a value computed before, and record the sale in the same transaction.
    Write {
        /// The row to write.
        row: RowRef,
        /// The new amount.
        amount: i64,
        /// The write's condition.
        guard: Guard,
        /// The sale to record.
        sale: Sale,
    },
    /// Raise a counter row's fence to a token and read the row, unless its fence is as high or higher already.
    RaiseFence {
        /// The row to fence.
        row: RowRef,
        /// The fencing token.
        token: i64,
        /// Whether a fence that equals the token also passes.
        or_equal: bool,
    },
    /// Subtract units from a counter row in the statement, and record the sale in the same transaction.
    Take {
        /// The row to subtract from.
        row: RowRef,
        /// Write only if that many are left.
        guarded: bool,
        /// The sale to record; its quantity is subtracted.
        sale: Sale,
    },
    /// Read counter rows in one statement, by a condition on their amount.
    Select {
        /// The table to read.
        table: &'static str,
        /// Only amounts that are a multiple of this.
        multiple_of: Option<i64>,
    },
    /// Insert a counter row.
    Insert {
        /// The row to insert.
        row: RowRef,
        /// Its amount.
        amount: i64,
        /// The operation that the row records as its last writer.
        operation: Text,
    },
    /// Read a record, without locking it.
    Look {
        /// The row to read.
        row: RowRef,
    },
    /// Write a record.
    Put(Put),
    /// Delete the records of a table whose column is below a limit.
    Prune {
        /// The table to prune.
        table: &'static str,
        /// The column to compare.
        column: &'static str,
        /// The limit.
        before: i64,
    },
    /// Delete a record.
    Remove {
        /// The row to delete.
        row: RowRef,
    },
    /// Read a table's pending records, in the table's own order.
    Waiting {
        /// The table to read.
        table: &'static Table,
        /// The filter that selects the pending records.
        which: RecordFilter,
        /// The most records to return.
        limit: u64,
        /// How to treat records that another transaction has locked.
        locking: Locking,
    },
    /// Read the records whose transaction is older than every running one, by transaction ID and then by number.
    BelowXmin {
        /// The table to read. It is numbered, and has a [`Column::TransactionId`].
        table: &'static Table,
        /// Only records that come after the one with this key.
        after: Option<Text>,
        /// The most records to return.
        limit: u64,
    },
    /// Claim pending records and read them, in one statement.
    Claim {
        /// The table to claim from.
        table: &'static Table,
        /// The filter that selects the pending records.
        which: RecordFilter,
        /// The most records to claim.
        limit: u64,
        /// The claim's owner and lease.
        claim: Claim,
    },
    /// Set the state of several records.
    Mark(Mark),
    /// Use the run's replication slot.
    Slot(SlotOp),
    /// Run SQL that the caller wrote for every database.
    Custom(Custom),
}

/// A statement in SQL. Its result has the returned rows as records, with all their columns and without a key.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Custom {
    /// The statement.
    pub sql: Sql,
    /// The row that it writes or locks, if any.
    pub locks: Option<RowRef>,
    /// A read whose rows are returned if the statement returns none. The effect is then `Unchanged`.
    pub otherwise: Option<Sql>,
}

impl Custom {
    /// Builds the result from the SQL that ran and the last statement's rows.
    fn answer(sql: Vec<Sql>, rows: Vec<model::journal::event::Fields>) -> StatementResult {
        let effect = if sql.len() > 1 || rows.is_empty() { Effect::Unchanged } else { Effect::Updated };
        let records = rows
            .into_iter()
            .map(|fields| Record { row: RowRef { table: Text::default(), key: Text::default() }, fields });
        StatementResult {
            sql,
            effect: Some(effect),
            records: records.collect(),
            ..StatementResult::default()
        }
    }
}

impl Statement {
    /// Returns the statement's subject, such as `stock sku-001`, or `None` if it has no single one.
    pub fn subject(&self) -> Option<Text> {
        match self {
            Self::Read { row, .. }
            | Self::Write { row, .. }
            | Self::RaiseFence { row, .. }
            | Self::Take { row, .. }
            | Self::Look { row } => Some(format_smolstr!("{row}")),
            Self::Find { product, .. } => Some(format_smolstr!("{product}")),
            Self::TakeLock { name } => Some(name.clone()),
            Self::Waiting { table, .. } | Self::BelowXmin { table, .. } => Some(table.name.into()),
            Self::Put(put) => Some(format_smolstr!("{}", put.row)),
            _ => None,
        }
    }
}

/// The condition of a write. If it does not hold, nothing is written.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Guard {
    /// No condition: the write replaces whatever is there.
    Nothing,
    /// The row still has this version.
    Version(i64),
    /// The row's fence is at most this token; the write raises it to the token.
    FenceUpTo(i64),
    /// The row's fence is this token.
    FenceAt(i64),
}

impl Guard {
    /// Returns the value that the statement binds for the condition.
    pub(crate) fn number(self) -> Option<i64> {
        match self {
            Self::Nothing => None,
            Self::Version(number) | Self::FenceUpTo(number) | Self::FenceAt(number) => Some(number),
        }
    }

    /// Returns the condition as SQL that follows another condition. Its value is bound to parameter number `parameter`.
    pub(crate) fn condition(self, parameter: usize) -> String {
        match self {
            Self::Nothing => String::new(),
            Self::Version(_) => format!(" and version = ${parameter}"),
            Self::FenceUpTo(_) => format!(" and fence <= ${parameter}"),
            Self::FenceAt(_) => format!(" and fence = ${parameter}"),
        }
    }

    /// Returns the extra assignment as SQL that follows another assignment.
    pub(crate) fn assignment(self, parameter: usize) -> String {
        match self {
            Self::FenceUpTo(_) => format!(", fence = ${parameter}"),
            _ => String::new(),
        }
    }
}

/// The isolation level of a transaction. If a database lacks a level, the journal names its nearest one, or the
/// strategy is not offered on that database.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Isolation {
    /// The database's default level.
    Standard,
    /// The weakest level of the SQL standard.
    ReadUncommitted,
    /// One snapshot for the whole transaction.
    RepeatableRead,
    /// As if the transactions ran one after the other.
    Serializable,
    /// Takes the write lock at `BEGIN` on a database without row locks; otherwise the default level.
    ToWrite,
}

/// The result of a statement.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct StatementResult {
    /// The SQL that really ran, in order.
    pub sql: Vec<Sql>,
    /// The row as read, as written, or, after a conditional write that wrote nothing, as it was found.
    pub row: Option<Counter>,
    /// For [`Statement::Select`]: the rows.
    pub rows: Vec<CounterRow>,
    /// For [`Statement::Find`]: the row that was found.
    pub found: Option<RowRef>,
    /// For writes: the operation whose write was replaced; `None` when nothing was written.
    pub overwrote: Option<Text>,
    /// For [`Statement::Put`] and [`Statement::Remove`]: the effect on the record.
    pub effect: Option<Effect>,
    /// The records as the database returned them.
    pub records: Vec<Record>,
    /// Details that may differ between two runs of one spec.
    pub raw: BTreeMap<String, String>,
}

impl StatementResult {
    /// Builds the result of [`Statement::Find`].
    fn of_find(sql: Vec<Sql>, found: Option<(RowRef, Counter)>) -> Self {
        let (found, row) = found.unzip();
        Self { sql, found, row, ..Self::default() }
    }
}

/// An error of a backend: a database, a broker, a lock service or the provider.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum BackendError {
    /// The database refused the statement, to avoid a wrong result.
    #[error("refused with {code}: {message}")]
    Refused {
        /// The kind of refusal.
        refusal: Refusal,
        /// The database's error code.
        code: String,
        /// The database's error message.
        message: String,
        /// Whether repeating the statement once the lock is free is the same as having waited.
        may_wait: bool,
        /// The SQL that had run by then.
        sql: Vec<Sql>,
    },
    /// The connection was lost before the response, so the outcome is unknown.
    #[error("the connection was lost: {0}")]
    Lost(String),
    /// The database's disk is full, or refuses a write for another reason.
    #[error("{0}")]
    NoRoom(String),
    /// An internal error.
    #[error("{0}")]
    Broken(String),
}

impl BackendError {
    /// Returns the message without the error's prefix.
    pub fn into_sentence(self) -> String {
        match self {
            Self::Lost(sentence) | Self::NoRoom(sentence) | Self::Broken(sentence) => sentence,
            other => other.to_string(),
        }
    }
}

/// One actor's own connection.
pub trait Session: Send {
    /// Runs a statement to completion.
    fn run<'a>(
        &'a mut self,
        statement: &'a Statement,
    ) -> BoxFuture<'a, Result<StatementResult, BackendError>>;
    /// Returns the lock that a statement needs, if any.
    fn need(&self, statement: &Statement) -> Option<LockNeed>;
    /// Whether a transaction is open.
    fn in_transaction(&self) -> bool;
    /// Returns the database's own name for how it begins a transaction at this level.
    fn begin_mode(&self, isolation: Isolation) -> &'static str;
    /// Drops the connection abruptly, as a crashing process does. An open transaction is not committed.
    fn break_off(self: Box<Self>) -> BoxFuture<'static, ()>;
}

impl BackendError {
    /// Adds a statement that ran because of the error, such as `ROLLBACK`.
    fn and_ran(mut self, ended_by: Sql) -> Self {
        if let Self::Refused { sql, .. } = &mut self {
            sql.push(ended_by);
        }
        self
    }
}

/// One run's own database.
pub trait RunDatabase: Send + Sync {
    /// Returns the database's name and version, such as `SQLite 3.51.3`.
    fn version(&self) -> String;
    /// Returns sentences about this database that a reader of the run must know.
    fn remarks(&self) -> Vec<String>;
    /// Creates the tables and rows. Returns the SQL that ran, except the SQL that creates a replication slot.
    fn set_up<'a>(&'a self, layout: &'a Layout) -> BoxFuture<'a, Result<Vec<Sql>, BackendError>>;
    /// Opens a connection for an actor. Actors must be numbered from 0 and opened in order. An actor whose connection
    /// broke gets a new one as soon as the database has noticed.
    fn session<'a>(
        &'a self,
        number: usize,
        actor: &'a str,
    ) -> BoxFuture<'a, Result<Box<dyn Session>, BackendError>>;
    /// Starts listening for notifications.
    fn listener(&self) -> BoxFuture<'_, Result<Box<dyn Listener>, BackendError>>;
    /// Returns an observer of lock waits, or `None` if no statement waits inside the database.
    fn watch(&self) -> BoxFuture<'_, Result<Option<Box<dyn LockWatch>>, BackendError>>;
    /// Reads all tables.
    fn contents<'a>(&'a self, layout: &'a Layout) -> BoxFuture<'a, Result<Contents, BackendError>>;
    /// Returns the actors' link to the database, or `None` if the database is embedded or no outage is possible.
    fn cable(&self) -> Option<std::sync::Arc<dyn cable::DatabaseLink>> {
        None
    }
    /// Restarts the timeout of every statement that waits for a lock, if the database has such a timeout.
    fn restart_lock_timeouts(&self) {}
    /// Whether the database learns at once that a client's machine is gone. One that is reached over a network only
    /// stops hearing from the client, and keeps its locks until a timeout.
    fn notices_deaths(&self) -> bool {
        true
    }
    /// Replaces its own connection if the database was restarted.
    fn revive(&self) -> BoxFuture<'_, Result<(), BackendError>> {
        Box::pin(async { Ok(()) })
    }
    /// Returns when the server has stopped answering without closing its connections. An embedded engine never does.
    fn until_frozen(&self) -> BoxFuture<'_, BackendError> {
        Box::pin(std::future::pending())
    }
    /// Drops everything that belongs to the run.
    fn tear_down(&self) -> BoxFuture<'_, Result<(), BackendError>>;
}
