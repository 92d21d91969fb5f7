//! Lists the console's cards, in the order in which an order meets their subjects.

use model::shop::{AnomalyKind, Metric, Ordering, Protection, Protections, Sample, Stock};

use crate::dashboard::stage::triggers::Concern;
use crate::dashboard::state::history::Series::{self, Rate};
use crate::dashboard::text::cards;

const CONFLICTS: &str = "conflicts";
const RETRIES: &str = "retries";
const LOCK_WAITS: &str = "lock waits";
const WRONG: &str = "wrong";

/// A dashed line beside a card's main line.
pub struct SecondLine {
    pub label: &'static str,
    pub series: Series,
}

/// A large number of a card.
pub struct Figure {
    /// The number and its unit.
    pub read: fn(&Sample, Protections) -> (u64, &'static str),
    /// The metric whose tile this is. A rate has a small tile of its own instead.
    pub metric: Option<Metric>,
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
    /// The metrics that have their tile in the card. The first is the curve's main line.
    pub metrics: &'static [Metric],
    /// The main line's label in the legend.
    pub legend: &'static str,
    /// The red line's label.
    pub damage_legend: &'static str,
    pub second_line: fn(Protections) -> Option<SecondLine>,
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
            Figure { read: |now, _| (now.counters.conflicts, CONFLICTS), metric: None },
            Figure {
                read: |now, all| {
                    if retries(all) {
                        (now.counters.retries, RETRIES)
                    } else {
                        (now.counters.lock_waits, LOCK_WAITS)
                    }
                },
                metric: None,
            },
        ],
        metrics: &[Metric::Conflicts, Metric::Retries],
        legend: CONFLICTS,
        damage_legend: WRONG,
        second_line: |protections| {
            Some(if retries(protections) {
                SecondLine { label: RETRIES, series: Rate(|all| all.retries) }
            } else {
                SecondLine { label: LOCK_WAITS, series: Rate(|all| all.lock_waits) }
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
            metric: Some(Metric::Outbox),
        }],
        metrics: &[Metric::Outbox],
        legend: cards::UNSENT,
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
            Figure {
                read: |now, _| (now.counters.stale_events_ignored, cards::LATE_IGNORED),
                metric: Some(Metric::Stale),
            },
            Figure { read: |now, _| (now.counters.events_buffered, cards::BUFFERED), metric: None },
        ],
        metrics: &[Metric::Stale],
        legend: "ignored",
        damage_legend: WRONG,
        second_line: |protections| {
            let buffered = SecondLine { label: cards::BUFFERED, series: Rate(|all| all.events_buffered) };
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
            Figure {
                read: |now, _| (now.counters.duplicates_dropped, cards::DROPPED),
                metric: Some(Metric::Duplicates),
            },
            Figure { read: |now, _| (now.counters.requests_replayed, "responses replayed"), metric: None },
        ],
        metrics: &[Metric::Duplicates],
        legend: "events",
        damage_legend: WRONG,
        second_line: |_| Some(SecondLine { label: "requests", series: Rate(|all| all.requests_replayed) }),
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
    fn a_card_leads_to_its_chapter_and_has_the_switch_against_its_damage() {
        for card in &CARDS {
            assert!(CHAPTERS.iter().any(|it| it.title == card.title && it.scenes[0].name == card.scene));
            assert!(card.anomalies.iter().all(|kind| card.protections.contains(&kind.protection())));
            assert!(card.protections.iter().all(|protection| Concern::of(*protection) == card.concern));
        }
    }
}
