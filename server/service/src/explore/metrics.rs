//! Checks before `holds` that the processes only read their metrics, since a job may begin with a count.
//!
//! The metrics get to see each distinct result that a run has left for them. If an operation follows, the search begins again.

use super::player::Player;
use super::schedule::Schedule;
use crate::report::doubt::Doubts;
use crate::run::record::Record;
use crate::run::{Halt, Runner};

/// Distinct results that are shown. Each costs an interval of the timer, and an age is another result in each run.
const RESULTS_MAX: usize = 4;

/// The first run that has left each result.
#[derive(Default)]
pub struct Trials(Vec<(u64, Schedule)>);

impl Trials {
    /// Notes the result of the run that has just ended.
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

    /// Shows the metrics each result, and adds a doubt for a metric that did not come.
    pub async fn run(&mut self, player: &mut Player<'_>, doubts: &mut Doubts) -> Result<(), Halt> {
        for (_, schedule) in std::mem::take(&mut self.0) {
            player.play(&schedule).await?;
            let unseen_metric = player.runner.await_metrics().await?;
            doubts.extend(unseen_metric);
        }
        Ok(())
    }
}
