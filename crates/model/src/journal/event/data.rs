//! Defines the parts of events: values, rows, locks and outcomes.

use serde::{Deserialize, Serialize};

use super::Text;

/// One statement as it was sent: the template and its bound values.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct Sql {
    /// The text, with placeholders.
    pub text: Text,
    /// The values, in order.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub values: Vec<Value>,
}

/// A value in a row or a statement.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(untagged)]
pub enum Value {
    /// A whole number.
    Integer(i64),
    /// A text.
    Text(Text),
    /// SQL's null.
    Null,
}

impl std::fmt::Display for Value {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Integer(number) => number.fmt(f),
            Self::Text(text) => write!(f, "'{}'", text.replace('\'', "''")),
            Self::Null => f.write_str("null"),
        }
    }
}

/// A row by its table and key.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct RowRef {
    /// The table's name, without the run's schema.
    pub table: Text,
    /// The primary key's value.
    pub key: Text,
}

impl std::fmt::Display for RowRef {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{} {}", self.table, self.key)
    }
}

/// A lock to wait for: a row, or the whole database if it has a single write lock.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(tag = "kind", rename_all = "kebab-case")]
pub enum Lock {
    /// A row's lock.
    Row {
        /// The row.
        row: RowRef,
    },
    /// A key in a unique index. There may be no row to lock yet: an insert waits for an open transaction that has
    /// inserted the same key (<https://www.postgresql.org/docs/15/index-unique-checks.html>).
    Key {
        /// The row that is to be inserted.
        row: RowRef,
    },
    /// The row lock of some unit of a product. A statement that asks for any unit does not say which one it waits for,
    /// and may wait for several in turn.
    Unit {
        /// The product, which has no row of its own.
        of: RowRef,
    },
    /// The database's one write lock (SQLite).
    Database,
    /// An advisory lock, on a name that the application chose.
    Advisory {
        /// The name.
        name: Text,
    },
    /// Not a lock: the end of all open transactions that have written. Creating a replication slot waits for that.
    OpenTransactions,
}

impl std::fmt::Display for Lock {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Row { row } => write!(f, "the row lock of {row}"),
            Self::Key { row } => write!(f, "the unique key of {row}"),
            Self::Unit { of } => write!(f, "the row lock of a unit of {of}"),
            Self::Database => f.write_str("the database's write lock"),
            Self::Advisory { name } => write!(f, "the advisory lock {name}"),
            Self::OpenTransactions => f.write_str("the open transactions to end"),
        }
    }
}

/// One counter row as a statement returned it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct Counter {
    /// The amount: units in stock, money in an account.
    pub amount: i64,
    /// The row's version, raised by every write that uses versions.
    pub version: i64,
    /// The operation that wrote the row last; `setup` at the start.
    pub last_op: Text,
}

/// One row of `sales`, inserted in the transaction of its write. If each unit has its own row, each unit sold is a
/// sale.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct Sale {
    /// The operation.
    pub operation: Text,
    /// The key of the row that was sold from: a product, or one unit of it.
    pub key: Text,
    /// Units sold.
    pub quantity: i64,
}

/// A counter row with its table and key.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct CounterRow {
    /// The row.
    pub row: RowRef,
    /// Its values.
    #[serde(flatten)]
    pub counter: Counter,
    /// The product that this row is a unit of, or the owner of this account; absent if it belongs to none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub unit_of: Option<RowRef>,
}

/// The source of a write's new value.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub enum Basis {
    /// From an earlier read by the same actor in the same attempt.
    EarlierRead,
    /// From the row itself, inside the writing statement.
    Statement,
}

/// The reason why the database refused a statement.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub enum Refusal {
    /// Another transaction holds the lock and the statement does not wait, or SQLite's busy timeout expired.
    Busy,
    /// The statement waited for a lock for as long as its transaction had allowed.
    LockTimeout,
    /// The transaction's snapshot is older than the latest commit in the database, to any row.
    StaleSnapshot,
    /// The row changed since the snapshot, or the database cannot guarantee a serial order.
    Serialization,
    /// The transaction was aborted to resolve a deadlock.
    Deadlock,
    /// A constraint forbids the new value.
    Constraint,
    /// The row already exists.
    Duplicate,
    /// The statement was cancelled at the server.
    TimedOut,
    /// There is no replication slot of this name.
    SlotGone,
    /// A replication slot of this name already exists.
    SlotThere,
}

/// The outcome of an operation.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case", tag = "kind", content = "reason")]
pub enum Outcome {
    /// It succeeded.
    Done,
    /// It was refused, for this reason.
    Refused(Reason),
    /// The response was lost, so the outcome is unknown. This never counts as refused.
    Unknown(String),
}

/// Why an operation was refused.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub enum Reason {
    /// Not enough units were left.
    SoldOut,
    /// There was not enough money.
    NotCovered,
    /// A step of an order was declined, got no answer, or came after its cancellation, so the order is given up.
    Declined,
    /// The attempts ran out.
    GaveUp,
    /// The engine refused, and the strategy does not try again.
    EngineRefused,
    /// The order to be changed does not exist.
    NotThere,
}

/// The kind of an operation, which decides the label of its outcome. It is the prefix of the operation's id.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum OperationKind {
    /// A purchase.
    Goods,
    /// A new order.
    Order,
    /// A change to an order.
    Change,
    /// A transfer of money.
    Transfer,
}

impl OperationKind {
    /// Returns the kind of the operation with this id.
    pub fn of(operation: Option<&str>) -> Self {
        match operation.and_then(|id| id.split_once('-')) {
            // An order's first operation has the order's name; each later one adds a suffix.
            Some(("order", rest)) if rest.contains('.') => Self::Change,
            Some(("order", _)) => Self::Order,
            Some(("transfer", _)) => Self::Transfer,
            _ => Self::Goods,
        }
    }
}

impl Outcome {
    /// Returns the outcome's label on screen.
    pub fn words(&self, asked: OperationKind) -> &'static str {
        match self {
            Self::Done => match asked {
                OperationKind::Goods => "sold",
                OperationKind::Order => "placed",
                OperationKind::Change => "changed",
                OperationKind::Transfer => "moved",
            },
            Self::Refused(Reason::SoldOut) => "sold out",
            Self::Refused(Reason::NotCovered) => "insufficient funds",
            Self::Refused(Reason::Declined) => "not placed",
            Self::Refused(Reason::GaveUp) => "gave up",
            Self::Refused(Reason::EngineRefused) => "aborted",
            Self::Refused(Reason::NotThere) => "not found",
            Self::Unknown(_) => "unknown",
        }
    }
}
