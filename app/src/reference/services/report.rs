//! Draws a real report of `interleave test` with the step view. Only the server renders it.
//!
//! `double-charge.json` has the fields of `--json` that are drawn. `crates/service-test/tests/test_events_example.py` runs
//! the example, and fails if the report is another.

use leptos::prelude::*;
use serde::Deserialize;

use crate::pictures::step_view::{Cell, Grid, Headline, Kind, Line, Rows, StepView, Trace, with_code};
use crate::playground::labels;
use crate::reference::recipes;

const RECIPE: &str = "Open the recipe";

const SAVED: &str = include_str!("double-charge.json");

#[derive(Deserialize)]
struct Report {
    summary: Summary,
    /// For each step, the rows that it changed.
    changes: Vec<Vec<ChangedRow>>,
}

#[derive(Deserialize)]
struct Summary {
    headline: String,
    anomaly: String,
    cause: String,
    fix: String,
    recipe: String,
    lanes: Vec<String>,
    lines: Vec<SummaryLine>,
    rows: Vec<ChangedRow>,
    notes: Vec<String>,
}

#[derive(Deserialize)]
struct SummaryLine {
    lane: usize,
    /// None for folded steps.
    step: Option<usize>,
    kind: Option<String>,
    is_marked: bool,
    text: String,
    outcome: Option<String>,
}

#[derive(Deserialize)]
struct ChangedRow {
    table: String,
    key: String,
    cells: Vec<ChangedCell>,
}

#[derive(Deserialize)]
struct ChangedCell {
    column: String,
    old: Option<String>,
    new: Option<String>,
}

/// Renders only the verdict, with a link to its fix.
pub(crate) fn verdict() -> AnyView {
    let Ok(Report { summary, .. }) = serde_json::from_str(SAVED) else { return ().into_any() };
    view! {
        <p class="quiet" data-testid="report-verdict">
            {with_code(&example(&summary.headline, &summary.anomaly))}" "
            <a href=format!("{}/{}", recipes::PAGE, summary.recipe) data-testid="report-recipe">{RECIPE}</a>
        </p>
    }
    .into_any()
}

/// Renders the command, the verdict with its cause and fix, and the steps.
pub(crate) fn show() -> AnyView {
    // A unit test reads the file too, so a build that passes its tests always has a report.
    let Ok(Report { summary, changes }) = serde_json::from_str(SAVED) else { return ().into_any() };
    let mut trace = Trace { lanes: summary.lanes, ..Trace::default() };
    trace.lines.extend(summary.lines.into_iter().map(|summarised| line(summarised, &changes)));
    let mut rows =
        Rows::new("report-rows", "What changed".to_owned(), summary.rows.iter().map(grid).collect());
    rows.notes = summary.notes;

    let value = Some(finding(&summary.headline, &summary.anomaly));
    let recipe = format!("{}/{}", recipes::PAGE, summary.recipe);
    let content = vec![
        view! { <p class="sql-cause">{with_code(&summary.cause)}</p> }.into_any(),
        view! { <p>{fix_text(&summary.fix)}" "<a href=recipe data-testid="report-recipe">{RECIPE}</a></p> }
            .into_any(),
    ];
    view! {
        <div class="saved-report" data-testid="saved-report">
            <pre class="command"><code>"interleave test double-charge.toml --engine postgres=temporary"</code></pre>
            <Headline testid="report-verdict" kind="broken" title="Broken" value content />
            <StepView trace label=labels::STEPS testid="report-steps" rows=Some(rows) />
        </div>
    }
    .into_any()
}

fn line(summarised: SummaryLine, changes: &[Vec<ChangedRow>]) -> Line {
    let lane = Some(summarised.lane);
    let Some(step) = summarised.step else {
        return Line { lane, kind: Kind::Folded, sentence: Some(summarised.text), ..Line::default() };
    };
    let kind = match summarised.kind.as_deref() {
        Some("request") => Kind::Request,
        Some("response") => Kind::Response,
        Some("call") => Kind::Call,
        Some("fault") => Kind::Fault,
        _ => Kind::Plain,
    };
    let cells = changes.get(step).into_iter().flatten().flat_map(|row| &row.cells);
    let update = |cell: &ChangedCell| Some(update_text(&cell.column, cell.old.as_ref()?, cell.new.as_ref()?));
    let mut line = Line {
        lane,
        kind,
        number: (step + 1).to_string(),
        results: summarised.outcome.into_iter().collect(),
        changes: cells.filter_map(update).collect(),
        is_cause: summarised.is_marked,
        ..Line::default()
    };
    line.set_text(summarised.text);
    line
}

fn grid(row: &ChangedRow) -> Grid {
    Grid {
        name: format!("{}, {}", row.table, row.key),
        columns: row.cells.iter().map(|cell| cell.column.clone()).collect(),
        rows: vec![
            row.cells.iter().map(|cell| Cell { old: cell.old.clone(), new: cell.new.clone() }).collect(),
        ],
        ..Grid::default()
    }
}

/// The wrong value, with the name of the anomaly.
fn finding(headline: &str, anomaly: &str) -> String {
    format!("{headline} ({anomaly})")
}

fn fix_text(sentence: &str) -> String {
    format!("Fix: {sentence}")
}

/// A cell that a step changed.
fn update_text(column: &str, old: &str, new: &str) -> String {
    format!("{column} {old} \u{2192} {new}")
}

/// The saved report's finding in one line, for the home page.
fn example(headline: &str, anomaly: &str) -> String {
    format!("In our example it finds: {}.", finding(headline, anomaly))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn saved_report_is_readable_and_its_recipe_exists() {
        let report: Report =
            serde_json::from_str(SAVED).expect("the saved report has the fields that are drawn");
        assert!(
            crate::reference::recipes::content::RECIPES
                .iter()
                .any(|recipe| recipe.name == report.summary.recipe)
        );
    }
}
