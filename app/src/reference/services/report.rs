//! Draws a real report of `interleave test` as a timeline and as a table of steps. Only the server renders it.
//!
//! `double-charge.json` has the fields of `--json` that are drawn. `crates/service-test/tests/test_events_example.py` runs
//! the example, and fails if the report is another.

mod chips;

use check_report::Violation;
use leptos::prelude::*;
use serde::Deserialize;

use crate::pictures::share::{self, Story};
use crate::pictures::step_view::{Cell, Grid, Headline, Kind, Line, Rows, StepView, Trace, with_code};
use crate::pictures::timeline::TimelineView;
use crate::playground::{labels, story};
use crate::reference::recipes;

const RECIPE: &str = "Open the recipe";

const ENGINES: [&str; 2] = ["PostgreSQL", "a stand-in for Kafka"];

const SAVED: &str = include_str!("double-charge.json");

#[derive(Deserialize)]
struct Report {
    broken_invariants: Vec<String>,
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

impl Report {
    fn trace(&self) -> Trace {
        let lines = self.summary.lines.iter().map(|summarised| line(summarised, &self.changes)).collect();
        Trace { lanes: self.summary.lanes.clone(), lines, ..Trace::default() }
    }

    fn story(&self) -> Story {
        let summary = &self.summary;
        Story {
            timeline: chips::timeline(self),
            notes: summary.notes.clone(),
            cause: vec![summary.cause.clone()],
            fix: vec![story::fix_paragraph(&summary.fix)],
            wrong_rows: summary.rows.iter().map(|row| (&grid(row)).into()).collect(),
            engines: ENGINES.map(str::to_owned).into(),
            ..story::opening(share::Verdict::Broken, labels::BROKEN, Some(&self.violation()))
        }
    }

    fn violation(&self) -> Violation {
        let Summary { headline, anomaly, .. } = &self.summary;
        Violation {
            name: self.broken_invariants.join("; "),
            values: Some(format!("{headline} ({anomaly})")),
            also_broken: None,
        }
    }
}

/// Renders only the verdict, with a link to its fix.
pub(crate) fn verdict() -> AnyView {
    let Ok(report) = serde_json::from_str::<Report>(SAVED) else { return ().into_any() };
    view! {
        <p class="quiet" data-testid="report-verdict">
            {with_code(&example(&report.violation()))}" "
            <a href=format!("{}/{}", recipes::PAGE, report.summary.recipe) data-testid="report-recipe">{RECIPE}</a>
        </p>
    }
    .into_any()
}

/// Renders the command, the verdict with its cause and fix, and the steps.
pub(crate) fn show() -> AnyView {
    // A unit test reads the file too, so a build that passes its tests always has a report.
    let Ok(report) = serde_json::from_str::<Report>(SAVED) else { return ().into_any() };
    let share = share::prepared(&report.story());
    let violation = Some(report.violation());
    let timeline = chips::timeline(&report);
    let trace = report.trace();
    let summary = report.summary;
    let mut rows =
        Rows::new("report-rows", "What changed".to_owned(), summary.rows.iter().map(grid).collect());
    rows.notes = summary.notes;

    let recipe = format!("{}/{}", recipes::PAGE, summary.recipe);
    let content = vec![
        view! { <p class="sql-cause">{with_code(&summary.cause)}</p> }.into_any(),
        view! { <p>{fix_text(&summary.fix)}" "<a href=recipe data-testid="report-recipe">{RECIPE}</a></p> }
            .into_any(),
    ];
    view! {
        <div class="saved-report" data-testid="saved-report">
            <pre class="command"><code>"interleave test double-charge.toml --engine postgres=temporary"</code></pre>
            <Headline testid="report-verdict" kind="broken" title=labels::BROKEN violation content />
            <div class="sql-row sql-trace-head"><h3>"The counterexample"</h3>{share}</div>
            <TimelineView timeline />
            <StepView trace label=labels::STEPS testid="report-steps" rows=Some(rows) />
        </div>
    }
    .into_any()
}

fn line(summarised: &SummaryLine, changes: &[Vec<ChangedRow>]) -> Line {
    let lane = Some(summarised.lane);
    let Some(step) = summarised.step else {
        return Line { lane, kind: Kind::Folded, sentence: Some(summarised.text.clone()), ..Line::default() };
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
        results: summarised.outcome.iter().cloned().collect(),
        changes: cells.filter_map(update).collect(),
        is_cause: summarised.is_marked,
        ..Line::default()
    };
    line.set_text(summarised.text.clone());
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

fn fix_text(sentence: &str) -> String {
    format!("Fix: {sentence}")
}

/// A cell that a step changed.
fn update_text(column: &str, old: &str, new: &str) -> String {
    format!("{column} {old} \u{2192} {new}")
}

/// The saved report's finding in one line, for the home page.
fn example(Violation { name, values, .. }: &Violation) -> String {
    format!("In our example it breaks \u{201c}{name}\u{201d}: {}.", values.as_deref().unwrap_or_default())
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
