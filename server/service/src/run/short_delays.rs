//! Makes a job due at once if it is delayed by only a few seconds, so that it races with the requests that follow.
//!
//! Ordinary lag can exceed such a delay. The search also tries the orders in which its worker comes later.

use std::time::Duration;

use script::Failure;

use super::Run;
use super::leases::{Aging, Holder, Written};
use crate::step::{ActorId, Fault};

const SHORT_DELAY: Duration = Duration::from_secs(5);
/// In one run. The clock ends the others, so a job that reschedules itself still reaches the horizon.
const SHORT_DELAYS_MAX: usize = 4;

impl Run<'_> {
    /// Until then, a time in its rows may be its lease.
    pub(super) fn note_end_of_work(&mut self, actor: ActorId) {
        if !self.is_under_way(actor) {
            self.leases.finish(actor);
            self.clock.may_have_short_delay = true;
        }
    }

    /// A message with a short delay is delivered without the clock, so the rows must be as old as it expects.
    pub(super) async fn pass_short_delay(
        &mut self,
        consumer: ActorId,
        delay: Duration,
    ) -> Result<(), Failure> {
        if !delay.is_zero() && self.leases.of(Holder::Finished).any(Written::has_times) {
            let by = Duration::from_secs(delay.as_secs_f64().ceil() as u64);
            let aging = Aging { by, holder: Holder::Finished, is_shared: false };
            self.age(consumer, aging, |changes| Fault::TimePasses(changes, by)).await?;
        }
        Ok(())
    }

    pub(super) async fn end_short_delays(&mut self) -> Result<(), Failure> {
        if !std::mem::take(&mut self.clock.may_have_short_delay)
            || self.clock.short_delays == SHORT_DELAYS_MAX
        {
            return Ok(());
        }
        let rounds = &self.rig.background().rounds;
        let is_polled =
            |table: u32| rounds.iter().any(|round| round.may_read_clock && round.may_touch(table));
        let has_rival = (0..self.rig.cast.sessions).any(|actor| self.has_more_to_do(actor))
            || self.workers().any(|worker| self.is_under_way(worker) || !self.deliveries(worker).is_empty());
        if !has_rival
            || !self.leases.of(Holder::Finished).any(|row| row.has_times() && is_polled(row.table.oid))
        {
            return Ok(());
        }
        let aging = Aging { by: SHORT_DELAY, holder: Holder::Finished, is_shared: false };
        if let Some(worker) = self.worker_woken_by(aging).await? {
            self.clock.short_delays += 1;
            self.age(worker, aging, |changes| Fault::TimePasses(changes, SHORT_DELAY)).await?;
        }
        Ok(())
    }
}
