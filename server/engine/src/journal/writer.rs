//! Runs the single thread that writes the journal's file.

use std::sync::Arc;
use std::thread;

use lab::verdict::Verdict;
use lab::wire::{RunSummary, State};
use rusqlite::Connection;
use tokio::sync::{mpsc, oneshot};

use super::chunk::{Chunk, Packer};
use super::file::{self, File};
use super::pending_ends::PendingEnds;
use super::recovery;
use super::tails::Tails;
use crate::Error;

/// What all runs together may take, in bytes of specs and compressed entries; beyond it the oldest ones go.
pub(crate) const BYTES_MAX: i64 = 512 * 1024 * 1024;
/// What pinned runs may take of it: the other half is for new ones.
pub const PINNED_BYTES_MAX: i64 = BYTES_MAX / 2;
/// The most requests that share one commit.
const GROUP_MAX: usize = 128;
/// What the journal of a run says whose end could not be kept at first.
const OWED_REASON: &str = "the journal could not be written; see whether the server's disk is full";

/// A request to the writer.
pub(super) enum Item {
    /// A new run.
    Create {
        /// The run.
        run: Box<RunSummary>,
        /// Kept.
        done: oneshot::Sender<Result<(), Error>>,
    },
    /// More entries.
    Append {
        /// Of this run.
        run: String,
        /// In order.
        chunk: Chunk,
    },
    /// A new state.
    Mark {
        /// Of this run.
        run: String,
        /// The state.
        state: State,
        /// The verdict, when there is one.
        verdict: Option<Box<Verdict>>,
        /// Kept.
        done: oneshot::Sender<Result<(), Error>>,
    },
    /// A run to end with what its journal lacks.
    CutOff {
        /// This run.
        run: String,
        /// Why it ended.
        reason: String,
        /// Kept.
        done: oneshot::Sender<Result<(), Error>>,
    },
    /// A run that stays, or need not stay any more, when others make room.
    Pin {
        /// This run.
        run: String,
        /// Whether it stays.
        pinned: bool,
        /// Kept.
        done: oneshot::Sender<Result<(), Error>>,
    },
    /// Whatever could not be written before is to be written now.
    Settle {
        /// Whether nothing is left.
        done: oneshot::Sender<Result<(), Error>>,
    },
    /// The write-ahead log is to be brought into the file.
    Checkpoint {
        /// It is there.
        done: oneshot::Sender<Result<(), Error>>,
    },
    /// A run to forget.
    Forget {
        /// This run.
        run: String,
        /// Forgotten.
        done: oneshot::Sender<Result<(), Error>>,
    },
}

/// Owns the file.
pub(super) struct Writer {
    file: File,
    packer: Packer,
    tails: Tails,
    owed: PendingEnds,
    /// What all runs together may take, in bytes of specs and compressed entries.
    room: i64,
    header_of: super::HeaderOf,
}

impl Writer {
    /// Starts the writer, on a thread of its own; it ends when nobody can ask it any more.
    pub fn start(
        file: File,
        mut requests: mpsc::Receiver<Item>,
        tails: Tails,
        owed: PendingEnds,
        room: i64,
        header_of: super::HeaderOf,
    ) -> Result<(), Error> {
        let mut writer = Self { file, packer: Packer::new()?, tails, owed, room, header_of };
        let work = move || {
            let mut group = Vec::with_capacity(GROUP_MAX);
            while requests.blocking_recv_many(&mut group, GROUP_MAX) > 0 {
                writer.keep(&mut group);
            }
        };
        let started = thread::Builder::new().name("journal".into()).spawn(work);
        started.map(drop).map_err(|error| Error::new(error.to_string()))
    }

    /// Keeps a group in one commit, then tells.
    fn keep(&mut self, group: &mut Vec<Item>) {
        join_appends(group);
        // What came before could not be written: the rest would leave a hole, and a verdict without its entries.
        group.retain(|item| !matches!(item, Item::Append { run, .. } if self.has_hole(run)));
        let (alone, mut rest): (Vec<Item>, Vec<Item>) = group.drain(..).partition(|item| match item {
            Item::CutOff { .. } | Item::Settle { .. } | Item::Checkpoint { .. } | Item::Forget { .. } => true,
            item => run_ended_by(item).is_some_and(|run| self.has_hole(run)),
        });
        if rest.iter().any(|item| matches!(item, Item::Create { .. }))
            && let Err(error) = self.file.prepare()
        {
            tracing::error!(%error, "the journal could not be opened again");
        }
        self.keep_group(&mut rest);
        for item in alone {
            match item {
                Item::CutOff { run, reason, done } => drop(done.send(self.cut_off(&run, &reason))),
                Item::Mark { run, done, .. } => drop(done.send(self.cut_off(&run, OWED_REASON))),
                Item::Settle { done } => drop(done.send(self.pay())),
                Item::Checkpoint { done } => drop(done.send(self.file.checkpoint().map_err(Error::from))),
                Item::Forget { run, done } => drop(done.send(self.forget(&run))),
                _ => {}
            }
        }
    }

    /// Whether entries of a run could not be written.
    fn has_hole(&self, run: &str) -> bool {
        !self.tails.takes(run)
    }

    /// Ends a run in a commit of its own: that is rare, and must not fail with others.
    fn cut_off(&mut self, run: &str, reason: &str) -> Result<(), Error> {
        let added = recovery::finish(&mut self.file, &mut self.packer, run, reason, self.header_of);
        let kept = added.map(|added| {
            if let (Some(added), Some(tail)) = (added, self.tails.get(run)) {
                tail.put(Arc::new(added));
            }
        });
        if kept.is_err() {
            self.owed.add(run);
            self.reopen();
        }
        self.tails.close(run);
        // Where that fails it is done after the next run.
        if kept.is_ok() && self.file.commit(|file| file::make_room(file, self.room)).is_err() {
            self.reopen();
        }
        kept
    }

    /// Forgets a run in a commit of its own. That makes room, so it must be possible on a full disk: what was held back is for
    /// this.
    fn forget(&mut self, run: &str) -> Result<(), Error> {
        let mut forgotten = self.remove(run);
        if forgotten.as_ref().is_err_and(|error| error.is_for_room) {
            let reopened = self.file.reopen_with_reserve().map_err(Error::from);
            forgotten = reopened.and_then(|()| self.remove(run));
        }
        self.owed.note(forgotten.is_err());
        match &forgotten {
            Ok(()) => {
                self.owed.settle(run);
                self.pay_if_possible();
            }
            Err(error) => {
                tracing::error!(run, %error, "a run could not be forgotten");
                self.reopen();
            }
        }
        forgotten
    }

    fn remove(&mut self, run: &str) -> Result<(), Error> {
        self.file.commit(|file| file::forget(file, run)).map_err(|error| Error::of_journal(&error))
    }

    fn keep_group(&mut self, group: &mut Vec<Item>) {
        if group.is_empty() {
            return;
        }
        let Self { file, packer, room, .. } = self;
        let write_all =
            |file: &Connection| group.iter().try_for_each(|item| write(file, packer, item, *room));
        let result = file.commit(write_all).map_err(|error| Error::of_journal(&error));
        self.owed.note(result.is_err());
        if let Err(error) = &result {
            tracing::error!(%error, requests = group.len(), "the journal could not be written");
            group.iter().filter_map(run_ended_by).for_each(|run| self.owed.add(run));
            self.reopen();
        }
        for item in group.drain(..) {
            self.tell(item, &result);
        }
        if result.is_ok() {
            self.pay_if_possible();
        }
    }

    fn pay_if_possible(&mut self) {
        if let Err(error) = self.pay() {
            tracing::error!(%error, "a run could not be marked as over");
        }
    }

    /// Ends what is owed, now that the file takes something again.
    fn pay(&mut self) -> Result<(), Error> {
        if self.owed.is_in_doubt() {
            // Somebody may have made room, and then the file may grow again.
            self.reopen();
            self.file.commit(file::touch).map_err(|error| Error::of_journal(&error))?;
            self.owed.note(false);
        }
        while let Some(run) = self.owed.next() {
            if let Err(error) =
                recovery::finish(&mut self.file, &mut self.packer, &run, OWED_REASON, self.header_of)
            {
                self.reopen();
                return Err(error);
            }
            self.owed.settle(&run);
        }
        Ok(())
    }

    /// Whatever failed may have been the connection's own trouble.
    fn reopen(&mut self) {
        if let Err(error) = self.file.reopen() {
            tracing::error!(%error, "the journal could not be opened again");
        }
    }

    fn tell(&self, item: Item, result: &Result<(), Error>) {
        match item {
            Item::Append { run, chunk } => match (result, self.tails.get(&run)) {
                (Ok(()), Some(tail)) => tail.put(Arc::new(chunk)),
                // What is not kept is not told: the run's feeds wait for what its journal says in the end.
                (Err(_), Some(tail)) => tail.tear(),
                (_, None) => {}
            },
            Item::Mark { run, state, done, .. } => {
                if let (Err(_), Some(tail)) = (result, self.tails.get(&run)) {
                    tail.tear();
                }
                if state.is_over() {
                    self.tails.close(&run);
                }
                drop(done.send(result.clone()));
            }
            Item::Create { done, .. }
            | Item::Pin { done, .. }
            | Item::Forget { done, .. }
            | Item::Settle { done }
            | Item::Checkpoint { done }
            | Item::CutOff { done, .. } => drop(done.send(result.clone())),
        }
    }
}

/// The run whose end a request would have kept.
fn run_ended_by(item: &Item) -> Option<&str> {
    match item {
        Item::Mark { run, state: State::Finished | State::Interrupted, .. } => Some(run),
        _ => None,
    }
}

/// Joins what a run appends within one group into one chunk. A run's other requests never come between its
/// appends: it is created before the first and marked after the last.
fn join_appends(group: &mut Vec<Item>) {
    let mut joined: Vec<Item> = Vec::with_capacity(group.len());
    for item in group.drain(..) {
        let Item::Append { run, chunk } = item else {
            joined.push(item);
            continue;
        };
        let same = |kept: &&mut Item| matches!(kept, Item::Append { run: other, .. } if *other == run);
        match joined.iter_mut().find(same) {
            Some(Item::Append { chunk: kept, .. }) => kept.join(&chunk),
            _ => joined.push(Item::Append { run, chunk }),
        }
    }
    *group = joined;
}

/// Writes down what was asked for. A run is made before its first entry is asked to be kept, and marked after the last.
fn write(file: &Connection, packer: &mut Packer, item: &Item, room: i64) -> rusqlite::Result<()> {
    match item {
        Item::Create { run, .. } => file::create(file, run),
        Item::Append { run, chunk } => file::append(file, packer, run, chunk),
        Item::Mark { run, state, verdict, .. } => {
            file::mark(file, run, *state, verdict.as_deref())?;
            if *state == State::Running { Ok(()) } else { file::make_room(file, room) }
        }
        Item::Pin { run, pinned, .. } => file::pin(file, run, *pinned),
        // Each has a commit of its own.
        Item::CutOff { .. } | Item::Settle { .. } | Item::Checkpoint { .. } | Item::Forget { .. } => Ok(()),
    }
}
