//! Executes one run, releasing the steps of clients and workers one at a time in the caller's order.
//!
//! [`Run::follow`] is the loop: [`Run::offer`] lists the possible moves, and [`Run::take`] makes one and
//! waits until every actor is paused again. [`Run::finish`] reads the final state.
//!
//! Each concern has a type of its own, which changes only itself and the shared [`RunState`]. Moves that span
//! several concerns are methods of `Run`, in `steps`, `faults`, `outages` or `deadlocks`.
//!
//! | term | meaning |
//! |---|---|
//! | actor | a client session, a worker, or a service's background work |
//! | held operation | a statement, command or call that a proxy has paused until the scheduler releases it |
//! | move | one scheduling decision: an actor's next step, or a fault |
//! | shape | a hash that identifies an operation across runs, ignoring its values |
//! | round | the operations that a worker sends in one iteration of its polling loop |
//! | parked poll | a poll that the proxy holds until it would find work |
//! | trial | a dry run of a poll, in a transaction that is rolled back |
//! | aging | simulating elapsed time by moving stored timestamps into the past |
//! | horizon | the limit on simulated time in a run |
//! | surprise | an operation that the scheduler did not expect, usually from a timer |
//! | doubt, excuse | a reason not to trust a passing run (doubt) or a failing run (excuse) |

mod acks;
mod after;
mod backoff;
mod burst;
mod cdc;
mod choice;
mod clients;
pub(crate) mod clock;
mod counters;
mod deadlines;
mod deadlocks;
mod delays;
mod deliveries;
mod doubts;
mod ending;
mod endless;
mod faults;
#[cfg(test)]
mod fixture;
mod idle_polls;
mod inbox;
mod job;
mod keys;
mod known_tries;
mod leases;
mod metrics;
mod moves;
mod outages;
mod pauses;
mod probes;
mod reapers;
pub(crate) mod record;
mod recovery;
mod repeated_jobs;
mod rest;
mod retries;
pub(crate) mod sampling;
mod senders;
mod state;
mod statements;
mod steps;
mod timing;
mod tries;
mod waiting;
mod workers;

use std::collections::BTreeSet;
use std::time::Duration;

use backoff::Backoff;
use cdc::Connector;
pub(crate) use choice::{Action, Choice};
use clients::Clients;
use clock::{Clock, Deadline, Horizon, SHORT_DELAY};
use deadlines::Deadlines;
use deadlocks::Deadlocks;
use delays::Delay;
use deliveries::Deliveries;
pub(crate) use ending::Reading;
use endless::LoopWatch;
use fake_brokers::Broker;
use inbox::Inbox;
use keys::KeyLeases;
pub(crate) use leases::Claim;
use leases::{Aging, Holder, Leases};
use moves::Moves;
use outages::Downtime;
pub(crate) use outages::OutageTrial;
use record::Record;
use retries::Loops;
use schedule_search::Offer;
use sql_check::Failure;
use state::RunState;
use statements::Statements;
pub(crate) use timing::Timing;
use tokio::time::Instant;
use tracing::trace;
use waiting::Waiter;
use workers::Workers;

use crate::file::FaultKind;
use crate::limits::{CALLS_MAX, PAUSES_MAX, STEPS_MAX};
use crate::report::doubt::{Reason, Stall};
use crate::step::ids::{ActorId, ClientId, RoundId};
use crate::step::rows::TableColumn;
use crate::step::{StepBody, hash, times};
use crate::world::router::Surprise;
use crate::world::{Phase, Renewal, Testbed, World};

/// One of the requests of a session, or of `[[after]]`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) struct RequestId {
    pub actor: ActorId,
    /// How many requests the actor has before this one.
    pub position: usize,
}

/// Why a run was not completed.
#[derive(Debug)]
pub(crate) enum Halt {
    Failed(Failure),
    /// An unexpected operation arrived, usually from a timer. Call [`Runner::recover`].
    Surprised(Surprise),
    /// Newly discovered behaviour changes the possible moves, so the search must restart.
    Learned,
}

impl From<Failure> for Halt {
    fn from(failure: Failure) -> Self {
        Self::Failed(failure)
    }
}

/// Starts runs against the system under test, and keeps what is learned across runs.
pub(crate) struct Runner<'w> {
    pub world: &'w mut World,
    pub timing: Timing,
    pub horizon: Horizon,
    /// Timestamp columns that simulated time must not shift, because they are data and not deadlines.
    pub fixed_columns: BTreeSet<TableColumn>,
    /// The first serial run, if it ended the test because it looped, or left a message unacknowledged.
    pub unfinished_run: Option<Record>,
}

/// Per-run overrides of the behaviour that the test file specifies.
#[derive(Debug, Clone, Default, PartialEq, Eq, Hash)]
pub(crate) struct Variation {
    /// The requests that this run does not send.
    pub skipped: BTreeSet<RequestId>,
    /// Whether all sessions use the first process of each service.
    pub shares_one_process: bool,
    /// Whether a busy consumer receives as many messages as its prefetch limit or polls allow.
    pub floods_consumers: bool,
    /// Whether to offer crashes, lost responses and lease expiry even if the test file omits them.
    pub offers_other_faults: bool,
    /// Whether to advance all database sequences first, so that generated ids differ from other runs.
    pub advances_sequences: bool,
    /// Whether `expire` backdates a request's rows by years, to end even the longest lease.
    pub expires_beyond_horizon: bool,
    /// An outage fails only one operation, as in the runs that earlier releases saved.
    pub has_brief_outage: bool,
    /// The kind of failure that replaces the usual outage.
    pub outage_trial: Option<OutageTrial>,
    /// Whether a Kafka consumer can crash between two jobs, after its real auto-commit timer has fired.
    pub awaits_commit_timer: bool,
    pub quick_retries: Option<QuickRetries>,
    /// Which of the other placements the Kafka keys of the file's messages take, in place of their hashes.
    pub key_placement: Option<usize>,
}

/// A failing message, by its number, that is not deferred until it has had so many attempts.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, serde::Serialize, serde::Deserialize)]
pub(crate) struct QuickRetries {
    pub message: usize,
    pub attempts: usize,
}

pub(crate) struct Run<'r> {
    state: RunState<'r>,
    clients: Clients,
    workers: Workers,
    deliveries: Deliveries,
    statements: Statements,
    waiter: Waiter,
    loops: Loops,
    deadlocks: Deadlocks,
    cdc: Connector,
    clock: Clock,
    leases: Leases,
    keys: KeyLeases,
    downtime: Option<Downtime>,
    backoff: Backoff,
    loop_watch: Option<LoopWatch>,
    /// The actor that moved last, ignoring forced moves such as receiving a response.
    last: Option<ActorId>,
    /// The deadline to advance to if the currently offered [`Action::PassTime`] is chosen.
    offered_deadline: Option<(Deadline, Aging)>,
    /// The cached simulated times after which some worker's poll finds further work, in ascending order.
    times_until_work: Vec<Duration>,
    /// The value of [`Workers::changes`] for which the cached `times_until_work` are valid.
    measured_at: Option<u64>,
}

impl<'w> Runner<'w> {
    pub(crate) fn new(world: &'w mut World) -> Self {
        let horizon = Horizon::of(&world.file);
        Self {
            world,
            horizon,
            timing: Timing::default(),
            fixed_columns: BTreeSet::new(),
            unfinished_run: None,
        }
    }

    /// Stops logging in again (resending the setup's requests) before each run, and restarts the search.
    pub(crate) async fn give_up_renewal(&mut self) -> Halt {
        self.timing.is_warm = false;
        self.world.give_up_renewal().await.map_or_else(Halt::from, |()| Halt::Learned)
    }

    pub(crate) async fn begin(&mut self, variation: &Variation) -> Result<Run<'_>, Halt> {
        if self.timing.is_outdated {
            let is_warm = self.timing.is_warm;
            self.timing.forget();
            self.timing.is_warm = is_warm;
        }
        if self.world.renewal != Renewal::Failed {
            self.world.reset().await?;
        }
        if self.world.renewal == Renewal::Failed {
            return Err(self.give_up_renewal().await);
        }
        if variation.advances_sequences {
            self.world.testbed.database.advance_sequences().await?;
        }
        if let Some(placement) = variation.key_placement {
            self.world.testbed.brokers.change(|broker| broker.place_keys(placement));
        }
        Ok(self.new_run(variation))
    }

    fn new_run(&mut self, variation: &Variation) -> Run<'_> {
        let (world, actors) = (&*self.world, self.world.cast.actors.len());
        let mut leases = Leases::new(world.file.horizon(), world.file.reach(), self.fixed_columns.clone());
        leases.seed(&world.timed_rows.rows, world.timed_rows.read_at.map(times::since).unwrap_or_default());
        let id_of = |actor: ActorId| {
            world.file.sessions.get(actor).map_or(ClientId::FIRST, |session| session.client_id)
        };
        let clients = world.cast.actors.keys().map(|actor| world.new_client(id_of(actor))).collect();
        let record = Record::new(world, variation);
        let mut state = RunState::new(&mut self.world.testbed, &mut self.timing, record);
        Run {
            clients: Clients::new(&mut state, clients),
            state,
            workers: Workers::new(actors),
            deliveries: Deliveries::default(),
            statements: Statements::default(),
            waiter: Waiter::default(),
            loops: Loops::default(),
            deadlocks: Deadlocks::default(),
            cdc: Connector::default(),
            clock: Clock::new(self.horizon.clone()),
            leases,
            keys: KeyLeases::default(),
            downtime: None,
            backoff: Backoff::default(),
            loop_watch: None,
            last: None,
            offered_deadline: None,
            times_until_work: Vec::new(),
            measured_at: None,
        }
    }
}

impl<'r> Run<'r> {
    /// Makes the moves that `choose` picks, until it picks none or none is left.
    pub(crate) async fn follow(
        &mut self,
        mut choose: impl FnMut(&[Choice], &Offer) -> Option<usize>,
    ) -> Result<(), Halt> {
        // The boxes keep these large futures out of every caller's frame, which could overflow the stack.
        loop {
            let (choices, offer) = Box::pin(self.offer()).await?;
            Box::pin(self.probe_tries(&choices)).await?;
            let Some(index) = choose(&choices, &offer) else { return Ok(()) };
            trace!(index, offered = ?choices.iter().map(|choice| (choice.actor(), choice.action)).collect::<Vec<_>>(), "move chosen");
            Box::pin(self.take(choices[index])).await?;
            if let Some(worker) = self.workers.take_suspect() {
                return Box::pin(self.probe_repeats(worker)).await;
            }
        }
    }

    /// Executes one step or fault, then waits until every actor is paused, blocked on a lock or finished.
    pub(crate) async fn take(&mut self, choice: Choice) -> Result<(), Halt> {
        if self.workers.learn_endless_jobs(&mut self.state) {
            return Err(Halt::Learned);
        }
        let (actor, cause) = (choice.actor(), self.state.record.steps().next_key());
        if !choice.offered.is_forced && self.last.replace(actor) != Some(actor) {
            for paused in self.state.rivals(actor) {
                self.state.record.note_overlap();
                self.workers.note_interruption(paused);
            }
            self.loops = Loops::default();
        }
        self.state.record.add_move(choice);
        self.state.testbed.restarts.has_had_work = true;
        self.state.testbed.end_closed_backends().await?;
        self.state.set_place(actor, None);
        self.backoff.before(&mut self.state, &choice).await?;
        let action = self.downtime.as_mut().map_or(choice.action, |down| down.apply_to(&self.state, &choice));
        if choice.spread > 0 {
            self.state.testbed.brokers.change(|broker| broker.choose_spread(choice.spread));
        }
        self.act(actor, action).await?;
        self.collect(cause).await?;
        self.backoff.after(&choice);
        self.restart_crashed().await?;
        if let Some(stall) = LoopWatch::check(&mut self.loop_watch, &self.state, &choice, action) {
            self.state.stall(actor, stall);
        } else if self.state.record.steps().len() >= STEPS_MAX {
            self.state.stall(actor, Stall::TooManySteps);
        }
        Ok(())
    }

    async fn act(&mut self, actor: ActorId, action: Action) -> Result<(), Halt> {
        match action {
            Action::Send => self.send(actor).await?,
            Action::Respond => self.respond(actor).await?,
            Action::Release(channel) => self.start(actor, channel).await,
            Action::Repeat(channel) => {
                let since = Instant::now();
                match deadlocks::cycle_of(&self.state, actor) {
                    Some(cycle) => self.wait_in_deadlock(actor, &cycle).await?,
                    None => self.repeat(actor, channel).await?,
                }
                Delay::Retries.note(&mut self.state, actor, since);
            }
            Action::Poll(round) => Box::pin(self.poll_or_use_up_tries(actor, round)).await?,
            Action::Deliver(_) | Action::DeliverBatch(..) | Action::DeliverWithNext(_) => {
                self.deliver(actor, action).await?
            }
            Action::AutoCommit => deliveries::auto_commit(&mut self.state, actor, Broker::run_timer),
            Action::AutoCommitAndCrash if self.state.record.variation().awaits_commit_timer => {
                deliveries::await_commit_timer(&mut self.state, actor).await?;
                self.waiter.check_for_surprise(&mut self.state)?;
                deliveries::auto_commit(&mut self.state, actor, Broker::commit_at_close);
                self.crash(actor).await?;
            }
            Action::AutoCommitAndCrash => {
                deliveries::auto_commit(&mut self.state, actor, Broker::commit_before_crash);
                self.crash(actor).await?;
            }
            Action::PassTime => self.pass_time(actor).await?,
            Action::Crash => self.crash_before_next_step(actor).await?,
            Action::CrashCaller(process) => {
                self.state.set_place(actor, Some(process));
                self.crash(actor).await?;
            }
            Action::CrashCdc(channel) => {
                self.cdc.plan_crash();
                self.state.record.note_fault();
                self.start(actor, channel).await;
            }
            Action::CrashSender(repeat) => senders::crash(&mut self.state, actor, repeat),
            Action::LoseResponse => self.clients.lose_response(&mut self.state, actor),
            Action::LoseCall(channel) => self.lose_call(actor, channel).await?,
            Action::Expire => self.expire(actor).await?,
            Action::Pause(deadline) => self.pause(actor, deadline).await?,
            Action::Outage(channel, error) => self.inject_outage(actor, channel, error).await?,
        }
        Ok(())
    }

    /// The moves that are possible now. There are none once the run has ended.
    pub(crate) async fn offer(&mut self) -> Result<(Vec<Choice>, Offer), Halt> {
        let (mut choices, state) = (self.await_choices().await?, &self.state);
        if !choices.is_empty() {
            choices.extend(senders::crashes(state, &choices));
        }
        for choice in choices.iter_mut() {
            choice.offered.class = state.class_of(choice.actor()).get();
        }
        // Switching away from the last actor is a preemption only if it can continue its request or job.
        let can_go_on = |actor: ActorId| state.has_response(actor) || !state.held_work(actor).is_empty();
        let current = self.last.filter(|last| !self.moves().is_looping(*last) && can_go_on(*last));
        let offer = Offer {
            moves: choices.iter().map(|choice| choice.offered).collect(),
            current: current.map(ActorId::get),
        };
        Ok((choices, offer))
    }

    async fn await_choices(&mut self) -> Result<Vec<Choice>, Halt> {
        let deadline = Instant::now() + self.state.stall_limit();
        while !self.state.record.is_aborted() {
            self.waiter.check_for_surprise(&mut self.state)?;
            doubts::check_abandoned_calls(&mut self.state);
            self.look_for_work().await?;
            self.waiter.check_for_surprise(&mut self.state)?;
            let mut choices =
                self.moves().all(&|actor| self.holds_a_lease(actor) || self.pause_of(actor).is_some());
            choices.extend(self.pauses(&choices));
            if !choices.is_empty() {
                return Ok(choices);
            }
            let Some(stuck) = self.state.actors().find(|actor| self.state.is_under_way(*actor)) else {
                let paused = self.state.testbed.brokers.ask(Broker::paused_backlogs);
                self.offered_deadline = self.deadlines().next().await?;
                if let Some((next, _)) = &self.offered_deadline {
                    return Ok(vec![Choice::step(next.actor, Action::PassTime, hash("time passes"))]);
                }
                let last = self.moves().last();
                let is_over = last.iter().all(|choice| choice.actor() == self.state.testbed.cast.after());
                if is_over && pauses::await_resume(&mut self.state, &paused).await? {
                    continue;
                }
                return Ok(last);
            };
            // A timeout of the server or the process may still free the actor.
            if !self.state.testbed.pump(deadline).await? {
                let is_blocked = self.state.lane(stuck).is_blocked;
                self.state
                    .stall(stuck, if is_blocked { Stall::LockNeverReleased } else { Stall::NoWorkerLeft });
            }
            self.collect(self.state.record.steps().last_key().unwrap_or_default()).await?;
        }
        Ok(Vec::new())
    }

    /// Determines which workers have work now, or would have after simulated time passes.
    async fn look_for_work(&mut self) -> Result<(), Failure> {
        self.workers.wake_listeners(self.state.testbed).await?;
        if self.clock.may_end_short_delay()
            && let Some(worker) = self.deadlines().worker_after_short_delay().await?
        {
            self.clock.note_short_delay();
            self.age(worker, Aging { by: SHORT_DELAY, holder: Holder::Finished, is_shared: false }).await?;
        }
        // In a file with `horizon_seconds`, the fault `expire` may pause a request or a job until a poll
        // finds work.
        let (state, changes) = (&self.state, self.workers.changes());
        let can_pause = state.testbed.file.horizon.is_some()
            && state.testbed.file.faults.contains(&FaultKind::Expire)
            && !state.record.has_fault()
            && state.testbed.cast.after().earlier().any(|actor| state.is_under_way(actor));
        if can_pause && self.measured_at.replace(changes) != Some(changes) {
            self.times_until_work = self.deadlines().times_until_work().await?;
            if self.times_until_work.len() > PAUSES_MAX {
                self.times_until_work.truncate(PAUSES_MAX);
                self.state.doubt_run(Reason::TooManyDeadlines);
            }
        }
        self.workers.try_polls(&mut self.state).await
    }

    fn moves(&self) -> Moves<'_> {
        let Self { state, clients, workers, deliveries, loops, deadlocks, .. } = self;
        Moves { state, clients, workers, deliveries, loops, deadlocks }
    }

    fn deadlines(&mut self) -> Deadlines<'_, 'r> {
        let Self { state, clock, leases, keys, clients, workers, .. } = self;
        Deadlines { state, clock, leases, keys, clients, workers }
    }

    /// Runs on to the end without a preemption or a fault.
    pub(crate) async fn complete(&mut self) -> Result<(), Halt> {
        let mut plan = schedule_search::Plan::serial();
        self.follow(|_, offer| plan.choose(offer)).await
    }

    /// Completes the run serially, then evaluates the invariants and returns the record.
    pub(crate) async fn finish(mut self, reading: Reading) -> Result<Record, Halt> {
        self.complete().await?;
        let is_starting = |testbed: &Testbed| {
            testbed.cast.processes().any(|id| testbed.router().phase(id) == Phase::Starting)
        };
        while !self.state.record.is_aborted() && is_starting(self.state.testbed) {
            self.restart_crashed().await?;
        }
        if !self.state.record.is_aborted() {
            self.come_to_rest().await?;
            self.state.testbed.fallback.note_run();
        }
        if self.downtime.as_ref().is_some_and(Downtime::may_be_remembered)
            && self.state.testbed.file.setup.requests.is_empty()
        {
            self.state.testbed.restarts.request();
        }
        if self.state.record.has_server_error() {
            // Wait for the service to finish logging the error.
            self.state.testbed.await_all_idle().await?;
        }
        Ok(ending::read(self.state, self.leases, &self.cdc, &self.clock, reading).await?)
    }

    async fn come_to_rest(&mut self) -> Result<(), Halt> {
        if self.state.testbed.quiesce().await? {
            self.state.doubt_run(Reason::TransactionLeftOpen);
        }
        self.waiter.check_for_surprise(&mut self.state)?;
        if let Some(read) = self.state.testbed.take_outdated_read() {
            return Err(Halt::Surprised(read));
        }
        if self.state.testbed.calls.borrow().len() >= CALLS_MAX {
            self.state.doubt_run(Reason::TooManyCalls);
        }
        self.workers.doubt_failing_jobs(&mut self.state);
        if let Some(worker) = self.workers.stranded_worker(&self.state) {
            let reason = Reason::JobNeverEnded {
                worker: self.state.testbed.cast.title(self.state.process_of(worker)),
            };
            let doubt = reason.at(self.state.line_of(worker));
            self.state.record.add_doubts([doubt.clone()]);
            self.state.record.note_endless(worker, doubt);
        }
        if self.workers.have_work_in_sight() {
            self.state.record.note_work_in_sight();
        }
        self.add_unscheduled_steps();
        self.state.notice_exit();
        Ok(())
    }

    pub(crate) fn record(&self) -> &Record {
        &self.state.record
    }

    pub(crate) fn read_output(&mut self) {
        self.state.record.note_output(self.state.testbed.fleet.output());
    }

    /// Forces a real Kafka rebalance on each partition takeover, so that rebalance listeners run.
    pub(crate) fn rebalance_at_takeovers(&mut self) {
        self.state.testbed.brokers.change(Broker::rebalance_at_takeovers);
    }

    /// Returns the step that an action would record, without executing it, for manual stepping.
    pub(crate) fn preview(&self, actor: ActorId, action: Action) -> Option<StepBody> {
        match action {
            Action::Send => self.clients.next_request(&self.state, actor).ok().map(|(_, step)| step),
            Action::Respond => clients::reply_to(&self.state, actor).map(StepBody::Response),
            Action::Release(channel) | Action::Repeat(channel) => self.state.router().step(channel),
            Action::CrashSender(repeat) => {
                Some(self.state.testbed.brokers.ask(|broker| broker.describe_repeat(repeat)).into())
            }
            _ => Inbox::of(&self.state, actor).batch(action).pop().map(|message| message.step.into()),
        }
    }

    /// Returns the text of a polling query with secrets masked, for manual stepping.
    pub(crate) fn poll_text(&self, round: RoundId) -> String {
        let mut text = self.state.round(round).text.clone();
        self.state.record.secrets().mask(&mut text);
        text
    }
}
