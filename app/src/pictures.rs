//! Draws runs for every feature: as a timeline, or step by step.

pub(crate) mod run_timeline;
pub(crate) mod sentence;
pub mod share;
pub mod sql;
pub(crate) mod step_labels;
pub mod step_view;
pub mod system_flow;
pub mod timeline;
