//! Stands in for Debezium's outbox event router: it publishes the rows of an outbox to Kafka as they are committed.
//!
//! A real connector lags behind. So does every consumer here, since the scheduler decides when it gets a message.

use broker::Draft;
use script::Failure;

use super::World;
use super::debezium::message;
use crate::file::failure_at;
use crate::limits::CALLS_MAX;

impl World {
    /// The messages for the rows that were committed since the last call, each with the line of its `[[cdc]]`.
    pub async fn take_changes(&mut self) -> Result<Vec<(usize, Draft)>, Failure> {
        if self.file.cdc.is_empty() || self.router.last_committer.take().is_none() {
            return Ok(Vec::new());
        }
        let rows = self.database.take_inserted().await?;
        Ok(rows
            .iter()
            .map(|row| (self.file.cdc[row.cdc].line, message(&self.file.cdc[row.cdc], row)))
            .collect())
    }

    pub fn publish_change(&self, (line, message): (usize, Draft)) -> Result<broker::Step, Failure> {
        let mut step =
            self.change_broker(|broker| broker.publish(message)).map_err(|cause| failure_at(line, cause))?;
        step.title.insert_str(0, "CDC ");
        Ok(step)
    }

    /// Publishes what was committed outside the moves of a run.
    pub(super) async fn publish_unscheduled_changes(&mut self) -> Result<(), Failure> {
        let Some(process) = self.router.last_committer else { return Ok(()) };
        for message in self.take_changes().await? {
            let step = self.publish_change(message)?;
            if self.router.unscheduled.len() < CALLS_MAX && process < self.cast.setup_process() {
                self.router.unscheduled.push((process, step.into()));
            }
        }
        Ok(())
    }

    /// Publishes the rows that the tables have, and from then on each new one.
    pub(super) async fn start_cdc(&mut self) -> Result<(), Failure> {
        self.database.watch_inserts().await?;
        self.router.last_committer = Some(self.cast.setup_process());
        self.publish_unscheduled_changes().await
    }
}
