//! Verifies before `holds` that presumed metrics queries trigger no work, as a job may start with a count.
//!
//! Each distinct query result is recreated by a replay. If an operation follows, the search restarts.

use super::evaluator::RunEvaluator;
use super::schedule::Schedule;
use crate::report::doubt::Doubts;
use crate::run::record::Record;
use crate::run::{Halt, Runner};

/// The most distinct results of monitoring queries to recreate, to check that none triggers a job.
const RESULTS_MAX: usize = 4;

/// One schedule for each distinct result (by hash) of the service's periodic monitoring queries.
#[derive(Default)]
pub(super) struct Trials(Vec<(u64, Schedule)>);

impl Trials {
    /// Saves the finished run's schedule if the service's monitoring queries now return a new result.
    pub(super) async fn add(&mut self, runner: &mut Runner<'_>, record: &Record) -> Result<(), Halt> {
        if self.0.len() < RESULTS_MAX
            && !record.is_aborted()
            && let Some(result) = runner.read_metrics().await?
            && self.0.iter().all(|(known, _)| *known != result)
        {
            self.0.push((result, Schedule::of(record)));
        }
        Ok(())
    }

    /// Replays each saved run, and waits for the service's monitoring queries to check that they start no
    /// job. A query that never arrives is reported in `doubts`.
    pub(super) async fn run(
        &mut self,
        evaluator: &mut RunEvaluator<'_>,
        doubts: &mut Doubts,
    ) -> Result<(), Halt> {
        for (_, schedule) in std::mem::take(&mut self.0) {
            evaluator.play(&schedule).await?;
            let unseen_metric = evaluator.runner.await_metrics().await?;
            doubts.extend(unseen_metric);
        }
        Ok(())
    }
}
