//! Keeps the latest chunks of an active run in memory for its feeds.

use std::collections::VecDeque;
use std::sync::Arc;

use parking_lot::Mutex;
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;

use super::chunk::Chunk;

/// A tail drops a chunk once this many entries have followed it. A feed that is further behind reads from the file.
const ENTRIES_HELD_MAX: u64 = 4_096;

/// The progress of a run's stored entries.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Progress {
    /// The sequence number of the last stored entry.
    pub seq: u64,
    /// Whether the run is over.
    pub over: bool,
}

/// One run's latest chunks.
#[derive(Debug)]
pub(super) struct Tail {
    chunks: Mutex<VecDeque<Arc<Chunk>>>,
    progress: watch::Sender<Progress>,
    /// Cancelled when entries of the run could not be stored, because any later ones would leave a gap.
    torn: CancellationToken,
}

impl Tail {
    /// Creates the tail of a new run.
    pub(super) fn new() -> Self {
        Self::at(Progress { seq: 0, over: false })
    }

    /// Creates the empty tail of a run that is over.
    pub(super) fn over(seq: u64) -> Self {
        Self::at(Progress { seq, over: true })
    }

    fn at(progress: Progress) -> Self {
        Self {
            chunks: Mutex::default(),
            progress: watch::Sender::new(progress),
            torn: CancellationToken::new(),
        }
    }

    /// Refuses further entries from the run itself. Feeds wait for the end of its journal.
    pub(crate) fn tear(&self) {
        self.torn.cancel();
    }

    /// Whether all entries so far were stored, so that more are accepted.
    pub(super) fn is_whole(&self) -> bool {
        !self.torn.is_cancelled()
    }

    /// Returns a token that [`Self::tear`] cancels.
    pub(crate) fn torn(&self) -> CancellationToken {
        self.torn.clone()
    }

    /// Adds a committed chunk, and wakes the feeds.
    pub(super) fn put(&self, chunk: Arc<Chunk>) {
        let last = chunk.last_seq;
        let mut chunks = self.chunks.lock();
        chunks.push_back(chunk);
        while chunks.len() > 1
            && chunks.front().is_some_and(|oldest| last - oldest.last_seq >= ENTRIES_HELD_MAX)
        {
            chunks.pop_front();
        }
        drop(chunks);
        self.progress.send_modify(|progress| progress.seq = last);
    }

    /// Signals the feeds that no more entries will come.
    pub(super) fn close(&self) {
        self.progress.send_modify(|progress| progress.over = true);
    }

    /// Returns the chunk that holds the entry after this one, if the tail still has it.
    pub(super) fn after(&self, seq: u64) -> Option<Arc<Chunk>> {
        let chunks = self.chunks.lock();
        let next = chunks.partition_point(|chunk| chunk.last_seq <= seq);
        chunks.get(next).filter(|chunk| chunk.first_seq <= seq + 1).cloned()
    }

    /// Returns a receiver for the run's progress.
    pub(super) fn progress(&self) -> watch::Receiver<Progress> {
        self.progress.subscribe()
    }
}
