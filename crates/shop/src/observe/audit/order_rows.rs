//! Finds the anomalies of one order that has come to rest, from its rows and from what the broker received.

use model::journal::event::Record;

use crate::state::progress::{Order, OrderFindings};
use crate::state::schema::{CANCELLED, count, status};

/// What the tables have of one order, beside what should be in them.
pub(super) struct OrderRows<'a> {
    pub id: u64,
    pub product: &'a str,
    /// The version in the table `orders`.
    committed: u64,
    /// The highest version that a consumer has handled.
    pub handled: u64,
    /// The version in the view; 0 if the view has no row.
    pub shown: u64,
    /// The versions that committed, and whose events never reached the broker.
    pub lost_versions: Vec<u64>,
    pub shipments: u64,
    pub compensations: u64,
    is_cancelled: bool,
    has_buffered_event: bool,
}

impl<'a> OrderRows<'a> {
    /// `record` is the order's row in the audit's query, and `seen` what the shop's progress knows of the order.
    pub(super) fn new(record: &'a Record, seen: &Order) -> Self {
        let committed = count(record, "version");
        let mut lost_versions = Vec::new();
        for (version, has_reached_broker) in (1..=committed).zip(seen.reached) {
            if !has_reached_broker {
                lost_versions.push(version);
            }
        }
        Self {
            id: count(record, "id"),
            product: record.text("product"),
            committed,
            handled: u64::from(seen.handled),
            shown: count(record, "shown"),
            lost_versions,
            shipments: count(record, "shipments"),
            compensations: count(record, "compensations"),
            is_cancelled: record.text("status") == CANCELLED,
            has_buffered_event: count(record, "buffered") > 0,
        }
    }

    /// The status that this order had at a version.
    pub(super) fn status_at(&self, version: u64) -> &'static str {
        if self.is_cancelled && version > 1 { CANCELLED } else { status(version) }
    }

    pub(super) fn findings(&self) -> OrderFindings {
        // A buffered event was acknowledged, but is not meant to be in the view yet.
        let is_stale = self.shown < self.handled && !self.has_buffered_event;
        // A lost event is harmless if the order has shipped or was compensated all the same, and the view is current.
        // A stale view is an anomaly of its own, and is not blamed on the lost event.
        let lacks_effect = self.shipments + self.compensations == 0;
        let is_view_behind = self.shown < self.committed && !is_stale;
        OrderFindings {
            misses_events: !self.lost_versions.is_empty() && (lacks_effect || is_view_behind),
            lost_events: u32::try_from(self.lost_versions.len()).unwrap_or(u32::MAX),
            surplus_shipments: beyond_first(self.shipments),
            is_stale,
            is_stranded: self.is_cancelled && self.compensations == 0,
            surplus_compensations: beyond_first(self.compensations),
        }
    }
}

fn beyond_first(rows: u64) -> u32 {
    u32::try_from(rows.saturating_sub(1)).unwrap_or(u32::MAX)
}
