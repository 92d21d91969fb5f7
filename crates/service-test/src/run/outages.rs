//! The `outage` fault: one actor's calls or publishes to a server fail without taking effect.
//!
//! The outage covers the actor's retries, all in one move, and ends with its next statement, ack, response or
//! exit, or after [`OUTAGE`]. Only the first run to reach a call site waits that long.
//!
//! The affected process may behave unusually, so for the rest of the run:
//!
//! - Timeouts are extended by the length of an outage, since the process may sleep before a retry.
//! - Nothing is learned from its idle jobs, since it may be waiting to reconnect.
//! - A worker that exits is restarted, as a supervisor would do.

use std::collections::{BTreeSet, HashMap};
use std::time::Duration;

use fake_brokers::{Act, Broker, Debt, Protocol, PublishError};
use serde::{Deserialize, Serialize};
use sql_check::Failure;
use tokio::time::Instant;

use super::delays::Delay;
use super::retries::HeldWork;
use super::waiting::Watch;
use super::{Action, Choice, Halt, Run, RunState};
use crate::file::FaultKind;
use crate::limits::CACHED_MAX;
use crate::limits::waits::{self, OUTAGE, POLL_ALLOWANCE};
use crate::report::doubt::{Reason, Stall};
use crate::step::ids::{ActorId, ChannelId, ProcessId, RoundId};
use crate::step::{CallError, Fault, Outage, StepBody, hash};
use crate::world::Testbed;
use crate::world::router::Owner;

/// The maximum number of failures injected into an actor that contacts other servers between retries.
const STRIKES_MAX: u32 = 12;

/// A failure that is tried in place of an outage, to reach code that the outage has left untested.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum OutageTrial {
    /// The broker answers one publish with an error that clients do not retry.
    Refusal,
    /// The outage ends as soon as the actor sends a different message or call.
    OneMessage,
}

/// The receiver of a call or a publish.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Server {
    /// An external API behind `{{outside}}`. Each kind of call, by hash, counts as a separate server.
    Outside(u64),
    Service(ProcessId),
    Broker(Protocol),
}

impl Server {
    fn of(state: &RunState, channel: ChannelId) -> Option<Self> {
        let (router, line) = (state.router(), state.router().line(channel)?);
        match router.step(channel)? {
            StepBody::Call(_) => Some(Self::Outside(router.operation(channel)?.shape)),
            StepBody::ServiceCall(_) => Some(Self::Service(line.call()?.callee)),
            StepBody::Broker(step) if step.act == Act::Publish => line.protocol().map(Self::Broker),
            _ => None,
        }
    }

    /// Advice on how to make the client in `process` give up before an outage of this server ends.
    fn remedy(self, testbed: &Testbed, process: ProcessId) -> &'static str {
        match self {
            Self::Broker(protocol) => {
                testbed.brokers.ask(|broker| broker.way_to_give_up(process.get(), protocol))
            }
            Self::Outside(_) | Self::Service(_) => "lower the retries of the HTTP client",
        }
    }
}

/// How the code at one call site reacts to an outage.
#[derive(Clone, Copy)]
enum Reaction {
    /// The actor stops retrying and continues.
    GoesOn,
    /// The actor tries until the server is back, so a short outage ends like a long one.
    Outlasts,
    /// The actor neither retries nor continues once the outage has lasted this long.
    FallsSilent(Duration),
}

/// The reaction to an outage observed at each call site, cached across runs.
#[derive(Default)]
pub(crate) struct KnownOutages {
    by_place: HashMap<u64, Reaction>,
    hidden_by: BTreeSet<&'static str>,
}

impl KnownOutages {
    /// The advice on retry settings, such as `max_attempts`, for the clients that kept retrying through an outage.
    pub(crate) fn hidden_by(&self) -> impl Iterator<Item = &'static str> {
        self.hidden_by.iter().copied()
    }
}

pub(super) struct Downtime {
    actor: ActorId,
    /// The number of the request or job that the outage hit.
    work: usize,
    process: ProcessId,
    server: Server,
    /// The hash of the first message or call that failed.
    content: Option<u64>,
    error: CallError,
    /// How many more failures may be injected. Zero means that the server is back.
    strikes_left: u32,
    /// The process has reached the server again.
    has_recovered: bool,
}

impl Downtime {
    /// Returns the action to execute for `choice`, replaced by a failure if its target server is down.
    pub(crate) fn apply_to(&mut self, state: &RunState, choice: &Choice) -> Action {
        let channel = if let Action::Release(channel) = choice.action { Some(channel) } else { None };
        let (server, is_own) = (channel.and_then(|id| Server::of(state, id)), choice.actor() == self.actor);
        // Redis commands do not end the outage, because a retry loop may count its attempts there.
        let is_command = matches!(channel.and_then(|id| state.router().step(id)), Some(StepBody::Command(_)));
        if state.lane(self.actor).work() != self.work {
            self.strikes_left = 0;
        }
        match channel.filter(|id| self.concerns(state, *id)) {
            Some(id) if is_own && self.strikes_left > 0 => return Action::Outage(id, self.error),
            Some(_) => self.has_recovered = true,
            None if is_own && server.is_none() && !is_command => self.strikes_left = 0,
            None => {}
        }
        choice.action
    }

    /// Whether the process may still take the server for down, as an open circuit breaker does.
    pub(crate) fn may_be_remembered(&self) -> bool {
        !self.has_recovered
    }

    fn concerns(&self, state: &RunState, channel: ChannelId) -> bool {
        state.router().line(channel).is_some_and(|line| line.process == self.process)
            && Server::of(state, channel) == Some(self.server)
    }

    /// Keeps the server down until the caller gives up or the outage ends. Returns how many retries failed.
    async fn sustain(
        &mut self,
        state: &mut RunState<'_>,
        place: u64,
        ending: &RetryEnd,
    ) -> Result<u32, Failure> {
        let is_trial = state.record.variation().outage_trial.is_some();
        let known = if is_trial {
            Some(Reaction::GoesOn)
        } else {
            state.timing.outages.by_place.get(&place).copied()
        };
        let is_unseen = matches!(self.server, Server::Broker(Protocol::Amqp | Protocol::Kafka));
        let length = match known {
            None => OUTAGE,
            // Allow extra time, so that jitter or a busy machine cannot change the known reaction.
            Some(Reaction::GoesOn) => 2 * OUTAGE,
            Some(Reaction::Outlasts) => Duration::ZERO,
            Some(Reaction::FallsSilent(after)) => after,
        };
        let began = Instant::now();
        let (retries, last_retry) = self.fail_retries(state, length, ending).await?;
        state.testbed.brokers.change(Broker::end_outage);
        let has_lost_queues = !consumes_again(state.testbed, self.process);
        let reaction = if !length.is_zero() && ending.has_come(state.testbed) {
            Delay::Outage.note(state, self.actor, began);
            Reaction::GoesOn
        } else {
            self.strikes_left = 0;
            // Broker reconnects are invisible here, so wait in full. Otherwise assume a growing backoff.
            let next_retry = if is_unseen { OUTAGE } else { (waits::TIMER + 3 * last_retry).min(OUTAGE) };
            let limit = match known {
                Some(Reaction::FallsSilent(_)) => Duration::ZERO,
                Some(Reaction::Outlasts) => OUTAGE,
                _ => next_retry,
            };
            let is_back = |testbed: &Testbed| {
                ending.has_come(testbed) || has_lost_queues && consumes_again(testbed, self.process)
            };
            if !state.testbed.wait_patiently(limit, is_back).await? {
                Reaction::FallsSilent(next_retry)
            } else if has_lost_queues || self.next_retry(state).is_some() {
                Reaction::Outlasts
            } else {
                Reaction::GoesOn
            }
        };
        if is_trial {
            self.strikes_left = 0;
            return Ok(retries);
        }
        let has_moved_on = self.next_retry(state).is_some_and(|next| content_of(state, next) != self.content);
        if has_moved_on || is_unseen && matches!(reaction, Reaction::GoesOn) {
            state.record.ask_for(OutageTrial::OneMessage);
        }
        let outages = &mut state.timing.outages;
        if matches!(reaction, Reaction::Outlasts) {
            outages.hidden_by.insert(self.server.remedy(state.testbed, self.process));
            match self.server {
                // The consumer's message was requeued with the connection, whatever its handler does next.
                Server::Broker(Protocol::Amqp) if has_lost_queues => {}
                Server::Broker(_) => state.record.ask_for(OutageTrial::Refusal),
                Server::Outside(_) | Server::Service(_) => {}
            }
        }
        if outages.by_place.len() < CACHED_MAX {
            outages.by_place.entry(place).or_insert(reaction);
        }
        Ok(retries)
    }

    fn next_retry(&self, state: &RunState) -> Option<ChannelId> {
        state.held_work(self.actor).into_iter().map(|(id, _)| id).find(|id| self.concerns(state, *id))
    }

    /// Fails retries until the actor moves on or `length` elapses. Returns their count and the last's time.
    async fn fail_retries(
        &self,
        state: &mut RunState<'_>,
        length: Duration,
        ending: &RetryEnd,
    ) -> Result<(u32, Duration), Failure> {
        let (began, mut retries, mut last_retry) = (Instant::now(), 0, Duration::ZERO);
        while !length.is_zero() {
            if let Some(retry) = self.next_retry(state) {
                if content_of(state, retry) != self.content {
                    if state.record.variation().outage_trial == Some(OutageTrial::OneMessage) {
                        break;
                    }
                    state.record.ask_for(OutageTrial::OneMessage);
                }
                state.testbed.wait_patiently(waits::FAILED_RETRY, |_| false).await?;
                if state.testbed.gate().fail(retry, self.error, false).is_none() {
                    break;
                }
                (retries, last_retry) = (retries + 1, began.elapsed());
            } else if ending.has_come(state.testbed) {
                break;
            } else if !state
                .testbed
                .wait_patiently(waits::GRACE_LOOK, |testbed| ending.has_come(testbed))
                .await?
            {
                // Answer parked polls, which may occupy the connection that the actor needs.
                state.testbed.gate().dismiss_polls(self.process);
            } else {
                continue;
            }
            if began.elapsed() >= length {
                break;
            }
        }
        Ok((retries, last_retry))
    }
}

/// Watches for the next operation, response, poll or exit of an actor whose call or publish has failed.
struct RetryEnd {
    watch: Watch,
    process: ProcessId,
    /// The operations that the actor had sent before the failure.
    earlier: Vec<ChannelId>,
    /// The worker's polling loop, whose next poll signals that the job has ended.
    round: Option<RoundId>,
}

impl RetryEnd {
    fn has_come(&self, testbed: &Testbed) -> bool {
        self.watch.has_new_response()
            || testbed.fleet.exit_of(self.process).is_some()
            || testbed
                .router()
                .held(Owner::Actor(self.watch.actor()))
                .any(|(id, _)| !self.earlier.contains(&id))
            || self.round.is_some_and(|round| testbed.router().parked(self.process, round).is_some())
    }
}

pub(super) fn choices(state: &RunState, actor: ActorId, channel: ChannelId) -> Vec<Choice> {
    let usual =
        Choice::fault(actor, Action::Outage(channel, CallError::Unavailable), FaultKind::Outage.name());
    let silent =
        Choice::fault(actor, Action::Outage(channel, CallError::Disconnected), "outage without an answer");
    match state.router().step(channel) {
        Some(StepBody::Call(_) | StepBody::ServiceCall(_)) => vec![usual, silent],
        Some(StepBody::Broker(step)) if step.act == Act::Publish => vec![usual],
        _ => Vec::new(),
    }
}

impl Run<'_> {
    pub(super) async fn inject_outage(
        &mut self,
        actor: ActorId,
        id: ChannelId,
        error: CallError,
    ) -> Result<(), Halt> {
        let state = &mut self.state;
        let Some((process, turn)) = state.router().line(id).map(|line| (line.process, line.turn)) else {
            return Ok(());
        };
        let Some(server) = Server::of(state, id) else { return Ok(()) };
        let job = self.deliveries.job_of_turn(turn);
        state.set_place(actor, Some(process));
        self.deliveries.begin_turn(state, actor, job.unwrap_or(state.lane(actor).jobs));
        let strikes_left = self.downtime.as_ref().map_or(STRIKES_MAX, |earlier| earlier.strikes_left) - 1;
        if strikes_left == 0 {
            let reason = Reason::OutageCutShort { tries: STRIKES_MAX };
            state.record.add_doubts([reason.at(state.line_of(actor))]);
        }
        let (work, content) = (state.lane(actor).work(), content_of(state, id));
        let downtime =
            Downtime { actor, work, process, server, content, error, strikes_left, has_recovered: false };
        let Some(outage) = self.strike(downtime, id).await? else { return Ok(()) };
        let state = &mut self.state;
        let step = state.add_step(actor, Fault::Outage(Box::new(outage)));
        if let Some(job) = job {
            state.record.assign_to_job(step, job);
        }
        state.record.add_shape(error);
        state.extend_history(actor, hash(("outage", error)));
        state.set_last_step_undone(actor, false);
        state.process_in_outage = Some(process);
        if state.testbed.file.invariants.is_empty() {
            // Without an invariant, runs are compared with serial runs, in which no call ever fails.
            state.doubt_run(Reason::OutageWithoutInvariant);
            state.excuse_run(Reason::OutageWithoutInvariant);
        }
        if state.record.variation().outage_trial == Some(OutageTrial::Refusal) {
            let reason = Reason::OutageHidden { remedy: server.remedy(state.testbed, process) };
            state.record.add_excuses([reason.at(state.line_of(actor))]);
        }
        self.workers.note_interruption(actor);
        // If the actor gives up, its lease runs out as after a crash.
        self.leases.abandon(actor, state.is_in_flight(actor));
        self.await_actor(actor).await
    }

    /// Fails a held operation and its retries.
    async fn strike(&mut self, mut downtime: Downtime, id: ChannelId) -> Result<Option<Outage>, Failure> {
        let (state, Downtime { actor, process, error, .. }) = (&mut self.state, &downtime);
        let (actor, process, began) = (*actor, *process, Instant::now());
        // Cache reactions per job, since retry limits may differ. A Kafka producer has only one limit.
        let work = (downtime.server != Server::Broker(Protocol::Kafka)).then_some(downtime.work);
        let mut place = hash((place_in_code(state, actor, id), work, error));
        let shape = state.router().operation(id).map(|operation| operation.shape);
        let blocks_polling =
            state.is_worker(actor) && state.testbed.brokers.debt(process) == Some(Debt::Poll);
        let ends_job = |round: &RoundId| {
            !state.round(*round).races_with_itself() && state.router().parked(process, *round).is_none()
        };
        let held = state.held(actor).into_iter().map(|(other, _)| other);
        let ending = RetryEnd {
            watch: Watch::of(state, actor),
            process,
            earlier: held.filter(|other| !downtime.concerns(state, *other)).collect(),
            round: self.workers.round_of(actor).filter(ends_job),
        };
        let paused = HeldWork::of_others(state, |other| other != actor);
        let trial = state.record.variation().outage_trial;
        let is_brief = state.record.variation().has_brief_outage || trial == Some(OutageTrial::Refusal);
        if trial == Some(OutageTrial::OneMessage) {
            state.testbed.brokers.change(Broker::stay_reachable);
        }
        let Some(mut outage) = state.testbed.gate().fail(id, *error, is_brief) else { return Ok(None) };
        if blocks_polling {
            state.testbed.await_idle(process).await?;
            if state.testbed.brokers.debt(process) == Some(Debt::Delete) && !ending.has_come(state.testbed) {
                // The handler has left its message to SQS. One full wait shows whether it retries all the same.
                place = hash(("polls again", state.line_of(actor), shape, error));
            }
        }
        match &mut outage {
            _ if is_brief => downtime.strikes_left = 0,
            // A fire-and-forget publisher never sees the error, so it does not retry.
            Outage::Publish(_, error) if !error.is_reported() => downtime.strikes_left = 0,
            Outage::Publish(..) => _ = downtime.sustain(state, place, &ending).await?,
            Outage::Call(.., tries) => *tries += downtime.sustain(state, place, &ending).await?,
        }
        paused.excuse_timeouts(state);
        let is_unnoticed = matches!(outage, Outage::Publish(_, PublishError::ConnectionClosed));
        if is_unnoticed || began.elapsed() > waits::SETTLE && state.testbed.file.setup.requests.is_empty() {
            // Restart, so that a closed connection or a long backoff does not leak into the next run.
            state.testbed.restarts.request();
        }
        self.downtime = Some(downtime);
        Ok(Some(outage))
    }
}

/// Identifies a call site by hashing the held operation together with the actor's previous one.
fn place_in_code(state: &RunState, actor: ActorId, id: ChannelId) -> u64 {
    let before = state.record.moves().iter().rfind(|choice| choice.actor() == actor && !choice.is_fault());
    let before = before.filter(|choice| matches!(choice.action, Action::Release(_) | Action::Poll(_)));
    let shape = state.router().operation(id).map(|operation| operation.shape);
    hash((state.line_of(actor), before.map(|choice| choice.offered.shape), shape))
}

/// Hashes the destination and the body of a held call or publish, to tell a retry from the next message.
fn content_of(state: &RunState, id: ChannelId) -> Option<u64> {
    match state.router().step(id)? {
        StepBody::Call(call) | StepBody::ServiceCall(call) => Some(hash((&call.target, &call.body))),
        StepBody::Broker(publish) => Some(hash((&publish.subject, &publish.body))),
        _ => None,
    }
}

fn consumes_again(testbed: &Testbed, process: ProcessId) -> bool {
    testbed.brokers.debt(process) != Some(Debt::Rejoin) && testbed.brokers.is_subscribed(process)
}

/// Waits for a consumer to resubscribe after an outage, unless the actor still has held operations.
pub(crate) async fn await_consumers(state: &mut RunState<'_>, actor: ActorId) -> Result<(), Failure> {
    let process = state.place_of(actor);
    let is_back = |testbed: &Testbed| consumes_again(testbed, process);
    if !state.has_met_outage(actor) || !state.held_work(actor).is_empty() || state.record.is_aborted() {
        return Ok(());
    }
    let limit = state.timeout() + POLL_ALLOWANCE;
    if !Watch::of(state, actor).wait_or(state.testbed, limit, is_back).await? {
        state.stall(actor, Stall::NoRejoin(limit));
    }
    Ok(())
}
