//! Defines the dashboard's metrics and shows them as tiles.

use crate::dashboard::state::Measurements;
use crate::dashboard::state::history::History;
use crate::dashboard::state::history::Series::{self, Level, Rate};
use crate::dashboard::text::number;
use crate::platform::reactive::{Each, flag, text};
use crate::ui::tile::{Selectable, Tile};
use crate::ui::units::count;
use std::sync::Arc;

use leptos::prelude::*;
use model::shop::{Latency, Metric, Sample};

/// Orders.
const ORDERS: Names = names_text("Orders/s", "Orders per second", "placed", "failed or refused");
/// Conflicts and lock waits.
const CONFLICTS: Names = names_text("Conflicts/s", "Contention per second", "conflicts", "lock waits");
/// Retries.
const RETRIES: Names = names_text("Retries/s", "Retries per second", "", "");
/// Duplicates.
const DUPLICATES: Names =
    names_text("Duplicates dropped", "Duplicates caught per second", "events dropped", "responses replayed");
/// Late events.
const STALE: Names = names_text("Late events ignored", "Late events ignored per second", "", "");
/// The outbox.
const OUTBOX: Names = names_text("Outbox depth", "Unsent rows in the outbox", "", "");
/// The broker's backlog.
const LAG: Names = names_text("Consumer lag", "Messages in the broker", "not acknowledged", "dead letters");
/// Latency.
const LATENCY: Names = names_text("Latency p95, ms", "Order latency in ms", "p95", "p50");
/// Writes that a fence rejected.
const FENCED: Names = names_text("Writes fenced", "Writes fenced per second", "", "");
/// Compensations.
const COMPENSATIONS: Names = names_text("Compensations", "Units returned per second", "", "");
/// The buffer.
const BUFFER: Names = names_text("Events buffered", "Early events", "buffered per second", "waiting");
/// The single writers' queues.
const WRITERS: Names = names_text("Writer backlog", "Orders at the writers", "busiest writer", "all others");

/// The number of points in a sparkline.
const SPARK_POINTS: u64 = 30;
/// The period that each point covers.
const SPARK_PERIOD_MS: u64 = 1_000;

/// The way in which a tile and the large chart show a metric.
pub struct MetricView {
    pub names: Names,
    /// The main series, and a second one for the large chart.
    pub series: (Series, Option<Series>),
    /// The tile's value and the words beside it, from the main series' current value.
    reading: fn(String, &Sample) -> (String, String),
}

/// The view of each metric, in the order of [`Metric`].
static VIEWS: [MetricView; Metric::ALL.len()] = [
    MetricView {
        names: ORDERS,
        series: (Rate(|all| all.orders), Some(Rate(|all| all.refused))),
        reading: |value, now| (value, orders(now.counters.orders, now.counters.refused)),
    },
    MetricView {
        names: CONFLICTS,
        series: (Rate(|all| all.conflicts), Some(Rate(|all| all.lock_waits))),
        reading: |value, now| (value, total(now.counters.conflicts)),
    },
    MetricView {
        names: RETRIES,
        series: (Rate(|all| all.retries), None),
        reading: |value, now| (value, total(now.counters.retries)),
    },
    MetricView {
        names: DUPLICATES,
        series: (Rate(|all| all.duplicates_dropped), Some(Rate(|all| all.requests_replayed))),
        reading: |_, now| in_total(now.counters.duplicates_dropped),
    },
    MetricView {
        names: STALE,
        series: (Rate(|all| all.stale_events_ignored), None),
        reading: |_, now| in_total(now.counters.stale_events_ignored),
    },
    MetricView {
        names: OUTBOX,
        series: (Level(|now| now.gauges.outbox_depth as f64), None),
        reading: |value, now| (value, oldest(now.gauges.outbox_oldest_ms)),
    },
    MetricView {
        names: LAG,
        series: (
            Level(|now| now.gauges.consumer_lag as f64),
            Some(Level(|now| now.gauges.dead_letters as f64)),
        ),
        reading: |value, now| (value, dead_letters(now.gauges.dead_letters)),
    },
    MetricView {
        names: LATENCY,
        series: (
            Level(|now| now.latency.p95_us as f64 / 1e3),
            Some(Level(|now| now.latency.p50_us as f64 / 1e3)),
        ),
        reading: |_, now| latency(now.latency),
    },
    MetricView {
        names: FENCED,
        series: (Rate(|all| all.writes_fenced), None),
        reading: |_, now| in_total(now.counters.writes_fenced),
    },
    MetricView {
        names: COMPENSATIONS,
        series: (Rate(|all| all.compensations), None),
        reading: |_, now| in_total(now.counters.compensations),
    },
    MetricView {
        names: BUFFER,
        series: (Rate(|all| all.events_buffered), Some(Level(|now| now.gauges.buffer_depth as f64))),
        reading: |_, now| (number(now.counters.events_buffered as f64), waiting(now.gauges.buffer_depth)),
    },
    MetricView {
        names: WRITERS,
        series: (
            Level(busiest_writer),
            Some(Level(|now| now.gauges.writer_backlog.iter().sum::<u64>() as f64 - busiest_writer(now))),
        ),
        reading: |value, _| (value, WRITERS.first.to_owned()),
    },
];

pub fn view_of(metric: Metric) -> &'static MetricView {
    &VIEWS[metric as usize]
}

fn in_total(count: u64) -> (String, String) {
    (number(count as f64), "total".to_owned())
}

fn busiest_writer(sample: &Sample) -> f64 {
    sample.gauges.writer_backlog.iter().copied().max().unwrap_or(0) as f64
}

/// A metric's value, and the words beside it.
pub fn reading(measurements: Measurements, metric: Metric) -> Memo<(String, String)> {
    let shown = view_of(metric);
    Memo::new(move |_| {
        let value = number(measurements.value(shown.series.0));
        measurements.sample.with(|sample| (shown.reading)(value, sample))
    })
}

/// Renders a tile for each of these metrics.
pub fn tiles(measurements: Measurements, metrics: impl Iterator<Item = Metric>) -> AnyView {
    let redraw = measurements.every(SPARK_PERIOD_MS);
    let tile = |metric: Metric| {
        let (name, shown, reading) = (metric.name(), view_of(metric), reading(measurements, metric));
        let peaks =
            move |history: &History, now| history.peaks(shown.series.0, now, SPARK_PERIOD_MS, SPARK_POINTS);
        let series = Arc::new(move || {
            let _ = redraw.get();
            untrack(|| measurements.with_history(peaks))
        });
        let select = Callback::new(move |()| measurements.pick(metric));
        view! {
            <Tile
                label=shown.names.tile
                value=text(move || reading.get().0)
                detail=text(move || reading.get().1)
                series
                testid=format!("tile-{name}")
                selectable=Selectable { is_selected: flag(move || measurements.metric.get() == metric), select }
            />
        }
    };
    view! {
        <section class="tiles dash-tiles" aria-label="Metrics: press one to chart it">
            {metrics.map(tile).each()}
        </section>
    }
    .into_any()
}

/// The labels of a metric.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Names {
    /// The label on its tile.
    pub tile: &'static str,
    /// The title of its chart.
    pub chart: &'static str,
    /// The first line's label in the legend; empty if there is only one line.
    pub first: &'static str,
    /// The second line's label in the legend.
    pub second: &'static str,
}

const fn names_text(
    tile: &'static str,
    chart: &'static str,
    first: &'static str,
    second: &'static str,
) -> Names {
    Names { tile, chart, first, second }
}

/// The events that are in the buffer now.
fn waiting(events: u64) -> String {
    format!("{} waiting", number(events as f64))
}

/// A counter's total, beside its rate.
fn total(total: u64) -> String {
    format!("{} total", number(total as f64))
}

/// The orders that were placed, or those that failed once there are any.
fn orders(placed: u64, refused: u64) -> String {
    if refused == 0 { total(placed) } else { format!("{} failed", number(refused as f64)) }
}

/// The age of the oldest unsent row, once it is worth a look.
fn oldest(ms: u64) -> String {
    if ms < 1_000 { String::new() } else { format!("oldest {} s", ms / 1_000) }
}

/// The dead letters, if there are any.
fn dead_letters(letters: u64) -> String {
    if letters == 0 { String::new() } else { count(letters, "dead letter", "dead letters") }
}

/// The 95th percentile, and the median beside it.
fn latency(Latency { p50_us, p95_us }: Latency) -> (String, String) {
    if p95_us == 0 {
        return ("\u{2013}".to_owned(), String::new());
    }
    let ms = |us: u64| if us < 9_950 { format!("{:.1}", us as f64 / 1e3) } else { number(us as f64 / 1e3) };
    (ms(p95_us), format!("p50 {}", ms(p50_us)))
}

/// A mark on the time axis.
pub(crate) fn ago(ms: u64) -> String {
    if ms == 0 { "now".to_owned() } else { format!("\u{2212}{} s", ms / 1_000) }
}

/// The chart for a screen reader.
pub(crate) fn summary(title: &str, peak: f64) -> String {
    format!("{title}: the peak in view is {}.", number(peak))
}
