//! Simulates a change data capture connector, which publishes outbox rows as soon as they commit.
//!
//! Each publish is recorded as a step of the committing actor. The scheduler decides when it is delivered.

use std::collections::BTreeMap;

use sql_check::Failure;

use super::RunState;
use super::record::Record;
use crate::database::Inserted;
use crate::report::doubt::Reason;
use crate::step::ids::{ActorId, ChannelId, LineNumber, StepId};
use crate::step::{Fault, Step, StepBody};
use crate::transport::Effect;
use crate::world::cdc::publish;

#[derive(Default)]
pub(super) struct Connector {
    will_crash: bool,
    /// Maps each publish step to the test file line of its `[[cdc]]`.
    lines: BTreeMap<StepId, LineNumber>,
    repeated: usize,
}

impl Connector {
    /// Makes the connector crash after its next messages, and publish them again.
    pub(crate) fn plan_crash(&mut self) {
        self.will_crash = true;
    }

    /// The number of messages published twice because of the connector's crash.
    pub(super) fn repeated(&self) -> usize {
        self.repeated
    }

    /// Publishes the outbox rows that the actor has just committed.
    pub(super) async fn publish(&mut self, state: &mut RunState<'_>, actor: ActorId) -> Result<(), Failure> {
        let rows = state.testbed.take_outbox_rows().await?;
        self.add_steps(state, actor, &rows)?;
        if !rows.is_empty() && std::mem::take(&mut self.will_crash) {
            state.add_step(actor, Fault::CdcCrash);
            self.repeated = rows.len();
            self.add_steps(state, actor, &rows)?;
        }
        Ok(())
    }

    fn add_steps(&mut self, state: &mut RunState, actor: ActorId, rows: &[Inserted]) -> Result<(), Failure> {
        for row in rows {
            let step = publish(&state.testbed.file.cdc[row.cdc], row, &state.testbed.brokers)?;
            self.lines.insert(state.add_step(actor, step), state.testbed.file.cdc[row.cdc].line);
        }
        Ok(())
    }

    /// Marks the run inconclusive if the connector shares a partition with another publisher. Connector lag
    /// could then reorder messages, which late delivery does not simulate.
    pub(crate) fn doubt_shared_partitions(&self, record: &mut Record) {
        for (index, line) in &self.lines {
            let publish_at =
                |index: StepId| record.steps().get(index).filter(|step| step.body.is_outgoing())?.broker();
            let Some(own) = publish_at(*index) else { continue };
            let others = record.steps().keys().filter(|other| self.lines.get(other) != Some(line));
            if others.filter_map(publish_at).any(|other| other.places == own.places) {
                record.add_doubts([Reason::CdcLagNotTried { topic: own.subject.clone() }.at(*line)]);
            }
        }
    }
}

/// Whether a held operation commits inserts into a table that change data capture publishes.
pub(crate) fn commits_changes(state: &RunState, channel: ChannelId) -> bool {
    let is_commit = state.router().operation(channel).is_some_and(|held| held.effect == Effect::Durable);
    let cdc = &state.testbed.file.cdc;
    let held = state.router().step(channel).filter(|_| is_commit && !cdc.is_empty());
    let Some(StepBody::Statement(commit)) = held else {
        return false;
    };
    let earlier = state.record.steps().iter().filter_map(Step::statement);
    let own = earlier.filter(|statement| statement.transaction == commit.transaction);
    let mut inserts = own.flat_map(|statement| &statement.changes).filter(|change| change.old.is_none());
    inserts.any(|change| cdc.iter().any(|cdc| cdc.may_name(&change.table)))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::run::fixture::*;
    use crate::step::ids::CdcId;

    #[test]
    fn a_partition_that_another_publisher_shares_is_a_doubt() {
        with_run("[[cdc]]\ntable = 'job'\ntopic = 'jobs'", job_queue(0), async |run| {
            let rows = [Inserted {
                cdc: CdcId::FIRST,
                cells: BTreeMap::new(),
                is_binary: false,
                key_type: "string",
            }];
            let mut connector = Connector::default();
            connector.add_steps(&mut run.state, ANN, &rows).unwrap();
            connector.add_steps(&mut run.state, BOB, &rows).unwrap();
            connector.doubt_shared_partitions(&mut run.state.record);
            assert!(run.record().doubts().is_empty());

            run.state.add_step(BOB, run.record().steps()[StepId::FIRST].body.clone());
            connector.doubt_shared_partitions(&mut run.state.record);
            assert!(matches!(run.record().doubts()[0].reason, Reason::CdcLagNotTried { .. }));
        });
    }
}
