//! Prepares the invariants on PostgreSQL, where planning one takes longer than running it.

use super::Harness;
use crate::Failure;
use crate::database::snapshot::Snapshot;
use crate::database::{Hints, Keep};
use crate::syntax::statement::Kind;
use crate::syntax::volatility::reads_clock;

/// Until this run the invariants go as they are written, so that an error has its place.
const FIRST_PREPARED_RUN: u64 = 3;

impl Harness<'_> {
    /// Prepares them once, if the sessions cannot change what they mean.
    pub(super) async fn prepare_invariants(&mut self) -> Result<(), Failure> {
        let is_due = self.prepared.is_empty()
            && self.runs >= FIRST_PREPARED_RUN
            && matches!(self.snapshot, Some(Snapshot::Postgres(_)))
            && self.conflicts.opaque.is_none()
            && !self.catalog.relations.iter().any(|relation| relation.hides_rows);
        for (index, invariant) in self.script.invariants.iter().enumerate().filter(|_| is_due) {
            let query = &invariant.query;
            let prepare = format!("prepare interleave_invariant_{index} as {}", query.sql);
            // A plan would keep the time of 'now'.
            let is_prepared = query.kind == Kind::Read
                && !reads_clock(&query.tokens)
                && self.execute(&prepare, Hints::own(Kind::Other, Keep::Nothing)).await?.error.is_none();
            self.prepared.push(is_prepared);
        }
        Ok(())
    }

    /// The statement that runs an invariant, if that is prepared.
    pub(super) fn prepared_invariant(&self, index: usize) -> Option<String> {
        (self.prepared.get(index) == Some(&true)).then(|| format!("execute interleave_invariant_{index}"))
    }
}
