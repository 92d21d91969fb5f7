//! Sends the user's actions in manual mode, one at a time, and reports why one was refused.

use leptos::prelude::*;
use leptos::task::{spawn_local, tick};
use model::journal::manual::{ManualMove, MoveAction, Mover, Offer};
use model::spec::{Pace, Spec};

use crate::client::runs;
use crate::labs::state::replay::{Connection, Replay};
use crate::platform::browser;
use crate::platform::reactive::effect;

/// The status for a user who may not control this run.
const FORBIDDEN: u16 = 403;

/// The state of manual mode. Copies share it.
#[derive(Debug, Clone, Copy)]
pub struct ManualMode {
    /// The run on the screen.
    pub replay: Replay,
    /// Why the last action was refused.
    pub problem: RwSignal<Option<String>>,
    /// Whether an action is in flight.
    pub is_moving: RwSignal<bool>,
    /// Whether the actor that is chosen next crashes instead of taking its step.
    pub kills: RwSignal<bool>,
    /// The id of the button that was pressed last. Each offer rebuilds the buttons, and the focus must return to this
    /// one.
    pub pressed: StoredValue<Option<String>>,
    /// The generation of the run that is being restarted. The page is frozen until the new run asks for a step.
    pub replaced: RwSignal<Option<u64>>,
    /// The number of the offer that was shown when the latest action was sent.
    answered_offer: StoredValue<Option<u64>>,
    /// An action that came before its run's first offer, with the run's id; the server would refuse it.
    early_action: StoredValue<Option<(String, MoveAction)>>,
    /// The number of entries at the time when a live run was resumed for one step.
    steps_from: StoredValue<Option<usize>>,
}

impl ManualMode {
    /// Creates the manual controls of a run.
    pub fn new(replay: Replay) -> Self {
        Self {
            replay,
            problem: RwSignal::new(None),
            is_moving: RwSignal::new(false),
            kills: RwSignal::new(false),
            pressed: StoredValue::new(None),
            replaced: RwSignal::new(None),
            answered_offer: StoredValue::new(None),
            early_action: StoredValue::new(None),
            steps_from: StoredValue::new(None),
        }
    }

    /// Restores the keyboard focus to where it was at the last action.
    pub fn keep_place(&self) {
        let manual = *self;
        effect(move || {
            let is_asked = manual
                .replay
                .offer
                .with(|offer| offer.as_ref().is_some_and(|offer| offer.mover == Mover::Manual));
            if is_asked
                && !manual.is_replaced()
                && let Some(id) = manual.pressed.try_update_value(Option::take).flatten()
            {
                // Focus as soon as the buttons are built: by the next frame the user may have pressed another one.
                spawn_local(async move {
                    tick().await;
                    browser::focus(&id);
                });
            }
        });
    }

    /// Whether no action is in flight. The next offer may arrive before the response, and proves that the action arrived.
    fn is_free(&self) -> bool {
        !self.is_moving.get_untracked()
            || self.answered_offer.get_value().is_some_and(|made| self.shown_offer() > Some(made))
    }

    fn shown_offer(&self) -> Option<u64> {
        self.replay.offer.with_untracked(|offer| offer.as_ref().map(|offer| offer.number))
    }

    /// Sends an action, unless another one is in flight.
    pub fn make(&self, deed: MoveAction) {
        let Some(id) = self.replay.run.with_untracked(|run| run.as_ref().map(|run| run.id.clone())) else {
            return;
        };
        if !self.is_free() || self.replaced.get_untracked().is_some() {
            return;
        }
        let needs_offer =
            matches!(deed, MoveAction::Choose { .. } | MoveAction::InFlight(_) | MoveAction::Step);
        // The user may be pausing to read the selected entry.
        let advances = needs_offer || matches!(deed, MoveAction::Resume);
        let expect = self.shown_offer();
        if expect.is_none() {
            return self.early_action.set_value(Some((id, deed)));
        }
        let request = ManualMove {
            move_id: browser::random_id(),
            expect: expect.filter(|_| needs_offer),
            expect_seq: None,
            deed,
        };
        self.answered_offer.set_value(expect);
        self.is_moving.set(true);
        self.problem.set(None);
        // After an action, the user wants to see its effect.
        self.replay.playing.set(false);
        self.replay.position.set(None);
        if advances {
            self.replay.selected.set(None);
        }
        let manual = *self;
        spawn_local(async move {
            let response = runs::move_manually(&id, &request).await;
            let is_shown =
                manual.replay.run.with_untracked(|run| run.as_ref().is_some_and(|run| run.id == id));
            // A later action on a later offer proves that this one was applied, whatever its response.
            if manual.answered_offer.try_get_value() != Some(expect) {
                return;
            }
            match response {
                Ok(offer) if is_shown => manual.replay.take_offer(offer),
                // A viewer cannot pause another user's run, so only the replay pauses.
                Err(problem)
                    if is_shown && request.deed == MoveAction::Pause && problem.status == FORBIDDEN =>
                {
                    manual.replay.hold();
                }
                Err(problem) if is_shown => manual.problem.set(Some(problem.detail)),
                _ => {}
            }
            manual.is_moving.set(false);
        });
    }

    /// Whether the run is advancing and its speed can be set (tracked).
    pub fn goes_on(&self) -> bool {
        let by_itself = |offer: &Offer| matches!(offer.mover, Mover::Schedule | Mover::Everybody);
        self.replay.offer.with(|offer| offer.as_ref().is_some_and(by_itself)) && !self.replay.is_over()
    }

    /// Returns the user's possible action (tracked): `choose` the next step, or `act` in another way.
    pub fn turn(&self) -> Option<&'static str> {
        let is_over = self.replay.is_over();
        let turn = |offer: &Offer| if offer.may_choose { "choose" } else { "act" };
        let asked =
            |offer: &Option<Offer>| offer.as_ref().filter(|offer| offer.mover == Mover::Manual).map(turn);
        self.replay.offer.with(asked).filter(|_| !is_over)
    }

    /// Whether the user chooses the next step, now or in a moment (tracked).
    pub fn chooses(&self) -> bool {
        self.turn() == Some("choose") || self.is_replaced()
    }

    /// Whether the run is being restarted, so that the steps on the screen are those of the old run (tracked).
    pub fn is_replaced(&self) -> bool {
        self.replaced.get().is_some()
    }

    /// Notices when the restarted run reaches the point where the user continues, or its end.
    pub fn awaits_replacement(&self) {
        let manual = *self;
        effect(move || {
            let is_next = manual.replaced.get().is_some_and(|old| old != manual.replay.generation.get());
            let is_disconnected =
                || matches!(manual.replay.connection.get(), Connection::GivenUp | Connection::OtherVersion);
            if is_next && (manual.turn().is_some() || manual.replay.is_over() || is_disconnected()) {
                manual.replaced.set(None);
            }
        });
    }

    /// Whether the screen advances by itself, in a replay or a followed run (tracked).
    pub fn moves_on(&self) -> bool {
        let replay = self.replay;
        let waits = |offer: &Offer| offer.mover == Mover::Manual || offer.paused;
        let is_paused = || replay.offer.with(|offer| offer.as_ref().is_some_and(waits));
        replay.playing.get() || replay.is_followed() && !is_paused()
    }

    /// Whether the run waits for the user's choice and the picture is up to date (tracked).
    pub fn is_asked(&self) -> bool {
        self.replay.offer.with(|offer| offer.as_ref().is_some_and(|offer| offer.may_choose))
            && self.replay.is_followed()
    }

    /// Pauses or resumes the run if its scheduler can wait, and otherwise the replay.
    pub fn play_or_pause(&self) {
        let is_followed = untrack(|| self.replay.is_followed());
        let looks_back = untrack(|| !self.moves_on() && self.replay.moment() < self.replay.shown());
        match self.offered() {
            _ if !is_followed || looks_back => self.replay.toggle(),
            Some((Mover::Schedule, ..) | (Mover::Everybody, _, false)) => self.make(MoveAction::Pause),
            Some((Mover::Manual, false, _) | (Mover::Everybody, _, true)) => self.make(MoveAction::Resume),
            Some((Mover::Manual, true, _)) => self.replay.toggle(),
            // The run's first offer has not arrived yet.
            None if self.is_paced() => self.make(MoveAction::Pause),
            _ => self.replay.hold(),
        }
    }

    /// Whether the run advances by itself at a reduced pace.
    fn is_paced(&self) -> bool {
        let is_paced = |spec: &Spec| spec.pace != Pace::Instant && !spec.schedule.is_manual();
        self.replay.run.with_untracked(|run| run.as_ref().is_some_and(|run| is_paced(&run.spec)))
    }

    /// The kind of scheduling, whether the user may choose, and whether a live run is paused.
    fn offered(&self) -> Option<(Mover, bool, bool)> {
        let offer = self.replay.offer;
        offer
            .with_untracked(|offer| offer.as_ref().map(|offer| (offer.mover, offer.may_choose, offer.paused)))
    }

    /// Advances one step: through the loaded entries first, then in a paused run.
    pub fn step_on(&self) {
        let replay = self.replay;
        // From an earlier entry, stepping goes through the loaded entries.
        let is_followed = untrack(|| replay.is_followed() && replay.moment() == replay.shown());
        let offered = self.offered().filter(|_| is_followed);
        match offered {
            Some((Mover::Manual, false, _)) => self.make(MoveAction::Step),
            Some((Mover::Everybody, _, true)) => {
                self.steps_from.set_value(Some(replay.count.get_untracked()));
                self.make(MoveAction::Resume);
            }
            _ => replay.step(1),
        }
    }

    /// Sends the action that came too early, once its run makes an offer.
    pub fn makes_early_move(&self) {
        let manual = *self;
        effect(move || {
            if manual.replay.offer.with(Option::is_some)
                && let Some((id, deed)) = manual.early_action.try_update_value(Option::take).flatten()
                && manual.replay.run.with_untracked(|run| run.as_ref().is_some_and(|run| run.id == id))
            {
                manual.make(deed);
            }
        });
    }

    /// Clears the error of a refused action when the run ends.
    pub fn forgets_problem_in_the_end(&self) {
        let manual = *self;
        let is_over = Memo::new(move |_| manual.replay.is_over());
        effect(move || {
            if is_over.get() {
                manual.problem.set(None);
            }
        });
    }

    /// A live run has no steps: it resumes until the next entry, and is then paused again.
    pub fn stops_after_steps(&self) {
        let manual = *self;
        effect(move || {
            let (count, is_moving) = (manual.replay.count.get(), manual.is_moving.get());
            if !is_moving && manual.steps_from.get_value().is_some_and(|from| count > from) {
                manual.steps_from.set_value(None);
                manual.make(MoveAction::Pause);
            }
        });
    }

    /// Chooses the n-th actor, from 1. Returns `false` if no choice is open, or if the choice would crash the actor, which
    /// no key may do.
    pub fn choose_nth(&self, number: usize) -> bool {
        if self.kills.get_untracked() {
            return false;
        }
        let actor = self.replay.offer.with_untracked(|offer| {
            let offer = offer.as_ref().filter(|offer| offer.mover == Mover::Manual && offer.may_choose)?;
            offer.actors.get(number.checked_sub(1)?).map(|standing| standing.actor.clone())
        });
        // A blocked actor is requested anyway, because the refusal explains why it cannot run.
        let exists = actor.is_some();
        if let Some(actor) = actor {
            self.make(MoveAction::Choose { actor });
        }
        exists
    }
}
