//! Handlers that check and play users' SQL scripts, always under a login without privileges.

pub(super) mod body;
pub(super) mod calls;
mod databases;
pub mod runner;

use axum::Json;
use axum::extract::{FromRequestParts, Path, Request, State};
use axum::http::request::Parts;
use axum::response::{IntoResponse, Response};
use serde_json::{Value, json};
use sql_check::{Database, Ending, Options, Progress, Report, Step, Verdict, examples};

use self::runner::Caller;
use super::many_runs::{WithSession, with_session};
use super::token::Session;
use crate::http::problem::ApiError;
use crate::state::AppState;

pub use self::body::schemas;
pub use self::calls::{CANCEL, CHECK, DATABASES, EXAMPLES, PLAY, PROGRESS};

/// The path of all calls on scripts.
pub(crate) const SCRIPTS: &str = "/api/v1/scripts";
/// Rows of one result, or of one final table, in a response.
pub const ROWS_SENT_MAX: usize = 100;

impl FromRequestParts<AppState> for Caller {
    type Rejection = ApiError;

    async fn from_request_parts(parts: &mut Parts, state: &AppState) -> Result<Self, ApiError> {
        let is_guest = state.share.is_some() && !state.is_teacher(&parts.headers);
        Ok(if is_guest { Self::Guest } else { Self::Owner })
    }
}

/// The id of a check, from the path.
struct CheckId(String);

impl FromRequestParts<AppState> for CheckId {
    type Rejection = ApiError;

    async fn from_request_parts(parts: &mut Parts, state: &AppState) -> Result<Self, ApiError> {
        let path = Path::<String>::from_request_parts(parts, state).await;
        path.map(|Path(id)| Self(id)).map_err(|_| ApiError::NoSuchPath(super::path_of(parts)))
    }
}

/// `GET /scripts/examples`.
async fn list_examples() -> Json<Value> {
    Json(json!({ "problems": examples::problems(), "twins": examples::twins() }))
}

/// `GET /scripts/databases`.
async fn list_databases(State(state): State<AppState>, caller: Caller) -> Json<Value> {
    let all = Database::ALL.map(|database| databases::describe(&state.scripts, database, caller));
    Json(json!({ "databases": futures::future::join_all(all).await }))
}

/// `POST /scripts/check`.
async fn check(
    State(state): State<AppState>,
    session: Session,
    caller: Caller,
    request: Request,
) -> Result<WithSession<Report>, ApiError> {
    let (script, id) = body::check(request).await?;
    let ticket = state.scripts.admit(script.database(), caller, id)?;
    let on_progress = ticket.on_progress();
    let work = move |options: Options| async move {
        Ok(sql_check::check(&script, &options, on_progress).await?.report)
    };
    let (mut report, is_timed_out) = ticket.run(work).await?;
    finish(&mut report, caller, is_timed_out);
    Ok(with_session(&session, report))
}

/// Prepares a report for a response: names the time limit if it ended the search, and cuts long results.
pub(super) fn finish(report: &mut Report, caller: Caller, is_timed_out: bool) {
    if let Some(unfinished) =
        report.unfinished.as_mut().filter(|_| is_timed_out && report.verdict == Verdict::Undecided)
    {
        let seconds = caller.time_limit().as_secs();
        unfinished.reason = format!("the search reached the server's limit of {seconds} s");
        report.incomplete_reason = Some(unfinished.reason.clone());
    }
    trim(&mut report.counterexample, report.ending.as_mut());
    report.error_example.iter_mut().for_each(|example| trim(&mut example.steps, None));
}

/// `POST /scripts/play`.
async fn play(
    State(state): State<AppState>,
    session: Session,
    caller: Caller,
    request: Request,
) -> Result<Response, ApiError> {
    let (script, choices) = body::play(request).await?;
    let ticket = state.scripts.admit(script.database(), caller, None)?;
    let work = move |options: Options| async move { sql_check::play(&script, &options, &choices).await };
    let (mut played, _) = ticket.run(work).await?;
    trim(&mut played.interleaving.steps, played.interleaving.ending.as_mut());
    Ok(with_session(&session, played).into_response())
}

/// `GET /scripts/checks/{id}`.
async fn progress(State(state): State<AppState>, CheckId(id): CheckId) -> Json<Value> {
    status(state.scripts.progress(&id))
}

/// `DELETE /scripts/checks/{id}`.
async fn cancel(State(state): State<AppState>, CheckId(id): CheckId) -> Json<Value> {
    status(state.scripts.cancel(&id))
}

fn status(progress: Option<Progress>) -> Json<Value> {
    let Progress { runs, pending, .. } = progress.unwrap_or_default();
    Json(json!({ "running": progress.is_some(), "runs": runs, "pending": pending }))
}

/// Cuts results and tables to [`ROWS_SENT_MAX`]. `row_count` and `truncated` still say that there are more.
pub(super) fn trim(steps: &mut [Step], ending: Option<&mut Ending>) {
    for step in steps {
        step.rows.truncate(ROWS_SENT_MAX);
    }
    let Some(Ending { tables, serial, .. }) = ending else { return };
    for table in tables.iter_mut().chain(serial.iter_mut().flat_map(|serial| &mut serial.expected)) {
        table.truncated |= table.rows.len() > ROWS_SENT_MAX;
        table.rows.truncate(ROWS_SENT_MAX);
    }
}
