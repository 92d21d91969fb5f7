//! Defines the interface of a database: the statements that an actor can run, and their results.
//!
//! Statements are data, so that the trace shows what ran and the contract suite can ask every adapter the same
//! questions. Only the adapters below know SQL, a dialect or a driver's error.

pub mod cable;
mod comma_list;
mod counter_sql;
mod layout;
mod locking;
mod observers;
pub mod postgres;
mod record_sql;
mod record_writes;
pub mod slot;
pub mod sqlite;
pub mod table;

use std::collections::BTreeMap;

use futures::future::BoxFuture;
use lab::event::{Counter, CounterRow, Effect, Record, Refusal, RowRef, Sale, Sql, Text};
use smol_str::format_smolstr;

pub use lab::counters::{self, Counters};
pub use layout::{Contents, Layout};
pub use locking::{Locking, Need};
pub use observers::{Listener, LockWatch, Waiting};
pub use slot::{Logged, OfSlot};
pub use table::{Claim, Column, Mark, Put, Table, WhenThere, Which};

/// One thing to ask of the database.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Statement {
    /// Open a transaction.
    Begin {
        /// How well it is isolated from others.
        isolation: Isolation,
    },
    /// Commit the open transaction.
    Commit,
    /// Roll the open transaction back.
    Rollback,
    /// Read a counter row.
    Read {
        /// Which row.
        row: RowRef,
        /// Whether the row is locked against other writers until the transaction ends, and what happens if another
        /// transaction has locked it.
        locking: Locking,
    },
    /// Read the first unit of a product that is not sold, where each unit is a row of its own.
    Find {
        /// Which product.
        product: RowRef,
        /// Only units whose key comes after this one.
        after: Option<Text>,
        /// What happens to units that another transaction has locked.
        locking: Locking,
    },
    /// Take a lock by a name that the application chose, until the transaction ends.
    TakeLock {
        /// The name.
        name: Text,
    },
    /// Notify the listeners when the transaction commits.
    Notify,
    /// Set a counter row to a value computed before, and record the sale in the same transaction.
    Write {
        /// Which row.
        row: RowRef,
        /// The new amount.
        amount: i64,
        /// Under which condition.
        guard: Guard,
        /// The sale that goes with it.
        sale: Sale,
    },
    /// Raise a counter row's fence to a token and read the row, unless its fence is as high or higher already.
    RaiseFence {
        /// Which row.
        row: RowRef,
        /// The token.
        token: i64,
        /// Whether a fence that is at the token already is passed too.
        or_equal: bool,
    },
    /// Take units from a counter row inside the statement, and record the sale in the same transaction.
    Take {
        /// Which row.
        row: RowRef,
        /// Write only if that many are left.
        guarded: bool,
        /// The sale that goes with it; its quantity is taken.
        sale: Sale,
    },
    /// Read counter rows in one statement, by a condition on their amount.
    Select {
        /// Of which table.
        table: &'static str,
        /// Only amounts that are a multiple of this.
        multiple_of: Option<i64>,
    },
    /// Insert a counter row.
    Insert {
        /// Which row.
        row: RowRef,
        /// Its amount.
        amount: i64,
        /// The operation that it is stamped with.
        operation: Text,
    },
    /// Read a record, without locking it.
    Look {
        /// Which row.
        row: RowRef,
    },
    /// Write a record.
    Put(Put),
    /// Remove the records of a table whose column is below a number.
    Prune {
        /// Which table.
        table: &'static str,
        /// Which column.
        column: &'static str,
        /// Below this.
        before: i64,
    },
    /// Remove a record.
    Remove {
        /// Which row.
        row: RowRef,
    },
    /// Read the records that wait in a table, in the table's own order.
    Waiting {
        /// Which table.
        table: &'static Table,
        /// Which of its records wait.
        which: Which,
        /// At most so many.
        limit: u64,
        /// What happens to records that another transaction has locked.
        locking: Locking,
    },
    /// Read the records whose transaction is older than every running one, by transaction ID and then by number.
    BelowXmin {
        /// Which table. It is numbered, and has a [`Column::TransactionId`].
        table: &'static Table,
        /// Only records that come after the one with this key.
        after: Option<Text>,
        /// At most so many.
        limit: u64,
    },
    /// Mark records that wait as taken, and read them, in one statement.
    Claim {
        /// Which table.
        table: &'static Table,
        /// Which of its records wait.
        which: Which,
        /// At most so many.
        limit: u64,
        /// The mark.
        claim: Claim,
    },
    /// Mark several records.
    Mark(Mark),
    /// Ask something of the run's replication slot.
    Slot(OfSlot),
    /// Run SQL that the caller wrote for every database.
    Custom(Custom),
}

/// A statement in SQL. Its answer has the returned rows as records, with all their columns and without a key.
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
    /// The answer, from what ran and the last statement's rows.
    fn answer(sql: Vec<Sql>, rows: Vec<lab::event::Fields>) -> Answer {
        let effect = if sql.len() > 1 || rows.is_empty() { Effect::Unchanged } else { Effect::Updated };
        let records = rows
            .into_iter()
            .map(|fields| Record { row: RowRef { table: Text::default(), key: Text::default() }, fields });
        Answer { sql, effect: Some(effect), records: records.collect(), ..Answer::default() }
    }
}

impl Statement {
    /// What the statement is about, in words: `stock sku-001`. `None` for those about a whole transaction.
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

/// The condition of a write. Where it is not met, nothing is written.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Guard {
    /// None: the write replaces whatever is there.
    Nothing,
    /// The row still has this version.
    Version(i64),
    /// The row's fence is at most this token; the write raises it to the token.
    FenceUpTo(i64),
    /// The row's fence is this token.
    FenceAt(i64),
}

impl Guard {
    /// The number that the statement is sent with.
    pub(crate) fn number(self) -> Option<i64> {
        match self {
            Self::Nothing => None,
            Self::Version(number) | Self::FenceUpTo(number) | Self::FenceAt(number) => Some(number),
        }
    }

    /// The condition in SQL, to follow another; the number is bound at this place.
    pub(crate) fn condition(self, place: usize) -> String {
        match self {
            Self::Nothing => String::new(),
            Self::Version(_) => format!(" and version = ${place}"),
            Self::FenceUpTo(_) => format!(" and fence <= ${place}"),
            Self::FenceAt(_) => format!(" and fence = ${place}"),
        }
    }

    /// What else is set, to follow another assignment.
    pub(crate) fn assignment(self, place: usize) -> String {
        match self {
            Self::FenceUpTo(_) => format!(", fence = ${place}"),
            _ => String::new(),
        }
    }
}

/// How a transaction is opened. Where an engine has no such level, its nearest one is named in the trace, or the
/// strategy is not on this engine.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Isolation {
    /// As the engine does when nothing is said.
    Standard,
    /// The weakest level of the standard.
    ReadUncommitted,
    /// One snapshot for the whole transaction.
    RepeatableRead,
    /// As if the transactions ran one after the other.
    Serializable,
    /// The engine's way to be the only writer from the start, where it has no row locks; else as standard.
    ToWrite,
}

/// What a statement gave back.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Answer {
    /// The SQL that really ran, in order.
    pub sql: Vec<Sql>,
    /// The row as read, as written, or, after a conditional write that wrote nothing, as it was found.
    pub row: Option<Counter>,
    /// For [`Statement::Select`]: the rows.
    pub rows: Vec<CounterRow>,
    /// For [`Statement::Find`]: which row that is.
    pub found: Option<RowRef>,
    /// For writes: the operation whose write was replaced; `None` when nothing was written.
    pub overwrote: Option<Text>,
    /// For [`Statement::Put`] and [`Statement::Remove`]: what became of the record.
    pub effect: Option<Effect>,
    /// The records as the engine returned them.
    pub records: Vec<Record>,
    /// What two runs need not share.
    pub raw: BTreeMap<String, String>,
}

impl Answer {
    /// The answer to [`Statement::Find`].
    fn of_find(sql: Vec<Sql>, found: Option<(RowRef, Counter)>) -> Self {
        let (found, row) = found.unzip();
        Self { sql, found, row, ..Self::default() }
    }
}

/// Why a statement gave nothing back.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum PortError {
    /// The engine said no instead of doing wrong.
    #[error("refused with {code}: {message}")]
    Refused {
        /// Why.
        refusal: Refusal,
        /// The engine's code.
        code: String,
        /// The engine's words.
        message: String,
        /// Whether asking again, unchanged, once the lock is free is the same as having waited.
        may_wait: bool,
        /// What had run by then.
        sql: Vec<Sql>,
    },
    /// The connection was lost before the answer, so the outcome is unknown.
    #[error("the connection was lost: {0}")]
    Lost(String),
    /// The lab made a mistake.
    #[error("{0}")]
    Broken(String),
}

impl PortError {
    /// What was said, without the name of the error.
    pub fn into_sentence(self) -> String {
        match self {
            Self::Lost(sentence) | Self::Broken(sentence) => sentence,
            other => other.to_string(),
        }
    }
}

/// One actor's own connection.
pub trait Session: Send {
    /// Runs a statement to its end.
    fn run<'a>(&'a mut self, statement: &'a Statement) -> BoxFuture<'a, Result<Answer, PortError>>;
    /// The lock that a statement needs; `None` if it needs none.
    fn need(&self, statement: &Statement) -> Option<Need>;
    /// Whether a transaction is open.
    fn in_transaction(&self) -> bool;
    /// How a transaction of this isolation is opened here, in the engine's words.
    fn begin_mode(&self, isolation: Isolation) -> &'static str;
    /// Breaks the connection off without a word, as a dying process does: what is open is not committed.
    fn break_off(self: Box<Self>) -> BoxFuture<'static, ()>;
}

impl PortError {
    /// The same, after one more statement that ran because of it.
    fn and_ran(mut self, ended_by: Sql) -> Self {
        if let Self::Refused { sql, .. } = &mut self {
            sql.push(ended_by);
        }
        self
    }
}

/// One run's own database.
pub trait Ground: Send + Sync {
    /// The engine and its version: `SQLite 3.51.3`.
    fn version(&self) -> String;
    /// Sentences about this engine that a reader of the run must know.
    fn remarks(&self) -> Vec<String>;
    /// Makes the tables and rows. Returns the SQL that made them; what makes a slot is not among it.
    fn set_up<'a>(&'a self, layout: &'a Layout) -> BoxFuture<'a, Result<Vec<Sql>, PortError>>;
    /// A connection for an actor. Actors must be numbered from 0 and opened in order. One who had a connection that
    /// broke off gets a new one, as soon as the engine has noticed.
    fn session<'a>(
        &'a self,
        number: usize,
        actor: &'a str,
    ) -> BoxFuture<'a, Result<Box<dyn Session>, PortError>>;
    /// Starts listening for notifications.
    fn listener(&self) -> BoxFuture<'_, Result<Box<dyn Listener>, PortError>>;
    /// The watch; `None` where no statement waits once it was asked.
    fn watch(&self) -> BoxFuture<'_, Result<Option<Box<dyn LockWatch>>, PortError>>;
    /// Reads everything.
    fn contents<'a>(&'a self, layout: &'a Layout) -> BoxFuture<'a, Result<Contents, PortError>>;
    /// The actors' link to the database; `None` if the database is embedded or no outage is possible.
    fn cable(&self) -> Option<std::sync::Arc<dyn cable::Cable>> {
        None
    }
    /// Whether it learns at once that a client's machine is gone. One that is reached over a network only hears nothing any
    /// more, and keeps the client's locks until it gives up.
    fn notices_deaths(&self) -> bool {
        true
    }
    /// Replaces its own connection if the database was restarted.
    fn revive(&self) -> BoxFuture<'_, Result<(), PortError>> {
        Box::pin(async { Ok(()) })
    }
    /// Returns when the server has stopped answering without closing its connections. An embedded engine never does.
    fn until_frozen(&self) -> BoxFuture<'_, PortError> {
        Box::pin(std::future::pending())
    }
    /// Drops everything that belongs to the run.
    fn tear_down(&self) -> BoxFuture<'_, Result<(), PortError>>;
}
