//! What the page of runs side by side holds: who takes part, their runs, and the one clock.

use std::sync::Arc;
use std::time::Duration;

use crate::live::effect;
use lab::catalog::Catalog;
use lab::spec::{Pace, Spec};
use lab::wire::{Look, State};
use leptos::prelude::*;
use leptos::task::spawn_local;

use crate::address::{self, Pairs};
use crate::browser;
use crate::client;
use crate::draft::{START_KEY, encode};
use crate::form::Form;
use crate::page_data::{COMPARED_MAX, Shown};
use crate::pages::run::start_feed;
use crate::replay::Replay;
use crate::stage::axis::{Axis, Zoom};
use crate::words;

/// Playing all runs takes about this long, however long they were.
const PLAY_MS: u64 = 10_000;
/// The id of the clock, above the runs.
pub const CLOCK: &str = "clock";
/// From one beat of the clock to the next.
const BEAT_MS: u64 = 40;
/// Runs of at most so many entries are played moment by moment.
const ENTRIES_MAX: usize = 60;
/// Each of these moments takes this long at most.
const MOMENT_MS: u64 = 700;
/// The moment at which a run broke is shown for so many of them.
const BROKEN_BEATS: u64 = 4;
/// After so many beats without an entry the clock goes on to the next one.
const QUIET_BEATS: u64 = 20;

/// One strategy and its run.
#[derive(Debug, Clone)]
pub struct Contender {
    /// The strategy.
    pub strategy: String,
    /// Its run.
    pub replay: Replay,
}

/// The page's state. Copies are the same page.
#[derive(Debug, Clone, Copy)]
pub struct Board {
    /// What all runs are asked, but for the strategy.
    pub form: Form,
    /// The strategies that are chosen, in the order of choosing.
    pub chosen: RwSignal<Vec<String>>,
    /// The runs on the screen.
    pub contenders: RwSignal<Vec<Contender>>,
    /// Up to which moment of the run time all runs are shown; all of them without one.
    pub clock: RwSignal<Option<u64>>,
    /// Whether the clock goes on by itself.
    pub playing: RwSignal<bool>,
    /// Whether only clock, runs and outcomes are shown, in large type.
    pub presenting: RwSignal<bool>,
    /// Whether each run fills its picture: on one scale a quick run is a sliver beside a slow one.
    pub fits_each: RwSignal<bool>,
    /// Why a run was not started.
    pub problem: RwSignal<Option<String>>,
    is_starting: RwSignal<bool>,
    turn: StoredValue<u64>,
}

impl Board {
    /// A page with the runs that the address names, or with none.
    pub fn new(form: Form, strategies: &[String], shown: Vec<Shown>) -> Self {
        let scenario = form.value("scenario");
        let chosen = form.shelf.with_value(|catalog| chosen(catalog, &scenario, strategies));
        let contenders: Vec<Contender> = shown
            .into_iter()
            .map(|Shown { run, entries, .. }| Contender {
                strategy: run.spec.strategy.clone(),
                replay: Replay::of(run, entries),
            })
            .collect();
        for contender in &contenders {
            start_feed(contender.replay);
        }
        Self {
            form,
            chosen: RwSignal::new(chosen),
            contenders: RwSignal::new(contenders),
            clock: RwSignal::new(None),
            playing: RwSignal::new(false),
            presenting: RwSignal::new(false),
            fits_each: RwSignal::new(false),
            problem: RwSignal::new(None),
            is_starting: RwSignal::new(false),
            turn: StoredValue::new(0),
        }
    }

    /// Takes a strategy in, or leaves it out.
    pub fn toggle(&self, name: &str) {
        self.chosen.update(|chosen| match chosen.iter().position(|other| other == name) {
            Some(place) => drop(chosen.remove(place)),
            None if chosen.len() < COMPARED_MAX => chosen.push(name.to_owned()),
            None => {}
        });
    }

    /// Whether runs are being started or go on (tracked).
    pub fn is_busy(&self) -> bool {
        let goes_on = |contender: &Contender| {
            matches!(contender.replay.state.get(), Some(State::Queued | State::Running))
        };
        self.is_starting.get() || self.contenders.with(|contenders| contenders.iter().any(goes_on))
    }

    /// The word for `data-run-state` (tracked).
    pub fn state(&self) -> &'static str {
        match (self.is_busy(), self.contenders.with(Vec::is_empty)) {
            (true, _) => "running",
            (_, true) => "idle",
            _ => "finished",
        }
    }

    /// The latest moment of all runs (tracked).
    pub fn end_us(&self) -> u64 {
        let end_us = |contender: &Contender| {
            contender.replay.count.track();
            contender.replay.end_us()
        };
        self.contenders.with(|contenders| contenders.iter().map(end_us).max().unwrap_or_default())
    }

    /// Runs the form's spec once for each strategy that is chosen.
    pub fn run(&self) {
        if untrack(|| self.is_busy()) {
            return;
        }
        let specs = untrack(|| self.specs());
        match specs {
            Ok(specs) if specs.is_empty() => {
                self.problem.set(Some(words::compare::CHOOSE_ONE.to_owned()));
            }
            Ok(specs) => self.start(specs),
            Err(sentence) => self.problem.set(Some(words::not_started(&sentence))),
        }
    }

    /// The spec of each strategy, as fast as the engine answers: the clock of this page shows them slowly afterwards.
    ///
    /// # Errors
    /// A sentence, when the form is wrong.
    pub fn specs(&self) -> Result<Vec<Spec>, String> {
        let of = |name: &String| {
            let mut draft = self.form.draft.get();
            draft.set("strategy", name);
            draft.set("pace", Pace::Instant.name());
            let spec = self.form.shelf.with_value(|catalog| draft.spec(catalog));
            spec.map_err(|faults| format!("{name}: {faults}"))
        };
        self.chosen.with(|chosen| chosen.iter().map(of).collect())
    }

    fn start(&self, specs: Vec<Spec>) {
        let board = *self;
        self.problem.set(None);
        self.form.told.set(Vec::new());
        self.is_starting.set(true);
        self.contenders.set(Vec::new());
        self.stop_clock();
        spawn_local(async move {
            // All at once: whoever is shown already would be drawn anew with each that comes.
            let mut contenders = Vec::new();
            for spec in specs {
                match client::start(&spec).await {
                    Ok(run) => {
                        let (id, replay) = (run.id.clone(), Replay::default());
                        replay.open(run);
                        contenders.push(Contender { strategy: spec.strategy, replay });
                        client::follow(replay, id);
                    }
                    // Some of them would pass for the whole comparison.
                    Err(refused) => {
                        board.problem.set(Some(words::not_started(&refused.detail)));
                        return board.is_starting.set(false);
                    }
                }
            }
            board.contenders.set(contenders);
            board.is_starting.set(false);
            browser::scroll_soon(CLOCK, true);
        });
    }

    /// Keeps all pictures on one clock and one scale, and plays them once when all runs are over.
    pub fn keep_time(&self) {
        let board = *self;
        effect(move || {
            let (at_us, end_us) = (board.clock.get(), board.end_us());
            board.contenders.with(|contenders| {
                let longest = contenders.iter().map(|one| one.replay.count.get()).max().unwrap_or_default();
                for Contender { replay, .. } in contenders {
                    // In a live run distances mean durations. In a scheduled one time is virtual, and short runs read best
                    // entry by entry.
                    let is_live = replay.is_live();
                    let (longest, end_us) = if board.fits_each.get() {
                        (replay.count.get(), replay.end_us())
                    } else {
                        (longest, end_us)
                    };
                    let (axis, until) = match Axis::best_for(longest) {
                        Axis::Entries if !is_live => (Axis::Entries, longest as u64),
                        _ => (Axis::Time, end_us),
                    };
                    replay.axis.set(Some(axis));
                    replay.zoom.set(Zoom::Until(until));
                    if at_us.is_some() {
                        replay.selected.set(None);
                    }
                    replay.seek_time(at_us);
                }
            });
        });
        Effect::new(move |was_busy: Option<bool>| {
            // A feed may say that its run is over before any entry of it is here.
            let is_empty = || was_busy == Some(true) && board.end_us() == 0;
            let is_busy = board.is_busy() || is_empty();
            if was_busy == Some(true) && !is_busy && !browser::prefers_less_motion() {
                board.toggle_clock();
            }
            is_busy
        });
    }

    /// Plays on, from the start if everything is shown already, or pauses.
    pub fn toggle_clock(&self) {
        if self.playing.get_untracked() {
            return self.stop_clock();
        }
        let end_us = untrack(|| self.end_us());
        if end_us == 0 {
            return;
        }
        if self.clock.get_untracked().is_none_or(|at_us| at_us >= end_us) {
            self.clock.set(Some(0));
        }
        self.playing.set(true);
        let entries = |contender: &Contender| contender.replay.count.get_untracked();
        let longest = self.contenders.with_untracked(|all| all.iter().map(entries).max().unwrap_or_default());
        let turn = self.next_turn();
        if longest <= ENTRIES_MAX {
            self.beat(turn, (PLAY_MS / longest.max(1) as u64).min(MOMENT_MS), 0);
        } else {
            self.beat(turn, BEAT_MS, (end_us * BEAT_MS / PLAY_MS).max(1));
        }
    }

    /// Shows everything up to this moment.
    pub fn set_clock(&self, at_us: u64) {
        self.playing.set(false);
        self.clock.set((at_us < untrack(|| self.end_us())).then_some(at_us));
    }

    /// To the next moment at which anything happens, or to the last one before.
    pub fn step(&self, forwards: bool) {
        let end_us = untrack(|| self.end_us());
        let at_us = self.clock.get_untracked().unwrap_or(end_us);
        let to_us = self.next_us(at_us, forwards).unwrap_or(if forwards { end_us } else { 0 });
        self.set_clock(to_us);
    }

    /// The moment of the next entry of any run, or of the last one before.
    fn next_us(&self, at_us: u64, forwards: bool) -> Option<u64> {
        let next = |contender: &Contender| contender.replay.next_us(at_us, forwards);
        self.contenders.with_untracked(|all| {
            let moments = all.iter().filter_map(next);
            if forwards { moments.min() } else { moments.max() }
        })
    }

    fn look(&self) -> Look {
        Look { shown: self.clock.get(), ..Look::default() }
    }

    /// Where the runs are shown side by side, and up to which moment (tracked).
    pub fn seen(&self) -> Option<(String, Look)> {
        let is_there = !self.contenders.with(Vec::is_empty);
        // What is typed for the next runs moves nobody who looks at these.
        let page = || untrack(|| [browser::path(), encode(&self.asked())].concat());
        is_there.then(|| (page(), self.look()))
    }

    /// Shows all runs up to the moment that somebody else looks at.
    pub fn look_like(&self, look: Look) {
        self.playing.set(false);
        self.clock.set(look.shown);
    }

    fn stop_clock(&self) {
        self.playing.set(false);
        self.clock.set(self.clock.get_untracked().filter(|_| !self.contenders.with_untracked(Vec::is_empty)));
    }

    /// One beat: so much further in run time, or to the next moment at which anything happens.
    fn beat(&self, turn: u64, wait_ms: u64, by_us: u64) {
        let board = *self;
        let next = move || {
            let is_mine = board.turn.get_value() == turn && board.playing.get_untracked();
            let Some(at_us) = board.clock.get_untracked().filter(|_| is_mine) else { return };
            if at_us + by_us >= untrack(|| board.end_us()) {
                board.playing.set(false);
                board.clock.set(None);
                return;
            }
            // Where nobody does anything, nobody wants to wait.
            let next_us = board.next_us(at_us, true).unwrap_or_default();
            let is_quiet = next_us > at_us + QUIET_BEATS * by_us;
            board.clock.set(Some(if is_quiet { next_us } else { at_us + by_us }));
            board.beat(turn, wait_ms, by_us);
        };
        let beats = if by_us == 0 && self.breaks_now() { BROKEN_BEATS } else { 1 };
        set_timeout(next, Duration::from_millis(wait_ms * beats));
    }

    /// Whether the moment that is shown is the one at which a run broke.
    fn breaks_now(&self) -> bool {
        let at_us = self.clock.get_untracked();
        let broke_us = |Contender { replay, .. }: &Contender| {
            let seq = untrack(|| replay.broke_it())?;
            Some(replay.entry(seq)?.at_us)
        };
        self.contenders
            .with_untracked(|all| all.iter().filter_map(broke_us).any(|broke_us| Some(broke_us) == at_us))
    }

    fn next_turn(&self) -> u64 {
        self.turn.update_value(|turn| *turn += 1);
        self.turn.get_value()
    }

    /// The workbench with the same workload (tracked).
    pub fn workbench(&self) -> String {
        let query = self.form.draft.with(|draft| self.form.shelf.with_value(|catalog| draft.query(catalog)));
        format!("/labs/{}{}", self.form.lab(), encode(&query))
    }

    /// What the address says of the runs: their workload, their strategies and their ids (tracked).
    fn asked(&self) -> Pairs {
        let mut pairs = vec![("lab".to_owned(), self.form.lab())];
        pairs
            .extend(self.form.draft.with(|draft| self.form.shelf.with_value(|catalog| draft.query(catalog))));
        pairs.retain(|(key, _)| key != "strategy" && key != "pace");
        pairs.push(("strategies".to_owned(), self.chosen.get().join(",")));
        let id =
            |contender: &Contender| contender.replay.run.with(|run| run.as_ref().map(|run| run.id.clone()));
        let ids = self.contenders.with(|all| all.iter().filter_map(id).collect::<Vec<_>>());
        if !ids.is_empty() {
            pairs.push(("runs".to_owned(), ids.join(",")));
        }
        pairs
    }

    /// Keeps the address saying what is on the screen.
    pub fn keep_address(&self) {
        let board = *self;
        let seen = move || {
            let mut look = board.look();
            look.shown = look.shown.filter(|_| !board.playing.get());
            address::pairs(&look, board.presenting.get())
        };
        address::keep(Arc::new(move || board.asked()), Arc::new(seen));
    }
}

/// The address of a comparison of this draft's workload, with the scenario's own pair of strategies. It runs them at once.
pub fn address_of(spec: &Spec, catalog: &Catalog) -> String {
    let strategies = chosen(catalog, &spec.scenario, std::slice::from_ref(&spec.strategy));
    let strategies: Vec<&str> = strategies.iter().map(String::as_str).collect();
    format!("{}&{START_KEY}=1", lab::query::compare_address(spec, &strategies, catalog))
}

/// Those of the strategies that play in the scenario; beside a single one, and without any, the scenario's own pair.
fn chosen(catalog: &Catalog, scenario: &str, strategies: &[String]) -> Vec<String> {
    let mut names: Vec<String> = strategies.to_vec();
    if names.len() < 2
        && let Some(card) = catalog.scenarios.iter().find(|card| card.name == scenario)
    {
        names.extend([card.classic.strategy.clone(), card.cure.clone()]);
    }
    let mut chosen: Vec<String> = Vec::new();
    for name in names {
        if catalog.strategy(scenario, &name).is_some() && !chosen.contains(&name) {
            chosen.push(name);
        }
    }
    chosen.truncate(COMPARED_MAX);
    chosen
}
