//! Formats API errors as `application/problem+json` (RFC 9457), each with one sentence that names the remedy.

mod script;
mod shop;

use axum::http::{HeaderName, HeaderValue, StatusCode, header};
use axum::response::{IntoResponse, Response};
use lab_runner::{MoveRefusal, StartError};
use model::journal::wire::Problem;
use model::spec::{FieldError, FieldErrors};
use serde::Serialize;

pub(crate) use self::script::ScriptProblem;
pub(crate) use self::shop::ShopProblem;
use crate::support::limits::{FEEDS_MAX, SPEC_BYTES_MAX};

/// The content type of every error.
pub(crate) const PROBLEM_JSON: &str = "application/problem+json";
/// The prefix of an error's type URI. Followed by the error's name, it redirects to the documentation.
pub(crate) const PROBLEMS: &str = "/problems/";
/// The Retry-After value when the queue is full, in seconds.
const QUEUE_RETRY_S: u64 = 5;

/// The WWW-Authenticate challenge of a shared server, which names the header or cookie for the join code. It is a
/// custom scheme, so that browsers do not prompt for a name and a password.
const JOIN_CHALLENGE: &str = "interleave-join realm=\"shared lab\"";

/// An API error. The client reads its message, except for [`ApiError::Broken`], which is only logged.
#[derive(Debug, thiserror::Error)]
pub enum ApiError {
    #[error("{0}")]
    BadSpec(FieldErrors),
    #[error("{0}")]
    BadQuery(FieldErrors),
    #[error("{}", .0.message)]
    EngineMissing(FieldError),
    #[error("{0}")]
    EngineUnreachable(String),
    #[error("{0}")]
    QueueFull(String),
    #[error("{0}")]
    NoRoom(String),
    #[error("This session starts runs or systems too fast; try again in {retry_s} s.")]
    Flood { retry_s: u64 },
    #[error("There is no run {0}; GET /api/v1/runs lists them.")]
    NoSuchRun(String),
    #[error("There is nothing at {0}.")]
    NoSuchPath(String),
    #[error("{path} does not support {method}.")]
    WrongMethod { method: String, path: String },
    #[error("The content type is {0}; this call requires application/json.")]
    NotJson(String),
    #[error("The body exceeds this call's limit of {max} bytes.")]
    TooLarge { max: usize },
    #[error("The request body is incomplete: {0}.")]
    BrokenBody(String),
    #[error("after is {after}, but the journal ends at {end}; use {end} or less.")]
    AfterEnd { after: u64, end: u64 },
    #[error("Run {0} is still running; cancel it before you delete it.")]
    StillRunning(String),
    #[error("Run {0} is still running; its explanation is available when it has finished.")]
    NotOver(String),
    #[error("Run {0} has already finished; there is nothing to cancel.")]
    AlreadyOver(String),
    #[error(
        "Pinning this run would exceed the limit of {} MiB; unpin another run, or export this one.",
        .max >> 20
    )]
    PinsFull { max: i64 },
    #[error("{0}")]
    NotExportable(String),
    #[error("{0}")]
    BadMove(FieldErrors),
    #[error("{0}")]
    NotManual(String),
    #[error("{0}")]
    OfferPassed(String),
    #[error("{0}")]
    MoveRefused(String),
    #[error("{0}")]
    MoveIdTaken(String),
    #[error("The host name {found} is not allowed; use {expected}.")]
    ForeignHost { found: String, expected: String },
    #[error("Pages from {found} may not do this; only this server's own pages may.{remedy}")]
    ForeignOrigin { found: String, remedy: &'static str },
    #[error("All {0} live feeds are in use; close one and try again, or download the journal.")]
    FeedsTaken(usize),
    #[error("The feed requires a websocket handshake: {0}.")]
    NotAWebsocket(String),
    #[error("On a shared server only the teacher may do this; open the teacher's link first.")]
    NotToldHere,
    #[error("This server is shared: enter the join code at /join, or send it in the interleave-join header.")]
    NotJoined,
    #[error("Only the owner of run {0} or the teacher may do this.")]
    NotYours(String),
    #[error(transparent)]
    Shop(#[from] ShopProblem),
    #[error(transparent)]
    Script(#[from] ScriptProblem),
    #[error("The server is stopping.")]
    Stopping,
    #[error("{0}")]
    Broken(String),
}

impl ApiError {
    /// Returns the HTTP status, the stable name and the title.
    fn face(&self) -> (StatusCode, &'static str, &'static str) {
        match self {
            Self::BadSpec(_) => (StatusCode::UNPROCESSABLE_ENTITY, "bad-spec", "Invalid spec"),
            Self::BadQuery(_) => (StatusCode::BAD_REQUEST, "bad-query", "Invalid query"),
            Self::EngineMissing(_) => {
                (StatusCode::UNPROCESSABLE_ENTITY, "engine-missing", "Engine not configured")
            }
            Self::EngineUnreachable(_) => {
                (StatusCode::SERVICE_UNAVAILABLE, "engine-unreachable", "Engine unreachable")
            }
            Self::QueueFull(_) => (StatusCode::TOO_MANY_REQUESTS, "queue-full", "The queue is full"),
            Self::NoRoom(_) => (StatusCode::INSUFFICIENT_STORAGE, "no-room", "The disk is full"),
            Self::Flood { .. } => (StatusCode::TOO_MANY_REQUESTS, "flood", "Too many runs"),
            Self::NoSuchRun(_) => (StatusCode::NOT_FOUND, "no-such-run", "No such run"),
            Self::NoSuchPath(_) => (StatusCode::NOT_FOUND, "no-such-path", "No such path"),
            Self::WrongMethod { .. } => (StatusCode::METHOD_NOT_ALLOWED, "wrong-method", "Wrong method"),
            Self::NotJson(_) => (StatusCode::UNSUPPORTED_MEDIA_TYPE, "not-json", "Not JSON"),
            Self::TooLarge { .. } => (StatusCode::PAYLOAD_TOO_LARGE, "too-large", "Too large"),
            Self::BrokenBody(_) => (StatusCode::BAD_REQUEST, "broken-body", "Incomplete body"),
            Self::AfterEnd { .. } => {
                (StatusCode::RANGE_NOT_SATISFIABLE, "after-end", "Beyond the journal's end")
            }
            Self::StillRunning(_) => (StatusCode::CONFLICT, "still-running", "Still running"),
            Self::NotOver(_) => (StatusCode::CONFLICT, "not-over", "Still running"),
            Self::AlreadyOver(_) => (StatusCode::CONFLICT, "already-over", "Already finished"),
            Self::PinsFull { .. } => (StatusCode::CONFLICT, "pins-full", "Pin limit reached"),
            Self::NotExportable(_) => (StatusCode::CONFLICT, "not-exportable", "Cannot export"),
            Self::BadMove(_) => (StatusCode::UNPROCESSABLE_ENTITY, "bad-move", "Invalid action"),
            Self::NotManual(_) => (StatusCode::CONFLICT, "no-hand", "Manual control unavailable"),
            Self::OfferPassed(_) => (StatusCode::CONFLICT, "offer-passed", "Stale offer"),
            Self::MoveRefused(_) => (StatusCode::CONFLICT, "move-refused", "Action not possible now"),
            Self::MoveIdTaken(_) => (StatusCode::CONFLICT, "move-id-taken", "Duplicate move_id"),
            Self::ForeignHost { .. } => {
                (StatusCode::MISDIRECTED_REQUEST, "foreign-host", "Unknown host name")
            }
            Self::ForeignOrigin { .. } => (StatusCode::FORBIDDEN, "foreign-origin", "Origin not allowed"),
            Self::FeedsTaken(_) => (StatusCode::SERVICE_UNAVAILABLE, "feeds-taken", "Too many feeds"),
            Self::NotAWebsocket(_) => (StatusCode::UPGRADE_REQUIRED, "not-a-websocket", "Websocket required"),
            Self::NotJoined => (StatusCode::UNAUTHORIZED, "not-joined", "Not joined"),
            Self::NotYours(_) => (StatusCode::FORBIDDEN, "not-yours", "Not the owner"),
            Self::NotToldHere => (StatusCode::FORBIDDEN, "not-told-here", "Teacher only"),
            Self::Shop(problem) => problem.face(),
            Self::Script(problem) => problem.face(),
            Self::Stopping => (StatusCode::SERVICE_UNAVAILABLE, "stopping", "Server stopping"),
            Self::Broken(_) => (StatusCode::INTERNAL_SERVER_ERROR, "broken", "Internal error"),
        }
    }

    /// Returns the response body.
    pub fn problem(&self) -> Problem {
        let (status, name, title) = self.face();
        let detail = match self {
            Self::Broken(_) => "An internal error occurred; see the server log.".to_owned(),
            other => other.to_string(),
        };
        let faults = match self {
            Self::BadSpec(faults)
            | Self::BadQuery(faults)
            | Self::BadMove(faults)
            | Self::Shop(ShopProblem::BadBody(faults)) => faults.0.clone(),
            Self::EngineMissing(fault) => vec![fault.clone()],
            _ => Vec::new(),
        };
        let kind = format!("{PROBLEMS}{name}");
        Problem { kind, title: title.into(), status: status.as_u16(), detail, faults }
    }

    /// Returns the stable name, without the prefix of the type URI.
    pub fn name(&self) -> &'static str {
        self.face().1
    }

    /// Returns the headers that tell a client how to recover.
    fn recovery_headers(&self) -> Vec<(HeaderName, HeaderValue)> {
        let text = HeaderValue::from_static;
        match self {
            Self::QueueFull(_) => vec![(header::RETRY_AFTER, QUEUE_RETRY_S.into())],
            Self::Flood { retry_s } => vec![(header::RETRY_AFTER, (*retry_s).into())],
            Self::Shop(problem) => {
                problem.retry_after_s().map(|wait| (header::RETRY_AFTER, wait.into())).into_iter().collect()
            }
            Self::NotAWebsocket(_) => {
                vec![
                    (header::UPGRADE, text("websocket")),
                    (header::CONNECTION, text("upgrade")),
                    (header::SEC_WEBSOCKET_VERSION, text("13")),
                ]
            }
            Self::NotJoined => vec![(header::WWW_AUTHENTICATE, text(JOIN_CHALLENGE))],
            _ => Vec::new(),
        }
    }
}

/// A problem with the extension members that locate an error in a script.
#[derive(Serialize)]
struct Located {
    #[serde(flatten)]
    problem: Problem,
    #[serde(skip_serializing_if = "Option::is_none")]
    line: Option<usize>,
    #[serde(skip_serializing_if = "Option::is_none")]
    column: Option<usize>,
}

impl IntoResponse for ApiError {
    /// Builds the response. This is the only place where errors are logged.
    fn into_response(self) -> Response {
        let (status, name, _) = self.face();
        // A database outage is part of the dashboard, and a load test would fill the log.
        if status.is_server_error() && !matches!(self, Self::Shop(_)) {
            tracing::error!(name, "{self}");
        } else {
            tracing::debug!(name, "{self}");
        }
        let (line, column) = match &self {
            Self::Script(ScriptProblem::BadScript(error)) => (Some(error.line), Some(error.column)),
            _ => (None, None),
        };
        let body =
            serde_json::to_string(&Located { problem: self.problem(), line, column }).unwrap_or_default();
        let mut response = (status, [(header::CONTENT_TYPE, PROBLEM_JSON)], body).into_response();
        response.headers_mut().extend(self.recovery_headers());
        response
    }
}

/// Returns one error of each kind, for the documentation.
pub(crate) fn examples() -> Vec<ApiError> {
    let id = || "01997d3e-8f00-7000-8000-000000000001".to_owned();
    let fault = |field: &str, message: &str| {
        FieldErrors(vec![FieldError { field: field.into(), message: message.into() }])
    };
    let buyers = "workload.buyers is 0; it must be a whole number from 1 to 64.";
    let all = [
        ApiError::BadSpec(fault("workload.buyers", buyers)),
        ApiError::BadQuery(fault("limit", "limit is \"0\"; it must be a whole number from 1 to 100.")),
        ApiError::EngineMissing(FieldError {
            field: "engine.store".into(),
            message: "PostgreSQL is not here: start the program with --engine postgres=URL.".into(),
        }),
        ApiError::EngineUnreachable("PostgreSQL does not answer: connection refused.".into()),
        ApiError::QueueFull(
            "256 runs go on or wait, the most that are taken; try again when one is over.".into(),
        ),
        ApiError::NoRoom("The disk that holds the journal is full; make room, then try again.".into()),
        ApiError::Flood { retry_s: 1 },
        ApiError::NoSuchRun(id()),
        ApiError::NoSuchPath("/api/v1/nothing".into()),
        ApiError::WrongMethod { method: "PUT".into(), path: "/api/v1/runs".into() },
        ApiError::NotJson("text/plain".into()),
        ApiError::TooLarge { max: SPEC_BYTES_MAX },
        ApiError::BrokenBody("the connection was closed".into()),
        ApiError::AfterEnd { after: 99, end: 14 },
        ApiError::StillRunning(id()),
        ApiError::NotOver(id()),
        ApiError::AlreadyOver(id()),
        ApiError::PinsFull { max: lab_runner::PINNED_BYTES_MAX },
        ApiError::NotExportable(format!("Run {} is still running; export it when it has finished.", id())),
        ApiError::BadMove(fault("actor", "actor is \"buyer-9\"; this run has buyer-1, buyer-2.")),
        MoveRefusal::NotManual("This run is live: nobody decides who moves next.".into()).into(),
        MoveRefusal::Passed { expect: 3, number: 4 }.into(),
        MoveRefusal::NotNow("buyer-2 waits for the row lock of stock sku-001, held by buyer-1.".into())
            .into(),
        MoveRefusal::IdTaken("move-7".into()).into(),
        ApiError::ForeignHost { found: "evil.example".into(), expected: "http://127.0.0.1:3000".into() },
        ApiError::ForeignOrigin { found: "http://evil.example".into(), remedy: "" },
        ApiError::FeedsTaken(FEEDS_MAX),
        ApiError::NotAWebsocket("`Connection` header did not include 'upgrade'".into()),
        ApiError::NotToldHere,
        ApiError::NotJoined,
        ApiError::NotYours(id()),
        ApiError::Stopping,
        ApiError::Broken(String::new()),
    ];
    let of_shops = shop::examples().into_iter().map(ApiError::Shop);
    all.into_iter().chain(of_shops).chain(ScriptProblem::examples().map(ApiError::Script)).collect()
}

impl From<StartError> for ApiError {
    fn from(error: StartError) -> Self {
        match error {
            StartError::EngineMissing(fault) => Self::EngineMissing(fault),
            StartError::BadSpec(fault) => Self::BadSpec(FieldErrors(vec![fault])),
            StartError::EngineUnreachable(sentence) => Self::EngineUnreachable(sentence),
            StartError::Full(sentence) => Self::QueueFull(sentence),
            StartError::NoRoom(sentence) => Self::NoRoom(sentence),
            StartError::Broken(sentence) => Self::Broken(sentence),
        }
    }
}

impl ApiError {
    fn bad_move(field: &str, message: String) -> Self {
        Self::BadMove(FieldErrors(vec![FieldError { field: field.into(), message }]))
    }
}

impl From<MoveRefusal> for ApiError {
    fn from(refusal: MoveRefusal) -> Self {
        let sentence = refusal.to_string();
        match refusal {
            MoveRefusal::NotManual(_) | MoveRefusal::Over => Self::NotManual(sentence),
            MoveRefusal::Passed { .. } | MoveRefusal::SeqPassed { .. } => Self::OfferPassed(sentence),
            MoveRefusal::NotNow(_) => Self::MoveRefused(sentence),
            MoveRefusal::IdTaken(_) => Self::MoveIdTaken(sentence),
            MoveRefusal::NoSuchActor(_) => Self::bad_move("actor", sentence),
            MoveRefusal::NoSuchCard(_) => Self::bad_move("card", sentence),
        }
    }
}

impl From<lab_runner::Error> for ApiError {
    fn from(error: lab_runner::Error) -> Self {
        StartError::from(error).into()
    }
}
