//! Simulates Debezium's outbox event router, which publishes committed outbox rows to Kafka.
//!
//! Connector lag needs no simulation, because the scheduler already delays deliveries to consumers.

use sql_check::Failure;

use super::StandIns;
use super::debezium::message;
use crate::database::Inserted;
use crate::file::{Cdc, failure_at};
use crate::step::StepBody;

/// Publishes a committed outbox row to Kafka, and returns the publish as a step for the transcript.
pub(crate) fn publish(cdc: &Cdc, row: &Inserted, brokers: &StandIns) -> Result<StepBody, Failure> {
    let published = brokers.change(|broker| broker.publish(message(cdc, row)));
    let mut step = published.map_err(|cause| failure_at(cdc.line, cause))?;
    step.title.insert_str(0, "CDC ");
    Ok(step.into())
}
