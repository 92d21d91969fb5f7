//! Stores the entries of all runs, and publishes them after they are committed.
//!
//! One writer owns the file and commits in groups: whatever has queued up while the last commit was written goes
//! into the next one, whichever run it belongs to. An entry reaches a feed only after its commit.

mod chunk;
pub(crate) mod clock;
mod feed;
mod file;
mod integrity;
mod migrations;
mod pending_ends;
pub mod recorder;
mod recovery;
mod reserve;
mod tail;
mod tails;
#[cfg(test)]
mod tests;
mod version;
mod writer;

use std::path::Path;
use std::sync::Arc;

use futures::TryStreamExt;
use model::journal::event::{Entry, Event};
use model::journal::verdict::Verdict;
use model::journal::wire::{RunState, RunSummary};
use model::spec::Spec;
use sqlx::sqlite::{SqliteConnectOptions, SqliteJournalMode, SqlitePoolOptions, SqliteRow};
use sqlx::{Connection, Row, SqliteConnection, SqlitePool};
use tokio::sync::{mpsc, oneshot};
use tokio_util::sync::CancellationToken;

use crate::{Error, OpenError};
use chunk::Chunk;
pub use chunk::Lines;
pub use feed::{Feed, FeedError};
use file::File;
pub use integrity::check_folder;
use pending_ends::PendingEnds;
pub(crate) use reserve::FREE_BYTES_MIN;
use tail::Tail;
use tails::Tails;
pub use version::check_version;
pub(crate) use writer::BYTES_MAX;
pub use writer::PINNED_BYTES_MAX;
use writer::{WriteRequest, Writer};

/// The file's name in the data folder.
const FILE: &str = "journal.db";
/// The most requests that may wait for the writer.
const QUEUE_MAX: usize = 256;
/// A page of runs ends once it holds this many bytes of specs and verdicts. A recorded spec alone may have four
/// million.
const RUNS_BYTES_MAX: usize = 1_000_000;
/// The most connections that read at the same time.
const READERS_MAX: u32 = 4;
/// The most entries in one page of [`Journal::entries`].
pub const PAGE_MAX: usize = 5_000;
/// The most runs that may be running or queued; further ones are refused. Enough for a class of thirty.
pub(crate) const RUNS_OPEN_MAX: usize = 256;
/// The number of extra runs that are accepted from callers with priority.
pub(crate) const FIRST_OPEN_MAX: usize = 16;

/// Makes the header entry for a run that ended before it wrote one.
pub(crate) type HeaderOf = fn(&Spec) -> Option<Event>;

/// The failure that a published entry survives.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum Durability {
    /// A crash of the program: the entry was written to the operating system.
    #[default]
    Process,
    /// A power loss too: each group of entries was flushed to the disk.
    Power,
}

/// The reason for ending a run whose entries could not be stored.
pub(crate) const NOT_STORED: &str =
    "the journal could not store this run's entries; see whether the server's disk is full";

/// The journal of all runs.
#[derive(Debug, Clone)]
pub struct Journal {
    queue: mpsc::Sender<WriteRequest>,
    readers: SqlitePool,
    tails: Tails,
    pending_ends: PendingEnds,
}

impl Journal {
    /// As [`Journal::open`]. `room` limits the bytes of specs and compressed entries.
    pub(crate) async fn open_with(
        folder: &Path,
        durability: Durability,
        room: i64,
        header_of: HeaderOf,
    ) -> Result<Self, OpenError> {
        let path = folder.join(FILE);
        let unusable = |why: String| integrity::unusable(&path, &why);
        check_version(folder)?;
        integrity::check(&path).map_err(OpenError::Data)?;
        // Free the reserved disk space, to finish the runs that an earlier process left.
        reserve::give_up(&path);
        let options = SqliteConnectOptions::new().filename(&path);
        migrate(&options).await.map_err(|error| unusable(error.to_string()))?;
        let mut file = File::open(&path, durability).map_err(|error| unusable(error.to_string()))?;
        let cut_off =
            recovery::finish_cut_off(&mut file, header_of).map_err(|error| unusable(error.to_string()))?;
        if cut_off > 0 {
            tracing::warn!(
                runs = cut_off,
                "runs that an earlier process left unfinished are marked as interrupted"
            );
        }
        let readers =
            SqlitePoolOptions::new().max_connections(READERS_MAX).connect_lazy_with(options.read_only(true));
        let (queue, requests) = mpsc::channel(QUEUE_MAX);
        let (tails, pending_ends) = (Tails::default(), PendingEnds::default());
        Writer::start(file, requests, tails.clone(), pending_ends.clone(), room, header_of)
            .map_err(|error| unusable(error.to_string()))?;
        Ok(Self { queue, readers, tails, pending_ends })
    }

    /// Stores a new run.
    ///
    /// # Errors
    /// When the journal cannot be written.
    pub async fn create(&self, run: &RunSummary) -> Result<(), Error> {
        self.tails.add(&run.id);
        let boxed = Box::new(run.clone());
        let stored = self.request(|done| WriteRequest::Create { run: boxed, done }).await;
        if stored.is_err() {
            self.tails.close(&run.id);
        }
        stored
    }

    /// Stores entries of a run, in order, and publishes them to its feeds once they are committed. Waits while the
    /// queue is full.
    ///
    /// # Errors
    /// When the journal is closed.
    pub async fn append(&self, run: &str, entries: &[Entry]) -> Result<(), Error> {
        if !self.tails.accepts_entries(run) {
            return Err(Error::new(NOT_STORED));
        }
        // Serialise here, in parallel with the other runs, and not in the single writer.
        let Some(chunk) = Chunk::of(entries)? else { return Ok(()) };
        let item = WriteRequest::Append { run: run.to_owned(), chunk };
        self.queue.send(item).await.map_err(|_| closed())
    }

    /// Returns a token that is cancelled when entries of an active run could not be stored.
    pub(crate) fn torn(&self, run: &str) -> CancellationToken {
        self.tails.get(run).map(|tail| tail.torn()).unwrap_or_default()
    }

    /// Stores a run's state. The feeds of a run that is over end.
    ///
    /// # Errors
    /// When the journal cannot be written.
    pub async fn mark(&self, run: &str, state: RunState, verdict: Option<Verdict>) -> Result<(), Error> {
        let run = run.to_owned();
        self.request(|done| WriteRequest::Mark { run, state, verdict: verdict.map(Box::new), done }).await
    }

    /// Ends an interrupted run: records the reason, and judges the entries so far.
    ///
    /// # Errors
    /// When the journal cannot be written.
    pub async fn cut_off(&self, run: &str, reason: &str) -> Result<(), Error> {
        let (run, reason) = (run.to_owned(), reason.to_owned());
        self.request(|done| WriteRequest::CutOff { run, reason, done }).await
    }

    /// Checks that the journal is writable, by retrying any write that failed before.
    ///
    /// # Errors
    /// When it still cannot be written.
    pub async fn settle(&self) -> Result<(), Error> {
        let is_writable = self.pending_ends.next().is_none() && !self.pending_ends.is_in_doubt();
        if is_writable { Ok(()) } else { self.request(|done| WriteRequest::Settle { done }).await }
    }

    /// Checkpoints the write-ahead log, so that the main file alone holds every run.
    ///
    /// # Errors
    /// When the journal cannot be written; then the log stays, and nothing is lost.
    pub(crate) async fn checkpoint(&self) -> Result<(), Error> {
        self.request(|done| WriteRequest::Checkpoint { done }).await
    }

    /// Deletes a run and its entries.
    ///
    /// # Errors
    /// When the journal cannot be written.
    pub async fn forget(&self, run: &str) -> Result<(), Error> {
        let run = run.to_owned();
        self.request(|done| WriteRequest::Forget { run, done }).await
    }

    /// Pins a run, so that it stays when older ones are evicted, or unpins it. Returns false if there was no room to
    /// pin it: pinned runs may take half of the space, so that new runs still fit.
    ///
    /// # Errors
    /// When the journal cannot be read or written.
    pub async fn pin(&self, run: &str, pinned: bool) -> Result<bool, Error> {
        let id = run.to_owned();
        self.request(|done| WriteRequest::Pin { run: id, pinned, done }).await?;
        Ok(self.run(run).await?.is_none_or(|run| run.pinned == pinned))
    }

    /// Returns one run's summary.
    ///
    /// # Errors
    /// When the journal cannot be read.
    pub async fn run(&self, id: &str) -> Result<Option<RunSummary>, Error> {
        let row =
            sqlx::query("select * from runs where id = $1").bind(id).fetch_optional(&self.readers).await?;
        row.as_ref().map(|row| self.summary(row)).transpose()
    }

    /// Lists the runs before a given id, newest first: at most `limit`, and no more once their specs and verdicts take
    /// a megabyte. The last page is empty.
    ///
    /// # Errors
    /// When the journal cannot be read.
    pub async fn runs(&self, before: Option<&str>, limit: usize) -> Result<Vec<RunSummary>, Error> {
        self.list("select * from runs where $1 is null or id < $1 order by id desc limit $2", before, limit)
            .await
    }

    /// Lists the pinned runs, newest first, with the limits of [`Journal::runs`].
    ///
    /// # Errors
    /// When the journal cannot be read.
    pub async fn pinned(&self, limit: usize) -> Result<Vec<RunSummary>, Error> {
        let text =
            "select * from runs where pinned <> 0 and ($1 is null or id < $1) order by id desc limit $2";
        self.list(text, None, limit).await
    }

    async fn list(
        &self,
        text: &'static str,
        before: Option<&str>,
        limit: usize,
    ) -> Result<Vec<RunSummary>, Error> {
        let limit = i64::try_from(limit).unwrap_or(i64::MAX);
        let mut rows = sqlx::query(text).bind(before).bind(limit).fetch(&self.readers);
        let (mut runs, mut bytes) = (Vec::new(), 0);
        while let Some(row) = rows.try_next().await? {
            // An unreadable run must not hide the others.
            match self.summary(&row) {
                Ok(run) => runs.push(run),
                Err(error) => tracing::error!("a run is missing in the list: {error}"),
            }
            bytes += row.try_get::<&str, _>("spec")?.len();
            bytes += row.try_get::<Option<&str>, _>("verdict")?.map_or(0, str::len);
            if bytes >= RUNS_BYTES_MAX {
                break;
            }
        }
        Ok(runs)
    }

    /// Whether there is any run older than this one.
    ///
    /// # Errors
    /// When the journal cannot be read.
    pub async fn has_older(&self, id: &str) -> Result<bool, Error> {
        let text = "select exists(select 1 from runs where id < $1)";
        Ok(sqlx::query_scalar(text).bind(id).fetch_one(&self.readers).await?)
    }

    /// Returns the entries after a sequence number, in order: at most `limit`, and at most [`PAGE_MAX`].
    ///
    /// # Errors
    /// When the journal cannot be read.
    pub async fn entries(&self, run: &str, after: u64, limit: usize) -> Result<Vec<Entry>, Error> {
        let limit = limit.min(PAGE_MAX);
        let mut page: Vec<Entry> = Vec::new();
        let mut after = after;
        while page.len() < limit {
            let Some(chunk) = self.chunk(run, after).await? else {
                break;
            };
            page.extend(chunk.entries_after(after)?);
            after = chunk.last_seq;
        }
        page.truncate(limit);
        Ok(page)
    }

    /// Returns a run's live feed after a sequence number, or `None` if there is no such run.
    ///
    /// # Errors
    /// When the journal cannot be read.
    pub async fn feed(&self, run: &str, after: u64) -> Result<Option<Feed>, Error> {
        // Take the tail first: later entries are then seen in it, and earlier ones are read from the file.
        let tail = self.tails.get(run);
        let Some(summary) = self.run(run).await? else {
            return Ok(None);
        };
        let tail = tail.unwrap_or_else(|| Arc::new(Tail::over(summary.entries)));
        Ok(Some(Feed::new(self.clone(), summary, tail, after)))
    }

    /// Returns the chunk that holds the entry after a sequence number.
    async fn chunk(&self, run: &str, after: u64) -> Result<Option<Chunk>, Error> {
        // The chunk that begins last before the next entry; a search by last_seq would read every chunk.
        let text = "select first_seq, last_seq, body from chunks where run = $1 and first_seq <= $2 \
                    order by first_seq desc limit 1";
        let next = i64::try_from(after.saturating_add(1)).unwrap_or(i64::MAX);
        let row = sqlx::query(text).bind(run).bind(next).fetch_optional(&self.readers).await?;
        let row = row.filter(|row| row.try_get::<i64, _>("last_seq").is_ok_and(|last| last >= next));
        match &row {
            Some(row) => Chunk::read(row).map(Some),
            None => self.check_no_gap(run, next).await.map(|()| None),
        }
    }

    /// Checks that nothing is stored from this entry on, unless it is this very entry. A gap must not pass for the end.
    async fn check_no_gap(&self, run: &str, next: i64) -> Result<(), Error> {
        let text = "select min(first_seq) from chunks where run = $1 and first_seq >= $2";
        let later: Option<i64> =
            sqlx::query_scalar(text).bind(run).bind(next).fetch_one(&self.readers).await?;
        match later.filter(|later| *later > next) {
            Some(later) => {
                Err(Error::new(format!("entries {next} to {} are missing in the journal", later - 1)))
            }
            None => Ok(()),
        }
    }

    /// Returns a run's summary as the file has it, or as it would if its pending end could be written.
    fn summary(&self, row: &SqliteRow) -> Result<RunSummary, Error> {
        let run = summary(row)?;
        let state = if self.has_pending_end(&run.id) { RunState::Interrupted } else { run.state };
        Ok(RunSummary { state, ..run })
    }

    /// Whether a run's last entries could not be written yet.
    fn has_pending_end(&self, run: &str) -> bool {
        self.pending_ends.holds(run)
    }

    async fn request(
        &self,
        item: impl FnOnce(oneshot::Sender<Result<(), Error>>) -> WriteRequest,
    ) -> Result<(), Error> {
        let (done, answer) = oneshot::channel();
        self.queue.send(item(done)).await.map_err(|_| closed())?;
        answer.await.map_err(|_| closed())?
    }
}

/// Creates or upgrades the file's tables.
async fn migrate(options: &SqliteConnectOptions) -> Result<(), sqlx::Error> {
    let options = options.clone().create_if_missing(true).journal_mode(SqliteJournalMode::Wal);
    let mut connection = SqliteConnection::connect_with(&options).await?;
    migrations::migrator().run(&mut connection).await?;
    connection.close().await
}

fn closed() -> Error {
    Error::new("the journal is closed")
}

/// Returns a state's name in the file.
fn state_name(state: RunState) -> &'static str {
    match state {
        RunState::Queued => "queued",
        RunState::Running => "running",
        RunState::Finished => "finished",
        RunState::Interrupted => "interrupted",
    }
}

fn summary(row: &SqliteRow) -> Result<RunSummary, Error> {
    // Without its verdict, a run can still be viewed, judged again and deleted.
    let verdict = row.try_get::<Option<&str>, _>("verdict")?.map(serde_json::from_str);
    let verdict = verdict.and_then(|read| {
        read.inspect_err(|error| tracing::error!("the verdict of a run cannot be read: {error}")).ok()
    });
    let spec: Spec =
        serde_json::from_str(row.try_get("spec")?).map_err(|error| Error::new(error.to_string()))?;
    let state: String = row.try_get("state")?;
    let states = [RunState::Queued, RunState::Running, RunState::Finished, RunState::Interrupted];
    Ok(RunSummary {
        id: row.try_get("id")?,
        state: states.into_iter().find(|known| state_name(*known) == state).unwrap_or(RunState::Interrupted),
        spec,
        created_ms: row.try_get::<i64, _>("created_ms")?.unsigned_abs(),
        entries: row.try_get::<i64, _>("entries")?.unsigned_abs(),
        verdict,
        pinned: row.try_get::<i64, _>("pinned")? != 0,
        position: None,
    })
}
