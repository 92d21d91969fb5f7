//! `POST /matrix`: injects a crash between each two steps of a run, with one run for each crash point.

use axum::extract::State;
use axum::http::Method;
use axum::routing::post;
use model::search::matrix::Matrix;

use super::many_runs::WithSession;
use super::query::Pairs;
use super::spec::SpecBody;
use super::token::Session;
use super::{examples, many_runs};
use crate::api::calls::{Call, Content, Limit, Parameter, ParameterType, SuccessResponse};
use crate::http::problem::ApiError;
use crate::state::AppState;

/// The maximum number of crash points, because the client waits for all of them.
const POINTS_MAX: usize = 200;

/// `POST /matrix`.
pub(crate) const MATRIX: Call = Call {
    id: "tryCrashPoints",
    method: Method::POST,
    path: "/api/v1/matrix",
    summary: "Test every crash point of a run",
    text: "Runs the spec once without a crash to list its steps, then once per step with a crash at that \
           step, and reports which invariants each run violated. Each point includes its spec, so you can \
           start that run and watch it. These runs are not stored. Closing the connection cancels them.",
    query: &[Parameter {
        name: "actor",
        text: "Crash only this actor. The default is every actor.",
        takes: ParameterType::Text("service-1"),
    }],
    body: Some(Content {
        media: "application/json",
        schema: Some("SpecDraft"),
        example: Some(examples::CRASHING),
    }),
    answers: &[SuccessResponse {
        status: 200,
        text: "The result for each crash point, in step order.",
        headers: &[],
        content: Some(Content { media: "application/json", schema: Some("Matrix"), example: None }),
    }],
    refusals: &[
        "bad-spec",
        "bad-query",
        "engine-missing",
        "engine-unreachable",
        "no-room",
        "not-json",
        "too-large",
        "broken-body",
        "flood",
        "queue-full",
        "stopping",
    ],
    limits: &[
        Limit {
            name: "crash points",
            max: POINTS_MAX as u64,
            text: "A run with more steps is rejected with bad-spec.",
        },
        many_runs::QUEUE_LIMIT,
        many_runs::BODY_LIMIT,
        many_runs::RATE_LIMIT,
    ],
    handler: || post(matrix),
};

/// `POST /matrix?actor=NAME`.
async fn matrix(
    State(state): State<AppState>,
    mut query: Pairs,
    session: Session,
    SpecBody(spec): SpecBody,
) -> Result<WithSession<Matrix>, ApiError> {
    let actor = query.text("actor");
    query.end()?;
    let search = state.lab.matrix(&spec, actor.as_deref(), POINTS_MAX);
    let points = state.trials.take_turn(&state.stop, search).await?;
    Ok(many_runs::with_session(&session, Matrix { points }))
}
