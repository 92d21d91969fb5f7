//! The results of checking a SQL script. The crate `script` produces them, and the playground reads them as JSON.
//!
//! It has no database driver, so that it compiles for the browser.

pub mod exercise;
pub mod text;

mod cause;
mod database;
mod explained;
mod report;
mod violation;

pub use cause::{Cause, CauseKind};
pub use database::Database;
pub use explained::{ErrorExample, Explanation, InvariantValue, Played, Unfinished};
pub use report::{
    DEADLOCK_INVARIANT, ERROR_INVARIANT, Ending, ErrorCount, Interleaving, InvariantResult, Progress, Report,
    SERIAL_INVARIANT, ScriptError, SerialOrders, Step, StepError, Table, Verdict, is_folded, is_serial,
};
pub use violation::{BrokenInvariant, Violation};
