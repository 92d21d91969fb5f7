//! Handles deadlocks that involve a Redis lock, which no server detects.
//!
//! Each actor's retry loop runs as one move, until it gives up or outlasts the grace period. If none gives up,
//! the lock with the shortest TTL expires, provided that is within `waits::LOOP`. Otherwise the run fails.

use std::collections::BTreeSet;
use std::time::Duration;

use tokio::time::Instant;

use super::record::Abort;
use super::retries::HeldWork;
use super::{Halt, Run, RunState};
use crate::analysis::deadlock::{Wait, cycle};
use crate::limits::waits;
use crate::report::doubt::span;
use crate::step::commands::{Command, Key};
use crate::step::ids::{ActorId, ChannelId, StepId};
use crate::step::{Fault, StepBody, hash};

/// The number of lock retries after which a loop is throttled, to limit the recorded steps.
const QUICK_TRIES: usize = 100;
const TRY_PAUSE: Duration = Duration::from_millis(20);
/// How often the other deadlocked actors may retry, so that their Redis clients do not time out.
const OTHERS_PAUSE: Duration = Duration::from_secs(2);

#[derive(Default)]
pub(super) struct Deadlocks {
    /// The lock waits in this run that exceeded our timeout, each identified by its first step.
    exhausted: BTreeSet<StepId>,
    /// The [`handler_of`] each actor that this run has really waited for, without skipping a known wait.
    awaited: BTreeSet<u64>,
}

impl Deadlocks {
    /// Whether the actor waits in a deadlock, and is known not to give up.
    pub(crate) fn is_exhausted(&self, state: &RunState, actor: ActorId) -> bool {
        !self.exhausted.is_empty()
            && cycle_of(state, actor).is_some_and(|waits| self.exhausted.contains(&waits[0].step))
    }
}

/// Returns the channel of the held Redis command with which a waiting actor retries its lock.
fn next_try(state: &RunState, wait: &Wait) -> Option<ChannelId> {
    let (key, _) = wait.key.as_ref()?;
    let [(channel, _)] = state.held_work(wait.actor)[..] else { return None };
    let is_try = matches!(state.router().step(channel)?, StepBody::Command(next) if next.keys.contains(key));
    (is_try && !state.has_response(wait.actor)).then_some(channel)
}

/// Returns the wait-for cycle that contains the actor, starting with the actor's own wait.
pub(crate) fn cycle_of(state: &RunState, actor: ActorId) -> Option<Vec<Wait>> {
    state.testbed.fleet.redis()?;
    let goes_on = |wait: &Wait| wait.key.is_none() || next_try(state, wait).is_some();
    cycle(state.record.steps(), actor).filter(|waits| waits.iter().all(goes_on))
}

/// The lock of the cycle that expires first, with its time to live.
fn first_to_expire(state: &RunState, waits: &[Wait]) -> Option<(Duration, Key)> {
    let server = state.testbed.fleet.redis()?;
    let keys = waits.iter().filter_map(|wait| wait.key.as_ref());
    let lives = keys.filter_map(|(key, taken)| Some((server.time_to_live(key)?, *taken, key)));
    lives.min().map(|(time, _, key)| (time, key.clone()))
}

/// How long a deadlocked actor gets to give up: the grace period, but no less than any other retry loop.
fn patience(state: &RunState) -> Duration {
    state.testbed.grace.length.max(waits::LOOP)
}

/// A hash of the code that an actor runs: its program, and the route of its request.
fn handler_of(state: &RunState, actor: ActorId) -> u64 {
    let mut own = state.record.steps().iter().filter(|step| step.actor == actor);
    let request = own.rfind(|step| matches!(step.body, StepBody::Request(_)));
    hash((state.testbed.cast.first_twin(state.place_of(actor)), request.map(|step| step.body.outline())))
}

impl Run<'_> {
    /// Runs a deadlocked actor's retry loop until it gives up or times out. `cycle[0]` is its own wait.
    pub(super) async fn wait_in_deadlock(&mut self, actor: ActorId, cycle: &[Wait]) -> Result<(), Halt> {
        let expiry = first_to_expire(&self.state, cycle);
        let mut limit = patience(&self.state).min(expiry.as_ref().map_or(Duration::MAX, |(time, _)| *time));
        let name = hash((self.state.line_of(actor), &self.state.lane(actor).path, limit));
        if self.state.timing.loops.deadlocked.contains(&name) {
            limit = Duration::ZERO;
        } else if !self.deadlocks.awaited.insert(handler_of(&self.state, actor)) {
            // The actor's timeout ran during the wait for its peer, whose code showed no limit on tries.
            limit = limit.min(waits::LOOP);
        }
        // Only a wait that ends is repeated in later runs, so only that counts against the time limit.
        let spent = self.state.testbed.grace.spent.get();
        self.state.testbed.grace.spent.set(spent + limit);
        if !self.retry_for(limit, cycle).await? {
            self.state.testbed.grace.spent.set(spent);
            self.deadlocks.awaited.clear();
            return Ok(());
        }
        self.state.timing.loops.deadlocked.insert(name);
        self.deadlocks.exhausted.insert(cycle[0].step);
        if cycle.iter().all(|wait| wait.key.is_none() || self.deadlocks.exhausted.contains(&wait.step)) {
            self.deadlocks = Deadlocks::default();
            end_deadlock(&mut self.state, cycle, expiry);
        }
        Ok(())
    }

    /// Lets the first actor of the cycle retry its lock for `limit`. Returns whether the deadlock persists.
    async fn retry_for(&mut self, limit: Duration, cycle: &[Wait]) -> Result<bool, Halt> {
        let (began, mut others_tried) = (Instant::now(), Instant::now());
        let bystanders =
            HeldWork::of_others(&self.state, |other| cycle.iter().all(|wait| wait.actor != other));
        for tries in 0.. {
            let is_last = began.elapsed() >= limit;
            let mut waiters = &cycle[..1];
            if others_tried.elapsed() > OTHERS_PAUSE {
                others_tried = Instant::now();
                waiters = cycle;
                self.state.testbed.fallback.note_progress();
            }
            let goes_on = self.try_again(waiters).await?;
            bystanders.excuse_timeouts(&mut self.state);
            if !goes_on {
                return Ok(false);
            } else if is_last {
                break;
            } else if tries > QUICK_TRIES {
                self.state.testbed.wait_until(TRY_PAUSE, |_| false).await?;
            }
        }
        Ok(true)
    }

    /// Lets each waiting actor retry its Redis lock once. Returns whether the deadlock persists.
    async fn try_again(&mut self, waits: &[Wait]) -> Result<bool, Halt> {
        for wait in waits.iter().filter(|wait| wait.key.is_some()) {
            let Some(channel) = next_try(&self.state, wait) else { return Ok(false) };
            let cause = self.state.record.steps().next_key();
            self.keys.forget_tries();
            self.start(wait.actor, channel).await;
            self.collect(cause).await?;
            if self.state.record.is_aborted() || cycle_of(&self.state, wait.actor).is_none() {
                return Ok(false);
            }
        }
        Ok(true)
    }
}

/// Breaks a deadlock by expiring a lock with a short TTL, or aborts the run if there is none.
fn end_deadlock(state: &mut RunState, cycle: &[Wait], expiry: Option<(Duration, Key)>) {
    let waited = expiry.as_ref().map_or(Duration::MAX, |(time, _)| *time).min(patience(state));
    if let Some((time, key)) = expiry.filter(|(time, _)| *time <= waits::LOOP) {
        let changes = state.testbed.fleet.redis().map(|server| server.expire(std::slice::from_ref(&key)));
        let expired = Command::expiry(vec![key], changes.unwrap_or_default());
        state.add_step(cycle[0].actor, Fault::TimePasses(Vec::new(), time));
        state.add_step(cycle[0].actor, StepBody::Command(Box::new(expired)));
        return;
    }
    let actors: BTreeSet<_> = cycle.iter().map(|wait| wait.actor).collect();
    let names: Vec<_> = actors.into_iter().map(|actor| state.record.actors()[actor].name.as_str()).collect();
    state.record.note_abort(Abort::Deadlock(format!(
        "{} wait for each other, and none gave up within {}",
        names.join(" and "),
        span(waited)
    )));
}
