//! Runs experiments on real backends.
//!
//! The crate is a stack of layers. Each imports only those below it.
//!
//! | layer | job |
//! |---|---|
//! | [`search`] | many runs for one answer |
//! | [`runs`] | admit and execute a run |
//! | [`content`] | scenarios, lessons, challenges, the catalog |
//! | [`strategies`] | the code under test, one file each |
//! | [`context`] | the steps that an actor can take |
//! | [`schedule`] | which actor moves next |
//! | [`backends`] | databases, brokers, lock services, the payment provider |
//! | [`journal`] | records, stores and publishes entries |
//!
//! # Example
//!
//! [`LabRunner`] is the entry point. This lets two buyers read the stock before either writes, on the embedded SQLite:
//!
//! ```
//! use lab_runner::{Config, LabRunner};
//! use model::spec::Spec;
//!
//! # #[tokio::main]
//! # async fn main() -> Result<(), Box<dyn std::error::Error>> {
//! let data = std::env::temp_dir().join(format!("interleave-example-{}", std::process::id()));
//! let engine = LabRunner::open(Config { data: data.clone(), ..Config::default() }).await?;
//!
//! let json = serde_json::json!({
//!     "strategy": "unprotected",
//!     "pace": "instant",
//!     "schedule": { "kind": "recorded", "choices": ["buyer-1/read#1", "buyer-2/read#1"] },
//! });
//! let spec = Spec::read(&json, &engine.catalog()).expect("a valid spec");
//! let journal = engine.run_headless(spec, |entry| println!("{:?}", entry.event)).await?;
//!
//! let broken = model::checks::judge(&journal).broken();
//! assert!(broken.iter().any(|(invariant, _)| invariant == "no-lost-update"));
//! engine.close().await;
//! # std::fs::remove_dir_all(data)?;
//! # Ok(())
//! # }
//! ```

pub mod backends;
pub mod content;
pub mod context;
pub mod journal;
pub mod runs;
pub mod schedule;
pub mod search;
pub mod strategies;

use std::path::PathBuf;

use model::spec::FieldError;

use backends::broker::shop_brokers::ShopBrokers;
use runs::PostgresStarter;

pub use journal::{Feed, FeedError, Lines, PINNED_BYTES_MAX};
pub use runs::runner::header::actors;
pub use runs::{DeleteResult, LOCK_FILE, LabRunner, Priority};
pub use schedule::listener::{MoveRefusal, UserWaitLimits};

/// The settings for opening a [`LabRunner`].
#[derive(Default)]
pub struct Config {
    /// The data folder, which is created if it is missing.
    pub data: PathBuf,
    /// The URL of a PostgreSQL database to experiment on.
    pub postgres: Option<String>,
    /// The URL of a NATS to send messages through: `nats://host:port`.
    pub nats: Option<String>,
    /// The addresses of a ZooKeeper ensemble to take locks from: `host:port,host:port`.
    pub zookeeper: Option<String>,
    /// Further brokers for the dashboard's shop.
    pub shop_brokers: ShopBrokers,
    /// Without `postgres`, the catalog offers this PostgreSQL, and the first run or shop that needs it waits for its start.
    pub postgres_starter: Option<PostgresStarter>,
    /// How long a run waits for the user.
    pub patience: UserWaitLimits,
}

/// The reason why the lab could not be opened, as one sentence with the remedy.
#[derive(Debug, thiserror::Error)]
pub enum OpenError {
    /// The data folder cannot be used.
    #[error("{0}")]
    Data(String),
    /// Another process has the data folder.
    #[error("{0}")]
    InUse(String),
    /// A configured backend cannot be used.
    #[error("{0}")]
    Engine(String),
}

/// The reason why a run was not started, as one sentence with the remedy.
#[derive(Debug, thiserror::Error)]
pub enum StartError {
    /// The backend is not configured, or the strategy does not support it. The error names the spec's field.
    #[error("{}", .0.message)]
    EngineMissing(FieldError),
    /// The spec asks for something that its scenario does not have.
    #[error("{}", .0.message)]
    BadSpec(FieldError),
    /// The backend does not respond.
    #[error("{0}")]
    EngineUnreachable(String),
    /// Too many runs are already queued.
    #[error("{0}")]
    Full(String),
    /// The disk that holds the journal is full.
    #[error("{0}")]
    NoRoom(String),
    /// An internal error.
    #[error("{0}")]
    Broken(String),
}

/// An internal error. A conflict, a refusal or a lost connection is never one: those are results of a run.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{message}")]
pub struct Error {
    message: String,
    is_disk_full: bool,
}

impl Error {
    /// Creates an error with this message.
    pub fn new(message: impl Into<String>) -> Self {
        Self { message: message.into(), is_disk_full: false }
    }

    /// Whether a write failed because a disk had no room for it.
    pub const fn is_disk_full(&self) -> bool {
        self.is_disk_full
    }

    /// Creates the error of a write for which a disk had no room.
    const fn of_full_disk(message: String) -> Self {
        Self { message, is_disk_full: true }
    }

    /// Converts an error of the journal's file.
    fn of_journal(error: &rusqlite::Error) -> Self {
        if error.sqlite_error_code() == Some(rusqlite::ErrorCode::DiskFull) {
            let message = format!(
                "The disk that holds the journal is full: it grows only while {} MiB are free; make room, then try again.",
                journal::FREE_BYTES_MIN >> 20
            );
            return Self::of_full_disk(message);
        }
        Self::new(format!("the journal: {error}"))
    }
}

impl From<sqlx::Error> for Error {
    fn from(error: sqlx::Error) -> Self {
        Self::new(error.to_string())
    }
}

impl From<rusqlite::Error> for Error {
    fn from(error: rusqlite::Error) -> Self {
        Self::of_journal(&error)
    }
}

/// Part of SQLite's message for a full disk.
const DISK_FULL: &str = "disk is full";

impl StartError {
    /// Returns the error for a backend that is not configured, is too small, or is not supported by the strategy.
    fn missing(field: &str, sentence: impl Into<String>) -> Self {
        Self::EngineMissing(FieldError { field: field.into(), message: sentence.into() })
    }

    /// Returns the error for a backend that does not respond, or whose disk is full.
    fn unreachable(sentence: String) -> Self {
        if sentence.contains(DISK_FULL) {
            return Self::NoRoom(
                "The disk that holds the runs' databases is full; make room, then try again.".into(),
            );
        }
        Self::EngineUnreachable(sentence)
    }
}

impl From<Error> for StartError {
    fn from(error: Error) -> Self {
        if error.is_disk_full { Self::NoRoom(error.message) } else { Self::Broken(error.message) }
    }
}
