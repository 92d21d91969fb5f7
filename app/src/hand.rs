//! Sends the user's moves in manual mode, one at a time, and reports why a move was refused.

use lab::hand::{Deed, HandMove, Mover, Offer};
use lab::spec::{Pace, Spec};
use leptos::prelude::*;
use leptos::task::{spawn_local, tick};

use crate::browser;
use crate::client;
use crate::live::effect;
use crate::replay::{Connection, Replay};

/// What a server answers to whoever may not move this run.
const FORBIDDEN: u16 = 403;

/// The hand's state. Copies are the same hand.
#[derive(Debug, Clone, Copy)]
pub struct Hand {
    /// The run on the screen.
    pub replay: Replay,
    /// Why the last move was not made.
    pub problem: RwSignal<Option<String>>,
    /// Whether a move is on its way.
    pub is_moving: RwSignal<bool>,
    /// Whether who is pressed next dies instead of moving.
    pub kills: RwSignal<bool>,
    /// The id of the button that was pressed last: buttons are built anew with each offer, and the keyboard's place among them
    /// stays.
    pub pressed: StoredValue<Option<String>>,
    /// Which of the page's runs is being played anew, until the next one asks for a move: the page stands still meanwhile.
    pub replaced: RwSignal<Option<u64>>,
    /// The number of the offer that was shown when the latest move was made.
    answers: StoredValue<Option<u64>>,
    /// A move that came before the first offer of its run, with that run's id: the server would refuse it.
    early: StoredValue<Option<(String, Deed)>>,
    /// How many entries there were when a live run was let go on for one step.
    steps_from: StoredValue<Option<usize>>,
}

impl Hand {
    /// The hand at a run.
    pub fn new(replay: Replay) -> Self {
        Self {
            replay,
            problem: RwSignal::new(None),
            is_moving: RwSignal::new(false),
            kills: RwSignal::new(false),
            pressed: StoredValue::new(None),
            replaced: RwSignal::new(None),
            answers: StoredValue::new(None),
            early: StoredValue::new(None),
            steps_from: StoredValue::new(None),
        }
    }

    /// Puts the keyboard's focus back to where it was when the last move was made.
    pub fn keep_place(&self) {
        let hand = *self;
        effect(move || {
            let is_asked = hand
                .replay
                .offer
                .with(|offer| offer.as_ref().is_some_and(|offer| offer.mover == Mover::Hand));
            if is_asked
                && !hand.is_replaced()
                && let Some(id) = hand.pressed.try_update_value(Option::take).flatten()
            {
                // As soon as the buttons are built: by the next frame another one may have been pressed.
                spawn_local(async move {
                    tick().await;
                    browser::focus(&id);
                });
            }
        });
    }

    /// Whether no move is on its way. The feed may bring the next offer before the answer does, and then it has arrived.
    pub fn is_free(&self) -> bool {
        !self.is_moving.get_untracked()
            || self.answers.get_value().is_some_and(|made| self.shown_offer() > Some(made))
    }

    fn shown_offer(&self) -> Option<u64> {
        self.replay.offer.with_untracked(|offer| offer.as_ref().map(|offer| offer.number))
    }

    /// Makes a move; nothing while another one is on its way.
    pub fn make(&self, deed: Deed) {
        let Some(id) = self.replay.run.with_untracked(|run| run.as_ref().map(|run| run.id.clone())) else {
            return;
        };
        if !self.is_free() || self.replaced.get_untracked().is_some() {
            return;
        }
        let needs_offer = matches!(deed, Deed::Choose { .. } | Deed::Tray(_) | Deed::Step);
        // Whoever pauses may do so to read what is picked.
        let is_onward = needs_offer || matches!(deed, Deed::Resume);
        let expect = self.shown_offer();
        if expect.is_none() {
            return self.early.set_value(Some((id, deed)));
        }
        let asked = HandMove {
            move_id: browser::draw_id(),
            expect: expect.filter(|_| needs_offer),
            expect_seq: None,
            deed,
        };
        self.answers.set_value(expect);
        self.is_moving.set(true);
        self.problem.set(None);
        // Whoever moves wants to see what comes of it.
        self.replay.playing.set(false);
        self.replay.position.set(None);
        if is_onward {
            self.replay.selected.set(None);
        }
        let hand = *self;
        spawn_local(async move {
            let answer = client::move_by_hand(&id, &asked).await;
            let is_shown = hand.replay.run.with_untracked(|run| run.as_ref().is_some_and(|run| run.id == id));
            // A later move on a later offer shows that this one was made, whatever became of its answer.
            if hand.answers.try_get_value() != Some(expect) {
                return;
            }
            match answer {
                Ok(offer) if is_shown => hand.replay.take_offer(offer),
                // Whoever only watches pauses the picture: the run is somebody else's.
                Err(problem) if is_shown && asked.deed == Deed::Pause && problem.status == FORBIDDEN => {
                    hand.replay.hold();
                }
                Err(problem) if is_shown => hand.problem.set(Some(problem.detail)),
                _ => {}
            }
            hand.is_moving.set(false);
        });
    }

    /// Whether the run makes one move after the other, and can be told how fast (tracked).
    pub fn goes_on(&self) -> bool {
        let by_itself = |offer: &Offer| matches!(offer.mover, Mover::Schedule | Mover::Everybody);
        self.replay.offer.with(|offer| offer.as_ref().is_some_and(by_itself)) && !self.replay.is_over()
    }

    /// Whether there is something to break in a live run (tracked).
    pub fn may_break(&self) -> bool {
        let something = |offer: &Offer| !offer.may_cut.is_empty() || !offer.may_crash.is_empty();
        self.replay.offer.with(|offer| offer.as_ref().is_some_and(something)) && !self.replay.is_over()
    }

    /// What there is to do by hand now (tracked): `choose` the next move, or `act` in another way.
    pub fn turn(&self) -> Option<&'static str> {
        if self.may_break() {
            return Some("act");
        }
        let is_over = self.replay.is_over();
        let turn = |offer: &Offer| if offer.may_choose { "choose" } else { "act" };
        let asked =
            |offer: &Option<Offer>| offer.as_ref().filter(|offer| offer.mover == Mover::Hand).map(turn);
        self.replay.offer.with(asked).filter(|_| !is_over)
    }

    /// Whether the next move is to be chosen now, or in a moment (tracked).
    pub fn chooses(&self) -> bool {
        self.turn() == Some("choose") || self.is_replaced()
    }

    /// Whether the run is being played anew, and the moves on the screen are those of the one before (tracked).
    pub fn is_replaced(&self) -> bool {
        self.replaced.get().is_some()
    }

    /// Notices when the run that is played anew has come to where the hand goes on, or to its end.
    pub fn awaits_replacement(&self) {
        let hand = *self;
        effect(move || {
            let is_next = hand.replaced.get().is_some_and(|old| old != hand.replay.generation.get());
            let is_unheard =
                || matches!(hand.replay.connection.get(), Connection::GivenUp | Connection::OtherVersion);
            if is_next && (hand.turn().is_some() || hand.replay.is_over() || is_unheard()) {
                hand.replaced.set(None);
            }
        });
    }

    /// Whether what is on the screen moves on by itself: a replay, or a run that is followed (tracked).
    pub fn moves_on(&self) -> bool {
        let replay = self.replay;
        let waits = |offer: &Offer| offer.mover == Mover::Hand || offer.paused;
        let is_paused = || replay.offer.with(|offer| offer.as_ref().is_some_and(waits));
        replay.playing.get() || replay.is_followed() && !is_paused()
    }

    /// Whether the run waits for a hand to choose, and its picture shows where it stands (tracked).
    pub fn is_asked(&self) -> bool {
        self.replay.offer.with(|offer| offer.as_ref().is_some_and(|offer| offer.may_choose))
            && self.replay.is_followed()
    }

    /// Pauses what moves, and lets go on what stands: the run itself where its schedule can wait, else its picture.
    pub fn play_or_pause(&self) {
        let is_followed = untrack(|| self.replay.is_followed());
        let looks_back = untrack(|| !self.moves_on() && self.replay.moment() < self.replay.shown());
        match self.offered() {
            _ if !is_followed || looks_back => self.replay.toggle(),
            Some((Mover::Schedule, ..) | (Mover::Everybody, _, false)) => self.make(Deed::Pause),
            Some((Mover::Hand, false, _) | (Mover::Everybody, _, true)) => self.make(Deed::Resume),
            Some((Mover::Hand, true, _)) => self.replay.toggle(),
            // Its first offer is still on its way.
            None if self.is_paced() => self.make(Deed::Pause),
            _ => self.replay.hold(),
        }
    }

    /// Whether the run goes on by itself, and slowly.
    fn is_paced(&self) -> bool {
        let is_paced = |spec: &Spec| spec.pace != Pace::Instant && !spec.schedule.is_by_hand();
        self.replay.run.with_untracked(|run| run.as_ref().is_some_and(|run| is_paced(&run.spec)))
    }

    /// Who moves, whether the hand may choose, and whether a live run is paused.
    fn offered(&self) -> Option<(Mover, bool, bool)> {
        let offer = self.replay.offer;
        offer
            .with_untracked(|offer| offer.as_ref().map(|offer| (offer.mover, offer.may_choose, offer.paused)))
    }

    /// One step on: in what was told already, else in a run that was paused.
    pub fn step_on(&self) {
        let replay = self.replay;
        // Who looks at an earlier entry steps through what is there.
        let is_followed = untrack(|| replay.is_followed() && replay.moment() == replay.shown());
        let offered = self.offered().filter(|_| is_followed);
        match offered {
            Some((Mover::Hand, false, _)) => self.make(Deed::Step),
            Some((Mover::Everybody, _, true)) => {
                self.steps_from.set_value(Some(replay.count.get_untracked()));
                self.make(Deed::Resume);
            }
            _ => replay.step(1),
        }
    }

    /// Makes the move that came too early, as soon as its run offers one.
    pub fn makes_early_move(&self) {
        let hand = *self;
        effect(move || {
            if hand.replay.offer.with(Option::is_some)
                && let Some((id, deed)) = hand.early.try_update_value(Option::take).flatten()
                && hand.replay.run.with_untracked(|run| run.as_ref().is_some_and(|run| run.id == id))
            {
                hand.make(deed);
            }
        });
    }

    /// Why a move was not made says nothing any more once the run is over.
    pub fn forgets_problem_in_the_end(&self) {
        let hand = *self;
        let is_over = Memo::new(move |_| hand.replay.is_over());
        effect(move || {
            if is_over.get() {
                hand.problem.set(None);
            }
        });
    }

    /// A live run knows no steps: it goes on until something is told, and is paused again.
    pub fn stops_after_steps(&self) {
        let hand = *self;
        effect(move || {
            let (count, is_moving) = (hand.replay.count.get(), hand.is_moving.get());
            if !is_moving && hand.steps_from.get_value().is_some_and(|from| count > from) {
                hand.steps_from.set_value(None);
                hand.make(Deed::Pause);
            }
        });
    }

    /// Chooses the n-th actor, from 1; `false` where nobody is to be chosen, and where somebody is to be crashed: no key does that.
    pub fn choose_nth(&self, number: usize) -> bool {
        if self.kills.get_untracked() {
            return false;
        }
        let actor = self.replay.offer.with_untracked(|offer| {
            let offer = offer.as_ref().filter(|offer| offer.mover == Mover::Hand && offer.may_choose)?;
            offer.actors.get(number.checked_sub(1)?).map(|standing| standing.actor.clone())
        });
        // Who cannot move is asked for all the same: the refusal says why.
        let is_there = actor.is_some();
        if let Some(actor) = actor {
            self.make(Deed::Choose { actor });
        }
        is_there
    }
}
