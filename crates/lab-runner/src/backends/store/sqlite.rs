//! Gives each run its own SQLite file.
//!
//! SQLite has one write lock for the whole database. In a scheduled run nothing waits inside it: a statement that finds
//! the lock taken fails at once, and the scheduler parks its actor until the lock is free.

mod connection;
mod contents;
mod session;
mod sql;
mod write_lock;

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use futures::future::BoxFuture;
use model::journal::event::Sql;
use model::spec::Pace;

use self::connection::{ConnectionOwner, FileConnection};
use self::write_lock::{WriteLock, WriteLockWatch};
use super::{BackendError, Contents, Layout, Listener, LockWatch, RunDatabase, Session, counter_sql};

/// How long a live statement waits for the write lock before it fails with `SQLITE_BUSY`, at the pace *instant*. A
/// slower pace makes holders slower and stretches this too, so that the pace does not decide which actor fails. Setup
/// and final reads wait as long in every run.
const BUSY_TIMEOUT: Duration = Duration::from_secs(5);

/// One run's SQLite file.
pub struct SqliteRunDatabase {
    path: PathBuf,
    version: String,
    scheduled: bool,
    busy_timeout: Duration,
    shares_cache: bool,
    /// Stays open for the whole run. SQLite cleans up when a file's last connection closes, and that would collide with
    /// the next connection.
    owner: FileConnection,
    write_lock: Arc<WriteLock>,
}

impl SqliteRunDatabase {
    /// Creates the file. In a scheduled run, no statement waits inside SQLite.
    ///
    /// # Errors
    /// When the file cannot be created.
    pub async fn open(path: PathBuf, scheduled: bool, pace: Pace) -> Result<Self, BackendError> {
        let busy_timeout = BUSY_TIMEOUT * u32::try_from(pace.stretch()).unwrap_or(1);
        let write_lock = Arc::<WriteLock>::default();
        let owner = FileConnection::open(
            &path,
            busy_timeout,
            ConnectionOwner { actor: usize::MAX, write_lock: write_lock.clone() },
        )
        .map_err(|error| session::internal_error(&error))?;
        let mut database = Self {
            path,
            version: String::new(),
            scheduled,
            busy_timeout,
            shares_cache: false,
            owner,
            write_lock,
        };
        // Readers and a writer do not wait for each other (<https://sqlite.org/wal.html>).
        database.run_as_owner(&counter_sql::plain("pragma journal_mode = wal")).await?;
        let version = database.run_as_owner(&counter_sql::plain("select sqlite_version()")).await?;
        let version = version.first().ok_or_else(|| BackendError::Broken("SQLite has no version".into()))?;
        database.version = format!("SQLite {}", version.text(0)?);
        Ok(database)
    }

    /// Makes later connections share one cache, so that they can see uncommitted writes.
    pub(crate) fn share_cache(&mut self) {
        self.shares_cache = true;
    }

    /// Deletes the file, with its write-ahead log and shared-memory file.
    fn remove(&self) -> Result<(), BackendError> {
        for suffix in ["", "-wal", "-shm"] {
            let mut name = self.path.clone().into_os_string();
            name.push(suffix);
            match std::fs::remove_file(&name) {
                Err(error) if error.kind() != std::io::ErrorKind::NotFound => {
                    return Err(BackendError::Broken(format!("{} was not removed: {error}", name.display())));
                }
                _ => {}
            }
        }
        Ok(())
    }

    /// Runs a statement on the connection that stays open for the whole run.
    async fn run_as_owner(&self, sql: &Sql) -> Result<Vec<connection::Row>, BackendError> {
        self.owner.fetch(sql, true).await.map_err(|error| session::internal_error(&error))
    }
}

impl RunDatabase for SqliteRunDatabase {
    fn restart_lock_timeouts(&self) {
        self.write_lock.restart_timeouts();
    }

    fn version(&self) -> String {
        self.version.clone()
    }

    fn remarks(&self) -> Vec<String> {
        Vec::new()
    }

    fn set_up<'a>(&'a self, layout: &'a Layout) -> BoxFuture<'a, Result<Vec<Sql>, BackendError>> {
        Box::pin(async move {
            let ran = sql::set_up(layout);
            self.run_as_owner(&counter_sql::plain(sql::BEGIN_IMMEDIATE)).await?;
            for sql in &ran {
                self.run_as_owner(sql).await?;
            }
            self.run_as_owner(&counter_sql::plain(sql::COMMIT)).await?;
            Ok(ran)
        })
    }

    fn session<'a>(
        &'a self,
        number: usize,
        _actor: &'a str,
    ) -> BoxFuture<'a, Result<Box<dyn Session>, BackendError>> {
        Box::pin(async move {
            let busy_timeout = if self.scheduled { Duration::ZERO } else { self.busy_timeout };
            let place = ConnectionOwner { actor: number, write_lock: self.write_lock.clone() };
            let open = if self.shares_cache { FileConnection::open_shared } else { FileConnection::open };
            let link =
                open(&self.path, busy_timeout, place).map_err(|error| session::internal_error(&error))?;
            Ok(Box::new(session::SqliteSession::new(link, self.shares_cache)) as Box<dyn Session>)
        })
    }

    fn listener(&self) -> BoxFuture<'_, Result<Box<dyn Listener>, BackendError>> {
        Box::pin(async { Err(BackendError::Broken("SQLite has no notifications".into())) })
    }

    fn watch(&self) -> BoxFuture<'_, Result<Option<Box<dyn LockWatch>>, BackendError>> {
        // In a scheduled run, the scheduler parks an actor that would wait.
        let watch = (!self.scheduled)
            .then(|| Box::new(WriteLockWatch(self.write_lock.clone())) as Box<dyn LockWatch>);
        Box::pin(async move { Ok(watch) })
    }

    fn contents<'a>(&'a self, layout: &'a Layout) -> BoxFuture<'a, Result<Contents, BackendError>> {
        Box::pin(async move { contents::contents(&self.owner, layout).await })
    }

    fn tear_down(&self) -> BoxFuture<'_, Result<(), BackendError>> {
        Box::pin(async move { self.remove() })
    }
}

/// A run that is cancelled before it begins is never torn down.
impl Drop for SqliteRunDatabase {
    fn drop(&mut self) {
        if let Err(error) = self.remove() {
            tracing::warn!(%error, "a run's file is left behind");
        }
    }
}
