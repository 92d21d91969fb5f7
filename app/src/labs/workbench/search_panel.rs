//! Provides the button, status line and result links shared by the panels that run a spec many times.

use leptos::prelude::*;
use model::search::matrix::CrashResult;
use model::spec::Spec;
use model::spec::catalog::Catalog;
use model::spec::retry::Retry;

use super::state::Workbench;
use crate::labs::panels::sections::{Section, Sections};
use crate::labs::play::workbench_of;
use crate::labs::summary;
use crate::platform::reactive::{flag, piece, press, text};
use crate::ui::icon::{Icon, Sign};
use crate::ui::labels::{BROKER, DATABASE, LOCK_SERVICE, RETRIES, SEED};

/// A set of runs that were tried together, with their results.
#[derive(Debug, Clone, PartialEq)]
pub struct Column {
    /// The set's title.
    pub title: String,
    /// The runs, each with the crash point or the interleaving that distinguishes it.
    pub points: Vec<CrashResult>,
}

/// The state of a search. Copies refer to the same state.
#[derive(Clone, Copy)]
pub struct Search {
    /// The results.
    pub columns: RwSignal<Vec<Column>>,
    /// The progress text. Empty while no search is running.
    pub said: RwSignal<String>,
    /// Why the search failed.
    pub problem: RwSignal<Option<String>>,
}

impl Default for Search {
    fn default() -> Self {
        Self {
            columns: RwSignal::new(Vec::new()),
            said: RwSignal::new(String::new()),
            problem: RwSignal::new(None),
        }
    }
}

impl Search {
    /// Returns the form's spec for a new search, unless a search is running or the form is invalid.
    pub fn begin(self, workbench: Workbench) -> Option<Spec> {
        if !self.said.with_untracked(String::is_empty) {
            return None;
        }
        match workbench.form.spec.get_untracked() {
            Ok(spec) => {
                self.problem.set(None);
                Some(spec)
            }
            Err(faults) => {
                self.problem.set(Some(faults.to_string()));
                None
            }
        }
    }
}

/// The settings besides the strategy that affect every interleaving: the engines, the non-default parameters and retries,
/// and the seed, which picks rows and faults.
pub fn settings(spec: &Spec, catalog: &Catalog) -> Vec<String> {
    let offered = catalog.scenario(&spec.lab, &spec.scenario).map_or(&[][..], |card| &card.settings);
    let (mut settings, is_usual) = (Vec::new(), spec.retry == Retry::default());
    for (label, value) in summary::spec(spec, catalog) {
        match label.as_str() {
            DATABASE | BROKER | LOCK_SERVICE => settings.push(value),
            RETRIES if !is_usual => settings.push([label, value].join(" ")),
            _ => {}
        }
    }
    let set =
        offered.iter().filter(|setting| spec.setting(&setting.name) != setting.default).map(|setting| {
            let value = spec.setting(&setting.name);
            match setting.word(value) {
                Some(word) => format!("{}: {}", setting.label, word.title),
                None => format!("{} {value}", setting.label),
            }
        });
    settings.extend(set);
    settings.push([SEED, &spec.seed.to_string()].join(" "));
    settings
}

/// A panel that opens on demand.
#[component]
pub fn SearchPanel(
    /// The title, the description and the button's label.
    words: [&'static str; 3],
    /// The button's name for tests.
    testid: &'static str,
    /// The state of the search.
    search: Search,
    /// Starts the search.
    on_try: Callback<()>,
    /// The rendered results.
    found: AnyView,
    /// The section that this panel is.
    section: Section,
    /// The sections that are open.
    open: Sections,
) -> impl IntoView {
    let is_open = Memo::new(move |_| open.is_open(section));
    let [title, about, label] = words;
    view! {
        <details class="matrix glance panel" id=section.name() open=flag(move || is_open.get())>
            <summary>{title}</summary>
            <p class="quiet">{about}</p>
            <button
                type="button"
                class="button"
                data-testid=testid
                aria-disabled=text(move || if search.said.with(String::is_empty) { "false" } else { "true" })
                on:click=press(move || on_try.run(()))
            >
                {label}
            </button>
            <span class="quiet" role="status">{text(move || search.said.get())}</span>
            <p class="fault" role="alert">{piece(move || search.problem.get())}</p>
            {found}
        </details>
    }
}

/// Renders a run's result as a link that plays it on this page, so that the other results stay.
pub fn outcome(workbench: Workbench, point: &CrashResult, testid: String) -> AnyView {
    let (icon, class) = match (point.broken.is_empty(), point.undecided.is_empty() && !point.needs_a_person) {
        (true, true) => (Icon::Tick, "glance-cell is-good"),
        (true, false) => (Icon::Question, "glance-cell"),
        _ => (Icon::Cross, "glance-cell is-bad"),
    };
    let word = workbench.form.catalog.with_value(|catalog| word(point, catalog));
    let spec = point.spec.clone();
    let href = workbench_of(&spec, workbench.form.catalog);
    let play = move |event: web_sys::MouseEvent| {
        event.prevent_default();
        workbench.start_instead(spec.clone());
    };
    view! {
        <a class=class href=href data-testid=testid on:click=play>
            <Sign icon=icon />
            <span>{word}</span>
        </a>
    }
    .into_any()
}

/// Summarizes a run's result in a few words.
pub fn word(
    CrashResult { broken, undecided, needs_a_person, .. }: &CrashResult,
    catalog: &Catalog,
) -> String {
    let mut breaches: Vec<&str> = Vec::new();
    for (invariant, _) in broken {
        let breach = catalog.invariant(invariant).map_or(invariant.as_str(), |card| card.breach.as_str());
        if !breaches.contains(&breach) {
            breaches.push(breach);
        }
    }
    match (breaches.is_empty(), undecided.is_empty()) {
        (true, true) if *needs_a_person => "needs manual repair".to_owned(),
        (true, true) => "holds".to_owned(),
        (true, false) => "undecided".to_owned(),
        _ => breaches.join(", "),
    }
}
