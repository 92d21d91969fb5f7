//! Holds the labels of the close-ups. A label has room for about three words.

use model::shop::StepKind;

use super::sentences::{EventName, FAILED, OVERWRITES, SOLD_OUT};

pub(crate) const SERVICE: &str = "order service";
pub(crate) const BROKER: &str = "broker";
pub(crate) const CONSUMER: &str = "consumer";

pub(crate) const ORDER: &str = "an order";
pub(crate) const BUYER: &str = "a buyer";
pub(crate) const READ: &str = "read";
pub(crate) const WRITE: &str = "write";
pub(crate) const MUTEX: &str = "mutex";
pub(crate) const DATABASE: &str = "database";
pub(crate) const LOCK: &str = "lock";
pub(crate) const WAITED: &str = "waited";

pub(crate) const LOCK_SERVICE: &str = "lock service";

pub(crate) const REPAIRED: &str = "repaired";
pub(crate) const APPLIED: &str = "applied";

pub(crate) const NEW_ID: &str = "id is new";
pub(crate) const KNOWN_ID: &str = "id is known";
pub(crate) const SHIPS: &str = "ships";
pub(crate) const SHIPS_AGAIN: &str = "ships again";

pub(crate) const IN_MEMORY: &str = "only in memory";

/// The end of a request that placed no order.
pub fn refusal(last: StepKind) -> &'static str {
    if last == StepKind::SoldOut { SOLD_OUT } else { FAILED }
}

/// The stock before a scene, and the units that its orders have taken, if that is known.
pub fn sold(first_amount: i64, sold: Option<usize>) -> String {
    sold.map_or_else(|| format!("had {first_amount}"), |sold| format!("had {first_amount}, sold {sold}"))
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

/// A write that has cost the stock this many updates.
pub fn overwrites(lost: i64) -> String {
    if lost == 1 { OVERWRITES.to_owned() } else { format!("{OVERWRITES} {lost} sales") }
}

/// An atomic update, and the amount that it left.
pub fn subtracted(amount: i64) -> String {
    format!("amount - 1 = {amount}")
}

/// An order's number with its product.
pub fn order_for(order: u64, product: &str) -> String {
    format!("#{order} {product}")
}

/// A party to a race, who has the number of its order.
pub fn buyer(order: u64) -> String {
    format!("Buyer {order}")
}

/// One of an order's commits.
pub fn commit(event: EventName) -> String {
    format!("{}, v{}", event.status(), event.version)
}
