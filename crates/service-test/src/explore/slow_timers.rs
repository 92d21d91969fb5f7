//! Before `holds`, waits for a timer that was too slow to fire during the runs.

use tokio::time::Instant;

use super::Explorer;
use crate::judge::untested::{Changes, Source, Untested, judged_sources};
use crate::limits::waits;
use crate::report::doubt::{Doubt, Reason};
use crate::run::{Halt, Reading, Variation};
use crate::world::Testbed;
use crate::world::router::Mode;

impl Explorer<'_> {
    /// Makes a serial run, and then lets the processes run freely for the grace period. A change to the data that
    /// the verdict rests on makes it undecided. Otherwise the verdict names the wait.
    pub(super) async fn await_slow_timers(&mut self) -> Result<(), Halt> {
        let world = self.evaluator.world();
        let untested = self.attempt.activity.changes.untested(world);
        let judged = judged_sources(world);
        let grace = world.testbed.grace.length;
        let already_watched = world.file.settle.unwrap_or(waits::SETTLE);
        if untested.is_empty() && grace <= already_watched {
            return Ok(());
        }

        let seconds = grace.as_secs_f32();
        let (finding, caveat) = match untested.first() {
            Some(Untested { invariant, sources }) => {
                let finding =
                    format!("No run changed {}, which the invariant {:?} reads.", sources[0], invariant.name);
                let caveat = format!("{finding} No timer changed it within {seconds} s.");
                (finding, caveat)
            }
            None => (
                "No run went wrong.".to_owned(),
                format!("No timer changed the result within {seconds} s after a run."),
            ),
        };
        self.notify(&format!(
            "{finding} The test now waits {seconds} s for a slow timer; settle_ms sets that time."
        ));

        self.evaluator.warm_up().await?;
        self.evaluator.runner.begin(&Variation::default()).await?.finish(Reading::Invariants).await?;
        let world = &mut *self.evaluator.runner.world;
        let doubt = run_freely(&mut world.testbed, &untested, &judged).await?;
        world.abandon_run().await?;
        // The timers that have fired may have left something in the processes' memory.
        world.prefer_restart();
        match doubt {
            Some(doubt) => self.attempt.doubts.add(doubt),
            None => self.attempt.timer_caveat = Some(caveat),
        }
        Ok(())
    }
}

/// Forwards all operations until one changes the `judged` data, or the grace period ends.
async fn run_freely(
    testbed: &mut Testbed,
    untested: &[Untested],
    judged: &[Source],
) -> Result<Option<Doubt>, Halt> {
    let began = Instant::now();
    let mut changes = Changes::default();
    testbed.gate().take_unscheduled();
    testbed.gate().set_mode(Mode::Free);
    testbed.gate().free_polls();
    loop {
        let left = testbed.grace.length.saturating_sub(began.elapsed());
        testbed.wait_in_grace(left.min(waits::GRACE_LOOK), |_| false).await?;
        testbed.feed_consumers()?;
        if left.is_zero() {
            // On a busy machine, a timer that was due in time may still be at work.
            testbed.await_all_idle().await?;
        }
        for (_, step) in testbed.gate().take_unscheduled() {
            changes.add(&step);
        }
        for Untested { invariant, sources } in untested {
            if let Some(source) = sources.iter().find(|source| changes.include(source)) {
                let reason = Reason::ChangedOnlyByTimer {
                    source: source.to_string(),
                    invariant: invariant.name.clone(),
                };
                return Ok(Some(reason.at(invariant.sql.line)));
            }
        }
        if let Some(source) = judged.iter().find(|source| changes.include(source)) {
            let reason = Reason::ChangedAfterRun { source: source.to_string() };
            return Ok(Some(reason.at(testbed.cast.line_of_system())));
        }
        if let Some((process, status)) = testbed.fleet.first_exit() {
            let exit = format!("{} ended ({status})", testbed.cast.title(process));
            return Ok(Some(Reason::ExitInLastRun { exit }.at(testbed.cast.line_of(process))));
        }
        if left.is_zero() {
            return Ok(None);
        }
    }
}
