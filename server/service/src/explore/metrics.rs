//! Checks before `holds` that the processes only read their metrics, since a job may begin with a count.
//!
//! The metrics get to see each distinct result that a run has left for them. If an operation follows, the search begins again.

use super::Explorer;
use super::schedule::Schedule;
use crate::run::Halt;
use crate::run::record::Record;

/// Distinct results that are shown. Each costs an interval of the timer, and an age is another result in each run.
const RESULTS_MAX: usize = 4;

/// The first run that has left each result.
#[derive(Default)]
pub struct Trials(Vec<(u64, Schedule)>);

impl Explorer<'_> {
    /// Call it right after a run.
    pub(super) async fn note_metrics(&mut self, record: &Record) -> Result<(), Halt> {
        if self.attempt.metric_trials.0.len() < RESULTS_MAX
            && record.abort.is_none()
            && let Some(result) = self.runner.read_metrics().await?
            && self.attempt.metric_trials.0.iter().all(|(known, _)| *known != result)
        {
            self.attempt.metric_trials.0.push((result, Schedule::of(record)));
        }
        Ok(())
    }

    pub(super) async fn look_for_jobs_after_metrics(&mut self) -> Result<(), Halt> {
        for (_, schedule) in std::mem::take(&mut self.attempt.metric_trials.0) {
            self.play(&schedule, self.reading()).await?;
            let unseen_metric = self.runner.await_metrics().await?;
            self.attempt.doubts.extend(unseen_metric);
        }
        Ok(())
    }
}
