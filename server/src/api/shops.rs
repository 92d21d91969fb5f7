//! Handlers that start, show, change and stop the dashboard's shops, and place orders on them.

mod act_text;
mod body;
mod calls;
mod comparisons;
mod examples;
mod feed;
pub mod owners;
mod reads;
mod scenes;

use axum::Json;
use axum::extract::{FromRequestParts, Path, RawPathParams, Request, State};
use axum::http::request::Parts;
use axum::http::{HeaderMap, HeaderName, HeaderValue, StatusCode, header};
use axum::response::{IntoResponse, Response};
use lab_runner::Priority;
use model::shop::{
    Action, ActionResult, AnomalyKind, BrokerState, Evidence, Held, MarkedRows, OrderRequest, Patch,
    RESULTS_KEPT, RowFilter, Settings, Status, TABLE_ROWS_MAX, TRACED_TRIGGERS, Trace, Traffic,
};
use shop::Shop;
use text::clip;

use self::owners::Owner;
use super::query::Pairs;
use super::token::{self, Session};
use crate::class::follow;
use crate::class::shop::sale_began;
use crate::http::problem::{ApiError, ShopProblem};
use crate::state::AppState;

pub use self::calls::{ACT, CHANGE, CREATE, EVIDENCE, FEED, ORDER, RESULT, SHOW, STOP, TABLE};
pub(super) use self::calls::{BROKER, HELD, KEEP, TRACE};
pub(super) use self::comparisons::{CANCEL_COMPARISON, COMPARE, COMPARISON};
pub(super) use self::reads::{CHECK, EXCERPT, READ_ORDER};
pub(super) use self::scenes::{OPEN_SCENE, SCENE};

/// The path of all calls on shops.
pub(crate) const SHOPS: &str = "/api/v1/systems";
/// In place of an id, this names the teacher's shop that was last created, triggered or played on.
pub(crate) const TEACHERS: &str = "teacher";
/// The request header that makes an order safe to repeat.
pub(crate) const IDEMPOTENCY_KEY: &str = "Idempotency-Key";
/// The response header that marks a stored response.
const REPLAYED: &str = "idempotent-replayed";
/// The response header that says whether the caller may change the shop.
const OWNER: &str = "interleave-owner";
/// Rows in a page of a table when the caller names no limit.
const TABLE_ROWS_DEFAULT: u64 = 100;
/// The largest row number that a database stores.
const ROW_NUMBER_MAX: u64 = i64::MAX.unsigned_abs();
/// The values of the filter `wrong`; the first is the default.
const WRONG_ONLY: &[&str] = &["false", "true"];
/// The values of the filter `anomaly`; the first is the default.
const ANOMALIES: &[&str] = &{
    let (mut names, mut index) = (["any"; AnomalyKind::ALL.len() + 1], 0);
    while index < AnomalyKind::ALL.len() {
        names[index + 1] = AnomalyKind::ALL[index].name();
        index += 1;
    }
    names
};
/// The values of `standby`, of `preview` and of the feed's `traces` and `flow`; the first is the default.
const FLAG: &[&str] = &["0", "1"];

/// The running shop that the path names.
struct Found(Shop);

impl FromRequestParts<AppState> for Found {
    type Rejection = ApiError;

    async fn from_request_parts(parts: &mut Parts, state: &AppState) -> Result<Self, ApiError> {
        let path = RawPathParams::from_request_parts(parts, state).await;
        let path = path.map_err(|_| ApiError::NoSuchPath(super::path_of(parts)))?;
        let found = match path.iter().next().map_or("", |(_, id)| id) {
            TEACHERS => state.owners.teachers(&state.shops).ok_or(ShopProblem::NoTeachersShop),
            id => state.shops.get(id).ok_or_else(|| ShopProblem::NoSuchShop(clip(id))),
        };
        Ok(Self(found?))
    }
}

/// The running shop that the path names, for a caller who may change it.
struct Owned(Shop);

impl FromRequestParts<AppState> for Owned {
    type Rejection = ApiError;

    async fn from_request_parts(parts: &mut Parts, state: &AppState) -> Result<Self, ApiError> {
        let Found(shop) = Found::from_request_parts(parts, state).await?;
        if !owns(state, &shop, &parts.headers) {
            return Err(ShopProblem::NotYours(shop.id().to_owned()).into());
        }
        Ok(Self(shop))
    }
}

fn owns(state: &AppState, shop: &Shop, headers: &HeaderMap) -> bool {
    state.share.as_ref().is_none_or(|share| share.owns(shop.id(), headers))
}

/// `POST /systems`.
async fn create(
    State(state): State<AppState>,
    session: Session,
    shown: HeaderMap,
    mut query: Pairs,
    request: Request,
) -> Result<Response, ApiError> {
    let is_standby = query.name("standby", FLAG) == "1";
    let is_preview = query.name("preview", FLAG) == "1";
    query.end()?;
    let settings: Settings = body::read(request, &body::SETTINGS).await?;
    let owner = Owner::of(&state, &shown, &session);
    let rank = if owner == Owner::Teacher { Priority::First } else { Priority::InTurn };
    if is_preview {
        return Ok(created(&state, &session, &state.shops.start_preview(settings, rank).await?));
    }
    if let Owner::Guest(_) = owner {
        state.owners.check_traffic(
            &state.shops,
            None,
            Traffic::DEFAULT.with(settings.traffic).orders_per_s,
        )?;
    }
    if is_standby && let Some(abandoned) = state.owners.replaceable(&state.shops, owner) {
        abandoned.stop().await;
    }
    let place = state.owners.reserve(&state.shops, owner, is_standby)?;
    let takes_over = !is_standby || !state.owners.has_shop(owner);
    let shops = state.shops.clone();
    // In a task, so that the shop counts for its owner even if the client disconnects.
    let starting =
        tokio::spawn(
            async move { shops.start(settings, rank).await.inspect(|shop| place.confirm(shop.id())) },
        );
    let shop =
        starting.await.map_err(|error| ApiError::Broken(format!("a system did not start: {error}")))??;
    if takes_over {
        take_over(&state, &shown, shop.id());
    }
    Ok(created(&state, &session, &shop))
}

/// The response that gives the caller a new shop and its token.
fn created(state: &AppState, session: &Session, shop: &Shop) -> Response {
    let path = format!("{SHOPS}/{}", shop.id());
    let mut headers = owner_header(true);
    if let Ok(location) = path.as_str().try_into() {
        headers.insert(header::LOCATION, location);
    }
    let token = token::give_for(&mut headers, &path);
    if let Some(share) = &state.share {
        share.remember(shop.id(), &token);
    }
    session.give(&mut headers);
    (StatusCode::CREATED, headers, Json(shop.report())).into_response()
}

/// `POST /systems/{id}/keep`.
async fn keep(
    State(state): State<AppState>,
    session: Session,
    Owned(shop): Owned,
    shown: HeaderMap,
) -> Result<Json<Status>, ApiError> {
    if state.shops.is_preview(shop.id()) {
        let owner = Owner::of(&state, &shown, &session);
        if let Some(abandoned) = state.owners.replaceable(&state.shops, owner) {
            abandoned.stop().await;
        }
        let place = state.owners.reserve(&state.shops, owner, true)?;
        state.shops.keep(shop.id()).await?;
        place.confirm(shop.id());
        take_over(&state, &shown, shop.id());
    }
    Ok(Json(shop.report()))
}

/// Shows a shop to those who watch its owner or follow the leader.
fn take_over(state: &AppState, headers: &HeaderMap, shop: &str) {
    state.owners.put_first(shop);
    follow::lead_to_shop(state, headers, shop);
}

fn owner_header(is_owner: bool) -> HeaderMap {
    let value = HeaderValue::from_static(if is_owner { "true" } else { "false" });
    HeaderMap::from_iter([(HeaderName::from_static(OWNER), value)])
}

/// `GET /systems/{id}`.
async fn show(
    State(state): State<AppState>,
    Found(shop): Found,
    shown: HeaderMap,
) -> (HeaderMap, Json<Status>) {
    (owner_header(owns(&state, &shop, &shown)), Json(shop.report()))
}

/// `PATCH /systems/{id}`.
async fn change(
    State(state): State<AppState>,
    Owned(shop): Owned,
    shown: HeaderMap,
    request: Request,
) -> Result<Json<Status>, ApiError> {
    let patch: Patch = body::read(request, &body::PATCH).await?;
    if patch.traffic.orders_per_s.is_some() && state.shops.is_preview(shop.id()) {
        return Err(ShopProblem::Limit("A preview has the default traffic; keep it first.".to_owned()).into());
    }
    if let Some(rate) = patch.traffic.orders_per_s
        && !follow::leads(&state, &shown)
        && rate > shop.report().traffic.orders_per_s
    {
        state.owners.check_traffic(&state.shops, Some(shop.id()), rate)?;
    }
    let status = shop.change(patch).await?;
    follow::lead_to_shop(&state, &shown, &status.id);
    Ok(Json(status))
}

/// `POST /systems/{id}/actions`.
async fn act(
    State(state): State<AppState>,
    Owned(shop): Owned,
    shown: HeaderMap,
    request: Request,
) -> Result<Response, ApiError> {
    let action: Action = body::read(request, &body::ACTION).await?;
    let status = shop.report();
    if let Some(need) = action.needs(status.protections, &status.traffic, &status.engine) {
        return Ok(ShopProblem::needs(need));
    }
    let is_sale = matches!(action, Action::FlashSale { .. });
    let accepted = shop.trigger(action).await?;
    if is_sale {
        sale_began(&state, &shown, &shop);
    }
    take_over(&state, &shown, shop.id());
    Ok((StatusCode::ACCEPTED, Json(accepted)).into_response())
}

/// `GET /systems/{id}/actions/{action}`.
async fn result(
    Found(shop): Found,
    Path((_, action)): Path<(String, String)>,
) -> Result<Json<ActionResult>, ApiError> {
    action.parse().ok().and_then(|action| shop.action_result(action)).map(Json).ok_or_else(|| {
        let (id, action) = (shop.id(), clip(&action));
        ApiError::NoSuchPath(format!(
            "{SHOPS}/{id}/actions/{action}: action {action} is not among the last {RESULTS_KEPT} since the start \
             or the last reset"
        ))
    })
}

/// `GET /systems/{id}/traces/{order_id}`.
async fn trace(
    Found(shop): Found,
    Path((_, order)): Path<(String, String)>,
) -> Result<Json<Trace>, ApiError> {
    order.parse().ok().and_then(|order| shop.trace(order)).map(Json).ok_or_else(|| {
        let (id, order) = (shop.id(), clip(&order));
        ApiError::NoSuchPath(format!(
            "{SHOPS}/{id}/traces/{order}: order {order} is not among those of the last {TRACED_TRIGGERS} triggers"
        ))
    })
}

/// `GET /systems/{id}/held`.
async fn held(Found(shop): Found) -> Json<Held> {
    Json(shop.held())
}

/// `GET /systems/{id}/broker`.
async fn broker(Found(shop): Found) -> Json<BrokerState> {
    Json(shop.broker())
}

/// `POST /systems/{id}/orders`.
async fn order(Found(shop): Found, request: Request) -> Result<Response, ApiError> {
    let key = idempotency_key(request.headers())?;
    let order: OrderRequest = body::read_any_type(request, &body::ORDER).await?;
    let placed = shop.order(order, key).await?;
    let replayed = placed.replayed.then_some([(REPLAYED, "true")]);
    Ok((StatusCode::CREATED, replayed, Json(placed)).into_response())
}

fn idempotency_key(headers: &HeaderMap) -> Result<Option<String>, ShopProblem> {
    let wrong = |why: &str| ShopProblem::bad_field(IDEMPOTENCY_KEY, format!("{IDEMPOTENCY_KEY} {why}."));
    let mut keys = headers.get_all(IDEMPOTENCY_KEY).iter();
    let Some(key) = keys.next() else { return Ok(None) };
    if keys.next().is_some() {
        return Err(wrong("is given twice; it must be given once"));
    }
    let key = key.to_str().map_err(|_| wrong("must be printable ASCII"))?;
    Ok(Some(unquote(key).unwrap_or_else(|| key.to_owned())))
}

/// Reads a string of a structured header field (RFC 8941), the form that the IETF draft gives the key.
fn unquote(value: &str) -> Option<String> {
    let (mut chars, mut text) = (value.strip_prefix('"')?.strip_suffix('"')?.chars(), String::new());
    while let Some(next) = chars.next() {
        text.push(match next {
            '"' => return None,
            '\\' => chars.next().filter(|escaped| matches!(escaped, '"' | '\\'))?,
            other => other,
        });
    }
    Some(text)
}

/// `GET /systems/{id}/tables/{name}?limit=N&before=N&order_id=N&product=NAME&wrong=true&anomaly=KIND`.
async fn table(
    Found(shop): Found,
    Path((_, name)): Path<(String, String)>,
    mut query: Pairs,
) -> Result<Json<MarkedRows>, ApiError> {
    let limit = query.number("limit", 1..=TABLE_ROWS_MAX, TABLE_ROWS_DEFAULT);
    let before = query.number_if_there("before", 0..=ROW_NUMBER_MAX);
    let filter = RowFilter {
        order_id: query.number_if_there("order_id", 0..=ROW_NUMBER_MAX),
        product: query.text("product"),
        is_wrong: query.name("wrong", WRONG_ONLY) == "true",
        anomaly: AnomalyKind::named(query.name("anomaly", ANOMALIES)),
    };
    query.end()?;
    Ok(Json(shop.page(&name, &filter, before, limit).await?))
}

/// `GET /systems/{id}/anomalies/{n}`.
async fn evidence(
    Found(shop): Found,
    Path((_, number)): Path<(String, String)>,
) -> Result<Json<Evidence>, ApiError> {
    let found = number.parse().ok().and_then(|number| shop.anomaly(number));
    Ok(Json(found.ok_or_else(|| ShopProblem::NoSuchAnomaly(clip(&number)))?))
}

/// `DELETE /systems/{id}`.
async fn stop(Owned(shop): Owned) -> StatusCode {
    shop.stop().await;
    StatusCode::NO_CONTENT
}
