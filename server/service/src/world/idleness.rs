//! Waits until a process has sent everything that it will send without a timer.
//!
//! It is idle when all its threads sleep, none has run between two looks, and nothing of it is in the proxy. That holds on
//! a busy machine too. Without `/proc`, a quiet time stands in.

use script::Failure;
use tokio::time::Instant;

use super::{Phase, World};
use crate::limits::waits::{IDLE, IDLE_LOOK, QUIET};

/// Turns of the event loop in which bytes on a socket become an event: accept, read, parse and report.
const TURNS: usize = 4;
const SHORT_PAUSES_MAX: u32 = 12;
/// After this many timeouts in a row, a process is taken to have a thread that never sleeps.
const TIMEOUTS_MAX: u32 = 2;

impl World {
    pub async fn await_idle(&mut self, process: usize) -> Result<(), Failure> {
        let began = Instant::now();
        let mut quiet_since = began;
        let mut asleep_at = None;
        for look in 0.. {
            let has_sent = self.poll_sockets().await?;
            if self.router.phase(process) == Phase::Stopped || self.exit_of(process).is_some() {
                break;
            }
            let slot = &mut self.slots[process];
            let is_waiting = slot.connecting > 0 || self.router.is_busy(process);
            let is_visible = slot.is_visible != Some(false) && slot.idle_timeouts < TIMEOUTS_MAX;
            let activity = self.processes.activity(process).filter(|_| is_visible);
            if has_sent || is_waiting {
                quiet_since = Instant::now();
            }
            let progress = activity
                .filter(|activity| activity.is_asleep && !is_waiting)
                .map(|activity| activity.progress);
            if activity.is_none() && quiet_since.elapsed() > QUIET {
                break;
            } else if progress.is_some() && progress == asleep_at && !has_sent {
                slot.idle_timeouts = 0;
                break;
            } else if began.elapsed() > IDLE {
                slot.idle_timeouts += u32::from(quiet_since.elapsed() > IDLE / 2);
                break;
            }
            asleep_at = progress;
            if progress.is_none() && look < SHORT_PAUSES_MAX {
                self.processes.pause_briefly();
            } else if progress.is_none() {
                self.pump(Instant::now() + IDLE_LOOK).await?;
            }
        }
        Ok(())
    }

    /// Writes what is queued and reads what has come, without waiting. Tells whether something has.
    pub async fn poll_sockets(&mut self) -> Result<bool, Failure> {
        for _ in 0..TURNS {
            tokio::task::yield_now().await;
        }
        self.drain().await
    }
}
