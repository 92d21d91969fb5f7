//! Reads and writes the journal's SQLite file for the writer.
//!
//! The writer has its own thread, so it calls SQLite directly: a round trip to a driver's thread costs more than the
//! write.

use std::path::{Path, PathBuf};
use std::time::Duration;

use model::journal::verdict::Verdict;
use model::journal::wire::{RunState, RunSummary};
use rusqlite::{Connection, Result, TransactionBehavior, params};

use super::chunk::{Chunk, Packer};
use super::writer::PINNED_BYTES_MAX;
use super::{Durability, reserve, state_name};

/// How long a statement waits for a reader that is checkpointing the log.
const BUSY_TIMEOUT: Duration = Duration::from_secs(5);

/// The id of a run that is inserted and deleted again to probe whether the file is writable, and half the size of its
/// spec.
const PROBE_RUN: &str = "touch";
const PROBE_BYTES: u32 = 2_048;

/// The journal's file, open for writing.
pub(super) struct File {
    connection: Connection,
    path: PathBuf,
    durability: Durability,
    /// Whether the file may not grow.
    is_limited: bool,
}

impl File {
    /// Opens a file that already has its tables.
    pub(super) fn open(path: &Path, durability: Durability) -> Result<Self> {
        let connection = Connection::open(path)?;
        connection.busy_timeout(BUSY_TIMEOUT)?;
        let synchronous = match durability {
            Durability::Process => "normal",
            Durability::Power => "full",
        };
        connection.pragma_update(None, "synchronous", synchronous)?;
        connection.pragma_update(None, "foreign_keys", true)?;
        Ok(Self { connection, path: path.to_owned(), durability, is_limited: false })
    }

    /// Reopens the file after a failure, with the disk space that is free now.
    pub(crate) fn reopen(&mut self) -> Result<()> {
        *self = Self::open(&self.path, self.durability)?;
        self.hold_reserve()
    }

    /// Prepares for a new run: reserves disk space, and lets the file grow again if space has been freed.
    pub(super) fn prepare(&mut self) -> Result<()> {
        if self.is_limited { self.reopen() } else { self.hold_reserve() }
    }

    /// Reserves disk space for when the disk is full. While there is too little for that, the file stops growing and
    /// new runs reuse the pages of deleted ones; otherwise they would use up the space that a deletion needs.
    fn hold_reserve(&mut self) -> Result<()> {
        let Err(error) = reserve::hold(&self.path) else { return Ok(()) };
        tracing::warn!(%error, "the disk is nearly full: the journal grows no more");
        self.stop_growth()
    }

    /// Frees the reserved space, and reopens the file.
    pub(crate) fn reopen_with_reserve(&mut self) -> Result<()> {
        reserve::give_up(&self.path);
        *self = Self::open(&self.path, self.durability)?;
        self.stop_growth()
    }

    fn stop_growth(&mut self) -> Result<()> {
        self.is_limited = true;
        // SQLite raises this limit to the current number of pages.
        self.connection.pragma_update(None, "max_page_count", 1)
    }

    /// Checkpoints and truncates the write-ahead log.
    pub(crate) fn checkpoint(&self) -> Result<()> {
        self.connection.query_row("pragma wal_checkpoint(truncate)", [], |_| Ok(()))
    }

    /// Returns the connection, for reading.
    pub(super) fn connection(&self) -> &Connection {
        &self.connection
    }

    /// Runs `write` in one transaction.
    pub(super) fn commit(&mut self, write: impl FnOnce(&Connection) -> Result<()>) -> Result<()> {
        let transaction = self.connection.transaction_with_behavior(TransactionBehavior::Immediate)?;
        write(&transaction)?;
        transaction.commit()
    }
}

/// Inserts a new run.
pub(super) fn create(file: &Connection, run: &RunSummary) -> Result<()> {
    let text = "insert into runs (id, created_ms, state, spec, bytes) values (?1, ?2, ?3, ?4, ?5)";
    let spec = json(&run.spec)?;
    let (created_ms, bytes) = (number(run.created_ms), number(spec.len() as u64));
    let values = params![run.id, created_ms, state_name(run.state), spec, bytes];
    file.prepare_cached(text)?.execute(values).map(drop)
}

/// Inserts a chunk of a run's entries.
pub(super) fn append(file: &Connection, packer: &mut Packer, run: &str, chunk: &Chunk) -> Result<()> {
    let body = packer.pack(chunk).map_err(|error| rusqlite::Error::ToSqlConversionFailure(error.into()))?;
    let (first_seq, last_seq) = (number(chunk.first_seq), number(chunk.last_seq));
    file.prepare_cached("update runs set entries = ?1, bytes = bytes + ?2 where id = ?3")?
        .execute(params![last_seq, number(body.len() as u64), run])?;
    file.prepare_cached("insert into chunks (run, first_seq, last_seq, body) values (?1, ?2, ?3, ?4)")?
        .execute(params![run, first_seq, last_seq, body])
        .map(drop)
}

/// Updates a run's state. Without a new verdict, an earlier one stays.
pub(super) fn mark(file: &Connection, run: &str, state: RunState, verdict: Option<&Verdict>) -> Result<()> {
    let verdict = verdict.map(json).transpose()?;
    file.prepare_cached("update runs set state = ?1, verdict = coalesce(?2, verdict) where id = ?3")?
        .execute(params![state_name(state), verdict, run])
        .map(drop)
}

/// Sets whether a run is protected from eviction.
pub(super) fn pin(file: &Connection, run: &str, pinned: bool) -> Result<()> {
    // The sum and the update are one statement, or two concurrent pins could both find room.
    let text = "update runs set pinned = ?1 where id = ?2 and (?1 = 0 or \
                (select sum(bytes) from runs where pinned <> 0 or id = ?2) <= ?3)";
    file.execute(text, params![pinned, run, PINNED_BYTES_MAX]).map(drop)
}

/// Deletes a run with its entries.
pub(super) fn forget(file: &Connection, run: &str) -> Result<()> {
    file.execute("delete from runs where id = ?1", [run]).map(drop)
}

/// Inserts and deletes a row, to check that the file has as much space as a run needs to begin.
pub(super) fn probe(file: &Connection) -> Result<()> {
    let text = "insert into runs (id, created_ms, state, spec, bytes) values (?1, 0, 'interrupted', hex(zeroblob(?2)), 0)";
    file.execute(text, params![PROBE_RUN, PROBE_BYTES])?;
    forget(file, PROBE_RUN)
}

/// Evicts the oldest finished, unpinned runs while all runs together take more than `room` bytes.
pub(super) fn make_room(file: &Connection, room: i64) -> Result<()> {
    file.prepare_cached(
        "delete from runs where state in ('finished', 'interrupted') and pinned = 0 and id in (select id from \
         (select id, sum(bytes) over (order by pinned desc, id desc) as taken from runs) where taken > ?1 \
         and id <> (select max(id) from runs))",
    )?
    .execute([room])
    .map(drop)
}

fn number(number: u64) -> i64 {
    i64::try_from(number).unwrap_or(i64::MAX)
}

fn json(value: &impl serde::Serialize) -> Result<String> {
    serde_json::to_string(value).map_err(|error| rusqlite::Error::ToSqlConversionFailure(error.into()))
}
