//! Checks whether background work, such as reconciliation, repairs a violation from a sampled run.
//!
//! The processes first run unscheduled so that timers can fire. They are then restarted, because jobs too
//! infrequent to wait for usually also run at startup.

use std::time::Duration;

use sql_check::Failure;
use tokio::time::Instant;

use crate::limits::waits::{GRACE_LOOK, SETTLE, sampling};
use crate::report::doubt::Reason;
use crate::run::ending::invariants;
use crate::run::record::Record;
use crate::world::fallback::IdleClock;
use crate::world::router::Mode;
use crate::world::{Readiness, Testbed};

/// Reports what repairs the violation: a timer within `wait`, or else a process restart. `None` if neither.
pub(crate) async fn find_repair(
    testbed: &mut Testbed,
    record: &Record,
    wait: Duration,
) -> Result<Option<Reason>, Failure> {
    testbed.gate().set_mode(Mode::Free);
    let since = Instant::now();
    let mut is_last_look = wait.is_zero();
    while !is_last_look {
        is_last_look = since.elapsed() >= wait;
        testbed.wait_in_grace(GRACE_LOOK, |_| false).await?;
        testbed.offer_pops()?;
        if is_repaired(testbed, record).await? {
            return Ok(Some(Reason::RepairedByTimer));
        }
    }
    restart(testbed).await?;
    run_free(testbed, SETTLE).await?;
    testbed.kill_processes().await?;
    Ok(is_repaired(testbed, record).await?.then_some(Reason::RepairedByRestart))
}

/// Kills all processes, then starts one instance of each service and worker.
async fn restart(testbed: &mut Testbed) -> Result<(), Failure> {
    testbed.kill_processes().await?;
    let cast = testbed.cast.clone();
    let firsts = || cast.processes().filter(|process| cast.first_twin(*process) == *process);
    for process in firsts() {
        testbed.spawn_watched(process)?;
    }
    for process in firsts() {
        let mut readiness = Readiness::of(process);
        while testbed.fleet.first_exit().is_none() && !readiness.is_up(testbed).await? {
            pass_on(testbed).await?;
        }
    }
    Ok(())
}

async fn run_free(testbed: &mut Testbed, idle_time: Duration) -> Result<(), Failure> {
    let mut clock = IdleClock::default();
    while clock.now() < idle_time {
        pass_on(testbed).await?;
        clock.advance(testbed);
    }
    Ok(())
}

/// Lets the processes run for a moment, and serves their blocking pops.
pub(super) async fn pass_on(testbed: &mut Testbed) -> Result<(), Failure> {
    testbed.wait_until(sampling::LOOK, |_| false).await?;
    testbed.offer_pops()
}

async fn is_repaired(testbed: &mut Testbed, record: &Record) -> Result<bool, Failure> {
    let now = invariants(testbed, record).await?.0;
    Ok(record.invariants().iter().zip(now).all(|(before, now)| before.holds() || now.holds()))
}
