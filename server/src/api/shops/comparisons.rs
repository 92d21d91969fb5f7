//! Declares and handles the calls that measure a question on a shop's engines.

use axum::Json;
use axum::extract::{Path, Request, State};
use axum::http::{HeaderMap, Method, StatusCode, header};
use axum::response::IntoResponse;
use axum::routing::{delete, get, post};
use lab_runner::Priority;
use model::shop::comparison::{Comparison, KEPT, ORDERS_PER_S_MAX};
use text::clip;

use super::calls::{json, ok};
use super::{Found, Owned, SHOPS, body};
use crate::api::calls::{Call, Limit, Parameter, ParameterType, SuccessResponse};
use crate::api::query::Pairs;
use crate::http::problem::ApiError;
use crate::state::AppState;

/// The values of `store`; the first is the default.
const STORES: &[&str] = &["own", "postgres", "sqlite"];

const EXAMPLE: &str =
    r#"{ "question": "polling", "values": [null, 200, 500], "traffic": { "orders_per_s": 50 } }"#;

/// `POST /systems/{id}/comparisons`.
pub(in crate::api) const COMPARE: Call = Call {
    id: "startSystemComparison",
    method: Method::POST,
    path: "/api/v1/systems/{id}/comparisons",
    summary: "Measure a question with several values of a setting or a protection",
    text: "Each value runs in a scratch shop of its own, on the system's database and lock service and the embedded broker. \
           A question's own values take at most 30 seconds. The system keeps its tables and switches, and its background \
           traffic pauses meanwhile. Without a body, the call compares the stock's safe protections.",
    query: &[Parameter {
        name: "store",
        text: "The database to measure on, in place of the system's own.",
        takes: ParameterType::Name(STORES),
    }],
    body: Some(json("SystemComparisonRequest", Some(EXAMPLE))),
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
        "engine-missing",
        "system-busy",
    ],
    limits: &[
        Limit {
            name: "comparisons at once on a server",
            max: 1,
            text: "Another is refused: system-busy. The teacher's ends a guest's instead.",
        },
        Limit {
            name: "background orders a second in a comparison",
            max: ORDERS_PER_S_MAX,
            text: "More are refused: bad-body.",
        },
    ],
    handler: || post(start),
};

/// `GET /systems/{id}/comparisons/{comparison}`.
pub(in crate::api) const COMPARISON: Call = Call {
    id: "getSystemComparison",
    method: Method::GET,
    path: "/api/v1/systems/{id}/comparisons/{comparison}",
    summary: "A comparison's rows and conclusion",
    text: "Poll until `finished` is true. The comparison then has a `conclusion` or an `error`, or it is `overloaded`.",
    query: &[],
    body: None,
    answers: &[ok("The comparison so far.", json("SystemComparison", None))],
    refusals: &["no-such-system", "no-such-path"],
    limits: &[Limit {
        name: "comparisons of a system",
        max: KEPT as u64,
        text: "Older ones are gone: no-such-path.",
    }],
    handler: || get(show),
};

/// `DELETE /systems/{id}/comparisons/{comparison}`.
pub(in crate::api) const CANCEL_COMPARISON: Call = Call {
    id: "cancelSystemComparison",
    method: Method::DELETE,
    path: "/api/v1/systems/{id}/comparisons/{comparison}",
    summary: "Cancel a comparison",
    text: "The comparison is `finished`, with an `error`, once its scratch shop is gone.",
    query: &[],
    body: None,
    answers: &[SuccessResponse { status: 204, text: "It ends, or has ended.", headers: &[], content: None }],
    refusals: &["no-such-system", "not-yours", "no-such-path"],
    limits: &[],
    handler: || delete(cancel),
};

async fn start(
    State(state): State<AppState>,
    Owned(shop): Owned,
    headers: HeaderMap,
    mut query: Pairs,
    request: Request,
) -> Result<impl IntoResponse, ApiError> {
    let store = Some(query.name("store", STORES)).filter(|name| *name != STORES[0]);
    query.end()?;
    let request = body::read(request, &body::COMPARISON).await?;
    let rank = if state.is_teacher(&headers) { Priority::First } else { Priority::InTurn };
    let comparison = shop.compare(request, store, rank)?;
    let location = format!("{SHOPS}/{}/comparisons/{}", shop.id(), comparison.id);
    Ok((StatusCode::ACCEPTED, [(header::LOCATION, location)], Json(comparison)))
}

async fn show(
    Found(shop): Found,
    Path((_, number)): Path<(String, String)>,
) -> Result<Json<Comparison>, ApiError> {
    number
        .parse()
        .ok()
        .and_then(|number| shop.comparison(number))
        .map(Json)
        .ok_or_else(|| unknown(shop.id(), &number))
}

async fn cancel(
    Owned(shop): Owned,
    Path((_, number)): Path<(String, String)>,
) -> Result<StatusCode, ApiError> {
    let is_known = number.parse().is_ok_and(|number| shop.cancel_comparison(number));
    is_known.then_some(StatusCode::NO_CONTENT).ok_or_else(|| unknown(shop.id(), &number))
}

fn unknown(shop: &str, number: &str) -> ApiError {
    let number = clip(number);
    ApiError::NoSuchPath(format!(
        "{SHOPS}/{shop}/comparisons/{number}: comparison {number} is not among this system's last {KEPT}"
    ))
}

#[cfg(test)]
mod tests {
    use model::shop::comparison::Plan;

    use super::*;

    #[test]
    fn the_example_is_a_valid_request() {
        assert_eq!(
            Plan::of(serde_json::from_str(EXAMPLE).expect("a request")).expect("a plan").values.len(),
            3
        );
    }
}
