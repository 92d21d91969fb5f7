//! Decides when a sampled run is over, and whether its result is inconclusive.

use std::time::Duration;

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

/// The state of a run in which nothing is in progress.
enum Lull {
    /// Some work is half done, or the run has not been quiet for long enough to tell.
    TooShort,
    /// The expected writes and calls have occurred.
    WorkDone,
    /// Some expected write or call has not occurred, and may still come.
    WorkMissing,
    /// The timeout for missing work has passed. The reason names what is missing, if anything is.
    TimedOut(Option<Reason>),
}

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
        let lull = self.lull(quiet);
        match lull {
            Lull::TooShort => Ok(false),
            _ if self.awaits_after() => {
                self.begin_after(lull);
                Ok(false)
            }
            _ => {
                self.last_reading = now;
                self.ends_in(lull, quiet).await
            }
        }
    }

    /// Whether the test file has `after` requests that have not begun.
    fn awaits_after(&self) -> bool {
        !self.state.testbed.file.after.is_empty() && self.effects_before_after.is_none()
    }

    fn settle(&self) -> Duration {
        self.state.testbed.file.settle.unwrap_or_default()
    }

    /// What it means that nothing has happened for the time `quiet`.
    fn lull(&self, quiet: Duration) -> Lull {
        let unfinished = self.trail.unfinished(&self.guide.usual, self.has_extra_effect());
        let usual = if self.awaits_after() { &self.guide.effects_before_after } else { &self.guide.effects };
        let is_done = unfinished.is_none() && self.has_done(usual);
        if quiet >= self.patience() {
            return Lull::TimedOut((!is_done).then_some(Reason::SampleUnfinished { place: unfinished }));
        }
        // The first run has no model, and a fault may cause work that the first run did not have.
        let may_do_more =
            self.plan == Plan::Serial || self.state.record.has_fault() && !self.has_extra_effect();
        if unfinished.is_some() || may_do_more && quiet < LONG_QUIET.max(self.settle()) {
            Lull::TooShort
        } else if is_done {
            Lull::WorkDone
        } else {
            Lull::WorkMissing
        }
    }

    /// Lets the `after` requests begin, unless work before them may still come.
    fn begin_after(&mut self, lull: Lull) {
        match lull {
            Lull::TooShort | Lull::WorkMissing => return,
            Lull::TimedOut(Some(missing)) if self.plan != Plan::Serial => self.excuse(missing),
            Lull::TimedOut(_) | Lull::WorkDone => {}
        }
        self.effects_before_after = Some(self.changing_effects.clone());
        self.note_news();
    }

    /// Reads the invariants, and decides whether this lull is the end of the run.
    async fn ends_in(&mut self, lull: Lull, quiet: Duration) -> Result<bool, Failure> {
        let (results, _) = invariants(self.state.testbed, &self.state.record).await?;
        let holds = results.iter().all(|result| result.holds());
        let is_first = self.plan == Plan::Serial;
        let missing = match lull {
            Lull::TimedOut(missing) => missing,
            Lull::WorkDone if holds => None,
            // Background work may still repair the violation.
            Lull::WorkDone if !is_first && (!self.rests || quiet > REST.max(self.settle())) => None,
            Lull::WorkMissing if holds && !is_first && quiet > LONG_QUIET => {
                Some(Reason::SampleUnfinished { place: None })
            }
            Lull::TooShort | Lull::WorkDone | Lull::WorkMissing => return Ok(false),
        };
        if let Some(reason) = missing {
            self.excuse(reason);
        }
        Ok(true)
    }
}
