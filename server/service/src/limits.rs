//! The limits of test files, of the proxy and of the search.

pub mod waits;

use std::time::Duration;

/// Sessions of one test, with their copies and the deliveries of messages.
pub const SESSIONS_MAX: usize = 12;
/// The `[[database]]`s, the `[[service]]`s and the `[[cdc]]`s of one test.
pub const DATABASES_MAX: usize = 8;
pub const SERVICES_MAX: usize = 8;
pub const CAPTURED_TABLES_MAX: usize = 8;
/// Processes of all services together.
pub const SERVICE_PROCESSES_MAX: usize = 24;
/// Calls between services that may be open at once while they form a cycle.
pub const CYCLIC_CALLS_MAX: usize = 12;
/// Versions of all subjects in the schema registry.
pub const SCHEMAS_MAX: usize = 1_000;
/// Steps of one run.
pub const STEPS_MAX: usize = 50_000;
/// Jobs of one worker in one run.
pub const JOBS_MAX: u32 = 40;
/// Pairs of messages that are offered to a consumer as its next batch. Ten messages have that many.
pub const BATCH_PAIRS_MAX: usize = 45;
/// The default of `horizon_seconds`. A day would end most retention periods.
pub const HORIZON_SECONDS: usize = 5 * 60 * 60;
pub const HORIZON_SECONDS_MAX: usize = 366 * 24 * 60 * 60;
/// How often one delivery is sent.
pub const ATTEMPTS_MAX: u32 = 8;
/// The size of one frame of PostgreSQL's protocol.
pub const FRAME_BYTES_MAX: usize = 256 * 1024 * 1024;
/// Bytes that wait in the proxy for one side of a connection before it stops reading, or holding, more.
pub const BACKLOG_BYTES_MAX: usize = 4 * 1024 * 1024;
/// Connections of all processes through the proxy.
pub const CONNECTIONS_MAX: usize = 500;
/// Prepared statements, and portals, of one connection that the proxy remembers.
pub const PREPARED_MAX: usize = 10_000;
/// Entries of each cache.
pub const CACHED_MAX: usize = 200_000;
/// Events that wait for the scheduler.
pub const EVENTS_MAX: usize = 256;
/// The size of a response, and of a call to `{{outside}}`.
pub const BODY_BYTES_MAX: usize = 4 * 1024 * 1024;
/// Calls to `{{outside}}` in one run, and steps of background work in its transcript.
pub const CALLS_MAX: usize = 1_000;
/// Parameters of a statement that a step keeps.
pub const PARAMETERS_KEPT: usize = 2_000;
/// Rows of a result that a transcript keeps.
pub const ROWS_KEPT: usize = 20;
/// Characters of a statement, a body or a value that a transcript keeps.
pub const TEXT_CHARACTERS_MAX: usize = 2_000;
/// The end of a process's output that is kept.
pub const OUTPUT_BYTES_MAX: usize = 16 * 1024;
/// The longest that `setup.command` or `setup.sql` may take.
pub const SETUP_TIMEOUT: Duration = Duration::from_secs(600);
/// Files that one test file extends, directly or not.
pub const BASES_MAX: usize = 8;
/// The compiled size of a capture's regular expression.
pub const REGEX_BYTES_MAX: usize = 8 * 1024 * 1024;
/// Cookies of one session.
pub const COOKIES_MAX: usize = 200;
/// Threads of one command whose two files in `/proc` stay open. Those of the others are opened for each sample.
pub const THREADS_KEPT_OPEN: usize = 32;
/// New process ids that are examined one by one. Beyond that, listing all processes is quicker.
pub const NEW_IDS_MAX: i32 = 2_000;
/// `.env*` files that are read.
pub const ENV_FILES_MAX: usize = 100;
/// The start of such a file that is read.
pub const ENV_FILE_BYTES_MAX: u64 = 1024 * 1024;
/// Variables of one such file.
pub const ENV_SETTINGS_MAX: usize = 5_000;
/// The size of a value in it.
pub const ENV_VALUE_BYTES_MAX: usize = 16 * 1024;
/// Changed rows that one transaction reports. After them it only names each table that it writes.
pub const TRANSACTION_CHANGES_MAX: usize = 1_000;
/// Characters of a changed row's cell. A longer one becomes its beginning and a hash.
pub const CELL_CHARACTERS_MAX: usize = 8_000;
/// The length of that beginning.
pub const CELL_CHARACTERS_KEPT: usize = 200;
/// Rows of one table that are listed as different from the saved state.
pub const DIFFERENCE_ROWS_MAX: usize = 20_000;
/// The size of such rows, for all tables.
pub const DIFFERENCE_BYTES_MAX: usize = 12 * 1024 * 1024;
/// The size of a table that a reset copies back. In a larger one it undoes the changes.
pub const COPIED_TABLE_BYTES_MAX: usize = 128 * 1024;
/// The same for the long values that PostgreSQL stores beside a table.
pub const COPIED_TOAST_BYTES_MAX: usize = 1024 * 1024;
/// The size of the log of row changes at which a reset frees its dead rows.
pub const LOG_BYTES_MAX: usize = 128 * 1024;
/// A setup that is faster than this runs again, because a dump would not be faster.
pub const CACHED_SETUP_MIN: Duration = Duration::from_millis(300);
/// The size of one dump in the setup's cache, and of all that one command holds in memory.
pub const DUMP_BYTES_MAX: usize = 256 * 1024 * 1024;
/// The size of the cache's folder. Beyond it, the dumps that were unused for the longest time are removed.
pub const CACHE_FOLDER_BYTES_MAX: u64 = 1024 * 1024 * 1024;
/// Files and folders that the patterns of `[setup] cache` may match.
pub const CACHE_KEY_FILES_MAX: usize = 100_000;
/// Files and folders of a project that are searched for one that the setup has written.
pub const PROJECT_FILES_MAX: usize = 1_000_000;
/// Tokens of a statement that is parsed. A longer one is taken to read every row of the tables that it names.
pub const PARSED_TOKENS_MAX: usize = 20_000;
/// Levels of parentheses and subqueries in a statement that is parsed.
pub const PARSED_NESTING_MAX: usize = 40;
/// Levels of operators in an expression that is analysed.
pub const EXPRESSION_DEPTH_MAX: usize = 200;
/// Join equalities that are followed from one column in search of its values.
pub const JOIN_STEPS_MAX: usize = 200;
/// Bytes of the statements whose analysis is cached.
pub const ANALYSED_BYTES_MAX: usize = 32 * 1024 * 1024;
/// Times whose class the comparison of final rows remembers.
pub const TIMES_KEPT_MAX: usize = 1_000_000;
/// The longest chain of references between new rows that the comparison follows.
pub const REFERENCE_DEPTH_MAX: usize = 64;
/// Rows of one table that are paired to show how they differ.
pub const PAIRED_ROWS_MAX: usize = 200;
/// Secrets that are taken from rows and bodies. Further ones are masked only by their shape, their name or their column.
pub const SECRETS_LEARNED_MAX: usize = 20_000;
/// The size of one command or reply of Redis.
pub const REDIS_VALUE_BYTES_MAX: usize = 64 * 1024 * 1024;
/// Levels of lists in it.
pub const REDIS_NESTING_MAX: usize = 64;
/// Commands, replies or messages that wait on one connection to Redis.
pub const REDIS_BACKLOG_MAX: usize = 100_000;
/// Keys in one database of Redis.
pub const REDIS_KEYS_MAX: usize = 20_000;
