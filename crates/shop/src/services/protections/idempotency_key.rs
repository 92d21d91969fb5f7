//! The idempotency key: a request's key commits with its order, and a retry gets the stored response.

use lab_runner::context::{Halt, fields, integer};
use model::journal::event::{Effect, Event};
use model::shop::{OrderPlaced, Requests};

use crate::services::placement::Placement;
use crate::state::error::ShopError;
use crate::state::schema::{REQUESTS, count, locking, query, row, stored, text};

/// The response to an earlier request with the same key, if there was one.
pub(in crate::services) async fn stored_response(
    order: &mut Placement<'_>,
) -> Option<Result<OrderPlaced, ShopError>> {
    let key = key(order)?;
    let select = "select r.order_id, r.request, o.product from requests r join orders o on o.id = r.order_id \
                  where r.id = $1";
    let found = order.look_up(row(REQUESTS, key), query(select, [text(key)])).await;
    let earlier = found.records.first()?;
    let id = count(earlier, "order_id");
    if earlier.text("request") != fingerprint(order) {
        return Some(Err(ShopError::KeyReused(format!(
            "This Idempotency-Key placed order {id} with a different body. Send the same body, or a new key."
        ))));
    }
    let body = fields([("order", integer(id))]);
    order.note(Event::CallAnswered { status: 201, replayed: true, body }).await;
    Some(Ok(OrderPlaced { id, product: earlier.text("product").to_owned(), replayed: true }))
}

/// Inserts the key in the order's open transaction. Returns false if another request has it.
///
/// Of two concurrent requests, the second one waits here until the first has committed or rolled back.
pub(in crate::services) async fn claim(order: &mut Placement<'_>) -> Result<bool, Halt> {
    let Some(key) = key(order) else { return Ok(true) };
    let row = row(REQUESTS, key);
    let insert = "insert into requests (id, order_id, request) values ($1, $2, $3) \
                  on conflict (id) do nothing returning *";
    let insert = locking(&row, insert, [text(key), integer(order.request.id), text(&fingerprint(order))]);
    let claimed =
        order.ctx().await.run_sql("claim", insert, |answer| stored(row, Effect::Inserted, answer)).await?;
    Ok(!claimed.records.is_empty())
}

/// The key, if the protection is on and the request has one.
fn key<'a>(order: &Placement<'a>) -> Option<&'a str> {
    match order.protections.requests {
        Requests::IdempotencyKey => order.request.key,
        Requests::None => None,
    }
}

/// The request's body in one form, to compare a retry with the first request.
fn fingerprint(order: &Placement<'_>) -> String {
    serde_json::to_string(order.request.body).unwrap_or_default()
}
