//! Lists the rows that a run has committed.

use std::collections::BTreeMap;

use crate::step::ids::{ActorId, StepId, TransactionId};
use crate::step::rows::RowChange;
use crate::step::{Step, Steps, TransactionEnd};

/// A row that a committed transaction wrote.
pub(super) struct Write<'a> {
    /// The step that committed the row.
    pub commit: StepId,
    pub actor: ActorId,
    /// The statement that ended the transaction.
    pub step: &'a Step,
    pub change: &'a RowChange,
}

/// Lists the committed row changes in commit order. Changes undone by ROLLBACK TO are included, since
/// savepoints are not recorded as steps.
pub(super) fn committed_writes(steps: &Steps) -> Vec<Write<'_>> {
    let mut open: BTreeMap<TransactionId, Vec<&RowChange>> = BTreeMap::new();
    let mut writes = Vec::new();
    for (index, step) in steps.iter_enumerated() {
        let Some(statement) = step.statement() else { continue };
        open.entry(statement.transaction).or_default().extend(&statement.changes);
        let Some(end) = statement.end else { continue };
        let committed = open.remove(&statement.transaction).filter(|_| end == TransactionEnd::Committed);
        let (commit, actor) = (statement.resumed_after.unwrap_or(index), step.actor);
        let changes = committed.into_iter().flatten();
        writes.extend(changes.map(|change| Write { commit, actor, step, change }));
    }
    writes
}
