//! Runs the single thread that writes the journal's file.

use std::sync::Arc;
use std::thread;

use model::journal::verdict::Verdict;
use model::journal::wire::{RunState, RunSummary};
use rusqlite::Connection;
use tokio::sync::{mpsc, oneshot};

use super::chunk::{Chunk, Packer};
use super::file::{self, File};
use super::pending_ends::PendingEnds;
use super::recovery;
use super::tails::Tails;
use crate::Error;

/// The most bytes of specs and compressed entries for all runs together; beyond it, the oldest are evicted.
pub(crate) const BYTES_MAX: i64 = 512 * 1024 * 1024;
/// The most bytes for pinned runs. The other half is for new ones.
pub const PINNED_BYTES_MAX: i64 = BYTES_MAX / 2;
/// The most requests that share one commit.
const GROUP_MAX: usize = 128;
/// The reason recorded for a run whose end could not be written at first.
const PENDING_END_REASON: &str = "the journal could not be written; see whether the server's disk is full";

/// A request to the writer.
pub(super) enum WriteRequest {
    /// Insert a new run.
    Create {
        /// The run to insert.
        run: Box<RunSummary>,
        /// Receives the result after the commit.
        done: oneshot::Sender<Result<(), Error>>,
    },
    /// Append entries.
    Append {
        /// The run's id.
        run: String,
        /// The entries, in order.
        chunk: Chunk,
    },
    /// Update a run's state.
    Mark {
        /// The run's id.
        run: String,
        /// The new state.
        state: RunState,
        /// The verdict, when there is one.
        verdict: Option<Box<Verdict>>,
        /// Receives the result after the commit.
        done: oneshot::Sender<Result<(), Error>>,
    },
    /// End an interrupted run, and add the entries that its journal lacks.
    CutOff {
        /// The run's id.
        run: String,
        /// The reason for the interruption.
        reason: String,
        /// Receives the result after the commit.
        done: oneshot::Sender<Result<(), Error>>,
    },
    /// Pin or unpin a run.
    Pin {
        /// The run's id.
        run: String,
        /// Whether the run is protected from eviction.
        pinned: bool,
        /// Receives the result after the commit.
        done: oneshot::Sender<Result<(), Error>>,
    },
    /// Write the ends of runs that an earlier error, such as a full disk, left pending.
    Settle {
        /// Receives `Ok` if none is left.
        done: oneshot::Sender<Result<(), Error>>,
    },
    /// Checkpoint the write-ahead log.
    Checkpoint {
        /// Receives the result.
        done: oneshot::Sender<Result<(), Error>>,
    },
    /// Delete a run.
    Forget {
        /// The run's id.
        run: String,
        /// Receives the result after the commit.
        done: oneshot::Sender<Result<(), Error>>,
    },
}

/// The only writer of the journal's file.
pub(super) struct Writer {
    file: File,
    packer: Packer,
    tails: Tails,
    pending_ends: PendingEnds,
    /// The most bytes of specs and compressed entries for all runs together.
    room: i64,
    header_of: super::HeaderOf,
}

impl Writer {
    /// Starts the writer on its own thread, which ends when all senders are dropped.
    pub(super) fn start(
        file: File,
        mut requests: mpsc::Receiver<WriteRequest>,
        tails: Tails,
        pending_ends: PendingEnds,
        room: i64,
        header_of: super::HeaderOf,
    ) -> Result<(), Error> {
        let mut writer = Self { file, packer: Packer::new()?, tails, pending_ends, room, header_of };
        let work = move || {
            let mut group = Vec::with_capacity(GROUP_MAX);
            while requests.blocking_recv_many(&mut group, GROUP_MAX) > 0 {
                writer.handle_group(&mut group);
            }
        };
        let started = thread::Builder::new().name("journal".into()).spawn(work);
        started.map(drop).map_err(|error| Error::new(error.to_string()))
    }

    /// Commits a group of requests together, then replies and publishes. Rare requests get their own commits.
    fn handle_group(&mut self, group: &mut Vec<WriteRequest>) {
        join_appends(group);
        // Drop the entries that follow a failed write: they would leave a gap, and a verdict without its evidence.
        group.retain(|item| !matches!(item, WriteRequest::Append { run, .. } if self.has_gap(run)));
        let (alone, mut rest): (Vec<WriteRequest>, Vec<WriteRequest>) =
            group.drain(..).partition(|item| match item {
                WriteRequest::CutOff { .. }
                | WriteRequest::Settle { .. }
                | WriteRequest::Checkpoint { .. }
                | WriteRequest::Forget { .. } => true,
                item => run_ended_by(item).is_some_and(|run| self.has_gap(run)),
            });
        if rest.iter().any(|item| matches!(item, WriteRequest::Create { .. }))
            && let Err(error) = self.file.prepare()
        {
            tracing::error!(%error, "the journal could not be opened again");
        }
        self.commit_group(&mut rest);
        for item in alone {
            match item {
                WriteRequest::CutOff { run, reason, done } => drop(done.send(self.cut_off(&run, &reason))),
                WriteRequest::Mark { run, done, .. } => {
                    drop(done.send(self.cut_off(&run, PENDING_END_REASON)))
                }
                WriteRequest::Settle { done } => drop(done.send(self.write_pending_ends())),
                WriteRequest::Checkpoint { done } => {
                    drop(done.send(self.file.checkpoint().map_err(Error::from)))
                }
                WriteRequest::Forget { run, done } => drop(done.send(self.forget(&run))),
                _ => {}
            }
        }
    }

    /// Whether entries of a run could not be written.
    fn has_gap(&self, run: &str) -> bool {
        !self.tails.accepts_entries(run)
    }

    /// Ends an interrupted run in its own commit, because that is rare and must not fail together with other requests.
    fn cut_off(&mut self, run: &str, reason: &str) -> Result<(), Error> {
        let added = recovery::finish(&mut self.file, &mut self.packer, run, reason, self.header_of);
        let written = added.map(|added| {
            if let (Some(added), Some(tail)) = (added, self.tails.get(run)) {
                tail.put(Arc::new(added));
            }
        });
        if written.is_err() {
            self.pending_ends.add(run);
            self.reopen();
        }
        self.tails.close(run);
        // If the eviction fails, it is repeated after the next run.
        if written.is_ok() && self.file.commit(|file| file::make_room(file, self.room)).is_err() {
            self.reopen();
        }
        written
    }

    /// Deletes a run in its own commit. That frees space, so it must work on a full disk, which is what the reserve is
    /// for.
    fn forget(&mut self, run: &str) -> Result<(), Error> {
        let mut forgotten = self.remove(run);
        if forgotten.as_ref().is_err_and(|error| error.is_disk_full) {
            let reopened = self.file.reopen_with_reserve().map_err(Error::from);
            forgotten = reopened.and_then(|()| self.remove(run));
        }
        self.pending_ends.note(forgotten.is_err());
        match &forgotten {
            Ok(()) => {
                self.pending_ends.settle(run);
                self.try_write_pending_ends();
            }
            Err(error) => {
                tracing::error!(run, %error, "a run could not be forgotten");
                self.reopen();
            }
        }
        forgotten
    }

    /// Deletes one run from the file.
    fn remove(&mut self, run: &str) -> Result<(), Error> {
        self.file.commit(|file| file::forget(file, run)).map_err(|error| Error::of_journal(&error))
    }

    fn commit_group(&mut self, group: &mut Vec<WriteRequest>) {
        if group.is_empty() {
            return;
        }
        let Self { file, packer, room, .. } = self;
        let write_all =
            |file: &Connection| group.iter().try_for_each(|item| write(file, packer, item, *room));
        let result = file.commit(write_all).map_err(|error| Error::of_journal(&error));
        self.pending_ends.note(result.is_err());
        if let Err(error) = &result {
            tracing::error!(%error, requests = group.len(), "the journal could not be written");
            group.iter().filter_map(run_ended_by).for_each(|run| self.pending_ends.add(run));
            self.reopen();
        }
        for item in group.drain(..) {
            self.reply(item, &result);
        }
        if result.is_ok() {
            self.try_write_pending_ends();
        }
    }

    fn try_write_pending_ends(&mut self) {
        if let Err(error) = self.write_pending_ends() {
            tracing::error!(%error, "a run could not be marked as over");
        }
    }

    /// Writes the pending ends of runs, if the file is writable again.
    fn write_pending_ends(&mut self) -> Result<(), Error> {
        if self.pending_ends.is_in_doubt() {
            // Space may have been freed, and then the file may grow again.
            self.reopen();
            self.file.commit(file::probe).map_err(|error| Error::of_journal(&error))?;
            self.pending_ends.note(false);
        }
        while let Some(run) = self.pending_ends.next() {
            if let Err(error) =
                recovery::finish(&mut self.file, &mut self.packer, &run, PENDING_END_REASON, self.header_of)
            {
                self.reopen();
                return Err(error);
            }
            self.pending_ends.settle(&run);
        }
        Ok(())
    }

    /// Reopens the file, because a failure may have been specific to the connection.
    fn reopen(&mut self) {
        if let Err(error) = self.file.reopen() {
            tracing::error!(%error, "the journal could not be opened again");
        }
    }

    fn reply(&self, item: WriteRequest, result: &Result<(), Error>) {
        match item {
            WriteRequest::Append { run, chunk } => match (result, self.tails.get(&run)) {
                (Ok(()), Some(tail)) => tail.put(Arc::new(chunk)),
                // Unstored entries are not published: the run's feeds wait for the end of its journal.
                (Err(_), Some(tail)) => tail.tear(),
                (_, None) => {}
            },
            WriteRequest::Mark { run, state, done, .. } => {
                if let (Err(_), Some(tail)) = (result, self.tails.get(&run)) {
                    tail.tear();
                }
                if state.is_over() {
                    self.tails.close(&run);
                }
                drop(done.send(result.clone()));
            }
            WriteRequest::Create { done, .. }
            | WriteRequest::Pin { done, .. }
            | WriteRequest::Forget { done, .. }
            | WriteRequest::Settle { done }
            | WriteRequest::Checkpoint { done }
            | WriteRequest::CutOff { done, .. } => drop(done.send(result.clone())),
        }
    }
}

/// Returns the run that a request ends, if it ends one.
fn run_ended_by(item: &WriteRequest) -> Option<&str> {
    match item {
        WriteRequest::Mark { run, state: RunState::Finished | RunState::Interrupted, .. } => Some(run),
        _ => None,
    }
}

/// Merges each run's appends within a group into one chunk. A run's other requests never come between its appends: it
/// is created before the first and marked after the last.
fn join_appends(group: &mut Vec<WriteRequest>) {
    let mut joined: Vec<WriteRequest> = Vec::with_capacity(group.len());
    for item in group.drain(..) {
        let WriteRequest::Append { run, chunk } = item else {
            joined.push(item);
            continue;
        };
        let same = |earlier: &&mut WriteRequest| matches!(earlier, WriteRequest::Append { run: other, .. } if *other == run);
        match joined.iter_mut().find(same) {
            Some(WriteRequest::Append { chunk: earlier, .. }) => earlier.join(&chunk),
            _ => joined.push(WriteRequest::Append { run, chunk }),
        }
    }
    *group = joined;
}

/// Executes one request. A run is created before its first entry is appended, and marked after the last.
fn write(file: &Connection, packer: &mut Packer, item: &WriteRequest, room: i64) -> rusqlite::Result<()> {
    match item {
        WriteRequest::Create { run, .. } => file::create(file, run),
        WriteRequest::Append { run, chunk } => file::append(file, packer, run, chunk),
        WriteRequest::Mark { run, state, verdict, .. } => {
            file::mark(file, run, *state, verdict.as_deref())?;
            if *state == RunState::Running { Ok(()) } else { file::make_room(file, room) }
        }
        WriteRequest::Pin { run, pinned, .. } => file::pin(file, run, *pinned),
        // Each of these has its own commit.
        WriteRequest::CutOff { .. }
        | WriteRequest::Settle { .. }
        | WriteRequest::Checkpoint { .. }
        | WriteRequest::Forget { .. } => Ok(()),
    }
}
