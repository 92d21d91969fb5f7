//! Builds a finished run's explanation from its journal, page by page, so that a long journal is never held in memory.

use lab_runner::{Error, LabRunner};
use model::checks::Judge;
use model::explanation::{Explainer, Explanation, SUGGESTIONS_MAX};
use model::journal::event::{Entry, Event};
use model::journal::verdict::Verdict;
use model::journal::wire::{RunState, RunSummary};
use model::search::without;

/// The number of entries that are read from the journal at once.
const PAGE: usize = 1_000;
/// The number of earlier runs that are searched for the same spec without faults.
const RUNS_SEARCHED: usize = 20;

/// The explanation of a run, or `None` while it is in progress.
///
/// # Errors
/// When the journal cannot be read.
pub(crate) async fn of(lab: &LabRunner, run: &RunSummary) -> Result<Option<Explanation>, Error> {
    let Some(verdict) = verdict(lab, run).await? else { return Ok(None) };
    let catalog = lab.catalog();
    let mut teller = Explainer::new(&run.spec, &verdict, &catalog);
    for_each_entry(lab, run, 0, |entry| teller.see(entry)).await?;
    let mut explanation = teller.explanation();
    if !run.spec.faults.is_empty() {
        let before = lab.runs(Some(&run.id), RUNS_SEARCHED).await?;
        if let Some(step) = without::beside(run, &verdict, &before, &catalog) {
            // This replaces the last suggestion, which is the comparison with other strategies.
            explanation.next.truncate(SUGGESTIONS_MAX - 1);
            explanation.next.push(step);
        }
    }
    Ok(Some(explanation))
}

/// The verdict of a run, or `None` while it is in progress.
async fn verdict(lab: &LabRunner, run: &RunSummary) -> Result<Option<Verdict>, Error> {
    if let Some(verdict) = &run.verdict {
        return Ok(Some(verdict.clone()));
    }
    if matches!(run.state, RunState::Queued | RunState::Running) {
        // The verdict entry is published before the run's summary is updated.
        let mut written = None;
        for_each_entry(lab, run, run.entries.saturating_sub(1), |entry| {
            if let Event::Verdict(verdict) = &entry.event {
                written = Some((**verdict).clone());
            }
        })
        .await?;
        return Ok(written);
    }
    let mut judge = Judge::default();
    for_each_entry(lab, run, 0, |entry| judge.see(entry)).await?;
    Ok(Some(judge.verdict()))
}

/// Visits every entry after `after`.
async fn for_each_entry(
    lab: &LabRunner,
    run: &RunSummary,
    mut after: u64,
    mut see: impl FnMut(&Entry),
) -> Result<(), Error> {
    loop {
        let entries = lab.entries(&run.id, after, PAGE).await?;
        let Some(last) = entries.last() else { return Ok(()) };
        after = last.seq;
        entries.iter().for_each(&mut see);
    }
}
