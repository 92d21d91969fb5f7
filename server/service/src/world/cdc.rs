//! Stands in for Debezium's outbox event router: it publishes the rows of an outbox to Kafka as they are committed.
//!
//! A real connector lags behind. So does every consumer here, since the scheduler decides when it gets a message.

use script::Failure;

use super::StandIns;
use super::debezium::message;
use crate::database::Inserted;
use crate::file::{Cdc, failure_at};
use crate::step::StepBody;

/// Publishes a committed row of an outbox, and returns that step.
pub fn publish(cdc: &Cdc, row: &Inserted, brokers: &StandIns) -> Result<StepBody, Failure> {
    let published = brokers.change(|broker| broker.publish(message(cdc, row)));
    let mut step = published.map_err(|cause| failure_at(cdc.line, cause))?;
    step.title.insert_str(0, "CDC ");
    Ok(step.into())
}
