//! Defines the dashboard's metrics and shows them as tiles.

use std::sync::Arc;

use lab::shop::{Ordering, Protection, Protections, Sample, Stock};
use leptos::prelude::*;

use super::history::Series;
use super::state::Shop;
use crate::parts::tile::{Selectable, Tile};
use crate::platform::reactive::{Each, flag, text};
use crate::words::dashboard::metrics::{self as words, Names};
use crate::words::dashboard::number;

/// The number of points in a sparkline.
const SPARK_POINTS: u64 = 60;
/// The period that each point covers.
const SPARK_PERIOD_MS: u64 = 500;

/// A metric that a tile and the large chart can show.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Metric {
    Orders,
    Conflicts,
    Retries,
    Duplicates,
    Stale,
    Outbox,
    Lag,
    Latency,
    Fenced,
    Compensations,
    Buffer,
    Writers,
}

impl Metric {
    pub const ALL: [Self; 12] = [
        Self::Orders,
        Self::Conflicts,
        Self::Retries,
        Self::Duplicates,
        Self::Stale,
        Self::Outbox,
        Self::Lag,
        Self::Latency,
        Self::Fenced,
        Self::Compensations,
        Self::Buffer,
        Self::Writers,
    ];

    /// Returns the metric's name for tests, and its texts.
    pub const fn names(self) -> (&'static str, Names) {
        match self {
            Self::Orders => ("orders", words::ORDERS),
            Self::Conflicts => ("conflicts", words::CONFLICTS),
            Self::Retries => ("retries", words::RETRIES),
            Self::Duplicates => ("duplicates", words::DUPLICATES),
            Self::Stale => ("stale", words::STALE),
            Self::Outbox => ("outbox", words::OUTBOX),
            Self::Lag => ("lag", words::LAG),
            Self::Latency => ("latency", words::LATENCY),
            Self::Fenced => ("fenced", words::FENCED),
            Self::Compensations => ("compensations", words::COMPENSATIONS),
            Self::Buffer => ("buffer", words::BUFFER),
            Self::Writers => ("writers", words::WRITERS),
        }
    }

    /// Returns the metric's main series, and a second one for the large chart.
    pub fn series(self) -> (Series, Option<Series>) {
        use Series::{Level, Rate};
        match self {
            Self::Orders => (Rate(|all| all.orders), Some(Rate(|all| all.refused))),
            Self::Conflicts => (Rate(|all| all.conflicts), Some(Rate(|all| all.lock_waits))),
            Self::Retries => (Rate(|all| all.retries), None),
            Self::Duplicates => (Rate(|all| all.duplicates_dropped), Some(Rate(|all| all.requests_replayed))),
            Self::Stale => (Rate(|all| all.stale_events_ignored), None),
            Self::Outbox => (Level(|now| now.gauges.outbox_depth as f64), None),
            Self::Lag => (
                Level(|now| now.gauges.consumer_lag as f64),
                Some(Level(|now| now.gauges.dead_letters as f64)),
            ),
            Self::Latency => (
                Level(|now| now.latency.p95_us as f64 / 1e3),
                Some(Level(|now| now.latency.p50_us as f64 / 1e3)),
            ),
            Self::Fenced => (Rate(|all| all.writes_fenced), None),
            Self::Compensations => (Rate(|all| all.compensations), None),
            Self::Buffer => {
                (Rate(|all| all.events_buffered), Some(Level(|now| now.gauges.buffer_depth as f64)))
            }
            Self::Writers => (
                Level(busiest_writer),
                Some(Level(|now| now.gauges.writer_backlog.iter().sum::<u64>() as f64 - busiest_writer(now))),
            ),
        }
    }

    /// The metric in which a trigger of this kind shows best.
    pub fn moved_by(trigger: &str, protections: Protections) -> Option<Self> {
        let if_on = |protection, metric| if protections.is_on(protection) { metric } else { Self::Orders };
        match trigger {
            "burst" if protections.stock == Stock::AtomicUpdate => Some(Self::Orders),
            "burst" | "hot-key" if protections.stock == Stock::SingleWriter => Some(Self::Writers),
            "burst" => Some(if_on(Protection::Stock, Self::Conflicts)),
            "duplicate" => Some(if_on(Protection::Dedup, Self::Duplicates)),
            "lose-response" => Some(if_on(Protection::Requests, Self::Duplicates)),
            "pause-holder" if protections.stock == Stock::DistributedLock => Some(Self::Fenced),
            "decline-payment" => Some(if_on(Protection::Compensation, Self::Compensations)),
            "reorder" | "add-partition" | "poison" if protections.ordering == Ordering::Buffer => {
                Some(Self::Buffer)
            }
            "reorder" | "add-partition" => Some(if_on(Protection::Ordering, Self::Stale)),
            "slow-consumer" | "rebalance" | "poison" | "redrive" => Some(Self::Lag),
            _ => None,
        }
    }

    /// The tile's value and the words beside it.
    fn reading(self, shop: Shop) -> (String, String) {
        let now = number(shop.value(self.series().0));
        shop.sample.with(|sample| {
            let (counters, gauges) = (&sample.counters, &sample.gauges);
            match self {
                Self::Orders => (now, words::orders(counters.orders, counters.refused)),
                Self::Conflicts => (now, words::total(counters.conflicts)),
                Self::Retries => (now, words::total(counters.retries)),
                Self::Duplicates => (number(counters.duplicates_dropped as f64), words::IN_TOTAL.to_owned()),
                Self::Stale => (number(counters.stale_events_ignored as f64), words::IN_TOTAL.to_owned()),
                Self::Outbox => (now, words::oldest(gauges.outbox_oldest_ms)),
                Self::Lag => (now, words::dead_letters(gauges.dead_letters)),
                Self::Latency => words::latency(sample.latency),
                Self::Fenced => (number(counters.writes_fenced as f64), words::IN_TOTAL.to_owned()),
                Self::Compensations => (number(counters.compensations as f64), words::IN_TOTAL.to_owned()),
                Self::Buffer => {
                    (number(counters.events_buffered as f64), words::waiting(gauges.buffer_depth))
                }
                Self::Writers => (now, words::WRITERS.first.to_owned()),
            }
        })
    }
}

fn busiest_writer(sample: &Sample) -> f64 {
    sample.gauges.writer_backlog.iter().copied().max().unwrap_or(0) as f64
}

/// Renders a tile for each metric.
pub fn tiles(shop: Shop) -> AnyView {
    let tile = |metric: Metric| {
        let (name, names) = metric.names();
        let reading = Memo::new(move |_| metric.reading(shop));
        let series = Arc::new(move || {
            shop.with_history(|history, now| {
                history.peaks(metric.series().0, now, SPARK_PERIOD_MS, SPARK_POINTS)
            })
        });
        let select = Callback::new(move |()| {
            shop.has_picked_metric.set_value(true);
            shop.metric.set(metric);
        });
        view! {
            <Tile
                label=names.tile
                value=text(move || reading.get().0)
                detail=text(move || reading.get().1)
                series
                testid=format!("tile-{name}")
                selectable=Selectable { is_selected: flag(move || shop.metric.get() == metric), select }
            />
        }
    };
    view! {
        <section class="tiles dash-tiles" aria-label=words::TITLE>
            {Metric::ALL.map(tile).each()}
        </section>
    }
    .into_any()
}
