//! Holds the texts of the dashboard's integrity feed and its explanations.

use model::journal::event::{Effect, Entry, Event, Value};
use model::shop::{AnomalyKind, AuditSummary, COMPENSATIONS, Protection, Protections, Stock, Traffic};
use model::spec::names::{ORDERS, SHIPMENTS, VIEW};

use super::cards::open_count;
use super::{many, number, protections};

pub(crate) const AUDIT: &str = "A continuous audit of the tables looks for lost, duplicated and stale data.";
pub(crate) const WHY: &str = "Why?";

/// The audit's verdict. It counts anomalies, since one row of the stock can have many.
pub fn problems(total: u64) -> String {
    if total == 0 { "No wrong rows".to_owned() } else { many(total, "anomaly", "anomalies") }
}

/// The audit's total, and its part since the last fix.
pub(crate) fn status(audit: &AuditSummary) -> String {
    match (audit.earlier.total(), audit.new.total()) {
        (0, new) => problems(new),
        (earlier, 0) => format!("{}, none new", problems(earlier)),
        (earlier, new) => format!("{}, {} new", problems(earlier + new), number(new as f64)),
    }
}

/// Separates the orders since the last fix from the problems before it. A fix answers only for the kinds of problem that
/// it prevents, and while it is on; the others are put down to their own protections.
pub(crate) fn since_fix(
    audit: &AuditSummary,
    orders: u64,
    protections: Protections,
    traffic: Traffic,
) -> String {
    let Some(fix) = audit.fix.as_ref().filter(|_| audit.earlier.total() > 0) else { return AUDIT.to_owned() };
    let fixes: Vec<Protection> =
        fix.protections.iter().copied().filter(|it| traffic.is_protected(protections, *it)).collect();
    let (own, others): (Vec<AnomalyKind>, Vec<AnomalyKind>) = AnomalyKind::ALL
        .iter()
        .filter(|kind| **kind != AnomalyKind::DoubleCompensations || audit.new.of(**kind) > 0)
        .partition(|kind| fixes.contains(&kind.protection()));
    let mut sentences = Vec::new();
    if !own.is_empty() {
        let counts: Vec<String> = own.iter().map(|kind| open_count(*kind, audit.new.of(*kind))).collect();
        let switched = match fixes.as_slice() {
            [one] => format!("{} was", protections::switch_name(*one)),
            all => format!("{} protections were", all.len()),
        };
        let orders = many(orders.saturating_sub(fix.orders_before), "order", "orders");
        sentences.push(format!("Since {switched} switched on: {} in {orders}.", counts.join(", ")));
    }
    for kind in others.into_iter().filter(|kind| audit.new.of(*kind) > 0) {
        let count = open_count(kind, audit.new.of(kind));
        sentences.push(match kind.protection() {
            // A mutex or an unfenced lock may have been on, and so may a compensation whose event was lost.
            Protection::Stock => {
                format!("With {} off or unsafe: {count}.", protections::switch_name(Protection::Stock))
            }
            Protection::Compensation => format!("Not compensated: {count}."),
            Protection::Dedup if protections.is_on(Protection::Dedup) => {
                format!("With Inbox off or forgetting ids: {count}.")
            }
            other => format!("With {} off: {count}.", protections::switch_name(other)),
        });
    }
    let earlier = many(audit.earlier.total(), "earlier anomaly stays", "earlier anomalies stay");
    sentences.push(format!("{earlier} in the tables: a fix does not repair data. Why? shows what can."));
    sentences.join(" ")
}

/// Describes a step on one of the shop's own tables. Other steps read as in the labs.
pub(crate) fn step(entry: &Entry) -> Option<String> {
    let action = match &entry.event {
        Event::Looked { row, found } if row.table == "requests" => if found.is_some() {
            "finds a stored response for its key"
        } else {
            "finds no stored response for its key"
        }
        .to_owned(),
        Event::Stored { row, effect, now, .. } => {
            let cell = |column: &str| match now.get(column) {
                Some(Value::Text(text)) => text.to_string(),
                other => other.map(Value::to_string).unwrap_or_default(),
            };
            match (row.table.as_str(), effect) {
                ("requests", Effect::Unchanged) => "finds its idempotency key taken".to_owned(),
                ("requests", _) => "stores its idempotency key".to_owned(),
                (ORDERS, Effect::Inserted) => {
                    format!("inserts order {} for one {}", cell("id"), cell("product"))
                }
                (ORDERS, Effect::Updated) => format!("sets order {} to {}", cell("id"), cell("status")),
                (VIEW, Effect::Unchanged) => {
                    "leaves the view as it is: the event's version is not higher".to_owned()
                }
                (VIEW, _) => format!("sets the view of order {} to {}", cell("order_id"), cell("status")),
                (SHIPMENTS, Effect::Inserted) => {
                    format!("creates shipment {} for order {}", cell("id"), cell("order_id"))
                }
                (COMPENSATIONS, Effect::Inserted) => {
                    format!("records that the unit of order {} is returned", cell("order_id"))
                }
                _ => return None,
            }
        }
        _ => return None,
    };
    Some(format!("{} {action}.", entry.actor.as_deref()?))
}

/// The number of anomalies of one kind.
pub(crate) fn anomaly_count(kind: AnomalyKind, total: u64) -> String {
    let (one, several) = kind.nouns();
    many(total, one, several)
}

/// Minutes and seconds since the shop started.
pub fn clock(ms: u64) -> String {
    format!("{}:{:02}", ms / 60_000, ms / 1_000 % 60)
}

/// The invariant that an anomaly of this kind breaks.
const fn invariant(kind: AnomalyKind) -> &'static str {
    match kind {
        AnomalyKind::LostUpdates => "Every sale lowers the stock",
        AnomalyKind::Oversold => "The shop sells only the units that it has",
        AnomalyKind::DuplicateOrders => "One request places one order",
        AnomalyKind::LostEvents => "Every committed change is published",
        AnomalyKind::DoubleShipments => "An order ships only once",
        AnomalyKind::StaleViews => "The view shows an order's newest status",
        AnomalyKind::StrandedUnits => "A cancelled order returns its unit",
        AnomalyKind::DoubleCompensations => "A cancelled order returns its unit only once",
    }
}

/// The headline over an anomaly of this kind.
pub(crate) fn broken(kind: AnomalyKind) -> String {
    format!("Broken: {}", invariant(kind))
}

/// The headline over steps or rows that have no anomaly of this kind.
pub(crate) fn holds(kind: AnomalyKind) -> String {
    format!("Holds: {}", invariant(kind))
}

/// Explains how an anomaly of this kind arises.
pub(crate) const fn anomaly_cause(kind: AnomalyKind) -> &'static str {
    match kind {
        AnomalyKind::LostUpdates => {
            "Concurrent orders read the stock and then wrote back what they had computed. A later write replaced one that it had not seen."
        }
        AnomalyKind::Oversold => {
            "Lost updates left the stock higher than it should be, so the shop accepted more orders than it had units."
        }
        AnomalyKind::DuplicateOrders => {
            "The same request arrived more than once, and the service placed an order each time."
        }
        AnomalyKind::LostEvents => {
            "The transaction committed, but its event never reached the broker. Nothing recorded that it still had to be sent."
        }
        AnomalyKind::DoubleShipments => {
            "The same event was delivered more than once, and each delivery created a shipment."
        }
        AnomalyKind::StaleViews => {
            "An older event was handled after a newer one, and overwrote it in the view."
        }
        AnomalyKind::StrandedUnits => {
            "The order committed its unit, and was then cancelled. A commit cannot be rolled back, and no second transaction returned the unit."
        }
        AnomalyKind::DoubleCompensations => {
            "The event \u{201c}cancelled\u{201d} was delivered more than once, and each delivery returned a unit."
        }
    }
}

/// The label of a wrong row, and of the step that caused an anomaly. The evidence of an oversell is one of its lost updates.
pub(crate) const fn anomaly_label(kind: AnomalyKind) -> &'static str {
    match kind {
        AnomalyKind::LostUpdates | AnomalyKind::Oversold => "lost update",
        AnomalyKind::DuplicateOrders => "duplicate order",
        AnomalyKind::LostEvents => "event lost",
        AnomalyKind::DoubleShipments => "shipped twice",
        AnomalyKind::StaleViews => "stale view",
        AnomalyKind::StrandedUnits => "unit stranded",
        AnomalyKind::DoubleCompensations => "returned twice",
    }
}

/// Names the protection that was missing.
pub(crate) fn missing(protection: Protection) -> String {
    match protection {
        Protection::Stock => "The stock had no safe protection.".to_owned(),
        _ => format!("{} was off.", protections::switch_name(protection)),
    }
}

/// Explains what the protection would have done. `stock` is the proposed protection of the stock.
pub(crate) fn prevention(protection: Protection, stock: Stock) -> String {
    let about = protections::switch_help(protection);
    let (first, rest) = about.split_at_checked(1).unwrap_or_default();
    match protection {
        Protection::Stock => protections::stock_help(stock).to_owned(),
        _ => format!("With it, {}{rest}", first.to_lowercase()),
    }
}

/// Describes a protection as a change to code, for a reader who does not know the shop's switches.
pub(crate) const fn fix_in_code(protection: Protection, stock: Stock) -> &'static str {
    match protection {
        Protection::Stock => protections::stock_help(stock),
        Protection::Requests => {
            "Use an idempotency key: store the request's key in the order's transaction, and answer a repeated key with the stored response."
        }
        Protection::Publishing => {
            "Use an outbox: commit the event in the order's transaction, and let a relay publish it until the broker confirms."
        }
        Protection::Routing => {
            "Partition by key, so that one consumer gets all events of an order, one at a time."
        }
        Protection::Dedup => {
            "Use an inbox: record each event's id in the transaction of its effects, and drop an event whose id is known."
        }
        Protection::Ordering => {
            "Check the version: write an event into the view only if its version is higher."
        }
        Protection::Compensation => {
            "Compensate: let a consumer of the event \u{201c}cancelled\u{201d} return the unit in a second transaction."
        }
    }
}

/// The button that switches a protection on.
pub(crate) fn fix_label(protection: Protection, stock: Stock) -> String {
    let name = match (protection, stock) {
        (Protection::Stock, Stock::DistributedLock) => "fencing",
        (Protection::Stock, _) => protections::stock_name(stock),
        _ => protections::switch_name(protection),
    };
    format!("Switch on {}", name.to_lowercase())
}

/// The link to a lesson.
pub fn lesson(name: &str) -> String {
    let topic = match name {
        "lost-update" => "lost updates",
        "versions" => "optimistic locking",
        "two-systems" => "the outbox",
        "in-line" => "partitioning",
        "once-more" => "duplicates",
        "out-of-order" => "late events",
        "leases" => "leases and fencing",
        "undo" => "compensation",
        "wait-your-turn" => "pessimistic locking",
        "dead-letters" => "dead letters",
        "kafka" => "Kafka",
        "another-service" => "idempotency keys",
        "ack-timeout" => "ack timeouts",
        "relay" => "outbox relays",
        _ => "end to end",
    };
    format!("Lesson: {topic}")
}

#[cfg(test)]
mod tests {
    use model::shop::Fix;

    use super::*;

    #[test]
    fn fix_is_not_blamed_for_problems_of_another_kind() {
        let fix = Fix { protections: vec![Protection::Dedup], ..Fix::default() };
        let mut audit = AuditSummary { fix: Some(fix), ..AuditSummary::default() };
        audit.earlier.double_shipments = 1;
        audit.new.lost_updates = 22;
        let text = since_fix(&audit, 30, Protections::ON.with_stock(Stock::None), Traffic::DEFAULT);
        let sentences: Vec<&str> = text.split(". ").collect();
        assert!(sentences[0].contains("Inbox") && sentences[0].contains("0 double shipments"), "{text}");
        assert!(
            sentences[1].contains(protections::switch_name(Protection::Stock)) && sentences[1].contains("22"),
            "{text}"
        );
    }
}
