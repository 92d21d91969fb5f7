//! Serves the ideas of `app/ideas.json`, each with a run that supports its label.
//!
//! An idea's texts describe a built-in question, so the idea keeps that question if a teacher replaces the lesson.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use app::dashboard::ideas::{IDEA_RUNS, Idea, IdeaMenu, IdeaRun, Label};
use app::labs::recording::Recording;
use axum::Json;
use axum::extract::{Path, State};
use lab_runner::LabRunner;
use model::explanation::{GuaranteeOutcome, explain};
use model::journal::event::{Entry, Event};
use model::spec::catalog::{Catalog, GuaranteeValue};
use model::spec::{Pace, Spec};
use model::teaching::lesson_file::{Lessons, Question};
use serde::Deserialize;

use super::recordings::{DISTURBED, run};
use super::shared_runs::IfAbandoned;
use crate::http::problem::ApiError;
use crate::state::AppState;

static FILE: LazyLock<IdeaFile> = LazyLock::new(|| {
    serde_json::from_str(include_str!("../../../app/ideas.json")).expect("the built-in ideas are valid")
});

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct IdeaFile {
    scenes: BTreeMap<String, Vec<String>>,
    ideas: BTreeMap<String, Idea>,
}

/// Lists the ideas for the dashboard's document.
pub(super) fn menu() -> IdeaMenu {
    let mut menu = IdeaMenu::default();
    menu.scenes.extend(FILE.scenes.clone());
    menu.questions.extend(FILE.ideas.iter().map(|(id, idea)| (id.clone(), idea.what_if.clone())));
    menu
}

/// The path of each idea's run.
pub(crate) fn paths() -> Vec<String> {
    FILE.ideas.keys().map(|id| format!("{IDEA_RUNS}/{id}")).collect()
}

/// Answers with an idea and its run, which is recorded once.
pub(super) async fn idea_run(
    State(state): State<AppState>,
    Path((lesson, question)): Path<(String, String)>,
) -> Result<Json<IdeaRun>, ApiError> {
    let id = format!("{lesson}/{question}");
    let known = FILE.ideas.get(&id).zip(Lessons::built_in().question(&id));
    let (idea, question) = known.ok_or_else(|| ApiError::NoSuchPath(format!("{IDEA_RUNS}/{id}")))?;
    let work = record(state.lab.clone(), idea, question);
    let pending = state.samples.ideas.join_or_start(id, IfAbandoned::Finish, work);
    Ok(Json(pending.await.map_err(ApiError::EngineUnreachable)?))
}

async fn record(lab: LabRunner, idea: &'static Idea, question: &'static Question) -> Result<IdeaRun, String> {
    let catalog = lab.catalog();
    let spec = Spec { pace: Pace::Instant, ..lab_runner::content::lessons::spec(&question.run, &catalog)? };
    let recording = if catalog.missing_engine(&spec).is_some() {
        Recording::without_run(question.right())
    } else {
        let entries = run(&lab, &spec).await?;
        confirmed(idea.label, question, &entries, &catalog).ok_or_else(|| DISTURBED.to_owned())?
    };
    let assumptions = if idea.label == Label::Works { assumptions(&spec, &catalog) } else { Vec::new() };
    Ok(IdeaRun::new(idea.clone(), spec, recording, assumptions, &catalog))
}

/// Draws a run, if it supports the label and shows the question's answer and facts.
fn confirmed(label: Label, question: &Question, entries: &[Entry], catalog: &Catalog) -> Option<Recording> {
    let Event::Verdict(verdict) = &entries.last()?.event else { return None };
    let outcomes = Vec::from_iter(explain(entries, catalog)?.guarantee.iter().map(|check| check.outcome));
    let has_facts = question.shows.iter().all(|fact| fact.is_shown(entries, verdict));
    let recording = Recording::of_asked(question, entries, catalog)?;
    (is_supported(label, &outcomes) && has_facts && recording.right == Some(question.right()))
        .then_some(recording)
}

/// One broken invariant refutes an idea. A run that holds proves nothing, so "works" needs every guarantee.
fn is_supported(label: Label, outcomes: &[GuaranteeOutcome]) -> bool {
    if label == Label::Works {
        return !outcomes.is_empty() && outcomes.iter().all(|outcome| *outcome == GuaranteeOutcome::Held);
    }
    outcomes.contains(&GuaranteeOutcome::Broke) || outcomes.contains(&GuaranteeOutcome::OutsideItsPremises)
}

/// The clauses of the assumptions under which a spec's strategy keeps its invariants, each once.
fn assumptions(spec: &Spec, catalog: &Catalog) -> Vec<String> {
    let all = catalog.strategy(&spec.scenario, &spec.strategy).into_iter().flat_map(|card| &card.guarantees);
    let kept = all
        .filter(|guarantee| guarantee.scenario == spec.scenario && guarantee.is_about(spec))
        .filter(|guarantee| matches!(guarantee.value, GuaranteeValue::Holds | GuaranteeValue::Refused));
    let mut clauses = Vec::new();
    for clause in kept.flat_map(|guarantee| guarantee.premises.split("; ")).map(str::to_owned) {
        if !clauses.contains(&clause) {
            clauses.push(clause);
        }
    }
    clauses
}

#[cfg(test)]
mod tests {
    use model::explanation::GuaranteeOutcome::{Broke, Held, HeldThisTime, NothingGuaranteed, Undecided};
    use model::shop::scenes::SceneSpec;

    use super::*;

    #[test]
    fn every_idea_has_a_scene_a_question_and_its_conditions() {
        for (scene, ids) in &FILE.scenes {
            assert!(SceneSpec::named(scene).is_some(), "{scene}");
            assert!((2..=4).contains(&ids.len()), "{scene}");
            assert!(ids.iter().all(|id| FILE.ideas.contains_key(id)), "{scene}");
        }
        for (id, idea) in &FILE.ideas {
            assert!(FILE.scenes.values().any(|ids| ids.contains(id)), "{id}");
            assert!(Lessons::built_in().question(id).is_some(), "{id}");
            assert_eq!(idea.only_if.is_some(), idea.label == Label::Works, "{id}");
            assert!(idea.code.iter().any(|line| line.starts_with('+')), "{id}");
            assert!(idea.code.iter().all(|line| line.starts_with("+ ") || line.starts_with("  ")), "{id}");
        }
    }

    #[test]
    fn a_lucky_or_undecided_run_supports_no_label() {
        for doubtful in [HeldThisTime, NothingGuaranteed, Undecided] {
            assert!(!is_supported(Label::Works, &[Held, doubtful]));
            assert!(!is_supported(Label::StillBroken, &[Held, doubtful]));
        }
        assert!(is_supported(Label::Works, &[Held, Held]));
        assert!(!is_supported(Label::Works, &[Held, Broke]));
        assert!(is_supported(Label::Breaks, &[Held, Broke]));
    }
}
