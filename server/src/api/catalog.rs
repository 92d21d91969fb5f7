//! `GET /catalog`: lists the labs, scenarios, strategies and engines that a spec can name.

use axum::Json;
use axum::extract::State;
use axum::http::Method;
use axum::routing::get;
use model::spec::catalog::Catalog;

use crate::api::calls::{Call, Content, SuccessResponse};
use crate::state::AppState;

/// `GET /catalog`.
pub(crate) const CATALOG: Call = Call {
    id: "getCatalog",
    method: Method::GET,
    path: "/api/v1/catalog",
    summary: "Get the catalog",
    text: "Lists everything that a spec can name: labs, scenarios with their parameters and ranges, \
           strategies with their guarantees, invariants and engines. An unavailable engine says what it \
           needs.",
    query: &[],
    body: None,
    answers: &[SuccessResponse {
        status: 200,
        text: "The catalog of this server.",
        headers: &[],
        content: Some(Content { media: "application/json", schema: Some("Catalog"), example: None }),
    }],
    refusals: &[],
    limits: &[],
    handler: || get(catalog),
};

/// Returns the catalog.
pub(super) async fn catalog(State(state): State<AppState>) -> Json<Catalog> {
    Json(Catalog::clone(&state.lab.catalog()))
}
