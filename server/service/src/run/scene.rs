//! The state that all parts of a run share: the rig, the record, and where each actor's work stands.
//!
//! The scene answers questions about actors, and attributes steps and doubts to them. No move is chosen or awaited here,
//! and the state of clients, jobs, deliveries and time is out of its reach.

use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::ops::Range;
use std::process::ExitStatus;
use std::time::Duration;

use super::Timing;
use super::record::{Abort, Record};
use crate::file::Request;
use crate::limits::waits;
use crate::report::doubt::{Reason, Stall};
use crate::step::{Actor, ActorId, ActorKind, Reply, Step, StepBody};
use crate::transport::{ChannelId, Operation, OperationKind};
use crate::world::background::{Round, RoundId};
use crate::world::router::{Owner, Router};
use crate::world::{Pending, Rig};

/// One actor's present request or job. Only the scene changes a lane.
#[derive(Default)]
pub struct Lane {
    /// A hash of the steps since the work began, in any order.
    pub history: u64,
    /// The kinds of the steps since the work began.
    pub path: BTreeSet<u64>,
    /// The processes that the work has called.
    pub callees: BTreeSet<usize>,
    /// How many jobs a worker has begun.
    pub jobs: u32,
    /// The response to the client's request, until the client has taken it.
    pub pending: Option<Pending>,
    /// An operation was started, and its process has not got the result.
    pub is_blocked: bool,
    /// A crash after the last step leaves what a crash before it does.
    pub is_last_step_undone: bool,
    /// The process in which the work last went on, if a call or an earlier request has taken it elsewhere.
    place: Option<usize>,
    /// The index of a client's latest request, and how often that was sent before.
    request: usize,
    repeats: u32,
}

impl Lane {
    /// The number of the present request or job, which a client's retry keeps.
    pub fn work(&self) -> usize {
        self.request + self.jobs as usize
    }
}

pub struct Scene<'r> {
    pub rig: &'r mut Rig,
    pub timing: &'r mut Timing,
    pub record: Record,
    /// The process whose call or publish an outage has struck, until it is restarted.
    pub process_in_outage: Option<usize>,
    lanes: Vec<Lane>,
}

impl<'r> Scene<'r> {
    pub fn new(rig: &'r mut Rig, timing: &'r mut Timing, record: Record) -> Self {
        let lanes = record.actors().iter().map(|_| Lane::default()).collect();
        Self { rig, timing, record, process_in_outage: None, lanes }
    }

    pub fn router(&self) -> &Router {
        self.rig.router()
    }

    pub fn round(&self, id: RoundId) -> &Round {
        &self.rig.background().rounds[id]
    }

    pub fn actors(&self) -> Range<ActorId> {
        0..self.lanes.len()
    }

    pub fn lane(&self, actor: ActorId) -> &Lane {
        &self.lanes[actor]
    }

    pub fn add_worker(&mut self, name: String, process: usize) -> ActorId {
        self.record.add_actor(Actor { name, kind: ActorKind::Worker, process });
        self.lanes.push(Lane::default());
        self.lanes.len() - 1
    }

    pub fn is_worker(&self, actor: ActorId) -> bool {
        self.record.actors()[actor].kind == ActorKind::Worker
    }

    /// The process of a worker, or of a client's latest request.
    pub fn process_of(&self, actor: ActorId) -> usize {
        self.record.actors()[actor].process
    }

    /// The process in which the actor's work goes on.
    pub fn place_of(&self, actor: ActorId) -> usize {
        self.lanes[actor].place.unwrap_or_else(|| self.process_of(actor))
    }

    /// Whether the actor works in the process that an outage has struck.
    pub fn has_met_outage(&self, actor: ActorId) -> bool {
        self.process_in_outage == Some(self.place_of(actor))
    }

    /// The status of a worker that has ended in order to be restarted, as many do after an outage or a refused commit.
    pub fn expected_exit(&self, actor: ActorId) -> Option<ExitStatus> {
        let process = self.process_of(actor);
        let status = self.rig.fleet.exit_of(process)?;
        let is_struck = self.is_worker(actor) && self.process_in_outage == Some(process);
        (is_struck || self.rig.brokers.ask(|broker| broker.was_evicted(process))).then_some(status)
    }

    pub fn set_place(&mut self, actor: ActorId, place: Option<usize>) {
        self.lanes[actor].place = place;
    }

    /// Says that the actor's work goes on where this channel's operation leads.
    pub fn move_with(&mut self, actor: ActorId, channel: ChannelId) {
        if let Some(line) = self.rig.router().line(channel) {
            self.lanes[actor].place = Some(line.receiver());
            self.lanes[actor].callees.extend(line.call().map(|call| call.callee));
        }
    }

    /// Actors of one class run the same code.
    pub fn class_of(&self, actor: ActorId) -> usize {
        let (file, cast) = (&self.rig.file, &self.rig.cast);
        match self.record.actors()[actor].kind {
            ActorKind::Worker => cast.worker_in(cast.first_twin(self.process_of(actor))),
            ActorKind::After => actor,
            ActorKind::Client | ActorKind::Delivery => {
                let is_copy = |other: &ActorId| file.sessions[*other].program == file.sessions[actor].program;
                (0..actor).find(is_copy).unwrap_or(actor)
            }
        }
    }

    /// The other copies of a worker that have begun a job.
    pub fn working_copies(&self, actor: ActorId) -> impl Iterator<Item = ActorId> {
        let is_copy = move |other: &ActorId| *other != actor && self.class_of(*other) == self.class_of(actor);
        self.rig.cast.workers().filter(is_copy).filter(|copy| self.lanes[*copy].jobs > 0)
    }

    pub fn requests(&self, actor: ActorId) -> &[Request] {
        match self.record.actors()[actor].kind {
            ActorKind::Client | ActorKind::Delivery => &self.rig.file.program(actor).requests,
            ActorKind::After => &self.rig.file.after,
            ActorKind::Worker => &[],
        }
    }

    /// The request that a client's present work belongs to. A worker has none.
    fn request_of(&self, actor: ActorId) -> Option<&Request> {
        self.requests(actor).get(self.lanes[actor].request)
    }

    /// The line of the file that the actor's present work belongs to.
    pub fn line_of(&self, actor: ActorId) -> usize {
        self.request_of(actor).map_or(self.rig.cast.line_of(self.process_of(actor)), |request| request.line)
    }

    pub fn is_in_flight(&self, actor: ActorId) -> bool {
        self.lanes[actor].pending.is_some()
    }

    pub fn has_response(&self, actor: ActorId) -> bool {
        self.lanes[actor].pending.as_ref().is_some_and(Pending::has_come)
    }

    /// The actor's held operations. Their order does not depend on that of arrival.
    pub fn held(&self, actor: ActorId) -> Vec<(ChannelId, Operation)> {
        let router = self.rig.router();
        let held = router.held(Owner::Actor(actor)).filter_map(|(id, _)| Some((id, router.operation(id)?)));
        let mut held = Vec::from_iter(held);
        if held.len() > 1 {
            // The sequel of the last step goes on first, so that only a change to other work is a preemption.
            held.sort_by_cached_key(|(id, operation)| {
                let is_notification = operation.kind == OperationKind::Notification;
                let turn = router.line(*id).map(|line| line.turn);
                let title = self.router().step(*id).map(|step| step.title());
                // An ack or a publish need not wait for its answer, so an operation beside it was sent later.
                let was_sent_later = operation.kind != OperationKind::Broker;
                (is_notification, Reverse(turn), was_sent_later, operation.shape, title)
            });
        }
        held
    }

    /// The held operations without notifications, which are no work that has begun.
    pub fn held_work(&self, actor: ActorId) -> Vec<(ChannelId, Operation)> {
        let mut held = self.held(actor);
        held.retain(|(_, operation)| operation.kind != OperationKind::Notification);
        held
    }

    /// Whether a request or a job of the actor has begun, and has work left.
    pub fn is_under_way(&self, actor: ActorId) -> bool {
        self.is_in_flight(actor)
            || self.lanes[actor].is_blocked
            || self.router().callees_of(actor).next().is_some()
            || !self.held_work(actor).is_empty()
    }

    /// The other actors that are under way.
    pub fn rivals(&self, actor: ActorId) -> Vec<ActorId> {
        self.actors().filter(|other| *other != actor && self.is_under_way(*other)).collect()
    }

    /// Begins a request or a job. `kind` is a hash of which one it is.
    pub fn begin_work(&mut self, actor: ActorId, kind: u64) {
        self.lanes[actor].jobs += u32::from(self.is_worker(actor));
        let lane = &mut self.lanes[actor];
        lane.history = kind;
        lane.path = [kind].into();
        lane.callees.clear();
        lane.is_last_step_undone = false;
    }

    /// Says to which request a client's next steps belong, and how often that was sent before.
    pub fn set_request(&mut self, actor: ActorId, request: usize, repeats: u32) {
        self.lanes[actor].request = request;
        self.lanes[actor].repeats = repeats;
    }

    /// Sets the response that a client waits for, and returns the earlier one.
    pub fn replace_pending(&mut self, actor: ActorId, pending: Option<Pending>) -> Option<Pending> {
        std::mem::replace(&mut self.lanes[actor].pending, pending)
    }

    pub fn set_blocked(&mut self, actor: ActorId, is_blocked: bool) {
        self.lanes[actor].is_blocked = is_blocked;
    }

    pub fn set_last_step_undone(&mut self, actor: ActorId, is_undone: bool) {
        self.lanes[actor].is_last_step_undone = is_undone;
    }

    /// Says that what the actor's process sends next is the actor's. Returns the number of that turn.
    pub fn begin_turn(&mut self, actor: ActorId) -> u64 {
        let place = self.place_of(actor);
        self.rig.gate().begin_turn(actor, place, self.lanes[actor].callees.clone())
    }

    /// Lets a held operation take effect. A call gets its actor's name in `interleave.calls`, where all background work of
    /// the service has one name.
    pub fn start(&mut self, actor: ActorId, channel: ChannelId) {
        let is_call = self.router().operation(channel).is_some_and(|held| held.kind == OperationKind::Call);
        let is_named = !self.is_worker(actor) || self.process_of(actor) >= self.rig.cast.service_processes;
        self.rig.gate().start(channel);
        if let Some(call) = self.rig.calls.borrow_mut().last_mut().filter(|_| is_call && is_named) {
            call["session"] = self.record.actors()[actor].name.as_str().into();
        }
    }

    /// Returns the step's index.
    pub fn add_step(&mut self, actor: ActorId, body: impl Into<StepBody>) -> usize {
        let (lane, line) = (&self.lanes[actor], self.line_of(actor));
        let attempt = if self.is_worker(actor) { lane.jobs.max(1) } else { lane.repeats + 1 };
        self.record.add(Step { actor, line, attempt, process: self.place_of(actor), body: body.into() })
    }

    /// Notes that the actor has committed changed rows, or has called out.
    pub fn note_effect(&mut self, actor: ActorId) {
        let request = self.request_of(actor).map(|_| (actor, self.lanes[actor].request));
        self.record.note_effect(request);
        let consumer = self.is_worker(actor).then(|| self.process_of(actor));
        self.rig.brokers.change(|broker| broker.note_effect(consumer));
    }

    /// Adds a step to the actor's history.
    pub fn extend_history(&mut self, actor: ActorId, step: u64) {
        let lane = &mut self.lanes[actor];
        lane.history = lane.history.wrapping_add(step);
        lane.path.insert(step);
    }

    /// The file's limit on silence. After an outage, a client may also pause for as long as that has lasted.
    pub fn timeout(&self) -> Duration {
        self.rig.file.timeout + self.process_in_outage.map_or(Duration::ZERO, |_| waits::OUTAGE)
    }

    /// The longest that an actor may be silent: the file's limit, or a part of it once the service is warm.
    pub fn stall_limit(&self) -> Duration {
        let limit = self.timeout();
        let is_usual = self.timing.is_warm && self.process_in_outage.is_none();
        if is_usual { waits::for_silence(self.timing.longest_silence, limit) } else { limit }
    }

    /// Ends the run if a process has ended by itself, and tells whether one has.
    pub fn notice_exit(&mut self) -> bool {
        let Some((process, status)) = self.rig.fleet.first_exit() else { return false };
        if !self.record.is_aborted() {
            let last = self.record.steps().iter().rfind(|step| step.process == process);
            let actor = last.map_or(self.rig.cast.worker_in(process), |step| step.actor);
            self.set_place(actor, Some(process));
            self.add_step(actor, StepBody::Response(Reply::Exited(status.to_string())));
            let name = &self.record.actors()[actor].name;
            self.record.note_abort(Abort::Exit(format!("the process of {name} ended ({status})")));
        }
        true
    }

    /// Ends the run, because an actor makes no progress.
    pub fn stall(&mut self, actor: ActorId, stall: Stall) {
        let stall = match stall {
            Stall::SilentJob(waited) | Stall::SilentConsumer(waited) if self.has_met_outage(actor) => {
                Stall::SilentAfterOutage(waited)
            }
            other => other,
        };
        let work = match self.request_of(actor) {
            Some(request) => format!("{} of {}", request.title(), self.record.actors()[actor].name),
            None => format!("the worker {}", self.record.actors()[actor].name),
        };
        let doubt = Reason::Stall { actor: work, stall }.at(self.line_of(actor));
        if !self.record.is_aborted() {
            self.record.note_abort(Abort::Stall { doubt, process: self.place_of(actor) });
        }
    }

    /// Notes why this run proves nothing.
    pub fn doubt(&mut self, actor: ActorId, reason: Reason) {
        self.record.add_doubts([reason.at(self.line_of(actor))]);
    }

    /// Notes a doubt that belongs to no actor.
    pub fn doubt_run(&mut self, reason: Reason) {
        self.record.add_doubts([reason.at(self.rig.cast.line_of_system())]);
    }

    /// Notes why a violation in this run may be our doing.
    pub fn excuse_run(&mut self, reason: Reason) {
        self.record.add_excuses([reason.at(self.rig.cast.line_of_system())]);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::run::fixture::*;

    #[test]
    fn a_client_is_under_way_from_its_request_to_its_response() {
        with_run("", job_queue(0), async |run| {
            assert!(run.scene.rivals(BOB).is_empty());
            play(run, &[ANN]).await;
            assert_eq!(run.scene.rivals(BOB), [ANN]);
            assert_eq!(run.scene.held_work(ANN).len(), 1);
            play(run, &[ANN, ANN]).await;
            assert!(!run.scene.is_under_way(ANN));
        });
    }

    #[test]
    fn a_history_does_not_depend_on_the_order_of_its_steps() {
        with_run("", job_queue(0), async |run| {
            for (actor, steps) in [(ANN, [2, 3]), (BOB, [3, 2])] {
                run.scene.begin_work(actor, 1);
                steps.into_iter().for_each(|step| run.scene.extend_history(actor, step));
            }
            assert_eq!(run.scene.lane(ANN).history, run.scene.lane(BOB).history);
        });
    }

    #[test]
    fn the_first_stall_ends_the_run() {
        with_run("", job_queue(0), async |run| {
            run.scene.stall(BOB, Stall::EndlessLoop);
            run.scene.stall(ANN, Stall::TooManySteps);
            assert!(matches!(run.scene.record.abort(), Some(Abort::Stall { process: 1, .. })));
        });
    }
}
