//! Holds the titles of the console's cards, and the other text that they share with further views.

use model::shop::{Anomalies, AnomalyKind};

use super::integrity::anomaly_count;
use super::many;

pub(crate) const UNSENT: &str = "unsent events";
pub(crate) const BUFFERED: &str = "buffered";
pub(crate) const LATE_IGNORED: &str = "late events ignored";
pub(crate) const DROPPED: &str = "copies dropped";

/// The open damage of one kind. Lost events are counted by their orders.
pub fn open_count(kind: AnomalyKind, count: u64) -> String {
    match kind {
        AnomalyKind::LostEvents => many(count, "order with lost events", "orders with lost events"),
        _ => anomaly_count(kind, count),
    }
}

/// The open damage of a card: each kind that has any, or else none of its first kind.
pub fn damage(open: &Anomalies, kinds: &[AnomalyKind]) -> Vec<String> {
    let mut shown: Vec<AnomalyKind> = kinds.iter().copied().filter(|kind| open.of(*kind) > 0).collect();
    if shown.is_empty() {
        shown.extend(kinds.first());
    }
    shown.into_iter().map(|kind| open_count(kind, open.of(kind))).collect()
}
