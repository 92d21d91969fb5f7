//! The job queues in PostgreSQL that we know by their tables, and how each frees the job of a worker that is gone.

use std::collections::BTreeSet;

use crate::step::rows::TableInfo;

/// SQL that releases one job of a dead worker. A queue library's own cleanup runs too rarely to wait for.
pub(crate) struct Reaper {
    table: &'static str,
    /// Columns that tell the library's table from another of the same name.
    columns: &'static [&'static str],
    /// The SET clause of the UPDATE that releases the job.
    pub frees: &'static str,
    /// The condition under which the row is held by a worker.
    pub is_held: &'static str,
}

const GRAPHILE_FUNCTIONS: [&str; 3] = ["add_job", "add_jobs", "remove_job"];
const GRAPHILE_FREES: &str = "locked_at = null, locked_by = null";
const GRAPHILE_IS_HELD: &str = "locked_at is not null";

const REAPERS: [Reaper; 4] = [
    Reaper {
        table: "_private_jobs",
        columns: &["locked_at", "locked_by", "task_id"],
        frees: GRAPHILE_FREES,
        is_held: GRAPHILE_IS_HELD,
    },
    Reaper {
        table: "_private_job_queues",
        columns: &["locked_at", "locked_by", "queue_name"],
        frees: GRAPHILE_FREES,
        is_held: GRAPHILE_IS_HELD,
    },
    // The empty name matches any table, because pg-boss gives each partition its own name.
    Reaper {
        table: "",
        columns: &["state", "retry_limit", "retry_count", "start_after", "started_on", "singleton_key"],
        // `start_after` stays: the poll needs `start_after < now()`, and a trial poll has the same `now()`.
        frees: "state = (array[state, 'retry', 'failed'])[case when retry_count < retry_limit then 2 else 3 end]",
        is_held: "state = 'active'",
    },
    Reaper {
        table: "procrastinate_jobs",
        columns: &["status", "attempts", "queueing_lock"],
        frees: "status = 'todo', attempts = attempts + 1",
        is_held: "status = 'doing'",
    },
];

/// Schemas in which every table belongs to a job queue library.
const SCHEMAS: [&str; 2] = ["graphile_worker", "pgboss"];
const TABLES: [&str; 3] = ["procrastinate_events", "procrastinate_workers", "procrastinate_periodic_defers"];

/// A table of each library whose runs are sampled: river, pgqueuer, DBOS, Quartz and ShedLock.
const SAMPLED_TABLES: [&str; 5] = ["river_job", "pgqueuer", "workflow_status", "qrtz_triggers", "shedlock"];

/// Housekeeping statements that queue libraries send on timers, each recognised by the words and literals
/// that it contains. None of them claims or finishes a job.
const MAINTENANCE: [&[&str]; 9] = [
    &["_private_jobs", "_private_job_queues", "locked_at", "'4 hours'"],
    &["version", "cron_on", "'1 week'"],
    &["version", "maintained_on", "'1 week'"],
    &["version", "monitored_on", "'1 week'"],
    &["pgboss", "schedule", "select"],
    &["pg_advisory_xact_lock", "'.pgboss.pgboss'"],
    &["started_on", "'__pgboss__send-it'"],
    &["procrastinate_update_heartbeat_v1"],
    &["procrastinate_jobs", "abort_requested", "'doing'", "true", "select", "queue_name"],
];

/// Whether a statement is a queue library's housekeeping. `words` has the statement's identifiers and
/// keywords, and its string literals and parameters in quotes.
pub(crate) fn is_maintenance(words: &BTreeSet<String>) -> bool {
    MAINTENANCE.iter().any(|known| known.iter().all(|word| words.contains(*word)))
}

/// Whether an SQL function belongs to a known queue library, and is therefore trusted not to race. `body`
/// yields the identifiers in its source.
pub(crate) fn is_library_function<'a>(name: &str, mut body: impl Iterator<Item = &'a str>) -> bool {
    let is_of_graphile = GRAPHILE_FUNCTIONS.contains(&name) && body.any(|name| name == "graphile_worker");
    is_of_graphile || name.starts_with("procrastinate_")
}

/// The column in which a library's workers show that they are alive.
pub(crate) fn heartbeat_of(table: &TableInfo) -> Option<&'static str> {
    (schema_and_name(table).1 == "procrastinate_workers").then_some("last_heartbeat")
}

pub(crate) fn reaper_of(table: &TableInfo) -> Option<&'static Reaper> {
    let has_column = |name: &&str| table.columns.iter().any(|column| column.name == *name);
    let has_name = |reaper: &Reaper| reaper.table.is_empty() || reaper.table == schema_and_name(table).1;
    REAPERS.iter().find(|reaper| has_name(reaper) && reaper.columns.iter().all(has_column))
}

/// Whether this table's queue library requeues a dead worker's jobs only if the user configures that.
pub(crate) fn has_optional_reaper(table: &TableInfo) -> bool {
    reaper_of(table).is_some_and(|reaper| reaper.table == "procrastinate_jobs")
}

pub(crate) fn is_library_table(table: &TableInfo) -> bool {
    let (schema, name) = schema_and_name(table);
    SCHEMAS.contains(&schema) || TABLES.contains(&name) || reaper_of(table).is_some()
}

/// Whether the table belongs to a library with timers that the search does not know.
pub(crate) fn is_of_sampled_library(table: &TableInfo) -> bool {
    SAMPLED_TABLES.contains(&schema_and_name(table).1)
}

fn schema_and_name(table: &TableInfo) -> (&str, &str) {
    table.sql.split_once('.').unwrap_or(("", &table.sql))
}
