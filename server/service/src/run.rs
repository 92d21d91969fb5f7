//! One run: the steps of clients and workers, released one at a time in the order that the caller chooses.
//!
//! [`Run::offer`] lists what can happen next, [`Run::take`] makes one of those moves and waits until every actor is held
//! again, and [`Run::finish`] reads what the run has left.

mod batches;
mod burst;
mod cdc;
mod clients;
pub mod clock;
mod deadlines;
mod deliveries;
mod ending;
mod faults;
mod flood;
mod keys;
mod leases;
mod moves;
mod rebalances;
pub mod record;
mod recovery;
mod rest;
mod retries;
pub mod sampling;
mod short_delays;
mod statements;
mod timing;
mod waiting;
mod workers;

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use clients::ClientState;
use clock::{Clock, Horizon};
pub use ending::Reading;
use keys::KeyLeases;
pub use leases::Claim;
use leases::Leases;
pub use moves::{Action, Choice};
use record::{Abort, Record};
use retries::Repeats;
use script::Failure;
use search::Offer;
use statements::Sent;
pub use timing::Timing;
use tokio::time::Instant;
use tracing::trace;
use workers::WorkerState;

use crate::file::Assumption;
use crate::limits::STEPS_MAX;
use crate::report::doubt::{Doubt, Reason, Stall};
use crate::step::queues::is_library_table;
use crate::step::rows::ColumnId;
use crate::step::{Actor, ActorId, ActorKind, Step, StepBody, outline_of, times};
use crate::transport::ChannelId;
use crate::world::Renewal;
use crate::world::router::Surprise;
use crate::world::{Phase, Readiness, Rig, World};

/// A session, and the index of one of its requests.
pub type RequestId = (ActorId, usize);

/// Why a run was not completed.
pub enum Halt {
    Failed(Failure),
    /// Something came that no actor was expected to send. Call [`Runner::recover`].
    Surprised(Surprise),
    /// The run has taught us something that changes which moves are offered, so earlier runs cannot be replayed.
    Learned,
}

impl From<Failure> for Halt {
    fn from(failure: Failure) -> Self {
        Self::Failed(failure)
    }
}

/// A world, and what its runs have shown.
pub struct Runner<'w> {
    pub world: &'w mut World,
    pub timing: Timing,
    pub horizon: Horizon,
    /// The columns that never get older, since the processes use their times as values.
    pub fixed_columns: BTreeSet<ColumnId>,
}

/// How a run differs from the file.
#[derive(Debug, Clone, Default, PartialEq, Eq, Hash)]
pub struct Variation {
    /// Requests that are left out.
    pub skipped: BTreeSet<RequestId>,
    /// All sessions go to the first process.
    pub shares_one_process: bool,
    /// A consumer at work is offered every message that its prefetch or its polls have room for.
    pub floods_consumers: bool,
    /// Crashes, lost responses and the expiry of workers are offered even if the file does not list them.
    pub offers_other_faults: bool,
    /// Every sequence starts further ahead.
    pub advances_sequences: bool,
    /// The fault `expire` makes a request's rows older than any lease is long.
    pub expires_beyond_horizon: bool,
}

/// What every kind of actor has.
#[derive(Default)]
struct ActorState {
    /// A hash of its steps since its request or job began, in any order.
    history: u64,
    /// The same, with each kind of step counted once.
    path: BTreeSet<u64>,
    /// A crash after its last step leaves what a crash before it does.
    is_last_step_undone: bool,
    repeats: Repeats,
    /// The state in which it was last taken to have sent everything.
    quiet: Option<waiting::Quiet>,
    /// The process in which its work last went on, if a call or an earlier request has taken it elsewhere.
    place: Option<usize>,
    /// The processes that its present request or job has called.
    callees: BTreeSet<usize>,
    /// The messages of a broker that its present job has got.
    open_deliveries: u32,
    /// The source of the first of them.
    busy_with: u64,
    client: ClientState,
    worker: WorkerState,
}

pub struct Run<'r> {
    rig: &'r mut Rig,
    timing: &'r mut Timing,
    variation: Variation,
    actors: Vec<ActorState>,
    /// The actor that moved last, without counting steps that no other can notice.
    last: Option<ActorId>,
    /// Operations that were started and whose results their process has not got.
    sent: Vec<Sent>,
    /// Responses with 2xx so far.
    accepted: usize,
    leases: Leases,
    keys: KeyLeases,
    /// When a step last changed what a poll may find.
    last_change: Instant,
    /// Something has committed since the listeners were last asked.
    may_have_notified: bool,
    clock: Clock,
    /// An invariant was false at the horizon's checkpoint.
    wrong_before_deadline: Option<Doubt>,
    /// Polls are made although their trials find nothing.
    is_checking_trials: bool,
    /// Change data capture repeats what the next commit makes it send.
    cdc_will_crash: bool,
    /// By step: the line of the `[[cdc]]` that has published it.
    cdc_lines: BTreeMap<usize, usize>,
    /// The messages that it has repeated.
    repeated_changes: usize,
    /// For the router's turns: the consumer's job that sent what came then.
    job_of_turn: BTreeMap<u64, u32>,
    /// In a burst: the lanes of connections that several sessions may use.
    connection_lanes: BTreeMap<usize, ActorId>,
    pub record: Record,
}

impl<'w> Runner<'w> {
    pub fn new(world: &'w mut World) -> Self {
        Self {
            horizon: Horizon::of(&world.file),
            world,
            timing: Timing::default(),
            fixed_columns: BTreeSet::new(),
        }
    }

    /// The search must then begin again.
    pub async fn give_up_renewal(&mut self) -> Halt {
        self.timing.is_warm = false;
        self.world.give_up_renewal().await.map_or_else(Halt::from, |()| Halt::Learned)
    }

    pub async fn begin(&mut self, variation: &Variation) -> Result<Run<'_>, Halt> {
        if self.world.renewal != Renewal::Failed {
            self.world.reset().await?;
        }
        if self.world.renewal == Renewal::Failed {
            return Err(self.give_up_renewal().await);
        }
        if variation.advances_sequences {
            self.world.rig.database.advance_sequences().await?;
        }
        Ok(self.new_run(variation))
    }

    fn new_run(&mut self, variation: &Variation) -> Run<'_> {
        let id_of =
            |actor: ActorId| self.world.file.sessions.get(actor).map_or(0, |session| session.client_id);
        let clients =
            (0..self.world.cast.actors.len()).map(|actor| self.world.new_client(id_of(actor))).collect();
        let mut run = Run {
            actors: self.world.cast.actors.iter().map(|_| ActorState::default()).collect(),
            record: Record::new(self.world, variation),
            leases: Leases::new(
                self.world.file.horizon(),
                self.world.file.reach(),
                self.fixed_columns.clone(),
            ),
            rig: &mut self.world.rig,
            timing: &mut self.timing,
            variation: variation.clone(),
            last: None,
            sent: Vec::new(),
            accepted: 0,
            keys: KeyLeases::default(),
            last_change: Instant::now(),
            may_have_notified: false,
            clock: Clock::new(self.horizon.clone()),
            wrong_before_deadline: None,
            is_checking_trials: false,
            cdc_will_crash: false,
            cdc_lines: BTreeMap::new(),
            repeated_changes: 0,
            job_of_turn: BTreeMap::new(),
            connection_lanes: BTreeMap::new(),
        };
        let saved = &self.world.timed_rows;
        run.leases.seed(&saved.rows, saved.read_at.map(times::since).unwrap_or_default());
        run.prepare_clients(clients);
        run
    }
}

impl Run<'_> {
    fn actor(&self, actor: ActorId) -> &Actor {
        &self.record.actors[actor]
    }

    fn is_worker(&self, actor: ActorId) -> bool {
        self.actor(actor).kind == ActorKind::Worker
    }

    /// The process of a worker, or of a client's latest request.
    fn process_of(&self, actor: ActorId) -> usize {
        self.actor(actor).process
    }

    /// The process in which the actor's work goes on.
    fn place_of(&self, actor: ActorId) -> usize {
        self.actors[actor].place.unwrap_or_else(|| self.process_of(actor))
    }

    /// Says that the actor's work goes on where this channel's operation leads.
    fn move_with(&mut self, actor: ActorId, channel: ChannelId) {
        if let Some(line) = self.rig.router().line(channel) {
            self.actors[actor].place = Some(line.receiver());
            self.actors[actor].callees.extend(line.call().map(|call| call.callee));
        }
    }

    fn has_open_call(&self, actor: ActorId) -> bool {
        self.rig.router().callees_of(actor).next().is_some()
    }

    /// The line of the file that the actor's present work belongs to.
    fn line_of(&self, actor: ActorId) -> usize {
        match self.request_of(actor) {
            Some((_, request)) => request.line,
            None => self.rig.cast.line_of(self.process_of(actor)),
        }
    }

    /// Returns the step's index.
    fn add_step(&mut self, actor: ActorId, body: StepBody) -> usize {
        let state = &self.actors[actor];
        let attempt = if self.is_worker(actor) { state.worker.jobs.max(1) } else { state.client.repeats + 1 };
        self.record.add(Step {
            actor,
            line: self.line_of(actor),
            attempt,
            process: self.place_of(actor),
            body,
        })
    }

    /// Says that what the actor's process sends next is the actor's.
    fn release(&mut self, actor: ActorId) {
        self.release_job(actor, self.actors[actor].worker.jobs);
    }

    /// The same for one of a consumer's jobs, which may overlap.
    fn release_job(&mut self, actor: ActorId, job: u32) {
        let place = self.place_of(actor);
        let turn = self.rig.gate().begin_turn(actor, place, self.actors[actor].callees.clone());
        if self.actors[actor].open_deliveries > 0 {
            self.job_of_turn.insert(turn, job);
        }
    }

    /// Makes the moves that `choose` picks, until it picks none or none is left.
    pub async fn follow(
        &mut self,
        mut choose: impl FnMut(&[Choice], &Offer) -> Option<usize>,
    ) -> Result<(), Halt> {
        loop {
            let (choices, offer) = self.offer().await?;
            let Some(index) = choose(&choices, &offer) else { return Ok(()) };
            trace!(index, offered = ?Vec::from_iter(choices.iter().map(|choice| (choice.actor(), choice.action))), "move chosen");
            self.take(choices[index]).await?;
        }
    }

    /// Runs on to the end without a preemption or a fault.
    pub async fn complete(&mut self) -> Result<(), Halt> {
        let mut plan = search::Plan::serial();
        self.follow(|_, offer| plan.choose(offer)).await
    }

    /// Makes a move, and waits until every actor is held, waits for a lock or has ended.
    pub async fn take(&mut self, choice: Choice) -> Result<(), Halt> {
        let (actor, cause) = (choice.actor(), self.record.steps.len());
        if !choice.offered.is_forced {
            self.note_mover(actor);
        }
        self.record.moves.push(choice);
        self.rig.end_closed_backends().await?;
        self.actors[actor].place = None;
        match choice.action {
            Action::Send => self.send(actor).await?,
            Action::Respond => self.respond(actor).await?,
            Action::Release(channel) => self.start(actor, channel).await,
            Action::Repeat(channel) => self.repeat_until_it_changes(actor, channel).await?,
            Action::Poll(round) => self.poll(actor, round).await?,
            Action::Deliver(_) | Action::DeliverBatch(..) | Action::DeliverWithNext(_) => {
                self.deliver(actor, choice.action).await?
            }

            Action::AutoCommit => self.auto_commit(actor, false),
            Action::AutoCommitAndCrash => {
                self.auto_commit(actor, true);
                self.crash(actor).await?;
            }
            Action::PassTime => self.pass_time(actor).await?,
            Action::Crash => self.crash_before_next_step(actor).await?,
            Action::CrashCaller(process) => {
                self.actors[actor].place = Some(process);
                self.crash(actor).await?;
            }
            Action::CrashCdc(channel) => self.commit_and_crash_cdc(actor, channel).await,
            Action::LoseResponse => self.lose_response(actor),
            Action::LoseCall(channel) => self.lose_call(actor, channel).await?,
            Action::Expire => self.expire(actor).await?,
        }
        self.collect(cause).await?;
        self.restart_crashed().await?;
        if self.record.steps.len() >= STEPS_MAX {
            self.stall(actor, Stall::TooManySteps);
        }
        Ok(())
    }

    fn note_mover(&mut self, actor: ActorId) {
        if self.last.replace(actor) == Some(actor) {
            return;
        }
        let others = (0..self.actors.len()).filter(|other| *other != actor);
        for other in Vec::from_iter(others.filter(|other| self.is_under_way(*other))) {
            self.record.is_concurrent = true;
            self.actors[other].worker.note_interruption();
        }
        self.actors.iter_mut().for_each(|state| state.repeats = Repeats::default());
    }

    /// Waits for a crashed process to be ready again, unless its start waits for a lock of a paused actor.
    async fn restart_crashed(&mut self) -> Result<(), Failure> {
        for process in self.rig.cast.processes() {
            if self.rig.router().phase(process) == Phase::Starting && self.record.abort.is_none() {
                Readiness::of(process).wait(self.rig).await?;
                self.doubt_recovery(process);
                self.add_unscheduled_steps();
            }
        }
        Ok(())
    }

    /// What a process does as it starts is one block. If it reads rows of the run without a lock and then acts, another
    /// process could have come in between.
    fn doubt_recovery(&mut self, process: usize) {
        let reads = self.rig.gate().take_start_reads();
        let has_acted = self.rig.router().has_acted_unscheduled(process);
        let is_rival = |actor: ActorId| self.process_of(actor) != process && self.is_under_way(actor);
        let is_atomic = self.rig.file.assume.contains(&Assumption::AtomicRoutines);
        if !has_acted || is_atomic || !(0..self.actors.len()).any(is_rival) {
            return;
        }
        let of_user = self.leases.rows().filter(|row| !is_library_table(&row.table));
        let written = BTreeSet::from_iter(of_user.map(|row| row.table.oid));
        let analysis = &mut self.rig.analysis;
        let is_racy = |(database, read): &&(usize, Rc<str>)| {
            analysis.tables_read(*database, read).is_some_and(|tables| !tables.is_disjoint(&written))
        };
        if let Some((_, read)) = reads.iter().find(is_racy) {
            let reason = Reason::RecoveryNotInterleaved {
                process: self.rig.cast.title(process),
                read: outline_of(read),
            };
            self.doubt(self.rig.cast.worker_in(process), reason);
        }
    }

    /// Shows what a process wrote or called as it started.
    fn add_unscheduled_steps(&mut self) {
        for (process, body) in self.rig.gate().take_unscheduled() {
            let step = self.add_step(self.rig.cast.worker_in(process), body);
            self.record.steps[step].process = process;
            self.leases.record(&self.record.steps, step, 0);
        }
    }

    /// Ends the run, because an actor makes no progress.
    fn stall(&mut self, actor: ActorId, stall: Stall) {
        let work = match self.request_of(actor) {
            Some((_, request)) => format!("{} of {}", request.title(), self.actor(actor).name),
            None => format!("the worker {}", self.actor(actor).name),
        };
        let doubt = Reason::Stall { actor: work, stall }.at(self.line_of(actor));
        let process = self.place_of(actor);
        self.record.abort.get_or_insert(Abort::Stall { doubt, process });
    }

    fn doubt(&mut self, actor: ActorId, reason: Reason) {
        self.record.doubts.add(reason.at(self.line_of(actor)));
    }
}
