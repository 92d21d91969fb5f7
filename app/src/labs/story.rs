//! Tells a lab's run as a [`Story`]: its verdict, its timeline, its cause and its fix.
//!
//! The words come from the verdict and from the server's explanation, so a story claims no cause of its own.

mod reasons;
#[cfg(test)]
mod tests;
mod verdict;
mod wrong_rows;

use leptos::prelude::*;
use model::journal::event::{Entry, Event, Header};
use model::journal::verdict::Verdict;
use model::spec::Spec;
use model::spec::catalog::Catalog;
use serde::{Deserialize, Serialize};

pub use self::reasons::{Reasons, SplitCause, UNTESTED};
pub use self::verdict::{headline, sqlite_caveat, unjudged, values};
use self::wrong_rows::Table;
use super::state::replay::Replay;
use super::state::{CatalogHandle, explanation};
use crate::pictures::run_timeline::RunPicture;
use crate::pictures::share::{self, Story};

/// The headline of a run that is still in progress, or that was killed before it was judged.
const NO_VERDICT: &str = "No verdict";
const INTERRUPTED: &str =
    "The run was interrupted. It can show that an invariant broke, but not that one holds.";
const UNFINISHED: &str = "The run has not finished, so its invariants are not checked.";
/// The roles of a journal's engines, in the order in which a story names them.
const ENGINE_ROLES: [&str; 4] = ["store", "locks", "provider", "broker"];
/// The scenario whose invariants are about what transactions saw, and not about the rows that they left.
const ISOLATION_ANOMALIES: &str = "anomalies";

/// Everything in a run's story but its picture. A recording carries this to the browser, which has no explainer.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Findings {
    result: RunResult,
    headline: String,
    values: String,
    reasons: Reasons,
    notes: Vec<String>,
    wrong_rows: Vec<Table>,
    engines: Vec<String>,
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
enum RunResult {
    Broken,
    Holds,
    #[default]
    Open,
}

impl Findings {
    /// Reads a journal, of which `entries` may be only the beginning.
    pub fn of(entries: &[Entry], verdict: Option<&Verdict>, reasons: Reasons, catalog: &Catalog) -> Self {
        let mut findings = Self { headline: NO_VERDICT.to_owned(), ..Self::default() };
        let Some(header) = header_of(entries) else { return findings };
        findings.engines =
            ENGINE_ROLES.iter().filter_map(|role| header.engines.get(*role).cloned()).collect();
        findings.notes.push(subject(&header.spec, catalog));
        if entries.iter().any(|entry| matches!(entry.event, Event::Interrupted { .. })) {
            findings.notes.push(INTERRUPTED.to_owned());
        } else if verdict.is_none() {
            findings.notes.push(UNFINISHED.to_owned());
        }
        let Some(verdict) = verdict else { return findings };

        findings.headline = headline(verdict, catalog);
        findings.values = values(verdict, &header.spec);
        if verdict.is_broken() {
            findings.result = RunResult::Broken;
            if header.spec.scenario != ISOLATION_ANOMALIES {
                findings.wrong_rows = wrong_rows::of(entries, verdict);
            }
        } else if verdict.holds() {
            findings.result = RunResult::Holds;
            // A lucky run would otherwise look like a fix, so this is no small print.
            if let Some(caveat) = sqlite_caveat(&header.spec, catalog).or(reasons.doubt.as_deref()) {
                findings.values = format!("{} {caveat}", findings.values);
            }
        }
        findings.reasons = reasons.without_repeating(verdict);
        findings
    }

    /// Puts the words and the picture together. The causes then cite the picture's steps instead of entries.
    pub fn story(&self, picture: &RunPicture, link: Option<String>) -> Story {
        let cited = |text: &String| reasons::citing_steps(text, |seq| picture.number_of(seq));
        let mut notes: Vec<String> = self.reasons.caveats.iter().map(cited).collect();
        notes.extend(self.notes.iter().cloned());
        Story {
            verdict: match self.result {
                RunResult::Broken => share::Verdict::Broken,
                RunResult::Holds => share::Verdict::Holds,
                RunResult::Open => share::Verdict::Open,
            },
            headline: self.headline.clone(),
            values: (!self.values.is_empty()).then(|| self.values.clone()),
            timeline: picture.timeline(),
            notes,
            cause: self.reasons.causes.iter().map(cited).collect(),
            fix: self.reasons.fix.iter().cloned().collect(),
            wrong_rows: self.wrong_rows.iter().map(Table::shared).collect(),
            engines: self.engines.clone(),
            link,
        }
    }
}

/// The story of a journal, of which `entries` may be only the beginning.
pub(crate) fn of(
    entries: &[Entry],
    verdict: Option<&Verdict>,
    reasons: Reasons,
    catalog: &Catalog,
    link: Option<String>,
) -> Story {
    let picture = RunPicture::of_any_size(entries, verdict, catalog);
    Findings::of(entries, verdict, reasons, catalog).story(&picture, link)
}

/// The story of the run that a page shows, whatever its position (not tracked). It links to the run's own page.
pub(crate) fn of_replay(replay: Replay, catalog: CatalogHandle) -> Story {
    let verdict = replay.verdict.get_untracked();
    let reasons = untrack(|| explanation::reasons(replay)).unwrap_or_default();
    let link = replay.run.with_untracked(|run| run.as_ref().map(|run| format!("/runs/{}", run.id)));
    let catalog = catalog.read_value();
    replay.with_entries(|entries| of(entries, verdict.as_ref(), reasons, &catalog, link))
}

fn header_of(entries: &[Entry]) -> Option<&Header> {
    match &entries.first()?.event {
        Event::Header(header) => Some(header),
        _ => None,
    }
}

/// Says what was run, for a reader who has only the story.
fn subject(spec: &Spec, catalog: &Catalog) -> String {
    let scenario = catalog.scenario(&spec.lab, &spec.scenario).map_or(&spec.scenario, |card| &card.title);
    let strategy =
        catalog.strategy(&spec.scenario, &spec.strategy).map_or(&spec.strategy, |card| &card.title);
    format!("Scenario: {scenario}. Strategy: {strategy}.")
}
