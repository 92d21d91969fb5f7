//! Streams a run's entries to one subscriber, first stored and then live, without gaps or repeats.

use std::sync::Arc;

use model::journal::wire::{RunState, RunSummary};
use tokio::sync::watch;

use super::Journal;
use super::chunk::{Chunk, Lines};
use super::tail::{Progress, Tail};
use crate::Error;

/// The reason why a feed ended early. A reader that took that for the normal end would miss the verdict.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum FeedError {
    /// The run was deleted or evicted meanwhile.
    #[error("the run was forgotten while its journal was read")]
    Forgotten,
    /// The journal cannot be read, or its end could not be written.
    #[error(transparent)]
    Broken(#[from] Error),
}

/// One subscriber's stream of a run's entries.
#[derive(Debug)]
pub struct Feed {
    journal: Journal,
    run: RunSummary,
    tail: Arc<Tail>,
    progress: watch::Receiver<Progress>,
    after: u64,
}

impl Feed {
    pub(super) fn new(journal: Journal, run: RunSummary, tail: Arc<Tail>, after: u64) -> Self {
        let progress = tail.progress();
        Self { journal, run, tail, progress, after }
    }

    /// Returns the run's state when the feed was opened.
    pub fn state(&self) -> RunState {
        self.run.state
    }

    /// Returns the number of entries that the run has stored so far.
    pub fn entries(&self) -> u64 {
        self.run.entries.max(self.progress.borrow().seq)
    }

    /// Returns the next entries, in order, or `None` when the run is over and all have been returned.
    ///
    /// # Errors
    /// When the remaining entries cannot be read.
    pub async fn next(&mut self) -> Result<Option<Lines>, FeedError> {
        loop {
            let Progress { seq, over } = *self.progress.borrow_and_update();
            if self.after < seq {
                // If the file no longer has stored entries, the run was deleted.
                let chunk = self.read().await?.ok_or(FeedError::Forgotten)?;
                let after = std::mem::replace(&mut self.after, chunk.last_seq);
                let has_more = self.after < seq;
                return Ok(Some(Lines { chunk, after, has_more }));
            }
            if over || self.progress.changed().await.is_err() {
                return if self.tail.is_whole() && !self.journal.has_pending_end(&self.run.id) {
                    Ok(None)
                } else {
                    self.late_end().await
                };
            }
        }
    }

    /// Returns the entries that were written after the run's feeds were closed, because they could not be written
    /// before.
    async fn late_end(&mut self) -> Result<Option<Lines>, FeedError> {
        let Some(chunk) = self.journal.chunk(&self.run.id, self.after).await?.map(Arc::new) else {
            return if self.journal.has_pending_end(&self.run.id) {
                Err(Error::new("the run's last entries could not be written yet").into())
            } else if self.journal.run(&self.run.id).await?.is_none() {
                Err(FeedError::Forgotten)
            } else {
                Ok(None)
            };
        };
        let after = std::mem::replace(&mut self.after, chunk.last_seq);
        Ok(Some(Lines { chunk, after, has_more: false }))
    }

    async fn read(&self) -> Result<Option<Arc<Chunk>>, Error> {
        match self.tail.after(self.after) {
            Some(chunk) => Ok(Some(chunk)),
            None => Ok(self.journal.chunk(&self.run.id, self.after).await?.map(Arc::new)),
        }
    }
}
