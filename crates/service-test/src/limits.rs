//! The limits of test files, of the proxy and of the search.

pub(crate) mod waits;

use std::time::Duration;

/// The maximum number of session copies, HTTP message deliveries and worker copies in a test, combined.
pub(crate) const SESSIONS_MAX: usize = 12;
/// The maximum number of `[[database]]` tables in a test file.
pub(crate) const DATABASES_MAX: usize = 8;
pub(crate) const SERVICES_MAX: usize = 8;
pub(crate) const CAPTURED_TABLES_MAX: usize = 8;
/// The maximum number of processes across all services.
pub(crate) const SERVICE_PROCESSES_MAX: usize = 24;
/// How many calls one request or job may have open before services calling in a cycle fail the test.
pub(crate) const CYCLIC_CALLS_MAX: usize = 12;
/// The maximum number of schema versions in the schema registry, across all subjects.
pub(crate) const SCHEMAS_MAX: usize = 1_000;
/// The maximum number of steps in one run.
pub(crate) const STEPS_MAX: usize = 50_000;
/// The maximum number of jobs that one worker may start in one run.
pub(crate) const JOBS_MAX: u32 = 40;
/// How often in a row a job without effect is tried, to see whether its worker gives up. Below `JOBS_MAX`.
pub(crate) const TRIES_MAX: u32 = 32;
/// The most lengths that a pause may have at one point of a run, one for each deadline of a poll.
pub(crate) const PAUSES_MAX: usize = 4;
/// In a run that exceeds `JOBS_MAX`, a message with more deliveries than this is taken for the reason.
pub(crate) const REDELIVERIES_MAX: usize = 10;
/// The maximum number of message pairs tried as a consumer's next batch. Ten messages form 45 pairs.
pub(crate) const BATCH_PAIRS_MAX: usize = 45;
/// The default limit on simulated time per run. A full day would exceed most retention periods.
pub(crate) const HORIZON_SECONDS: usize = 5 * 60 * 60;
pub(crate) const HORIZON_SECONDS_MAX: usize = 366 * 24 * 60 * 60;
/// The maximum number of attempts to deliver an HTTP message that the service rejects.
pub(crate) const ATTEMPTS_MAX: u32 = 8;
/// The maximum size of one PostgreSQL protocol message.
pub(crate) const FRAME_BYTES_MAX: usize = 256 * 1024 * 1024;
/// The maximum bytes that the proxy buffers per side of a connection before it stops reading or holding.
pub(crate) const BACKLOG_BYTES_MAX: usize = 4 * 1024 * 1024;
/// The maximum number of connections, counted separately for each proxy and for redirected connections.
pub(crate) const CONNECTIONS_MAX: usize = 500;
/// The maximum number of prepared statements, and of portals, that the proxy tracks per connection.
pub(crate) const PREPARED_MAX: usize = 10_000;
/// The maximum number of entries in each in-memory cache.
pub(crate) const CACHED_MAX: usize = 200_000;
/// The capacity of the scheduler's event queue.
pub(crate) const EVENTS_MAX: usize = 256;
/// The maximum size of an HTTP body that the tester reads, and of a file in a multipart request.
pub(crate) const BODY_BYTES_MAX: usize = 4 * 1024 * 1024;
/// The maximum number of `{{outside}}` calls, and of background steps, recorded per run.
pub(crate) const CALLS_MAX: usize = 1_000;
/// The maximum number of bind parameters recorded per statement.
pub(crate) const PARAMETERS_KEPT: usize = 2_000;
/// The maximum number of result rows recorded per statement.
pub(crate) const ROWS_KEPT: usize = 20;
/// The length to which a transcript truncates a statement, a body or a value.
pub(crate) const TEXT_CHARACTERS_MAX: usize = 2_000;
/// How many trailing bytes of a process's output are kept.
pub(crate) const OUTPUT_BYTES_MAX: usize = 16 * 1024;
/// The longest that `setup.command` or `setup.sql` may take.
pub(crate) const SETUP_TIMEOUT: Duration = Duration::from_secs(600);
/// The maximum length of a test file's `extends` chain.
pub(crate) const BASES_MAX: usize = 8;
/// The maximum compiled size of a capture's regular expression.
pub(crate) const REGEX_BYTES_MAX: usize = 8 * 1024 * 1024;
/// The maximum number of cookies stored per session.
pub(crate) const COOKIES_MAX: usize = 200;
/// How many threads per command keep their `/proc` files open. The others reopen them for each sample.
pub(crate) const THREADS_KEPT_OPEN: usize = 32;
/// The maximum number of new PIDs to inspect one by one. Beyond that, listing all processes is faster.
pub(crate) const NEW_IDS_MAX: i32 = 2_000;
/// The maximum number of `.env*` files to read.
pub(crate) const ENV_FILES_MAX: usize = 100;
/// How many bytes are read from the start of each `.env*` file.
pub(crate) const ENV_FILE_BYTES_MAX: u64 = 1024 * 1024;
/// The maximum number of variables read from one `.env*` file.
pub(crate) const ENV_SETTINGS_MAX: usize = 5_000;
/// The maximum number of row changes reported per transaction. Beyond that, only their tables are reported.
pub(crate) const TRANSACTION_CHANGES_MAX: usize = 1_000;
/// The maximum length of a captured column value. A longer value is replaced by a prefix and a hash.
pub(crate) const CELL_CHARACTERS_MAX: usize = 8_000;
/// The length of the prefix kept from a value that exceeds [`CELL_CHARACTERS_MAX`].
pub(crate) const CELL_CHARACTERS_KEPT: usize = 200;
/// The maximum number of rows per table in a diff against the database state saved after setup.
pub(crate) const DIFFERENCE_ROWS_MAX: usize = 20_000;
/// The maximum size of a diff against the database state saved after setup, across all tables.
pub(crate) const DIFFERENCE_BYTES_MAX: usize = 12 * 1024 * 1024;
/// The largest table that a reset restores from a copy. In larger tables, each change is undone instead.
pub(crate) const COPIED_TABLE_BYTES_MAX: usize = 128 * 1024;
/// The maximum TOAST (out-of-line value) size of a table that a reset restores from a copy.
pub(crate) const COPIED_TOAST_BYTES_MAX: usize = 1024 * 1024;
/// The size of the log of row changes at which a reset frees its dead rows.
pub(crate) const LOG_BYTES_MAX: usize = 128 * 1024;
/// Setups faster than this are not cached, because restoring a dump would save no time.
pub(crate) const CACHED_SETUP_MIN: Duration = Duration::from_millis(300);
/// The maximum size of one cached setup dump, of all such dumps in memory, and of a Redis snapshot.
pub(crate) const DUMP_BYTES_MAX: usize = 256 * 1024 * 1024;
/// The maximum size of the setup cache on disk. Least recently used dumps are evicted beyond it.
pub(crate) const CACHE_FOLDER_BYTES_MAX: u64 = 1024 * 1024 * 1024;
/// The maximum number of paths that the `[setup] cache` patterns may match.
pub(crate) const CACHE_KEY_FILES_MAX: usize = 100_000;
/// The maximum number of project paths scanned to detect files that the setup wrote.
pub(crate) const PROJECT_FILES_MAX: usize = 1_000_000;
/// The largest SQLite file of the project that is copied aside before a test.
pub(crate) const SQLITE_FILE_BYTES_MAX: u64 = 64 * 1024 * 1024;
/// The maximum number of SQLite files that are copied aside.
pub(crate) const SQLITE_FILES_MAX: usize = 100;
/// The maximum number of a project's paths that are searched for SQLite files.
pub(crate) const SQLITE_SEARCH_PATHS_MAX: usize = 100_000;
/// The longest statement to parse, in tokens. A longer one is assumed to read every row of its tables.
pub(crate) const PARSED_TOKENS_MAX: usize = 20_000;
/// The maximum nesting depth of parentheses and subqueries when parsing SQL.
pub(crate) const PARSED_NESTING_MAX: usize = 40;
/// The maximum depth of a SQL expression tree that is analysed.
pub(crate) const EXPRESSION_DEPTH_MAX: usize = 200;
/// The maximum number of join equalities followed to infer a column's possible values.
pub(crate) const JOIN_STEPS_MAX: usize = 200;
/// The maximum total size of the statements whose analysis is cached.
pub(crate) const ANALYSED_BYTES_MAX: usize = 32 * 1024 * 1024;
/// The maximum number of timestamps remembered for matching final rows across runs.
pub(crate) const TIMES_KEPT_MAX: usize = 1_000_000;
/// The longest chain of references between new rows that is followed when comparing two runs.
pub(crate) const REFERENCE_DEPTH_MAX: usize = 64;
/// The maximum number of rows per table that are matched between two runs to show a diff.
pub(crate) const PAIRED_ROWS_MAX: usize = 200;
/// The maximum number of secrets learned from rows and bodies. Others are masked by format or name only.
pub(crate) const SECRETS_LEARNED_MAX: usize = 20_000;
/// The maximum size of one Redis command or reply.
pub(crate) const REDIS_VALUE_BYTES_MAX: usize = 64 * 1024 * 1024;
/// The maximum nesting depth of arrays in a Redis command or reply.
pub(crate) const REDIS_NESTING_MAX: usize = 64;
/// The maximum number of commands, replies or messages queued on one Redis connection.
pub(crate) const REDIS_BACKLOG_MAX: usize = 100_000;
/// The maximum number of keys in one Redis database.
pub(crate) const REDIS_KEYS_MAX: usize = 20_000;
