//! Defines a learner's query, and grades its answer to "Who else was hit?".

use serde::{Deserialize, Serialize};

/// The kind of row that an incident's fault strikes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Scope {
    /// A query names orders by their ids.
    Orders,
    /// A query names products.
    Products,
}

impl Scope {
    /// The names that the graded column may have in a result with several columns.
    pub const fn columns(self) -> &'static [&'static str] {
        match self {
            Self::Orders => &["id", "order_id"],
            Self::Products => &["product"],
        }
    }
}

/// The body of a request that runs a query.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct QueryRequest {
    /// One read-only statement.
    pub sql: String,
}

/// The result of a query on the learner's shop.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct QueryResult {
    /// The names of the columns.
    pub columns: Vec<String>,
    /// The rows, as text.
    pub rows: Vec<Vec<Option<String>>>,
    /// The grade, if the query was sent as an answer.
    pub grade: Option<ScopeGrade>,
}

/// The difference between a query's rows and the victims.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ScopeGrade {
    /// The number of strikes.
    pub victims: usize,
    /// The number of strikes that the query does not name.
    pub missed: usize,
    /// The first value that names no victim.
    pub surplus: Option<String>,
    /// Whether the query is right in the learner's shop, and this grade is that of another seed.
    pub is_other_seed: bool,
}

impl ScopeGrade {
    /// Whether the query names all victims, and nothing else.
    pub const fn is_right(&self) -> bool {
        self.missed == 0 && self.surplus.is_none()
    }
}

impl QueryResult {
    /// Grades the only column, or else the first with one of the scope's names, preferably without NULL.
    /// `None` if there is no such column.
    pub fn compare(&self, scope: Scope, victims: &[Vec<String>]) -> Option<ScopeGrade> {
        let is_wanted = |index: &usize| {
            self.columns.len() == 1 || scope.columns().contains(&self.columns[*index].to_lowercase().as_str())
        };
        // The unmatched side of an outer join has a column of the right name, but no ids.
        let has_null = |index: &usize| self.rows.iter().any(|row| matches!(row.get(*index), Some(None)));
        let column = (0..self.columns.len()).filter(is_wanted).min_by_key(has_null)?;
        let cells = self.rows.iter().filter_map(|row| row.get(column));
        let named: Vec<String> = cells.map(|cell| cell.as_deref().unwrap_or("NULL").to_owned()).collect();
        let missed = victims.iter().filter(|names| !names.iter().any(|name| named.contains(name))).count();
        let surplus = named.into_iter().find(|name| !victims.iter().any(|names| names.contains(name)));
        Some(ScopeGrade { victims: victims.len(), missed, surplus, is_other_seed: false })
    }
}
