//! Renders the tabs that open a lab's sections.
//!
//! Every section is always in the document. `style/pages/simple.css` hides those that are closed.

use leptos::prelude::*;
use model::spec::catalog::ScenarioCard;

use crate::labs::workbench::Workbench;
use crate::platform::browser;
use crate::platform::reactive::{Each, effect, flag, press, text};
use crate::routes::address::{self, SECTION_KEY};
use crate::testids;

/// The id of the row of tabs.
const TABS: &str = "sections";

/// A part of the page that is shown on request.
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
        (Self::Explanation, "explanation", "Explanation"),
        (Self::Checks, "checks", "Checks"),
        (Self::Metrics, "metrics", crate::labs::panels::metrics::labels::TITLE),
        (Self::Steps, "steps", "Steps"),
        (Self::Tables, "tables", "Tables"),
        (Self::Strategy, "strategy", crate::ui::labels::STRATEGY),
        (Self::CrashPoints, "crash-points", "Crash points"),
        (Self::Interleavings, "interleavings", "All interleavings"),
    ];

    /// The sections that are open at first.
    pub fn open_at_first() -> Vec<Self> {
        if address::opens_all() {
            Self::ALL.map(|(section, ..)| section).to_vec()
        } else {
            Vec::from_iter(Self::in_address())
        }
    }

    /// The section that the page's address names.
    fn in_address() -> Option<Self> {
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

/// The tabs. Pressing an open one closes it, and pressing another opens that one alone.
#[component]
pub fn Tabs(workbench: Workbench) -> impl IntoView {
    let Workbench { form, replay, sections: open, .. } = workbench;
    if Section::in_address().is_some() {
        effect(|| browser::scroll_soon(TABS, true));
    }
    let may_crash = move || {
        let (lab, scenario) = (form.lab(), form.value("scenario"));
        form.catalog
            .with_value(|catalog| catalog.scenario(&lab, &scenario).is_some_and(ScenarioCard::may_crash))
    };
    let tab = |(section, name, label): (Section, &'static str, &'static str)| {
        let is_absent = flag(move || {
            section.needs_run() && replay.state.get().is_none()
                || section == Section::CrashPoints && !may_crash()
        });
        let is_open = move || open.with(|open| open.contains(&section));
        let toggle = press(move || {
            if untrack(is_open) {
                open.update(|open| open.retain(|other| *other != section));
            } else {
                open.set(vec![section]);
                browser::scroll_soon(TABS, true);
            }
        });
        view! {
            <button
                type="button"
                class="section-tab"
                class:is-absent=is_absent
                data-testid=format!("{}-{name}", testids::SECTION)
                aria-expanded=text(move || is_open().to_string())
                on:click=toggle
            >
                {label}
            </button>
        }
    };
    view! {
        <div class="section-tabs" id=TABS role="group" aria-label="Details">
            {Section::ALL.into_iter().map(tab).each()}
        </div>
    }
}
