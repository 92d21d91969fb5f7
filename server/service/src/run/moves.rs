//! The moves that are possible at a point of a run.

use std::cmp::Reverse;

use search::{Kind, Move, Offer};
use tokio::time::Instant;

use super::deliveries::was_sent_later;
use super::{Halt, Run};
use crate::file::FaultKind;
use crate::step::{ActorId, ActorKind, StepBody, hash};
use crate::transport::{ChannelId, Effect, Operation, OperationKind};
use crate::world::background::RoundId;
use crate::world::router::Owner;

/// Operations of one actor that are offered at once.
const PARALLEL_MAX: usize = 80;

/// Most races need a switch just before a write, and few one before the first statement.
const BEFORE_A_WRITE: u8 = 0;
const BEFORE_A_READ: u8 = 1;
const AT_THE_START: u8 = 2;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Action {
    /// The client sends its next request.
    Send,
    /// It takes the response that has come.
    Respond,
    /// A held statement, call or notification goes through.
    Release(ChannelId),
    /// The same, and then all repeats of it until one has another result.
    Repeat(ChannelId),
    /// The worker polls, and finds something.
    Poll(RoundId),
    /// The worker gets the message with this index among those that it could get.
    Deliver(usize),
    /// It gets two of those at once, in this order.
    DeliverBatch(usize, usize),
    /// It gets this one, and at once the next of its partition or group.
    DeliverWithNext(usize),
    /// Its timer commits the offsets of what it has handled.
    AutoCommit,
    /// Nothing else can happen until a lease or a delay has run out.
    PassTime,
    Crash,
    /// Its timer commits offsets, and then it crashes.
    AutoCommitAndCrash,
    /// This process crashes while another service works on its call.
    CrashCaller(usize),
    /// The commit goes through, and change data capture crashes after it has published the rows.
    CrashCdc(ChannelId),
    LoseResponse,
    LoseCall(ChannelId),
    Expire,
}

impl Action {
    /// None for an actor's own step.
    pub fn fault_kind(self) -> Option<FaultKind> {
        match self {
            Self::Crash | Self::AutoCommitAndCrash | Self::CrashCdc(_) | Self::CrashCaller(_) => {
                Some(FaultKind::Crash)
            }
            Self::LoseResponse => Some(FaultKind::LostResponse),
            Self::LoseCall(_) => Some(FaultKind::LostCall),
            Self::Expire => Some(FaultKind::Expire),
            _ => None,
        }
    }
}

/// A move, as we make it and as the search sees it.
#[derive(Debug, Clone, Copy)]
pub struct Choice {
    pub action: Action,
    pub offered: Move,
    /// Its place among its actor's steps.
    pub rank: usize,
}

impl Choice {
    pub(super) fn step(actor: ActorId, action: Action, shape: u64) -> Self {
        Self { action, offered: Move::step(actor, shape), rank: 0 }
    }

    fn fault(actor: ActorId, action: Action, kind: FaultKind) -> Self {
        let mut offered = Move::fault(actor, hash(kind.name()));
        offered.kind = Kind::Fault { frees_switch: kind == FaultKind::Expire };
        Self { action, offered, rank: 0 }
    }

    pub fn actor(&self) -> ActorId {
        self.offered.actor
    }

    pub fn is_fault(&self) -> bool {
        self.offered.kind != Kind::Step
    }
}

impl Run<'_> {
    /// What the actor's process has sent and we hold. The order does not depend on that of arrival.
    pub(super) fn held(&self, actor: ActorId) -> Vec<(ChannelId, Operation)> {
        let router = self.rig.router();
        let held = router.held(Owner::Actor(actor)).filter_map(|(id, _)| Some((id, router.operation(id)?)));
        let mut held = Vec::from_iter(held);
        if held.len() > 1 {
            // What the last step has led to goes on first, so that only a change to other work is a preemption.
            held.sort_by_cached_key(|(id, operation)| {
                let is_notification = operation.kind == OperationKind::Notification;
                let turn = router.line(*id).map(|line| line.turn);
                let title = self.step_of(*id).map(|step| step.title());
                (is_notification, Reverse(turn), was_sent_later(operation.kind), operation.shape, title)
            });
        }
        held
    }

    /// The same without notifications, which are no work that has begun.
    pub(super) fn held_work(&self, actor: ActorId) -> Vec<(ChannelId, Operation)> {
        let mut held = self.held(actor);
        held.retain(|(_, operation)| operation.kind != OperationKind::Notification);
        held
    }

    pub fn step_of(&self, channel: ChannelId) -> Option<StepBody> {
        self.rig.router().step(channel)
    }

    pub(super) fn is_blocked(&self, actor: ActorId) -> bool {
        self.sent.iter().any(|sent| sent.actor == actor)
    }

    /// Whether a request or a job of the actor has begun, and has work left.
    pub(super) fn is_under_way(&self, actor: ActorId) -> bool {
        self.is_in_flight(actor)
            || self.is_blocked(actor)
            || self.has_open_call(actor)
            || !self.held_work(actor).is_empty()
    }

    /// What can happen next. Nothing can once the run has ended.
    pub async fn offer(&mut self) -> Result<(Vec<Choice>, Offer), Halt> {
        let deadline = Instant::now() + self.stall_limit();
        let mut choices = Vec::new();
        while self.record.abort.is_none() {
            self.check_for_surprise()?;
            self.excuse_abandoned_calls();
            self.try_polls().await?;
            self.check_for_surprise()?;
            choices = self.choices();
            if !choices.is_empty() {
                break;
            }
            let Some(waiting) = (0..self.actors.len()).find(|actor| self.is_under_way(*actor)) else {
                choices.extend(self.last_moves().await?);
                break;
            };
            // A timeout of the server or the process may change that.
            if !self.rig.pump(deadline).await? {
                self.stall_waiting(waiting);
            }
            self.collect(self.record.steps.len().saturating_sub(1)).await?;
        }
        for choice in &mut choices {
            choice.offered.class = self.class_of(choice.actor());
        }
        let offer = Offer::new(choices.iter().map(|choice| choice.offered).collect(), self.current());
        Ok((choices, offer))
    }

    /// The actor that can go on without a preemption. Between two requests or jobs there is none.
    fn current(&self) -> Option<ActorId> {
        let can_go_on = |actor: &ActorId| self.has_response(*actor) || !self.held_work(*actor).is_empty();
        self.last.filter(|last| !self.actors[*last].repeats.is_looping && can_go_on(last))
    }

    fn choices(&self) -> Vec<Choice> {
        // Its requests run alone.
        let after = self.rig.cast.after();
        if self.is_under_way(after)
            && let Some(step) = self.steps_of(after).first()
        {
            return vec![*step];
        }
        let (mut choices, mut loops) = (Vec::new(), Vec::new());
        for actor in 0..after {
            let steps = self.steps_of(actor);
            match steps.first().map(|first| first.action) {
                Some(Action::Release(channel)) if self.actors[actor].repeats.is_looping => {
                    loops.push((actor, channel))
                }
                _ => {
                    choices.extend(&steps);
                    choices.extend(steps.first().map(|next| self.faults_before(next)).unwrap_or_default());
                }
            }
        }
        // A run in which the peer keeps the partitions is shorter, so it comes first.
        choices.sort_by_cached_key(|choice| self.is_rejoin(choice));
        let has_other_moves = !choices.is_empty();
        choices.extend(
            loops
                .into_iter()
                .filter_map(|(actor, channel)| self.loop_choice(actor, channel, has_other_moves)),
        );
        choices
    }

    /// A client that has its response may send the next request while the service still works on the last.
    pub(super) fn steps_of(&self, actor: ActorId) -> Vec<Choice> {
        let mut steps = Vec::from_iter(self.response_choice(actor));
        let is_under_way = self.is_under_way(actor);
        for (channel, operation) in self.held(actor).into_iter().take(PARALLEL_MAX) {
            // A worker takes one thing at a time.
            if operation.kind != OperationKind::Notification || !is_under_way {
                steps.push(self.release_choice(actor, channel, operation));
            }
        }
        if self.is_worker(actor) {
            steps.extend(self.poll_choices(actor));
            steps.extend(self.delivery_choices(actor));
        } else if self.actor(actor).kind != ActorKind::After {
            steps.extend(self.send_choice(actor));
        }
        let has_twin = self.has_earlier_twin(actor);
        for (rank, step) in steps.iter_mut().enumerate() {
            step.rank = rank;
            step.offered.is_redundant = has_twin;
        }
        steps
    }

    fn release_choice(&self, actor: ActorId, channel: ChannelId, operation: Operation) -> Choice {
        let mut choice = Choice::step(actor, Action::Release(channel), operation.shape);
        let has_just_begun =
            matches!(self.record.steps.last().map(|step| &step.body), Some(StepBody::Request(_)));
        choice.offered.is_read = operation.effect == Effect::Reads;
        choice.offered.is_durable = operation.effect == Effect::Durable;
        choice.offered.urgency = match operation.effect {
            Effect::Tentative | Effect::Durable => BEFORE_A_WRITE,
            _ if has_just_begun => AT_THE_START,
            _ => BEFORE_A_READ,
        };
        choice
    }

    /// The faults that can strike an actor before this step of its own.
    fn faults_before(&self, next: &Choice) -> Vec<Choice> {
        let actor = next.actor();
        let has_begun =
            self.is_under_way(actor) && next.action != Action::Send || next.action == Action::AutoCommit;
        if self.record.has_fault || !has_begun {
            return Vec::new();
        }
        let is_call = |channel| {
            self.rig
                .router()
                .operation(channel)
                .is_some_and(|held| matches!(held.kind, OperationKind::Call | OperationKind::ServiceAnswer))
        };
        let fault = |kind: &FaultKind| {
            let action = match (kind, next.action) {
                (FaultKind::Crash, _) => Action::Crash,
                (FaultKind::LostResponse, Action::Respond) => Action::LoseResponse,
                (FaultKind::LostCall, Action::Release(channel)) if is_call(channel) => {
                    Action::LoseCall(channel)
                }
                (FaultKind::Expire, Action::Release(_))
                    if self.holds_a_lease(actor) || self.pause_of(actor).is_some() =>
                {
                    Action::Expire
                }
                (FaultKind::Expire, Action::Release(_) | Action::AutoCommit)
                    if self.can_lose_messages(actor) =>
                {
                    Action::Expire
                }
                _ => return None,
            };
            let mut choice = Choice::fault(actor, action, *kind);
            let has_just_moved = self.record.moves.last().is_some_and(|last| last.actor() == actor);
            choice.offered.is_redundant =
                action == Action::Crash && has_just_moved && self.actors[actor].is_last_step_undone;
            Some(choice)
        };
        let mut faults = Vec::from_iter(self.fault_kinds(actor).iter().filter_map(fault));
        let crash = faults.iter().find(|fault| fault.action == Action::Crash).copied();
        if let Some(mut crash) = crash.filter(|_| self.can_commit_before_crash(actor)) {
            crash.action = Action::AutoCommitAndCrash;
            crash.offered.shape = hash("auto-commit and crash");
            faults.push(crash);
        }
        for caller in self.rig.router().callers_of(actor).filter(|_| crash.is_some()) {
            let mut orphan = Choice::fault(actor, Action::CrashCaller(caller), FaultKind::Crash);
            orphan.offered.shape = hash(("crash of a caller", self.rig.cast.first_twin(caller)));
            if faults.iter().all(|known| known.offered.shape != orphan.offered.shape) {
                faults.push(orphan);
            }
        }
        if let (Some(_), Action::Release(channel)) = (crash, next.action)
            && self.commits_changes(channel)
        {
            let mut repeat = Choice::fault(actor, Action::CrashCdc(channel), FaultKind::Crash);
            repeat.offered.shape = hash("crash of change data capture");
            faults.push(repeat);
        }
        faults
    }

    /// Those of the file come first. Unless the file says so, a request's row with a recent time is not taken for a lease.
    fn fault_kinds(&self, actor: ActorId) -> Vec<FaultKind> {
        let mut kinds = self.rig.file.faults.clone();
        if self.variation.offers_other_faults {
            let own = if self.is_worker(actor) { FaultKind::Expire } else { FaultKind::LostResponse };
            let others = [FaultKind::Crash, own].into_iter();
            kinds.extend(others.filter(|kind| !self.rig.file.faults.contains(kind)));
        }
        kinds
    }

    /// What happens when every actor has ended: time passes if something waits for that, and then `[[after]]` runs.
    async fn last_moves(&mut self) -> Result<Vec<Choice>, Halt> {
        if let Some(actor) = self.actor_waiting_for_time().await? {
            return Ok(vec![Choice::step(actor, Action::PassTime, hash("time passes"))]);
        }
        let last = self.deferred_delivery().or_else(|| self.last_commit());
        Ok(match last {
            Some(last) => [vec![last], self.faults_before(&last)].concat(),
            None => Vec::from_iter(self.send_choice(self.rig.cast.after())),
        })
    }

    /// Actors of one class run the same code.
    pub(super) fn class_of(&self, actor: ActorId) -> usize {
        let (file, cast) = (&self.rig.file, &self.rig.cast);
        match self.actor(actor).kind {
            ActorKind::Worker => cast.worker_in(cast.first_twin(self.process_of(actor))),
            ActorKind::After => actor,
            ActorKind::Client | ActorKind::Delivery => {
                let is_copy = |other: &ActorId| file.sessions[*other].program == file.sessions[actor].program;
                (0..actor).find(is_copy).unwrap_or(actor)
            }
        }
    }

    /// Whether an equal actor with a lower index has not begun either, and could begin in its place.
    fn has_earlier_twin(&self, actor: ActorId) -> bool {
        let is_twin = |other: &ActorId| self.class_of(*other) == self.class_of(actor);
        match self.actor(actor).kind {
            ActorKind::Worker => (0..actor).filter(is_twin).any(|twin| self.are_workers_alike(twin, actor)),
            ActorKind::After => false,
            ActorKind::Client | ActorKind::Delivery => {
                (0..actor).filter(is_twin).any(|twin| self.are_clients_alike(twin, actor))
            }
        }
    }
}
