//! `GET /postgres`: tells a waiting page whether PostgreSQL is starting.

use axum::Json;
use axum::extract::State;
use axum::http::Method;
use axum::routing::get;
use serde_json::{Value, json};

use crate::api::calls::{Call, Content, SuccessResponse};
use crate::state::AppState;

/// `GET /postgres`.
pub(super) const STATE: Call = Call {
    id: "getPostgresState",
    method: Method::GET,
    path: "/api/v1/postgres",
    summary: "Whether PostgreSQL has started",
    text: "Without --engine postgres, the first call that needs PostgreSQL starts an installed one, and waits for it. \
           `state` goes from idle through starting to ready or failed; it is missing if the server has no PostgreSQL. \
           This call starts nothing.",
    query: &[],
    body: None,
    answers: &[SuccessResponse {
        status: 200,
        text: "The state.",
        headers: &[],
        content: Some(Content {
            media: "application/json",
            schema: None,
            example: Some(r#"{"state":"idle"}"#),
        }),
    }],
    refusals: &[],
    limits: &[],
    handler: || get(postgres_state),
};

async fn postgres_state(State(state): State<AppState>) -> Json<Value> {
    Json(json!({ "state": state.lab.postgres_state() }))
}
