//! Draws runs for every feature: as a diagram, as a timeline, or step by step.

pub mod diagram;
pub mod load_labels;
pub mod outage_labels;
pub mod run_timeline;
pub mod sentence;
pub mod sql;
pub mod step_labels;
pub mod step_view;
pub mod system_flow;
pub mod timeline;
