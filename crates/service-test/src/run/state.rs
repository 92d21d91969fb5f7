//! The state shared by all parts of a run: the test testbed, the record, and each actor's progress.
//!
//! [`RunState`] answers queries about actors, and attributes steps and doubts to them. Choosing moves,
//! waiting, and the state of clients, jobs, deliveries and time belong to other modules.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use std::process::ExitStatus;
use std::time::Duration;

use typed_index_collections::TiVec;

use super::Timing;
use super::acks::{is_never_deleted, keeps_returning};
use super::record::{Abort, Record};
use crate::file::Request;
use crate::limits::waits;
use crate::report::doubt::{Reason, Stall};
use crate::run::RequestId;
use crate::step::ids::{ActorId, ChannelId, Ids, LineNumber, ProcessId, RoundId, StepId};
use crate::step::{Actor, ActorKind, Reply, Step, StepBody};
use crate::transport::{Operation, OperationKind};
use crate::world::background::Round;
use crate::world::router::{Owner, Router};
use crate::world::{Pending, Testbed};

/// The progress of one actor's current request or job. Only [`RunState`] modifies it.
#[derive(Default)]
pub(super) struct Lane {
    /// An order-independent hash of the steps in the current request or job.
    pub history: u64,
    /// The distinct step hashes of the current request or job, which identify its code path.
    pub path: BTreeSet<u64>,
    /// The processes that the current request or job has called.
    pub callees: BTreeSet<ProcessId>,
    /// How many operations of the client's earlier requests were still held when it sent the current one.
    pub earlier_operations: usize,
    /// How many jobs a worker has begun.
    pub jobs: u32,
    /// The response to the client's request, until the client has taken it.
    pub pending: Option<Pending>,
    /// Whether the actor is waiting for the result of a released operation, as in a lock wait.
    pub is_blocked: bool,
    /// Whether a crash would leave no trace of the last step, as with a read or an uncommitted write.
    pub is_last_step_undone: bool,
    /// The process in which the actor last ran, such as a called service. `None` means its own.
    place: Option<ProcessId>,
    /// The index of the client's latest request.
    request: usize,
    repeats: u32,
}

impl Lane {
    /// The number of the current request or job. A retried request keeps its number.
    pub(super) fn work(&self) -> usize {
        self.request + self.jobs as usize
    }
}

pub(super) struct RunState<'r> {
    pub testbed: &'r mut Testbed,
    pub timing: &'r mut Timing,
    pub record: Record,
    /// The process whose call or publish an outage has struck, until it is restarted.
    pub process_in_outage: Option<ProcessId>,
    lanes: TiVec<ActorId, Lane>,
}

impl<'r> RunState<'r> {
    pub(super) fn new(testbed: &'r mut Testbed, timing: &'r mut Timing, record: Record) -> Self {
        let lanes = record.actors().iter().map(|_| Lane::default()).collect();
        Self { testbed, timing, record, process_in_outage: None, lanes }
    }

    pub(super) fn router(&self) -> &Router {
        self.testbed.router()
    }

    pub(super) fn round(&self, id: RoundId) -> &Round {
        &self.testbed.background().rounds[id]
    }

    pub(super) fn actors(&self) -> Ids<ActorId> {
        self.lanes.next_key().earlier()
    }

    pub(super) fn lane(&self, actor: ActorId) -> &Lane {
        &self.lanes[actor]
    }

    pub(crate) fn add_worker(&mut self, name: String, process: ProcessId) -> ActorId {
        self.record.add_actor(Actor { name, kind: ActorKind::Worker, process });
        self.lanes.push_and_get_key(Lane::default())
    }

    pub(crate) fn is_worker(&self, actor: ActorId) -> bool {
        self.record.actors()[actor].kind == ActorKind::Worker
    }

    /// The process of a worker, or of a client's latest request.
    pub(crate) fn process_of(&self, actor: ActorId) -> ProcessId {
        self.record.actors()[actor].process
    }

    /// The process in which the actor is currently running, which may be a service that it called.
    pub(crate) fn place_of(&self, actor: ActorId) -> ProcessId {
        self.lanes[actor].place.unwrap_or_else(|| self.process_of(actor))
    }

    /// Whether the actor works in the process that an outage has struck.
    pub(crate) fn has_met_outage(&self, actor: ActorId) -> bool {
        self.process_in_outage == Some(self.place_of(actor))
    }

    /// The exit status of a worker that quit to be restarted, after an outage or a rejected commit.
    pub(crate) fn expected_exit(&self, actor: ActorId) -> Option<ExitStatus> {
        let process = self.process_of(actor);
        let status = self.testbed.fleet.exit_of(process)?;
        let is_struck = self.is_worker(actor) && self.process_in_outage == Some(process);
        (is_struck || self.testbed.brokers.ask(|broker| broker.was_evicted(process.get()))).then_some(status)
    }

    pub(crate) fn set_place(&mut self, actor: ActorId, place: Option<ProcessId>) {
        self.lanes[actor].place = place;
    }

    /// Records which process the actor runs in after this channel's operation, such as a called service.
    pub(crate) fn move_with(&mut self, actor: ActorId, channel: ChannelId) {
        if let Some(line) = self.testbed.router().line(channel) {
            self.lanes[actor].place = Some(line.receiver());
            self.lanes[actor].callees.extend(line.call().map(|call| call.callee));
        }
    }

    /// The actor's symmetry class: the id of the first actor that runs the same code.
    pub(crate) fn class_of(&self, actor: ActorId) -> ActorId {
        let (file, cast) = (&self.testbed.file, &self.testbed.cast);
        match self.record.actors()[actor].kind {
            ActorKind::Worker => cast.worker_in(cast.first_twin(self.process_of(actor))),
            ActorKind::After => actor,
            ActorKind::Client | ActorKind::Delivery => {
                let is_copy = |other: &ActorId| file.sessions[*other].program == file.sessions[actor].program;
                actor.earlier().find(is_copy).unwrap_or(actor)
            }
        }
    }

    /// The other copies of a worker that have begun a job.
    pub(crate) fn working_copies(&self, actor: ActorId) -> impl Iterator<Item = ActorId> {
        let is_copy = move |other: &ActorId| *other != actor && self.class_of(*other) == self.class_of(actor);
        self.testbed.cast.workers().filter(is_copy).filter(|copy| self.lanes[*copy].jobs > 0)
    }

    /// The requests that the test file gives an actor. A worker has none.
    pub(super) fn requests(&self, actor: ActorId) -> &[Request] {
        match self.record.actors()[actor].kind {
            ActorKind::Client | ActorKind::Delivery => &self.testbed.file.program(actor).requests,
            ActorKind::After => &self.testbed.file.after,
            ActorKind::Worker => &[],
        }
    }

    fn request_of(&self, actor: ActorId) -> Option<&Request> {
        self.requests(actor).get(self.lanes[actor].request)
    }

    /// The test file line of the actor's current request, or of its command if it is a worker.
    pub(super) fn line_of(&self, actor: ActorId) -> LineNumber {
        self.request_of(actor)
            .map_or(self.testbed.cast.line_of(self.process_of(actor)), |request| request.line)
    }

    pub(crate) fn is_in_flight(&self, actor: ActorId) -> bool {
        self.lanes[actor].pending.is_some()
    }

    pub(crate) fn has_response(&self, actor: ActorId) -> bool {
        self.lanes[actor].pending.as_ref().is_some_and(Pending::has_come)
    }

    /// The actor's operations that await release, in a deterministic order independent of arrival.
    pub(super) fn held(&self, actor: ActorId) -> Vec<(ChannelId, Operation)> {
        let router = self.testbed.router();
        let held = router.held(Owner::Actor(actor)).filter_map(|(id, _)| Some((id, router.operation(id)?)));
        let mut held: Vec<_> = held.collect();
        if held.len() > 1 {
            // The latest step's follow-up comes first, so only a switch to other work is a preemption.
            held.sort_by_cached_key(|(id, operation)| {
                let is_notification = operation.kind == OperationKind::Notification;
                let turn = router.line(*id).map(|line| line.turn);
                let title = self.router().step(*id).map(|step| step.title());
                // Acks and publishes are asynchronous, so assume they preceded other concurrent operations.
                let was_sent_later = operation.kind != OperationKind::Broker;
                (is_notification, Reverse(turn), was_sent_later, operation.shape, title)
            });
        }
        held
    }

    /// The actor's operations that await release, excluding notifications, which only start new work.
    pub(crate) fn held_work(&self, actor: ActorId) -> Vec<(ChannelId, Operation)> {
        let mut held = self.held(actor);
        held.retain(|(_, operation)| operation.kind != OperationKind::Notification);
        held
    }

    /// Whether the actor has more operations held than its earlier requests left behind.
    pub(crate) fn has_own_work(&self, actor: ActorId) -> bool {
        self.held_work(actor).len() > self.lanes[actor].earlier_operations
    }

    /// Whether a request or a job of the actor has begun, and has work left.
    pub(crate) fn is_under_way(&self, actor: ActorId) -> bool {
        self.is_in_flight(actor)
            || self.lanes[actor].is_blocked
            || self.router().callees_of(actor).next().is_some()
            || !self.held_work(actor).is_empty()
    }

    /// The other actors that are in the middle of a request or job.
    pub(crate) fn rivals(&self, actor: ActorId) -> Vec<ActorId> {
        self.actors().filter(|other| *other != actor && self.is_under_way(*other)).collect()
    }

    /// Takes the worker's latest job off its count, because another limit applies to it.
    pub(crate) fn uncount_job(&mut self, worker: ActorId) {
        self.lanes[worker].jobs -= 1;
    }

    /// Resets the actor's progress for a new request or job, which the hash `kind` identifies.
    pub(crate) fn begin_work(&mut self, actor: ActorId, kind: u64) {
        self.lanes[actor].jobs += u32::from(self.is_worker(actor));
        let earlier_operations = if self.is_worker(actor) { 0 } else { self.held_work(actor).len() };
        let lane = &mut self.lanes[actor];
        lane.earlier_operations = earlier_operations;
        lane.history = kind;
        lane.path = [kind].into();
        lane.callees.clear();
        lane.is_last_step_undone = false;
    }

    /// Sets the request index and retry count to which the client's next steps are attributed.
    pub(crate) fn set_request(&mut self, actor: ActorId, request: usize, repeats: u32) {
        self.lanes[actor].request = request;
        self.lanes[actor].repeats = repeats;
    }

    /// Sets the response that a client waits for, and returns the earlier one.
    pub(crate) fn replace_pending(&mut self, actor: ActorId, pending: Option<Pending>) -> Option<Pending> {
        std::mem::replace(&mut self.lanes[actor].pending, pending)
    }

    pub(crate) fn set_blocked(&mut self, actor: ActorId, is_blocked: bool) {
        self.lanes[actor].is_blocked = is_blocked;
    }

    pub(crate) fn set_last_step_undone(&mut self, actor: ActorId, is_undone: bool) {
        self.lanes[actor].is_last_step_undone = is_undone;
    }

    /// Attributes the process's next operations to this actor. Returns a sequence number that tags them.
    pub(crate) fn begin_turn(&mut self, actor: ActorId) -> u64 {
        let place = self.place_of(actor);
        self.testbed.gate().begin_turn(actor, place, self.lanes[actor].callees.clone())
    }

    /// Releases a held operation. An external call is labelled with the actor's name in `interleave.calls`,
    /// unless it comes from a service's background work.
    pub(super) fn start(&mut self, actor: ActorId, channel: ChannelId) {
        let is_call = self.router().operation(channel).is_some_and(|held| held.kind == OperationKind::Call);
        let is_named = !self.is_worker(actor) || !self.testbed.cast.is_service(self.process_of(actor));
        self.testbed.gate().start(channel);
        if let Some(call) = self.testbed.calls.borrow_mut().last_mut().filter(|_| is_call && is_named) {
            call["session"] = self.record.actors()[actor].name.as_str().into();
        }
    }

    /// Records a step of the actor's current request or job, and returns its id.
    pub(crate) fn add_step(&mut self, actor: ActorId, body: impl Into<StepBody>) -> StepId {
        let (lane, line) = (&self.lanes[actor], self.line_of(actor));
        let attempt = if self.is_worker(actor) { lane.jobs.max(1) } else { lane.repeats + 1 };
        self.record.add(Step { actor, line, attempt, process: self.place_of(actor), body: body.into() })
    }

    /// Records that the actor has committed a write or made an outgoing call.
    pub(crate) fn note_effect(&mut self, actor: ActorId) {
        let request =
            self.request_of(actor).map(|_| RequestId { actor, position: self.lanes[actor].request });
        self.record.note_effect(request);
        let consumer = self.is_worker(actor).then(|| self.process_of(actor));
        self.testbed.brokers.change(|broker| broker.note_effect(consumer.map(ProcessId::get)));
    }

    /// Mixes a step's hash into the hashes that identify the actor's state and code path.
    pub(crate) fn extend_history(&mut self, actor: ActorId, step: u64) {
        let lane = &mut self.lanes[actor];
        lane.history = lane.history.wrapping_add(step);
        lane.path.insert(step);
    }

    /// The test file's inactivity timeout, extended after an outage to allow for client backoff.
    pub(super) fn timeout(&self) -> Duration {
        self.testbed.file.timeout + self.process_in_outage.map_or(Duration::ZERO, |_| waits::OUTAGE)
    }

    /// How long an actor may be silent before the run is aborted. Shorter once the service is warm.
    pub(crate) fn stall_limit(&self) -> Duration {
        let limit = self.timeout();
        let is_usual = self.timing.is_warm && self.process_in_outage.is_none();
        if is_usual { waits::for_silence(self.timing.longest_silence, limit) } else { limit }
    }

    /// Aborts the run if a process has exited unexpectedly, and returns whether one has.
    pub(crate) fn notice_exit(&mut self) -> bool {
        let Some((process, status)) = self.testbed.fleet.first_exit() else { return false };
        if !self.record.is_aborted() {
            let last = self.record.steps().iter().rfind(|step| step.process == process);
            let actor = last.map_or(self.testbed.cast.worker_in(process), |step| step.actor);
            self.set_place(actor, Some(process));
            self.add_step(actor, StepBody::Response(Reply::Exited(status.to_string())));
            let name = &self.record.actors()[actor].name;
            self.record.note_abort(Abort::Exit(format!("the process of {name} ended ({status})")));
        }
        true
    }

    /// Aborts the run, because an actor makes no progress.
    pub(super) fn stall(&mut self, actor: ActorId, stall: Stall) {
        let stall = match stall {
            Stall::SilentJob(waited) | Stall::SilentConsumer(waited) if self.has_met_outage(actor) => {
                Stall::SilentAfterOutage(waited)
            }
            // After an outage, an open circuit breaker may be what refuses the message.
            Stall::TooManyJobs if !self.record.has_outage() && is_never_deleted(self, actor) => {
                Stall::NoDelete
            }
            Stall::TooManyJobs if !self.record.has_fault() && keeps_returning(self, actor) => {
                Stall::EndlessRedelivery
            }
            other => other,
        };
        let work = match self.request_of(actor) {
            Some(request) => format!("{} of {}", request.title(), self.record.actors()[actor].name),
            None => format!("the worker {}", self.record.actors()[actor].name),
        };
        let is_loop = stall.is_loop() && !self.record.moves().is_empty();
        let doubt = Reason::Stall { actor: work, stall }.at(self.line_of(actor));
        if !self.record.is_aborted() {
            if is_loop {
                self.record.note_endless(actor, doubt.clone());
            }
            self.record.note_abort(Abort::Stall { doubt, process: self.place_of(actor) });
        }
    }

    /// Records why a pass of this run would be inconclusive, at the actor's line in the test file.
    pub(super) fn doubt(&mut self, actor: ActorId, reason: Reason) {
        self.record.add_doubts([reason.at(self.line_of(actor))]);
    }

    /// Records why a pass of this run would be inconclusive, without blaming a particular actor.
    pub(crate) fn doubt_run(&mut self, reason: Reason) {
        self.record.add_doubts([reason.at(self.testbed.cast.line_of_system())]);
    }

    /// Records why a violation in this run might be caused by the tester itself.
    pub(crate) fn excuse_run(&mut self, reason: Reason) {
        self.record.add_excuses([reason.at(self.testbed.cast.line_of_system())]);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::run::fixture::*;

    #[test]
    fn a_client_is_under_way_from_its_request_to_its_response() {
        with_run("", job_queue(0), async |run| {
            assert!(run.state.rivals(BOB).is_empty());
            play(run, &[ANN]).await;
            assert_eq!(run.state.rivals(BOB), [ANN]);
            assert_eq!(run.state.held_work(ANN).len(), 1);
            play(run, &[ANN, ANN]).await;
            assert!(!run.state.is_under_way(ANN));
        });
    }

    #[test]
    fn a_history_does_not_depend_on_the_order_of_its_steps() {
        with_run("", job_queue(0), async |run| {
            for (actor, steps) in [(ANN, [2, 3]), (BOB, [3, 2])] {
                run.state.begin_work(actor, 1);
                for step in steps {
                    run.state.extend_history(actor, step);
                }
            }
            assert_eq!(run.state.lane(ANN).history, run.state.lane(BOB).history);
        });
    }

    #[test]
    fn the_first_stall_ends_the_run() {
        with_run("", job_queue(0), async |run| {
            run.state.stall(BOB, Stall::EndlessLoop);
            run.state.stall(ANN, Stall::TooManySteps);
            assert!(
                matches!(run.state.record.abort(), Some(Abort::Stall { process, .. }) if process.get() == 1)
            );
        });
    }
}
