//! Decides when a sampled run is over, and whether its result is inconclusive.

use sql_check::Failure;

use super::blockers::suspects;
use super::trail::Counts;
use super::{Plan, Sampler};
use crate::limits::waits::sampling::{GAP, LONG_QUIET, QUIET, REST};
use crate::report::doubt::Reason;
use crate::run::ending::invariants;
use crate::transport::Stage;

/// The maximum length of a sampled run, as a multiple of the timeout for missing work.
const PATIENCES_MAX: u32 = 5;
const FIRST_PATIENCES_MAX: u32 = 3;
/// The step count at which the first run is checked early for a worker that spins on one row.
const LOOP_STEPS_MAX: usize = 20_000;

impl Sampler<'_, '_> {
    /// Records a reason why a violation in this run might be a false positive.
    pub(super) fn excuse(&mut self, reason: Reason) {
        let testbed = &self.state.testbed;
        self.state.record.add_excuses([reason.at(testbed.cast.line_of(testbed.cast.setup_process() - 1))]);
    }

    pub(super) fn lapsed_lease(&self) -> Option<Reason> {
        let place = self.trail.lapsed_lease.clone().filter(|_| !matches!(self.plan, Plan::Expire(_)))?;
        Some(Reason::LeaseRanOut { place })
    }

    pub(super) fn has_extra_effect(&self) -> bool {
        let mut effects = self.changing_effects.iter();
        effects.any(|(shape, count)| self.guide.effects.get(shape).is_some_and(|usual| count > usual))
    }

    /// Whether each write and call has occurred at least as often as in `usual`. In a race, reaching the same
    /// total is enough if one of them occurred more often than in the first run. That first, serial run needs
    /// just one call, publish or non-heartbeat write to a table that invariants read.
    fn has_done(&self, usual: &Counts) -> bool {
        let has_each = usual.iter().all(|(shape, count)| self.effects.get(shape) >= Some(count));
        let has_as_many = self.effects.values().sum::<usize>() >= usual.values().sum();
        match self.plan {
            Plan::Serial => !self.changing_effects.is_empty(),
            plan => has_each || plan.is_race() && has_as_many && self.has_extra_effect(),
        }
    }

    /// Whether a request, a delayed step, or work on a table that invariants read is still in progress.
    fn is_under_way(&self) -> bool {
        let sessions = self.state.testbed.cast.sessions();
        let mut clients =
            sessions.chain(self.effects_before_after.as_ref().map(|_| self.state.testbed.cast.after()));
        let is_on_subject = |shape: u64| self.subject.tables_of(shape).next().is_some();
        let mut running = self.state.router().lines().filter(|(_, line)| line.stage() == Stage::Running);
        self.is_holding()
            || self.state.router().lines().any(|(_, line)| line.call().is_some())
            || clients.any(|actor| {
                self.state.is_in_flight(actor) || self.clients.send_choice(&self.state, actor).is_some()
            })
            || self.open.values().any(|open| open.writes.iter().any(|write| self.is_effect(write.step)))
            || running.any(|(id, _)| {
                self.state.router().operation(id).is_some_and(|step| is_on_subject(step.shape))
            })
    }

    /// Whether a worker refetches one row so often that the run would never become idle.
    fn is_stuck_on_a_row(&mut self) -> bool {
        let (now, steps) = (self.clock.now(), self.state.record.steps().len());
        let is_due = now > self.patience() && now - self.last_news < QUIET || steps > LOOP_STEPS_MAX;
        if !is_due || now < self.last_reading + GAP {
            return false;
        }
        self.last_reading = now;
        suspects(self.state.testbed, &self.state.record, now).iter().any(|suspect| suspect.interval < QUIET)
    }

    pub(super) async fn has_ended(&mut self) -> Result<bool, Failure> {
        let (now, patience) = (self.clock.now(), self.patience());
        let quiet = now - self.last_news;
        let is_first = self.plan == Plan::Serial;
        let limit = patience * if is_first { FIRST_PATIENCES_MAX } else { PATIENCES_MAX };
        if is_first && self.is_stuck_on_a_row() || now > limit {
            self.excuse(Reason::NeverAtRest);
            return Ok(true);
        } else if quiet < QUIET || now < self.last_reading + GAP || self.is_under_way() {
            return Ok(false);
        } else if self.hasten_delayed_job().await? {
            self.note_news();
            return Ok(false);
        }
        let (settle, is_patient) = (self.state.testbed.file.settle.unwrap_or_default(), quiet < patience);
        let unfinished = self.trail.unfinished(&self.guide.usual, self.has_extra_effect());
        let awaits_after = !self.state.testbed.file.after.is_empty() && self.effects_before_after.is_none();
        let is_done =
            self.has_done(if awaits_after { &self.guide.effects_before_after } else { &self.guide.effects });
        let is_unknown =
            self.plan == Plan::Serial || self.state.record.has_fault() && !self.has_extra_effect();
        if is_patient && (unfinished.is_some() || is_unknown && quiet < LONG_QUIET.max(settle)) {
            return Ok(false);
        }
        let missing = unfinished.map(|place| Reason::SampleUnfinished { place: Some(place) });
        let missing = missing.or((!is_done).then_some(Reason::SampleUnfinished { place: None }));
        if awaits_after {
            if is_done || !is_patient {
                if let Some(reason) = missing.filter(|_| self.plan != Plan::Serial) {
                    self.excuse(reason);
                }
                self.effects_before_after = Some(self.changing_effects.clone());
                self.note_news();
            }
            return Ok(false);
        }
        self.last_reading = now;
        let (results, _) = invariants(self.state.testbed, &self.state.record).await?;
        let is_right = results.iter().all(|result| result.holds());
        let has_ended = match self.plan {
            _ if !is_patient => true,
            Plan::Serial => is_done && is_right,
            _ if is_right => is_done || quiet > LONG_QUIET,
            _ => is_done && (!self.rests || quiet > REST.max(settle)),
        };
        if let Some(reason) = missing.filter(|_| has_ended) {
            self.excuse(reason);
        }
        Ok(has_ended)
    }
}
