//! Reads and writes the journal's SQLite file for the writer.
//!
//! The writer has a thread of its own, so it speaks to SQLite without going through a driver's thread: the way there and
//! back costs more than what is written.

use std::path::{Path, PathBuf};
use std::time::Duration;

use lab::verdict::Verdict;
use lab::wire::{RunSummary, State};
use rusqlite::{Connection, Result, TransactionBehavior, params};

use super::chunk::{Chunk, Packer};
use super::writer::PINNED_BYTES_MAX;
use super::{Durability, reserve, state_name};

/// How long a statement waits for a reader that brings the log into the file.
const BUSY_TIMEOUT: Duration = Duration::from_secs(5);

/// The run that is made and forgotten again to see whether the file takes anything, and the half of what its spec takes.
const TOUCH: &str = "touch";
const TOUCH_BYTES: u32 = 2_048;

/// The file, open for writing.
pub(super) struct File {
    connection: Connection,
    path: PathBuf,
    durability: Durability,
    /// Whether the file may not grow.
    is_limited: bool,
}

impl File {
    /// Opens a file that has its tables.
    pub fn open(path: &Path, durability: Durability) -> Result<Self> {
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

    /// Opens it again after something failed, with what is there now.
    pub fn reopen(&mut self) -> Result<()> {
        *self = Self::open(&self.path, self.durability)?;
        self.hold_reserve()
    }

    /// Before a run is kept: holds room back, and lets the file grow again where somebody has made some.
    pub fn prepare(&mut self) -> Result<()> {
        if self.is_limited { self.reopen() } else { self.hold_reserve() }
    }

    /// Holds room back for the day when the disk is full. As long as there is too little for that, the file grows no more, and
    /// new runs take the place of forgotten ones: they would else fill what it takes to forget the next.
    fn hold_reserve(&mut self) -> Result<()> {
        let Err(error) = reserve::hold(&self.path) else { return Ok(()) };
        tracing::warn!(%error, "the disk is nearly full: the journal grows no more");
        self.grow_no_more()
    }

    /// Opens it again with the room that was held back.
    pub fn reopen_with_reserve(&mut self) -> Result<()> {
        reserve::give_up(&self.path);
        *self = Self::open(&self.path, self.durability)?;
        self.grow_no_more()
    }

    fn grow_no_more(&mut self) -> Result<()> {
        self.is_limited = true;
        // SQLite takes the pages that there are, if that is more.
        self.connection.pragma_update(None, "max_page_count", 1)
    }

    /// Brings the log into the file, and empties it.
    pub fn checkpoint(&self) -> Result<()> {
        self.connection.query_row("pragma wal_checkpoint(truncate)", [], |_| Ok(()))
    }

    /// The connection, for what is read.
    pub fn connection(&self) -> &Connection {
        &self.connection
    }

    /// Keeps all that `write` writes, or nothing of it.
    pub fn commit(&mut self, write: impl FnOnce(&Connection) -> Result<()>) -> Result<()> {
        let transaction = self.connection.transaction_with_behavior(TransactionBehavior::Immediate)?;
        write(&transaction)?;
        transaction.commit()
    }
}

/// Keeps a new run.
pub(super) fn create(file: &Connection, run: &RunSummary) -> Result<()> {
    let text = "insert into runs (id, created_ms, state, spec, bytes) values (?1, ?2, ?3, ?4, ?5)";
    let spec = json(&run.spec)?;
    let (created_ms, bytes) = (number(run.created_ms), number(spec.len() as u64));
    let values = params![run.id, created_ms, state_name(run.state), spec, bytes];
    file.prepare_cached(text)?.execute(values).map(drop)
}

/// Keeps entries of a run.
pub(super) fn append(file: &Connection, packer: &mut Packer, run: &str, chunk: &Chunk) -> Result<()> {
    let body = packer.pack(chunk).map_err(|error| rusqlite::Error::ToSqlConversionFailure(error.into()))?;
    let (first_seq, last_seq) = (number(chunk.first_seq), number(chunk.last_seq));
    file.prepare_cached("update runs set entries = ?1, bytes = bytes + ?2 where id = ?3")?
        .execute(params![last_seq, number(body.len() as u64), run])?;
    file.prepare_cached("insert into chunks (run, first_seq, last_seq, body) values (?1, ?2, ?3, ?4)")?
        .execute(params![run, first_seq, last_seq, body])
        .map(drop)
}

/// Writes down where a run stands; an earlier verdict stays if there is none now.
pub(super) fn mark(file: &Connection, run: &str, state: State, verdict: Option<&Verdict>) -> Result<()> {
    let verdict = verdict.map(json).transpose()?;
    file.prepare_cached("update runs set state = ?1, verdict = coalesce(?2, verdict) where id = ?3")?
        .execute(params![state_name(state), verdict, run])
        .map(drop)
}

/// Writes down whether a run stays when others make room.
pub(super) fn pin(file: &Connection, run: &str, pinned: bool) -> Result<()> {
    // The sum and the pin are one statement: two of them at once would else both find room.
    let text = "update runs set pinned = ?1 where id = ?2 and (?1 = 0 or \
                (select sum(bytes) from runs where pinned <> 0 or id = ?2) <= ?3)";
    file.execute(text, params![pinned, run, PINNED_BYTES_MAX]).map(drop)
}

/// Removes a run with its entries.
pub(super) fn forget(file: &Connection, run: &str) -> Result<()> {
    file.execute("delete from runs where id = ?1", [run]).map(drop)
}

/// Writes something and takes it back: whether the file takes as much as a run needs to begin.
pub(super) fn touch(file: &Connection) -> Result<()> {
    let text = "insert into runs (id, created_ms, state, spec, bytes) values (?1, 0, 'interrupted', hex(zeroblob(?2)), 0)";
    file.execute(text, params![TOUCH, TOUCH_BYTES])?;
    forget(file, TOUCH)
}

/// Makes room: the oldest runs that are over and not pinned go, as long as all together take more than `room` bytes.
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
