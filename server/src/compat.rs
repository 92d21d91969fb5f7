//! Keeps the released names and types that newer ones have replaced.
//!
//! Each has a hidden re-export at its old path. No other code of ours uses them.

pub mod cli;
pub mod names;

/// The rate limiter, under the names that it had in an earlier release.
pub mod flood {
    pub use crate::api::rate_limit::{BURST, OPEN_MAX, REFILL, RateLimiter as Flood, RunSlot as Place};
}

/// The released module of `ScriptProblem`.
pub mod script_problem {
    pub use crate::http::problem::ScriptProblem;
}
