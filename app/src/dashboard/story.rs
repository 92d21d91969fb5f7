//! Makes the parts that all of the dashboard's shared stories have: the headline, the wrong rows and the engines.

use leptos::prelude::*;
use model::shop::{AnomalyKind, EngineNames, TableRow, WrongRow};

use super::damage::cell;
use super::state::LiveStatus;
use super::text::integrity;
use crate::pictures::share::{Story, Verdict, WrongRows};

/// A story that has only its verdict and its engines. An open one, or one without an invariant, has the `title`.
pub fn begin(status: LiveStatus, verdict: Verdict, invariant: Option<AnomalyKind>, title: &str) -> Story {
    let headline = match (verdict, invariant) {
        (Verdict::Broken, Some(kind)) => integrity::broken(kind),
        (Verdict::Holds, Some(kind)) => integrity::holds(kind),
        _ => title.to_owned(),
    };
    let EngineNames { store, broker, locks, .. } = status.versions.get_untracked();
    let engines = [store, broker, locks].into_iter().filter(|name| !name.is_empty()).collect();
    Story { verdict, headline, engines, ..Story::default() }
}

/// The rows of a table that the audit has marked; none if it has marked none.
pub fn wrong_rows(
    table: &str,
    columns: &[String],
    rows: &[TableRow],
    marks: &[WrongRow],
) -> Option<WrongRows> {
    let marked = rows.iter().enumerate().filter(|(index, _)| marks.iter().any(|mark| mark.index == *index));
    let rows: Vec<Vec<String>> =
        marked.map(|(_, row)| columns.iter().map(|column| cell(row.get(column))).collect()).collect();
    (!rows.is_empty()).then(|| WrongRows { table: table.to_owned(), columns: columns.to_vec(), rows })
}
