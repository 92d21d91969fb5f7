//! Tests the dashboard's standing shop on real engines, and compares what it reports with its tables.

#[cfg(feature = "kafka")]
#[path = "shop/brokers.rs"]
mod brokers;
#[path = "shop/comparison.rs"]
mod comparison;
#[path = "shop/copied_advice.rs"]
mod copied_advice;
#[path = "shop/database_errors.rs"]
mod database_errors;
#[path = "shop/flow.rs"]
mod flow;
#[path = "shop/harness.rs"]
mod harness;
#[path = "shop/load.rs"]
mod load;
#[path = "shop/nats_outages.rs"]
mod nats_outages;
#[path = "shop/operation.rs"]
mod operation;
#[path = "shop/race.rs"]
mod race;
#[path = "shop/random_faults.rs"]
mod random_faults;
#[path = "shop/relay.rs"]
mod relay;
#[path = "shop/repairs.rs"]
mod repairs;
#[path = "shop/results.rs"]
mod results;
#[path = "shop/scale_out.rs"]
mod scale_out;
#[path = "shop/scenes.rs"]
mod scenes;
#[path = "shop/sequences.rs"]
mod sequences;
#[path = "shop/settings.rs"]
mod settings;
#[path = "shop/traces.rs"]
mod traces;
#[path = "shop/triggers.rs"]
mod triggers;
#[path = "shop/twins.rs"]
mod twins;
#[path = "shop/wrong_rows.rs"]
mod wrong_rows;
