//! Holds the workbench's state and actions: start a run, stop it, replay it with a fix, and update the URL.

use std::sync::Arc;
use std::time::Duration;

use leptos::prelude::*;
use leptos::task::spawn_local;
use model::journal::choices;
use model::journal::manual::OutageMove;
use model::journal::verdict::Verdict;
use model::journal::wire::RunState;
use model::search::what_if::with_live_crashes;
use model::spec::catalog::{GuaranteeValue, StrategyCard};
use model::spec::schedule::Schedule;
use model::spec::{Pace, Spec, query};

use super::settings;
use crate::client::runs;
use crate::labs::panels::explanation;
use crate::labs::panels::sections::{Section, Sections};
use crate::labs::predict::Guess;
use crate::labs::state::draft::{Draft, RUN_KEY, START_KEY, SUBJECT_KEY, SYMPTOM_KEY};
use crate::labs::state::form::Form;
use crate::labs::state::manual::ManualMode;
use crate::labs::state::replay::{Replay, Restart};
use crate::learn::path;
use crate::learn::subject::Subject;
use crate::platform::browser;
use crate::platform::reactive::effect;
use crate::reference::symptoms;
use crate::routes::address::{self, encode};
use crate::routes::address::{ALL_DETAIL, DETAIL_KEY};
use crate::routes::lazy::once_alive;
use crate::testids;
use crate::ui::labels::not_started;

/// The error if the run cannot be restarted yet.
const NOT_HEARD: &str =
    "The last steps have not reached this page yet. Try again when they are in the timeline.";

/// The status for cancelling a run that has already ended, which is not an error here.
const ALREADY_ENDED: u16 = 409;
/// The interval at which to check for entries that have not arrived yet.
const POLL_INTERVAL: Duration = Duration::from_millis(25);
/// The most checks. After ten seconds the feed is lost, not slow.
const POLLS_MAX: u32 = 400;

/// This many runs are remembered, so that they are not suggested again.
const PLAYED_MAX: usize = 32;

/// The workbench's state. Copies refer to the same state.
#[derive(Debug, Clone, Copy)]
pub struct Workbench {
    /// The form.
    pub form: Form,
    /// The run on the screen.
    pub replay: Replay,
    /// Manual control of that run.
    pub manual: ManualMode,
    /// Why no run was started.
    pub problem: RwSignal<Option<String>>,
    /// The user's prediction for the next run.
    pub guess: RwSignal<Option<Guess>>,
    /// The prediction that was made for the displayed run.
    pub said: RwSignal<Option<Guess>>,
    /// The sections that are open.
    pub sections: Sections,
    /// Whether the page was opened with `detail=all`. It then closes nothing by itself.
    pub opens_all: bool,
    is_starting: RwSignal<bool>,
    /// Whether Stop was pressed while a run was being started.
    is_stopped: StoredValue<bool>,
    /// The spec that was last requested while another run was starting. It replaces that run.
    queued_spec: StoredValue<Option<Spec>>,
    /// The specs of earlier runs, latest first and without their pace.
    played: StoredValue<Vec<Spec>>,
    /// The spec of a live run with a crash or an outage, and a spec that repeats it. The lazily loaded code that shows
    /// runs computes this.
    live_replay: RwSignal<Option<(Spec, Spec)>>,
    /// The symptom that opened the page, and the scenario of its runs.
    origin: StoredValue<Option<(symptoms::Names, String)>>,
}

impl Workbench {
    /// Creates the workbench's state.
    pub fn new(form: Form, replay: Replay) -> Self {
        let sections = Sections::from_address();
        if untrack(|| replay.is_live()) {
            sections.open_by_default(Section::Metrics);
        }
        Self {
            form,
            replay,
            manual: ManualMode::new(replay),
            problem: RwSignal::new(None),
            guess: RwSignal::new(None),
            said: RwSignal::new(None),
            sections,
            opens_all: address::opens_all(),
            is_starting: RwSignal::new(false),
            is_stopped: StoredValue::new(false),
            queued_spec: StoredValue::new(None),
            played: StoredValue::new(Vec::new()),
            live_replay: RwSignal::new(None),
            origin: StoredValue::new(
                address::initial_value(SYMPTOM_KEY)
                    .and_then(|name| symptoms::names(&name))
                    .zip(address::initial_value("scenario")),
            ),
        }
    }

    /// The symptom that opened the page, while the form has its scenario (tracked).
    pub(super) fn symptom(&self) -> Option<symptoms::Names> {
        let (names, scenario) = self.origin.get_value()?;
        (self.form.value("scenario") == scenario).then_some(names)
    }

    /// The scenario's classic failure, while nothing has run and the user has not chosen a strategy (tracked).
    pub(super) fn example(&self) -> Option<Spec> {
        if self.replay.state.get().is_some() || self.symptom().is_some() {
            return None;
        }
        let (lab, scenario, strategy) =
            (self.form.lab(), self.form.value("scenario"), self.form.value("strategy"));
        self.form.catalog.with_value(|catalog| {
            let example = &catalog.scenario(&lab, &scenario)?.example;
            let is_default =
                catalog.strategies_of(&scenario).next().is_some_and(|card| card.name == strategy);
            (is_default || example.strategy == strategy).then(|| example.clone())
        })
    }

    /// Runs the classic failure on the screen that a link from the home page gets: without the form and the checks.
    pub(super) fn start_example(&self, spec: Spec) {
        if !self.opens_all {
            settings::show(false);
            self.sections.close_all();
        }
        self.start(spec);
    }

    /// Whether a run is starting or in progress (tracked).
    pub fn is_busy(&self) -> bool {
        self.is_starting.get()
            || matches!(self.replay.state.get(), Some(RunState::Queued | RunState::Running))
    }

    /// Whether the form no longer has the settings of the finished run on the screen, or has invalid ones (tracked). The
    /// pace does not count.
    pub fn has_other_settings(&self) -> bool {
        let query =
            |spec: &Spec| self.form.catalog.with_value(|catalog| query::pairs(&unpaced(spec), catalog));
        let Some(ran) = self.replay.run.with(|run| run.as_ref().map(|run| query(&run.spec))) else {
            return false;
        };
        !self.is_busy() && !self.form.spec.with(|spec| spec.as_ref().is_ok_and(|spec| query(spec) == ran))
    }

    /// Runs the form's spec.
    pub fn run(&self) {
        if untrack(|| self.is_busy()) {
            return;
        }
        // The focus stays where the run was started, and does not return to the last step of an earlier run.
        self.manual.pressed.set_value(None);
        match self.form.spec.get_untracked() {
            Ok(spec) => self.start(spec),
            Err(faults) => {
                if let Some(fault) = faults.0.first() {
                    self.problem.set(Some(not_started(&fault.message)));
                    browser::focus(crate::labs::state::draft::key_of(fault));
                }
            }
        }
    }

    /// Runs a spec, and puts it into the form.
    pub fn start(&self, spec: Spec) {
        if self.is_starting.get_untracked() {
            return;
        }
        let workbench = *self;
        let left = self.address_of_run();
        self.remember_played();
        self.is_stopped.set_value(false);
        let draft = self.form.catalog.with_value(|catalog| Draft::of(&spec, catalog));
        self.form.draft.set(draft);
        self.form.told.set(Vec::new());
        self.problem.set(None);
        self.is_starting.set(true);
        self.manual.problem.set(None);
        let is_manual = spec.schedule.is_manual();
        if !is_manual {
            self.manual.replaced.set(None);
        }
        spawn_local(async move {
            match runs::start(&spec).await {
                Ok(run) => {
                    // A run that this one restarts is deleted. Any other stays in the browser's history.
                    if workbench.manual.replaced.get_untracked().is_some() {
                        workbench.replay.run.with_untracked(|restarted| {
                            if let Some(restarted) = restarted {
                                spawn_local(runs::discard(restarted.id.clone()));
                            }
                        });
                    } else if left.is_some_and(|left| browser::replace_address(&left)) {
                        browser::push_history();
                    }
                    workbench.replay.open(run);
                    if !spec.is_scheduled() {
                        workbench.sections.open_too(Section::Metrics);
                    }
                    if workbench.is_stopped.get_value() {
                        workbench.cancel();
                    }
                    workbench.said.set(workbench.guess.get_untracked());
                    workbench.guess.set(None);
                    // The scroll waits for the next frame, because the page's parts change places when a run starts.
                    match spec.pace {
                        // A manual run scrolls to its own panel.
                        _ if is_manual => {}
                        Pace::Instant if !spec.is_scheduled() => {
                            request_animation_frame(browser::jump_to_outcome);
                        }
                        _ => request_animation_frame(browser::scroll_to_outcome),
                    }
                }
                Err(problem) => {
                    workbench.manual.replaced.set(None);
                    let (faults, sentence) = runs::told(problem);
                    faults.first().inspect(|fault| browser::focus(crate::labs::state::draft::key_of(fault)));
                    // Also show the error beside Run, because the fields may be collapsed or hidden by a presentation.
                    let first = || faults.first().map(|fault| not_started(&fault.message));
                    workbench.problem.set(sentence.or_else(first));
                    if faults.is_empty() {
                        // The pressed button may be far from the error.
                        browser::scroll_soon(testids::RUN_PROBLEM, false);
                    }
                    workbench.form.told.set(faults);
                }
            }
            workbench.is_starting.set(false);
            if let Some(spec) = workbench.queued_spec.try_update_value(Option::take).flatten() {
                workbench.start_instead(spec);
            }
        });
    }

    /// The suggested next run and its title (tracked). A violation always leads to its fix. A run that held leads to a new
    /// run, or the two would suggest each other forever.
    pub fn next(&self) -> Option<(String, Spec)> {
        let is_broken = self.replay.verdict.with(|verdict| verdict.as_ref().is_some_and(Verdict::is_broken));
        let is_new = |spec: &Spec| !self.played.with_value(|played| played.contains(&unpaced(spec)));
        explanation::next(self.replay).into_iter().find(|(_, spec)| is_broken || is_new(spec))
    }

    fn remember_played(&self) {
        let Some(spec) = self.replay.run.with_untracked(|run| run.as_ref().map(|run| unpaced(&run.spec)))
        else {
            return;
        };
        self.played.update_value(|played| {
            played.insert(0, spec);
            played.truncate(PLAYED_MAX);
        });
    }

    /// Returns the URL with the settings of the displayed run. The form may have changed since.
    fn address_of_run(&self) -> Option<String> {
        let (id, spec) = self
            .replay
            .run
            .with_untracked(|run| run.as_ref().map(|run| (run.id.clone(), run.spec.clone())))?;
        let asked = self.form.catalog.with_value(|catalog| encode(&Draft::of(&spec, catalog).query(catalog)));
        let now = browser::address();
        let (_, looked_at) =
            now.split_once(&format!("&{RUN_KEY}=")).filter(|(_, shown)| shown.starts_with(&id))?;
        Some(format!("{}{asked}&{RUN_KEY}={looked_at}", browser::path()))
    }

    /// Stops the run in progress, or a starting run as soon as it exists.
    pub fn stop(&self) {
        if self.is_starting.get_untracked() {
            self.is_stopped.set_value(true);
            self.queued_spec.set_value(None);
        } else {
            self.cancel();
        }
    }

    fn cancel(&self) {
        let workbench = *self;
        let Some(id) = self.replay.run.with_untracked(|run| run.as_ref().map(|run| run.id.clone())) else {
            return;
        };
        spawn_local(async move {
            if let Err(problem) = runs::cancel(&id).await
                && problem.status != ALREADY_ENDED
            {
                workbench.problem.set(Some(problem.detail));
            }
        });
    }

    /// Starts a manual run from the current position.
    pub fn take_over(&self) {
        self.start_manually(self.replay.taken_over());
    }

    /// Restarts the manual run with one change.
    pub fn play_anew(&self, anew: Restart) {
        self.play_anew_within(anew, POLLS_MAX);
    }

    /// The steps so far are read from the entries, and those of the last step may arrive after the next offer.
    fn play_anew_within(self, anew: Restart, polls_left: u32) {
        let replay = self.replay;
        replay.take_waiting();
        let offered = replay.offer.with_untracked(|offer| offer.as_ref().map_or(0, |offer| offer.seq));
        if replay.last_seq() >= offered {
            let spec = replay.played_anew(&anew);
            self.manual.replaced.set(spec.is_ok().then(|| replay.generation.get_untracked()));
            return self.start_manually(spec);
        }
        let Some(polls_left) = polls_left.checked_sub(1) else {
            return self.manual.problem.set(Some(NOT_HEARD.to_owned()));
        };
        let generation = replay.generation.get_untracked();
        let again = move || {
            if replay.generation.try_get_untracked() == Some(generation) {
                self.play_anew_within(anew, polls_left);
            }
        };
        set_timeout(again, POLL_INTERVAL);
    }

    /// Cancels the run on the screen, which could no longer be controlled.
    fn start_manually(&self, spec: Result<Spec, &'static str>) {
        match spec {
            Ok(spec) => {
                // Its first steps are already known, so there is no prediction.
                self.guess.set(None);
                self.start_instead(spec);
            }
            Err(why) => self.problem.set(Some(why.to_owned())),
        }
    }

    /// Runs a spec, and cancels a run in progress first.
    pub fn start_instead(&self, spec: Spec) {
        if self.is_starting.get_untracked() {
            // The second click of a double click requests nothing new.
            let is_other = self.form.spec.with_untracked(|starts| starts.as_ref().ok() != Some(&spec));
            return self.queued_spec.set_value(is_other.then_some(spec));
        }
        if matches!(self.replay.state.get_untracked(), Some(RunState::Queued | RunState::Running)) {
            self.cancel();
        }
        self.start(spec);
    }

    /// The finished run's interleaving as a spec, and the other strategies that can replay it (tracked).
    pub fn same_moves(&self) -> Option<(Spec, Vec<StrategyCard>)> {
        let spec = self.replay.run.with(|run| run.as_ref().map(|run| run.spec.clone()));
        let spec = spec.filter(|_| self.replay.is_over())?;
        self.replay.count.track();
        let schedule = self.recorded_schedule(&spec);
        let others = self.form.catalog.with_value(|catalog| {
            let here = |card: &&StrategyCard| {
                let cells = card.guarantees.iter().filter(|cell| cell.engine == spec.engine.store);
                card.name != spec.strategy
                    && cells.clone().all(|cell| cell.value != GuaranteeValue::NotOnThisEngine)
            };
            catalog.strategies_of(&spec.scenario).filter(here).cloned().collect::<Vec<_>>()
        });
        let is_list = matches!(schedule, Schedule::Recorded { .. });
        let spec = self.replay.with_entries(|entries| with_live_crashes(&spec, entries, schedule.choices()));
        (is_list && !others.is_empty()).then_some((Spec { schedule, ..spec }, others))
    }

    /// Stores the spec that repeats a live run with a crash or an outage (tracked).
    pub fn note_trouble(&self) {
        let live = self.replay.run.with(|run| run.as_ref().map(|run| run.spec.clone()));
        self.live_replay.set(live.filter(|live| !live.is_scheduled()).and_then(|live| {
            let (repeated, _) = self.same_moves()?;
            (repeated.faults != live.faults || OutageMove::is_in(repeated.schedule.choices()))
                .then_some((live, repeated))
        }));
    }

    /// The form's spec for the comparison, with the recorded steps of a manual run or of a live run with manual faults
    /// (tracked).
    pub fn spec_to_compare(&self) -> Option<Spec> {
        let spec = self.form.spec.get().ok()?;
        if let Some((_, repeated)) = self.live_replay.get().filter(|(live, _)| *live == spec) {
            return Some(repeated);
        }
        if !matches!(spec.schedule, Schedule::Manual { .. }) {
            return Some(spec);
        }
        self.replay.count.track();
        let is_its_run = self.replay.run.with(|run| {
            run.as_ref()
                .is_some_and(|run| run.spec.schedule == spec.schedule && run.spec.scenario == spec.scenario)
        });
        Some(if is_its_run { Spec { schedule: self.recorded_schedule(&spec), ..spec } } else { spec })
    }

    /// Returns the run's interleaving as a schedule if it fits into a URL, and otherwise its own schedule.
    fn recorded_schedule(&self, spec: &Spec) -> Schedule {
        let choices = match spec.schedule {
            Schedule::Recorded { .. } => None,
            _ => self.replay.with_entries(choices::for_an_address),
        };
        choices.map_or_else(|| spec.schedule.clone(), |choices| Schedule::Recorded { choices })
    }

    /// After hydration, scrolls to the page's run, which is below the controls on a phone. Without a run, starts the
    /// form's spec if Run was pressed before hydration; a link from another site cannot do that.
    pub fn comes_to_life(&self) {
        let workbench = *self;
        let is_sent = address::initial_value(START_KEY).is_some();
        once_alive(move || {
            if workbench.replay.run.with_untracked(Option::is_some) {
                browser::jump_to_outcome();
            } else if is_sent && browser::came_from_here() {
                workbench.run();
            } else if settings::fits() {
                // A user who sets up a run keeps the form, and sees the checks below the run.
                settings::show(true);
                workbench.sections.open_by_default(Section::Checks);
            }
        });
    }

    /// Keeps the URL in sync with the screen.
    pub fn keep_address(&self, presenting: RwSignal<bool>) {
        let workbench @ Self { form, replay, .. } = *self;
        let asked = move || {
            let mut pairs = form.draft.with(|draft| form.catalog.with_value(|catalog| draft.query(catalog)));
            if let Some(id) = replay.run.with(|run| run.as_ref().map(|run| run.id.clone())) {
                pairs.push((RUN_KEY.to_owned(), id));
            }
            pairs.extend(workbench.opens_all.then(|| (DETAIL_KEY.to_owned(), ALL_DETAIL.to_owned())));
            pairs.extend(workbench.symptom().map(|(name, _)| (SYMPTOM_KEY.to_owned(), name.to_owned())));
            pairs.extend(
                Subject::in_address().map(|subject| (SUBJECT_KEY.to_owned(), subject.name.to_owned())),
            );
            pairs.extend(path::Track::pair());
            pairs
        };
        address::keep_updated(Arc::new(asked), Arc::new(move || replay.told(presenting)));
        effect(move || {
            let id = move || replay.run.with_untracked(|run| run.as_ref().map(|run| run.id.clone()));
            browser::reload_on_history_change(Box::new(move |query| {
                id().is_none_or(|id| query.contains(&id))
            }));
        });
    }
}

/// Returns the spec with a fixed pace, so that specs that differ only in pace are equal.
fn unpaced(spec: &Spec) -> Spec {
    Spec { pace: Pace::Instant, ..spec.clone() }
}
