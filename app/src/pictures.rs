//! Draws runs for every feature: as a diagram, as a timeline, or step by step.

pub(crate) mod diagram;
pub(crate) mod load_labels;
pub(crate) mod outage_labels;
pub(crate) mod run_timeline;
pub(crate) mod sentence;
pub mod sql;
pub(crate) mod step_labels;
pub mod step_view;
pub mod system_flow;
pub mod timeline;
