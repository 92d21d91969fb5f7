//! The idempotency key: a request's key commits with its order, and a retry gets the stored response.

use model::journal::event::{Effect, Event, Fields};
use model::shop::{OrderPlaced, Requests};

use crate::services::placement::Placement;
use crate::state::error::ShopError;
use crate::state::schema::{REQUESTS, count, locking, query, row, stored, text};
use lab_runner::context::{Halt, Isolation, integer};

/// The key, if the protection is on and the request has one.
fn key<'a>(order: &Placement<'a>) -> Option<&'a str> {
    order.request.key.as_deref().filter(|_| order.protections.requests == Requests::IdempotencyKey)
}

/// The request's body in one form, to compare a retry with the first request.
fn fingerprint(order: &Placement<'_>) -> String {
    serde_json::to_string(&order.request.body).unwrap_or_default()
}

/// The response to an earlier request with the same key.
pub(crate) async fn stored_response(order: &mut Placement<'_>) -> Option<Result<OrderPlaced, ShopError>> {
    let key = key(order)?;
    let select = "select r.order_id, r.request, o.product from requests r join orders o on o.id = r.order_id \
                      where r.id = $1";
    let found = order.look_up(row(REQUESTS, key), query(select, [text(key)])).await;
    let found = found.records.first()?;
    let id = count(found, "order_id");
    if found.text("request") != fingerprint(order) {
        return Some(Err(ShopError::KeyReused(format!(
            "This Idempotency-Key placed order {id} with a different body. Send the same body, or a new key."
        ))));
    }
    let body: Fields = [("order".into(), integer(id))].into_iter().collect();
    order.note(Event::CallAnswered { status: 201, replayed: true, body }).await;
    Some(Ok(OrderPlaced { id, product: found.text("product").to_owned(), replayed: true }))
}

/// Begins the transaction and claims the key in it; false if another request has the key.
pub(crate) async fn begin(order: &mut Placement<'_>, isolation: Isolation) -> Result<bool, Halt> {
    let (key, id, fingerprint) = (key(order), order.id, fingerprint(order));
    let ctx = order.ctx().await;
    ctx.begin(isolation).await?;
    let Some(key) = key else { return Ok(true) };
    let row = row(REQUESTS, key);
    let insert = "insert into requests (id, order_id, request) values ($1, $2, $3) \
                      on conflict (id) do nothing returning *";
    let insert = locking(&row, insert, [text(key), integer(id), text(&fingerprint)]);
    let claimed = ctx.run_sql("claim", insert, |answer| stored(row, Effect::Inserted, answer)).await?;
    Ok(!claimed.records.is_empty())
}
