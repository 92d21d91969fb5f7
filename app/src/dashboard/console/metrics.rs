//! Defines the dashboard's metrics and shows them as tiles.

use crate::pages::dashboard::state::history::History;
use std::sync::Arc;

use leptos::prelude::*;
use model::shop::{Metric, Sample};

use crate::pages::dashboard::state::Measurements;
use crate::pages::dashboard::state::history::Series::{self, Level, Rate};
use crate::parts::tile::{Selectable, Tile};
use crate::platform::reactive::{Each, flag, text};
use crate::words::dashboard::metrics::{self as words, Names};
use crate::words::dashboard::number;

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
        names: words::ORDERS,
        series: (Rate(|all| all.orders), Some(Rate(|all| all.refused))),
        reading: |value, now| (value, words::orders(now.counters.orders, now.counters.refused)),
    },
    MetricView {
        names: words::CONFLICTS,
        series: (Rate(|all| all.conflicts), Some(Rate(|all| all.lock_waits))),
        reading: |value, now| (value, words::total(now.counters.conflicts)),
    },
    MetricView {
        names: words::RETRIES,
        series: (Rate(|all| all.retries), None),
        reading: |value, now| (value, words::total(now.counters.retries)),
    },
    MetricView {
        names: words::DUPLICATES,
        series: (Rate(|all| all.duplicates_dropped), Some(Rate(|all| all.requests_replayed))),
        reading: |_, now| in_total(now.counters.duplicates_dropped),
    },
    MetricView {
        names: words::STALE,
        series: (Rate(|all| all.stale_events_ignored), None),
        reading: |_, now| in_total(now.counters.stale_events_ignored),
    },
    MetricView {
        names: words::OUTBOX,
        series: (Level(|now| now.gauges.outbox_depth as f64), None),
        reading: |value, now| (value, words::oldest(now.gauges.outbox_oldest_ms)),
    },
    MetricView {
        names: words::LAG,
        series: (
            Level(|now| now.gauges.consumer_lag as f64),
            Some(Level(|now| now.gauges.dead_letters as f64)),
        ),
        reading: |value, now| (value, words::dead_letters(now.gauges.dead_letters)),
    },
    MetricView {
        names: words::LATENCY,
        series: (
            Level(|now| now.latency.p95_us as f64 / 1e3),
            Some(Level(|now| now.latency.p50_us as f64 / 1e3)),
        ),
        reading: |_, now| words::latency(now.latency),
    },
    MetricView {
        names: words::FENCED,
        series: (Rate(|all| all.writes_fenced), None),
        reading: |_, now| in_total(now.counters.writes_fenced),
    },
    MetricView {
        names: words::COMPENSATIONS,
        series: (Rate(|all| all.compensations), None),
        reading: |_, now| in_total(now.counters.compensations),
    },
    MetricView {
        names: words::BUFFER,
        series: (Rate(|all| all.events_buffered), Some(Level(|now| now.gauges.buffer_depth as f64))),
        reading: |_, now| {
            (number(now.counters.events_buffered as f64), words::waiting(now.gauges.buffer_depth))
        },
    },
    MetricView {
        names: words::WRITERS,
        series: (
            Level(busiest_writer),
            Some(Level(|now| now.gauges.writer_backlog.iter().sum::<u64>() as f64 - busiest_writer(now))),
        ),
        reading: |value, _| (value, words::WRITERS.first.to_owned()),
    },
];

pub fn view_of(metric: Metric) -> &'static MetricView {
    &VIEWS[metric as usize]
}

fn in_total(count: u64) -> (String, String) {
    (number(count as f64), words::IN_TOTAL.to_owned())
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
        <section class="tiles dash-tiles" aria-label=words::TITLE>
            {metrics.map(tile).each()}
        </section>
    }
    .into_any()
}
