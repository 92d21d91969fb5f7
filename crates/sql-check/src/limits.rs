//! The limits of scripts and of their searches.

use std::time::Duration;

/// The size of a script.
pub const SCRIPT_BYTES_MAX: usize = 256 * 1024;
/// The size of a script on the command line, with the files that it includes.
pub const FILE_BYTES_MAX: usize = 8 * 1024 * 1024;
/// Connections of one script, copies included.
pub const SESSIONS_MAX: usize = 8;
/// Statements of one session.
pub const STEPS_MAX: usize = 100;
/// The largest `retry N`.
pub const RETRIES_MAX: u32 = 20;
/// Tokens in the expression of one `\if`.
pub(crate) const EXPRESSION_TOKENS_MAX: usize = 200;
/// `\if`, `\elif`, `\else` and `\retry` in one session.
pub const BRANCHES_MAX: usize = 1_000;
/// The values that the `\set`s and `\if`s of one attempt read and calculate, together. The same for a script's constants,
/// with their copies in the setup and the invariants.
pub(crate) const CALCULATED_BYTES_MAX: usize = 8 * 1024 * 1024;
/// The prefix of a `\gset`.
pub(crate) const PREFIX_BYTES_MAX: usize = 128;
/// The memory of SQLite in the whole process, once it has run an untrusted script.
pub(crate) const SQLITE_HEAP_BYTES_MAX: usize = 512 * 1024 * 1024;
/// Rows of one result, and rows of a final table in a report.
pub const ROWS_MAX: usize = 1_000;
/// The tables that are shown beside the steps of a run.
pub(crate) const GLANCE_TABLES_MAX: usize = 12;
/// The rows of such a table.
pub(crate) const GLANCE_ROWS_MAX: usize = 20;
/// The characters of a value in it.
pub(crate) const GLANCE_CHARACTERS_MAX: usize = 200;
/// The size of one result, and of one statement with its variables filled in.
pub(crate) const RESULT_BYTES_MAX: usize = 1024 * 1024;
/// Rows of a table that is compared with the serial orders.
pub const TABLE_ROWS_MAX: usize = 100_000;
/// The size of all final tables together.
pub(crate) const TABLES_BYTES_MAX: usize = 16 * 1024 * 1024;
/// The size of a SQLite scratch database.
pub(crate) const SQLITE_BYTES_MAX: usize = 64 * 1024 * 1024;
/// The size of a PostgreSQL scratch database of a [`crate::Pool`]. An empty one has about 8 MiB.
pub(crate) const POOLED_BYTES_MAX: u64 = 64 * 1024 * 1024;
/// Serial orders that one final state is compared with.
pub const SERIAL_ORDERS_MAX: usize = 720;
/// The default of [`super::Options::statement_timeout`].
pub(crate) const STATEMENT_TIMEOUT: Duration = Duration::from_secs(5);
/// The default of [`super::Options::max_runs`].
pub const RUNS_DEFAULT: u64 = 10_000;
/// Runs without the scheduler that a check adds by itself where a statement hides several steps.
pub(crate) const STRESS_RUNS_DEFAULT: u64 = 200;
/// None of them starts after this time.
pub(crate) const STRESS_TIME_DEFAULT: Duration = Duration::from_secs(2);
/// The size of a journal that is read.
pub const JOURNAL_BYTES_MAX: usize = 256 * 1024 * 1024;
