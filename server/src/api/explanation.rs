//! `GET /runs/{id}/story`: returns the explanation of a finished run.

use app::labs::panels::explanation::render::html;
use axum::Json;
use axum::extract::State;
use axum::http::Method;
use axum::response::{Html, IntoResponse, Response};
use axum::routing::get;
use model::explanation::{SENTENCES_MAX, SUGGESTIONS_MAX};

use super::query::Pairs;
use super::{RunId, runs};
use crate::api::calls::{Call, Content, Limit, Parameter, ParameterType, SuccessResponse};
use crate::http::problem::ApiError;
use crate::state::AppState;
use crate::support::explanation;

/// The formats of an explanation.
const FORMATS: [&str; 2] = ["json", "html"];

/// `GET /runs/{id}/story`.
pub(crate) const EXPLANATION: Call = Call {
    id: "getStory",
    method: Method::GET,
    path: "/api/v1/runs/{id}/story",
    summary: "Explain a finished run",
    text: "Returns the strategy's guarantee and the result for each invariant, why it held or was violated, \
           and links to runs to try next. The explanation is derived from the journal only. `[7]` cites \
           entry 7, and every name and number beside a citation occurs in a cited entry or in `counts`.",
    query: &[Parameter {
        name: "as",
        text: "The format: JSON, or the HTML that the run's page shows.",
        takes: ParameterType::Name(&FORMATS),
    }],
    body: None,
    answers: &[SuccessResponse {
        status: 200,
        text: "The explanation.",
        headers: &[],
        content: Some(Content {
            media: "application/json, text/html",
            schema: Some("Story"),
            example: Some(super::examples::EXPLANATION),
        }),
    }],
    refusals: &["bad-query", "no-such-run", "not-over"],
    limits: &[
        Limit {
            name: "sentences about what happened",
            max: SENTENCES_MAX as u64,
            text: "Each violated invariant gets a sentence; other observations are dropped first.",
        },
        Limit {
            name: "things to try next",
            max: SUGGESTIONS_MAX as u64,
            text: "The most relevant ones are returned.",
        },
    ],
    handler: || get(show),
};

async fn show(
    State(state): State<AppState>,
    RunId(id): RunId,
    mut query: Pairs,
) -> Result<Response, ApiError> {
    let format_name = query.name("as", &FORMATS);
    query.end()?;
    let run = runs::find(&state, id).await?;
    let explanation = explanation::of(&state.lab, &run).await?.ok_or(ApiError::NotOver(run.id.clone()))?;
    Ok(if format_name == "html" {
        Html(html(&explanation, run.verdict.as_ref())).into_response()
    } else {
        Json(explanation).into_response()
    })
}
