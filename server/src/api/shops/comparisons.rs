//! Declares and handles the calls that compare the stock's protections on a shop's engines.

use axum::Json;
use axum::extract::{Path, Request, State};
use axum::http::{HeaderMap, Method, StatusCode, header};
use axum::response::IntoResponse;
use axum::routing::{get, post};
use lab_runner::Priority;
use model::shop::comparison::{Comparison, KEPT};
use shop::COMPARISON_ROW_TIME;
use text::clip;

use super::calls::{json, ok};
use super::{Found, Owned, SHOPS, body};
use crate::api::calls::{Call, Limit, Parameter, ParameterType, SuccessResponse};
use crate::api::query::Pairs;
use crate::http::problem::ApiError;
use crate::state::AppState;

/// The values of `store`; the first is the default.
const STORES: &[&str] = &["own", "postgres"];

const EXAMPLE: &str = r#"{
  "id": 1, "finished": false, "error": null, "conclusion": null, "overloaded": false,
  "store": "sqlite", "connections": 6, "writers": 4,
  "rows": [{ "stock": "optimistic", "products": 16, "orders": 272, "orders_per_s": 176, "noise_per_s": 8,
    "p95_ms": 92, "retries": 0, "refused": 0, "checks_at_once": 16 }]
}"#;

/// `POST /systems/{id}/comparisons`.
pub(in crate::api) const COMPARE: Call = Call {
    id: "startSystemComparison",
    method: Method::POST,
    path: "/api/v1/systems/{id}/comparisons",
    summary: "Measure the stock's safe protections, on 16 products and on one",
    text: "The comparison takes about 25 seconds. It places orders in scratch tables on the system's database and lock \
           service, and leaves the system's tables and switches alone.",
    query: &[Parameter {
        name: "store",
        text: "With `postgres`, the comparison runs on the server's PostgreSQL instead of the system's own database.",
        takes: ParameterType::Name(STORES),
    }],
    body: None,
    answers: &[SuccessResponse {
        status: 202,
        text: "The comparison runs.",
        headers: &[("Location", "The comparison's address.")],
        content: Some(json("SystemComparison", None)),
    }],
    refusals: &[
        "no-such-system",
        "not-yours",
        "bad-body",
        "not-json",
        "too-large",
        "broken-body",
        "system-busy",
    ],
    limits: &[Limit {
        name: "comparisons at once on a server",
        max: 1,
        text: "Another is refused: system-busy. The teacher's ends a guest's instead.",
    }],
    handler: || post(start),
};

/// `GET /systems/{id}/comparisons/{comparison}`.
pub(in crate::api) const COMPARISON: Call = Call {
    id: "getSystemComparison",
    method: Method::GET,
    path: "/api/v1/systems/{id}/comparisons/{comparison}",
    summary: "A comparison's rows and conclusion",
    text: "Poll until `finished` is true. The comparison then has a `conclusion` or an `error`.",
    query: &[],
    body: None,
    answers: &[ok("The comparison so far.", json("SystemComparison", Some(EXAMPLE)))],
    refusals: &["no-such-system", "no-such-path"],
    limits: &[Limit {
        name: "comparisons of a system",
        max: KEPT as u64,
        text: "Older ones are gone: no-such-path.",
    }],
    handler: || get(show),
};

async fn start(
    State(state): State<AppState>,
    Owned(shop): Owned,
    headers: HeaderMap,
    mut query: Pairs,
    request: Request,
) -> Result<impl IntoResponse, ApiError> {
    let wants_postgres = query.name("store", STORES) == "postgres";
    query.end()?;
    body::read::<serde::de::IgnoredAny>(request, &serde_json::json!({ "type": "object" })).await?;
    let rank = if state.is_teacher(&headers) { Priority::First } else { Priority::InTurn };
    let comparison = if wants_postgres {
        shop.compare_on_postgres(rank, COMPARISON_ROW_TIME)?
    } else {
        shop.compare(rank, COMPARISON_ROW_TIME)?
    };
    let location = format!("{SHOPS}/{}/comparisons/{}", shop.id(), comparison.id);
    Ok((StatusCode::ACCEPTED, [(header::LOCATION, location)], Json(comparison)))
}

async fn show(
    Found(shop): Found,
    Path((_, number)): Path<(String, String)>,
) -> Result<Json<Comparison>, ApiError> {
    number.parse().ok().and_then(|number| shop.comparison(number)).map(Json).ok_or_else(|| {
        let (id, number) = (shop.id(), clip(&number));
        ApiError::NoSuchPath(format!(
            "{SHOPS}/{id}/comparisons/{number}: comparison {number} is not among this system's last {KEPT}"
        ))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_example_parses() {
        assert_eq!(serde_json::from_str::<Comparison>(EXAMPLE).expect("a comparison").rows.len(), 1);
    }
}
