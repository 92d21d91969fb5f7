//! Attributes each operation to an owner, such as a session or a worker, and holds it or lets it through.
//!
//! The first rule that applies decides. `RUST_LOG=service=debug` shows which.
//!
//! 1. An open transaction keeps its owner, and so does a call to another service.
//! 2. A standby's request for the leader's lock is held, and so is a known poll. The remaining statements of
//!    a skipped poll get their recorded "no work" replies.
//! 3. Job queue housekeeping, metrics queries, and everything during setup or startup run unscheduled.
//! 4. A notification belongs to the process's worker.
//! 5. Only one actor (session or worker) runs at a time, so it owns whatever its process sends meanwhile.
//! 6. Anything else is unexpected: a timer has fired.

mod gate;

use std::collections::{BTreeMap, BTreeSet, HashSet, VecDeque};
use std::rc::Rc;
use std::time::Duration;

pub(crate) use gate::Gate;
use sql_check::external::Role;
use tokio::time::Instant;
use tracing::debug;
use typed_index_collections::{TiVec, ti_vec};

use super::background::{Background, Round};
use super::heartbeats::Heartbeats;
use super::metrics::looks_like_metric;
use super::registrations::{Registrations, Values};
use super::standbys::{Standbys, has_lost_election};
use crate::file::cast::Cast;
use crate::limits::{CACHED_MAX, CALLS_MAX};
use crate::step::ids::{ActorId, ChannelId, DatabaseId, ProcessId, RoundId};
use crate::step::{StepBody, TransactionEnd};
use crate::transport::calls::Ends;
use crate::transport::{
    Backend, Effect, Finished, Operation, OperationKind, Probe, Recording, SharedChannel, Stage,
};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Owner {
    Actor(ActorId),
    /// A known polling query, which is held until the scheduler lets its worker run.
    Poll(RoundId),
    /// A standby's attempt to take the leader's lock, which is held until the leader crashes.
    Standby,
    /// The operation goes straight to its server, without waiting for the scheduler.
    Unscheduled,
    /// No request or job explains the operation, so it is held until it has been classified.
    Unexpected,
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) enum Mode {
    /// All operations run unscheduled, except for known polls, which stay held.
    #[default]
    Free,
    /// Each operation is held until the scheduler releases the session or worker that sent it.
    Scheduled,
    /// Operations are held while we learn polling loops or sample runs. None is reported as unexpected.
    Watching,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Phase {
    Stopped,
    /// The process is not yet ready for work. The setup command stays in this phase while it runs.
    Starting,
    Ready,
}

/// An operation that arrived while no session or worker was expected to send one, usually from a timer.
#[derive(Debug, Clone)]
pub(crate) struct Surprise {
    pub process: ProcessId,
    pub key: u64,
    pub effect: Effect,
    pub text: String,
    /// The actor whose transaction the operation continues, if any.
    pub owner: Option<ActorId>,
    /// A replayable copy of the query, if it looks like a metrics query such as a row count.
    pub metric: Option<Probe>,
}

/// A SQL statement or Redis command that a process ran during its startup.
pub(crate) struct StartStatement {
    /// The statement's database. `None` for a Redis command.
    pub database: Option<DatabaseId>,
    pub shape: u64,
    pub source: Rc<str>,
    /// The statement has returned rows without locking them.
    pub has_read_rows: bool,
    /// Whether the process had already sent LISTEN or SUBSCRIBE when it ran the statement.
    pub was_listening: bool,
}

/// The router's state for one connection or call, including who owns its current operation.
pub(crate) struct Line {
    pub process: ProcessId,
    pub(super) channel: SharedChannel,
    pub owner: Option<Owner>,
    /// When the connection's current operation arrived.
    pub arrived: Instant,
    pub turn: u64,
    /// The session or worker whose turn it was in this process when the current operation arrived.
    came_during: Option<ActorId>,
    /// The sequence number of the channel's last operation that was assigned an owner.
    routed: u64,
    /// Whether the call came through the external API stub's shared port, which does not identify its sender.
    is_shared: bool,
    /// Whether the current transaction is a job queue's housekeeping, which reports omit.
    is_maintenance: bool,
    /// Whether the current transaction began with a known metrics query.
    is_metric: bool,
    /// Whether this service call's caller was killed. The call then belongs to the callee, which continues.
    pub is_orphan: bool,
    /// The transaction has done nothing but prepare a statement.
    has_only_prepared: bool,
}

impl Line {
    pub(crate) fn stage(&self) -> Stage {
        self.channel.borrow().stage()
    }

    pub(crate) fn backend(&self) -> Option<Backend> {
        self.channel.borrow().backend()
    }

    pub(crate) fn is_in_transaction(&self) -> bool {
        self.backend().is_some_and(|backend| backend.is_in_transaction)
    }

    /// Whether the caller closed its HTTP connection before the response.
    pub(crate) fn is_abandoned(&self) -> bool {
        self.channel.borrow().is_abandoned()
    }

    pub(crate) fn spreads(&self) -> usize {
        self.channel.borrow().spreads()
    }

    pub(crate) fn protocol(&self) -> Option<fake_brokers::Protocol> {
        self.channel.borrow().protocol()
    }

    pub(crate) fn call(&self) -> Option<Ends> {
        self.channel.borrow().call()
    }

    /// The process that resumes when the current operation finishes, such as the recipient of a call.
    pub(crate) fn receiver(&self) -> ProcessId {
        self.call().filter(|_| !self.is_orphan).map_or(self.process, Ends::receiver)
    }

    fn is_parked(&self) -> bool {
        matches!(self.owner, Some(Owner::Poll(_))) && self.is_waiting()
    }

    /// The owner that the next operation inherits from an open transaction or service call. `None` if there
    /// is neither, or if the transaction has only prepared a statement or had its poll skipped.
    fn transaction_owner(&self) -> Option<Owner> {
        if self.call().is_some_and(|call| call.is_sent) {
            return self.owner;
        }
        match self.owner.filter(|_| self.is_in_transaction())? {
            Owner::Poll(_) => None,
            Owner::Standby => Some(Owner::Unscheduled),
            Owner::Unscheduled if self.has_only_prepared => None,
            owner => Some(owner),
        }
    }

    /// Whether the connection has an operation that was assigned an owner and waits to be released.
    pub(crate) fn is_waiting(&self) -> bool {
        let channel = self.channel.borrow();
        channel.is_holding() && channel.operation().is_some_and(|operation| operation.number == self.routed)
    }
}

#[derive(Default)]
pub(crate) struct Router {
    pub background: Background,
    pub(super) registrations: Registrations,
    pub heartbeats: Heartbeats,
    pub standbys: Standbys,
    /// Whether known polls are forwarded to the database instead of being held.
    frees_polls: bool,
    pub surprise: Option<Surprise>,
    /// The session or worker whose turn it is, and the process from which its next operation is expected.
    pub(super) awaited: Option<(ActorId, ProcessId)>,
    /// The other processes that the current request or job has called, which may still be working on it.
    visited: BTreeSet<ProcessId>,
    /// While a polling loop is being learned, the hash of its first statement, to detect the next iteration.
    pub(super) followed: Option<u64>,
    /// The writes and calls that ran without being scheduled, each with its process.
    pub(super) unscheduled: Vec<(ProcessId, StepBody)>,
    start_statements: Vec<StartStatement>,
    /// The process that committed last. `None` once change data capture has checked for new outbox rows.
    pub(super) last_committer: Option<ProcessId>,
    /// The (statement hash, result hash) pairs seen during the setup. `None` once the setup has ended.
    pub(super) setup_answers: Option<HashSet<(u64, u64)>>,
    cast: Cast,
    mode: Mode,
    lines: BTreeMap<ChannelId, Line>,
    phases: TiVec<ProcessId, Phase>,
    /// The recorded "no work" replies still to send for the rest of a skipped poll, by process and loop.
    dismissals: TiVec<ProcessId, BTreeMap<RoundId, VecDeque<(u64, Recording)>>>,
    /// The number of operations that were attributed to each session or worker.
    arrivals: TiVec<ActorId, u64>,
    /// For each actor, how many polling statements sent during its turns got a recorded "no work" reply.
    made_up_replies: TiVec<ActorId, u64>,
    /// Whether each actor's request was answered. A transaction that it left open may be back in a pool.
    has_ended: TiVec<ActorId, bool>,
    turn: u64,
    unexpected: Vec<ChannelId>,
    /// The PIDs of PostgreSQL backends whose client connection has closed.
    closed: Vec<i32>,
}

impl Router {
    pub(crate) fn new(cast: Cast) -> Self {
        let processes = cast.processes_with_setup().len();
        Self {
            phases: ti_vec![Phase::Stopped; processes],
            dismissals: ti_vec![BTreeMap::new(); processes],
            arrivals: ti_vec![0; cast.actors.len()],
            made_up_replies: ti_vec![0; cast.actors.len()],
            has_ended: ti_vec![false; cast.actors.len()],
            cast,
            ..Self::default()
        }
    }

    pub(crate) fn lines(&self) -> impl Iterator<Item = (ChannelId, &Line)> {
        self.lines.iter().map(|(id, line)| (*id, line))
    }

    /// The router's state of a channel, while it is open.
    pub(crate) fn line(&self, id: ChannelId) -> Option<&Line> {
        self.lines.get(&id)
    }

    pub(super) fn channel(&self, id: ChannelId) -> Option<SharedChannel> {
        self.lines.get(&id).map(|line| SharedChannel::clone(&line.channel))
    }

    pub(crate) fn stage(&self, id: ChannelId) -> Stage {
        self.lines.get(&id).map_or(Stage::Closed, Line::stage)
    }

    pub(crate) fn operation(&self, id: ChannelId) -> Option<Operation> {
        self.lines.get(&id)?.channel.borrow().operation()
    }

    /// Describes a channel's current operation as a step for the transcript.
    pub(crate) fn step(&self, id: ChannelId) -> Option<StepBody> {
        self.lines.get(&id)?.channel.borrow().step()
    }

    pub(crate) fn ids_where(&self, is_wanted: impl Fn(&Line) -> bool) -> Vec<ChannelId> {
        self.lines().filter(|(_, line)| is_wanted(line)).map(|(id, _)| id).collect()
    }

    /// The connections and calls whose latest operation belongs to this actor.
    pub(crate) fn lines_of(&self, actor: ActorId) -> impl Iterator<Item = &Line> {
        self.lines.values().filter(move |line| line.owner == Some(Owner::Actor(actor)))
    }

    pub(crate) fn has_open_transaction(&self, actor: ActorId) -> bool {
        self.lines_of(actor).any(Line::is_in_transaction)
    }

    /// Whether this process has made a write or a call that the scheduler did not control.
    pub(crate) fn has_acted_unscheduled(&self, process: ProcessId) -> bool {
        self.unscheduled.iter().any(|(writer, _)| *writer == process)
    }

    pub(crate) fn lines_in(&self, process: ProcessId) -> impl Iterator<Item = &Line> {
        self.lines.values().filter(move |line| line.process == process)
    }

    pub(crate) fn is_connected(&self, process: ProcessId) -> bool {
        self.lines.values().any(|line| line.process == process)
    }

    /// The polling loops seen in this process or in another replica of the same program.
    pub(crate) fn rounds_of_copies(&self, process: ProcessId) -> impl Iterator<Item = (RoundId, &Round)> {
        let is_copy = move |sender: &ProcessId| self.cast.are_twins(*sender, process);
        self.background.rounds.iter_enumerated().filter(move |(_, round)| round.senders.keys().any(is_copy))
    }

    /// Whether a process waits for pushed work, through LISTEN, SUBSCRIBE or a blocking pop.
    pub(crate) fn listens(&self, process: ProcessId) -> bool {
        self.lines_in(process).any(|line| line.channel.borrow().listens())
    }

    /// Whether a process has sent LISTEN or SUBSCRIBE.
    pub(crate) fn gets_notifications(&self, process: ProcessId) -> bool {
        self.lines_in(process).any(|line| line.channel.borrow().gets_notifications())
    }

    pub(super) fn heartbeat_interval(&self, process: ProcessId) -> Option<Duration> {
        let beats = self.rounds_of_copies(process).filter(|(_, round)| round.is_heartbeat);
        beats.map(|(_, round)| round.interval).min()
    }

    /// The processes that are handling unanswered service calls of this actor.
    pub(crate) fn callees_of(&self, actor: ActorId) -> impl Iterator<Item = ProcessId> {
        self.open_calls(Some(Owner::Actor(actor))).map(|call| call.callee)
    }

    /// The processes that are waiting for responses to this actor's service calls.
    pub(crate) fn callers_of(&self, actor: ActorId) -> impl Iterator<Item = ProcessId> {
        self.open_calls(Some(Owner::Actor(actor))).map(|call| call.caller)
    }

    /// The service calls of this owner that were delivered but not yet answered.
    pub(crate) fn open_calls(&self, owner: Option<Owner>) -> impl Iterator<Item = Ends> {
        let own = self.lines.values().filter(move |line| line.owner == owner);
        own.filter_map(Line::call).filter(|call| call.is_open())
    }

    /// The connections and calls on which an operation of `owner` waits to be released.
    pub(crate) fn held(&self, owner: Owner) -> impl Iterator<Item = (ChannelId, &Line)> {
        self.lines().filter(move |(_, line)| line.owner == Some(owner) && line.is_waiting())
    }

    /// The channel on which a process's poll of this round is held.
    pub(crate) fn parked(&self, process: ProcessId, round: RoundId) -> Option<ChannelId> {
        self.held(Owner::Poll(round)).find(|(_, line)| line.process == process).map(|(id, _)| id)
    }

    /// Whether a process's poll of this round is held, and ready to be answered.
    pub(crate) fn is_poll_held(&self, process: ProcessId, round: RoundId) -> bool {
        self.parked(process, round).is_some_and(|id| self.stage(id) == Stage::Held)
    }

    /// How many operations have been attributed to an actor.
    pub(crate) fn arrivals(&self, actor: ActorId) -> u64 {
        self.arrivals[actor]
    }

    pub(crate) fn made_up_replies(&self, actor: ActorId) -> u64 {
        self.made_up_replies[actor]
    }

    pub(crate) fn phase(&self, process: ProcessId) -> Phase {
        self.phases[process]
    }

    pub(crate) fn set_phase(&mut self, process: ProcessId, phase: Phase) {
        self.phases[process] = phase;
    }

    pub(crate) fn is_running_on(&self, pid: i32) -> bool {
        let running = self.lines.values().filter(|line| matches!(line.stage(), Stage::Running | Stage::Busy));
        running.filter_map(Line::backend).any(|backend| backend.pid == pid)
    }

    /// Whether a process is waiting for a server reply that will arrive without the scheduler's help.
    pub(crate) fn is_busy(&self, process: ProcessId) -> bool {
        let is_passing =
            |line: &Line| line.stage() == Stage::Running && line.owner == Some(Owner::Unscheduled);
        self.lines_in(process).any(|line| line.stage() == Stage::Busy || is_passing(line))
    }

    /// Classifies the held unexpected operations again, since they may match a newly learned poll.
    pub(crate) fn admit_again(&mut self) {
        for id in self.held(Owner::Unexpected).map(|(id, _)| id).collect::<Vec<_>>() {
            self.lines.entry(id).and_modify(|line| line.routed = 0);
            self.route(id);
        }
    }

    pub(crate) fn set_mode(&mut self, mode: Mode) {
        self.mode = mode;
        self.awaited = None;
        self.followed = None;
        self.frees_polls = false;
        let held: Vec<_> = self.held(Owner::Unexpected).map(|(id, _)| id).collect();
        self.unexpected = if mode == Mode::Scheduled { held } else { Vec::new() };
        if mode != Mode::Scheduled {
            self.surprise = None;
        }
        if mode != Mode::Free {
            return;
        }
        let stays = |line: &Line| {
            line.is_parked() || line.owner == Some(Owner::Standby) && line.stage() == Stage::Running
        };
        for id in self.ids_where(|line| !stays(line)) {
            self.assign(id, Owner::Unscheduled);
        }
    }

    pub(crate) fn open(&mut self, process: ProcessId, id: ChannelId, channel: SharedChannel) {
        let is_shared = process == self.cast.setup_process() && self.phases[process] == Phase::Stopped;
        let process =
            if is_shared { self.awaited.map_or(ProcessId::FIRST, |(_, process)| process) } else { process };
        let arrived = Instant::now();
        let line = Line {
            process,
            channel,
            owner: None,
            arrived,
            turn: 0,
            came_during: None,
            routed: 0,
            is_shared,
            is_maintenance: false,
            is_metric: false,
            is_orphan: false,
            has_only_prepared: false,
        };
        self.lines.insert(id, line);
        self.route(id);
    }

    /// Drops a killed process's connections and state. Its calls in flight continue in the called service.
    pub(crate) fn close(&mut self, process: ProcessId) {
        self.phases[process] = Phase::Stopped;
        self.dismissals[process].clear();
        self.registrations.forget(process);
        self.heartbeats.forget(process);
        self.standbys.forget(process);
        self.background.metrics.forget(process);
        for line in self.lines.values_mut().filter(|line| line.process == process) {
            if let Some(call) =
                line.call().filter(|call| call.is_open() && self.phases[call.callee] == Phase::Ready)
            {
                line.process = call.callee;
                line.is_orphan = true;
            }
        }
        for id in self.ids_where(|line| line.process == process) {
            self.remove(id);
        }
    }

    fn remove(&mut self, id: ChannelId) {
        let backend = self.lines.remove(&id).and_then(|line| line.backend());
        // Bound the list. Only unscheduled traffic fills it, and its oldest backends exited long ago.
        self.closed.drain(..self.closed.len().saturating_sub(CACHED_MAX));
        self.closed.extend(backend.map(|backend| backend.pid));
    }

    /// The backends whose connection has closed since the last call.
    pub(crate) fn take_closed(&mut self) -> Vec<i32> {
        let mut closed = std::mem::take(&mut self.closed);
        closed
            .retain(|pid| self.lines.values().all(|line| line.backend().is_none_or(|open| open.pid != *pid)));
        closed
    }

    pub(crate) fn take_unexpected(&mut self) -> Vec<ChannelId> {
        std::mem::take(&mut self.unexpected)
    }

    /// Describes a channel's held operation as one that came unexpectedly.
    pub(crate) fn surprise_of(&self, id: ChannelId) -> Option<Surprise> {
        let line = self.lines.get(&id)?;
        let channel = line.channel.borrow();
        let Operation { key, effect, .. } = channel.operation()?;
        let owner = match line.owner {
            Some(Owner::Actor(actor)) => Some(actor),
            _ => None,
        };
        let step = channel.step()?;
        let read = step.statement().filter(|read| effect == Effect::Reads && looks_like_metric(read));
        let metric = read.and_then(|_| channel.probe());
        Some(Surprise { process: line.process, key, effect, text: step.outline(), owner, metric })
    }

    /// Gives a channel's operation to another owner.
    pub(crate) fn assign(&mut self, id: ChannelId, owner: Owner) {
        if let Some(line) = self.lines.get_mut(&id) {
            line.owner = Some(owner);
            self.route(id);
        }
    }

    /// If `step` is a commit or a procedure call, makes change data capture check for new outbox rows.
    fn note_commit(&mut self, process: ProcessId, step: &StepBody) {
        if let StepBody::Statement(statement) = step
            && (statement.end == Some(TransactionEnd::Committed) || statement.role == Role::Procedure)
        {
            self.last_committer = Some(process);
        }
    }

    /// Skips a held poll by replaying its recorded "no work" reply, which frees the poller's connection.
    fn dismiss(&mut self, id: ChannelId) {
        let Some(Line { process, owner: Some(Owner::Poll(round)), channel, came_during, .. }) =
            self.lines.get(&id)
        else {
            return;
        };
        came_during.inspect(|actor| self.made_up_replies[*actor] += 1);
        let mut replies = VecDeque::from(self.background.rounds[*round].replies.clone());
        debug!(channel = %id, %round, "poll dismissed");
        replies.pop_front().inspect(|(_, reply)| channel.borrow_mut().dismiss(reply));
        self.dismissals[*process].insert(*round, replies);
        self.route(id);
    }

    /// Advances a channel's state machine until it must wait for its server, its process or the scheduler.
    pub(crate) fn route(&mut self, id: ChannelId) {
        while let Some(line) = self.lines.get(&id) {
            let channel = SharedChannel::clone(&line.channel);
            let operation = channel.borrow().operation();
            let is_passing = line.owner == Some(Owner::Unscheduled);
            match (line.stage(), operation) {
                (Stage::Closed, _) => return self.remove(id),
                (Stage::Held, Some(operation)) if operation.number != line.routed => {
                    self.admit(id, operation)
                }
                (Stage::Held, _) if is_passing => channel.borrow_mut().start(),
                (Stage::Done, Some(_)) if line.owner == Some(Owner::Standby) => {
                    return self.assign(id, Owner::Unscheduled);
                }
                (Stage::Done, Some(operation)) if is_passing => {
                    let process = line.process;
                    let is_maintenance = line.is_maintenance;
                    let finished = channel.borrow_mut().finish();
                    if let Some(finished) = finished.filter(|_| !is_maintenance) {
                        self.note_passed(process, operation, finished);
                    }
                }
                _ => return,
            }
        }
    }

    /// Updates a worker's standby status: failing to get the leader's lock sets it, and real work clears it.
    pub(crate) fn note_election(&mut self, process: ProcessId, operation: Operation, step: &StepBody) {
        let round = self.background.round_with_entry(operation.key);
        let is_heartbeat = round.is_some_and(|round| self.background.rounds[round].is_heartbeat);
        let is_executed = operation.kind != OperationKind::Preparation;
        let is_work = step.statement().is_none_or(|statement| statement.role == Role::Data && is_executed);
        if self.cast.is_declared(process) && has_lost_election(step) {
            self.standbys.add(process, operation);
        } else if is_work && !is_heartbeat {
            self.standbys.remove(process);
        }
    }

    fn note_start_step(&mut self, process: ProcessId, operation: Operation, step: &StepBody) {
        let (database, source, has_rows) = match step {
            _ if self.start_statements.len() >= CALLS_MAX => return,
            StepBody::Statement(statement) if statement.role == Role::Data => {
                (Some(statement.database), Rc::clone(&statement.source), !statement.rows.is_empty())
            }
            StepBody::Command(_) => (None, step.outline().into(), false),
            _ => return,
        };
        self.start_statements.push(StartStatement {
            database,
            shape: operation.shape,
            source,
            has_read_rows: operation.effect == Effect::Reads && has_rows,
            was_listening: self.gets_notifications(process),
        });
    }

    fn note_passed(&mut self, process: ProcessId, operation: Operation, finished: Finished) {
        self.note_election(process, operation, &finished.step);
        self.note_commit(process, &finished.step);
        if let Some(answers) = self.setup_answers.as_mut().filter(|answers| answers.len() < CACHED_MAX) {
            answers.insert((operation.key, finished.answer));
        }
        if self.phases[process] == Phase::Starting {
            self.registrations.note_start(process, &finished.step);
            self.heartbeats.note(process, &finished.step);
            self.note_start_step(process, operation, &finished.step);
        }
        let has_changes = finished.step.statement().is_some_and(|statement| !statement.changes.is_empty());
        if (finished.has_effect || has_changes) && self.unscheduled.len() < CALLS_MAX {
            self.unscheduled.push((process, finished.step));
        }
    }

    /// Assigns an owner to a newly arrived operation, or answers it at once if it continues a skipped poll.
    fn admit(&mut self, id: ChannelId, operation: Operation) {
        let Some(line) = self.lines.get(&id) else { return };
        let process = line.process;
        let turn = self.awaited.filter(|(_, place)| *place == process || self.visited.contains(&process));
        let awaited = turn.map(|(actor, _)| actor);
        let continued = line.transaction_owner();
        let ends_a_poll = continued.is_none()
            && matches!(line.owner, Some(Owner::Poll(_)))
            && line.is_in_transaction()
            && operation.effect == Effect::Releases;
        if continued.is_none()
            && let Some(reply) = self.take_idle_reply(process, operation)
        {
            debug!(channel = %id, %process, reason = "rest of a dismissed poll", "statement answered");
            awaited.inspect(|actor| self.made_up_replies[*actor] += 1);
            self.channel(id).inspect(|channel| channel.borrow_mut().dismiss(&reply));
            return;
        }
        let lines = &self.lines;
        self.background.classify(operation.key, || lines.get(&id)?.channel.borrow().step());
        let is_metric = continued.is_none() && self.note_metric(process, operation);
        let (owner, reason) = if ends_a_poll {
            (Owner::Unscheduled, "it ends a dismissed poll")
        } else if is_metric {
            (Owner::Unscheduled, "a metric")
        } else {
            self.owner(id, operation, continued, awaited)
        };
        let text = || self.step(id).map(|step| step.outline());
        debug!(channel = %id, %process, ?owner, reason, text = text(), "attributed");
        let is_late = matches!(owner, Owner::Actor(actor) if awaited != Some(actor));
        match owner {
            Owner::Poll(round) => self.park(id, process, round),
            Owner::Actor(actor) => self.arrivals[actor] += 1,
            Owner::Unexpected if self.mode == Mode::Scheduled => self.unexpected.push(id),
            Owner::Unexpected | Owner::Unscheduled | Owner::Standby => {}
        }
        if let Some(line) = self.lines.get_mut(&id) {
            line.owner = Some(owner);
            line.routed = operation.number;
            line.arrived = Instant::now();
            line.turn = self.turn;
            line.came_during = awaited;
            line.has_only_prepared = continued.is_none() && operation.kind == OperationKind::Preparation;
            if continued.is_none() {
                line.is_maintenance = self.background.is_maintenance(operation.key);
                line.is_metric = is_metric;
            }
        }
        let is_expected =
            matches!(operation.kind, OperationKind::Notification | OperationKind::ServiceAnswer);
        if is_late && self.mode == Mode::Scheduled && !is_expected {
            self.surprise = self.surprise.take().or(self.surprise_of(id));
        }
    }

    /// Whether an operation is a known periodic metrics query, and did not repeat too soon. Records its time.
    fn note_metric(&mut self, process: ProcessId, operation: Operation) -> bool {
        let metrics = &mut self.background.metrics;
        if !metrics.is_known(operation.key) {
            return false;
        }
        let is_on_time = metrics.note_arrival(operation.key, process, self.turn);
        self.background.has_news |= !is_on_time;
        is_on_time
    }

    fn owner(
        &self,
        id: ChannelId,
        operation: Operation,
        continued: Option<Owner>,
        awaited: Option<ActorId>,
    ) -> (Owner, &'static str) {
        let Line { process, is_shared, is_metric, .. } = self.lines[&id];
        let writes = matches!(operation.effect, Effect::Tentative | Effect::Durable);
        match (continued, awaited) {
            (Some(Owner::Unscheduled), _) if is_metric && writes && self.mode == Mode::Scheduled => {
                return (Owner::Unexpected, "it writes after a metric");
            }
            (Some(owner), _) if operation.kind == OperationKind::ServiceAnswer => {
                return (owner, "it answers a call");
            }
            (Some(Owner::Actor(earlier)), Some(actor)) if self.has_ended[earlier] => {
                return (Owner::Actor(actor), "its transaction was left open");
            }
            (None, _) => {}
            (Some(owner), _) => return (owner, "open transaction"),
        }
        if self.standbys.is_election(process, operation) {
            let owner = if self.mode == Mode::Scheduled { Owner::Standby } else { Owner::Unscheduled };
            return (owner, "it asks for the leader's lock");
        }
        if self.frees_polls && self.background.is_in_a_round(operation.key) {
            return (Owner::Unscheduled, "polls run free");
        }
        if operation.kind == OperationKind::Preparation && self.background.has_poll_of_shape(operation.shape)
        {
            return (Owner::Unscheduled, "it prepares a poll");
        }
        if let Some(round) =
            self.background.round_with_entry(operation.key).filter(|_| process != self.cast.setup_process())
        {
            return if self.background.rounds[round].is_heartbeat && self.phases[process] == Phase::Starting {
                (Owner::Unscheduled, "a first heartbeat")
            } else {
                (Owner::Poll(round), "known poll")
            };
        }
        if self.background.is_maintenance(operation.key) {
            return (Owner::Unscheduled, "maintenance of a job queue");
        }
        if self.mode == Mode::Free || self.phases[process] != Phase::Ready && !is_shared {
            return (Owner::Unscheduled, "nothing is scheduled yet");
        }
        if operation.kind == OperationKind::Notification && self.mode == Mode::Scheduled {
            return if self.background.only_wakes(operation.key) {
                (Owner::Unscheduled, "it only wakes a poller")
            } else {
                (Owner::Actor(self.cast.worker_in(process)), "notification")
            };
        }
        if self.mode == Mode::Scheduled && self.background.lets_pass(operation.key) {
            return (Owner::Unscheduled, "known to be ignored");
        }
        let passes = |line: &Line| {
            line.owner == Some(Owner::Unscheduled)
                && line.call().is_some_and(|call| call.is_open() && call.callee == process)
        };
        match awaited {
            _ if self.lines.values().any(passes) => (Owner::Unscheduled, "it serves a call that passes"),
            Some(_) if self.followed == Some(operation.key) => (Owner::Unexpected, "the round begins again"),
            Some(actor) => (Owner::Actor(actor), "its actor was released"),
            None => (Owner::Unexpected, "no actor was released"),
        }
    }

    fn take_idle_reply(&mut self, process: ProcessId, operation: Operation) -> Option<Recording> {
        let is_next = |replies: &&mut VecDeque<(u64, Recording)>| {
            replies.front().is_some_and(|(key, _)| *key == operation.key)
        };
        let replies = self.dismissals[process].values_mut().find(is_next)?;
        replies.pop_front().map(|(_, reply)| reply)
    }

    /// Holds a polling query. Answers an older held copy with "no work", so that they cannot exhaust a pool.
    fn park(&mut self, id: ChannelId, process: ProcessId, round: RoundId) {
        self.dismissals[process].remove(&round);
        let probe = self.channel(id).and_then(|channel| channel.borrow().probe());
        self.background.note_poll(round, process, probe);
        if !self.background.rounds[round].is_periodic {
            self.standbys.note_poll(process);
        }
        if let Some(StepBody::Statement(poll)) = self.step(id) {
            self.registrations
                .note_poll(process, &Values::of(&poll).beyond(&self.background.rounds[round].values));
        }
        let older =
            self.held(Owner::Poll(round)).find(|(other, line)| *other != id && line.process == process);
        if let Some((older, _)) = older {
            self.background.note_overlap(round);
            self.dismiss(older);
        }
    }
}
