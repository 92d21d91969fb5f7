//! Holds the texts about finding and repairing damage, and the labels of the close-ups about the view.

use model::shop::{Action, ActionResult, AnomalyKind};

use super::{many, texts};

texts! {
    FIND = "Find it";
    REPAIR = "Repair";
    TABS = "Code, ideas, check or repair";
    KINDS = "Kind of wrong rows";
    FIND_AND_REPAIR = "Find it with SQL, and repair it";
    RUN = "Run on this shop";
    RUN_REPAIR = "Repair this shop";
    RUNNING = "Running\u{2026}";
    PLAY_FIRST = "Play the scene first.";
    NO_ROWS = "0 rows";
    REMAINING = "Red rows still lack their effect. For a cancelled order, repair the stranded unit instead.";
    BEFORE = "before";
    AFTER = "after";
    WILL_RETURN = "The cause is not fixed, so wrong rows will return.";
    NO_REPAIR = "No statement repairs this";
}

/// The question that a check answers.
pub const fn question(kind: AnomalyKind) -> &'static str {
    match kind {
        AnomalyKind::LostUpdates => "Which stock disagrees with its orders?",
        AnomalyKind::Oversold => "Which products sold more than we had?",
        AnomalyKind::DuplicateOrders => "Which requests placed several orders?",
        AnomalyKind::LostEvents => "Which orders lack their last event's effect?",
        AnomalyKind::DoubleShipments => "Which orders have several parcels?",
        AnomalyKind::StaleViews => "Which orders have a stale view?",
        AnomalyKind::StrandedUnits => "Which cancelled orders kept their unit?",
        _ => "Which units were returned twice?",
    }
}

/// Says what else a check matches or cannot see, and what to alert on.
pub const fn caveats(kind: AnomalyKind) -> [&'static str; 2] {
    match kind {
        AnomalyKind::LostUpdates => [
            "Orders in progress never appear here: each commits with its stock. pruned_orders counts the old orders that were deleted.",
            "Alert on any row. A lost update raises no error.",
        ],
        AnomalyKind::Oversold => ["A later restock hides an oversale.", "Alert on any row."],
        AnomalyKind::DuplicateOrders => [
            "SQL cannot see a retry that came without a key, or with a new one.",
            "Alert on any row, and watch the rate of client timeouts.",
        ],
        AnomalyKind::LostEvents => [
            "Events on their way, dead letters and cancellations without a saga also match. A lost \u{201c}paid\u{201d} before a \u{201c}shipped\u{201d} leaves no trace.",
            "Alert on rows that stay, and on failed publishes.",
        ],
        AnomalyKind::DoubleShipments => [
            "In your tables, an order that is split into parcels would also match.",
            "Alert on any row, and watch the rate of redeliveries.",
        ],
        AnomalyKind::StaleViews => [
            "An event that is on its way, lost or a dead letter also matches.",
            "Alert on rows that stay, and on consumer lag.",
        ],
        AnomalyKind::StrandedUnits => [
            "A \u{201c}cancelled\u{201d} that is still on its way also matches.",
            "Alert on rows that stay, and on dead letters.",
        ],
        _ => [
            "The check for lost updates misses these, because both returns are booked.",
            "Alert on any row, and watch the rate of redeliveries.",
        ],
    }
}

/// The title of a repair, and how the shop meets the conditions that its SQL names.
pub const fn method(kind: AnomalyKind) -> [&'static str; 2] {
    match kind {
        AnomalyKind::LostUpdates => [
            "Recount the stock from its orders",
            "Safe to run twice. The shop holds back this product's orders meanwhile. A negative amount means oversold.",
        ],
        AnomalyKind::StaleViews => [
            "Rebuild the view from the orders",
            "Safe to run twice: the view takes only a higher version. The shop skips orders whose events can still arrive.",
        ],
        AnomalyKind::LostEvents => [
            "Publish again, under the same ids",
            "Safe to run twice: it queues each event once, even one that is marked as sent. The shop skips orders whose events can still arrive.",
        ],
        _ => [
            "Return each unit once",
            "Safe to run twice: it looks for the compensation under the lock. The shop holds back this product's orders meanwhile.",
        ],
    }
}

/// The name of a kind on a switch.
pub fn kind_name(kind: AnomalyKind) -> String {
    kind.name().replace('_', " ")
}

/// The number of a check's rows.
pub fn row_count(rows: usize, shown: usize, is_truncated: bool) -> String {
    let all = format!("{}{}", if is_truncated { "over " } else { "" }, many(rows as u64, "row", "rows"));
    if shown < rows { format!("the first {shown} of {all}") } else { all }
}

/// The changes that a repair has made.
pub fn changes(result: &ActionResult) -> Option<String> {
    let Action::Repair { anomaly } = result.trigger else { return None };
    Some(match (anomaly, result.repair.as_ref()?.changed) {
        (_, 0) => "Nothing changed".to_owned(),
        (AnomalyKind::LostUpdates, count) => many(count, "product recounted", "products recounted"),
        (AnomalyKind::StaleViews, count) => many(count, "view rebuilt", "views rebuilt"),
        (AnomalyKind::LostEvents, count) => many(count, "event sent again", "events sent again"),
        (_, count) => many(count, "unit returned", "units returned"),
    })
}

/// Says how many orders a repair has left alone.
pub fn skipped(orders: u64) -> String {
    format!("Left alone: {} whose events can still arrive.", many(orders, "order", "orders"))
}

pub mod labels {
    use super::{many, texts};

    texts! {
        BUYER = "buyer";
        ON_ITS_WAY = "on its way";
        BROKER_DOWN = "broker down";
        WRITES = "1. writes";
        READS_NOTHING = "2. reads: no row";
        WAITS = "2. waits for v1";
        APPLIES = "3. applies it";
        APPLIES_LATE = "3. too late";
        NO_ROW = "no row";
        AFTER_THE_READ = "after the read";
        MY_ORDERS = "My orders";
        NO_ORDERS = "No orders yet";
        ONE_ORDER = "1 order";
        TRY_LATER = "503: try later";
        LOADING = "Loading\u{2026}";

        VIEW_HANDLER = "view handler";
        NOT_NEWER = "not newer";
        STALE = "stale";
        STILL_STALE = "still stale";
        REPAIRED = "repaired";
    }

    pub fn waited(ms: u32) -> String {
        format!("2. waited {:.1} s", f64::from(ms) / 1_000.0)
    }

    pub fn parcels(count: usize) -> String {
        many(count as u64, "parcel", "parcels")
    }
}
