//! Implements manual mode: when the scheduler waits for the user, what it offers, and what a choice does.
//!
//! The user only decides which actor moves next, and the journal records that like any other choice. In a run that is
//! not manual, the user may only pause and resume, because its interleaving follows from its spec.

use std::time::Duration;

use model::journal::event::Event;
use model::journal::manual::{
    ActorState as ShownState, ActorStatus, InFlightMove, ManualMove, MoveAction, Mover, Offer,
};
use model::spec::schedule::Choice;
use tokio::time::{Instant, timeout_at};

use super::actor_state::{Actor, ActorState};
use super::listener::MoveRefusal;
use super::scheduler::Scheduler;
use crate::Error;
use crate::backends::broker::in_flight::MessageActionRefused;

/// The label of a choice that only advanced the clock to an actor's wake-up.
pub(super) const WAKE: &str = "wake";
/// Why the user cannot inject a fault here.
const NOT_LIVE: &str = "Only a live run accepts an outage, a crash or a load while it runs. This run follows its spec, \
                        so add the fault there.";

/// When the scheduler waits for the user.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum WaitForUser {
    /// The schedule continues by itself.
    Never,
    /// Once the recorded choices are used up.
    AfterTheList,
    /// Before each move.
    Always,
}

/// The user's decision.
pub(super) enum UserDecision {
    /// This actor moves.
    Actor(usize),
    /// The schedule makes one move.
    Step,
    /// An actor woke without a move, or the schedule resumes, so the scheduler chooses again.
    Again,
}

impl Scheduler {
    /// Whether the next move waits for the user.
    pub(super) fn waits_for_user(&self) -> bool {
        match self.waits {
            WaitForUser::Never => false,
            WaitForUser::AfterTheList => !self.chooser.has_list(),
            WaitForUser::Always => true,
        }
    }

    /// Publishes an offer, and waits for the user to decide.
    pub(super) async fn ask_user(&mut self) -> Result<UserDecision, Error> {
        if let Some(network) = &self.network {
            self.listener.idle_consumers.send_replace(network.idle_receivers(self.clock_us));
        }
        self.listener.publish(self.offer(Mover::Manual));
        let is_manual = self.chooser.is_manual();
        let patience = self.listener.patience;
        let at_most = if is_manual { patience.idle } else { patience.paused };
        let until = Instant::now() + at_most;
        loop {
            match timeout_at(until, self.listener.next()).await {
                Ok(Some(asked)) => {
                    if let Some(decided) = self.decide(&asked).await? {
                        return Ok(decided);
                    }
                }
                // All work is done, and a dead letter that the user does not redrive stays one.
                Ok(None) | Err(_) if is_manual && self.ends_with_dead_letters() => {
                    self.resume_schedule();
                    return Ok(UserDecision::Again);
                }
                Ok(None) if is_manual => {
                    return Err(Error::new(
                        "a manual run needs a user to step it, and this command has none",
                    ));
                }
                Err(_) if is_manual => {
                    let waited = at_most.as_secs();
                    return Err(Error::new(format!(
                        "no move was made for {waited} s, the idle limit of a manual run"
                    )));
                }
                Ok(None) | Err(_) => {
                    self.resume_schedule();
                    return Ok(UserDecision::Again);
                }
            }
        }
    }

    /// Applies a move while the run waits for the user. Returns `None` if the run keeps waiting.
    async fn decide(&mut self, asked: &ManualMove) -> Result<Option<UserDecision>, Error> {
        match &asked.deed {
            MoveAction::Choose { actor } => return self.choose_actor(actor).await,
            MoveAction::InFlight(asked) => return self.act_on_message(asked).await,
            MoveAction::Step => return Ok(Some(UserDecision::Step)),
            MoveAction::Resume => {
                self.resume_schedule();
                // The next step comes at its usual pace.
                self.keep_pace().await;
                return Ok(Some(UserDecision::Again));
            }
            MoveAction::Inject { .. }
            | MoveAction::Lift { .. }
            | MoveAction::Crash { .. }
            | MoveAction::Load { .. } => {
                self.listener.answer(Err(MoveRefusal::NotNow(NOT_LIVE.into())));
            }
            // The run is already paused.
            MoveAction::Pause => self.answer_unchanged(),
            MoveAction::Pace { pace } => {
                self.pace = *pace;
                self.listener.publish(self.offer(Mover::Manual));
            }
        }
        Ok(None)
    }

    async fn choose_actor(&mut self, name: &str) -> Result<Option<UserDecision>, Error> {
        let number = match self.may_choose(name) {
            Ok(number) => number,
            Err(refusal) => {
                self.listener.answer(Err(refusal));
                return Ok(None);
            }
        };
        if self.actors[number].may_move() {
            return Ok(Some(UserDecision::Actor(number)));
        }
        // Advance the clock to its wake-up as a recorded choice would, so that a replay does the same.
        let choice = Choice { actor: name.to_owned(), label: WAKE.to_owned(), occurrence: 1 };
        Ok(Some(match self.follow(&choice).await? {
            Ok(number) => UserDecision::Actor(number),
            Err(reason) => {
                self.write(Event::Departed { choice: choice.to_string(), reason }).await?;
                UserDecision::Again
            }
        }))
    }

    async fn act_on_message(&mut self, asked: &InFlightMove) -> Result<Option<UserDecision>, Error> {
        let refused = match self.require_manual() {
            Err(refusal) => refusal,
            Ok(()) => match self.apply_message_move(asked).await? {
                Ok(()) => return Ok(Some(UserDecision::Again)),
                Err(MessageActionRefused::NoSuchCard(why)) => MoveRefusal::NoSuchCard(why),
                Err(MessageActionRefused::NotNow(why)) => MoveRefusal::NotNow(why),
            },
        };
        self.listener.answer(Err(refused));
        Ok(None)
    }

    /// Refuses unless the run is in manual mode.
    fn require_manual(&self) -> Result<(), MoveRefusal> {
        if self.chooser.is_manual() {
            return Ok(());
        }
        Err(MoveRefusal::NotManual(
            "This run's interleaving follows from its spec, so you cannot choose an actor. Step it, resume it, or \
             take over from one of its steps in manual mode."
                .into(),
        ))
    }

    /// Returns the number of the actor, if it may be chosen now.
    fn may_choose(&self, name: &str) -> Result<usize, MoveRefusal> {
        self.require_manual()?;
        let Some(number) = self.actors.iter().position(|actor| actor.name == name) else {
            let names: Vec<&str> = self.actors.iter().map(|actor| actor.name.as_str()).collect();
            return Err(MoveRefusal::NoSuchActor(format!(
                "actor is {name:?}; this run has {}.",
                names.join(", ")
            )));
        };
        let why = match self.stand(&self.actors[number]) {
            stand if stand.may_be_chosen() => return Ok(number),
            ShownState::Waits { lock, by, .. } if by.is_empty() => format!("{name} waits for {lock}."),
            ShownState::Waits { lock, by, .. } => {
                format!("{name} waits for {lock}, held by {}.", by.join(", "))
            }
            ShownState::Queued { lock, behind, .. } => {
                format!("{name} is queued behind {behind} for {lock}.")
            }
            ShownState::Done => format!("{name} is done."),
            _ => format!("{name} is idle until another actor gives it work."),
        };
        Err(MoveRefusal::NotNow(why))
    }

    /// Lets the schedule continue by itself.
    fn resume_schedule(&mut self) {
        self.waits = WaitForUser::Never;
        self.listener.publish(self.offer(Mover::Schedule));
    }

    /// Waits in real time between two moves, so that people can follow. The user may pause at any moment.
    pub(super) async fn keep_pace(&mut self) {
        if self.pace.step_ms() == 0 {
            // A pause is answered before any other move is read.
            while self.waits != WaitForUser::Always
                && let Some(asked) = self.listener.next_now()
            {
                self.apply_while_running(&asked);
            }
            return;
        }
        let began = Instant::now();
        let mut pace = self.pace;
        let mut rest = self.tempo.next_delay(pace);
        loop {
            // A change of pace also applies to this move.
            if pace != self.pace {
                (pace, rest) = (self.pace, Duration::from_millis(self.pace.step_ms()));
            }
            let until = began + rest;
            if !self.listener.is_open() {
                return tokio::time::sleep_until(until).await;
            }
            match timeout_at(until, self.listener.next()).await {
                Ok(Some(asked)) => self.apply_while_running(&asked),
                Ok(None) => {}
                Err(_) => return,
            }
            if self.waits == WaitForUser::Always {
                return;
            }
        }
    }

    /// Applies a move while the schedule continues by itself.
    fn apply_while_running(&mut self, asked: &ManualMove) {
        match &asked.deed {
            // The run now pauses, and its next offer answers the move.
            MoveAction::Pause => self.waits = WaitForUser::Always,
            MoveAction::Resume => self.answer_unchanged(),
            MoveAction::Pace { pace } => {
                self.pace = *pace;
                self.listener.publish(self.offer(Mover::Schedule));
            }
            MoveAction::Inject { .. }
            | MoveAction::Lift { .. }
            | MoveAction::Crash { .. }
            | MoveAction::Load { .. } => {
                self.listener.answer(Err(MoveRefusal::NotNow(NOT_LIVE.into())));
            }
            MoveAction::Choose { .. } | MoveAction::InFlight(_) | MoveAction::Step => {
                let why = "The run is not paused; pause it first.";
                self.listener.answer(Err(MoveRefusal::NotNow(why.into())));
            }
        }
    }

    fn answer_unchanged(&mut self) {
        if let Some(offer) = self.listener.latest() {
            self.listener.answer(Ok(offer));
        }
    }

    /// Publishes the offer before the first move, which says that the user may pause the run.
    pub(super) fn publish_first_offer(&mut self) {
        if !self.chooser.is_manual() {
            self.listener.publish(self.offer(Mover::Schedule));
        }
    }

    /// Publishes that all actors are done.
    pub(super) fn publish_last_offer(&mut self) {
        self.listener.publish(self.offer(Mover::Nobody));
    }

    fn offer(&self, mover: Mover) -> Offer {
        let standing = |actor: &Actor| ActorStatus {
            actor: actor.name.to_string(),
            stand: self.stand(actor),
            line: actor.line.filter(|_| matches!(actor.state, ActorState::AtYieldPoint(_))),
        };
        let is_still = mover != Mover::Schedule;
        Offer {
            number: 0,
            mover,
            may_choose: self.chooser.is_manual(),
            pace: self.pace,
            paused: false,
            seq: self.recorder.last_seq(),
            at_us: self.clock_us,
            in_flight: if is_still && self.chooser.is_manual() { self.cards() } else { None },
            actors: if is_still { self.actors.iter().map(standing).collect() } else { Vec::new() },
            may_cut: Vec::new(),
            may_crash: Vec::new(),
            loads: Vec::new(),
            down: Vec::new(),
        }
    }

    fn stand(&self, actor: &Actor) -> ShownState {
        let step = actor.step.clone();
        let lock = || actor.waited_for.clone();
        match &actor.state {
            ActorState::Finished => ShownState::Done,
            ActorState::AtYieldPoint(_) => {
                ShownState::AtStep { step, about: actor.about.clone(), lock: actor.lock.clone() }
            }
            &ActorState::Asleep { until_us, is_silent, .. } => ShownState::Asleep { until_us, is_silent },
            ActorState::Idle(rest) => ShownState::Resting { until_us: rest.until_us },
            ActorState::Queued(_) => {
                let behind = actor.waits_for.first().cloned().unwrap_or_default();
                ShownState::Queued { step, lock: lock(), behind }
            }
            _ => ShownState::Waits { step, lock: lock(), by: actor.waits_for.clone() },
        }
    }
}
