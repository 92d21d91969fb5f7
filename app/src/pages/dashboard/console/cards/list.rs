//! Lists the console's cards, in the order in which an order meets their subjects.

use lab::shop::{AnomalyKind, Metric, Ordering, Protection, Protections, Stock};

use crate::pages::dashboard::state::history::Series::{self, Rate};
use crate::parts::shop_stage::triggers::Concern;
use crate::words::dashboard::cards as words;

/// A dashed line beside a card's main line.
pub struct SecondLine {
    pub label: &'static str,
    pub series: Series,
}

/// The contents of one card.
pub struct ConsoleCard {
    pub concern: Concern,
    /// The end of the card's test ids.
    pub name: &'static str,
    pub title: &'static str,
    /// The first scene of the card's chapter.
    pub scene: &'static str,
    pub note: Option<&'static str>,
    /// The live numbers. The first is also the curve's main line.
    pub metrics: &'static [Metric],
    /// The main line's label in the legend.
    pub legend: &'static str,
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
        title: words::WRITES,
        scene: "lost-update",
        note: None,
        metrics: &[Metric::Conflicts, Metric::Retries],
        legend: words::CONFLICTS,
        second_line: |protections| match protections.stock {
            Stock::None | Stock::Optimistic => {
                Some(SecondLine { label: words::RETRIES, series: Rate(|all| all.retries) })
            }
            _ => Some(SecondLine { label: words::LOCK_WAITS, series: Rate(|all| all.lock_waits) }),
        },
        protections: &[Protection::Stock],
        anomalies: &[AnomalyKind::LostUpdates, AnomalyKind::Oversold],
    },
    ConsoleCard {
        concern: Concern::Outbox,
        name: "outbox",
        title: words::OUTBOX,
        scene: "dual-write",
        note: None,
        metrics: &[Metric::Outbox],
        legend: words::UNSENT,
        second_line: |_| None,
        protections: &[Protection::Publishing],
        anomalies: &[AnomalyKind::LostEvents],
    },
    ConsoleCard {
        concern: Concern::Ordering,
        name: "ordering",
        title: words::ORDERING,
        scene: "late-event",
        note: Some(words::BEHIND_BROKER),
        metrics: &[Metric::Stale],
        legend: words::IGNORED,
        second_line: |protections| {
            let buffered = SecondLine { label: words::BUFFERED, series: Rate(|all| all.events_buffered) };
            (protections.ordering == Ordering::Buffer).then_some(buffered)
        },
        protections: &[Protection::Ordering, Protection::Routing],
        anomalies: &[AnomalyKind::StaleViews],
    },
    ConsoleCard {
        concern: Concern::Duplicates,
        name: "duplicates",
        title: words::DUPLICATES,
        scene: "retried-request",
        note: None,
        metrics: &[Metric::Duplicates],
        legend: words::EVENTS,
        second_line: |_| {
            Some(SecondLine { label: words::REQUESTS, series: Rate(|all| all.requests_replayed) })
        },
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
    use lab::shop::scenes::CHAPTERS;

    use super::*;

    #[test]
    fn a_card_leads_to_its_chapter_and_has_the_switch_against_its_damage() {
        for card in &CARDS {
            assert!(CHAPTERS.iter().any(|it| it.title == card.title && it.scenes[0].name == card.scene));
            assert!(card.anomalies.iter().all(|kind| card.protections.contains(&kind.protection())));
            assert!(card.protections.iter().all(|protection| Concern::of(*protection) == card.concern));
        }
    }
}
