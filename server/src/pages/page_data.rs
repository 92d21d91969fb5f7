//! Gathers the data that a page is rendered with.

use app::labs::panels::explanation::render::html;
use app::labs::runs::{BEFORE_KEY, RUNS_LISTED};
use app::labs::state::draft::RUN_KEY;
use app::routes::address::{listed, value};
use app::routes::page_data::{COMPARED_MAX, EmbeddedRun, PageData};
use app::routes::route::Route;
use lab_runner::{Error, LabRunner};
use model::journal::event::{Entry, Event};
use model::journal::wire::{RunState, RunSummary};
use model::spec::Spec;
use model::teaching::challenge::Goal;

use super::excerpt::{Course, add_challenge_lessons, add_hidden_failures, excerpt};
use crate::state::AppState;
use crate::support::explanation;

/// The number of entries that are embedded in the page. The feed sends the rest.
const ENTRIES_IN_PAGE: usize = 200;
/// For a run with more entries than this, the browser fetches the explanation, so that the page need not wait for it.
const INLINE_EXPLANATION_ENTRIES_MAX: u64 = 20_000;
/// The number of recent runs that are searched for the labs' pictures.
const RUNS_SEARCHED: usize = 50;
/// The message for an internal error. It reveals no details.
const BROKEN: &str = "The lab itself broke; the server's log says how.";

/// Gathers the data of a page. `name` is the variable part of its path.
pub(super) async fn page_data(
    state: &AppState,
    page: Route,
    name: &str,
    query: &[(String, String)],
) -> PageData {
    let lab = &state.lab;
    let found = match (page, value(query, RUN_KEY)) {
        (Route::Labs, _) => examples(state).await,
        (Route::Workbench, Some(id)) => run_with_explanation(lab, &id).await,
        (Route::Run, _) => run_with_explanation(lab, name).await,
        (Route::Runs, _) => latest(lab, value(query, BEFORE_KEY)).await,
        (Route::Compare, _) => compared_runs(lab, &listed(query, "runs")).await,
        _ => Ok(Vec::new()),
    };
    let problem = found.as_ref().err().map(|error| {
        tracing::error!("a page cannot be filled: {error}");
        BROKEN.to_owned()
    });
    let shown = found.unwrap_or_default();
    let catalog = lab.catalog();
    let (in_depth, course) = match page {
        Route::Workbench => (Some(name), Course::Nothing),
        Route::Run => (shown.first().map(|shown| shown.run.spec.lab.as_str()), Course::Nothing),
        Route::Lessons => (None, Course::Path),
        Route::Lesson => (None, Course::Lesson(name)),
        Route::Challenges => (None, Course::Challenges),
        // Grading a choice of protection needs the lab's guarantees.
        Route::Challenge => {
            let challenge = catalog.challenge(name).filter(|challenge| challenge.goal == Goal::Keep);
            (challenge.map(|challenge| challenge.spec.lab.as_str()), Course::Challenges)
        }
        _ => (None, Course::Nothing),
    };
    let mut trimmed = excerpt(&catalog, in_depth, course);
    if page == Route::Challenge {
        add_challenge_lessons(&mut trimmed, &catalog, name);
    } else if page == Route::Compare {
        add_hidden_failures(&mut trimmed, &catalog);
    }
    PageData { catalog: trimmed, shown, problem }
}

async fn run(lab: &LabRunner, id: &str) -> Result<Vec<EmbeddedRun>, Error> {
    let Some(run) = lab.run(id).await? else { return Ok(Vec::new()) };
    let entries = lab.entries(id, 0, ENTRIES_IN_PAGE).await?;
    Ok(vec![EmbeddedRun { run, entries, explanation: None }])
}

async fn run_with_explanation(lab: &LabRunner, id: &str) -> Result<Vec<EmbeddedRun>, Error> {
    let mut found = run(lab, id).await?;
    for shown in found.iter_mut().filter(|shown| shown.run.entries <= INLINE_EXPLANATION_ENTRIES_MAX) {
        let explanation = explanation::of(lab, &shown.run).await?;
        shown.explanation = explanation.map(|explanation| html(&explanation, shown.run.verdict.as_ref()));
    }
    Ok(found)
}

async fn compared_runs(lab: &LabRunner, ids: &[String]) -> Result<Vec<EmbeddedRun>, Error> {
    let mut found = Vec::new();
    for id in ids.iter().take(COMPARED_MAX) {
        found.extend(run(lab, id).await?);
    }
    Ok(found)
}

/// Returns a page of runs, the oldest last. The first page has the pinned ones too. The list shows only rulings, so the
/// evidence is removed.
async fn latest(lab: &LabRunner, before: Option<String>) -> Result<Vec<EmbeddedRun>, Error> {
    let page = lab.runs(before.as_deref(), RUNS_LISTED).await?;
    let mut runs = if before.is_none() { lab.pinned(RUNS_LISTED).await? } else { Vec::new() };
    runs.retain(|pinned| page.iter().all(|run| run.id != pinned.id));
    runs.extend(page);
    for judgement in
        runs.iter_mut().filter_map(|run| run.verdict.as_mut()).flat_map(|verdict| &mut verdict.judgements)
    {
        judgement.evidence.clear();
    }
    Ok(runs.into_iter().map(|run| EmbeddedRun { run, entries: Vec::new(), explanation: None }).collect())
}

/// Wraps a sample run. It is not stored, so it has no id.
fn sample(example: &Spec, entries: Vec<Entry>) -> EmbeddedRun {
    let verdict = entries.last().and_then(|entry| match &entry.event {
        Event::Verdict(verdict) => Some((**verdict).clone()),
        _ => None,
    });
    let run = RunSummary {
        id: String::new(),
        state: RunState::Finished,
        spec: example.clone(),
        created_ms: 0,
        entries: entries.len() as u64,
        verdict,
        pinned: false,
        position: None,
    };
    EmbeddedRun { run, entries, explanation: None }
}

/// Returns a run of each scenario's classic failure: the latest finished one, or else the server's sample.
async fn examples(AppState { lab, samples, .. }: &AppState) -> Result<Vec<EmbeddedRun>, Error> {
    let catalog = lab.catalog();
    let runs = lab.runs(None, RUNS_SEARCHED).await?;
    let mut found = Vec::new();
    for card in &catalog.scenarios {
        let is_example = |run: &&RunSummary| {
            run.state == RunState::Finished
                && run.spec == Spec { pace: run.spec.pace, ..card.example.clone() }
        };
        if let Some(run) = runs.iter().find(is_example) {
            let entries = lab.entries(&run.id, 0, ENTRIES_IN_PAGE).await?;
            found.push(EmbeddedRun { run: run.clone(), entries, explanation: None });
        } else if let Some(entries) = samples.of(&card.name) {
            found.push(sample(&card.example, entries));
        }
    }
    Ok(found)
}
