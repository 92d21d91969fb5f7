//! `POST /sweep`: measures throughput at several levels of contention.

use axum::extract::State;
use axum::http::Method;
use axum::routing::post;
use model::search::sweep::Sweep;

use super::many_runs::WithSession;
use super::query::Pairs;
use super::spec::SpecBody;
use super::token::Session;
use super::{examples, many_runs};
use crate::api::calls::{Call, Content, SuccessResponse};
use crate::http::problem::ApiError;
use crate::state::AppState;

/// `POST /sweep`.
pub(crate) const SWEEP: Call = Call {
    id: "sweepContention",
    method: Method::POST,
    path: "/api/v1/sweep",
    summary: "Measure throughput under increasing contention",
    text: "Runs the workload live with 1, 2, 4, 8 and 16 concurrent clients, one run at a time, and reports \
           completed requests per second of real time. Each client sends a few requests, and there is \
           enough stock for all of them. Use it to compare strategies on this machine; it is not a \
           benchmark. These runs are not stored. Closing the connection cancels them.",
    query: &[],
    body: Some(Content {
        media: "application/json",
        schema: Some("SpecDraft"),
        example: Some(examples::SPEC),
    }),
    answers: &[SuccessResponse {
        status: 200,
        text: "One point for each number of clients.",
        headers: &[],
        content: Some(Content { media: "application/json", schema: Some("Sweep"), example: None }),
    }],
    refusals: &many_runs::REFUSALS,
    limits: &[many_runs::QUEUE_LIMIT, many_runs::BODY_LIMIT, many_runs::RATE_LIMIT],
    handler: || post(sweep),
};

async fn sweep(
    State(state): State<AppState>,
    session: Session,
    query: Pairs,
    SpecBody(spec): SpecBody,
) -> Result<WithSession<Sweep>, ApiError> {
    query.end()?;
    let points = state.trials.take_turn(&state.stop, state.lab.sweep(&spec)).await?;
    Ok(many_runs::with_session(&session, Sweep { points }))
}
