//! Declares the bodies, responses and limits of the calls on exercises.

use axum::http::Method;
use axum::routing::{get, post};
use serde_json::{Value, json};

use super::queue::{ADMITTED_MAX, GUEST_ADMITTED_MAX, RUNNING_MAX, WAIT_MAX};
use super::{EXERCISES, TIME_MAX, attempt, list, play, queue_place, show};
use crate::api::calls::{Call, Limit};
use crate::api::scripts::calls::{json as json_body, limit, ok};
use crate::exercises::{BOUNDED_RUNS_MAX, SQL_BYTES_MAX};

const ATTEMPT_BODY: &str = r#"{"sql":"update account set balance = balance + :amount where id = :account;"}"#;

/// The last one applies only to `play`.
const REFUSALS: [&str; 14] = [
    "no-such-path",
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
    "bad-choice",
];

/// The first two apply only to an attempt.
const LIMITS: [Limit; 7] = [
    limit("bytes of SQL", SQL_BYTES_MAX as u64, "More is refused: bad-script."),
    limit(
        "runs on one starting state of a built-in exercise",
        BOUNDED_RUNS_MAX,
        "Then an attempt is undecided.",
    ),
    limit(
        "attempts of guests that run at once",
        RUNNING_MAX as u64,
        "Each guest runs one at a time. Their steps, and the teacher, have as many places again.",
    ),
    limit("requests that run or wait", ADMITTED_MAX as u64, "More are refused: queue-full."),
    limit(
        "requests of one guest that run or wait",
        GUEST_ADMITTED_MAX as u64,
        "More are refused: queue-full.",
    ),
    limit("seconds of waiting", WAIT_MAX.as_secs(), "Then the request is refused: queue-full."),
    limit("seconds of running", TIME_MAX.as_secs(), "Then there is no result: script-timed-out."),
];

/// `GET /exercises`.
pub(crate) const LIST: Call = Call {
    id: "listExercises",
    method: Method::GET,
    path: EXERCISES,
    summary: "The exercises: broken SQL handlers to fix",
    text: "Each of the `exercises` has `name`, `title`, `summary`, `task`, `database` and `starter`, the SQL to edit. The \
           fixed parts are `setup`, `after`, `invariants`, `retries` and the first starting `state`, of `states` in all. \
           It also has `hints` and the name of a `recipe`.",
    query: &[],
    body: None,
    answers: &[ok("The exercises, in teaching order.", None)],
    refusals: &[],
    limits: &[],
    handler: || get(list),
};

/// `GET /exercises/{name}`.
pub(crate) const SHOW: Call = Call {
    id: "getExercise",
    method: Method::GET,
    path: "/api/v1/exercises/{name}",
    summary: "One exercise",
    text: "The fields are those of the list.",
    query: &[],
    body: None,
    answers: &[ok("The exercise.", None)],
    refusals: &["no-such-path"],
    limits: &[],
    handler: || get(show),
};

/// `POST /exercises/{name}/play`.
pub(crate) const PLAY: Call = Call {
    id: "playExercise",
    method: Method::POST,
    path: "/api/v1/exercises/{name}/play",
    summary: "Run an exercise's broken handler in a given order",
    text: "Runs the given choices on the first starting state, and stops there. To take one more step, send all choices \
           again with one of `next` added.",
    query: &[],
    body: Some(json_body(Some("ExercisePlay"), Some(r#"{"choices":[0,1]}"#))),
    answers: &[ok(
        "The response of POST /api/v1/scripts/play. A step's `line` is that of the starter.",
        None,
    )],
    refusals: &REFUSALS,
    limits: LIMITS.split_at(2).1,
    handler: || post(play),
};

/// `POST /exercises/{name}/attempts`.
pub(crate) const ATTEMPT: Call = Call {
    id: "attemptExercise",
    method: Method::POST,
    path: "/api/v1/exercises/{name}/attempts",
    summary: "Grade a fix",
    text: "Checks the handler on each starting state, within a bound of runs and preemptions. An answer that equals a \
           recent one gets that grade. SQL that does not run, contains a directive \
           or reaches beyond the exercise's tables is a bad-script problem with `line` and `column`. On a shared server \
           the teacher can see a guest's latest attempt.",
    query: &[],
    body: Some(json_body(Some("ExerciseAttempt"), Some(ATTEMPT_BODY))),
    answers: &[ok(
        "`solved` is true only if the check holds on every state. `report` is that of POST /api/v1/scripts/check for one \
         `state`: a broken one, or else an undecided one, or else the first. Its lines are the handler's, and 0 for fixed \
         SQL. `interleavings` counts those of all states, and `runs_max` is the limit for one. Once solved, there are \
         `answers` and a `caveat`, and `preemptions_covered` if interleavings with more were left out. On SQLite, \
         `needs_postgres` marks an attempt that only PostgreSQL could grade, `may_need_sqlite` one that may rely on the \
         single writer, and `has_late_begin` one whose BEGIN ran after its first reads.",
        None,
    )],
    refusals: REFUSALS.split_at(REFUSALS.len() - 1).0,
    limits: &LIMITS,
    handler: || post(attempt),
};

/// `GET /exercises/{name}/queue`.
pub(in crate::api) const QUEUE: Call = Call {
    id: "getExerciseQueue",
    method: Method::GET,
    path: "/api/v1/exercises/{name}/queue",
    summary: "Your attempt's place in the queue",
    text: "Ask while an attempt waits for its response, with the same cookies. All exercises share one queue.",
    query: &[],
    body: None,
    answers: &[ok(
        "`place` is 1 for the next attempt, and null for one that does not wait. `running` is true while it is graded.",
        Some(r#"{"running":false,"place":3}"#),
    )],
    refusals: &["no-such-path"],
    limits: &[],
    handler: || get(queue_place),
};

/// The JSON Schemas of the two bodies, by name.
pub(in crate::api) fn schemas() -> [(String, Value); 2] {
    let attempt = json!({
        "type": "object",
        "required": ["sql"],
        "additionalProperties": false,
        "properties": { "sql": { "type": "string", "description": "The handler that replaces the starter." } },
    });
    let choices = json!({
        "type": "array",
        "items": { "type": "integer", "minimum": 0 },
        "description": "The session of each step, as an index into the response's sessions.",
    });
    let play =
        json!({ "type": "object", "additionalProperties": false, "properties": { "choices": choices } });
    [("ExerciseAttempt".into(), attempt), ("ExercisePlay".into(), play)]
}
