//! Finds the writes of other actors that a statement's conditions or keys met.
//!
//! Those are committed writes, unless the statement was refused a lock.

use std::collections::HashSet;

use typed_index_collections::TiVec;

use super::filter::{Cell, Filter};
use super::run::{Run, View};
use crate::step::LOCK_NOT_AVAILABLE;
use crate::step::ids::{ColumnId, StepId};

/// The most earlier row writes that are examined for one read of a table.
const WRITES_MAX: usize = 100;

/// A statement, and the step of another actor that last wrote a row which the statement may have used.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Meeting {
    pub reader: StepId,
    pub writer: StepId,
    /// Whether the statement changed the row, or selects it by its values. Otherwise they may only share the table.
    pub is_selected: bool,
}

pub(super) fn find(run: &Run) -> Vec<Meeting> {
    let mut meetings = Vec::new();
    for read in &run.reads {
        let Some(statement) = run.steps[read.step].statement() else { continue };
        // A foreign key check that passed says nothing about the statement's result.
        if !statement.is_finished || read.key.is_some() && statement.error.is_none() {
            continue;
        }
        let snapshot = run.transaction(read.step).and_then(|own| own.snapshot_steps.last().copied());
        let moment = match read.view {
            View::Latest => statement.resumed_after.unwrap_or(read.step),
            View::Snapshot => snapshot.unwrap_or(read.step),
        };
        let was_refused = statement.error.as_ref().is_some_and(|error| error.code == LOCK_NOT_AVAILABLE);
        let visible = run.writes[read.table].iter().rev().filter(|write| {
            if was_refused {
                let releases = &run.transactions[write.transaction].releases;
                write.step < read.step && !releases.iter().any(|step| (write.step..read.step).contains(step))
            } else if run.facts[read.step].transaction == Some(write.transaction) {
                write.step < read.step
            } else {
                run.transactions[write.transaction].commit.is_some_and(|commit| commit <= moment)
            }
        });
        let mut later_rows = HashSet::new();
        for write in visible.take(WRITES_MAX) {
            let (step, written) = (&run.steps[write.step], &write.written);
            // The test's own changes, which make rows older, are those of no actor.
            let Some(row) = written.rows().last().filter(|_| step.statement().is_some()) else { continue };
            let identity_of = |row: &TiVec<ColumnId, Cell>| -> Vec<Cell> {
                written.identity.iter().map(|column| row[*column]).collect()
            };
            let is_used =
                written.may_match(&read.filter) && read.key.is_none_or(|key| written.changes_any(key));
            if later_rows.insert(identity_of(row)) && is_used && step.actor != run.steps[read.step].actor {
                let own_writes = run.writes[read.table].iter().filter(|own| own.step == read.step);
                let mut changed_rows = own_writes.filter_map(|own| own.written.old.as_ref());
                let is_selected = read.filter != Filter::Any
                    || changed_rows.any(|old| identity_of(old) == identity_of(row));
                meetings.push(Meeting { reader: read.step, writer: write.step, is_selected });
            }
        }
    }
    meetings.dedup();
    meetings
}
