//! Handlers that start, list, show, cancel, pin and delete runs.

mod calls;

use std::time::Duration;

use axum::Json;
use axum::extract::State;
use axum::http::{HeaderMap, StatusCode, header};
use axum::response::{IntoResponse, Response};
use lab_runner::{DeleteResult, Priority};
use model::journal::wire::{RunState, RunSummary};
use serde::Serialize;
use tokio::time::{Instant, sleep};

use super::query::Pairs;
use super::spec::SpecBody;
use super::token::Session;
use super::{RunId, token};
use crate::class::follow;
use crate::http::problem::ApiError;
use crate::state::AppState;

pub(super) use self::calls::{CANCEL, CREATE, FORGET, LIST, PIN, SHOW, UNPIN};

/// The maximum page size of the list of runs.
pub(crate) const PAGE_MAX: u64 = 100;
/// The maximum of `wait`, in seconds.
pub(crate) const WAIT_S_MAX: u64 = 60;
/// The polling interval of `wait`.
const POLL_INTERVAL: Duration = Duration::from_millis(50);
/// The default page size.
const PAGE_DEFAULT: u64 = 20;

/// One page of the list of runs, newest first.
#[derive(Debug, Serialize, schemars::JsonSchema)]
#[schemars(rename = "RunsPage")]
pub(super) struct Page {
    /// The runs.
    pub runs: Vec<RunSummary>,
    /// The value of `before` for the next page; null on the last page.
    pub next: Option<String>,
}

/// `POST /runs`: responds with 201 if the run has started, and with 202 if it is queued.
pub(super) async fn create(
    State(state): State<AppState>,
    session: Session,
    request_headers: HeaderMap,
    query: Pairs,
    SpecBody(spec): SpecBody,
) -> Result<Response, ApiError> {
    // Reject query parameters, which would otherwise be ignored silently.
    query.end()?;
    let place = session.place(&state)?;
    let rank = if state.is_teacher(&request_headers) { Priority::First } else { Priority::InTurn };
    let summary = state.lab.start_as(rank, spec).await?;
    place.taken_by(&summary.id);
    follow::lead(&state, &request_headers, &summary);
    let status = if summary.state == RunState::Queued { StatusCode::ACCEPTED } else { StatusCode::CREATED };
    let mut headers = HeaderMap::new();
    if let Ok(location) = format!("/api/v1/runs/{}", summary.id).try_into() {
        headers.insert(header::LOCATION, location);
    }
    let token = token::give(&mut headers, &summary.id);
    if let Some(share) = &state.share {
        share.remember(&summary.id, &token);
    }
    session.give(&mut headers);
    Ok((status, headers, Json(summary)).into_response())
}

/// `GET /runs?before=ID&limit=N`: lists runs, newest first.
pub(super) async fn list(State(state): State<AppState>, mut query: Pairs) -> Result<Json<Page>, ApiError> {
    let before = query.run_id("before");
    let limit = query.number("limit", 1..=PAGE_MAX, PAGE_DEFAULT);
    query.end()?;
    let runs = state.lab.runs(before.as_deref(), limit as usize).await?;
    let next = match runs.last() {
        Some(last) if state.lab.has_older(&last.id).await? => Some(last.id.clone()),
        _ => None,
    };
    Ok(Json(Page { runs, next }))
}

/// `GET /runs/{id}?wait=N`: returns a run, after waiting up to N seconds for it to end.
pub(super) async fn show(
    State(state): State<AppState>,
    RunId(id): RunId,
    mut query: Pairs,
) -> Result<Json<RunSummary>, ApiError> {
    let wait_s = query.number("wait", 0..=WAIT_S_MAX, 0);
    query.end()?;
    let until = Instant::now() + Duration::from_secs(wait_s);
    let permit = if wait_s > 0 { state.waiting.try_acquire().ok() } else { None };
    loop {
        let run = find(&state, id.clone()).await?;
        // A stopping server ends its runs only after all responses are sent.
        let waits = permit.is_some() && Instant::now() < until && !state.stop.is_cancelled();
        if run.state.is_over() || !waits {
            return Ok(Json(run));
        }
        sleep(POLL_INTERVAL).await;
    }
}

/// `POST /runs/{id}/cancel`: returns the run's state after the cancellation was accepted.
pub(super) async fn cancel(
    State(state): State<AppState>,
    RunId(id): RunId,
    headers: HeaderMap,
) -> Result<Json<RunSummary>, ApiError> {
    let run = find(&state, id.clone()).await?;
    check_owner(&state, &id, &headers)?;
    // Trust the journal: a run that has just ended is still reachable for a moment.
    if run.state.is_over() || !state.lab.cancel(&id) {
        return Err(ApiError::AlreadyOver(id));
    }
    find(&state, id).await.map(Json)
}

/// `DELETE /runs/{id}`: deletes a finished run.
pub(super) async fn forget(
    State(state): State<AppState>,
    RunId(id): RunId,
    headers: HeaderMap,
) -> Result<StatusCode, ApiError> {
    find(&state, id.clone()).await?;
    check_owner(&state, &id, &headers)?;
    match state.lab.forget(&id).await? {
        DeleteResult::Done => Ok(StatusCode::NO_CONTENT),
        DeleteResult::GoesOn => Err(ApiError::StillRunning(id)),
        DeleteResult::Unknown => Err(ApiError::NoSuchRun(id)),
    }
}

/// `PUT /runs/{id}/pin`.
pub(super) async fn pin(
    state: State<AppState>,
    id: RunId,
    headers: HeaderMap,
) -> Result<Json<RunSummary>, ApiError> {
    set_pin(state, id, headers, true).await
}

/// `DELETE /runs/{id}/pin`.
pub(super) async fn unpin(
    state: State<AppState>,
    id: RunId,
    headers: HeaderMap,
) -> Result<Json<RunSummary>, ApiError> {
    set_pin(state, id, headers, false).await
}

async fn set_pin(
    State(state): State<AppState>,
    RunId(id): RunId,
    headers: HeaderMap,
    pinned: bool,
) -> Result<Json<RunSummary>, ApiError> {
    find(&state, id.clone()).await?;
    check_owner(&state, &id, &headers)?;
    if state.lab.pin(&id, pinned).await? {
        find(&state, id).await.map(Json)
    } else {
        Err(ApiError::PinsFull { max: lab_runner::PINNED_BYTES_MAX })
    }
}

/// On a shared server, admits only the client that started the run and the teacher.
pub(super) fn check_owner(state: &AppState, id: &str, headers: &HeaderMap) -> Result<(), ApiError> {
    match &state.share {
        Some(share) if !share.owns(id, headers) => Err(ApiError::NotYours(id.to_owned())),
        _ => Ok(()),
    }
}

/// Returns the run with this id, or a `no-such-run` error.
pub(super) async fn find(state: &AppState, id: String) -> Result<RunSummary, ApiError> {
    state.lab.run(&id).await?.ok_or(ApiError::NoSuchRun(id))
}

/// Rejects an `after` beyond the journal's end: the client's entries are from another run or server.
pub(super) async fn check_after(state: &AppState, run: &RunSummary, after: u64) -> Result<(), ApiError> {
    // The summary's count may lag behind the journal, so read the journal itself.
    if after == 0 || !state.lab.entries(&run.id, after - 1, 1).await?.is_empty() {
        return Ok(());
    }
    Err(ApiError::AfterEnd { after, end: run.entries })
}
