//! Renders the search: its progress, its verdict, and what the watch for edits has passed over.

use app::playground::labels as words;
use leptos::prelude::*;
use service_test_cli::report;
use text::{clip_to, counted};

use super::button;
use crate::cli::test::html::{self, banner, paragraph};
use crate::cli::test::ui::screen::{Command, Focus, Screen, Search};
use crate::cli::test::ui::watch::ENTRIES_MAX;

/// Characters of a list of files in a note.
const NAMES_CHARACTERS_MAX: usize = 200;
pub(super) const STARTING: &str = "Starting the service…";

pub(super) fn progress(screen: &Screen) -> AnyView {
    let Search::Running(progress) = screen.search else { return ().into_any() };
    let value = progress.map(|progress| progress.runs.to_string());
    let max = progress.map(|progress| (progress.runs + progress.pending).max(1).to_string());
    let text = progress.map_or_else(|| STARTING.to_owned(), report::progress);
    view! { <p>{text}</p><progress aria-label="Runs" value=value max=max></progress> }.into_any()
}

pub(super) fn status(screen: &Screen) -> AnyView {
    let Some(result) = screen.result() else {
        let cause = screen.edited.iter().map(|name| paragraph(&format!("{name} has changed."))).collect();
        return banner("none", words::SEARCHING, cause);
    };
    let runs = result.as_ref().map(|tested| format!(", after {}", counted(tested.report.runs, "run")));
    let verdict = match result {
        Ok(tested) => html::verdict(tested, screen.reservation()),
        Err(failure) => html::failure(&failure.sentence),
    };
    view! { <p class="live-label">{format!("The search{}", runs.unwrap_or_default())}</p>{verdict} }
        .into_any()
}

pub(super) fn notes(screen: &Screen) -> AnyView {
    let passed_over = (!screen.passed_over.is_empty()).then(|| {
        let names = clip_to(&screen.passed_over.join(", "), NAMES_CHARACTERS_MAX);
        format!("Changed during the search: {names}. If that was you and not the service, search again.")
    });
    let partial = screen.is_watch_partial.then(|| {
        format!(
            "Only {ENTRIES_MAX} files and folders are watched for changes. --watch names a smaller folder."
        )
    });
    let notes = passed_over.into_iter().chain(partial).map(|note| view! { <p class="sql-note">{note}</p> });
    let has_details = screen.result().is_some_and(Result::is_ok) && !matches!(screen.focus, Focus::Search);
    let label =
        if screen.counterexample.is_some() { "Show the counterexample" } else { "Show what it covered" };
    let details = has_details
        .then(|| button("test-details", label, (!screen.is_busy).then_some(Command::Details), false));
    view! { {notes.collect_view()}{details} }.into_any()
}
