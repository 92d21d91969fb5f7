//! Holds the labels of the close-ups. A label has room for about three words.

use lab::shop::StepKind;

use super::{FAILED, RETRY, SOLD_OUT, retries, writer};
use crate::words::dashboard::{many, number, texts};

texts! {
    SERVICE = "order service";
    BROKER = "broker";
    CONSUMER = "consumer";

    MUTEX = "mutex";
    DATABASE_LOCK = "database lock";
    WAITED = "waited";
    NO_BACKLOG = "no backlog";

    LOCK_SERVICE = "lock service";
    LEASE_HELD = "held";
    LEASE_EXPIRED = "expired";
    LEASE_RELEASED = "released";
    WOKE_UP = "paused too long";
    WRITES_LAST = "without the lock";
    RETRIES = "retries";
    REJECTED = "rejected";

    PAYMENT = "payment (simulated)";
    TAKES_UNIT = "takes a unit, and commits";
    UNDO = "undo: gives the unit back";
    NO_UNDO = "no undo";
    STRANDED = "1 unit stranded";
    RETURNED_TWICE = "returned twice";
    UNSENT = "not sent yet";
}

/// The end of a request that placed no order.
pub fn refusal(last: StepKind) -> &'static str {
    if last == StepKind::SoldOut { SOLD_OUT } else { FAILED }
}

/// The orders of a burst that have no trail.
pub fn undrawn(count: u64) -> String {
    format!("Not drawn: {} for the same row", many(count, "more order", "more orders"))
}

/// The stock before a scene, and the units that its orders have taken, if that is known.
pub fn sold(first_amount: i64, sold: Option<usize>) -> String {
    sold.map_or_else(|| format!("had {first_amount}"), |sold| format!("had {first_amount}, sold {sold}"))
}

/// The requests that placed no order.
pub fn refused(count: usize) -> String {
    format!("{count} refused")
}

/// The values that a row has had.
pub fn history(values: impl Iterator<Item = String>) -> String {
    values.collect::<Vec<_>>().join(" \u{2192} ")
}

fn stock_row(amount: i64, version: Option<i64>) -> String {
    version.map_or_else(|| amount.to_string(), |version| format!("{amount}, version\u{a0}{version}"))
}

/// The stock row that a request has read.
pub fn read(amount: i64, version: Option<i64>) -> String {
    format!("read {}", stock_row(amount, version))
}

/// The stock row that a request has committed.
pub fn wrote(amount: i64, version: Option<i64>) -> String {
    format!("wrote {}", stock_row(amount, version))
}

/// An atomic update, and the amount that it left.
pub fn subtracted(amount: i64) -> String {
    format!("amount - 1 = {amount}")
}

/// The reason for a conflict.
pub fn outdated(version: i64) -> String {
    format!("version {version} is old")
}

/// A request's latest retry.
pub fn retry(count: u32) -> String {
    if count > 1 { retries(count) } else { RETRY.to_owned() }
}

/// An order's number with its product.
pub fn order_for(order: u64, product: &str) -> String {
    format!("#{order} {product}")
}

/// A writer, with the number of the scene's orders that it has finished.
pub fn writer_done(index: u8, done: usize) -> String {
    if done == 0 { writer(index) } else { format!("{}: {done} done", writer(index)) }
}

/// The products of a writer's queue.
pub fn queue_for(products: &[&str]) -> String {
    if products.is_empty() { "queue".to_owned() } else { format!("queue for {}", products.join(", ")) }
}

/// The orders that a request found at its writer.
pub fn waited_behind(ahead: u32) -> String {
    format!("waited behind {ahead}")
}

/// The time from a request to its response.
pub fn duration(ms: u64) -> String {
    format!("{}\u{a0}ms", number(ms as f64))
}

/// The longest such time among several orders.
pub fn slowest(ms: u64) -> String {
    format!("within {}", duration(ms))
}

/// A lease in the lock service.
pub fn lease(token: i64, state: &str) -> String {
    format!("token {token}: {state}")
}

/// The chip of a lease's holder.
pub fn holder(order: u64, token: i64) -> String {
    format!("#{order} token {token}")
}

/// The fence, with the token to which a holder has raised it.
pub fn fence(is_on: bool, raised: Option<i64>) -> String {
    match raised {
        _ if !is_on => "no fence".to_owned(),
        Some(token) => format!("fence, now at {token}"),
        None => "fence".to_owned(),
    }
}

/// The reason why the fence stops a write.
pub fn older_token(token: i64, newer: i64) -> String {
    format!("token {token} < {newer}")
}
