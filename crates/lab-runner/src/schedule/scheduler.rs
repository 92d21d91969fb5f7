//! Implements the scheduler, which lets one actor move at a time.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use model::journal::event::{Event, Lock, Text};
use model::spec::{Pace, Spec};
use tokio::sync::mpsc;

use super::actor_state::{Actor, ActorState, IdleState};
use super::chooser::Chooser;
use super::listener::ControlReceiver;
use super::lock_holders::LockHolders;
use super::manual::WaitForUser;
use super::message::{LockEffect, Message, Woken};
use super::message_moves::MessageMoves;
use super::pacing::Pacer;
use super::replay::Detour;
use crate::Error;
use crate::backends::broker::Broker;
use crate::backends::broker::network::Network;
use crate::backends::outages::Outages;
use crate::backends::store::LockWatch;
use crate::journal::recorder::{Draft, Recorder};

/// The scheduler's error when no actor is left. One of the actors then has the real cause.
pub(crate) const GONE: &str = "the actors are gone";

/// The virtual time that one move takes, in microseconds.
pub(crate) const MOVE_US: u64 = 1_000;

/// The inputs of the scheduler that are fixed before a run begins.
pub(crate) struct Plan {
    /// The run's spec.
    pub spec: Arc<Spec>,
    /// Picks the actor that moves next.
    pub chooser: Chooser,
    /// The run's planned and current outages.
    pub outages: Arc<Outages>,
}

/// The scheduler of one run that is not live.
pub(crate) struct Scheduler {
    pub(super) actors: Vec<Actor>,
    pub(super) inbox: mpsc::Receiver<Message>,
    pub(super) watch: Option<Box<dyn LockWatch>>,
    pub(super) clock_us: u64,
    /// Whether an actor has moved and the idle ones have not rechecked yet. Until then, none may conclude that the run
    /// is over.
    has_unseen_move: bool,
    /// The holders of the declared locks, which are held until their transactions end.
    pub(super) holders: LockHolders,
    /// The chosen actors that are held at their yield point for a lock, in arrival order.
    pub(super) queues: BTreeMap<Lock, VecDeque<usize>>,
    pub(super) recorder: Recorder,
    pub(super) chooser: Chooser,
    pub(super) pace: Pace,
    pub(super) tempo: Pacer,
    /// The moves made so far to reach the step that the next recorded choice names.
    pub(super) detour: Detour,
    /// The user's controls.
    pub(super) listener: ControlReceiver,
    /// When the scheduler waits for the user.
    pub(super) waits: WaitForUser,
    /// The run's planned and current outages.
    pub(super) outages: Arc<Outages>,
    pub(super) spec: Arc<Spec>,
    /// The actions on in-flight messages, in a run with a broker.
    pub(super) message_moves: MessageMoves,
    /// Reports which consumers would find no message.
    pub(super) network: Option<Arc<Network>>,
}

impl Scheduler {
    /// Creates a scheduler for these actors, which send their messages to `inbox`.
    pub(crate) fn new(
        actors: &[Text],
        inbox: mpsc::Receiver<Message>,
        watch: Option<Box<dyn LockWatch>>,
        recorder: Recorder,
        listener: ControlReceiver,
        plan: Plan,
    ) -> Self {
        let Plan { spec, chooser, outages } = plan;
        let waits = if chooser.is_manual() { WaitForUser::AfterTheList } else { WaitForUser::Never };
        Self {
            actors: actors.iter().map(|name| Actor::new(name)).collect(),
            inbox,
            watch,
            clock_us: 0,
            has_unseen_move: false,
            holders: LockHolders::default(),
            queues: BTreeMap::new(),
            recorder,
            chooser,
            pace: spec.pace,
            tempo: Pacer::default(),
            detour: Detour::default(),
            listener,
            waits,
            outages,
            spec,
            message_moves: MessageMoves::default(),
            network: None,
        }
    }

    /// Lets the user manipulate the messages between this broker and its consumers.
    pub(crate) fn with_in_flight(mut self, broker: Arc<dyn Broker>) -> Self {
        self.message_moves = MessageMoves::for_broker(broker);
        self
    }

    /// Lets the scheduler report idle consumers with each offer.
    pub(crate) fn with_network(self, network: Arc<Network>) -> Self {
        Self { network: Some(network), ..self }
    }

    /// Schedules until all actors are done. Returns the run time at the end.
    ///
    /// # Errors
    /// On a deadlock that the database does not resolve, or on an internal error.
    pub(crate) async fn run(mut self) -> Result<u64, Error> {
        self.apply_due_outages().await?;
        self.start_actors().await?;
        self.publish_first_offer();
        while self.actors.iter().any(|actor| !matches!(actor.state, ActorState::Finished)) {
            // The list before the user's first move is played without delay.
            if self.waits == WaitForUser::Never
                && (self.chooser.has_list() || self.actors.iter().any(Actor::may_move))
            {
                self.keep_pace().await;
            }
            match self.choose().await? {
                Some(actor) => self.make_move(actor).await?,
                None => self.advance_when_none_can_move().await?,
            }
        }
        // The last move is often the important one, so show it for the usual time before the run ends.
        if self.waits == WaitForUser::Never {
            self.keep_pace().await;
        }
        self.record_unused_choices().await?;
        self.lift_all().await?;
        self.publish_last_offer();
        Ok(self.clock_us)
    }

    /// Waits until all actors have started, then lets them reach their first yield points one by one, in actor order.
    async fn start_actors(&mut self) -> Result<(), Error> {
        while self.actors.iter().any(|actor| matches!(actor.state, ActorState::NotStarted)) {
            self.receive().await?;
        }
        for number in 0..self.actors.len() {
            if let ActorState::Ready(go) = self.actors[number].take_state() {
                let _ = go.send(());
            }
            self.until_parked(number).await?;
        }
        Ok(())
    }

    async fn make_move(&mut self, number: usize) -> Result<(), Error> {
        if let Some((lock, front)) = self.must_queue_behind(number) {
            let behind = self.actors[front].name.clone();
            self.actors[number].waits_for = vec![behind.clone()];
            if let ActorState::AtYieldPoint(grant) = self.actors[number].take_state() {
                self.actors[number].state = ActorState::Queued(grant);
            }
            self.queues.entry(lock).or_default().push_back(number);
            self.actors[number].began_us = self.clock_us;
            self.actors[number].waits_since_us = self.clock_us;
            let lock = self.actors[number].waited_for.clone();
            self.record_for_actor(number, Event::Queued { lock, behind }).await?;
        } else {
            self.begin_outages_before_step(number).await?;
            self.grant(number);
            self.settle(number).await?;
        }
        self.clock_us += MOVE_US;
        self.has_unseen_move = true;
        self.wake_due().await?;
        self.has_unseen_move = false;
        self.wake_waiting(false).await
    }

    /// Lets every idle actor check for work again, in actor order.
    pub(super) async fn wake_waiting(&mut self, alone: bool) -> Result<(), Error> {
        for number in 0..self.actors.len() {
            if matches!(&self.actors[number].state, ActorState::Idle(rest) if !rest.polls || rest.listens)
                && let ActorState::Idle(rest) = self.actors[number].take_state()
            {
                let _ = rest.wake.send(Woken { at_us: self.clock_us, alone });
                self.until_parked(number).await?;
            }
        }
        Ok(())
    }

    /// Handles the case that no actor can move: the clock jumps to the next sleeper, or the run is stuck.
    async fn advance_when_none_can_move(&mut self) -> Result<(), Error> {
        if self.waits_for_held_message() {
            return self.release_first_held().await;
        }
        if let Some(until_us) = self.next_us() {
            // A wait for a message needs no delay on screen, but a sleeper's wake-up does.
            let is_shown = self.waits == WaitForUser::Never;
            if is_shown && self.actors.iter().any(|actor| matches!(actor.state, ActorState::Asleep { .. })) {
                self.keep_pace().await;
            }
            self.clock_us = self.clock_us.max(until_us);
            return self.wake_due().await;
        }
        if let Some(number) = self.first_queued() {
            self.send_statement(number);
            self.settle(number).await?;
            return self.wake_waiting(false).await;
        }
        if self.actors.iter().any(|actor| matches!(actor.state, ActorState::Idle(_))) {
            return self.wake_waiting(true).await;
        }
        let stuck = |actor: &&Actor| !matches!(actor.state, ActorState::Finished);
        let actors: Vec<Text> = self.actors.iter().filter(stuck).map(|actor| actor.name.clone()).collect();
        let reason = format!("a deadlock: {} wait for each other and nobody can move", actors.join(", "));
        self.write(Event::Deadlocked { actors }).await?;
        Err(Error::new(reason))
    }

    /// Whether no actor can move, now or later, unless one that is held at its yield point is released. That actor
    /// closes a deadlock, which only the database can resolve.
    pub(super) fn only_queued_can_move(&self) -> bool {
        let may_go_on = |actor: &Actor| actor.may_move() || actor.wakes_at().is_some();
        self.first_queued().is_some() && !self.actors.iter().any(may_go_on)
    }

    /// Returns the actor at the front of the first queue that is not empty.
    fn first_queued(&self) -> Option<usize> {
        self.queues.values().find_map(|queue| queue.front().copied())
    }

    /// Wakes every actor whose time has come, earliest first, then in actor order.
    pub(super) async fn wake_due(&mut self) -> Result<(), Error> {
        self.apply_due_outages().await?;
        loop {
            let due = self.actors.iter().enumerate().filter_map(|(number, actor)| {
                Some((actor.wakes_at().filter(|until_us| *until_us <= self.clock_us)?, number))
            });
            let Some((_, number)) = due.min() else {
                return Ok(());
            };
            if self.actors[number].times_out_at().is_some() {
                self.time_out(number).await?;
                continue;
            }
            match self.actors[number].take_state() {
                ActorState::Asleep { since_us, wake, .. } => {
                    let _ = wake.send(since_us);
                }
                ActorState::Idle(rest) => {
                    let others = self.actors.iter().enumerate().filter(|(other, _)| *other != number);
                    let alone = others.clone().all(|(_, actor)| actor.is_idle(rest.polls));
                    let alone = alone && rest.polls && !self.has_unseen_move && !self.message_moves.holds();
                    let _ = rest.wake.send(Woken { at_us: self.clock_us, alone });
                }
                place => self.actors[number].state = place,
            }
            self.until_parked(number).await?;
        }
    }

    /// Grants the actor's step, so that its statement goes to the database.
    pub(super) fn grant(&mut self, number: usize) {
        let clock_us = self.clock_us;
        let actor = &mut self.actors[number];
        if let ActorState::AtYieldPoint(grant) | ActorState::Queued(grant) = actor.take_state() {
            actor.began_us = clock_us;
            actor.state = ActorState::InEngine;
            let _ = grant.send(clock_us);
        }
    }

    /// Returns the lock of this actor's step and the actor behind which it must queue, unless it holds the lock itself.
    fn must_queue_behind(&self, number: usize) -> Option<(Lock, usize)> {
        let lock = self.actors[number].lock.clone()?;
        if !self.actors[number].waits || self.holders.of(&lock) == Some(number) {
            return None;
        }
        let queued = self.queues.get(&lock).and_then(|queue| queue.back().copied());
        let front = queued.or_else(|| self.actors.iter().position(|actor| self.is_in_line(actor, &lock)));
        let front = front.or_else(|| self.timeout_blocker(number, &lock))?;
        Some((lock, front))
    }

    /// Whether an actor waits in the database, and another that needs this lock would wait with it.
    pub(super) fn is_in_line(&self, actor: &Actor, lock: &Lock) -> bool {
        actor.is_blocked() && actor.lock.as_ref().is_some_and(|theirs| self.holders.conflict(lock, theirs))
    }

    /// Processes messages until this actor has parked.
    pub(super) async fn until_parked(&mut self, number: usize) -> Result<(), Error> {
        while matches!(self.actors[number].state, ActorState::Running) {
            self.receive().await?;
        }
        Ok(())
    }

    /// Receives and handles one message from an actor.
    pub(super) async fn receive(&mut self) -> Result<(), Error> {
        let message = self.inbox.recv().await.ok_or_else(|| Error::new(GONE))?;
        self.handle_message(message).await
    }

    pub(super) async fn handle_message(&mut self, message: Message) -> Result<(), Error> {
        match message {
            Message::Start { actor, reply } => self.actors[actor].state = ActorState::Ready(reply),
            Message::Gate { actor, step, line, about, need, asks_database, reply } => {
                let actor = &mut self.actors[actor];
                actor.asks_database = asks_database;
                (actor.line, actor.about) = (line, about);
                actor.waits_for.clear();
                actor.waits = need.as_ref().is_some_and(|need| need.waits);
                actor.timeout_us = need.as_ref().and_then(|need| need.timeout_us);
                actor.waited_for = need.as_ref().map_or(Lock::Database, |need| need.waited_for());
                actor.count_reached(&step);
                (actor.step, actor.lock, actor.state) =
                    (step, need.map(|need| need.lock), ActorState::AtYieldPoint(reply));
            }
            Message::Blocked { actor, reply } => self.actors[actor].state = ActorState::Parked(reply),
            Message::Answered { actor, draft, held, reply } => {
                self.actors[actor].state = ActorState::Answered(draft, held, reply);
            }
            Message::Sleep { actor, for_us, is_silent, reply } => {
                self.actors[actor].state = ActorState::Asleep {
                    until_us: self.clock_us + for_us,
                    since_us: self.clock_us,
                    is_silent,
                    wake: reply,
                };
            }
            Message::Rest { actor, until_us, polls, listens, reply } => {
                self.actors[actor].state =
                    ActorState::Idle(IdleState { until_us, polls, listens, wake: reply });
            }
            Message::Finished { actor } => self.actors[actor].state = ActorState::Finished,
            Message::Note { draft, reply } => drop(reply.send(self.record_draft(*draft).await?)),
        }
        Ok(())
    }

    /// Records an answered step, and lets its actor continue to its next yield point.
    pub(super) async fn finish_step(&mut self, number: usize) -> Result<(), Error> {
        let ActorState::Answered(draft, held, reply) = self.actors[number].take_state() else {
            return Ok(());
        };
        match held {
            LockEffect::Same => {}
            LockEffect::Taken { declared, found } => {
                let own = self.actors[number].lock.clone().filter(|_| declared);
                let found = found.map(|row| Lock::Row { row });
                own.into_iter().chain(found).for_each(|lock| self.hand_over(lock, number));
            }
            LockEffect::Nothing => self.holders.release_all(number),
        }
        let seq = self.record_draft(*draft).await?;
        let _ = reply.send(seq);
        self.until_parked(number).await
    }

    /// Writes an event about an actor's current step.
    pub(super) async fn record_for_actor(&mut self, number: usize, event: Event) -> Result<(), Error> {
        let actor = &self.actors[number];
        self.tempo.observe(&actor.step, &event);
        let draft = Draft {
            actor: Some(actor.name.clone()),
            step: Some(actor.step.clone()),
            line: actor.line,
            began_us: Some(actor.began_us),
            operation: actor.operation.clone(),
            attempt: actor.attempt,
            ..Draft::of_run(self.clock_us, event)
        };
        self.recorder.write(draft).await.map(drop)
    }

    pub(super) async fn write(&mut self, event: Event) -> Result<(), Error> {
        self.recorder.write(Draft::of_run(self.clock_us, event)).await.map(drop)
    }

    async fn record_draft(&mut self, mut draft: Draft) -> Result<u64, Error> {
        draft.at_us = self.clock_us;
        self.message_moves.observe(&draft.event);
        if let Some(step) = &draft.step {
            self.tempo.observe(step, &draft.event);
        }
        if let Some(actor) = self.actors.iter_mut().find(|actor| Some(&actor.name) == draft.actor.as_ref()) {
            actor.operation.clone_from(&draft.operation);
            actor.attempt = draft.attempt;
            if draft.step.is_some() {
                actor.is_unreached = matches!(draft.event, Event::Unreachable { .. });
            }
            actor.backs_off = matches!(draft.event, Event::LeaseRefused { .. } | Event::RetryPlanned { .. });
        }
        self.recorder.write(draft).await
    }
}
