//! The short report of a violation, and the cells that changed.

use std::fmt;

use serde::{Deserialize, Serialize};

use super::StepKind;

/// The short explanation of a violation. Each of its texts is masked and fits on one line.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Summary {
    /// A sentence that states the violation, with the wrong value if known. Code is in backticks.
    pub headline: String,
    /// What `headline` says beyond the name of the first broken invariant.
    #[serde(skip)]
    pub values: Option<String>,
    /// The anomaly's name, such as `lost update`.
    pub anomaly: Option<String>,
    /// A sentence that gives the cause, or the order of arrival that works, or says that no race is needed.
    pub cause: Option<String>,
    /// The fix, if the run shows the conditions under which it works.
    pub fix: Option<String>,
    /// The name of the recipe that demonstrates the fix.
    pub recipe: Option<String>,
    /// The name of the scene that plays the bug. `interleave serve` shows it at `/dashboard?scene=NAME`.
    pub scene: Option<String>,
    /// The names of the actors that appear in `lines`, one for each lane.
    pub lanes: Vec<String>,
    /// The transcript of the relevant steps. The others are collapsed into counts.
    pub lines: Vec<SummaryLine>,
    /// The rows most relevant to the violation, with their values before and after the run.
    pub rows: Vec<ChangedRow>,
    /// Further differences from a serial order, the evidence if there is no fix, and what was left out.
    pub notes: Vec<String>,
}

/// One step of a [`Summary`], or several that are folded.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SummaryLine {
    /// The index of the step's actor in [`Summary::lanes`].
    pub lane: usize,
    /// The index of the step in the counterexample; none for a line of collapsed steps.
    pub step: Option<usize>,
    /// The kind of the step; none for a line of collapsed steps.
    pub kind: Option<StepKind>,
    /// The step is part of the cause, or else of the evidence, and is highlighted.
    pub is_marked: bool,
    /// The step's text with long lists elided, or a count such as `… 41 statements`.
    pub text: String,
    /// The step's lock wait, its error or the relevant cells of its result, and the actors whose writes it met.
    pub outcome: Option<String>,
    /// The source file and line that sent the statement, if an SQL comment names them.
    pub origin: Option<String>,
}

/// The kind of write that changed a row.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum ChangeKind {
    /// The row is new.
    Inserted,
    /// The row was written, perhaps with the values that it had.
    Updated,
    /// The row is gone.
    Deleted,
    /// A placeholder for further changed rows that are not shown or not known.
    Others,
}

/// A row that was written. It displays as one line.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ChangedRow {
    /// The table's name.
    pub table: String,
    /// The row's primary key, such as `id 1`; none if the table has none.
    pub key: Option<String>,
    /// Whether the row was inserted, updated or deleted.
    pub kind: ChangeKind,
    /// The cells that changed, those that matter most first.
    pub cells: Vec<ChangedCell>,
    /// How many more cells changed.
    pub more_cells: usize,
}

/// A cell of a [`ChangedRow`]. Its values are shortened, and a null reads `NULL`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ChangedCell {
    /// The column's name.
    pub column: String,
    /// The value before the change; none in an inserted row.
    pub old: Option<String>,
    /// The value after the change; none in a deleted row.
    pub new: Option<String>,
    /// The value that a serial run leaves in this cell, if it differs from `new`.
    pub serial: Option<String>,
}

impl fmt::Display for ChangedRow {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let key = self.key.as_ref().map(|key| format!(", {key}")).unwrap_or_default();
        let mut cells: Vec<String> = self.cells.iter().map(ChangedCell::to_string).collect();
        if self.more_cells > 0 {
            cells.push(format!("{} more", self.more_cells));
        }
        let cells = cells.join(", ");
        let change = match self.kind {
            ChangeKind::Inserted if cells.is_empty() => "inserted".to_owned(),
            ChangeKind::Inserted => format!("inserted with {cells}"),
            ChangeKind::Updated if cells.is_empty() => "written with the values that it had".to_owned(),
            ChangeKind::Updated => cells,
            ChangeKind::Deleted if cells.is_empty() => "deleted".to_owned(),
            ChangeKind::Deleted => format!("deleted, had {cells}"),
            ChangeKind::Others => "further rows changed".to_owned(),
        };
        write!(formatter, "{}{key}: {change}", self.table)
    }
}

impl fmt::Display for ChangedCell {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let column = &self.column;
        match (&self.old, &self.new) {
            (Some(old), Some(new)) if old == new && self.serial.is_some() => {
                write!(formatter, "{column} stays {old}")?;
            }
            (Some(old), Some(new)) => write!(formatter, "{column} {old} → {new}")?,
            (Some(only), None) | (None, Some(only)) => write!(formatter, "{column} = {only}")?,
            (None, None) => formatter.write_str(column)?,
        }
        match &self.serial {
            Some(serial) => write!(formatter, " (a serial order gives {serial})"),
            None => Ok(()),
        }
    }
}
