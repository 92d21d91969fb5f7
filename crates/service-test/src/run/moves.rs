//! Lists the moves possible at a point in a run: each actor's steps, and the faults before them.
//!
//! The moves' order and hashes must be stable across runs and releases, since saved runs refer to them.

use fake_brokers::Act;

use super::cdc::commits_changes;
use super::clients::response_choice;
use super::deadlocks::cycle_of;
use super::inbox::{Inbox, deferred_delivery};
use super::retries::loop_choice;
use super::{Action, Choice, Clients, Deadlocks, Deliveries, Loops, RunState, Workers, outages};
use crate::file::FaultKind;
use crate::step::ids::{ActorId, ChannelId, ProcessId};
use crate::step::{ActorKind, StepBody, hash};
use crate::transport::{Effect, Operation, OperationKind};
use crate::world::router::Line;

/// The maximum number of one actor's concurrent operations that are offered as moves.
const PARALLEL_MAX: usize = 80;

/// The top priority for a preemption, because most races need a context switch just before a write.
const BEFORE_A_WRITE: u8 = 0;
const BEFORE_A_READ: u8 = 1;
const AT_THE_START: u8 = 2;

pub(super) struct Moves<'a> {
    pub state: &'a RunState<'a>,
    pub clients: &'a Clients,
    pub workers: &'a Workers,
    pub deliveries: &'a Deliveries,
    pub loops: &'a Loops,
    pub deadlocks: &'a Deadlocks,
}

impl Moves<'_> {
    /// Lists all possible moves. `can_expire` says whether the `expire` fault would affect an actor.
    pub(super) fn all(&self, can_expire: &dyn Fn(ActorId) -> bool) -> Vec<Choice> {
        // The requests of `[[after]]` run alone.
        let after = self.state.testbed.cast.after();
        if self.state.is_under_way(after)
            && let Some(step) = self.steps_of(after).first()
        {
            return vec![*step];
        }
        let (mut choices, mut loops) = (Vec::new(), Vec::new());
        for actor in after.earlier() {
            let steps = self.steps_of(actor);
            let Some(next) = steps.first() else { continue };
            match next.action {
                Action::Release(_) if self.deadlocks.is_exhausted(self.state, actor) => {}
                Action::Release(channel) if self.is_looping(actor) => loops.push((actor, channel)),
                _ => choices.extend(steps.iter().chain(&faults_before(self.state, next, can_expire))),
            }
        }
        // Try consumer group rejoins last, because runs without a rebalance are shorter.
        choices.sort_by_cached_key(|choice| is_rejoin(self.state, choice));
        let has_other_moves = !choices.is_empty();
        let has_one_given_up = loops.iter().any(|(actor, _)| self.has_given_up(*actor));
        for (actor, channel) in loops {
            let can_yield = has_other_moves || has_one_given_up && !self.has_given_up(actor);
            choices.extend(loop_choice(self.state, actor, channel, can_yield));
        }
        choices
    }

    /// Whether the actor has left its retry loop, and so may release a lock that others wait for.
    fn has_given_up(&self, actor: ActorId) -> bool {
        self.loops.next_repeat(self.state, actor).is_none() && cycle_of(self.state, actor).is_none()
    }

    /// Whether the actor is in a retry loop, waiting for another actor.
    pub(crate) fn is_looping(&self, actor: ActorId) -> bool {
        self.loops.is_looping(actor) || cycle_of(self.state, actor).is_some()
    }

    /// Lists the actor's possible steps. A client's next request may overlap work left from its last.
    pub(crate) fn steps_of(&self, actor: ActorId) -> Vec<Choice> {
        let mut steps: Vec<_> = response_choice(self.state, actor).into_iter().collect();
        let is_under_way = self.state.is_under_way(actor);
        for (channel, operation) in self.state.held(actor).into_iter().take(PARALLEL_MAX) {
            // Notifications are delivered only to an idle worker.
            if operation.kind != OperationKind::Notification || !is_under_way {
                steps.push(self.release_choice(actor, channel, operation));
            }
        }
        if self.state.is_worker(actor) {
            steps.extend(self.jobs_for(actor));
        } else if self.state.record.actors()[actor].kind != ActorKind::After {
            steps.extend(self.clients.send_choice(self.state, actor));
        }
        steps.extend(steps.iter().flat_map(|step| self.other_spreads(*step)).collect::<Vec<_>>());
        let has_twin = self.has_earlier_twin(actor);
        for (rank, step) in steps.iter_mut().enumerate() {
            step.rank = rank;
            step.offered.is_redundant = has_twin;
        }
        steps
    }

    /// The same publish, with its records that have no key in other partitions.
    fn other_spreads(&self, step: Choice) -> impl Iterator<Item = Choice> + use<> {
        let count = match step.action {
            Action::Release(id) => self.state.router().line(id).map_or(1, Line::spreads),
            _ => 1,
        };
        (1..count).map(move |spread| {
            let mut other = Choice { spread, ..step };
            other.offered.shape = hash(("spread", step.offered.shape, spread));
            other
        })
    }

    fn release_choice(&self, actor: ActorId, channel: ChannelId, operation: Operation) -> Choice {
        let mut choice = Choice::step(actor, Action::Release(channel), operation.shape);
        let has_just_begun =
            matches!(self.state.record.steps().last().map(|step| &step.body), Some(StepBody::Request(_)));
        choice.offered.is_read = operation.effect == Effect::Reads;
        choice.offered.is_durable = operation.effect == Effect::Durable;
        choice.offered.urgency = match operation.effect {
            Effect::Tentative | Effect::Durable => BEFORE_A_WRITE,
            _ if has_just_begun => AT_THE_START,
            _ => BEFORE_A_READ,
        };
        choice
    }

    /// The choices left once all actors are idle: a timer task, a failing message's redelivery, a Kafka
    /// auto-commit or a postponed poll, and finally the `[[after]]` requests.
    pub(super) fn last(&self) -> Vec<Choice> {
        let tick = self.workers.tick_choice(self.state);
        let last = tick.or_else(|| deferred_delivery(self.state)).or_else(|| last_commit(self.state));
        match last.or_else(|| self.workers.postponed_poll(self.state)) {
            Some(last) => [vec![last], faults_before(self.state, &last, &|_| false)].concat(),
            None => self
                .clients
                .send_choice(self.state, self.state.testbed.cast.after())
                .into_iter()
                .collect::<Vec<_>>(),
        }
    }

    fn jobs_for(&self, worker: ActorId) -> Vec<Choice> {
        [self.workers.poll_choices(self.state, worker), self.deliveries.choices(self.state, worker)].concat()
    }

    /// The identifying hashes of all steps that a worker could take next.
    pub(crate) fn shapes_of(&self, worker: ActorId) -> Vec<u64> {
        let held = self.state.held(worker).into_iter().map(|(_, operation)| operation.shape);
        held.chain(self.jobs_for(worker).iter().map(|choice| choice.offered.shape)).collect()
    }

    /// Whether an interchangeable, unstarted actor has a lower index, making this one's moves redundant.
    fn has_earlier_twin(&self, actor: ActorId) -> bool {
        let state = self.state;
        let mut twins = actor.earlier().filter(|other| state.class_of(*other) == state.class_of(actor));
        if !state.is_worker(actor) {
            return twins.any(|twin| self.clients.are_alike(state, twin, actor));
        }
        let can_crash = state.testbed.file.faults.contains(&FaultKind::Crash) && !state.record.has_fault();
        let is_new = |worker: ActorId| {
            // A crash would also strike a request in the worker's process.
            let is_beside =
                |other| state.process_of(other) == state.process_of(worker) && state.is_under_way(other);
            state.lane(worker).jobs == 0 && !(can_crash && state.testbed.cast.sessions().any(is_beside))
        };
        twins.any(|twin| is_new(twin) && is_new(actor) && self.shapes_of(twin) == self.shapes_of(actor))
    }
}

/// Whether a consumer that has lost its partitions rejoins its group in this move.
fn is_rejoin(state: &RunState, choice: &Choice) -> bool {
    let Action::Deliver(index) = choice.action else { return false };
    Inbox::of(state, choice.actor()).messages().get(index).is_some_and(|next| next.step.act == Act::Rejoin)
}

/// Returns a final Kafka auto-commit as a move, only so that a fault can be injected before it.
fn last_commit(state: &RunState) -> Option<Choice> {
    let awaits_timer =
        |process: &ProcessId| state.testbed.brokers.ask(|broker| broker.awaits_timer(process.get()));
    let actor = state.testbed.cast.worker_in(state.testbed.cast.processes().find(awaits_timer)?);
    let redelivers = |fault: &FaultKind| matches!(fault, FaultKind::Crash | FaultKind::Expire);
    let matters = !state.record.has_fault() && fault_kinds(state, actor).iter().any(redelivers);
    matters.then(|| Choice::durable(actor, Action::AutoCommit, hash("auto-commit")))
}

/// Lists the faults that can be injected just before the step `next`.
fn faults_before(state: &RunState, next: &Choice, can_expire: &dyn Fn(ActorId) -> bool) -> Vec<Choice> {
    let (actor, step, mut faults) = (next.actor(), next.action, Vec::new());
    let has_begun = state.is_under_way(actor) && step != Action::Send || step == Action::AutoCommit;
    if state.record.has_fault() {
        return faults;
    } else if !has_begun {
        let can_crash = state.record.variation().awaits_commit_timer && state.is_worker(actor);
        return can_crash.then(|| Choice::auto_commit_and_crash(actor)).into_iter().collect::<Vec<_>>();
    }
    let is_call = |held: Operation| matches!(held.kind, OperationKind::Call | OperationKind::ServiceAnswer);
    let (process, brokers) = (state.process_of(actor), &state.testbed.brokers);
    let can_lose_messages =
        || state.is_worker(actor) && brokers.ask(|broker| broker.can_expire(process.get()));
    for kind in fault_kinds(state, actor) {
        let action = match (kind, step) {
            (FaultKind::Outage, Action::Release(id)) => {
                faults.extend(outages::choices(state, actor, id));
                continue;
            }
            (FaultKind::Crash, _) => Action::Crash,
            (FaultKind::LostResponse, Action::Respond) => Action::LoseResponse,
            (FaultKind::LostCall, Action::Release(id))
                if state.router().operation(id).is_some_and(is_call) =>
            {
                Action::LoseCall(id)
            }
            (FaultKind::Expire, Action::Release(_)) if can_expire(actor) => Action::Expire,
            (FaultKind::Expire, Action::Release(_) | Action::AutoCommit) if can_lose_messages() => {
                Action::Expire
            }
            _ => continue,
        };
        faults.push(Choice::fault(actor, action, kind.name()));
    }
    let Some(crash) = faults.iter_mut().find(|fault| fault.action == Action::Crash) else { return faults };
    // Crashing right after a read or an uncommitted write is equivalent to crashing before it.
    let has_just_moved = state.record.moves().last().is_some_and(|last| last.actor() == actor);
    crash.offered.is_redundant = has_just_moved && state.lane(actor).is_last_step_undone;
    if state.is_worker(actor) && brokers.ask(|broker| broker.can_commit_before_crash(process.get())) {
        let mut after_commit = Choice::auto_commit_and_crash(actor);
        after_commit.offered.is_redundant = crash.offered.is_redundant;
        faults.push(after_commit);
    }
    for caller in state.router().callers_of(actor) {
        let name = ("crash of a caller", state.testbed.cast.first_twin(caller));
        if faults.iter().all(|known| known.offered.shape != hash(name)) {
            faults.push(Choice::fault(actor, Action::CrashCaller(caller), name));
        }
    }
    if let Action::Release(channel) = step
        && commits_changes(state, channel)
    {
        faults.push(Choice::fault(actor, Action::CrashCdc(channel), "crash of change data capture"));
    }
    faults
}

/// The fault kinds to offer for an actor: the test file's, then any extras enabled for this run.
fn fault_kinds(state: &RunState, actor: ActorId) -> Vec<FaultKind> {
    let mut kinds = state.testbed.file.faults.clone();
    if state.record.variation().offers_other_faults {
        let own = if state.is_worker(actor) { FaultKind::Expire } else { FaultKind::LostResponse };
        let others = [FaultKind::Crash, own].into_iter();
        kinds.extend(others.filter(|kind| !state.testbed.file.faults.contains(kind)));
    }
    kinds
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::run::fixture::*;
    use crate::run::{Runner, Variation};

    #[test]
    fn a_copy_is_redundant_until_the_first_has_begun() {
        with_run("", job_queue(0), async |run| {
            assert!(run.moves().steps_of(BOB)[0].offered.is_redundant);
            play(run, &[ANN]).await;
            assert!(!run.moves().steps_of(BOB)[0].offered.is_redundant);
        });
    }

    #[test]
    fn faults_strike_only_work_that_has_begun_and_only_once() {
        with_world("", job_queue(0), async |world| {
            let mut runner = Runner::new(world);
            let variation = Variation { offers_other_faults: true, ..Variation::default() };
            let run = &mut runner.begin(&variation).await.unwrap();
            let faults = |moves: Moves| {
                moves
                    .all(&|_| false)
                    .into_iter()
                    .filter(Choice::is_fault)
                    .map(|fault| fault.action)
                    .collect::<Vec<_>>()
            };
            assert_eq!(faults(run.moves()), []);
            play(run, &[ANN, ANN]).await;
            assert_eq!(faults(run.moves()), [Action::Crash, Action::LoseResponse]);
            run.state.record.note_fault();
            assert_eq!(faults(run.moves()), []);
        });
    }
}
