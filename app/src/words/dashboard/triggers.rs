//! Holds the texts of the dashboard's triggers and first-visit suggestions.

use model::shop::PARTITIONS_MAX;
use model::shop::load::Throttle;

use super::{number, texts};

texts! {
    TITLE = "Traffic and triggers";
    TRAFFIC = "Traffic";
    MORE = "More";
    HINT = "Each button injects a fault. Try it with its protection on, then off.";
    NEEDS_POSTGRES = "Needs PostgreSQL: SQLite has no connection to cut. See Settings.";
    SUGGESTION = "Suggestion";
    TRY = "Try it";
    NEXT = "Next tip";
    DONE = "Done";
}

/// The button that makes room for another partition.
pub(crate) const RESET_AND_ADD: &str = "Reset the shop and add one";

/// Says why no partition can be added.
pub(crate) fn no_more_partitions() -> String {
    format!(
        "The shop has its {PARTITIONS_MAX} partitions. A reset removes the added ones, and empties the tables."
    )
}

/// Says which setting a trigger needs.
pub(crate) fn need(trigger: &str, setting: &str) -> String {
    format!("{trigger} needs {setting}.")
}

/// Each suggestion, before and after it was tried.
pub const TIPS: [(&str, &str); 3] = [
    (
        "Ship an order twice: switch the inbox off and deliver an event twice.",
        "Watch the copy pass. The button on the stage then switches the inbox on and repeats the trigger.",
    ),
    (
        "Lose an update: switch the stock protection off and send a burst of concurrent orders.",
        "Press Why? to see the SQL. Then fix it and repeat from the stage.",
    ),
    (
        "Survive an outage: switch all protections on and cut the broker.",
        "Orders go on, and their events wait in the outbox. End the outage and watch it drain.",
    ),
];

/// The position of a suggestion, counted from 1.
pub fn tip_number(number: usize) -> String {
    format!("{number} of {}", TIPS.len())
}

/// The slider's value.
pub fn rate(orders_per_s: u64) -> String {
    format!("{} orders/s", number(orders_per_s as f64))
}

/// Describes the slider.
pub(crate) const TRAFFIC_HELP: &str = "Background orders. A busy server lowers the default rate, so that presses stay fast. A rate that you set is kept.";

/// The page's status while a busy server has lowered the traffic.
pub(crate) const LIVE_BUT_BUSY: &str = "Live, server busy";

/// The rate in force while the server has lowered it.
pub(crate) fn throttled_rate(throttle: Throttle) -> String {
    let tenths = throttle.orders_per_min() / 6;
    if (1..100).contains(&tenths) {
        format!("{}.{} orders/s", tenths / 10, tenths % 10)
    } else {
        rate(tenths / 10)
    }
}

/// The reason for a lowered rate.
pub(crate) fn throttle_cause(throttle: Throttle) -> &'static str {
    if throttle == Throttle::Unwatched { "page was hidden" } else { "server is busy" }
}

/// Explains why a scene is delayed.
pub(crate) const SCENE_DELAYED: &str =
    "The server or an engine is busy, so this scene is slow. It goes on by itself.";
