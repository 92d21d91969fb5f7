//! Declares the parameters, responses and limits of the calls on runs.

use axum::http::Method;
use axum::routing::{delete, get, post, put};

use super::super::{examples, rate_limit, spec};
use super::{PAGE_DEFAULT, PAGE_MAX, WAIT_S_MAX, cancel, create, forget, list, pin, show, unpin};
use crate::api::calls::{Call, Content, Limit, Parameter, ParameterType, SuccessResponse};
use crate::support::limits::WAITING_MAX;

const RUN: Content = json("RunSummary", Some(examples::RUN));
const TOKEN: (&str, &str) =
    ("interleave-run-token", "The run's token, for programs; browsers get it as a cookie.");
const LOCATION: (&str, &str) = ("Location", "The URL of the run.");

/// `POST /runs`.
pub(crate) const CREATE: Call = Call {
    id: "createRun",
    method: Method::POST,
    path: "/api/v1/runs",
    summary: "Start a run",
    text: "Omitted fields take their defaults, so an empty object is a valid spec. All validation errors \
           are reported together. The response carries the run's token, which only a shared server \
           requires.",
    query: &[],
    body: Some(json("SpecDraft", Some(examples::SPEC))),
    answers: &[
        SuccessResponse {
            status: 201,
            text: "The run has started.",
            headers: &[LOCATION, TOKEN],
            content: Some(RUN),
        },
        SuccessResponse {
            status: 202,
            text: "The run is queued; `position` is its place in the queue.",
            headers: &[LOCATION, TOKEN],
            content: Some(json("RunSummary", None)),
        },
    ],
    refusals: &[
        "bad-query",
        "bad-spec",
        "engine-missing",
        "engine-unreachable",
        "no-room",
        "not-json",
        "too-large",
        "broken-body",
        "flood",
        "queue-full",
    ],
    limits: &[
        Limit {
            name: "bytes in the body",
            max: spec::BYTES_MAX as u64,
            text: "This fits the longest recorded schedule. A larger body is rejected with too-large.",
        },
        Limit {
            name: "runs in one burst per session",
            max: rate_limit::BURST as u64,
            text: "Further runs are rejected with flood. The allowance refills by one per second.",
        },
        Limit {
            name: "running or queued runs per session",
            max: rate_limit::OPEN_MAX as u64,
            text: "Further runs are rejected with queue-full. The server also has a larger, overall limit.",
        },
    ],
    handler: || post(create),
};

/// `GET /runs`.
pub(crate) const LIST: Call = Call {
    id: "listRuns",
    method: Method::GET,
    path: "/api/v1/runs",
    summary: "List runs, newest first",
    text: "Pass `next` as `before` to get the next page; it is null on the last page. A page with very long \
           specs can have fewer runs than `limit` and still have a `next`.",
    query: &[
        Parameter {
            name: "before",
            text: "The ID of the last run on the previous page.",
            takes: ParameterType::Text("01997d3e-8f00-7000-8000-000000000001"),
        },
        Parameter {
            name: "limit",
            text: "The maximum number of runs to return.",
            takes: ParameterType::Number { min: 1, max: PAGE_MAX, default: PAGE_DEFAULT },
        },
    ],
    body: None,
    answers: &[ok("A page.", json("RunsPage", None))],
    refusals: &["bad-query"],
    limits: &[Limit {
        name: "runs in a page",
        max: PAGE_MAX,
        text: "A larger `limit` is rejected with bad-query.",
    }],
    handler: || get(list),
};

/// `GET /runs/{id}`.
pub(crate) const SHOW: Call = Call {
    id: "getRun",
    method: Method::GET,
    path: "/api/v1/runs/{id}",
    summary: "Get a run",
    text: "Returns the run's state and spec, and its verdict and metrics once it has finished.",
    query: &[Parameter {
        name: "wait",
        text: "Wait up to this many seconds for the run to finish, then return its current state. The \
               server responds immediately if too many requests are waiting or if it is stopping.",
        takes: ParameterType::Number { min: 0, max: WAIT_S_MAX, default: 0 },
    }],
    body: None,
    answers: &[ok("The run.", RUN)],
    refusals: &["no-such-run", "bad-query"],
    limits: &[Limit {
        name: "waiting requests",
        max: WAITING_MAX as u64,
        text: "Further requests get the current state immediately, and can poll again.",
    }],
    handler: || get(show),
};

/// `POST /runs/{id}/cancel`.
pub(crate) const CANCEL: Call = Call {
    id: "cancelRun",
    method: Method::POST,
    path: "/api/v1/runs/{id}/cancel",
    summary: "Cancel a running or queued run",
    text: "The journal is kept and records the interruption.",
    query: &[],
    body: None,
    answers: &[ok("The run after the cancellation was accepted.", json("RunSummary", None))],
    refusals: &["no-such-run", "already-over", "not-yours"],
    limits: &[],
    handler: || post(cancel),
};

/// `DELETE /runs/{id}`.
pub(crate) const FORGET: Call = Call {
    id: "forgetRun",
    method: Method::DELETE,
    path: "/api/v1/runs/{id}",
    summary: "Delete a finished run and its journal",
    text: "",
    query: &[],
    body: None,
    answers: &[SuccessResponse { status: 204, text: "The run was deleted.", headers: &[], content: None }],
    refusals: &["no-such-run", "still-running", "not-yours", "no-room"],
    limits: &[],
    handler: || delete(forget),
};

/// `PUT /runs/{id}/pin`.
pub(crate) const PIN: Call = Call {
    id: "pinRun",
    method: Method::PUT,
    path: "/api/v1/runs/{id}/pin",
    summary: "Pin a run",
    text: "When the journal is full, the oldest runs are evicted; pinned runs are not. Pinning is \
           idempotent.",
    query: &[],
    body: None,
    answers: &[ok("The run, pinned.", json("RunSummary", None))],
    refusals: &["no-such-run", "not-yours", "pins-full", "no-room"],
    limits: &[Limit {
        name: "bytes of specs and compressed entries in pinned runs",
        max: lab_runner::PINNED_BYTES_MAX.unsigned_abs(),
        text: "This is half of the journal's capacity. Further pins are rejected with pins-full.",
    }],
    handler: || put(pin),
};

/// `DELETE /runs/{id}/pin`.
pub(crate) const UNPIN: Call = Call {
    id: "unpinRun",
    method: Method::DELETE,
    path: "/api/v1/runs/{id}/pin",
    summary: "Unpin a run",
    text: "The run is kept until its space is needed.",
    query: &[],
    body: None,
    answers: &[ok("The run, not pinned.", json("RunSummary", None))],
    refusals: &["no-such-run", "not-yours", "no-room"],
    limits: &[],
    handler: || delete(unpin),
};

const fn json(schema: &'static str, example: Option<&'static str>) -> Content {
    Content { media: "application/json", schema: Some(schema), example }
}

const fn ok(text: &'static str, content: Content) -> SuccessResponse {
    SuccessResponse { status: 200, text, headers: &[], content: Some(content) }
}
