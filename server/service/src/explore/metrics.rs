//! Verifies before `holds` that presumed metrics queries trigger no work, as a job may start with a count.
//!
//! Each distinct query result is recreated by a replay. If an operation follows, the search restarts.

use super::evaluator::RunEvaluator;
use super::schedule::Schedule;
use crate::report::doubt::Doubts;
use crate::run::record::Record;
use crate::run::{Halt, Runner};

/// The maximum number of distinct metrics results to test. Each costs one interval of the metrics timer.
const RESULTS_MAX: usize = 4;

/// Each distinct hash of the metrics queries' results, with the first schedule that produced it.
#[derive(Default)]
pub struct Trials(Vec<(u64, Schedule)>);

impl Trials {
    /// Remembers the run that has just ended if it gives the metrics queries a new result.
    pub async fn add(&mut self, runner: &mut Runner<'_>, record: &Record) -> Result<(), Halt> {
        if self.0.len() < RESULTS_MAX
            && !record.is_aborted()
            && let Some(result) = runner.read_metrics().await?
            && self.0.iter().all(|(known, _)| *known != result)
        {
            self.0.push((result, Schedule::of(record)));
        }
        Ok(())
    }

    /// Replays each remembered run and waits for the metrics queries. Adds a doubt if one never arrives.
    pub async fn run(&mut self, evaluator: &mut RunEvaluator<'_>, doubts: &mut Doubts) -> Result<(), Halt> {
        for (_, schedule) in std::mem::take(&mut self.0) {
            evaluator.play(&schedule).await?;
            let unseen_metric = evaluator.runner.await_metrics().await?;
            doubts.extend(unseen_metric);
        }
        Ok(())
    }
}
