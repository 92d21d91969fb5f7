//! Renders the tabs that open one section of the simple screen at a time, and the switch that shows all of them.
//!
//! Every section is always in the document. `style/pages/simple.css` hides those that are closed.

use lab::spec::catalog::ScenarioCard;
use leptos::prelude::*;

use super::state::Workbench;
use crate::pages::lazy::once_alive;
use crate::platform::browser;
use crate::platform::reactive::{Each, effect, flag, press, text};
use crate::state::address;
use crate::state::draft::SECTION_KEY;
use crate::testids;
use crate::words::workbench as words;

/// The id of the row of tabs.
const TABS: &str = "sections";

/// A part of the page that the simple screen shows on request.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Section {
    /// Why the run passed or failed.
    Explanation,
    /// The result of each invariant.
    Checks,
    /// Counts, rates and latencies.
    Metrics,
    /// The journal's entries.
    Steps,
    /// The database's rows.
    Tables,
    /// The strategy's guarantees and source.
    Strategy,
    /// The run repeated with a crash before each step.
    CrashPoints,
    /// The run repeated in each interleaving.
    Interleavings,
}

impl Section {
    /// Each section with its name in an address and the text on its tab.
    const ALL: [(Self, &'static str, &'static str); 8] = [
        (Self::Explanation, "explanation", words::EXPLANATION),
        (Self::Checks, "checks", words::CHECKS),
        (Self::Metrics, "metrics", crate::words::price::TITLE),
        (Self::Steps, "steps", words::STEPS),
        (Self::Tables, "tables", words::TABLES),
        (Self::Strategy, "strategy", crate::words::STRATEGY),
        (Self::CrashPoints, "crash-points", words::CRASH_POINTS),
        (Self::Interleavings, "interleavings", words::INTERLEAVINGS),
    ];

    /// The section that the page's address opens.
    pub fn in_address() -> Option<Self> {
        let name = address::initial_value(SECTION_KEY)?;
        Self::ALL.into_iter().find_map(|(section, known, _)| (known == name).then_some(section))
    }

    /// Returns the section's name in a URL.
    pub fn name(self) -> &'static str {
        Self::ALL
            .into_iter()
            .find_map(|(section, name, _)| (section == self).then_some(name))
            .unwrap_or_default()
    }

    /// Whether it is empty until something has run.
    fn needs_run(self) -> bool {
        !matches!(self, Self::Strategy | Self::CrashPoints | Self::Interleavings)
    }
}

/// The tabs. Pressing the open one closes it.
#[component]
pub fn Tabs(workbench: Workbench) -> impl IntoView {
    let Workbench { form, replay, section: open, .. } = workbench;
    let linked = Section::in_address();
    effect(move || {
        // The complete page has no tabs; there the section's own panel has the section's name as its id.
        if let Some(section) = linked {
            browser::scroll_soon(if browser::is_simple() { TABS } else { section.name() }, true);
        }
    });
    let may_crash = move || {
        let (lab, scenario) = (form.lab(), form.value("scenario"));
        form.shelf
            .with_value(|catalog| catalog.scenario(&lab, &scenario).is_some_and(ScenarioCard::may_crash))
    };
    let tab = |(section, name, label): (Section, &'static str, &'static str)| {
        let is_absent = flag(move || {
            section.needs_run() && replay.state.get().is_none()
                || section == Section::CrashPoints && !may_crash()
        });
        let toggle = press(move || {
            open.update(|open| *open = (*open != Some(section)).then_some(section));
            if open.get_untracked().is_some() {
                browser::scroll_soon(TABS, true);
            }
        });
        view! {
            <button
                type="button"
                class="section-tab"
                class:is-absent=is_absent
                data-testid=format!("{}-{name}", testids::SECTION)
                aria-expanded=text(move || (open.get() == Some(section)).to_string())
                on:click=toggle
            >
                {label}
            </button>
        }
    };
    view! {
        <div class="section-tabs" id=TABS role="group" aria-label=words::SECTIONS>
            {Section::ALL.into_iter().map(tab).each()}
        </div>
    }
}

/// Switches between the simple screen and the complete page.
#[component]
pub fn DetailSwitch() -> impl IntoView {
    let shows_all = RwSignal::new(false);
    once_alive(move || shows_all.set(!browser::is_simple()));
    let toggle = press(move || {
        shows_all.update(|shows_all| *shows_all = !*shows_all);
        browser::show_everything(shows_all.get_untracked());
    });
    view! {
        <button
            type="button"
            role="switch"
            class="button quiet-button detail-switch"
            data-testid=testids::SHOW_EVERYTHING
            aria-checked=text(move || shows_all.get().to_string())
            on:click=toggle
        >
            {words::SHOW_EVERYTHING}
        </button>
    }
}
