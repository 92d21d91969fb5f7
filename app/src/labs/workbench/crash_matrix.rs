//! Runs the form's spec with every crash point and every design, and draws each result as a dot before its step.

use std::collections::BTreeMap;

use leptos::prelude::*;
use leptos::task::spawn_local;
use model::search::matrix::{CrashResult, steps_by_actor};
use model::spec::Spec;
use model::spec::catalog::{Catalog, Design, ScenarioCard};

use super::search_panel::{Column, Search, SearchPanel, outcome, settings, word};
use super::state::Workbench;
use crate::client::runs;
use crate::labs::panels::sections::Section;
use crate::pictures::sentence::failure_point;
use crate::platform::reactive::{Each, piece};
use crate::testids;
use crate::ui::units::count;

/// The introduction.
const ABOUT: &str = "Each dot is a real run with a crash at that place, instead of your injected faults. The \
    process restarts from stored state. Press a dot to watch its run.";
/// The table's caption.
const CAPTION: &str = "The result of a crash before each step, for each design";
/// The heading of the first column.
const BEFORE: &str = "Crash before";

/// The matrix's panel. A scenario without designs has it only on request, with one row for the form's strategy.
#[component]
pub fn CrashMatrix(workbench: Workbench) -> impl IntoView {
    let form = workbench.form;
    // The scenario, and whether it has the panel.
    let shown = Memo::new(move |before: Option<&(String, bool)>| {
        let scenario = form.value("scenario");
        let is_asked = workbench.sections.is_open(Section::CrashPoints)
            || before.is_some_and(|(before, is_shown)| *is_shown && *before == scenario);
        let has_panel = |card: &ScenarioCard| !card.designs.is_empty() || is_asked && card.may_crash();
        let is_shown = form
            .catalog
            .with_value(|catalog| catalog.scenario(&form.lab(), &scenario).is_some_and(has_panel));
        (scenario, is_shown)
    });
    let search = Search::default();
    // The form may have changed since. Empty while there is no table.
    let tried_with = RwSignal::new(String::new());
    piece(move || {
        let (_, is_shown) = shown.get();
        // Results from another scenario do not apply here.
        search.columns.set(Vec::new());
        tried_with.set(String::new());
        search.problem.set(None);
        if !is_shown {
            return ().into_any();
        }
        let on_try = Callback::new(move |()| try_all(search, workbench, tried_with));
        let found =
            piece(move || search.columns.with(|columns| picture(columns, workbench, tried_with.get())))
                .into_any();
        let words = ["Crash points", ABOUT, "Try every crash point"];
        view! { <SearchPanel words testid=testids::TRY_CRASHES search on_try found section=Section::CrashPoints open=workbench.sections /> }.into_any()
    })
}

/// Tries one design after the other, and shows each result as it arrives.
fn try_all(search: Search, workbench: Workbench, tried_with: RwSignal<String>) {
    let Some(mut spec) = search.begin(workbench) else { return };
    let designs = workbench.form.catalog.with_value(|catalog| designs(&spec, catalog));
    // Failures caused by the form's other faults would be blamed on the crash.
    spec.faults.clear();
    tried_with.set(tried_with_text(&workbench.form.catalog.with_value(|catalog| {
        // Do not report the form's value for a parameter that the designs set themselves.
        let offered = catalog.scenario(&spec.lab, &spec.scenario).map_or(&[][..], |card| &card.settings);
        for setting in offered
            .iter()
            .filter(|setting| designs.iter().any(|design| design.settings.contains_key(&setting.name)))
        {
            spec.workload.insert(setting.name.clone(), setting.default);
        }
        settings(&spec, catalog)
    })));
    search.columns.set(Vec::new());
    spawn_local(async move {
        for design in designs {
            search.said.set(trying(&design.title));
            match runs::matrix(&design.of(&spec)).await {
                // The table was cleared meanwhile, and its last columns would be mistaken for all of it.
                _ if tried_with.with_untracked(String::is_empty) => break,
                Ok(matrix) => {
                    let points = matrix.points.into_iter().map(|point| at_pace_of(point, &spec)).collect();
                    search.columns.update(|columns| columns.push(Column { title: design.title, points }));
                }
                Err(refused) => {
                    search.problem.set(Some(refused.detail));
                    break;
                }
            }
        }
        search.said.set(String::new());
    });
}

/// Returns the point with the form's pace.
fn at_pace_of(point: CrashResult, form: &Spec) -> CrashResult {
    CrashResult { spec: Spec { pace: form.pace, ..point.spec }, ..point }
}

/// The scenario's designs, or else the spec's own strategy.
fn designs(spec: &Spec, catalog: &Catalog) -> Vec<Design> {
    if let Some(card) = catalog.scenario(&spec.lab, &spec.scenario).filter(|card| !card.designs.is_empty()) {
        return card.designs.clone();
    }
    let own = catalog.strategy(&spec.scenario, &spec.strategy);
    own.map(|card| Design {
        title: card.title.clone(),
        strategy: card.name.clone(),
        settings: BTreeMap::new(),
    })
    .into_iter()
    .collect()
}

fn picture(designs: &[Column], workbench: Workbench, tried_with: String) -> AnyView {
    if designs.is_empty() {
        return ().into_any();
    }
    let rows = designs.iter().map(|design| row(design, workbench)).each();
    let sums = designs.iter().map(|design| view! { <li>{sum(design, workbench)}</li> }).each();
    view! {
        <div role="group" aria-label=CAPTION data-testid=testids::MATRIX>{rows}</div>
        <ul class="matrix-sums" data-testid=testids::MATRIX_SUMS>{sums}</ul>
        <p class="quiet">{tried_with}</p>
    }
    .into_any()
}

/// The failures of a design, as counts. A percentage would favour designs with more steps.
fn sum(column: &Column, workbench: Workbench) -> String {
    let mut failures: Vec<(String, usize)> = Vec::new();
    for point in column.points.iter().filter(|point| !point.is_fine() || point.needs_a_person) {
        let word = workbench.form.catalog.with_value(|catalog| word(point, catalog));
        match failures.iter_mut().find(|(known, _)| *known == word) {
            Some((_, times)) => *times += 1,
            None => failures.push((word, 1)),
        }
    }
    came_of(&column.title, &failures, column.points.len())
}

/// A design's actors, each with its steps in their order.
fn row(design: &Column, workbench: Workbench) -> AnyView {
    let places: Vec<&str> = design.points.iter().map(|point| point.at.as_str()).collect();
    let lane = |(actor, steps): (&str, Vec<&str>)| {
        let points = steps.into_iter().filter_map(|step| crash_point(design, actor, step, workbench)).each();
        view! { <div class="crash-lane"><b>{actor.to_owned()}</b><ol>{points}</ol></div> }.into_any()
    };
    let mut actors = steps_by_actor([places.clone()]);
    // A relay polls before it has any work, but belongs after the service whose events it sends.
    actors.sort_by_key(|(actor, _)| {
        let mut steps = places.iter().filter_map(|at| at.split_once('/'));
        steps.position(|(who, step)| who == *actor && !step.starts_with("claim#")).unwrap_or(usize::MAX)
    });
    let lanes = actors.into_iter().map(lane).each();
    let title = design.title.clone();
    view! { <div class="crash-design" role="group" aria-label=title.clone()><b>{title.clone()}</b><div>{lanes}</div></div> }
        .into_any()
}

/// The dot of the run with a crash before a step, and the step's chip.
fn crash_point(design: &Column, actor: &str, step: &str, workbench: Workbench) -> Option<AnyView> {
    let at = format!("{actor}/{step}");
    let point = design.points.iter().find(|point| point.at == at)?;
    let name = step.split('#').next()?;
    let found: Vec<&str> = point.broken.iter().map(|(_, found)| found.as_str()).collect();
    let title = crash_before(&at, failure_point(actor, name).map(|point| point.name), &found);
    let dot = outcome(workbench, point, format!("matrix-{}-{at}", design.title));
    Some(view! { <li title=title>{dot}<span class="crash-step">{step_text(name)}</span></li> }.into_any())
}

/// The status while a design is tested.
fn trying(design: &str) -> String {
    format!("Testing every crash point of: {design}")
}

/// The engines, the non-default settings and the seed of the runs.
fn tried_with_text(settings: &[String]) -> String {
    format!(
        "Tested with {}. Each dot is one run. A failure may not need its crash, and another order of steps may break a design that holds here.",
        settings.join(", ")
    )
}

/// A design's failures, each with the number of crash points that cause it.
fn came_of(design: &str, harm: &[(String, usize)], all: usize) -> String {
    let points = count(all as u64, "point", "points");
    if harm.is_empty() {
        return format!("{design}: holds at all {points}");
    }
    let each = harm.iter().map(|(word, times)| format!("{times} \u{d7} {word}"));
    format!("{design}, {points}: {}", each.collect::<Vec<_>>().join("; "))
}

/// A dot's tooltip: its step, the step's usual name as a point of failure, and the findings of its run.
fn crash_before(at: &str, point: Option<&str>, found: &[&str]) -> String {
    let point = point.map(|name| format!(" ({name})")).unwrap_or_default();
    format!("{BEFORE} {at}{point}\n{}", found.join("; ")).trim_end().to_owned()
}

/// The label of a step's chip. Most steps are named by a regular verb.
fn step_text(name: &str) -> String {
    let label = match name {
        "acquire" => "asks for lease",
        "answer" => "gets answer",
        "apply" => "applies",
        "claim" => "polls",
        "conclude" => "ends order",
        "fence" => "sets token",
        "fetch" => "fetches",
        "key" => "saves key",
        "look" => "looks up",
        "mark" => "marks sent",
        "memorise" => "caches ID",
        "notify" => "notifies",
        "order" => "saves order",
        "outbox" => "saves event",
        "pay" => "charges",
        "publish" => "publishes",
        "recall" => "checks cache",
        "remember" => "saves ID",
        "retry" => "retries",
        "rollback" => "rolls back",
        "slot" => "creates slot",
        "version" => "checks version",
        verb => return format!("{verb}s"),
    };
    label.to_owned()
}
