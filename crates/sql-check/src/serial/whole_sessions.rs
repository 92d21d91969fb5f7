//! Compares a final state with the orders in which each session runs to its end before the next starts.
//!
//! A session of several transactions is often one handler. Other sessions may come between its transactions, so a serial
//! order of transactions explains the result. Only an invariant can tell whether that result is wanted.

use std::collections::HashMap;

use super::{Serial, next_permutation, play};
use crate::failure::Place;
use crate::findings::{Finished, run_sessions};
use crate::harness::Harness;
use crate::limits::SERIAL_ORDERS_MAX;
use crate::syntax::assumptions::Assumption;
use crate::{Failure, Format, Table};

#[derive(Default)]
pub(super) struct Orders {
    /// The state after each order of sessions.
    states: HashMap<Vec<usize>, String>,
    /// One doubt is enough.
    has_doubted: bool,
}

impl Orders {
    pub(super) fn forget(&mut self) {
        self.states.clear();
    }
}

impl Serial {
    /// Records a doubt unless some order of the sessions that committed a change gives `tables`. It uses the database.
    pub(crate) async fn compare_with_whole_sessions(
        &mut self,
        harness: &mut Harness<'_>,
        run: &Finished,
        tables: &[Table],
    ) -> Result<(), Failure> {
        let (script, assumption) = (harness.script, Assumption::IndependentTransactions);
        // A session that failed has done a part of its work, and the report shows its error.
        let applies = script.format == Format::Sql
            && run.uncaught.is_empty()
            && !script.assumptions.contains(&assumption)
            && !self.whole_sessions.has_doubted;
        let Some(line) = run.second_unit.filter(|_| applies) else { return Ok(()) };
        while !self.has_order_of_sessions(harness, run, tables).await? {
            let expected = play(harness, &run.units, false).await?.unwrap_or_default();
            if self.has_probed || !self.probe(harness, &run.units, &expected).await? {
                let doubt = Place { line, column: 1 }.error(
                    "another session can run before this transaction, and the tables then end as in no order of whole \
                     sessions; add an @invariant that says whether that is right",
                );
                harness.model.doubt_unless(script, assumption, doubt);
                self.whole_sessions.has_doubted = true;
                break;
            }
        }
        Ok(())
    }

    async fn has_order_of_sessions(
        &mut self,
        harness: &mut Harness<'_>,
        run: &Finished,
        tables: &[Table],
    ) -> Result<bool, Failure> {
        let (state, mut order) = (self.state(tables), run.writers.clone());
        for _ in 0..SERIAL_ORDERS_MAX {
            if !self.whole_sessions.states.contains_key(&order) {
                run_sessions(harness, &order).await?;
                let after = self.state(&harness.tables(true).await?);
                self.whole_sessions.states.insert(order.clone(), after);
            }
            if self.whole_sessions.states.get(&order) == Some(&state) {
                return Ok(true);
            }
            if !next_permutation(&mut order) {
                break;
            }
        }
        Ok(false)
    }
}
