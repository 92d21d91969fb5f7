//! The one logical time of a run. Only a move advances it, and rows, keys and messages then get older together.
//!
//! When nothing else can move, time goes to the next deadline, as far as the horizon. [`super::deadlines`] finds it.

use std::collections::BTreeSet;
use std::time::Duration;

use script::Failure;
use tokio::time::Instant;

use super::leases::{Aging, Holder};
use super::workers::Retry;
use super::{Halt, Run};
use crate::file::{Located, Parts, failure_at};
use crate::report::doubt::Reason;
use crate::step::edits::Edit;
use crate::step::queues::has_optional_reaper;
use crate::step::rows::RowChange;
use crate::step::times::{self, Found};
use crate::step::{ActorId, Fault, StepBody};

/// After this many deadlines in one run, each step of time is at least [`GROWTH`] times the last. So a job that
/// reschedules itself for ever reaches the horizon.
pub const EXACT_PASSAGES: usize = 6;
const GROWTH: u32 = 4;
/// Time goes this much beyond a deadline, so that equal delays end together whichever was set first.
const SLACK: Duration = Duration::from_secs(2);

/// How far time may go in each run.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Horizon {
    pub limit: Duration,
    /// The invariants are also read before time passes this, since the work of a deadline there could hide a violation.
    pub checkpoint: Option<Duration>,
    /// Time passes on trial for a poll that leaves it to its process to compare times.
    pub has_guesses: bool,
}

impl Horizon {
    pub fn of(file: &Parts) -> Self {
        Self { limit: file.horizon(), checkpoint: None, has_guesses: true }
    }
}

/// Something that happens once enough time has passed.
#[derive(Debug, Clone)]
pub struct Deadline {
    /// From the present.
    pub after: Duration,
    /// Who can move then.
    pub actor: ActorId,
    pub kind: DeadlineKind,
    /// As a report names it.
    pub subject: String,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum DeadlineKind {
    /// A client tries again after the lease that it left behind.
    Retry,
    /// A lease that a fault left behind ends.
    Lease,
    /// A broker's message expires or arrives.
    Message,
    /// A poll finds a job that was delayed by up to two minutes.
    ShortDelay,
    /// A poll finds work for another reason, which may be a deadline of the business.
    Poll,
    /// A poll returns rows with times, which its process may be waiting for.
    Guess,
}

/// A deadline that a run has passed.
#[derive(Debug, Clone)]
pub struct Passage {
    pub deadline: Deadline,
    /// Since the run began.
    pub due: Duration,
    /// The step in which time passed.
    pub step: usize,
}

/// Work that was still waiting for time when a run ended.
#[derive(Debug, Clone)]
pub struct Postponed {
    pub subject: String,
    pub line: usize,
    /// Hashes of what has caused it, such as the statement that wrote each of its rows.
    pub origins: Vec<u64>,
}

pub struct Clock {
    pub horizon: Horizon,
    began: Instant,
    now: Duration,
    last_step: Duration,
    /// A request or a job has ended since short delays were last looked for, and how many have been ended early.
    pub(super) may_have_short_delay: bool,
    pub(super) short_delays: usize,
    /// The next deadline of a poll, if that is known.
    pub(super) poll_deadline: Option<Option<Duration>>,
    /// What the move that is offered will do.
    next: Option<(Deadline, Aging)>,
}

impl Clock {
    pub fn new(horizon: Horizon) -> Self {
        Self {
            horizon,
            began: Instant::now(),
            now: Duration::ZERO,
            last_step: Duration::ZERO,
            may_have_short_delay: false,
            short_delays: 0,
            poll_deadline: None,
            next: None,
        }
    }

    pub fn now(&self) -> Duration {
        self.now
    }

    /// The rows have also aged by the real time of the run, which a busy machine makes longer.
    fn age_of_run(&self) -> Duration {
        self.now + self.began.elapsed()
    }

    pub fn remaining(&self) -> Duration {
        self.horizon.limit.saturating_sub(self.age_of_run())
    }

    /// The step that reaches a deadline within the horizon, if `passages` have been made.
    pub(super) fn step_to(&self, after: Duration, passages: usize) -> Duration {
        let least = if passages < EXACT_PASSAGES { Duration::ZERO } else { GROWTH * self.last_step };
        let step = (after + SLACK + self.began.elapsed()).max(least).min(self.remaining()).max(after);
        Duration::from_secs(step.as_secs_f64().ceil() as u64)
    }

    fn crosses_checkpoint(&self, by: Duration) -> bool {
        self.horizon
            .checkpoint
            .is_some_and(|checkpoint| self.now <= checkpoint && checkpoint < self.age_of_run() + by)
    }
}

impl Run<'_> {
    /// An actor that has something to do once time has passed. Call it when none can move.
    pub(super) async fn actor_waiting_for_time(&mut self) -> Result<Option<ActorId>, Failure> {
        self.clock.next = match self.next_deadline().await? {
            Some(deadline) => {
                let by = self.clock.step_to(deadline.after, self.record.passages.len());
                let holder = match deadline.kind {
                    DeadlineKind::Retry => Holder::Struck(deadline.actor),
                    _ => Holder::AnyStruck,
                };
                Some((deadline, Aging { by, holder, is_shared: true }))
            }
            None => self.lease_beyond_the_clock().await?,
        };
        Ok(self.clock.next.as_ref().map(|(deadline, _)| deadline.actor))
    }

    pub(super) async fn pass_time(&mut self, actor: ActorId) -> Result<(), Halt> {
        let Some((deadline, aging)) = self.clock.next.take() else { return Ok(()) };
        if aging.is_shared && self.clock.crosses_checkpoint(aging.by) {
            self.read_invariants_before(&deadline).await?;
        }
        if deadline.kind == DeadlineKind::Retry {
            self.actors[actor].client.waits_since = None;
            self.leases.note_wait(actor);
        }
        let (due, step) = (self.clock.now + deadline.after, self.record.steps.len());
        self.record.passages.push(Passage { deadline, due, step });
        let changes = self.age(actor, aging, |changes| Fault::TimePasses(changes, aging.by)).await?;
        self.doubt_optional_reaper(&changes);
        Ok(())
    }

    /// Makes a step of time, which the transcript shows as `fault`. Returns the rows that it changed.
    pub(super) async fn age(
        &mut self,
        actor: ActorId,
        aging: Aging,
        fault: impl FnOnce(Vec<RowChange>) -> Fault,
    ) -> Result<Vec<RowChange>, Failure> {
        self.record.first_aging.get_or_insert(self.record.steps.len());
        let changes = self.age_rows(aging).await?;
        self.add_step(actor, StepBody::Fault(fault(changes.clone())));
        self.age_keys(actor, aging);
        if aging.is_shared {
            self.clock.now += aging.by;
            self.clock.last_step = aging.by;
            for step in self.rig.brokers.change(|broker| broker.age(aging.by)) {
                self.add_step(actor, step.into());
            }
        }
        self.mark_periodic_rounds(&changes.iter().map(|change| change.table.oid).collect(), &BTreeSet::new());
        self.allow_retries(Retry::AfterChange, None);
        self.rig.brokers.change(|broker| broker.note_effect(None));
        self.outdate_trials();
        self.may_have_notified = true;
        Ok(changes)
    }

    /// A row that a paused actor has locked stays as it is, as it would for a reaper.
    async fn age_rows(&mut self, aging: Aging) -> Result<Vec<RowChange>, Failure> {
        let mut changes = Vec::new();
        for edit in self.row_edits(aging) {
            changes.extend(self.rig.database.edit(&[edit]).await?.unwrap_or_default());
        }
        for edit in self.rig.heartbeats_mut().refresh() {
            drop(self.rig.database.edit(&[edit]).await?);
        }
        for (database, reaper) in self.reapers(aging.holder) {
            match self.rig.database.edit(&[Edit::Sql(database, reaper.text)]).await? {
                Ok(changed) => changes.extend(changed),
                Err(error) if error.is_lock_timeout => {}
                Err(error) => {
                    return Err(failure_at(reaper.line, format!("the reaper failed: {}", error.message)));
                }
            }
        }
        self.leases.note_aged(aging, &changes);
        Ok(changes)
    }

    /// What [`Self::age_rows`] would do, for a trial.
    pub(super) fn trial_edits(&mut self, aging: Aging) -> Vec<Edit> {
        let mut edits = self.row_edits(aging);
        if !edits.is_empty() {
            edits.extend(self.rig.heartbeats_mut().refresh());
        }
        edits.extend(
            self.reapers(aging.holder).into_iter().map(|(database, reaper)| Edit::Sql(database, reaper.text)),
        );
        edits
    }

    /// While a request may follow, the setup's rows that no worker polls stay as they are, since they may be its login.
    pub(super) fn row_edits(&self, aging: Aging) -> Vec<Edit> {
        let has_requests = !self.rig.file.after.is_empty()
            || (0..self.rig.cast.sessions).any(|actor| self.has_more_to_do(actor));
        self.leases.edits(aging, |table| !has_requests || self.rig.background().is_polled(table.oid))
    }

    /// The times near the present in the run's messages, each with its destination.
    fn times_in_messages(&self) -> Vec<(String, Found)> {
        self.rig.brokers.ask(|broker| {
            let mut all = Vec::new();
            for message in broker.published().iter().map(|published| &published.message) {
                let body = String::from_utf8_lossy(message.body.as_deref().unwrap_or_default());
                let near = times::find(&body).filter(|time| time.is_within(self.rig.file.reach()));
                all.extend(near.map(|time| (message.address.destination().to_owned(), time)));
            }
            all
        })
    }

    /// A consumer may compare such a time with its own clock, which has not moved: a deadline that has passed, or any
    /// time if a message has waited.
    pub(super) fn excuse_time_in_message(&mut self) {
        if self.clock.now.is_zero() {
            return;
        }
        let has_waited =
            self.record.passages.iter().any(|passage| passage.deadline.kind == DeadlineKind::Message);
        let matters = |found: &Found| {
            has_waited || (0.0..self.clock.now.as_secs_f64()).contains(&found.seconds_ahead())
        };
        if let Some((destination, _)) = self.times_in_messages().into_iter().find(|(_, found)| matters(found))
        {
            self.record.excuses.add(Reason::TimeInMessage { destination }.at(self.rig.cast.line_of(0)));
        }
    }

    pub(super) fn reaper_of(&self, actor: ActorId) -> Option<&Located> {
        let worker = self.rig.cast.declared_worker(&self.rig.file, self.process_of(actor))?;
        worker.reaper.as_ref().filter(|_| self.is_worker(actor))
    }

    /// Each with its database.
    fn reapers(&self, holder: Holder) -> Vec<(usize, Located)> {
        if holder == Holder::Finished {
            return Vec::new();
        }
        let reaper = |owner| {
            Some((
                self.rig.cast.launch(&self.rig.file, self.process_of(owner)).database.unwrap_or(0),
                self.reaper_of(owner)?.clone(),
            ))
        };
        self.leases.owners(holder).into_iter().filter_map(reaper).collect()
    }

    /// A job that we have freed may stay stuck for ever in production, unless the file gives its reaper.
    fn doubt_optional_reaper(&mut self, changes: &[RowChange]) {
        let was_struck = |table: u32| self.leases.of(Holder::AnyStruck).any(|row| row.table.oid == table);
        let is_freed =
            |change: &RowChange| has_optional_reaper(&change.table) && was_struck(change.table.oid);
        if changes.iter().any(is_freed) && self.reapers(Holder::AnyStruck).is_empty() {
            self.record.doubts.add(Reason::OptionalReaper.at(self.rig.cast.line_of(0)));
        }
    }
}
