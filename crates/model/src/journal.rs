//! Defines what a run records and what the server sends to the browser.

pub mod canon;
pub mod choices;
pub mod event;
pub mod manual;
pub mod metrics;
pub mod source;
pub mod verdict;
pub mod wire;
