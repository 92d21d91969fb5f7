//! Makes unscheduled stress runs (bursts) before reporting `holds`, also with all sessions in one process.
//!
//! Work may follow a response without warning, so each burst waits for the longest such delay seen so far.

use tokio::time::Instant;

use super::Explorer;
use super::confirmation::bring_to_rest;
use super::evaluator::RunEvaluator;
use super::findings::Finding;
use crate::file::Parts;
use crate::judge::Judged;
use crate::limits::waits;
use crate::report::doubt::Reason;
use crate::run::record::Record;
use crate::run::{Halt, Reading, Variation};

/// The usual number of stress runs, both with sessions in separate processes and with all in one.
const BURSTS: usize = 3;
/// The number of stress runs to reproduce a violation, or if a stored procedure may hide a race.
const MANY_BURSTS: usize = 60;

impl Explorer<'_> {
    /// Stress-tests consumers with many messages at once. The run is scheduled, so it can be replayed.
    async fn flood(&mut self) -> Result<(), Halt> {
        self.evaluator.warm_up().await?;
        let reading = self.evaluator.reading();
        let mut run = self
            .evaluator
            .runner
            .begin(&Variation { floods_consumers: true, ..Variation::default() })
            .await?;
        run.flood().await?;
        let record = run.finish(reading).await?;
        self.budget.count_burst();
        self.attempt.doubts.extend(record.stall().cloned());
        let judged = self.evaluator.judge(record).await?;
        self.consider(judged).await
    }

    pub(super) async fn burst(&mut self) -> Result<(), Halt> {
        if self.evaluator.runner.world.has_brokers() {
            self.flood().await?;
        }
        let cast = &self.evaluator.runner.world.cast;
        if cast.sessions().len() < 2 || self.attempt.findings.has_main() {
            return Ok(());
        }
        let has_copies = cast.service_processes().any(|process| cast.has_twin(process));
        let kinds = if has_copies { &[false, true][..] } else { &[false] };
        let count = if self.attempt.observations.has_hidden_steps() { MANY_BURSTS } else { BURSTS };
        for shares_one_process in kinds {
            let variation = Variation { shares_one_process: *shares_one_process, ..Variation::default() };
            let Some(seen) = self.burst_until_broken(&variation, count).await? else { continue };
            let broken = seen.ending.broken();
            // Wait for deferred work now, or it would be attributed to the next run.
            let mut violation = bring_to_rest(&mut self.evaluator, &seen, &broken).await?;
            if *shares_one_process && is_due_to_placement(&mut self.evaluator, &variation, &broken).await? {
                continue;
            }
            let again = self.burst_until_broken(&variation, MANY_BURSTS).await?;
            violation.is_repeatable = again.is_some_and(|again| again.breaks_any(&broken));
            if !violation.is_repeatable {
                self.doubt(Reason::BurstNotReproduced { invariants: broken });
            }
            self.attempt.keep(Finding::new(seen, violation, self.budget.runs()));
            break;
        }
        Ok(())
    }

    async fn burst_until_broken(
        &mut self,
        variation: &Variation,
        count: usize,
    ) -> Result<Option<Judged>, Halt> {
        let began = Instant::now();
        for _ in 0..count {
            self.evaluator.warm_up().await?;
            let mut run = self.evaluator.runner.begin(variation).await?;
            run.burst().await?;
            let record = run.finish(Reading::Tables).await?;
            self.budget.count_burst();
            // With a pool of one, or a server that takes one request at a time, a burst may never end.
            let has_stalled = record.stall().is_some();
            let judged = self.evaluator.judge(record).await?;
            if !has_stalled
                && !judged.ending.broken().is_empty()
                && !cannot_attribute_calls(&self.evaluator.world().file, &judged.record)
            {
                return Ok(Some(judged));
            } else if has_stalled || began.elapsed() > waits::BURSTS {
                break;
            }
        }
        Ok(None)
    }
}

/// Whether an invariant may need to know which session made a call, when shared processes hide that.
fn cannot_attribute_calls(file: &Parts, record: &Record) -> bool {
    let is_shared =
        record.variation().shares_one_process || file.shares_processes() || file.services.len() > 1;
    let asks = |sql: &str| {
        let mut words = sql.split(|letter: char| !letter.is_alphanumeric() && letter != '_');
        words.any(|word| word.eq_ignore_ascii_case("session"))
    };
    is_shared && record.calls() > 0 && file.invariants.iter().any(|invariant| asks(&invariant.sql.text))
}

/// Whether the violation also occurs serially in a single process, and so is not a race.
async fn is_due_to_placement(
    evaluator: &mut RunEvaluator<'_>,
    variation: &Variation,
    broken: &[String],
) -> Result<bool, Halt> {
    let reading = evaluator.reading();
    let record = evaluator.runner.begin(variation).await?.finish(reading).await?;
    Ok(evaluator.judge(record).await?.breaks_any(broken))
}
