//! Executes single runs, and judges them against a serial baseline run.

use sql_check::Failure;

use super::schedule::Schedule;
use crate::file::FaultKind;
use crate::judge::activity::Activity;
use crate::judge::baseline::Baseline;
use crate::judge::serial::Serial;
use crate::judge::{Judge, Judged};
use crate::run::record::Record;
use crate::run::{Halt, Reading, Runner, Variation};
use crate::world::World;

/// Executes and judges individual runs, independently of the search and its findings.
pub(super) struct RunEvaluator<'w> {
    pub runner: Runner<'w>,
    baseline: Option<Baseline>,
    /// The number of polling loops known when the baseline was recorded. A change invalidates it.
    baseline_rounds: usize,
    judge: Option<Judge>,
    /// Whether the run that detects Kafka auto-commit has been made.
    knows_auto_commits: bool,
}

impl<'w> RunEvaluator<'w> {
    pub(super) fn new(world: &'w mut World) -> Self {
        let runner = Runner::new(world);
        Self { runner, baseline: None, baseline_rounds: 0, judge: None, knows_auto_commits: false }
    }

    pub(super) fn world(&self) -> &World {
        self.runner.world
    }

    pub(crate) fn baseline(&self) -> Option<&Baseline> {
        self.baseline.as_ref()
    }

    /// The baseline's run, which is serial and has no fault.
    pub(crate) fn serial_run(&self) -> Option<&Record> {
        self.baseline().map(|baseline| &baseline.record)
    }

    /// The serializability checker. `None` if the test file has invariants, which are checked instead.
    pub(crate) fn serial_orders(&self) -> Option<&Serial> {
        self.judge.as_ref()?.serial.as_ref()
    }

    /// Records the serial baseline run unless it is still valid, and creates the judge for later runs.
    pub(super) async fn prepare(&mut self, is_retaken: bool, activity: &mut Activity) -> Result<(), Halt> {
        let rounds = self.runner.world.testbed.background().rounds.len();
        if self.baseline.is_none() || rounds != self.baseline_rounds || !self.runner.timing.is_warm {
            self.baseline = None;
            // A baseline needs fresh processes, unless a restart would erase in-memory setup state.
            if is_retaken && self.runner.world.testbed.restarts.has_had_work {
                self.runner.world.prefer_restart();
            }
            self.baseline = Some(Baseline::take(&mut self.runner, activity).await?);
            self.baseline_rounds = rounds;
        } else if let Some(baseline) = &self.baseline {
            activity.add(self.runner.world, &baseline.record);
        }
        self.judge = Some(Judge::new(&mut self.runner).await?);
        Ok(())
    }

    pub(crate) fn is_prepared(&self) -> bool {
        self.judge.is_some()
    }

    pub(crate) fn forget_judge(&mut self) {
        self.judge = None;
    }

    pub(crate) fn forget_baseline(&mut self) {
        self.baseline = None;
    }

    /// Recovers from a halted run. Returns whether the search must restart.
    pub(crate) async fn recover(&mut self, halt: Halt) -> Result<bool, Failure> {
        match halt {
            Halt::Failed(failure) => Err(failure),
            Halt::Surprised(surprise) => self.runner.recover(Some(surprise)).await,
            Halt::Learned => self.runner.recover(None).await,
        }
    }

    /// Checks once whether a Kafka consumer auto-commits offsets while its handler is still running. The
    /// check takes seconds, so callers defer it for consumers that commit explicitly.
    pub(crate) async fn watch_for_auto_commits(&mut self) -> Result<(), Halt> {
        let world = &self.runner.world;
        if !self.knows_auto_commits
            && world.testbed.brokers.has_kafka()
            && world.file.faults.contains(&FaultKind::Crash)
        {
            let mut run = self.runner.begin(&Variation::default()).await?;
            run.watch_for_auto_commits().await?;
            run.finish(Reading::Invariants).await?;
            self.knows_auto_commits = true;
        }
        Ok(())
    }

    pub(crate) async fn warm_up(&mut self) -> Result<(), Halt> {
        match &self.baseline {
            Some(baseline) => baseline.warm_up(&mut self.runner).await,
            None => Ok(()),
        }
    }

    pub(crate) fn reading(&self) -> Reading {
        self.judge.as_ref().map_or(Reading::Changes, Judge::reading)
    }

    pub(super) async fn judge(&mut self, record: Record) -> Result<Judged, Halt> {
        if record.stall().is_none() {
            self.runner.world.testbed.fallback.note_progress();
        }
        self.judge.get_or_insert(Judge { serial: None }).judge(&mut self.runner, record).await
    }

    /// Makes and judges a run that follows a schedule as far as possible.
    pub(super) async fn play(&mut self, schedule: &Schedule) -> Result<Judged, Halt> {
        self.play_and_read(schedule, self.reading()).await
    }

    pub(crate) async fn play_and_read(
        &mut self,
        schedule: &Schedule,
        reading: Reading,
    ) -> Result<Judged, Halt> {
        self.warm_up().await?;
        let (record, _) = schedule.play(&mut self.runner, reading).await?;
        self.judge(record).await
    }

    /// Restarts the search, with fresh processes per run, if ids cached in memory (hi/lo) affect this run.
    pub(crate) fn check_ids(&mut self, record: &Record) -> Result<(), Halt> {
        self.baseline.as_mut().map_or(Ok(()), |baseline| baseline.check_ids(&mut self.runner, record))
    }

    /// Repeats the first serial run to detect state that leaks between runs. A different outcome restarts the
    /// search with fresh processes for each run, or makes the verdict inconclusive.
    pub(crate) async fn repeat_baseline(&mut self, activity: &mut Activity) -> Result<(), Halt> {
        let Some(baseline) = &mut self.baseline else { return Ok(()) };
        baseline.repeat(&mut self.runner, activity).await
    }

    /// Whether a serial run still ends like the baseline.
    pub(crate) async fn is_baseline_repeatable(&mut self) -> Result<bool, Halt> {
        let Some(baseline) = &self.baseline else { return Ok(true) };
        baseline.is_repeatable(&mut self.runner).await
    }
}
