//! Tests the dashboard's standing shop on real engines, and compares what it reports with its tables.

#[path = "system/harness.rs"]
mod harness;
#[path = "system/operation.rs"]
mod operation;
#[path = "system/triggers.rs"]
mod triggers;
