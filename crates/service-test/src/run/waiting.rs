//! Decides when an actor has sent all the operations that it will send before its next step.
//!
//! A request may send several statements at once, or keep working after its response. So on the first visit
//! to a state the run waits until the process is idle, and later runs expect the same operations.
//! [`super::recovery`] handles any that arrive later. Waiting answers parked polls and updates
//! [`super::Timing`], but never releases a held operation.

use std::collections::BTreeMap;
use std::time::Duration;

use sql_check::Failure;
use tokio::time::Instant;

use super::clients::response_choice;
use super::delays::Delay;
use super::deliveries::Deliveries;
use super::timing::Continuation;
use super::{Halt, RunState, Workers};
use crate::limits::waits::{self, DISMISS_PAUSE};
use crate::report::doubt::{Reason, Silence, Stall};
use crate::step::hash;
use crate::step::ids::{ActorId, ProcessId};
use crate::transport::Stage;
use crate::world::calls::cycle_of;
use crate::world::router::{Line, Owner};
use crate::world::{Pending, Testbed};

/// How often a request must resume right after a faked poll reply before the poll is taken for its own query.
const COINCIDENCES_MAX: u32 = 3;

/// Watches one actor for *progress*: a further operation, or its response.
pub(super) struct Watch {
    actor: ActorId,
    process: ProcessId,
    since: Instant,
    arrivals: u64,
    /// The awaited response, or `None` if none was outstanding when the watch began.
    pending: Option<Pending>,
}

impl Watch {
    pub(super) fn of(state: &RunState, actor: ActorId) -> Self {
        let (process, arrivals) = (state.place_of(actor), state.router().arrivals(actor));
        let pending = state.lane(actor).pending.clone().filter(|pending| !pending.has_come());
        Self { actor, process, since: Instant::now(), arrivals, pending }
    }

    pub(super) fn actor(&self) -> ActorId {
        self.actor
    }

    pub(super) fn since(&self) -> Instant {
        self.since
    }

    pub(crate) fn has_new_response(&self) -> bool {
        self.pending.as_ref().is_some_and(Pending::has_come)
    }

    pub(crate) fn has_progress(&self, testbed: &Testbed) -> bool {
        testbed.router().arrivals(self.actor) != self.arrivals || self.has_new_response()
    }

    /// Waits up to `limit` for the actor's next operation or response. Returns whether one arrived.
    pub(super) async fn wait(&self, testbed: &mut Testbed, limit: Duration) -> Result<bool, Failure> {
        self.wait_or(testbed, limit, |_| false).await?;
        Ok(self.has_progress(testbed))
    }

    /// Waits up to `limit` for progress, a process exit or `is_met`. Returns false on timeout.
    pub(crate) async fn wait_or(
        &self,
        testbed: &mut Testbed,
        limit: Duration,
        is_met: impl Fn(&Testbed) -> bool,
    ) -> Result<bool, Failure> {
        let has_exited = |testbed: &Testbed| testbed.fleet.exit_of(self.process).is_some();
        testbed
            .wait_until(limit, |testbed| self.has_progress(testbed) || has_exited(testbed) || is_met(testbed))
            .await
    }
}

/// The state and time at which an actor was last assumed to have no more operations to send.
#[derive(Clone, Copy)]
struct Quiet {
    state_hash: u64,
    since: Instant,
}

#[derive(Default)]
pub(super) struct Waiter(BTreeMap<ActorId, Quiet>);

impl Waiter {
    pub(crate) fn note_crash(&mut self, actor: ActorId) {
        self.0.remove(&actor);
    }

    /// Waits until the actor stops sending. Returns its state hash if an expected response never came.
    pub(crate) async fn await_silence(
        &mut self,
        state: &mut RunState<'_>,
        actor: ActorId,
        workers: &Workers,
        deliveries: &Deliveries,
    ) -> Result<Option<u64>, Halt> {
        while state.expected_exit(actor).is_none() && !state.notice_exit() && !state.record.is_aborted() {
            let (watch, lane) = (Watch::of(state, actor), state.lane(actor));
            let mut held: Vec<_> = state.held_work(actor).iter().map(|(_, held)| held.shape).collect();
            let is_at_end = held.is_empty() && !lane.is_blocked;
            held.extend(response_choice(state, actor).map(|response| response.offered.shape));
            held.sort_unstable();
            let state_hash = hash((
                lane.history,
                &held,
                lane.earlier_operations,
                lane.is_blocked,
                state.is_in_flight(actor),
            ));
            let mut known = state.timing.continuation(state_hash);
            if is_at_end && watch.pending.is_some() || is_waiting_for_callee(state, actor) {
                match known {
                    Some(Continuation::AwaitsWorker) => state.testbed.await_idle(watch.process).await?,
                    _ if await_owed(state, &watch, state_hash).await? => continue,
                    _ => return Ok(Some(state_hash)),
                }
            } else {
                // Do not trust a cached "nothing follows" where the state hash omits something relevant:
                // which call resumed, which rows a poll found, or an imminent exit.
                let is_ambiguous = works_in_several_calls(state, actor)
                    || is_at_end && workers.seems_idle(state, actor)
                    || state.has_met_outage(actor);
                known.take_if(|known| *known == Continuation::Nothing && is_ambiguous);
                if is_at_end && workers.is_probing && workers.round_of(actor).is_some() {
                    // What follows a try may depend on the count of tries, so only the next poll shows its end.
                    known = None;
                }
                match known {
                    Some(Continuation::More(delay)) => {
                        _ = watch.wait(state.testbed, waits::for_expected(delay)).await?
                    }
                    Some(_) => {}
                    None if overlaps_earlier_request(state, actor) => {
                        look_beside_earlier_request(state, &watch).await?
                    }
                    None => {
                        look_for_more(state, &watch, is_at_end.then(|| hash((&lane.path, &held)))).await?
                    }
                }
                if is_at_end && !watch.has_progress(state.testbed) && state.is_worker(actor) {
                    let is_new = known.is_none() || state.has_met_outage(actor);
                    if deliveries.is_open(actor) {
                        deliveries.await_end(state, &watch, is_new).await?
                    } else {
                        let since = Instant::now();
                        workers.await_end(state, &watch, is_new).await?;
                        if !watch.has_progress(state.testbed) && workers.round_of(actor).is_some() {
                            Delay::Poll.note(state, actor, since);
                        }
                    }
                }
                let delay = watch.has_progress(state.testbed).then(|| watch.since.elapsed());
                state.timing.note(state_hash, delay.map_or(Continuation::Nothing, Continuation::More));
                self.0.insert(actor, Quiet { state_hash, since: watch.since });
            }
            if !watch.has_progress(state.testbed) {
                break;
            }
            Delay::Silence.note(state, actor, watch.since);
        }
        Ok(None)
    }

    /// Halts the run if an unexpected operation arrived, since earlier choices did not account for it.
    pub(crate) fn check_for_surprise(&self, state: &mut RunState) -> Result<(), Halt> {
        if std::mem::take(&mut state.testbed.background_mut().has_news) || state.testbed.brokers.take_news() {
            return Err(Halt::Learned);
        }
        let Some(mut surprise) = state.testbed.gate().take_surprise() else { return Ok(()) };
        let in_process = state.actors().filter(|actor| {
            state.place_of(*actor) == surprise.process
                || state.lane(*actor).callees.contains(&surprise.process)
        });
        let quiet = |actor: ActorId| Some((actor, *self.0.get(&actor)?));
        let last_quiet = in_process.filter_map(quiet).max_by_key(|(_, quiet)| quiet.since);
        let latest = surprise.owner.and_then(quiet).or(last_quiet);
        let has_come_before = state.timing.surprises.contains_key(&surprise.key);
        if let Some((actor, Quiet { state_hash, since })) = latest
            && (surprise.owner.is_some()
                || has_come_before && since.elapsed() < waits::JUST_MISSED.max(state.timing.patience))
        {
            state.timing.note(state_hash, Continuation::More(since.elapsed()));
            surprise.owner = Some(actor);
        }
        Err(Halt::Surprised(surprise))
    }
}

/// Whether the actor has called a service that is still working, but has no statement or call pending.
fn is_waiting_for_callee(state: &RunState, actor: ActorId) -> bool {
    let place = state.place_of(actor);
    let is_pending = |line: &Line| {
        line.is_waiting() || line.stage() == Stage::Running || line.call().is_some() && !line.is_orphan
    };
    state.router().callees_of(actor).any(|callee| callee == place)
        && !state.router().lines_of(actor).any(|line| line.process == place && is_pending(line))
}

/// Whether the actor has several service calls in flight, or one whose caller crashed and will retry it.
fn works_in_several_calls(state: &RunState, actor: ActorId) -> bool {
    let calls = state.router().lines_of(actor).filter(|line| line.call().is_some());
    calls.map(|line| 1 + usize::from(line.is_orphan)).sum::<usize>() > 1
}

/// Waits until the process is idle, to see whether it sends more. If the request or job seems finished,
/// `path` is the hash of its code path, and this also waits briefly for timers that it set.
async fn look_for_more(state: &mut RunState<'_>, watch: &Watch, path: Option<u64>) -> Result<(), Failure> {
    state.testbed.await_idle(watch.process).await?;
    let Some(path) = path.filter(|_| !watch.has_progress(state.testbed)) else { return Ok(()) };
    let least = if state.testbed.brokers.has_kafka() { waits::PRODUCER_BATCH } else { waits::AFTER_NEW_PATH };
    // Cache timer delays by code path, since the same steps in any order set the same timers.
    let wait = match state.timing.continuation(path) {
        _ if state.timing.note_path(path) => least.max(state.timing.patience),
        Some(Continuation::More(delay)) => waits::for_expected(delay),
        _ => return Ok(()),
    };
    let since = Instant::now();
    if !watch.wait(state.testbed, wait).await? {
        // The timer may have fired, and its work may still wait for a core or for a connection.
        state.testbed.await_idle(watch.process).await?;
    }
    if watch.has_progress(state.testbed) {
        state.timing.note(path, Continuation::More(since.elapsed()));
    }
    Ok(())
}

/// Whether a request is in flight, and all that its client has held may be left from earlier requests.
fn overlaps_earlier_request(state: &RunState, actor: ActorId) -> bool {
    state.is_in_flight(actor) && !state.held_work(actor).is_empty() && !state.has_own_work(actor)
}

/// Waits for an overlapping request as long as requests have taken alone. Its next operation is not certain to
/// come, because it may need a connection that the earlier request holds.
async fn look_beside_earlier_request(state: &mut RunState<'_>, watch: &Watch) -> Result<(), Failure> {
    let timing = &state.timing;
    let usual = if state.has_response(watch.actor) { timing.longest_delay() } else { timing.longest_silence };
    let wait = usual + waits::AFTER_NEW_PATH.max(timing.patience);
    state.testbed.await_idle(watch.process).await?;
    watch.wait(state.testbed, wait).await?;
    state.testbed.await_idle(watch.process).await
}

/// Waits for the next operation or response of a request with nothing held. Returns false on timeout.
/// `state_hash` identifies the request's situation, under which its continuation is remembered.
async fn await_owed(state: &mut RunState<'_>, watch: &Watch, state_hash: u64) -> Result<bool, Failure> {
    let Watch { actor, process, since, .. } = *watch;
    let (limit, mut pause) = (state.stall_limit(), DISMISS_PAUSE);
    let mut made_up = state.router().made_up_replies(actor);
    while since.elapsed() < limit {
        let got_made_up_reply = move |testbed: &Testbed| testbed.router().made_up_replies(actor) > made_up;
        let wait = pause.min(limit.saturating_sub(since.elapsed()));
        let has_timed_out = !watch.wait_or(state.testbed, wait, got_made_up_reply).await?;
        if !watch.has_progress(state.testbed) {
            // On a busy machine the process may only be slow.
            state.testbed.await_idle(process).await?;
        }
        if watch.has_progress(state.testbed) || state.testbed.fleet.exit_of(process).is_some() {
            state.timing.longest_silence = state.timing.longest_silence.max(since.elapsed());
            Delay::Silence.note(state, actor, since);
            note_made_up_reply(state, actor, state_hash, got_made_up_reply(state.testbed));
            return Ok(true);
        }
        made_up = state.router().made_up_replies(actor);
        if has_timed_out {
            state.testbed.gate().dismiss_polls(process);
            pause *= 2;
        }
    }
    let cycle = cycle_of(&state.testbed.file, &state.testbed.cast, state.router(), Some(Owner::Actor(actor)));
    cycle.map_or(Ok(false), Err)
}

/// Marks the run inconclusive if a request only ever resumes after a faked empty reply to a poll. The
/// presumed poll may then be the request's own query.
fn note_made_up_reply(state: &mut RunState, actor: ActorId, state_hash: u64, got_made_up_reply: bool) {
    let times = state.timing.note_dismissal(state_hash, got_made_up_reply);
    if times > 0 {
        state.record.add_excuses([Reason::MadeUpReply.at(state.line_of(actor))]);
    }
    if times >= COINCIDENCES_MAX {
        state.doubt(actor, Reason::MadeUpReply);
    }
}

/// Aborts the run as inconclusive when a request hangs: a mutex, a full pool and a sleep look alike.
pub(crate) fn stall_silent(state: &mut RunState, actor: ActorId) {
    let paused: Vec<_> = state.rivals(actor).into_iter().map(|other| state.place_of(other)).collect();
    let silence = if paused.contains(&state.place_of(actor)) {
        Silence::PausedWorkInSameProcess
    } else if paused.is_empty() {
        Silence::Alone
    } else {
        Silence::PausedWorkElsewhere
    };
    state.stall(actor, Stall::SilentRequest(state.stall_limit(), silence));
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::run::fixture::*;

    fn working_after_response(milliseconds: u64) -> System {
        System::default().route("/", async move |process: Process| {
            process.later(milliseconds, async |process| _ = process.sql("delete from job").await);
            202
        })
    }

    #[test]
    fn work_right_after_a_response_is_awaited() {
        with_run("", working_after_response(5), async |run| {
            play(run, &[ANN]).await;
            assert!(run.state.has_response(ANN));
            assert_eq!(run.state.held_work(ANN).len(), 1);
        });
    }

    #[test]
    fn later_work_is_a_surprise() {
        with_run("", working_after_response(500), async |run| {
            play(run, &[ANN]).await;
            assert!(
                !Watch::of(&run.state, ANN).wait(run.state.testbed, Duration::from_secs(1)).await.unwrap()
            );
            assert!(matches!(run.waiter.check_for_surprise(&mut run.state), Err(Halt::Surprised(_))));
        });
    }
}
