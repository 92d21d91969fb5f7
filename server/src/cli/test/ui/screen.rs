//! What the page of `--ui` shows, and how the updates of the live system change it.

use app::ui::result_side::Outcome;
use serde::{Deserialize, Serialize};
use service_test::{Flow, RunPlan, Tested, Trigger, TriggerKind, Update, Watched};
use service_test_cli::report;
use sql_check::{Progress, Verdict};

use super::card::{Card, Side};
use crate::cli::exit::Failure;

/// A run is shown in at most this many pictures, so a long one advances by several steps at a time.
const PICTURES_MAX: usize = 32;
const COUNTEREXAMPLE: &str = "The search's counterexample";
const NOT_RUNNING: &str = "Your system is not running. The reason is below.";
const MANUAL_RUN: &str = "Your manual run";

/// What a button asks for. None of them carries a file, a request or SQL.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(super) enum Command {
    Search,
    /// Ends a manual run, or else the search.
    Stop,
    StopSearch,
    /// Makes these choices, from a fresh state.
    Play(Vec<usize>),
    /// Makes the run of the trigger with this index.
    Trigger(usize),
    /// Shows the present run again from its start, or at once to its end.
    Rewind,
    Skip,
    /// Shows the steps and the notes of the search.
    Details,
    /// Turns to the test file with this index.
    Select(usize),
}

/// A test file of the command line.
pub(super) struct Listed {
    pub name: String,
    /// The word of its search's verdict, unless a file was edited since.
    pub verdict: Option<&'static str>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Phase {
    Starting,
    Live,
    Stopped,
}

pub(super) enum Search {
    /// It has no progress until its first run has ended.
    Running(Option<Progress>),
    Ended(Box<Result<Tested, Failure>>),
}

/// Whose steps and flow the page shows.
pub(super) enum Focus {
    /// The counterexample's, if there is one.
    Search,
    Run(Playback),
    Manual(Manual),
}

/// A run that is shown at a pace that can be watched.
pub(super) struct Playback {
    /// None until its first step.
    pub run: Option<Box<Watched>>,
    pub shown: usize,
    /// How many steps the picture before this one showed.
    pub shown_before: usize,
    pub origin: Origin,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Origin {
    Trigger,
    /// It was repeated after an edit, and is shown at once.
    Edit,
    /// It is shown once more, and not made again.
    Rewind,
}

#[derive(Default)]
pub(super) struct Manual {
    /// The latest choices that could be played.
    pub run: Option<Box<Watched>>,
    pub failure: Option<Failure>,
}

/// The run that the next edit repeats.
struct LastRun {
    title: String,
    plan: RunPlan,
    side: Side,
    is_of_search: bool,
}

pub(super) struct Screen {
    pub files: Vec<Listed>,
    pub selected: usize,
    pub phase: Phase,
    /// A run was asked for, and has not been answered.
    pub is_busy: bool,
    pub search: Search,
    pub counterexample: Option<Box<Watched>>,
    /// The system's parts, as they are drawn without a run.
    pub parts: Flow,
    pub triggers: Vec<Trigger>,
    pub focus: Focus,
    pub card: Option<Card>,
    last_run: Option<LastRun>,
    /// The file whose change started the search.
    pub edited: Option<String>,
    /// Files that changed during the search without starting another.
    pub passed_over: Vec<String>,
    pub is_watch_partial: bool,
}

impl Playback {
    fn of(origin: Origin, run: Option<Box<Watched>>) -> Self {
        Self { run, shown: 1, shown_before: 0, origin }
    }

    pub(super) fn steps(&self) -> usize {
        self.run.as_ref().map_or(0, |run| run.stepped.played.interleaving.steps.len())
    }

    /// The run, once it has ended and all its steps are shown.
    pub(super) fn ended(&self) -> Option<&Watched> {
        self.run.as_deref().filter(|run| run.stepped.played.verdict.is_some() && self.shown > self.steps())
    }

    /// Whether the next picture is known.
    pub(crate) fn can_advance(&self) -> bool {
        let has_verdict = self.run.as_ref().is_some_and(|run| run.stepped.played.verdict.is_some());
        self.shown < self.steps() + usize::from(has_verdict)
    }

    pub(super) fn skip(&mut self) {
        self.shown = usize::MAX;
        self.shown_before = usize::MAX;
    }

    /// The picture after that of the last step has the verdict.
    pub(crate) fn advance(&mut self) {
        let stride = self.steps().div_ceil(PICTURES_MAX).max(1);
        self.shown_before = self.shown;
        self.shown = (self.shown + stride).min(self.steps().max(self.shown + 1));
    }
}

impl Screen {
    pub(super) fn new(names: impl Iterator<Item = String>) -> Self {
        Self {
            files: names.map(|name| Listed { name, verdict: None }).collect(),
            selected: 0,
            phase: Phase::Starting,
            is_busy: false,
            search: Search::Running(None),
            counterexample: None,
            parts: Flow::default(),
            triggers: Vec::new(),
            focus: Focus::Search,
            card: None,
            last_run: None,
            edited: None,
            passed_over: Vec::new(),
            is_watch_partial: false,
        }
    }

    pub(super) fn result(&self) -> Option<&Result<Tested, Failure>> {
        match &self.search {
            Search::Running(_) => None,
            Search::Ended(result) => Some(result),
        }
    }

    /// None while the search runs, and no verdict if it failed.
    pub(super) fn verdict(&self) -> Option<Option<Verdict>> {
        self.result().map(|result| result.as_ref().ok().map(|tested| tested.report.verdict))
    }

    /// Why a search that holds is no success: the latest run has shown something that it does not.
    pub(crate) fn reservation(&self) -> Option<&'static str> {
        let now = self.card.as_ref()?.now.as_ref().filter(|_| !self.is_card_early())?;
        match now.outcome {
            Outcome::Broken => Some("only for the runs that were searched. Your last run breaks it"),
            _ => now.has_loss.then_some("only for your invariants. Your last run loses a message"),
        }
    }

    pub(crate) fn playback(&mut self) -> Option<&mut Playback> {
        match &mut self.focus {
            Focus::Run(playback) => Some(playback),
            Focus::Search | Focus::Manual(_) => None,
        }
    }

    /// Whether the card must keep its verdict back, because its run is still being shown.
    pub(crate) fn is_card_early(&self) -> bool {
        matches!(&self.focus, Focus::Run(playback) if playback.origin == Origin::Trigger && playback.ended().is_none())
    }

    pub(super) fn select(&mut self, index: usize) {
        *self =
            Self { files: std::mem::take(&mut self.files), selected: index, ..Self::new(std::iter::empty()) };
    }

    /// The system is started anew. After an edit, this returns the run to repeat.
    pub(super) fn restart(&mut self, edited: Option<String>) -> Option<RunPlan> {
        self.phase = Phase::Starting;
        self.search = Search::Running(None);
        self.counterexample = None;
        self.focus = Focus::Search;
        self.files[self.selected].verdict = None;
        self.passed_over.clear();
        self.is_busy = false;
        self.card.take_if(|card| card.now.is_none());
        self.edited = edited;
        self.edited.as_ref()?;
        self.files.iter_mut().for_each(|file| file.verdict = None);
        let last = self.last_run.as_ref()?;
        self.card = Some(Card { title: last.title.clone(), before: Some(last.side.clone()), now: None });
        let mut playback = Playback::of(Origin::Edit, None);
        playback.skip();
        self.focus = Focus::Run(playback);
        self.is_busy = true;
        Some(last.plan.clone())
    }

    /// Returns the run to make.
    pub(crate) fn press_trigger(&mut self, index: usize) -> Option<RunPlan> {
        let trigger = self.triggers.get(index)?;
        self.card = Some(Card { title: title_of(trigger), before: None, now: None });
        self.focus = Focus::Run(Playback::of(Origin::Trigger, None));
        self.is_busy = true;
        Some(trigger.plan.clone())
    }

    pub(crate) fn step_manually(&mut self) {
        if !matches!(self.focus, Focus::Manual(_)) {
            self.focus = Focus::Manual(Manual::default());
        }
        self.is_busy = true;
    }

    pub(crate) fn rewind(&mut self) {
        let run = match &self.focus {
            Focus::Run(playback) => playback.run.clone(),
            Focus::Search => self.counterexample.clone(),
            Focus::Manual(_) => None,
        };
        if run.is_some() {
            self.focus = Focus::Run(Playback::of(Origin::Rewind, run));
        }
    }

    /// `explain` turns the system's failures into sentences.
    pub(super) fn take(&mut self, update: Update, explain: impl Fn(sql_check::Failure) -> Failure) {
        match update {
            Update::Ready(parts, triggers) => {
                self.phase = Phase::Live;
                self.parts = parts;
                self.triggers = triggers;
            }
            Update::Progress(progress) => self.search = Search::Running(Some(progress)),
            Update::Searched(tested, counterexample) => self.end_search(Ok(*tested), counterexample),
            Update::Steps(run) => {
                if let Some(playback) = self.playback().filter(|playback| playback.origin == Origin::Trigger)
                {
                    playback.run = Some(run);
                }
            }
            Update::Ran(result) => self.end_run(result.map_err(explain)),
            Update::Ended(failure) => self.fail(explain(failure)),
        }
    }

    /// The system has ended, or could not be started.
    pub(super) fn fail(&mut self, failure: Failure) {
        self.phase = Phase::Stopped;
        if self.is_busy {
            // The search's result has the whole reason.
            let is_shown_below = self.result().is_none() && !matches!(self.focus, Focus::Manual(_));
            let sentence = if is_shown_below { NOT_RUNNING.into() } else { failure.sentence.clone() };
            self.end_run(Err(Failure { sentence, ..failure.clone() }));
        }
        if self.result().is_none() {
            self.end_search(Err(failure), None);
        }
    }

    fn end_search(&mut self, result: Result<Tested, Failure>, counterexample: Option<Box<Watched>>) {
        self.files[self.selected].verdict = Some(word_of(&result));
        self.search = Search::Ended(Box::new(result));
        self.counterexample = counterexample;
        let Some(run) = &self.counterexample else { return };
        if self.last_run.as_ref().is_none_or(|last| last.is_of_search) {
            self.last_run =
                LastRun::of(COUNTEREXAMPLE, run).map(|last| LastRun { is_of_search: true, ..last });
        }
        if matches!(&self.focus, Focus::Run(playback) if playback.origin == Origin::Edit && !self.is_busy) {
            self.focus = Focus::Search;
        }
    }

    fn end_run(&mut self, result: Result<Box<Watched>, Failure>) {
        self.is_busy = false;
        match (&mut self.focus, result) {
            (Focus::Manual(manual), Ok(run)) => {
                if let Some(last) = LastRun::of(MANUAL_RUN, &run) {
                    self.last_run = Some(last);
                }
                *manual = Manual { run: Some(run), failure: None };
            }
            (Focus::Manual(manual), Err(failure)) => manual.failure = Some(failure),
            (Focus::Run(playback), Ok(run)) => {
                let Some(card) = &mut self.card else { return };
                if let Some(trigger) = &run.trigger {
                    card.title = title_of(trigger);
                }
                let was_of_search = self.last_run.as_ref().is_some_and(|last| last.is_of_search);
                let is_of_search = was_of_search && playback.origin == Origin::Edit;
                self.last_run = LastRun::of(&card.title, &run).map(|last| LastRun { is_of_search, ..last });
                card.now = Some(Side::of(&run));
                playback.run = Some(run);
            }
            (_, Err(failure)) => {
                self.card.iter_mut().for_each(|card| card.now = Some(Side::of_failure(&failure)));
                self.focus = Focus::Search;
            }
            (Focus::Search, Ok(_)) => {}
        }
    }
}

impl LastRun {
    /// None unless the run has ended, and can be repeated.
    fn of(title: &str, run: &Watched) -> Option<Self> {
        Some(Self {
            title: title.to_owned(),
            plan: run.plan.clone()?,
            side: Side::of(run),
            is_of_search: false,
        })
    }
}

pub(super) fn word_of(result: &Result<Tested, Failure>) -> &'static str {
    result.as_ref().map_or("error", |tested| report::word(tested.report.verdict))
}

pub(super) fn name_of(kind: TriggerKind) -> &'static str {
    match kind {
        TriggerKind::Burst => "Burst",
        TriggerKind::Duplicate => "Duplicate",
        TriggerKind::Reorder => "Reorder",
        TriggerKind::Expire => "Expire",
        TriggerKind::Crash => "Crash",
    }
}

fn title_of(trigger: &Trigger) -> String {
    format!("{}: {}", name_of(trigger.kind), trigger.title)
}
