//! Names and describes the shop's protections and parts.

use model::shop::{Protection, Stock};
pub(crate) use model::shop::{stock_name, switch_name};

use crate::ui::units::count;

pub(crate) const UNSENT: &str = "waiting";

pub(crate) const UNREACHABLE: &str = "Unreachable";
pub(crate) const IS_DRAINING: &str = "Draining";
pub(crate) const EARLIER_ROWS: &str = "Old wrong rows";

/// Describes what a protection does.
pub(crate) const fn switch_help(protection: Protection) -> &'static str {
    match protection {
        Protection::Stock => stock_help(Stock::Optimistic),
        Protection::Requests => "A request that repeats an idempotency key gets the stored response.",
        Protection::Publishing => {
            "The event commits with the order, and a relay publishes it until the broker confirms."
        }
        Protection::Routing => "One consumer gets all events of an order, one at a time.",
        Protection::Dedup => "The event's id commits with its effects, so a second delivery is dropped.",
        Protection::Ordering => "The view accepts an event only if its version is higher.",
        Protection::Compensation => {
            "A consumer of the event \u{201c}cancelled\u{201d} returns the unit in a second transaction."
        }
    }
}

/// Describes a way to protect the stock.
pub(crate) const fn stock_help(stock: Stock) -> &'static str {
    match stock {
        Stock::Optimistic => {
            "Optimistic locking checks the row's version in the UPDATE, and retries on a conflict."
        }
        Stock::RowLock => "A row lock makes other orders wait from the read to the commit.",
        Stock::AtomicUpdate => "An atomic update checks and lowers the stock in one statement.",
        Stock::DistributedLock => {
            "With fencing, each holder of the lock gets a higher token, and the row rejects a write with an older one."
        }
        Stock::Mutex => {
            "A mutex makes the orders of one replica wait for each other. Another replica does not see it."
        }
        Stock::UnfencedLock => "Without fencing, a holder whose lock has expired can still write.",
        Stock::SingleWriter => "A single writer handles all orders for a product, one at a time.",
        _ => "An order reads the stock, and writes back what it has computed.",
    }
}

/// The label of the buffer's switch.
pub(crate) const BUFFER: &str = "Buffer";
/// The name of the select for the replicas.
pub(crate) const REPLICAS: &str = "Replicas of the order service";

/// Says which copies an inbox that forgets still drops.
pub(crate) fn retention(keeps_s: u64) -> String {
    format!("Drops only copies up to {keeps_s} s late")
}

/// A number of replicas.
pub(crate) fn replicas(replicas: u64) -> String {
    count(replicas, "replica", "replicas")
}
