//! Shows the short report: the cause with its fix, the steps that matter, and the cells that changed.

use app::pictures::step_view::{Kind, Line, Trace, with_code};
use leptos::prelude::*;
use service_test::{ChangedRow, Summary, SummaryLine};
use service_test_cli::report::{NO_CAUSE, SCENE};

use super::lanes;

pub(super) fn answer(summary: &Summary) -> AnyView {
    let cause = match &summary.cause {
        Some(sentence) => view! { <p class="sql-cause">{with_code(sentence)}</p> }.into_any(),
        None => view! { <p>{NO_CAUSE}</p> }.into_any(),
    };
    let advice = fix(summary.fix.as_deref(), summary.recipe.as_deref(), summary.scene.as_deref());
    view! { {cause}{advice} }.into_any()
}

/// The fix, a link to its scene, and its recipe for those who open it.
pub(in crate::cli::test) fn fix(
    fix: Option<&str>,
    recipe: Option<&str>,
    scene: Option<&str>,
) -> Option<AnyView> {
    let (fix, recipe) = (format!("Fix: {}", fix?), recipe.and_then(app::reference::recipes::folded));
    let scene = scene.map(|name| {
        let (address, label) = (format!("{SCENE}{name}"), format!("the scene {name}"));
        let link = view! { <a href=address target="_blank">{label}</a> };
        view! { <p class="test-scene">"Run "<code>"interleave serve"</code>" to watch "{link}"."</p> }
    });
    Some(view! { <div class="test-fix"><p>{fix}</p>{scene}{recipe}</div> }.into_any())
}

/// `changed` has the rows that each step of the counterexample changed.
pub(in crate::cli::test) fn steps(summary: &Summary, changed: &[Vec<ChangedRow>]) -> AnyView {
    let lines = summary.lines.iter().map(|summarised| line(summarised, changed)).collect();
    let trace = Trace { lanes: summary.lanes.clone(), lines, ..Trace::default() };
    let mut rows = lanes::rows("What changed".into(), &summary.rows);
    rows.notes.extend(summary.notes.iter().cloned());
    let has_rows = !summary.rows.is_empty() || !summary.notes.is_empty();
    view! { <h3>"The steps that matter"</h3>{super::steps(trace, "test-lanes", has_rows.then_some(rows))} }
        .into_any()
}

fn line(summarised: &SummaryLine, changed: &[Vec<ChangedRow>]) -> Line {
    let mut line = Line { lane: Some(summarised.lane), ..Line::default() };
    let Some(step) = summarised.step else {
        line.kind = Kind::Folded;
        line.sentence = Some(summarised.text.clone());
        return line;
    };
    line.number = (step + 1).to_string();
    line.kind = lanes::kind(summarised.kind);
    line.set_text(summarised.text.clone());
    line.tag.clone_from(&summarised.origin);
    line.results.extend(summarised.outcome.clone());
    line.changes = lanes::changes(changed.get(step));
    line.is_cause = summarised.is_marked;
    line
}
