//! Renders the tabs below the compared runs: their results, their explanations, and where they diverge.

use leptos::prelude::*;

use super::divergence::divergences;
use super::outcomes::outcomes;
use super::rows::row_id;
use super::state::{ComparedRun, Comparison};
use crate::labs::panels::explanation::{self, Reason};
use crate::platform::browser;
use crate::platform::reactive::{Each, flag, piece, piece_when, press, text};
use crate::routes::address::{self, SECTION_KEY};
use crate::testids;

/// A part of the page that is shown on request.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Tab {
    Results,
    Explanation,
    Divergence,
}

impl Tab {
    const ALL: [Self; 3] = [Self::Results, Self::Explanation, Self::Divergence];

    /// The tab that the page's address names, or else the first. `None` opens all tabs.
    pub fn in_address() -> Option<Self> {
        if address::opens_all() {
            return None;
        }
        let name = address::initial_value(SECTION_KEY).unwrap_or_default();
        Some(Self::ALL.into_iter().find(|tab| tab.name() == name).unwrap_or(Self::Results))
    }

    /// The tab's name in an address and in its test id.
    pub fn name(self) -> &'static str {
        match self {
            Self::Results => "results",
            Self::Explanation => "explanation",
            Self::Divergence => "divergence",
        }
    }

    fn label(self) -> &'static str {
        match self {
            Self::Results => "Checks and metrics",
            Self::Explanation => "Explanation",
            Self::Divergence => "Where the runs diverge",
        }
    }

    fn content(self, board: Comparison) -> AnyView {
        match self {
            Self::Results => outcomes(board),
            Self::Explanation => {
                board.contenders.get().iter().map(|run| reasons(board, run)).each().into_any()
            }
            Self::Divergence => divergences(board),
        }
    }
}

/// Renders the tabs once there are runs. Every tab's content is in the document, for print and for readers without
/// scripts.
pub(super) fn tabs(board: Comparison) -> AnyView {
    let button = move |tab: Tab| {
        view! {
            <button
                type="button"
                class="section-tab"
                data-testid=format!("{}-{}", testids::SECTION, tab.name())
                aria-expanded=text(move || board.is_open(tab).to_string())
                on:click=press(move || board.tab.set(Some(tab)))
            >
                {tab.label()}
            </button>
        }
    };
    let section = move |tab: Tab| {
        view! {
            <section class="compare-section panel" class:is-closed=flag(move || !board.is_open(tab)) aria-label=tab.label()>
                <h2>{tab.label()}</h2>
                {piece(move || tab.content(board))}
            </section>
        }
    };
    let all = move || {
        view! {
            <div class="compare-details">
                <div class="section-tabs" role="group" aria-label="Details">{Tab::ALL.into_iter().map(button).each()}</div>
                {Tab::ALL.into_iter().map(section).each()}
            </div>
        }
    };
    piece_when(move || !board.contenders.with(Vec::is_empty), all).into_any()
}

/// Renders why a run held or broke, and what held only by luck.
fn reasons(board: Comparison, run: &ComparedRun) -> AnyView {
    let replay = run.replay;
    let row = row_id(&run.strategy);
    let show_cited_step = move |event: web_sys::MouseEvent| {
        if event_target::<web_sys::Element>(&event).has_attribute(crate::labs::state::explanation::SEQ) {
            browser::scroll_soon(&row, true);
        }
    };
    view! {
        <div class="compared-reason" data-testid=format!("reason-{}", run.strategy) on:click=show_cited_step>
            <h3>{run.title(board.form.catalog)}</h3>
            <Reason replay />
            <div inner_html=text(move || explanation::luck(replay))></div>
        </div>
    }
    .into_any()
}
