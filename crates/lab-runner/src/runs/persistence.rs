//! Moves a run's entries from its recorder to the journal, in batches that grow with their rate.

use std::time::Duration;

use model::journal::event::Event;
use model::journal::verdict::Verdict;
use model::journal::wire::RunSummary;
use tokio::runtime::Handle;

use super::CHUNK_MAX;
use crate::Error;
use crate::journal::recorder::{Entries, QUEUE_MAX};
use crate::journal::{Journal, NOT_STORED};

/// The pause between two batches of a quiet run: half a display frame, which is not noticeable.
const PAUSE_MIN: Duration = Duration::from_millis(8);
/// The longest pause between two batches of a busy run; a feed polls no more often. Each batch costs a commit and wakes
/// the journal's writer.
const PAUSE_MAX: Duration = Duration::from_millis(32);
/// A run is busy if it wrote this many entries in one pause.
const BUSY: usize = 32;
/// The most entries that should gather in one pause. The rest of the queue is for a run that speeds up.
const GATHERED_MAX: usize = QUEUE_MAX / 4;

/// Appends a run's entries to the journal until there are no more. Returns the verdict among them.
pub(super) async fn persist(
    journal: Journal,
    run: &RunSummary,
    entries: Entries,
) -> Result<Option<Verdict>, Error> {
    let appending = append_batches(journal, run.id.clone(), entries);
    let task = if run.spec.is_scheduled() {
        tokio::spawn(appending)
    } else {
        // Judging and serialising a batch takes milliseconds, during which a runtime worker could handle no database
        // response.
        tokio::task::spawn_blocking(move || Handle::current().block_on(appending))
    };
    task.await.map_err(|error| Error::new(error.to_string()))?
}

async fn append_batches(
    journal: Journal,
    id: String,
    mut entries: Entries,
) -> Result<Option<Verdict>, Error> {
    let (mut chunk, torn) = (Vec::new(), journal.torn(&id));
    let (mut pause, mut gathered) = (PAUSE_MIN, 0);
    loop {
        // A run that waits for the user writes nothing, and would never learn that its journal has a gap.
        let taken = tokio::select! {
            taken = entries.take(&mut chunk, CHUNK_MAX) => taken,
            () = torn.cancelled() => return Err(Error::new(NOT_STORED)),
        };
        if taken == 0 {
            return Ok(None);
        }
        journal.append(&id, &chunk).await?;
        if let Some(Event::Verdict(verdict)) = chunk.pop().map(|last| last.event) {
            return Ok(Some(*verdict));
        }
        chunk.clear();
        gathered += taken;
        if taken < CHUNK_MAX {
            pause = next_pause(pause, std::mem::take(&mut gathered));
            tokio::time::sleep(pause).await;
        }
    }
}

/// Returns how long to let entries gather, given how many did in the last pause.
fn next_pause(last: Duration, gathered: usize) -> Duration {
    if gathered < BUSY {
        return PAUSE_MIN;
    }
    last.mul_f64(GATHERED_MAX as f64 / gathered as f64).clamp(PAUSE_MIN, PAUSE_MAX)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pause_adapts_to_the_entry_rate() {
        let pauses = [1, 100, 2 * GATHERED_MAX, QUEUE_MAX].map(|gathered| next_pause(PAUSE_MAX, gathered));
        assert_eq!(pauses, [PAUSE_MIN, PAUSE_MAX, PAUSE_MAX / 2, PAUSE_MIN]);
    }
}
