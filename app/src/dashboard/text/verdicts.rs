//! Holds the texts of the dashboard's result card. A verdict states only what the result's totals and rows show.

use model::journal::event::Value;
use model::shop::{Action, ActionResult, AnomalyKind, BUFFER, DEAD_LETTERS, Link, Protection};
use model::spec::names::{ORDERS, SHIPMENTS, VIEW};

use super::{integrity, many, number};

fn is_hold(result: &ActionResult) -> bool {
    result.trigger == (Action::Hold {})
}

/// The state of a trigger's orders.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum OrdersState {
    Broken,
    Intact,
    /// Nothing is wrong so far, but the orders are not complete.
    Waiting,
}

/// Names the first order of a result.
pub fn first_order(result: &ActionResult) -> String {
    result.orders.first().map_or_else(|| "an order".to_owned(), |id| format!("order {id}"))
}

/// Says whether an outage still lasts.
pub fn outage(result: &ActionResult, link: Link) -> String {
    format!("the {} is {}", link.name(), if result.ongoing { "unreachable" } else { "back" })
}

pub(crate) const fn position(is_on: bool) -> &'static str {
    if is_on { "on" } else { "off" }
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

/// The fate of a trigger's orders, in a few words. `success` is the trigger's own sentence for a good ending.
pub fn headline(
    result: &ActionResult,
    success: fn(&ActionResult) -> Option<String>,
) -> (OrdersState, String) {
    if let Some(error) = &result.error {
        (OrdersState::Waiting, format!("The trigger did not run. {error}"))
    } else if result.anomalies.total() > 0 {
        (OrdersState::Broken, damage(result))
    } else if let Some(sentence) = obstacle(result) {
        (OrdersState::Waiting, sentence)
    } else {
        let outcome = if result.went_wrong() { OrdersState::Broken } else { OrdersState::Intact };
        (outcome, success(result).unwrap_or_else(|| no_harm(result)))
    }
}

/// The only order of a result.
pub fn only_order(result: &ActionResult) -> Option<u64> {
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
        (Some(AnomalyKind::DuplicateOrders), _, [first, second], _)
            if result.trigger.description().anomalies == [AnomalyKind::DuplicateOrders] =>
        {
            format!("One request placed two orders: {first} and {second}")
        }
        _ => {
            let totals: Vec<String> =
                kinds.map(|kind| integrity::anomaly_count(kind, found.of(kind))).collect();
            let (totals, orders) = (totals.join(" and "), all_orders(result));
            // The rest of the page counts lost events by the orders that they leave incomplete.
            match result.orders_missing_events.filter(|missing| *missing < result.counters.orders) {
                Some(missing) => {
                    format!("{} of {orders} left incomplete, with {totals}", number(missing as f64))
                }
                None => format!("{totals} in {orders}"),
            }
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

/// The verdict on a race that lost no update.
pub fn none_lost(result: &ActionResult) -> Option<String> {
    (!result.orders.is_empty()).then(|| format!("{} sold, and no update lost", result.counters.orders))
}

/// The verdict on an order whose view is right.
pub fn view_says(result: &ActionResult) -> Option<String> {
    Some(format!("The view of order {} says {}", only_order(result)?, status(result, VIEW)?))
}

fn no_harm(result: &ActionResult) -> String {
    match only_order(result) {
        _ if result.counters.refused > 0 => format!(
            "No data is wrong, but {} not placed",
            many(result.counters.refused, "order was", "orders were")
        ),
        _ if result.orders.is_empty() => "No order was harmed".to_owned(),
        Some(id) if result.rows_of(SHIPMENTS).len() == 1 => format!("Order {id} shipped once"),
        _ => format!("No wrong rows in {}", all_orders(result)),
    }
}

#[cfg(test)]
mod tests {
    use model::shop::Protections;

    use super::*;

    #[test]
    fn only_settled_orders_are_intact() {
        let mut result = ActionResult::new(1, Action::Duplicate {}, Protections::ON);
        (result.orders, result.counters.orders) = (vec![53], 1);
        assert_eq!(headline(&result, |_| None).0, OrdersState::Waiting);
        result.settled = true;
        assert_eq!(headline(&result, |_| None).0, OrdersState::Intact);
        result.anomalies.double_shipments = 1;
        assert_eq!(headline(&result, |_| None).0, OrdersState::Broken);
    }

    #[test]
    fn failed_orders_are_in_the_headline() {
        let mut result = ActionResult::new(1, Action::Restore { target: Link::Database }, Protections::ON);
        (result.orders, result.counters.orders, result.counters.refused) = (vec![1, 2], 2, 193);
        result.settled = true;
        assert!(headline(&result, |_| None).1.contains("193"));
    }

    #[test]
    fn a_dead_letter_is_no_success() {
        let mut result = ActionResult::new(1, Action::Poison {}, Protections::ON);
        (result.orders, result.settled) = (vec![53], true);
        result.rows.insert(DEAD_LETTERS.to_owned(), vec![Default::default()]);
        assert_eq!(headline(&result, |_| None).0, OrdersState::Waiting);
        result.counters.orders = 1;
        assert!(headline(&result, |_| None).1.contains("has not shipped"));
        result.rows.insert(SHIPMENTS.to_owned(), vec![Default::default()]);
        assert!(headline(&result, |_| None).1.contains("has shipped"));
    }
}
