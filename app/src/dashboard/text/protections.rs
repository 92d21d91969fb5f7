//! Holds the texts of the dashboard's flow diagram and protections.

use model::shop::{Ordering, Protection, Protections, Sample, Stock};

use super::{number, texts};
use crate::words::units::count;

texts! {
    TITLE = "Order flow";
    CUSTOMERS = "Customers";
    SERVICE = "Order service";
    OUTBOX = "Outbox";
    RELAY = "Relay";
    BROKER = "Broker";
    CONSUMERS = "Consumers";
    RESULTS = "Results";
    TABLES = "Tables: press one to see its newest rows";

    EVENTS_PER_S = "events/s";
    ORDERS = "orders";
    UNSENT = "waiting";
    LAG = "lag";
    WAITING = "waiting";

    CRASHED = "Crashed";
    NO_DATABASE = "No database";
    UNREACHABLE = "Unreachable";
    STALLED = "Stalled";
    BACKLOG = "Backlog";
    IS_DRAINING = "Draining";
    DEAD_LETTERS = "Dead letters";
    WRONG_ROWS = "Wrong rows";
    EARLIER_ROWS = "Old wrong rows";
    UNUSED = "Not used";

    BROKER_CUT = "The broker is cut off (simulated). Events wait in the outbox.";
    BROKER_CUT_DIRECT = "The broker is cut off (simulated). Without an outbox, new events are lost.";
    DATABASE_CUT = "The database is cut off, so orders fail. Restore it under More.";
    OUTRUN = "Orders make events faster than the relay publishes them. Raise its limit or lower the traffic.";
    DRAINING = "The relay is catching up.";

    ALL_ON = "All on";
    ALL_OFF = "All off";
    RELAY_LIMIT = "Relay speed limit";
}

/// The note for an engine that is down although no trigger cut it.
pub fn unreachable(engine: &str, error: &str) -> String {
    format!("The {} does not answer: {error}", if engine == "locks" { "lock service" } else { engine })
}

/// The number of protections that are on.
pub fn protections_on(on: usize) -> String {
    format!("{on} of {} protections on", Protection::ALL.len())
}

/// A switch's label.
pub(crate) const fn switch_name(protection: Protection) -> &'static str {
    match protection {
        Protection::Stock => "Stock protection",
        Protection::Requests => "Idempotency key",
        Protection::Publishing => "Outbox",
        Protection::Routing => "Partition by key",
        Protection::Dedup => "Inbox",
        Protection::Ordering => "Version check",
        Protection::Compensation => "Compensation",
    }
}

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

/// The label of a way to protect the stock.
pub(crate) const fn stock_name(stock: Stock) -> &'static str {
    match stock {
        Stock::None => "Stock unprotected",
        Stock::Optimistic => "Optimistic locking",
        Stock::RowLock => "Row lock",
        Stock::AtomicUpdate => "Atomic update",
        Stock::DistributedLock => "Distributed lock",
        Stock::Mutex => "Mutex in memory",
        Stock::UnfencedLock => "Unfenced lock",
        Stock::SingleWriter => "Single writer",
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
/// Describes what the buffer does.
pub(crate) const BUFFER_HELP: &str = "An early event waits in a table for the versions before it, so the view skips none. While 1,000 events wait, further ones skip their gaps.";
/// The line below the buffer's switch while the buffer is at its limit.
pub(crate) const BUFFER_FULL: &str = "Full: gaps are skipped";
/// The name of the select for the replicas.
pub(crate) const REPLICAS: &str = "Replicas of the order service";

/// A number of replicas.
pub(crate) fn replicas(replicas: u64) -> String {
    count(replicas, "replica", "replicas")
}

/// The line below the buffer's switch.
pub(crate) fn buffer_effect(is_on: bool, buffered: u64) -> String {
    if is_on { count(buffered, "event buffered", "events buffered") } else { "Gaps are skipped".to_owned() }
}

/// The line below a switch: what it has done so far, or what happens without it.
pub(crate) fn switch_effect(
    protection: Protection,
    all: Protections,
    sample: &Sample,
    is_sqlite: bool,
) -> String {
    let counters = &sample.counters;
    let fixed = match (protection, all.is_on(protection)) {
        (Protection::Stock, false) => "Updates can be lost",
        (Protection::Stock, true) => match all.stock {
            Stock::RowLock if is_sqlite => "Locks the whole database",
            Stock::RowLock | Stock::DistributedLock => {
                return count(counters.lock_waits, "lock wait", "lock waits");
            }
            Stock::AtomicUpdate => "One conditional UPDATE",
            Stock::Mutex => "Guards one replica only",
            Stock::UnfencedLock => "A late holder still writes",
            Stock::SingleWriter => "Orders queue by product",
            Stock::None | Stock::Optimistic => {
                return count(counters.conflicts, "conflict caught", "conflicts caught");
            }
        },
        (Protection::Requests, false) => "A retry orders again",
        (Protection::Requests, true) => {
            return count(counters.requests_replayed, "response replayed", "responses replayed");
        }
        (Protection::Publishing, false) => "Events can be lost",
        (Protection::Publishing, true) => "Commits with the order",
        (Protection::Routing, false) => "One shared queue",
        (Protection::Routing, true) => "One consumer per order",
        (Protection::Dedup, false) => "A duplicate ships again",
        (Protection::Dedup, true) => {
            return count(counters.duplicates_dropped, "duplicate dropped", "duplicates dropped");
        }
        (Protection::Ordering, false) => "Last write wins",
        (Protection::Ordering, true) if all.ordering == Ordering::Buffer => "Only the next version",
        (Protection::Ordering, true) => {
            return count(counters.stale_events_ignored, "late event ignored", "late events ignored");
        }
        (Protection::Compensation, false) => "Units stay taken",
        (Protection::Compensation, true) => {
            return count(counters.compensations, "unit returned", "units returned");
        }
    };
    fixed.to_owned()
}

/// The label of a speed limit in the select. The value is empty for the automatic limit, and 0 for none.
pub fn relay_limit(value: &str) -> String {
    match value {
        "" => "Speed limit: auto".to_owned(),
        "0" => "No speed limit".to_owned(),
        limit => format!("Limit: {limit}/s"),
    }
}

/// Describes the current speed limit.
pub fn limit_in_force(per_s: u64) -> String {
    match per_s {
        0 => "As fast as it can".to_owned(),
        _ => format!("At most {} events/s", number(per_s as f64)),
    }
}
