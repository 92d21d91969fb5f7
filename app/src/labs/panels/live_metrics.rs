//! Shows the counts and rates of a live run as tiles, computed from its entries as they arrive.

use std::sync::Arc;

use leptos::prelude::*;
use model::journal::event::{Entry, Event};
use model::spec::names::OUTBOX;
use model::view::fold::FoldedRun;

use super::metrics::labels;
use crate::labs::state::replay::Replay;
use crate::platform::reactive::{Each, Live, piece_when, text};
use crate::testids;
use crate::ui::labels::{CONFLICTS, LOCK_WAITS, RETRIES};
use crate::ui::tile::Tile;

/// The number of points in a sparkline.
const POINTS: u64 = 40;
/// While entries arrive, the tiles change once in this much run time.
const REFRESH_US: u64 = 200_000;
/// A rate is the average over this much run time.
const WINDOW_US: u64 = 2_000_000;

/// A kind of event that a tile counts.
struct Counter {
    name: &'static str,
    label: &'static str,
    /// Whether the tile is for runs with messages or for runs without; `None` for both.
    has_messages: Option<bool>,
    counts: fn(&Event) -> bool,
}

const COUNTERS: [Counter; 6] = [
    Counter {
        name: "operations",
        label: labels::OPERATIONS,
        has_messages: None,
        counts: |event| matches!(event, Event::OperationEnded { .. }),
    },
    Counter {
        name: "conflicts",
        label: CONFLICTS,
        has_messages: Some(false),
        counts: |event| matches!(event, Event::Conflict { .. }),
    },
    Counter {
        name: "retries",
        label: RETRIES,
        has_messages: None,
        counts: |event| matches!(event, Event::RetryPlanned { .. }),
    },
    Counter {
        name: "waits",
        label: LOCK_WAITS,
        has_messages: Some(false),
        counts: |event| matches!(event, Event::Blocked { .. }),
    },
    Counter {
        name: "published",
        label: labels::PUBLISHED,
        has_messages: Some(true),
        counts: |event| matches!(event, Event::Published { .. }),
    },
    Counter {
        name: "deliveries",
        label: labels::DELIVERIES,
        has_messages: Some(true),
        counts: |event| matches!(event, Event::Delivered { .. }),
    },
];

/// When each counter's events happened, in ascending run time.
#[derive(Default)]
struct Times {
    generation: u64,
    entries: usize,
    of: [Vec<u64>; COUNTERS.len()],
}

impl Times {
    /// Adds the entries that are new. Another generation is another run.
    fn extend(&mut self, generation: u64, entries: &[Entry]) {
        if generation != self.generation {
            *self = Self { generation, ..Self::default() };
        }
        for entry in entries.iter().skip(self.entries) {
            for (counter, times) in COUNTERS.iter().zip(&mut self.of) {
                if (counter.counts)(&entry.event) {
                    times.push(entry.at_us.max(times.last().copied().unwrap_or_default()));
                }
            }
        }
        self.entries = entries.len();
    }
}

/// The content of one tile.
#[derive(Debug, Clone, Default, PartialEq)]
struct Reading {
    value: String,
    detail: String,
    series: Vec<f64>,
}

/// The tiles; nothing unless the run is live.
#[component]
pub fn LiveMetrics(replay: Replay) -> impl IntoView {
    piece_when(move || replay.is_live(), move || view! { <Tiles replay /> })
}

#[component]
fn Tiles(replay: Replay) -> impl IntoView {
    let times = StoredValue::new(Times::default());
    // The end of the plotted time. It is exact once the run is over.
    let now = Memo::new(move |_| {
        let end_us = replay.with_folded(|folded| folded.end_us).unwrap_or_default();
        (replay.generation.get(), if replay.is_over() { end_us } else { end_us / REFRESH_US * REFRESH_US })
    });
    let has = move |read: fn(&FoldedRun) -> bool| replay.with_folded(read).unwrap_or_default();
    let counters = COUNTERS.iter().enumerate().map(|(index, counter)| {
        let wanted = counter.has_messages;
        let read = move || {
            let (generation, end_us) = now.get();
            times.update_value(|times| replay.with_entries(|entries| times.extend(generation, entries)));
            times.with_value(|times| counted(&times.of[index], end_us))
        };
        piece_when(
            move || wanted.is_none_or(|wanted| wanted == has(FoldedRun::has_messages)),
            move || tile(COUNTERS[index].name, COUNTERS[index].label, Memo::new(move |_| read())),
        )
    });
    let outbox = piece_when(
        move || has(|folded| folded.lane(OUTBOX).is_some()),
        move || {
            let reading = Memo::new(move |_| {
                let (_, end_us) = now.get();
                untrack(|| replay.with_folded(|folded| backlog(folded, end_us))).unwrap_or_default()
            });
            tile("outbox", "Outbox backlog", reading)
        },
    );
    view! {
        <div class="tiles live-metrics" role="group" aria-label="Live metrics" data-testid=testids::LIVE_METRICS>
            {outbox}
            {counters.each()}
        </div>
    }
}

fn tile(name: &str, label: &'static str, reading: Memo<Reading>) -> AnyView {
    let value = text(move || reading.with(|reading| reading.value.clone()));
    let detail = text(move || reading.with(|reading| reading.detail.clone()));
    let series: Live<Vec<f64>> = Arc::new(move || reading.with(|reading| reading.series.clone()));
    view! { <Tile label value detail series testid=format!("live-{name}") /> }.into_any()
}

/// Evenly spaced moments from the start of the run to `end_us`.
fn moments(end_us: u64) -> impl Iterator<Item = u64> {
    (0..=POINTS).map(move |point| end_us * point / POINTS)
}

/// The total up to `end_us`, and the rate over time.
fn counted(times: &[u64], end_us: u64) -> Reading {
    let until = |at_us: u64| times.partition_point(|time| *time <= at_us);
    let window_us = WINDOW_US.min(end_us / 4).max(1);
    let rate =
        |at_us: u64| (until(at_us) - until(at_us.saturating_sub(window_us))) as f64 * 1e6 / window_us as f64;
    Reading {
        value: until(end_us).to_string(),
        detail: per_second(rate(end_us)),
        series: moments(end_us).map(rate).collect(),
    }
}

/// The rows that wait in the outbox at `end_us`, and over time.
fn backlog(folded: &FoldedRun, end_us: u64) -> Reading {
    let levels = folded.lane(OUTBOX).map_or(&[][..], |lane| &folded.lanes[lane].levels);
    let until = |at_us: u64| &levels[..levels.partition_point(|level| level.at_us <= at_us)];
    let depth = |at_us: u64| until(at_us).last().map_or(0, |level| level.amount);
    Reading {
        value: depth(end_us).to_string(),
        detail: peak(until(end_us).iter().map(|level| level.amount).max().unwrap_or_default()),
        series: moments(end_us).map(|at_us| depth(at_us) as f64).collect(),
    }
}

/// The current rate on a tile.
fn per_second(rate: f64) -> String {
    if rate < 10.0 { format!("{rate:.1}/s") } else { format!("{rate:.0}/s") }
}

/// The highest backlog so far, on its tile.
fn peak(rows: i64) -> String {
    format!("peak {rows}")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn counter_shows_total_and_recent_rate() {
        let reading = counted(&[1_000_000, 7_000_000, 7_500_000, 9_000_000], 8_000_000);
        assert_eq!((reading.value.as_str(), reading.series.last()), ("3", Some(&1.0)));
        assert_eq!(counted(&[], 0).value, "0");
    }
}
