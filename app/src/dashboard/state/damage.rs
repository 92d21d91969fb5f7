//! Separates the anomalies that have a wrong row now from those that no longer have one.

use model::shop::{Anomalies, AnomalyKind, AuditSummary, Status};

/// The audit's totals, by what has become of them.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Damage {
    /// The anomalies that have a wrong row now. For lost events, this counts their orders.
    pub open: Anomalies,
    /// The anomalies that stay in the totals, but have left no wrong row.
    pub harmless: Anomalies,
    pub repaired: Anomalies,
}

impl Damage {
    pub fn of(status: &Status) -> Self {
        let mut open = status.open_damage();
        open.lost_events = status.orders_missing_events;
        Self { open, harmless: status.harmless, repaired: status.repaired }
    }

    /// Reduces a summary to the open anomalies, so that its `earlier` and `new` counts add up to them.
    pub fn open_part_of(&self, mut audit: AuditSummary) -> AuditSummary {
        for &kind in AnomalyKind::ALL {
            let open = self.open.of(kind);
            let earlier = match kind {
                AnomalyKind::LostEvents => audit.earlier_orders_missing_events.unwrap_or(0),
                // Pruning and restocking close the oldest anomalies first.
                _ => audit.earlier.of(kind).saturating_sub(self.harmless.of(kind)),
            };
            *audit.earlier.of_mut(kind) = earlier.min(open);
            *audit.new.of_mut(kind) = open.saturating_sub(earlier);
        }
        let is_closed = |kind: AnomalyKind| self.harmless.of(kind) > 0 && self.open.of(kind) == 0;
        audit.findings.retain(|finding| !finding.is_harmless && !is_closed(finding.kind));
        audit
    }

    /// The open anomalies of these kinds.
    pub fn count(&self, kinds: &[AnomalyKind]) -> u64 {
        kinds.iter().map(|kind| self.open.of(*kind)).sum()
    }
}
