//! Holds the comparison page's state: the strategies and their runs.

use std::sync::Arc;

use leptos::prelude::*;
use leptos::task::spawn_local;
use model::journal::wire::{RunState, RunSummary, ViewState};
use model::spec::catalog::Catalog;
use model::spec::{Pace, Spec};

use super::tabs::Tab;
use crate::client::runs;
use crate::labs::compare;
use crate::labs::run::start_feed;
use crate::labs::state::draft::START_KEY;
use crate::labs::state::form::Form;
use crate::labs::state::replay::Replay;
use crate::labs::state::{CatalogHandle, feed};
use crate::platform::browser;
use crate::platform::reactive::effect;
use crate::routes::address::{self, ALL_DETAIL, DETAIL_KEY, Pairs, SECTION_KEY, encode};
use crate::routes::page_data::{COMPARED_MAX, EmbeddedRun};
use crate::ui::labels;

/// One strategy and its run.
#[derive(Debug, Clone)]
pub struct ComparedRun {
    /// The strategy.
    pub strategy: String,
    /// The strategy's run.
    pub replay: Replay,
}

impl ComparedRun {
    /// The strategy's title in the run's scenario; the form may show another scenario by now.
    pub fn title(&self, catalog: CatalogHandle) -> String {
        let scenario = self.replay.run.with_untracked(|run| Some(run.as_ref()?.spec.scenario.clone()));
        let title = |catalog: &Catalog| Some(catalog.strategy(&scenario?, &self.strategy)?.title.clone());
        catalog.with_value(title).unwrap_or_else(|| self.strategy.clone())
    }
}

/// The page's state. Copies refer to the same state.
#[derive(Debug, Clone, Copy)]
pub struct Comparison {
    /// The settings that all runs share.
    pub form: Form,
    /// The strategies that are chosen, in the order of choosing.
    pub chosen: RwSignal<Vec<String>>,
    /// The runs on the screen.
    pub contenders: RwSignal<Vec<ComparedRun>>,
    /// Whether presentation mode is on: only the runs and their results, in large type.
    pub presenting: RwSignal<bool>,
    /// The open tab. `None` opens all of them.
    pub(super) tab: RwSignal<Option<Tab>>,
    /// Why a run was not started.
    pub problem: RwSignal<Option<String>>,
    is_starting: RwSignal<bool>,
    /// The URL of the displayed runs, before the form was edited for the next ones. Empty without runs.
    address: StoredValue<String>,
}

impl Comparison {
    /// Creates the state, with the runs that the URL names, if any.
    pub fn new(form: Form, strategies: &[String], shown: Vec<EmbeddedRun>) -> Self {
        let (scenario, store) = (form.value("scenario"), form.value("engine.store"));
        let chosen = form.catalog.with_value(|catalog| chosen(catalog, (&scenario, &store), strategies));
        let missing =
            address::listed(&address::query(), "runs").len().min(COMPARED_MAX).saturating_sub(shown.len());
        let contenders: Vec<ComparedRun> = shown
            .into_iter()
            .map(|EmbeddedRun { run, entries, .. }| ComparedRun {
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
            presenting: RwSignal::new(false),
            tab: RwSignal::new(Tab::in_address()),
            problem: RwSignal::new((missing > 0).then(|| gone(missing))),
            is_starting: RwSignal::new(false),
            address: StoredValue::new(String::new()),
        }
    }

    /// Selects or deselects a strategy.
    pub fn toggle(&self, name: &str) {
        self.chosen.update(|chosen| match chosen.iter().position(|other| other == name) {
            Some(place) => drop(chosen.remove(place)),
            None if chosen.len() < COMPARED_MAX => chosen.push(name.to_owned()),
            None => {}
        });
    }

    /// Clears the selection in all timelines.
    pub fn clear_marks(&self) {
        self.contenders.get_untracked().iter().for_each(|run| run.replay.selected.set(None));
    }

    /// Starts or ends the presentation.
    pub fn toggle_presenting(&self) {
        self.presenting.update(|presenting| *presenting = !*presenting);
    }

    /// Whether a tab's content is shown (tracked).
    pub(super) fn is_open(&self, tab: Tab) -> bool {
        self.tab.get().is_none_or(|open| open == tab)
    }

    /// Whether the form asks for other runs than those on the screen (tracked).
    pub fn has_outdated_runs(&self) -> bool {
        let specs = self.specs().unwrap_or_default();
        let is_outdated =
            |run: &Option<RunSummary>| run.as_ref().is_some_and(|run| !specs.contains(&run.spec));
        self.contenders.with(|all| all.iter().any(|one| one.replay.run.with(is_outdated)))
    }

    /// Whether runs are starting or in progress (tracked).
    pub fn is_busy(&self) -> bool {
        let is_running = |contender: &ComparedRun| {
            matches!(contender.replay.state.get(), Some(RunState::Queued | RunState::Running))
        };
        self.is_starting.get() || self.contenders.with(|contenders| contenders.iter().any(is_running))
    }

    /// The word for `data-run-state` (tracked).
    pub fn state(&self) -> &'static str {
        match (self.is_busy(), self.contenders.with(Vec::is_empty)) {
            (true, _) => "running",
            (_, true) => "idle",
            _ => "finished",
        }
    }

    /// Runs the form's spec once for each chosen strategy.
    pub fn run(&self) {
        if untrack(|| self.is_busy()) {
            return;
        }
        let specs = untrack(|| self.specs());
        match specs {
            Ok(specs) if specs.is_empty() => {
                self.problem.set(Some(compare::CHOOSE_ONE.to_owned()));
            }
            Ok(specs) => self.start(specs),
            Err(sentence) => self.problem.set(Some(labels::not_started(&sentence))),
        }
    }

    /// Returns the spec for each strategy, at full speed.
    ///
    /// # Errors
    /// A sentence for the user, if the form is invalid.
    pub fn specs(&self) -> Result<Vec<Spec>, String> {
        let of = |name: &String| {
            let mut draft = self.form.draft.get();
            draft.set("strategy", name);
            draft.set("pace", Pace::Instant.name());
            let spec = self.form.catalog.with_value(|catalog| draft.spec(catalog));
            spec.map_err(|faults| format!("{name}: {faults}"))
        };
        self.chosen.with(|chosen| chosen.iter().map(of).collect())
    }

    fn start(&self, specs: Vec<Spec>) {
        let board = *self;
        // Keep the previous runs in the browser's history.
        let left = self.address.get_value();
        if !left.is_empty() && browser::replace_address(&left) {
            browser::push_history();
        }
        self.problem.set(None);
        self.form.told.set(Vec::new());
        self.is_starting.set(true);
        self.contenders.set(Vec::new());
        spawn_local(async move {
            // Start all runs before showing any, or each arrival would redraw the others.
            let mut started: Vec<(String, RunSummary)> = Vec::new();
            for spec in specs {
                match runs::start(&spec).await {
                    Ok(run) => started.push((spec.strategy, run)),
                    // Cancel the others, because a part would be mistaken for the whole comparison.
                    Err(refused) => {
                        let is_of_workload = refused.detail.contains("workload.");
                        let why = [spec.strategy, refused.detail].join(": ")
                            + if is_of_workload {
                                " Change the workload under \u{201c}Shared settings\u{201d}."
                            } else {
                                ""
                            };
                        board.problem.set(Some(labels::not_started(&why)));
                        for (_, run) in started {
                            // It may have ended already.
                            let _ = runs::cancel(&run.id).await;
                        }
                        return board.is_starting.set(false);
                    }
                }
            }
            let shown = |(strategy, run): (String, RunSummary)| {
                let (id, replay) = (run.id.clone(), Replay::default());
                replay.open(run);
                feed::follow(replay, id);
                ComparedRun { strategy, replay }
            };
            board.contenders.set(started.into_iter().map(shown).collect());
            board.is_starting.set(false);
            window().scroll_to_with_x_and_y(0.0, 0.0);
        });
    }

    fn look(&self) -> ViewState {
        let marked = |run: &ComparedRun| run.replay.selected.get().unwrap_or_default();
        let lit = self.contenders.with(|runs| runs.iter().map(marked).collect());
        ViewState { lit, ..ViewState::default() }
    }

    /// Returns the comparison's URL and its current view (tracked).
    pub fn seen(&self) -> Option<(String, ViewState)> {
        let is_there = !self.contenders.with(Vec::is_empty);
        // Editing the form for the next runs does not affect the following screens.
        is_there.then(|| (self.page(), self.look()))
    }

    fn page(&self) -> String {
        untrack(|| [browser::path(), encode(&self.query_pairs())].concat())
    }

    /// Selects the steps that the presenter has selected.
    pub fn apply_view(&self, look: &ViewState) {
        for (run, &seq) in self.contenders.get_untracked().iter().zip(&look.lit) {
            run.replay.selected.set((seq > 0).then_some(seq));
        }
    }

    /// Returns the URL of the workbench with the same workload (tracked).
    pub fn workbench(&self) -> String {
        let query =
            self.form.draft.with(|draft| self.form.catalog.with_value(|catalog| draft.query(catalog)));
        format!("/labs/{}{}", self.form.lab(), encode(&query))
    }

    /// Returns the query that describes the runs: their workload, strategies and ids (tracked).
    pub(super) fn query_pairs(&self) -> Pairs {
        let mut pairs = vec![("lab".to_owned(), self.form.lab())];
        pairs.extend(
            self.form.draft.with(|draft| self.form.catalog.with_value(|catalog| draft.query(catalog))),
        );
        pairs.retain(|(key, _)| key != "strategy" && key != "pace");
        pairs.push(("strategies".to_owned(), self.chosen.get().join(",")));
        let id =
            |contender: &ComparedRun| contender.replay.run.with(|run| run.as_ref().map(|run| run.id.clone()));
        let ids = self.contenders.with(|all| all.iter().filter_map(id).collect::<Vec<_>>());
        if !ids.is_empty() {
            pairs.push(("runs".to_owned(), ids.join(",")));
        }
        pairs
    }

    /// Keeps the URL in sync with the screen.
    pub fn keep_address(&self) {
        let board = *self;
        let seen = move || {
            let mut pairs = address::pairs(&ViewState::default(), board.presenting.get());
            match board.tab.get() {
                Some(Tab::Results) => {}
                Some(tab) => pairs.push((SECTION_KEY.to_owned(), tab.name().to_owned())),
                None => pairs.push((DETAIL_KEY.to_owned(), ALL_DETAIL.to_owned())),
            }
            pairs
        };
        address::keep_updated(Arc::new(move || board.query_pairs()), Arc::new(seen));
        effect(move || {
            let id = |run: &ComparedRun| run.replay.run.with_untracked(|run| Some(run.as_ref()?.id.clone()));
            let first = board.contenders.with(|runs| id(runs.first()?));
            board.address.set_value(if first.is_some() { board.page() } else { String::new() });
            browser::reload_on_history_change(Box::new(move |query| {
                first.as_ref().map_or(!query.contains("runs="), |id| query.contains(id))
            }));
        });
    }
}

/// Returns the URL of a comparison of this spec's workload, with the scenario's own pair of strategies. It starts the
/// runs at once.
pub fn address_of(spec: &Spec, catalog: &Catalog) -> String {
    let strategies =
        chosen(catalog, (&spec.scenario, &spec.engine.store), std::slice::from_ref(&spec.strategy));
    let strategies: Vec<&str> = strategies.iter().map(String::as_str).collect();
    format!("{}&{START_KEY}=1", model::spec::query::compare_address(spec, &strategies, catalog))
}

/// Returns those of the strategies that belong to the scenario. Fewer than two are filled up with the scenario's own
/// pair if the database supports it, or else with the first strategy that it supports.
fn chosen(catalog: &Catalog, (scenario, store): (&str, &str), strategies: &[String]) -> Vec<String> {
    let mut names: Vec<String> = strategies.to_vec();
    if names.len() < 2
        && let Some(card) = catalog.scenarios.iter().find(|card| card.name == scenario)
    {
        let is_there =
            |name: &String| catalog.strategy(scenario, name).is_some_and(|card| !card.is_missing_on(store));
        names.extend([card.example.strategy.clone(), card.fix.clone()].into_iter().filter(is_there));
    }
    let mut chosen: Vec<String> = Vec::new();
    for name in names {
        if catalog.strategy(scenario, &name).is_some() && !chosen.contains(&name) {
            chosen.push(name);
        }
    }
    if chosen.len() == 1 {
        let mut others = catalog.strategies_of(scenario).filter(|card| !card.is_missing_on(store));
        chosen.extend(others.find(|card| card.name != chosen[0]).map(|card| card.name.clone()));
    }
    chosen.truncate(COMPARED_MAX);
    chosen
}

/// The error for runs in the address that the server does not have.
fn gone(missing: usize) -> String {
    format!("This server does not have {missing} of the runs in the address. Run them again.")
}
