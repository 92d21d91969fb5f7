//! Reads the journal of a short run, to grade a vote or a challenge.

use lab_runner::{Error, LabRunner};
use model::journal::event::{Entry, Event};
use model::journal::verdict::Verdict;

/// The most entries that are read. The runs of lessons and challenges are far shorter.
const ENTRIES_MAX: usize = 5_000;

/// A run's entries and its verdict, or `None` if it has no verdict or is too long.
pub(super) async fn judged_entries(
    lab: &LabRunner,
    run: &str,
) -> Result<Option<(Vec<Entry>, Verdict)>, Error> {
    let entries = lab.entries(run, 0, ENTRIES_MAX).await?;
    let Some(Event::Verdict(verdict)) = entries.last().map(|entry| &entry.event) else { return Ok(None) };
    let verdict = Verdict::clone(verdict);
    Ok(Some((entries, verdict)))
}
