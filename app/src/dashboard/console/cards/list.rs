//! Lists the console's cards, in the order in which an order meets their subjects.

use model::shop::{AnomalyKind, Ordering, Protection, Protections, Sample, Setting, Stock};

use crate::dashboard::stage::triggers::Concern;
use crate::dashboard::state::history::Series::{self, Level, Rate};
use crate::dashboard::text::cards;

const CONFLICTS: &str = "conflicts";
const RETRIES: &str = "retries";
const LOCK_WAITS: &str = "lock waits";
const REPLAYED: &str = "responses replayed";
const WRONG: &str = "wrong";

/// One line of a curve.
#[derive(Clone, Copy)]
pub struct Line {
    pub label: &'static str,
    pub series: Series,
}

/// A large number of a card.
pub struct Figure {
    /// The number and its unit.
    pub read: fn(&Sample, Protections) -> (u64, &'static str),
    /// A few words after the unit.
    pub note: fn(&Sample) -> String,
    pub testid: Option<&'static str>,
}

impl Figure {
    const fn of(read: fn(&Sample, Protections) -> (u64, &'static str)) -> Self {
        Self { read, note: |_| String::new(), testid: None }
    }
}

/// The curve of what a card's protection costs.
pub struct Cost {
    pub title: &'static str,
    pub line: Line,
    pub second_line: Option<Line>,
    pub unit: &'static str,
}

/// A time for a curve, which has a gap where nothing was measured.
fn milliseconds(us: Option<u64>) -> f64 {
    us.filter(|us| *us > 0).map_or(f64::NAN, |us| us as f64 / 1e3)
}

/// A figure's unit after the number 1.
pub fn singular(unit: &'static str) -> &'static str {
    match unit {
        CONFLICTS => "conflict",
        RETRIES => "retry",
        LOCK_WAITS => "lock wait",
        REPLAYED => "response replayed",
        cards::UNSENT => "unsent event",
        cards::LATE_IGNORED => "late event ignored",
        cards::DROPPED => "copy dropped",
        _ => unit,
    }
}

/// The age of the oldest unsent row, once it is worth a look.
fn oldest(now: &Sample) -> String {
    match now.gauges.outbox_oldest_ms / 1_000 {
        0 => String::new(),
        seconds => format!("oldest {seconds} s"),
    }
}

/// Whether orders that meet at a row retry. Under the other protections they wait.
const fn retries(protections: Protections) -> bool {
    matches!(protections.stock, Stock::None | Stock::Optimistic)
}

/// The contents of one card.
pub struct ConsoleCard {
    pub concern: Concern,
    /// The end of the card's test ids.
    pub name: &'static str,
    pub title: &'static str,
    /// The first scene of the card's chapter.
    pub scene: &'static str,
    /// The large numbers: totals since the reset, or a level.
    pub figures: &'static [Figure],
    /// The main line of the upper curve.
    pub line: Line,
    /// The red line's label.
    pub damage_legend: &'static str,
    pub second_line: fn(Protections) -> Option<&'static Line>,
    pub cost: Cost,
    pub settings: &'static [Setting],
    /// The switches, the main one first.
    pub protections: &'static [Protection],
    /// The damage that those switches prevent.
    pub anomalies: &'static [AnomalyKind],
}

pub static CARDS: [ConsoleCard; 4] = [
    ConsoleCard {
        concern: Concern::Writes,
        name: "writes",
        title: "Concurrent writes",
        scene: "lost-update",
        figures: &[
            Figure::of(|now, _| (now.counters.conflicts, CONFLICTS)),
            Figure::of(|now, all| {
                if retries(all) {
                    (now.counters.retries, RETRIES)
                } else {
                    (now.counters.lock_waits, LOCK_WAITS)
                }
            }),
        ],
        line: Line { label: CONFLICTS, series: Rate(|all| all.conflicts) },
        cost: Cost {
            title: "Response time",
            line: Line { label: "p95", series: Level(|now| milliseconds(Some(now.latency.p95_us))) },
            second_line: Some(Line {
                label: "p50",
                series: Level(|now| milliseconds(Some(now.latency.p50_us))),
            }),
            unit: " ms",
        },
        settings: &[
            Setting::HotShare,
            Setting::PaymentCheckMs,
            Setting::Attempts,
            Setting::Backoff,
            Setting::BackoffMs,
            Setting::Replicas,
        ],
        damage_legend: WRONG,
        second_line: |protections| {
            Some(if retries(protections) {
                &Line { label: RETRIES, series: Rate(|all| all.retries) }
            } else {
                &Line { label: LOCK_WAITS, series: Rate(|all| all.lock_waits) }
            })
        },
        protections: &[Protection::Stock, Protection::Compensation],
        anomalies: &[AnomalyKind::LostUpdates, AnomalyKind::Oversold, AnomalyKind::StrandedUnits],
    },
    ConsoleCard {
        concern: Concern::Outbox,
        name: "outbox",
        title: "Outbox",
        scene: "dual-write",
        figures: &[Figure {
            read: |now, _| (now.gauges.outbox_depth, cards::UNSENT),
            note: oldest,
            testid: Some("tile-outbox-value"),
        }],
        line: Line { label: cards::UNSENT, series: Level(|now| now.gauges.outbox_depth as f64) },
        cost: Cost {
            title: "From commit to consumer",
            line: Line { label: "p50", series: Level(|now| milliseconds(now.handling.map(|it| it.p50_us))) },
            second_line: Some(Line {
                label: "p95",
                series: Level(|now| milliseconds(now.handling.map(|it| it.p95_us))),
            }),
            unit: " ms",
        },
        settings: &[Setting::RelayPollMs, Setting::RelayBatch, Setting::RelayLimitPerS],
        damage_legend: "events lost/s",
        second_line: |_| None,
        protections: &[Protection::Publishing],
        anomalies: &[AnomalyKind::LostEvents],
    },
    ConsoleCard {
        concern: Concern::Ordering,
        name: "ordering",
        title: "Order of messages",
        scene: "late-event",
        figures: &[
            Figure::of(|now, _| (now.counters.stale_events_ignored, cards::LATE_IGNORED)),
            Figure::of(|now, _| (now.counters.events_buffered, cards::BUFFERED)),
        ],
        line: Line { label: "ignored", series: Rate(|all| all.stale_events_ignored) },
        cost: Cost {
            title: "Consumer lag",
            line: Line { label: "events waiting", series: Level(|now| now.gauges.consumer_lag as f64) },
            second_line: Some(Line {
                label: "dead letters",
                series: Level(|now| now.gauges.dead_letters as f64),
            }),
            unit: "",
        },
        settings: &[
            Setting::Consumers,
            Setting::HandlerMs,
            Setting::HandlerAttempts,
            Setting::HandlerRetryMs,
        ],
        damage_legend: WRONG,
        second_line: |protections| {
            let buffered = &Line { label: cards::BUFFERED, series: Rate(|all| all.events_buffered) };
            (protections.ordering == Ordering::Buffer).then_some(buffered)
        },
        protections: &[Protection::Ordering, Protection::Routing],
        anomalies: &[AnomalyKind::StaleViews],
    },
    ConsoleCard {
        concern: Concern::Duplicates,
        name: "duplicates",
        title: "Duplicates",
        scene: "retried-request",
        figures: &[
            Figure::of(|now, _| (now.counters.duplicates_dropped, cards::DROPPED)),
            Figure::of(|now, _| (now.counters.requests_replayed, REPLAYED)),
        ],
        line: Line { label: "events", series: Rate(|all| all.duplicates_dropped) },
        cost: Cost {
            title: "Inbox size",
            line: Line { label: "rows", series: Level(|now| now.gauges.inbox_rows as f64) },
            second_line: None,
            unit: "",
        },
        settings: &[Setting::InboxKeepsS, Setting::DuplicateDelayS, Setting::ClientTimeoutMs],
        damage_legend: WRONG,
        second_line: |_| Some(&Line { label: "requests", series: Rate(|all| all.requests_replayed) }),
        protections: &[Protection::Dedup, Protection::Requests],
        anomalies: &[
            AnomalyKind::DoubleShipments,
            AnomalyKind::DuplicateOrders,
            AnomalyKind::DoubleCompensations,
        ],
    },
];

#[cfg(test)]
mod tests {
    use model::shop::scenes::CHAPTERS;

    use super::*;

    #[test]
    fn the_cards_count_each_anomaly_once() {
        let mut counted: Vec<AnomalyKind> = CARDS.iter().flat_map(|card| card.anomalies).copied().collect();
        counted.sort();
        assert_eq!(counted, AnomalyKind::ALL);
    }

    #[test]
    fn each_setting_but_the_traffic_is_on_one_card() {
        let mut shown: Vec<Setting> = CARDS.iter().flat_map(|card| card.settings).copied().collect();
        shown.sort();
        assert_eq!(shown, Setting::ALL[1..]);
    }

    #[test]
    fn a_card_leads_to_its_chapter_and_has_the_switch_against_its_damage() {
        for card in &CARDS {
            assert!(CHAPTERS.iter().any(|it| it.title == card.title && it.scenes[0].name == card.scene));
            assert!(card.anomalies.iter().all(|kind| card.protections.contains(&kind.protection())));
            assert!(card.protections.iter().all(|protection| Concern::of(*protection) == card.concern));
        }
    }
}
