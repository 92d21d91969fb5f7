//! Serves the liveness and readiness checks.

use axum::extract::State;
use axum::http::Method;
use axum::routing::get;

use crate::api::calls::{Call, Content, SuccessResponse};
use crate::http::problem::ApiError;
use crate::state::AppState;
use crate::support::temp_folder;

/// `GET /api/v1/healthz`.
pub(crate) const ALIVE: Call = Call {
    id: "isAlive",
    method: Method::GET,
    path: "/api/v1/healthz",
    summary: "Check liveness",
    text: "Does not contact the engines. Also at /healthz.",
    query: &[],
    body: None,
    answers: &[SuccessResponse {
        status: 200,
        text: "The server is up.",
        headers: &[],
        content: Some(text("ok\n")),
    }],
    refusals: &[],
    limits: &[],
    handler: || get(alive),
};

/// `GET /api/v1/readyz`.
pub(crate) const READY: Call = Call {
    id: "isReady",
    method: Method::GET,
    path: "/api/v1/readyz",
    summary: "Check readiness",
    text: "Checks that the journal is readable and, after a failed write, that it is writable again. The \
           temporary folder must be writable too. Also at /readyz.",
    query: &[],
    body: None,
    answers: &[SuccessResponse {
        status: 200,
        text: "The server is ready.",
        headers: &[],
        content: Some(text("ready\n")),
    }],
    refusals: &["stopping", "no-room", "engine-unreachable"],
    limits: &[],
    handler: || get(ready),
};

const fn text(example: &'static str) -> Content {
    Content { media: "text/plain; charset=utf-8", schema: None, example: Some(example) }
}

async fn alive() -> &'static str {
    "ok\n"
}

async fn ready(State(state): State<AppState>) -> Result<&'static str, ApiError> {
    if state.stop.is_cancelled() {
        return Err(ApiError::Stopping);
    }
    state.lab.check_journal().await?;
    temp_folder::check_writable().map_err(ApiError::EngineUnreachable)?;
    Ok("ready\n")
}
