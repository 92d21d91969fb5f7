//! Declares and handles the calls that look for damage in a shop's tables, and that read an order from its view.

use axum::Json;
use axum::extract::Path;
use axum::http::Method;
use axum::routing::get;
use model::shop::{
    AnomalyKind, Check, EXCERPTS_KEPT, Excerpt, OrderView, READ_WAIT_MS_MAX, READS_MAX, TABLE_ROWS_MAX,
};
use text::clip;

use super::calls::{json, ok};
use super::{Found, ROW_NUMBER_MAX, SHOPS};
use crate::api::calls::{Call, Limit, Parameter, ParameterType};
use crate::api::query::Pairs;
use crate::http::problem::ApiError;

const FOUND: &str = r#"{
  "sql": "select order_id, count(*) as parcels\nfrom shipments\ngroup by order_id having count(*) > 1",
  "columns": ["order_id", "parcels"], "rows": [{ "order_id": 398, "parcels": 2 }], "truncated": false
}"#;
const VIEW: &str = r#"{ "order_id": 412, "status": "placed", "version": 1 }"#;
const REFUSALS: &[&str] = &["no-such-system", "no-such-path", "system-busy", "system-unavailable"];
const READS: Limit = Limit {
    name: "checks and reads of the view in progress",
    max: READS_MAX as u64,
    text: "More are refused: system-busy.",
};

/// `GET /systems/{id}/checks/{anomaly}`.
pub(in crate::api) const CHECK: Call = Call {
    id: "checkSystem",
    method: Method::GET,
    path: "/api/v1/systems/{id}/checks/{anomaly}",
    summary: "A query that finds one kind of damage, and its rows",
    text: "The query reads only the shop's tables. Orders whose events are still on their way can match too.",
    query: &[],
    body: None,
    answers: &[ok("The query, and the rows that it returns now.", json("SystemCheck", Some(FOUND)))],
    refusals: REFUSALS,
    limits: &[Limit { name: "rows", max: TABLE_ROWS_MAX, text: "Beyond that, `truncated` is true." }, READS],
    handler: || get(check),
};

/// `GET /systems/{id}/actions/{action}/excerpts/{anomaly}`.
pub(in crate::api) const EXCERPT: Call = Call {
    id: "getSystemActionExcerpt",
    method: Method::GET,
    path: "/api/v1/systems/{id}/actions/{action}/excerpts/{anomaly}",
    summary: "The journal entries in which a trigger's orders met one kind of fault",
    text: "These are the entries that evidence for the anomaly would have, also when a protection has prevented it.",
    query: &[],
    body: None,
    answers: &[ok("The entries so far.", json("SystemExcerpt", None))],
    refusals: &["no-such-system", "no-such-path"],
    limits: &[Limit {
        name: "triggers with entries",
        max: EXCERPTS_KEPT as u64,
        text: "Older ones, and those without an order of their own, have none: no-such-path.",
    }],
    handler: || get(excerpt),
};

/// `GET /systems/{id}/orders/{order_id}`.
pub(in crate::api) const READ_ORDER: Call = Call {
    id: "readOrder",
    method: Method::GET,
    path: "/api/v1/systems/{id}/orders/{order_id}",
    summary: "An order as the view shows it",
    text: "The view is eventually consistent: an order that was just placed may have no row yet, and gets 404.",
    query: &[Parameter {
        name: "min_version",
        text: "Waits until the view has at least this version. A new order has version 1.",
        takes: ParameterType::Text("1"),
    }],
    body: None,
    answers: &[ok("The order's row of order_view.", json("SystemOrderView", Some(VIEW)))],
    refusals: REFUSALS,
    limits: &[
        Limit {
            name: "milliseconds of waiting for a version",
            max: READ_WAIT_MS_MAX,
            text: "Then the read fails: system-unavailable, with Retry-After.",
        },
        READS,
    ],
    handler: || get(read_order),
};

fn anomaly_named(name: &str, below: &str) -> Result<AnomalyKind, ApiError> {
    AnomalyKind::named(name).ok_or_else(|| {
        let names = super::ANOMALIES[1..].join(", ");
        ApiError::NoSuchPath(format!("{below}/{}: the anomalies are {names}", clip(name)))
    })
}

async fn check(Found(shop): Found, Path((_, name)): Path<(String, String)>) -> Result<Json<Check>, ApiError> {
    let kind = anomaly_named(&name, &format!("{SHOPS}/{}/checks", shop.id()))?;
    Ok(Json(shop.check(kind).await?))
}

async fn excerpt(
    Found(shop): Found,
    Path((_, action, name)): Path<(String, String, String)>,
) -> Result<Json<Excerpt>, ApiError> {
    let kind = anomaly_named(&name, &format!("{SHOPS}/{}/actions/{}/excerpts", shop.id(), clip(&action)))?;
    action.parse().ok().and_then(|action| shop.excerpt(action, kind)).map(Json).ok_or_else(|| {
        let (id, action) = (shop.id(), clip(&action));
        ApiError::NoSuchPath(format!(
            "{SHOPS}/{id}/actions/{action}/excerpts: action {action} has placed no order, or is not among the last \
             {EXCERPTS_KEPT}"
        ))
    })
}

async fn read_order(
    Found(shop): Found,
    Path((_, order)): Path<(String, String)>,
    mut query: Pairs,
) -> Result<Json<OrderView>, ApiError> {
    let min_version = query.number_if_there("min_version", 1..=ROW_NUMBER_MAX);
    query.end()?;
    let view = match order.parse() {
        Ok(order) => shop.read_order(order, min_version).await?,
        Err(_) => None,
    };
    view.map(Json).ok_or_else(|| {
        let (id, order) = (shop.id(), clip(&order));
        ApiError::NoSuchPath(format!(
            "{SHOPS}/{id}/orders/{order}: the view has no order {order}; it is unknown, pruned, or still on its way"
        ))
    })
}
