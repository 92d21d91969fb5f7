//! Turns the steps and the changed rows of a test into what the step view draws.

use app::pictures::step_view::{Cell, Grid, Kind, Rows, State, Trace};
use service_test::{ChangedRow, StepKind, StepRole, Stepped};
use service_test_cli::report::shortened;
use sql_check::{Ending, Explanation, Step};

pub(in crate::cli::test) struct Lanes<'a> {
    pub sessions: &'a [String],
    pub steps: &'a [Step],
    pub kinds: &'a [StepKind],
    pub roles: &'a [StepRole],
    /// For each step, the rows that it changed.
    pub changes: &'a [Vec<ChangedRow>],
    pub explanation: Option<&'a Explanation>,
}

impl<'a> Lanes<'a> {
    /// The steps of one run of `--ui`.
    pub(crate) fn of(Stepped { played, details, .. }: &'a Stepped) -> Self {
        Self {
            sessions: &played.sessions,
            steps: &played.interleaving.steps,
            kinds: &details.step_kinds,
            roles: &details.step_roles,
            changes: &details.changes,
            explanation: played.explanation.as_ref(),
        }
    }

    pub(crate) fn trace(&self) -> Trace {
        let cause = self.explanation.and_then(|explanation| explanation.cause.as_ref());
        let mut trace = Trace::of(self.sessions, self.steps, cause);
        for line in &mut trace.lines {
            let Some(step) = line.step else { continue };
            line.kind = kind(self.kinds.get(step).copied());
            if !line.code.is_empty() {
                line.set_text(shortened(&self.steps[step].sql));
            }
            if line.state != State::Waits {
                line.changes = changes(self.changes.get(step));
            }
        }
        trace
    }

    /// The invariants and the final rows.
    pub(crate) fn ending(&self, ending: &Ending) -> Rows {
        // The ending has only the tables that changed.
        let mut explanation = self.explanation.cloned().unwrap_or_default();
        explanation.written_tables.clear();
        Rows::of_ending("test-ending", ending, &explanation)
    }

    /// The rows that the latest step changed, if any.
    pub(crate) fn latest_rows(&self) -> Option<Rows> {
        let changed = self.changes.get(self.steps.len().checked_sub(1)?).filter(|rows| !rows.is_empty())?;
        Some(rows(format!("Changed by step {}", self.steps.len()), changed))
    }
}

/// A kind without a look of its own is drawn from its text, as a statement is.
pub(super) fn kind(kind: Option<StepKind>) -> Kind {
    match kind {
        Some(StepKind::Request) => Kind::Request,
        Some(StepKind::Call) => Kind::Call,
        Some(StepKind::Fault) => Kind::Fault,
        Some(StepKind::Response) => Kind::Response,
        _ => Kind::Plain,
    }
}

/// A line for each row that a step changed.
pub(super) fn changes(rows: Option<&Vec<ChangedRow>>) -> Vec<String> {
    rows.into_iter().flatten().map(ChangedRow::to_string).collect()
}

/// A table for each changed row. A row of which there is more to say than its cells gets a sentence.
pub(in crate::cli::test) fn rows(title: String, changed: &[ChangedRow]) -> Rows {
    let has_more_to_say = |row: &&ChangedRow| {
        row.cells.is_empty() || row.more_cells > 0 || row.cells.iter().any(|cell| cell.serial.is_some())
    };
    let grids = changed.iter().filter(|row| !row.cells.is_empty()).map(grid).collect();
    let mut rows = Rows::new("test-changes", title, grids);
    rows.notes = changed.iter().filter(has_more_to_say).map(ChangedRow::to_string).collect();
    rows
}

fn grid(row: &ChangedRow) -> Grid {
    Grid {
        name: row.key.as_ref().map_or_else(|| row.table.clone(), |key| format!("{}, {key}", row.table)),
        columns: row.cells.iter().map(|cell| cell.column.clone()).collect(),
        rows: vec![
            row.cells.iter().map(|cell| Cell { old: cell.old.clone(), new: cell.new.clone() }).collect(),
        ],
        ..Grid::default()
    }
}
