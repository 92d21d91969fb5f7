//! Plays a challenge: starts its runs, sends the player's steps, and undoes them.
//!
//! A run cannot go back or accept a new fault. So Undo, Crash and Pause start a new run that replays the steps so far.

use leptos::prelude::*;
use leptos::task::{spawn_local, tick};
use model::journal::event::Entry;
use model::journal::manual::{ManualMove, MoveAction, Mover};
use model::journal::wire::RunState;
use model::spec::schedule::{Choice, Schedule};
use model::spec::{FaultKind, InjectedFault, Spec};
use model::teaching::challenge::{Challenge, Goal};

use super::board::{Actor, Board};
use crate::client::runs;
use crate::labs::run::start_feed;
use crate::labs::state::CatalogHandle;
use crate::labs::state::replay::{Connection, Replay};
use crate::learn::challenges::links::play_address;
use crate::pictures::run_timeline::RunPicture;
use crate::platform::browser::{self, StoredList, work};

/// The window event that tells the classroom's script about a first move or a result.
const PROGRESS_EVENT: &str = "challenge-progress";
/// The status of a move that its run no longer accepts.
const CONFLICT: u16 = 409;
/// The most moves that can be undone.
const HISTORY_MAX: usize = 200;
/// The most times that one press asks for a lease again.
const REPEATS_MAX: u32 = 100;

/// The state of a challenge's page. Copies share it.
#[derive(Clone, Copy)]
pub struct Game {
    pub challenge: StoredValue<Challenge>,
    pub catalog: CatalogHandle,
    /// What the stepper shows.
    pub board: Memo<Board>,
    /// The board as a timeline.
    pub picture: Memo<RunPicture>,
    /// Why the last action failed.
    pub problem: RwSignal<Option<String>>,
    /// The given run, with the protection that the player has selected.
    pub chosen: RwSignal<Spec>,
    /// The given run, with the protection that was played last.
    tried: RwSignal<Spec>,
    replay: Replay,
    /// The run when it last waited for the player, or ended.
    latest: RwSignal<Board>,
    /// A whole run of the challenge, which shows the steps that the player has not reached yet.
    rehearsal: RwSignal<Vec<Entry>>,
    /// Where the interleaving is given, the run is played at once, and this many of its steps are shown.
    revealed: RwSignal<Option<usize>>,
    /// For each move of the player, the spec that reaches the moment before it.
    history: RwSignal<Vec<Spec>>,
    is_busy: RwSignal<bool>,
    /// Whether a new run is being requested, so that news of the old one must be ignored.
    is_starting: RwSignal<bool>,
    /// The number of the offer on the board; 0 before a run's first.
    offer: StoredValue<u64>,
    /// How often the latest press may still ask for a lease again.
    repeats_left: StoredValue<u32>,
    /// The result to show with the counterexample that was started for the latest try, if one was.
    refutation: StoredValue<Option<String>>,
}

impl Game {
    pub fn new(challenge: Challenge, catalog: CatalogHandle) -> Self {
        let latest = RwSignal::new(Board::default());
        let revealed = RwSignal::new((challenge.goal == Goal::Keep).then_some(0));
        let board = Memo::new(move |_| {
            latest.with(|latest| revealed.get().map_or_else(|| latest.clone(), |steps| latest.rewound(steps)))
        });
        let rehearsal = RwSignal::new(Vec::<Entry>::new());
        let picture = Memo::new(move |_| {
            let board = board.get();
            let draw = |whole: &[Entry]| catalog.with_value(|catalog| board.picture(whole, catalog));
            match revealed.get() {
                Some(_) => latest.with(|latest| draw(&latest.entries)),
                None if board.entries.is_empty() => RunPicture::default(),
                None => rehearsal.with(|rehearsal| draw(rehearsal)),
            }
        });
        Self {
            chosen: RwSignal::new(challenge.game_spec()),
            tried: RwSignal::new(challenge.game_spec()),
            challenge: StoredValue::new(challenge),
            catalog,
            board,
            picture,
            problem: RwSignal::new(None),
            replay: Replay::default(),
            latest,
            rehearsal,
            revealed,
            history: RwSignal::default(),
            is_busy: RwSignal::new(true),
            is_starting: RwSignal::new(false),
            offer: StoredValue::new(0),
            repeats_left: StoredValue::new(0),
            refutation: StoredValue::new(None),
        }
    }

    /// The run that is being played. It may be ahead of the board.
    pub fn replay(self) -> Replay {
        self.replay
    }

    /// Starts the game, or continues the one that the player left unfinished.
    pub fn open(self) {
        let mut history: Vec<Spec> = work::load(&self.address()).unwrap_or_default();
        let spec = history.pop().unwrap_or_else(|| self.challenge.with_value(Challenge::game_spec));
        self.history.set(history);
        self.tried.set(spec.clone());
        self.play(spec);
        if !self.is_given() {
            let name = self.challenge.with_value(|challenge| challenge.name.clone());
            // Without it, the plan grows with the player's steps.
            spawn_local(async move { self.rehearsal.set(runs::rehearsal(&name).await.unwrap_or_default()) });
        }
        // An abandoned run would hold its slot until the idle limit.
        window_event_listener_untyped("pagehide", move |_| {
            if let Some(id) = self.open_run() {
                runs::cancel_on_leaving(&id);
            }
        });
    }

    /// Updates the board whenever the current run waits for the player, or ends.
    pub fn follow_runs(self) {
        let replay = self.replay;
        start_feed(replay);
        Effect::new(move || {
            let (state, count, offer) = (replay.state.get(), replay.count.get(), replay.offer.get());
            let (has_verdict, connection) = (replay.verdict.with(Option::is_some), replay.connection.get());
            if self.is_starting.get() {
                return;
            }
            // The offer may arrive before the entries that led to it.
            let offer = offer.filter(|offer| {
                offer.mover == Mover::Manual
                    && offer.number > self.offer.get_value()
                    && offer.seq <= count as u64
            });
            let is_lost = matches!(connection, Connection::GivenUp | Connection::OtherVersion);
            untrack(|| match (state, offer) {
                // A run that was already waiting for the player is replayed by the next move.
                (Some(RunState::Interrupted), _) if self.offer.get_value() > 0 => self.is_busy.set(false),
                (Some(RunState::Interrupted), _) => self.fail(interrupted(&replay.cut())),
                _ if is_lost => {
                    self.fail("The connection to the server is lost. Reload the page to continue.".to_owned())
                }
                _ if has_verdict && connection == Connection::Over => self.settle(&[]),
                (_, Some(offer)) if !has_verdict => {
                    self.offer.set_value(offer.number);
                    self.settle(&offer.actors);
                }
                _ => {}
            });
        });
    }

    fn settle(self, standing: &[model::journal::manual::ActorStatus]) {
        let read = |challenge: &Challenge| {
            self.catalog.with_value(|catalog| Board::of(self.replay, standing, challenge, catalog))
        };
        let Some(mut board) = self.challenge.with_value(read) else { return };
        if let Some((waiter, left)) = board.lone_waiter().zip(self.repeats_left.get_value().checked_sub(1)) {
            self.repeats_left.set_value(left);
            return self.send(MoveAction::Choose { actor: waiter.name.clone() });
        }
        if let Some(ending) = &mut board.ending {
            match (self.refutation.get_value(), ending.counterexample.take()) {
                (None, Some(counterexample)) => {
                    self.refutation.set_value(Some(counterexample.sentence));
                    return self.play(counterexample.spec);
                }
                // If the counterexample could not start, this is still the run that held.
                (Some(sentence), _) if ending.anomaly.is_some() => ending.sentence = sentence,
                _ => {}
            }
        }
        let mut unfinished = Vec::new();
        match &board.ending {
            Some(ending) if ending.is_solved => {
                self.challenge.with_value(|challenge| browser::remember(StoredList::Solved, &challenge.name));
            }
            Some(_) => {}
            None => unfinished.extend(self.history.get().into_iter().chain(board.spec.clone())),
        }
        work::save(&self.address(), &unfinished);
        if self.history.with(Vec::len) == 1 || board.ending.is_some() && self.revealed.get().is_none() {
            announce_progress();
        }
        self.latest.set(board);
        self.is_busy.set(false);
    }

    /// Reads the actors, and every entry that shows what they do (tracked).
    pub fn with_known_entries<T>(
        self,
        read: impl FnOnce(&[Actor], &mut dyn Iterator<Item = &Entry>) -> T,
    ) -> T {
        self.rehearsal.with(|rehearsal| {
            self.latest.with(|latest| read(&latest.actors, &mut rehearsal.iter().chain(&latest.entries)))
        })
    }

    /// The state that tests wait for (tracked).
    pub fn phase(self) -> &'static str {
        match (self.is_busy.get(), self.board.with(|board| board.ending.is_some())) {
            (true, _) => "busy",
            (false, true) => "over",
            (false, false) => "choose",
        }
    }

    /// The result on the screen, or nothing before the end (tracked).
    pub fn outcome_name(self) -> &'static str {
        let name = |is_solved| if is_solved { "solved" } else { "not-yet" };
        self.board.with(|board| board.ending.as_ref().map_or("", |ending| name(ending.is_solved)))
    }

    /// Whether the page waits for the server (tracked).
    pub fn is_busy(self) -> bool {
        self.is_busy.get()
    }

    /// Whether the run waits for a free slot on the server (tracked).
    pub fn is_queued(self) -> bool {
        self.replay.state.get() == Some(RunState::Queued)
    }

    /// Whether there is a move to undo (tracked).
    pub fn can_undo(self) -> bool {
        if self.is_given() { self.board.with(Board::steps) > 0 } else { !self.history.with(Vec::is_empty) }
    }

    /// The kind of fault that the player may inject, if any.
    pub fn fault_kind(self) -> Option<FaultKind> {
        self.challenge.with_value(|challenge| challenge.means.fault()).and_then(FaultKind::named)
    }

    /// The number of faults that the player may still inject (tracked).
    pub fn faults_left(self) -> u64 {
        let used =
            |spec: &Spec| spec.faults.iter().filter(|fault| Some(fault.kind) == self.fault_kind()).count();
        let used = self.board.with(|board| board.spec.as_ref().map_or(0, used));
        self.challenge.with_value(|challenge| challenge.most).saturating_sub(used as u64)
    }

    /// Lets an actor take its next step.
    pub fn step(self, actor: String) {
        if self.is_given() {
            return self.reveal(Some(self.board.with_untracked(Board::steps) + 1));
        }
        self.record_move();
        self.repeats_left.set_value(REPEATS_MAX);
        self.send(MoveAction::Choose { actor });
    }

    /// Crashes or pauses an actor before this step.
    pub fn inject(self, kind: FaultKind, point: Choice) {
        let Some(mut spec) = self.record_move() else { return };
        spec.add_fault(InjectedFault { kind, at: point.clone().into(), for_ms: None });
        // A crash takes the step's turn, whereas a pause begins before the actor reaches the step.
        self.play(if kind == FaultKind::Crash { with_choice(spec, point) } else { spec });
    }

    /// Lets the scheduler take all remaining steps.
    pub fn finish(self) {
        if self.is_given() {
            return self.reveal(None);
        }
        self.record_move();
        self.send(MoveAction::Resume);
    }

    /// Takes back the player's last move.
    pub fn undo(self) {
        if self.is_given() {
            return self.reveal(Some(self.board.with_untracked(Board::steps).saturating_sub(1)));
        }
        if let Some(spec) = self.history.try_update(Vec::pop).flatten() {
            self.play(spec);
        }
    }

    /// Goes back to the first step, with the protection that is selected, or starts the run that could not start.
    pub fn restart(self) {
        if self.is_given() {
            if untrack(|| self.has_other_choice())
                || self.latest.with_untracked(|latest| latest.spec.is_none())
            {
                self.play_choice();
            }
            return self.reveal(Some(0));
        }
        self.history.set(Vec::new());
        self.play(self.challenge.with_value(Challenge::game_spec));
    }

    /// Plays the given interleaving with the player's choice of protection, and shows all of it.
    pub fn try_choice(self) {
        self.revealed.set(None);
        self.play_choice();
    }

    fn play_choice(self) {
        let spec = self.chosen.get_untracked();
        self.tried.set(spec.clone());
        self.refutation.set_value(None);
        self.play(spec);
    }

    /// Whether the player has selected another protection than that of the run on the screen (tracked).
    pub fn has_other_choice(self) -> bool {
        let (chosen, tried) = (self.chosen.get(), self.tried.get());
        // After Replay, the earlier run is shown until the new one arrives.
        let shown = self.latest.with(|board| board.spec.as_ref().map(|spec| spec.strategy.clone()));
        self.is_given()
            && (chosen.strategy != shown.unwrap_or(tried.strategy) || chosen.workload != tried.workload)
    }

    /// Whether the challenge fixes the interleaving.
    pub fn is_given(self) -> bool {
        self.challenge.with_value(|challenge| challenge.goal == Goal::Keep)
    }

    fn reveal(self, steps: Option<usize>) {
        self.revealed.set(steps);
        announce_progress();
    }

    /// Remembers the current moment for Undo, and returns its spec.
    fn record_move(self) -> Option<Spec> {
        let spec = self.latest.with_untracked(|latest| latest.spec.clone())?;
        self.history.update(|history| {
            history.drain(..history.len().saturating_sub(HISTORY_MAX - 1));
            history.push(spec.clone());
        });
        Some(spec)
    }

    /// The id of the current run, unless it has ended.
    fn open_run(self) -> Option<String> {
        let is_open = matches!(self.replay.state.get_untracked(), Some(RunState::Queued | RunState::Running));
        self.replay.run.with_untracked(|run| run.as_ref().filter(|_| is_open).map(|run| run.id.clone()))
    }

    fn send(self, deed: MoveAction) {
        let Some(id) = self.open_run() else { return self.replay_with(&deed) };
        let expect = Some(self.offer.get_value());
        let request = ManualMove { move_id: browser::random_id(), expect, expect_seq: None, deed };
        self.is_busy.set(true);
        self.problem.set(None);
        spawn_local(async move {
            let response = runs::move_manually(&id, &request).await;
            // The feed may have been faster than the response, and the player may have moved on.
            let is_current =
                self.replay.run.with_untracked(|run| run.as_ref().is_some_and(|run| run.id == id));
            if !is_current || self.is_starting.get_untracked() || Some(self.offer.get_value()) != expect {
                return;
            }
            match response {
                Ok(offer) => self.replay.take_offer(offer),
                // The run has ended, and the page has not heard of it yet.
                Err(problem) if problem.status == CONFLICT => self.replay_with(&request.deed),
                Err(problem) => self.fail(problem.detail),
            }
        });
    }

    /// Makes a move in a new run, because the server has ended the idle one.
    fn replay_with(self, deed: &MoveAction) {
        let Board { spec: Some(spec), actors, .. } = self.latest.get_untracked() else { return };
        let MoveAction::Choose { actor } = deed else {
            let choices = spec.schedule.choices().to_vec();
            return self.play(Spec { schedule: Schedule::Recorded { choices }, ..spec });
        };
        let point = actors.into_iter().find(|known| known.name == *actor).and_then(|known| known.point);
        let wake = || Choice { actor: actor.clone(), label: "wake".to_owned(), occurrence: 1 };
        self.play(with_choice(spec, point.unwrap_or_else(wake)));
    }

    /// Replaces the current run with a new one, and deletes it.
    fn play(self, spec: Spec) {
        let replaced = self.open_run();
        self.is_busy.set(true);
        self.is_starting.set(true);
        self.problem.set(None);
        self.repeats_left.set_value(0);
        spawn_local(async move {
            // The old run frees its slot first. It may have ended meanwhile, which is no error.
            if let Some(id) = replaced {
                drop(runs::cancel(&id).await);
            }
            match runs::start(&spec).await {
                Ok(run) => {
                    if let Some(id) = self.replay.run.with_untracked(|old| Some(old.as_ref()?.id.clone())) {
                        spawn_local(runs::discard(id));
                    }
                    self.offer.set_value(0);
                    self.replay.open(run);
                }
                Err(problem) => self.fail(problem.detail),
            }
            self.is_starting.set(false);
        });
    }

    fn fail(self, problem: String) {
        // A move that was not made cannot be undone.
        let current = self.latest.with_untracked(|latest| latest.spec.clone());
        self.history.update(|history| drop(history.pop_if(|last| Some(&*last) == current.as_ref())));
        self.problem.set(Some(problem));
        self.is_busy.set(false);
    }

    fn address(self) -> String {
        self.challenge.with_value(|challenge| play_address(&challenge.name))
    }
}

/// Returns a manual run's spec with one more step.
fn with_choice(spec: Spec, choice: Choice) -> Spec {
    let choices = spec.schedule.choices().iter().cloned().chain([choice]).collect();
    Spec { schedule: Schedule::Manual { choices }, ..spec }
}

/// Dispatches [`PROGRESS_EVENT`] once the page's attributes are up to date.
fn announce_progress() {
    spawn_local(async {
        tick().await;
        browser::sleep(0).await;
        if let Ok(event) = web_sys::Event::new(PROGRESS_EVENT) {
            let _ = window().dispatch_event(&event);
        }
    });
}

/// The error for a run that ended before its first step or its verdict.
fn interrupted(reason: &str) -> String {
    format!("The run was interrupted: {reason}")
}
