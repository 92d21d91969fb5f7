//! What happens to many rows of an outbox at once.

use serde::Deserialize;

use super::{Entry, Event, Text};

/// Rows of the outbox got the same mark, in one statement.
#[derive(Debug, Clone, PartialEq, Deserialize)]
#[cfg_attr(not(feature = "page"), derive(serde::Serialize))]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct Marked {
    /// What their column `state` says now.
    pub state: Text,
    /// Their ids, in the order in which they were sent.
    pub rows: Vec<Text>,
}

impl Entry {
    /// Whether its actor wrote its name into the rows of the outbox that it was given, and did not only read them.
    pub fn claims_rows(&self) -> bool {
        let Event::Claimed { rows } = &self.event else { return false };
        let is_own = rows.first().is_some_and(|row| self.actor.as_deref() == Some(row.text("claimed_by")));
        // A relay may also read rows that it has claimed before.
        is_own && !self.sql.first().is_some_and(|sql| sql.text.starts_with("select"))
    }
}
