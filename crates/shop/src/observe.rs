//! Watches a shop: reads its journal into counters, traces and evidence, and audits its tables.

pub(crate) mod audit;
pub(crate) mod evidence;
pub(crate) mod flow;
pub(crate) mod listings;
pub(crate) mod meter;
pub(crate) mod observer;
pub(crate) mod reader;
pub(crate) mod results;
pub(crate) mod tally;
pub(crate) mod timings;
pub(crate) mod tracer;
