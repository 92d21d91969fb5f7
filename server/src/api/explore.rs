//! `POST /explore`: runs a spec in every interleaving.

use axum::extract::State;
use axum::http::Method;
use axum::routing::post;
use model::search::explore::Reduced;

use super::many_runs::WithSession;
use super::query::Pairs;
use super::spec::SpecBody;
use super::token::Session;
use super::{examples, many_runs};
use crate::api::calls::{Call, Content, Limit, Parameter, ParameterType, SuccessResponse};
use crate::http::problem::ApiError;
use crate::state::AppState;

/// The maximum number of interleavings, because the client waits for all of them.
const INTERLEAVINGS_MAX: usize = 250;
/// The values of `reduce`; the first is the default.
const REDUCE: [&str; 2] = ["false", "true"];

/// `POST /explore`.
pub(crate) const EXPLORE: Call = Call {
    id: "exploreOrders",
    method: Method::POST,
    path: "/api/v1/explore",
    summary: "Play a run in every order of its steps",
    text: "Plays the spec once for each order in which its steps can come, each in a real run of its own, and says what \
           broke in it. Whoever thinks or waits for its next attempt may be quick or slow, so its time may come at any \
           move; whoever looks for messages or leases again and again looks when its time comes, and then these are not \
           all orders. The schedule of the spec is not asked. Every order brings its spec, so any of them can be started and watched. Nothing of these runs is kept. \
           Whoever hangs up breaks them off.",
    query: &[Parameter {
        name: "reduce",
        text: "Runs only one of each class of equivalent interleavings. `counts` has the size of each class.",
        takes: ParameterType::Name(&REDUCE),
    }],
    body: Some(Content {
        media: "application/json",
        schema: Some("SpecDraft"),
        example: Some(examples::UNPROTECTED),
    }),
    answers: &[SuccessResponse {
        status: 200,
        text: "What came of each order, and whether these are all.",
        headers: &[],
        content: Some(Content { media: "application/json", schema: Some("Explored"), example: None }),
    }],
    refusals: &many_runs::REFUSALS,
    limits: &[
        Limit {
            name: "runs",
            max: INTERLEAVINGS_MAX as u64,
            text: "Where there are more orders, the answer has those that were tried and says that they are not all; so it \
                   does where an order takes too many moves.",
        },
        many_runs::QUEUE_LIMIT,
        many_runs::BODY_LIMIT,
        many_runs::RATE_LIMIT,
    ],
    handler: || post(explore),
};

async fn explore(
    State(state): State<AppState>,
    session: Session,
    mut query: Pairs,
    SpecBody(spec): SpecBody,
) -> Result<WithSession<Reduced>, ApiError> {
    let reduce = query.name("reduce", &REDUCE) == "true";
    query.end()?;
    let exploring = async {
        if reduce {
            return state.lab.explore_reduced(&spec, INTERLEAVINGS_MAX).await;
        }
        state.lab.explore(&spec, INTERLEAVINGS_MAX).await.map(Reduced::from)
    };
    let explored = state.trials.take_turn(&state.stop, exploring).await?;
    Ok(many_runs::with_session(&session, explored))
}
