//! Renders the tabs below a run, and holds which of their sections are open.
//!
//! Every section is always in the document. `style/parts/sections.css` hides those that are closed, unless the page
//! has no scripts to open them.

use leptos::prelude::*;

use crate::platform::browser;
use crate::platform::reactive::{Each, effect, flag, press, text};
use crate::routes::address::{self, SECTION_KEY};
use crate::testids;
use crate::ui::labels;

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
    /// The journal's entries, and the details of the selected one.
    Steps,
    /// The database's rows, and who waits for whom.
    Tables,
    /// The strategy's guarantees and source.
    Strategy,
    /// The run repeated with a crash before each step.
    CrashPoints,
    /// The run repeated in each interleaving.
    Interleavings,
    /// The settings with which the run was started.
    Settings,
    /// Pinning and downloading the run.
    Save,
}

impl Section {
    /// In the order of their tabs.
    const ALL: [Self; 10] = [
        Self::Explanation,
        Self::Checks,
        Self::Metrics,
        Self::Steps,
        Self::Tables,
        Self::Strategy,
        Self::CrashPoints,
        Self::Interleavings,
        Self::Settings,
        Self::Save,
    ];

    /// The section's name in an address.
    pub fn name(self) -> &'static str {
        match self {
            Self::Explanation => "explanation",
            Self::Checks => "checks",
            Self::Metrics => "metrics",
            Self::Steps => "steps",
            Self::Tables => "tables",
            Self::Strategy => "strategy",
            Self::CrashPoints => "crash-points",
            Self::Interleavings => "interleavings",
            Self::Settings => "settings",
            Self::Save => "save",
        }
    }

    fn label(self) -> &'static str {
        match self {
            Self::Explanation => labels::EXPLANATION,
            Self::Checks => "Checks",
            Self::Metrics => super::metrics::labels::TITLE,
            Self::Steps => "Steps",
            Self::Tables => "Tables",
            Self::Strategy => labels::STRATEGY,
            Self::CrashPoints => "Crash points",
            Self::Interleavings => "All interleavings",
            Self::Settings => labels::ASKED,
            Self::Save => "Save",
        }
    }

    /// The section that the page's address names.
    fn in_address() -> Option<Self> {
        let name = address::initial_value(SECTION_KEY)?;
        Self::ALL.into_iter().find(|section| section.name() == name)
    }
}

/// The sections that are open. Copies refer to the same state.
#[derive(Debug, Clone, Copy)]
pub struct Sections(RwSignal<Vec<Section>>);

impl Sections {
    /// Opens the sections that the page's address asks for.
    pub fn from_address() -> Self {
        let open =
            if address::opens_all() { Section::ALL.to_vec() } else { Vec::from_iter(Section::in_address()) };
        Self(RwSignal::new(open))
    }

    /// Whether a section is open (tracked).
    pub fn is_open(self, section: Section) -> bool {
        self.0.with(|open| open.contains(&section))
    }

    /// The names of the open sections, separated by spaces (tracked).
    pub fn names(self) -> String {
        self.0.with(|open| Vec::from_iter(open.iter().map(|section| section.name())).join(" "))
    }

    /// Opens a section in place of the others. If it is open already, the others stay open too.
    pub fn open(self, section: Section) {
        if !untrack(|| self.is_open(section)) {
            self.0.set(vec![section]);
        }
    }

    /// Opens a section, unless the user or the address has chosen one.
    pub fn open_by_default(self, section: Section) {
        if self.0.with_untracked(Vec::is_empty) {
            self.open(section);
        }
    }

    /// Opens a section beside those that are open.
    pub fn open_too(self, section: Section) {
        if !untrack(|| self.is_open(section)) {
            self.0.update(|open| open.push(section));
        }
    }

    /// Closes every section.
    pub fn close_all(self) {
        self.0.set(Vec::new());
    }

    fn close(self, section: Section) {
        self.0.update(|open| open.retain(|other| *other != section));
    }
}

/// The tabs. Pressing an open one closes it, and pressing another opens that one alone.
#[component]
pub fn Tabs(
    /// The sections that are open.
    sections: Sections,
    /// Whether the page has a section now (tracked).
    is_offered: Callback<Section, bool>,
) -> impl IntoView {
    if Section::in_address().is_some() {
        effect(|| browser::scroll_soon(TABS, true));
    }
    let tab = |section: Section| {
        let toggle = press(move || {
            if untrack(|| sections.is_open(section)) {
                sections.close(section);
            } else {
                sections.open(section);
                browser::scroll_soon(TABS, true);
            }
        });
        view! {
            <button
                type="button"
                class="section-tab"
                class:is-absent=flag(move || !is_offered.run(section))
                data-testid=format!("{}-{}", testids::SECTION, section.name())
                aria-expanded=text(move || sections.is_open(section).to_string())
                on:click=toggle
            >
                {section.label()}
            </button>
        }
    };
    view! {
        <div class="section-tabs" id=TABS role="group" aria-label="Details">
            {Section::ALL.into_iter().map(tab).each()}
        </div>
    }
}

/// Content that is visible while its section is open.
#[component]
pub fn InSection(
    /// The sections that are open.
    sections: Sections,
    /// The section that the content belongs to.
    section: Section,
    /// The content.
    children: Children,
) -> impl IntoView {
    view! {
        <div class="run-section" class:is-open=flag(move || sections.is_open(section)) data-name=section.name()>
            {children()}
        </div>
    }
}
