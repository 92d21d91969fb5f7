//! Lists the latest runs.

use leptos::prelude::*;
use model::journal::verdict::Verdict;
use model::journal::wire::{RunState, RunSummary};
use model::spec::catalog::Catalog;

use super::summary;
use crate::frame::set_title;
use crate::platform::reactive::Each;
use crate::routes::address;
use crate::routes::not_found::unreadable;
use crate::routes::page_data::{EmbeddedRun, PageData};
use crate::testids;
use crate::ui::units;

/// The page's title, and the link to it.
pub(crate) const TITLE: &str = "Earlier runs";
/// The introduction.
pub(crate) const ABOUT: &str = "The latest runs on this server, pinned runs first. Each has its own page that \
    you can share and step through. Pin a run to keep it when older runs are deleted.";

/// The path of this page. A run's path adds its id.
pub const PAGE: &str = "/runs";
/// The runs on one page.
pub const RUNS_LISTED: usize = 100;
/// The key of the id below which a later page begins.
pub const BEFORE_KEY: &str = "before";
/// The number of settings that are listed: scenario, strategy and database.
const FACTS: usize = 3;

/// Renders the list, or the reason why it could not be read.
pub(crate) fn show(PageData { catalog, mut shown, problem }: PageData) -> AnyView {
    set_title(|| crate::ui::labels::titled(TITLE));
    if let Some(sentence) = problem {
        return unreadable(sentence);
    }
    let is_first = address::initial_value(BEFORE_KEY).is_none();
    let none = if is_first { "Nothing has been run yet." } else { "There are no older runs." };
    let none = shown.is_empty().then(|| view! { <p class="panel">{none}</p> });
    let older = shown.last().filter(|_| shown.len() >= RUNS_LISTED).map(|oldest| {
        let href = format!("{PAGE}?{BEFORE_KEY}={}", oldest.run.id);
        view! { <a class="button" href=href data-testid="runs-older">"Older runs"</a> }
    });
    let newest = (!is_first).then(|| view! { <a href=PAGE>"Newest runs"</a> });
    shown.sort_by_key(|shown| !(is_first && shown.run.pinned));
    let items = shown.iter().map(|EmbeddedRun { run, .. }| item(run, &catalog)).each();
    view! {
        <div class="challenges">
            <div class="home-head">
                <h1>{TITLE}</h1>
                <p>{ABOUT}</p>
            </div>
            {none}
            <ol class="runs" data-testid=testids::RUNS>{items}</ol>
            <p class="reference-links">{older}{newest}</p>
        </div>
    }
    .into_any()
}

fn item(run: &RunSummary, catalog: &Catalog) -> AnyView {
    let facts: Vec<String> =
        summary::spec(&run.spec, catalog).into_iter().take(FACTS).map(|(_, fact)| fact).collect();
    // For an interrupted run, its state says more than its undecided invariants.
    let is_informative = |verdict: &&Verdict| run.state != RunState::Interrupted || verdict.is_broken();
    let outcome = match run.verdict.as_ref().filter(is_informative) {
        Some(verdict) => summary::verdict(verdict, catalog),
        None => summary::state(run.state).to_owned(),
    };
    let pinned = run.pinned.then(|| view! { <strong>"Pinned"</strong> });
    view! {
        <li class="panel">
            <a href=format!("{PAGE}/{}", run.id)>{facts.join(": ")}</a>
            <span>{outcome}</span>
            <span class="quiet">{pinned} " " <time>{units::moment(run.created_ms)}</time></span>
        </li>
    }
    .into_any()
}
