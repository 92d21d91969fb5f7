//! Finds the final states of very many serial orders, by merging orders whose beginnings leave the same rows.

use std::collections::BTreeMap;

use super::{Serial, play};
use crate::Failure;
use crate::harness::Harness;
use crate::session::Unit;
use crate::syntax::volatility::calls;

/// Beginnings of orders that are run for one set of units.
const PLAYS_MAX: usize = 5_000;

impl Serial {
    /// The distinct final states of all orders of `units`; none if they cannot all be found.
    pub(super) async fn merged_states(
        &self,
        harness: &mut Harness<'_>,
        units: &[Unit],
    ) -> Result<Option<Vec<String>>, Failure> {
        // Equal rows mean an equal future only if the connections carry nothing from one unit to the next.
        let has_last_id = harness
            .script
            .statements()
            .any(|one| calls(&one.tokens, &["last_insert_rowid", "total_changes"]));
        if harness.conflicts.opaque.is_some() || has_last_id {
            return Ok(None);
        }
        let sessions = harness.script.sessions.len();
        let (mut level, mut plays) = (vec![(Vec::new(), String::new())], 0);
        for _ in units {
            let mut next = BTreeMap::new();
            for ((order, _), session) in
                level.iter().flat_map(|order| (0..sessions).map(move |session| (order, session)))
            {
                let done = |order: &[Unit], session: usize| {
                    order.iter().filter(|unit| unit.session == session).count()
                };
                let Some(unit) =
                    units.iter().filter(|unit| unit.session == session).nth(done(order, session))
                else {
                    continue;
                };
                plays += 1;
                let order = [order.as_slice(), &[*unit]].concat();
                let Some(tables) = play(harness, &order, false).await?.filter(|_| plays <= PLAYS_MAX) else {
                    return Ok(None);
                };
                let progress: Vec<usize> = (0..sessions).map(|session| done(&order, session)).collect();
                next.entry((progress, Self::default().state(&tables)))
                    .or_insert_with(|| (order, self.state(&tables)));
            }
            level = next.into_values().collect();
        }
        Ok(Some(level.into_iter().map(|(_, state)| state).collect()))
    }
}
