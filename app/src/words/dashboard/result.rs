//! Holds the texts of the dashboard's result card. A verdict states only what the result's totals and rows show.

use lab::event::Value;
use lab::names::{ORDERS, SHIPMENTS, STOCK, VIEW};
use lab::shop::{
    Action, ActionResult, AnomalyKind, BUFFER, COMPENSATIONS, DEAD_LETTERS, HOT_KEY_ORDERS, Link, Ordering,
    Process, Protection, Stock,
};

use super::{flow, integrity, many, texts, triggers};

texts! {
    TITLE = "Result";
    AWAITING = "What a trigger does to an order appears here, with its real rows.";
    KEYS = "On the keyboard: i switches the inbox, 3 presses Duplicate, and f fixes and repeats.";
    UNTRIED = "Not tried yet.";
    NO_ROW = "no row";
    WRONG = "wrong";
    SLOWEST = "The slowest response for each product:";
    SECOND_REPLICA = "Add a second replica and repeat";
}

/// Before the first trigger: four triggers, each with what happens without its protection and with it.
pub const EXPERIMENTS: [(&str, &str, &str); 4] = [
    ("Burst", "Unprotected, orders overwrite each other.", "Optimistic locking makes them retry."),
    ("Duplicate", "Without the inbox, an order ships twice.", "The inbox drops the copy."),
    ("Reorder", "A late event overwrites a newer one.", "The version check ignores it."),
    ("Cut broker", "Without the outbox, events are lost.", "The outbox keeps them, and drains."),
];

fn is_hold(result: &ActionResult) -> bool {
    result.trigger == (Action::Hold {})
}

/// The state of a trigger's orders.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Outcome {
    Broken,
    Intact,
    /// Nothing is wrong so far, but the orders are not complete.
    Waiting,
}

/// The trigger, and the fault that it injects.
pub fn title(result: &ActionResult) -> String {
    let order = result.orders.first().map_or_else(|| "an order".to_owned(), |id| format!("order {id}"));
    let fault = match &result.trigger {
        Action::Burst { clients } => {
            format!(
                "{} customers order one product at once",
                clients.unwrap_or(lab::shop::BURST_CLIENTS_DEFAULT)
            )
        }
        Action::LoseResponse {} => format!("the response to {order} is lost, and the customer retries"),
        Action::Crash { target: Process::Service } => format!("it commits {order} as shipped, then dies"),
        Action::Crash { target: Process::Relay } => {
            "it publishes, then dies before marking the rows".to_owned()
        }
        Action::Crash { target: Process::Consumer } => format!("it ships {order}, then dies before its ack"),
        Action::Cut { target } if result.ongoing => format!("the {} is unreachable", target.name()),
        Action::Cut { target } | Action::Restore { target } => format!("the {} is back", target.name()),
        Action::Duplicate {} => format!("\u{201c}shipped\u{201d} of {order} is delivered twice"),
        Action::Reorder {} => format!("\u{201c}shipped\u{201d} of {order} overtakes \u{201c}paid\u{201d}"),
        Action::SlowConsumer {} => format!("it stalls on \u{201c}paid\u{201d} of {order}"),
        Action::Poison {} => format!("an event of {order} cannot be read"),
        Action::Redrive {} => "the dead letters are published again".to_owned(),
        Action::Restock { .. } => "units are added to the stock".to_owned(),
        Action::FlashSale { .. } => "customers compete for a few tickets".to_owned(),
        Action::Hold {} => format!("you deliver the events of {order}"),
        Action::Rebalance {} => format!("a stalled consumer and its successor both handle {order}"),
        Action::PauseHolder {} => format!("{order} outlasts its lock, and another order takes it"),
        Action::DeclinePayment {} => format!("{order} takes a unit, and is then cancelled"),
        Action::HotKey {} => format!("{HOT_KEY_ORDERS} orders for one product, and a few for others"),
        Action::AddPartition {} => format!("{order} moves to the new partition while its event waits"),
        _ => return triggers::name(&result.trigger).to_owned(),
    };
    format!("{}: {fault}", triggers::name(&result.trigger))
}

const fn position(is_on: bool) -> &'static str {
    if is_on { "on" } else { "off" }
}

/// The heading of one side of the card.
pub fn side(result: &ActionResult, guards: &[Protection], is_fixed: bool) -> String {
    let ActionResult { trigger, protections, replicas, .. } = result;
    let state = |guard: &Protection| match guard {
        Protection::Ordering if protections.ordering == Ordering::Buffer => format!("{} on", flow::BUFFER),
        Protection::Stock if protections.stock == Stock::Mutex => {
            format!("{}, {}", flow::stock_name(Stock::Mutex), flow::replicas(*replicas))
        }
        Protection::Stock => flow::stock_name(protections.stock).to_owned(),
        _ => format!("{} {}", flow::switch_name(*guard), position(protections.is_on(*guard))),
    };
    match trigger {
        Action::Poison {} | Action::Redrive {} => {
            if is_fixed { "After the redrive" } else { "Before the redrive" }.to_owned()
        }
        _ if guards.is_empty() => TITLE.to_owned(),
        _ => guards.iter().map(state).collect::<Vec<_>>().join(" \u{b7} "),
    }
}

/// Warns that a result mixes both positions of a switch.
pub fn switched(protection: Protection) -> String {
    format!("{} was switched while this ran.", flow::switch_name(protection))
}

/// The button that sends a trigger from the card.
pub const fn send(trigger: &Action) -> &'static str {
    match trigger {
        Action::Restore { .. } => "End the outage",
        Action::Release {} => "Deliver the rest in order",
        Action::Redrive {} => "Publish the dead letters again",
        Action::Poison {} => "Poison another event",
        _ => "Repeat",
    }
}

/// The button that moves switches, unless the user has done so, and repeats the trigger.
pub fn switch_and_repeat(protections: &[Protection], is_on: bool, is_switched: bool) -> String {
    let names = match protections {
        [one] => flow::switch_name(*one).to_owned(),
        [_, _] => "both protections".to_owned(),
        all => format!("{} protections", all.len()),
    };
    let position = position(is_on);
    if is_switched {
        format!("Repeat with {names} {position}")
    } else {
        format!("Switch {names} {position} and repeat")
    }
}

/// The button that chooses another protection of the stock, and repeats the trigger.
pub fn choose_and_repeat(stock: Stock) -> String {
    match stock {
        Stock::DistributedLock | Stock::UnfencedLock => {
            format!("Switch fencing {} and repeat", position(stock == Stock::DistributedLock))
        }
        _ => format!("Use {} and repeat", flow::stock_name(stock).to_lowercase()),
    }
}

/// The button that sends the trigger which shows a protection's cost.
pub fn show_cost(trigger: &Action) -> String {
    format!("See its cost: {}", triggers::name(trigger))
}

/// A single writer's label; `index` counts from 0.
pub fn writer(index: u8) -> String {
    format!("writer {}", u32::from(index) + 1)
}

/// The note below a sample of rows.
pub fn more_rows(rows: u64) -> String {
    format!("and {}", many(rows, "more row", "more rows"))
}

/// What happened to a trigger's orders, in a few words.
pub fn headline(result: &ActionResult) -> (Outcome, String) {
    if let Some(error) = &result.error {
        (Outcome::Waiting, format!("The trigger did not strike. {error}"))
    } else if result.anomalies.total() > 0 {
        (Outcome::Broken, damage(result))
    } else if let Some(sentence) = obstacle(result) {
        (Outcome::Waiting, sentence)
    } else {
        (Outcome::Intact, success(result))
    }
}

/// The [`headline`], followed by what the protections did.
pub fn verdict(result: &ActionResult) -> (Outcome, String) {
    let (outcome, sentence) = headline(result);
    let parts: Vec<String> = std::iter::once(sentence).chain(counted(result)).collect();
    (outcome, parts.join("; "))
}

/// The only order of a result.
fn only_order(result: &ActionResult) -> Option<u64> {
    result.orders.first().copied().filter(|_| result.counters.orders == 1)
}

fn all_orders(result: &ActionResult) -> String {
    let orders = many(result.counters.orders, "order", "orders");
    if result.truncated { format!("the first {orders}") } else { orders }
}

fn status<'a>(result: &'a ActionResult, table: &str) -> Option<&'a str> {
    match result.rows_of(table).first()?.get("status")? {
        Value::Text(status) => Some(status.as_str()),
        _ => None,
    }
}

fn damage(result: &ActionResult) -> String {
    let found = result.anomalies;
    let kinds = AnomalyKind::ALL.iter().copied().filter(|kind| found.of(*kind) > 0);
    let only_kind = kinds.clone().next().filter(|_| found.total() == 1);
    let statuses = status(result, ORDERS).zip(status(result, VIEW));
    match (only_kind, only_order(result), result.orders.as_slice(), statuses) {
        (Some(AnomalyKind::DoubleShipments), Some(id), ..) => format!("Order {id} shipped twice"),
        (Some(AnomalyKind::StrandedUnits), Some(id), ..) => {
            format!("Order {id} is cancelled, but its unit is stranded")
        }
        (Some(AnomalyKind::StaleViews), Some(id), _, Some((status, shown))) => {
            format!("Order {id} is {status}, but its view says {shown}")
        }
        (Some(AnomalyKind::LostEvents), Some(id), _, Some(_)) if result.rows_of(SHIPMENTS).is_empty() => {
            format!("An event was lost: order {id} has no shipment")
        }
        (Some(AnomalyKind::DuplicateOrders), _, [first, second], _) if result.kind == "lose-response" => {
            format!("One request placed two orders: {first} and {second}")
        }
        _ => {
            let totals: Vec<String> =
                kinds.map(|kind| integrity::anomaly_count(kind, found.of(kind))).collect();
            format!("{} in {}", totals.join(" and "), all_orders(result))
        }
    }
}

/// The reason why the orders are not complete.
fn obstacle(result: &ActionResult) -> Option<String> {
    let is_cut = |target| result.ongoing && result.trigger == Action::Cut { target };
    let has_orders = result.counters.orders > 0;
    Some(if is_hold(result) && result.ongoing {
        "Waiting for you to deliver its events".to_owned()
    } else if is_cut(Link::Database) {
        "Orders fail until the database is back".to_owned()
    } else if is_cut(Link::Broker) && has_orders && result.protections.is_on(Protection::Publishing) {
        format!("The events of {} wait in the outbox", all_orders(result))
    } else if result.ongoing && !has_orders && result.orders.is_empty() {
        "No order so far".to_owned()
    } else if !result.settled {
        "Waiting for the orders to settle\u{2026}".to_owned()
    } else if result.rows_of(DEAD_LETTERS).is_empty() {
        return None;
    } else if let Some(id) = only_order(result).filter(|_| !result.rows_of(SHIPMENTS).is_empty()) {
        format!("Order {id} has shipped, but one of its events is a dead letter")
    } else if !result.rows_of(BUFFER).is_empty() {
        format!("Order {} has not shipped: the buffer waits for a dead letter", result.orders.first()?)
    } else {
        format!("Order {} has not shipped: its event is a dead letter", result.orders.first()?)
    })
}

fn success(result: &ActionResult) -> String {
    let is_shipped_once = result.rows_of(SHIPMENTS).len() == 1;
    match (&result.trigger, only_order(result), status(result, VIEW)) {
        (Action::Restock { .. }, ..) if !result.rows_of(STOCK).is_empty() => {
            "The stock is refilled".to_owned()
        }
        (Action::Redrive {}, ..) if result.orders.is_empty() => "There were no dead letters".to_owned(),
        _ if result.orders.is_empty() => "No order was harmed".to_owned(),
        (Action::DeclinePayment {}, Some(id), _) if !result.rows_of(COMPENSATIONS).is_empty() => {
            format!("Order {id} is cancelled, and its unit is back")
        }
        (Action::HotKey {}, ..) => {
            let slowest_ms = result.slowest_ms.values().copied().max().unwrap_or(0);
            format!("The data is right, but an order took {}", many(slowest_ms, "ms", "ms"))
        }
        (Action::Burst { .. } | Action::FlashSale { .. } | Action::PauseHolder {}, ..) => {
            format!("{} sold, and no update lost", result.counters.orders)
        }
        (Action::LoseResponse {}, Some(id), _) => format!("Only order {id} was placed"),
        (Action::Reorder {} | Action::SlowConsumer {} | Action::AddPartition {}, Some(id), Some(shown)) => {
            format!("The view of order {id} says {shown}")
        }
        (_, Some(id), _) if is_shipped_once => format!("Order {id} shipped once"),
        _ => format!("No problems in {}", all_orders(result)),
    }
}

/// What the protections did for these orders, and how many failed.
fn counted(result: &ActionResult) -> impl Iterator<Item = String> {
    let counters = result.counters;
    let is_race = matches!(result.trigger, Action::Burst { .. } | Action::FlashSale { .. });
    let refused =
        if is_race { ("order refused", "orders refused") } else { ("order failed", "orders failed") };
    let counts = [
        (counters.refused, refused),
        (if is_race { counters.conflicts } else { 0 }, ("conflict caught", "conflicts caught")),
        (counters.requests_replayed, ("response replayed", "responses replayed")),
        (counters.duplicates_dropped, ("duplicate dropped", "duplicates dropped")),
        (counters.stale_events_ignored, ("late event ignored", "late events ignored")),
        (counters.writes_fenced, ("write fenced", "writes fenced")),
        (counters.events_buffered, ("early event buffered", "early events buffered")),
    ];
    // While one order is on its way, the counts would only flicker.
    let is_shown = (result.settled || result.ongoing) && result.error.is_none();
    counts
        .into_iter()
        .filter(move |(total, _)| is_shown && *total > 0)
        .map(|(total, (one, all))| many(total, one, all))
}

#[cfg(test)]
mod tests {
    use lab::shop::Protections;

    use super::*;

    #[test]
    fn only_settled_orders_are_intact() {
        let mut result = ActionResult::new(1, Action::Duplicate {}, Protections::ON);
        (result.orders, result.counters.orders) = (vec![53], 1);
        assert_eq!(verdict(&result).0, Outcome::Waiting);
        result.settled = true;
        assert_eq!(verdict(&result).0, Outcome::Intact);
        result.anomalies.double_shipments = 1;
        assert_eq!(verdict(&result).0, Outcome::Broken);
    }

    #[test]
    fn a_dead_letter_is_no_success() {
        let mut result = ActionResult::new(1, Action::Poison {}, Protections::ON);
        (result.orders, result.settled) = (vec![53], true);
        result.rows.insert(DEAD_LETTERS.to_owned(), vec![Default::default()]);
        assert_eq!(verdict(&result).0, Outcome::Waiting);
        result.counters.orders = 1;
        assert!(verdict(&result).1.contains("has not shipped"));
        result.rows.insert(SHIPMENTS.to_owned(), vec![Default::default()]);
        assert!(verdict(&result).1.contains("has shipped"));
    }
}
