//! Calls the routes that start, search, step and follow runs.
//!
//! These calls fail with a whole [`Problem`], because the form shows its errors beside the fields.

use model::journal::event::Entry;
use model::journal::manual::{ManualMove, Offer};
use model::journal::wire::{Followed, Problem, RunSummary};
use model::search::explore::Reduced;
use model::search::matrix::Matrix;
use model::spec::{FieldError, Spec};
use serde::de::DeserializeOwned;

use super::transport::Method::{self, Delete, Get, Post, Put};
use super::transport::{self, Failure, Response, json, send};
use crate::platform::browser;

const FOLLOW: &str = "/api/v1/follow";
/// A replaced run stays this long, in milliseconds, so that the screens that follow it can move on first.
const DISCARD_AFTER_MS: u32 = 3_000;
/// The longest wait for a cancelled run to end, in seconds.
const END_WAIT_S: u32 = 10;

/// The journal of a whole run of a challenge, in the scheduler's own order.
pub(crate) async fn rehearsal(challenge: &str) -> Result<Vec<Entry>, Failure> {
    transport::call(Get, &format!("/rehearsals/{challenge}"), None).await?.parse()
}

/// Starts a run.
///
/// # Errors
/// The server refused the request, or could not be reached.
pub async fn start(spec: &Spec) -> Result<RunSummary, Problem> {
    parse(&call(Post, "/api/v1/runs", json(spec)).await?)
}

/// Runs a spec once for each crash point.
///
/// # Errors
/// As [`start`].
pub async fn matrix(spec: &Spec) -> Result<Matrix, Problem> {
    parse(&call(Post, "/api/v1/matrix", json(spec)).await?)
}

/// Runs a spec in every distinct interleaving.
///
/// # Errors
/// As [`start`].
pub async fn explore(spec: &Spec) -> Result<Reduced, Problem> {
    parse(&call(Post, "/api/v1/explore?reduce=true", json(spec)).await?)
}

/// Asks the server to stop a run.
///
/// # Errors
/// As [`start`].
pub async fn cancel(id: &str) -> Result<(), Problem> {
    call(Post, &format!("/api/v1/runs/{id}/cancel"), Some("{}".to_owned())).await.map(drop)
}

/// Asks the server to stop a run, with a request that outlives the page.
pub(crate) fn cancel_on_leaving(id: &str) {
    super::transport::post_on_leaving(&format!("/api/v1/runs/{id}/cancel"), "{}");
}

/// Deletes a run that a new one has replaced, unless it is pinned. If that fails, the run only stays in the list.
pub(crate) async fn discard(id: String) {
    browser::sleep(DISCARD_AFTER_MS).await;
    let path = format!("/api/v1/runs/{id}");
    let Ok(body) = call(Get, &format!("{path}?wait={END_WAIT_S}"), None).await else { return };
    if parse::<RunSummary>(&body).is_ok_and(|run| run.state.is_over() && !run.pinned) {
        drop(call(Delete, &path, None).await);
    }
}

/// Sets the page and view, given as a query string, that follower screens show.
pub async fn set_followed(query: &str) -> Result<Followed, Problem> {
    parse(&call(Put, &[FOLLOW, query].concat(), None).await?)
}

/// Fetches the page and view that follower screens should show.
///
/// # Errors
/// As [`start`].
pub async fn followed() -> Result<Followed, Problem> {
    parse(&call(Get, FOLLOW, None).await?)
}

/// Fetches the explanation of a finished run, as HTML.
///
/// # Errors
/// As [`start`].
pub async fn explanation(id: &str) -> Result<String, Problem> {
    call(Get, &format!("/api/v1/runs/{id}/story?as=html"), None).await
}

/// Pins or unpins a run, and returns whether it is pinned now.
///
/// # Errors
/// As [`start`].
pub async fn pin(id: &str, pinned: bool) -> Result<bool, Problem> {
    let body = call(if pinned { Put } else { Delete }, &format!("/api/v1/runs/{id}/pin"), None).await?;
    parse::<RunSummary>(&body).map(|run| run.pinned)
}

/// Sends a manual action. If the response is lost, the action is sent once more; it is idempotent.
///
/// # Errors
/// As [`start`].
pub async fn move_manually(id: &str, action: &ManualMove) -> Result<Offer, Problem> {
    let path = format!("/api/v1/runs/{id}/hand");
    let mut response = send(Post, &path, json(action)).await;
    if response.is_none() {
        response = send(Post, &path, json(action)).await;
    }
    parse(&successful_body(response)?)
}

/// Splits a problem into its field errors, or its sentence if it names no field.
pub fn told(problem: Problem) -> (Vec<FieldError>, Option<String>) {
    if problem.faults.is_empty() { (Vec::new(), Some(problem.detail)) } else { (problem.faults, None) }
}

/// Sends a request and returns the body of a successful response.
async fn call(method: Method, path: &str, body: Option<String>) -> Result<String, Problem> {
    successful_body(send(method, path, body).await)
}

fn successful_body(response: Option<Response>) -> Result<String, Problem> {
    let response = response.ok_or_else(|| unreachable_problem(""))?;
    if response.is_success() {
        return Ok(response.body);
    }
    let problem = serde_json::from_str(&response.body);
    Err(problem.unwrap_or_else(|_| unreachable_problem(&status_text(response.status))))
}

fn parse<T: DeserializeOwned>(body: &str) -> Result<T, Problem> {
    serde_json::from_str(body).map_err(|error| unreachable_problem(&error.to_string()))
}

fn unreachable_problem(cause: &str) -> Problem {
    Problem {
        kind: "/problems/unreachable".into(),
        title: "The server did not answer".into(),
        status: 0,
        detail: no_answer(cause),
        faults: Vec::new(),
    }
}

/// A network error with its cause.
fn no_answer(why: &str) -> String {
    let why = if why.is_empty() { String::new() } else { format!(" ({why})") };
    format!("The server did not answer{why}. Is it still running?")
}

/// An error response without a body.
fn status_text(status: u16) -> String {
    format!("status {status}")
}
