//! Tests the dashboard's standing shop on real engines, and compares what it reports with its tables.

#[cfg(feature = "kafka")]
#[path = "system/brokers.rs"]
mod brokers;
#[path = "system/comparison.rs"]
mod comparison;
#[path = "system/copied_advice.rs"]
mod copied_advice;
#[path = "system/database_errors.rs"]
mod database_errors;
#[path = "system/flow.rs"]
mod flow;
#[path = "system/harness.rs"]
mod harness;
#[path = "system/load.rs"]
mod load;
#[path = "system/nats_outages.rs"]
mod nats_outages;
#[path = "system/operation.rs"]
mod operation;
#[path = "system/race.rs"]
mod race;
#[path = "system/random_faults.rs"]
mod random_faults;
#[path = "system/relay.rs"]
mod relay;
#[path = "system/repairs.rs"]
mod repairs;
#[path = "system/results.rs"]
mod results;
#[path = "system/scale_out.rs"]
mod scale_out;
#[path = "system/scenes.rs"]
mod scenes;
#[path = "system/sequences.rs"]
mod sequences;
#[path = "system/traces.rs"]
mod traces;
#[path = "system/triggers.rs"]
mod triggers;
#[path = "system/twins.rs"]
mod twins;
