//! Holds the texts of the dashboard's tiles and chart.

use model::shop::Latency;

use super::{number, texts};
use crate::words::units::count;

texts! {
    TITLE = "Metrics: press one to chart it";
    IN_TOTAL = "total";
    SPAN = "Time span";
}

/// The spans of the chart.
pub const SPANS: [&str; 2] = ["1 min", "5 min"];

/// The labels of a metric.
#[derive(Debug, Clone, Copy)]
pub struct Names {
    /// The label on its tile.
    pub tile: &'static str,
    /// The title of its chart.
    pub chart: &'static str,
    /// The first line's label in the legend; empty if there is only one line.
    pub first: &'static str,
    /// The second line's label in the legend.
    pub second: &'static str,
}

const fn names(tile: &'static str, chart: &'static str, first: &'static str, second: &'static str) -> Names {
    Names { tile, chart, first, second }
}

/// Orders.
pub const ORDERS: Names = names("Orders/s", "Orders per second", "placed", "failed or refused");
/// Conflicts and lock waits.
pub const CONFLICTS: Names = names("Conflicts/s", "Contention per second", "conflicts", "lock waits");
/// Retries.
pub const RETRIES: Names = names("Retries/s", "Retries per second", "", "");
/// Duplicates.
pub const DUPLICATES: Names =
    names("Duplicates dropped", "Duplicates caught per second", "events dropped", "responses replayed");
/// Late events.
pub const STALE: Names = names("Late events ignored", "Late events ignored per second", "", "");
/// The outbox.
pub const OUTBOX: Names = names("Outbox depth", "Unsent rows in the outbox", "", "");
/// The broker's backlog.
pub const LAG: Names = names("Consumer lag", "Messages in the broker", "not acknowledged", "dead letters");
/// Latency.
pub const LATENCY: Names = names("Latency p95, ms", "Order latency in ms", "p95", "p50");

/// Writes that a fence rejected.
pub(crate) const FENCED: Names = names("Writes fenced", "Writes fenced per second", "", "");
/// Compensations.
pub(crate) const COMPENSATIONS: Names = names("Compensations", "Units returned per second", "", "");
/// The buffer.
pub(crate) const BUFFER: Names = names("Events buffered", "Early events", "buffered per second", "waiting");
/// The single writers' queues.
pub(crate) const WRITERS: Names =
    names("Writer backlog", "Orders at the writers", "busiest writer", "all others");

/// The events that are in the buffer now.
pub(crate) fn waiting(events: u64) -> String {
    format!("{} waiting", number(events as f64))
}

/// A counter's total, beside its rate.
pub fn total(total: u64) -> String {
    format!("{} total", number(total as f64))
}

/// The orders that were placed, or those that failed once there are any.
pub(crate) fn orders(placed: u64, refused: u64) -> String {
    if refused == 0 { total(placed) } else { format!("{} failed", number(refused as f64)) }
}

/// The age of the oldest unsent row, once it is worth a look.
pub fn oldest(ms: u64) -> String {
    if ms < 1_000 { String::new() } else { format!("oldest {} s", ms / 1_000) }
}

/// The dead letters, if there are any.
pub fn dead_letters(letters: u64) -> String {
    if letters == 0 { String::new() } else { count(letters, "dead letter", "dead letters") }
}

/// The 95th percentile, and the median beside it.
pub fn latency(Latency { p50_us, p95_us }: Latency) -> (String, String) {
    if p95_us == 0 {
        return ("\u{2013}".to_owned(), String::new());
    }
    let ms = |us: u64| if us < 9_950 { format!("{:.1}", us as f64 / 1e3) } else { number(us as f64 / 1e3) };
    (ms(p95_us), format!("p50 {}", ms(p50_us)))
}

/// A mark on the time axis.
pub fn ago(ms: u64) -> String {
    if ms == 0 { "now".to_owned() } else { format!("\u{2212}{} s", ms / 1_000) }
}

/// The chart for a screen reader.
pub fn summary(title: &str, peak: f64) -> String {
    format!("{title}: the peak in view is {}.", number(peak))
}
