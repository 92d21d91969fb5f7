//! The short report of a violation, and the cells that changed.

use std::fmt;

use serde::{Deserialize, Serialize};

use super::StepKind;

/// What a reader needs to understand a violation. Its texts are masked, short and on one line each.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Summary {
    /// What is wrong, with the value if it is known. Code stands between backticks.
    pub headline: String,
    /// The anomaly's name, such as `lost update`.
    pub anomaly: Option<String>,
    /// The sentence of the cause, or one that says that no race is needed.
    pub cause: Option<String>,
    /// The fix, if the run shows the conditions under which it works.
    pub fix: Option<String>,
    /// The name of the recipe with that fix.
    pub recipe: Option<String>,
    /// The actors that `lines` shows.
    pub lanes: Vec<String>,
    /// The steps that matter, with the others folded.
    pub lines: Vec<SummaryLine>,
    /// The rows that matter, from the saved state to the end of the run.
    pub rows: Vec<ChangedRow>,
    /// Further differences from a serial order, and what was left out.
    pub notes: Vec<String>,
}

/// One step of a [`Summary`], or several that are folded.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct SummaryLine {
    /// An index into the lanes.
    pub lane: usize,
    /// An index into the counterexample; none for folded steps.
    pub step: Option<usize>,
    /// The kind of that step.
    pub kind: Option<StepKind>,
    /// The cause speaks of it.
    pub is_marked: bool,
    /// The step without its long lists, or a count such as `… 41 statements`.
    pub text: String,
    /// Its wait, its error, or the cells of its result that matter.
    pub outcome: Option<String>,
    /// The file and line that a comment in the statement names.
    pub origin: Option<String>,
}

/// What happened to a row.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
#[non_exhaustive]
pub enum ChangeKind {
    /// The row is new.
    Inserted,
    /// The row was written, perhaps with the values that it had.
    Updated,
    /// The row is gone.
    Deleted,
    /// It stands for rows that are not shown or not known.
    Others,
}

/// A row that was written. It displays as one line.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct ChangedRow {
    /// The table's name.
    pub table: String,
    /// Its primary key, such as `id 1`; none if the table has none.
    pub key: Option<String>,
    /// What happened to it.
    pub kind: ChangeKind,
    /// The cells that changed, those that matter most first.
    pub cells: Vec<ChangedCell>,
    /// How many more cells changed.
    pub more_cells: usize,
}

/// A cell of a [`ChangedRow`]. Its values are shortened, and a null reads `NULL`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct ChangedCell {
    /// The column's name.
    pub column: String,
    /// None in a row that was inserted.
    pub old: Option<String>,
    /// None in a row that was deleted.
    pub new: Option<String>,
    /// Its value after a serial order, if that is another.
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
