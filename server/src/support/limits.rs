//! The limits that more than one layer needs. Every other limit is defined beside the code that enforces it.

use std::time::Duration;

/// The maximum number of open websockets. Each holds a task and a buffer.
pub(crate) const FEEDS_MAX: usize = 512;
/// The number of extra websockets reserved for the teacher: twice the number of runs in a comparison.
pub(crate) const TEACHERS_FEEDS_MAX: usize = 12;
/// The maximum number of requests that wait for a run to end. Each holds a connection, and most connections must stay
/// free for other requests.
pub const WAITING_MAX: usize = 64;
/// The maximum size of a spec, in bytes.
pub(crate) const SPEC_BYTES_MAX: usize = 4 * 1024 * 1024;
/// The time limit of a SQL script that arrives over HTTP.
pub(crate) const SCRIPT_TIME_MAX: Duration = Duration::from_secs(30);
