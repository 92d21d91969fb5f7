//! Holds the texts of the dashboard's frame, banners and settings.

pub(crate) mod afterwards;
pub(crate) mod brokers;
pub(crate) mod cards;
pub(crate) mod costs;
pub(crate) mod delivery;
pub mod flow;
pub mod integrity;
pub(crate) mod live_flow;
pub mod metrics;
pub(crate) mod race;
pub(crate) mod result;
pub mod sale;
pub(crate) mod scenes;
pub(crate) mod stage;
pub(crate) mod stepping;
pub mod triggers;
pub(crate) mod what_if;
pub(crate) mod why;

use std::ops::RangeInclusive;

use model::shop::{EngineNames, Notice, NoticeKind, Ordering, Protection, Protections, Stock};

/// Declares public text constants. Each text is its own documentation.
macro_rules! texts {
    ($($name:ident = $text:literal;)+) => { $(#[doc = $text] pub const $name: &str = $text;)+ };
}
use texts;

texts! {
    TITLE = "Dashboard";
    HEADING = "Live shop";
    OPEN = "Open the live dashboard";
    INVITATION = "A running shop on a real database. Inject faults, switch protections, and watch what breaks.";
    NO_SCRIPT = "The dashboard needs JavaScript to start a shop and follow it.";

    STARTING = "Starting";
    WAITING = "Waiting";
    LIVE = "Live";
    DEGRADED = "Outage";
    PAUSED = "Charts paused; the shop runs on";
    RECONNECTING = "Reconnecting";
    STOPPED = "Stopped";

    PAUSE = "Freeze";
    RESUME = "Unfreeze";
    RESET = "Reset";
    SETTINGS = "Settings";
    PRESENT = "Present";
    STOP_PRESENTING = "Stop presenting";
    CLOSE = "Close";
    DISMISS = "Dismiss";
    LOADING = "Loading\u{2026}";

    GONE = "This shop no longer exists. A shop ends when its server stops, or after ten minutes without a watcher. \
            A full server replaces it a minute after its page is closed.";
    START_AGAIN = "Start a new shop with the same settings";
    START_ON_DEFAULTS = "Use the built-in engines";
    TEACHERS_SHOP = "Teacher's shop";
    START_OWN = "Start my own shop";
    WATCHING = "You are watching this shop. Only its owner can use the triggers and switches.";
    NO_TEACHER = "The teacher's shop is not available right now.";
    TOO_MANY_COMMANDS = "Too many presses are waiting for the server. Try again in a moment.";
    A_TRIGGER = "the name of a trigger, such as duplicate or cut-broker";
    AN_ID = "the id of a shop";

    ROWS = "Rows";
    NO_ROWS = "The table is empty.";
    NO_MATCH = "No row matches the filter.";
    REFRESH = "Refresh";
    FILTER_ORDER = "Order";
    FILTER_PRODUCT = "Product";
    FILTER_WRONG = "Only wrong rows";
    AUDIT_COLUMN = "Audit";
    ABOUT_DEAD_LETTERS = "These events failed in every delivery. They wait in the server's memory for a redrive.";

    ENGINE_HELP = "Another engine starts a new shop with empty tables and the same settings.";
    PAYMENT_CHECK = "Payment check (simulated)";
    PAYMENT_CHECK_HELP = "A wait between reading the stock and writing it. A longer one makes more orders overlap.";
    SIMULATED_TITLE = "What is simulated?";
    REAL = "Every transaction runs on the database, and anomalies come from an audit of its tables. These parts are simulated:";

    CURL = "Place an order:";
    COPY = "Copy";
    COPIED = "Copied";
    COPY_MANUALLY = "Select it to copy";
}

/// The labels of the database, the broker and the lock service.
pub const PORTS: [&str; 3] = [super::DATABASE, super::BROKER, super::LOCK_SERVICE];

/// The list of what is simulated.
pub const SIMULATED: [&str; 6] = [
    "Customers, and the payment check, which only waits.",
    "Duplicates and reordering. They are injected in the network behind the broker, so partitioning does not prevent them.",
    "A lost response and a broker outage. The network drops the messages; the broker keeps running.",
    "Crashes. The service, the relay and the consumers are tasks in the server, which lose their work in progress and restart.",
    "A slow consumer, a poison message, and held events, which wait in the server's memory.",
    "The relay's speed limit, which makes a backlog drain slowly enough to watch.",
];

/// Formats a whole number with thousands separators.
pub fn number(value: f64) -> String {
    let mut digits = (value.round() as u64).to_string();
    for index in (1..digits.len()).rev().skip(2).step_by(3) {
        digits.insert(index, ',');
    }
    digits
}

/// A count with thousands separators, and its noun.
fn many(count: u64, one: &str, several: &str) -> String {
    format!("{} {}", number(count as f64), if count == 1 { one } else { several })
}

/// A control's help, with its keyboard shortcut.
pub(crate) fn with_key(help: &str, key: &str) -> String {
    format!("{help} Key: {key}")
}

/// The names of the shop's engines.
pub fn engines(names: &EngineNames) -> String {
    let names = [&names.store, &names.broker, &names.locks].map(String::as_str);
    names.into_iter().filter(|name| !name.is_empty()).collect::<Vec<_>>().join(" \u{b7} ")
}

/// The error for an invalid value in the URL.
pub fn ignored(key: &str, value: &str, expected: &str) -> String {
    format!("{key}={value} in the address was ignored: it must be {expected}.")
}

/// Describes the valid values of a number.
pub fn number_in(range: &RangeInclusive<u64>) -> String {
    format!("a whole number from {} to {}", range.start(), range.end())
}

/// Describes the valid values of a protection.
pub(crate) fn valid_values(protection: Protection) -> String {
    let names: Vec<&str> = match protection {
        Protection::Stock => Stock::ALL.iter().map(|stock| stock.name()).collect(),
        Protection::Ordering => Ordering::ALL.iter().map(|ordering| ordering.name()).collect(),
        _ => vec![Protections::OFF.value(protection), Protections::ON.value(protection)],
    };
    format!("one of {}", names.join(", "))
}

/// The label of a marker on the chart.
pub fn marker(notice: &Notice) -> String {
    match notice.kind {
        // For instance "Inbox off", or "Stock protection on: row lock".
        NoticeKind::Switch => notice.text.split(':').next().unwrap_or_default().to_owned(),
        _ => super::capital(notice.name.replace(['-', '_'], " ")),
    }
}

/// The label of a marker that stands for several notices.
pub fn merged_markers(kind: NoticeKind, count: u64) -> String {
    format!("{count} {}", if kind == NoticeKind::Switch { "switches" } else { "anomalies" })
}

/// The title over a table's rows.
pub fn newest_rows(table: &str) -> String {
    format!("Newest rows of {table}")
}

/// The label of a duration in a select.
pub fn milliseconds(value: &str) -> String {
    format!("{value} ms")
}

/// The command that places an order. A shared server also wants its join code.
pub fn curl(url: &str, is_shared: bool) -> String {
    let code = if is_shared { " -H 'interleave-join: JOIN-CODE'" } else { "" };
    format!("curl {url}{code} -H 'Content-Type: application/json' -d '{{}}'")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn thousands_are_separated() {
        assert_eq!(
            [0.4, 999.0, 1_000.0, 123_456.0, 1_234_567.0].map(number),
            ["0", "999", "1,000", "123,456", "1,234,567"]
        );
    }
}
