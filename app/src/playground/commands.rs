//! Runs the script on the server: a search on one or all databases, or the steps of manual mode.

use std::sync::Arc;

use leptos::prelude::*;
use leptos::task::spawn_local;

use super::labels::DATABASES;
use super::shown::Shown;
use super::state::{DatabaseResult, Playground, Search, Submitted};
use super::{link, results};
use crate::client::scripts::{self, Progress};
use crate::client::transport::Failure;
use crate::platform::browser;

/// The time between two requests for a check's progress.
const POLL_MS: u32 = 250;
/// Below this width in pixels, the results stand under the editor.
const TWO_COLUMNS_MIN: f64 = 992.0;

/// Searches on the selected database, or on each database in turn.
pub fn find(page: Playground, on_all: bool) {
    search(page, on_all, reveal);
}

/// Searches the example that the page has opened with, and leaves the window where it is.
pub fn find_at_start(page: Playground) {
    search(page, false, |_| ());
}

fn search(page: Playground, on_all: bool, then: fn(Playground)) {
    let Submitted { text, database: own } = submit(page);
    let databases =
        if on_all { DATABASES.map(|(name, _)| name.to_owned()).to_vec() } else { vec![own.clone()] };
    let generation = page.generation.get_value();
    spawn_local(async move {
        for database in databases {
            let result = match untrack(|| page.why_unavailable(&database)).filter(|_| on_all) {
                Some(reason) => Err(Failure::new(reason)),
                None => scripts::check(&text, &database, &watch(page, &database))
                    .await
                    .map(|report| Arc::new(report.into())),
            };
            if page.generation.get_value() != generation {
                return;
            }
            if database == own {
                page.selected.set(page.outcomes.with_untracked(Vec::len));
            }
            page.outcomes.update(|outcomes| outcomes.push(DatabaseResult { database, result }));
            if page.search.get_untracked().is_some_and(|search| search.is_cancelled) {
                break;
            }
        }
        page.search.set(None);
        then(page);
    });
}

/// Asks the running check to stop. Its request then returns what it has found.
pub fn cancel(page: Playground) {
    page.search.update(|search| {
        if let Some(search) = search {
            search.is_cancelled = true;
        }
    });
}

/// Enters manual mode before the first step.
pub fn start_manually(page: Playground) {
    let Submitted { database, .. } = submit(page);
    play(page, database, Vec::new());
}

/// Shows the submitted script after these choices.
pub fn play(page: Playground, database: String, choices: Vec<usize>) {
    let Some(Submitted { text, .. }) = page.submitted.get_untracked() else { return };
    let (generation, is_first) = (page.generation.get_value(), page.manual.with_untracked(Option::is_none));
    page.is_playing.set(true);
    spawn_local(async move {
        let result = scripts::play(&text, &database, &choices).await;
        if page.generation.get_value() != generation {
            return;
        }
        page.is_playing.set(false);
        page.manual_failure.set(result.as_ref().err().cloned());
        if let Ok(played) = result {
            let previous = page.manual.get_untracked();
            page.manual.set(Some(Arc::new(Shown::following(played, previous.as_deref()))));
        }
        if is_first {
            reveal(page);
        }
    });
}

fn submit(page: Playground) -> Submitted {
    let submitted = Submitted { text: page.text.get_untracked(), database: untrack(|| page.database()) };
    link::save(page);
    page.clear();
    page.submitted.set(Some(submitted.clone()));
    submitted
}

/// Draws an id for a check, and polls its progress until the check ends or is abandoned.
fn watch(page: Playground, database: &str) -> String {
    let (id, generation) = (browser::random_id(), page.generation.get_value());
    let (database, progress) = (database.to_owned(), Progress::default());
    page.search.set(Some(Search { id: id.clone(), database, progress, is_cancelled: false }));
    let watched = id.clone();
    spawn_local(async move {
        loop {
            browser::sleep(POLL_MS).await;
            if page.generation.get_value() != generation {
                let _ = scripts::progress(&watched, true).await;
                return;
            }
            let Some(search) = page.search.get_untracked().filter(|search| search.id == watched) else {
                return;
            };
            // A cancellation is repeated, because it may overtake the check's own request.
            let Ok(progress) = scripts::progress(&watched, search.is_cancelled).await else { continue };
            page.search.update(|search| {
                if let Some(search) =
                    search.as_mut().filter(|search| search.id == watched && progress.runs > 0)
                {
                    search.progress = progress;
                }
            });
        }
    });
    id
}

/// Scrolls to a result that stands below the editor.
fn reveal(page: Playground) {
    if browser::width() < TWO_COLUMNS_MIN {
        let is_error =
            untrack(|| page.script_error()).is_some() && page.outcomes.with_untracked(Vec::len) < 2;
        browser::scroll_soon(if is_error { super::editor::ERROR } else { results::PANEL }, !is_error);
    }
}
