//! Declares the bodies, responses and limits of the calls on scripts.

use axum::http::Method;
use axum::routing::{delete, get, post};
use sql_check::limits::{RUNS_DEFAULT, SCRIPT_BYTES_MAX};

use super::databases::PROBE_AGE_MAX;
use super::runner::{ADMITTED_MAX, GUEST_TIME_MAX, GUESTS_RUNNING_MAX, RUNNING_MAX, TIME_MAX, WAIT_MAX};
use super::{ROWS_SENT_MAX, body, cancel, check, list_databases, list_examples, play, progress};
use crate::api::calls::{Call, Content, Limit, SuccessResponse};
use crate::api::rate_limit;

const CHECK_BODY: &str = r#"{"script":"-- @setup\ncreate table counter (n int);\ninsert into counter values (0);\n-- @session worker x2\nselect n from counter \\gset\nupdate counter set n = :n + 1;\n-- @invariant both increments count\nselect n = 2 from counter;"}"#;
const PLAY_BODY: &str = r#"{"script":"-- @setup\ncreate table counter (n int);\n-- @session worker x2\ninsert into counter values (1);","choices":[0,1]}"#;
const STATUS: &str = r#"{"running":true,"runs":120,"pending":37}"#;

/// The last one applies only to `play`.
const REFUSALS: [&str; 14] = [
    "bad-body",
    "bad-script",
    "sqlite-only",
    "script-timed-out",
    "engine-missing",
    "engine-unreachable",
    "not-json",
    "too-large",
    "broken-body",
    "flood",
    "queue-full",
    "stopping",
    "script-cancelled",
    "bad-choice",
];

const LIMITS: [Limit; 11] = [
    limit("bytes in the script", SCRIPT_BYTES_MAX as u64, "More is refused: bad-script."),
    limit("bytes in the body", body::BYTES_MAX as u64, "More is refused: too-large."),
    limit("scripts that run at once", RUNNING_MAX as u64, "Others wait."),
    limit(
        "scripts of guests that run at once",
        GUESTS_RUNNING_MAX as u64,
        "One place is left to the teacher.",
    ),
    limit(
        "scripts that run or wait",
        (ADMITTED_MAX + RUNNING_MAX) as u64,
        "Guests cannot take the last four. More are refused: queue-full.",
    ),
    limit("seconds of waiting", WAIT_MAX.as_secs(), "Then the script is refused: queue-full."),
    limit(
        "seconds of running",
        TIME_MAX.as_secs(),
        "Then a search reports what it has found. Without a result: script-timed-out.",
    ),
    limit("seconds of running for a guest", GUEST_TIME_MAX.as_secs(), "Then the same happens."),
    limit("interleavings in a search", RUNS_DEFAULT, "Then the search is incomplete."),
    limit(
        "rows of a result or a table",
        ROWS_SENT_MAX as u64,
        "row_count and truncated show that there are more.",
    ),
    limit(
        "scripts and runs started at once in a session",
        rate_limit::BURST as u64,
        "After that, one a second; more are refused: flood.",
    ),
];

/// `GET /scripts/examples`.
pub const EXAMPLES: Call = Call {
    id: "listScriptExamples",
    method: Method::GET,
    path: "/api/v1/scripts/examples",
    summary: "Example scripts: well-known races and their fixes",
    text: "Each of the `problems` has `name`, `title`, `description` and `examples`. An example has `name`, `title`, \
           `description`, `role` (bug, wrong-fix or fix), `database`, the `expected` verdict and its `text`. \
           `twins` has the same form, with the bug and the fix of scenes.",
    query: &[],
    body: None,
    answers: &[ok("The gallery.", None)],
    refusals: &[],
    limits: &[],
    handler: || get(list_examples),
};

/// `GET /scripts/databases`.
pub const DATABASES: Call = Call {
    id: "listScriptDatabases",
    method: Method::GET,
    path: "/api/v1/scripts/databases",
    summary: "The databases on which this caller can run scripts",
    text: "A database server is available if a scratch database and a login without privileges can be created on it. On a \
           shared server, guests can use SQLite only. A PostgreSQL that starts on first use has no version until then.",
    query: &[],
    body: None,
    answers: &[ok(
        "Each database with its version, or with the reason why it cannot be used.",
        Some(
            r#"{"databases":[{"name":"sqlite","title":"SQLite","available":true,"server":"SQLite 3.50.2","reason":null}]}"#,
        ),
    )],
    refusals: &[],
    limits: &[limit(
        "seconds since a database was tested",
        PROBE_AGE_MAX.as_secs(),
        "Then it is tested again.",
    )],
    handler: || get(list_databases),
};

/// `POST /scripts/check`.
pub const CHECK: Call = Call {
    id: "checkScript",
    method: Method::POST,
    path: "/api/v1/scripts/check",
    summary: "Search a SQL script's interleavings for one that breaks an invariant",
    text: "Runs the script in a scratch database, under a login without privileges, and responds when the search ends. \
           Nothing is stored. Disconnecting cancels the search. With an `id`, another request can read the progress or \
           cancel. A bad-script problem has the additional members `line` and `column`, both counted from 1.",
    query: &[],
    body: Some(json(Some("ScriptCheck"), Some(CHECK_BODY))),
    answers: &[ok(
        "The report of `interleave check --json`: `verdict` (holds, broken or undecided), `complete`, `runs`, \
         `broken_invariants`, `counterexample`, its `choices`, `ending` and `explanation`; `error_example` for an \
         uncaught error that no serial order has; `doubts` and `unfinished` for the reasons of an undecided verdict.",
        None,
    )],
    refusals: REFUSALS.split_at(REFUSALS.len() - 1).0,
    limits: &LIMITS,
    handler: || post(check),
};

/// `GET /scripts/checks/{id}`.
pub const PROGRESS: Call = Call {
    id: "getScriptProgress",
    method: Method::GET,
    path: "/api/v1/scripts/checks/{id}",
    summary: "The progress of a check",
    text: "`runs` counts the interleavings that ran, and `pending` the known branches that have not. `running` is false \
           before the check has arrived and after it has ended.",
    query: &[],
    body: None,
    answers: &[ok("The progress.", Some(STATUS))],
    refusals: &[],
    limits: &[],
    handler: || get(progress),
};

/// `DELETE /scripts/checks/{id}`.
pub const CANCEL: Call = Call {
    id: "cancelScriptCheck",
    method: Method::DELETE,
    path: "/api/v1/scripts/checks/{id}",
    summary: "Cancel a check",
    text: "The check's own request then responds with what the search has found. Knowing the id is enough to cancel.",
    query: &[],
    body: None,
    answers: &[ok(
        "The progress at that moment. If `running` is false, nothing was cancelled.",
        Some(STATUS),
    )],
    refusals: &[],
    limits: &[],
    handler: || delete(cancel),
};

/// `POST /scripts/play`.
pub const PLAY: Call = Call {
    id: "playScript",
    method: Method::POST,
    path: "/api/v1/scripts/play",
    summary: "Run a SQL script's steps in a given order",
    text: "Runs the setup and the given choices in a new scratch database, and stops there. To take one more step, send all \
           choices again with one of `next` added. Errors are those of a check.",
    query: &[],
    body: Some(json(Some("ScriptPlay"), Some(PLAY_BODY))),
    answers: &[ok(
        "The `sessions`, the `steps`, and the sessions that can move `next`. Until all have ended, also the committed \
         `rows` and each session's line in `next_lines`. Then the `ending`, the `verdict` on this one interleaving, the \
         `broken_invariants` and the `explanation`.",
        None,
    )],
    refusals: &REFUSALS,
    limits: &LIMITS,
    handler: || post(play),
};

pub(in crate::api) const fn json(schema: Option<&'static str>, example: Option<&'static str>) -> Content {
    Content { media: "application/json", schema, example }
}

pub(in crate::api) const fn ok(text: &'static str, example: Option<&'static str>) -> SuccessResponse {
    SuccessResponse { status: 200, text, headers: &[], content: Some(json(None, example)) }
}

pub(in crate::api) const fn limit(name: &'static str, max: u64, text: &'static str) -> Limit {
    Limit { name, max, text }
}
