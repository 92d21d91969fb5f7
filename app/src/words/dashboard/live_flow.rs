//! Holds the texts of the flow: its sentence, its gates, and the labels of its faults.

use model::shop::{AnomalyKind, FlowRow, Ordering, Protection, Protections, Stock};

use super::{flow, integrity, many, number, stage, texts};

texts! {
    EVERY_MARK = "Every mark is a real order (\u{25cf}) or event (\u{25a0}), up to 4 s behind the cards. A dash is only passing through. Press a mark to follow it.";
    NO_MOTION = "The levels, rows and labels come from real orders, up to 4 s behind the cards.";
    NO_TRAFFIC = "The shop has no background orders. Press a trigger, or start the tour.";
    PAUSED = "The picture is paused, and the shop runs on. Press a mark to follow its order.";
    CONNECTING = "The flow begins when the shop runs.";
    STOPPED = "The shop is not running, so no marks move.";
    DISCONNECTED = "The connection is lost, so the marks have stopped.";
    RANDOM_CUT = "A random fault has cut the broker. Orders go on, and their events wait in the outbox.";
    RANDOM_CUT_DIRECT = "A random fault has cut the broker. Orders go on, and without an outbox their events are lost.";
    ENGINE_DOWN = "The broker does not answer.";
    DRAINS = "The relay drains the outbox into the broker.";
    DESCRIPTION = "Orders take a unit of stock. Their events pass the outbox, the broker and the consumers, and reach the tables.";
    FOLLOW_FAULT = "Follow a fault";
    OLD_ROWS = "The red rows are from before the fix. A protection does not repair data: press a row to see what does.";
    FROZEN = "The page is frozen, and the shop runs on. Press a mark to follow its order, or Space to go on.";
    SWITCH_GATE = "Press to switch this protection";
    BACK = "Back to the flow";

    ORDERS = "Orders";
    STOCK = "Stock";
    OTHER_PRODUCTS = "others";
    NO_OUTBOX = "no outbox";
    LEVEL_IS_LATE = "as it was 2 s ago";
    ONLY_THE_VIEW = "only for the view";

    REPLAYED = "repeated request: same response";
    SECOND_ORDER = "repeated request: a second order";
    CONFLICT = "two orders, one row: one of them retries";
    WAITS = "an order waits for the lock";
    OVERWRITE = "two orders, one row: an update is lost";
    LOST = "committed, but never published: lost";
    DELAYED = "an event is delayed";
    COPY = "an event comes twice";
    DEAD_LETTER = "unreadable: a dead letter";
    DROPPED = "second copy: dropped";
    SHIPPED_TWICE = "second copy: ships again";
    IGNORED = "late event: ignored";
    BUFFERED = "early event: waits its turn";
    STALE = "late event: overwrites view";
}

/// The name above a gate.
pub fn gate(protection: Protection, all: Protections, replicas: u64) -> String {
    match protection {
        Protection::Stock if all.stock == Stock::None => "no locking".to_owned(),
        Protection::Stock => stage::protection(protection, all, replicas).to_lowercase(),
        Protection::Ordering if all.ordering == Ordering::Buffer => stage::BUFFER.to_owned(),
        _ if all.is_on(protection) => flow::switch_name(protection).to_lowercase(),
        _ => format!("no {}", flow::switch_name(protection).to_lowercase()),
    }
}

/// The level of the buffer, or its rule while it is empty.
pub fn waiting(events: u64) -> String {
    if events == 0 { stage::BUFFER_GATE.to_owned() } else { format!("{} waiting", number(events as f64)) }
}

/// Says how many orders are drawn; empty if all are.
pub fn one_in(orders: u64) -> String {
    if orders > 1 { format!("1 in {orders} drawn, faults first") } else { String::new() }
}

/// The name of an event.
pub fn event(order: u64, version: u8) -> String {
    format!("order {order}, event {version}")
}

/// A line of a table; empty for no row.
pub fn row(row: &FlowRow) -> String {
    let Some(order) = row.order_id else { return String::new() };
    let content = match (&row.status, row.shipments, row.anomaly) {
        (Some(status), _, Some(_)) => format!("{status}, stale"),
        (Some(status), ..) => status.to_string(),
        (_, Some(shipments), _) => many(shipments, "parcel", "parcels"),
        (.., Some(AnomalyKind::DuplicateOrders)) => "duplicate".to_owned(),
        (.., anomaly) => anomaly.map_or("", integrity::anomaly_label).to_owned(),
    };
    format!("#{order}: {content}")
}
