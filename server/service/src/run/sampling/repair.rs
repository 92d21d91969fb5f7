//! Gives the processes the chance to repair what a sampled run has broken, as a reconciliation would.
//!
//! A timer cannot be seen before it fires. So they first run free, and are then restarted, since work that is too rare to
//! wait for usually runs at the start.

use std::time::Duration;

use script::Failure;
use tokio::time::Instant;

use crate::limits::waits::{SETTLE, sampling};
use crate::report::doubt::Reason;
use crate::run::record::Record;
use crate::run::{Run, Runner, Variation};
use crate::world::Readiness;
use crate::world::fallback::IdleClock;
use crate::world::router::Mode;

struct Watch<'r> {
    /// It has the record of the sample, whose responses an invariant may read.
    run: Run<'r>,
}

impl Runner<'_> {
    /// Says how the invariants that the last sample has broken come to hold, if they do. Timers get `wait` to fire.
    pub async fn find_repair(
        &mut self,
        record: &mut Record,
        wait: Duration,
    ) -> Result<Option<Reason>, Failure> {
        let mut watch = Watch { run: self.new_run(&Variation::default()) };
        std::mem::swap(&mut watch.run.record, record);
        let repair = watch.find_repair(wait).await;
        *record = watch.run.record;
        repair
    }
}

impl Watch<'_> {
    async fn find_repair(&mut self, wait: Duration) -> Result<Option<Reason>, Failure> {
        self.run.rig.gate().set_mode(Mode::Free);
        let since = Instant::now();
        let mut is_last_look = wait.is_zero();
        while !is_last_look {
            is_last_look = since.elapsed() >= wait;
            self.run_free(sampling::QUIET).await?;
            if self.is_repaired().await? {
                return Ok(Some(Reason::RepairedByTimer));
            }
        }
        self.restart().await?;
        self.run_free(SETTLE).await?;
        self.run.rig.kill_processes().await?;
        Ok(self.is_repaired().await?.then_some(Reason::RepairedByRestart))
    }

    /// Starts one copy of each program anew.
    async fn restart(&mut self) -> Result<(), Failure> {
        self.run.rig.kill_processes().await?;
        let cast = self.run.rig.cast.clone();
        let firsts = || cast.processes().filter(|process| cast.first_twin(*process) == *process);
        firsts().try_for_each(|process| self.run.rig.spawn_watched(process))?;
        for process in firsts() {
            let mut readiness = Readiness::of(process);
            while self.run.rig.fleet.first_exit().is_none() && !readiness.is_up(self.run.rig).await? {
                self.pass_on().await?;
            }
        }
        Ok(())
    }

    async fn run_free(&mut self, idle_time: Duration) -> Result<(), Failure> {
        let mut clock = IdleClock::default();
        while clock.now() < idle_time {
            self.pass_on().await?;
            clock.advance(self.run.rig);
        }
        Ok(())
    }

    async fn pass_on(&mut self) -> Result<(), Failure> {
        self.run.rig.wait_until(sampling::LOOK, |_| false).await?;
        self.run.rig.offer_pops()
    }

    async fn is_repaired(&mut self) -> Result<bool, Failure> {
        let now = self.run.invariants().await?.0;
        Ok(self.run.record.invariants.iter().zip(now).all(|(before, now)| before.holds() || now.holds()))
    }
}
