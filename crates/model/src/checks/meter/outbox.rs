//! Measures the outbox's depth, its longest wait and its drain rate.

use hashbrown::HashMap;

use crate::journal::event::{Effect, Entry, Event, OutageTarget, Text};
use crate::journal::metrics::Metrics;
use crate::spec::names::OUTBOX;

/// Tracks the outbox's pending rows.
#[derive(Debug, Default)]
pub(super) struct Outbox {
    /// The time at which each pending row was committed.
    waits_us: HashMap<Text, u64>,
    /// The rows that each actor's open transaction has inserted.
    open: HashMap<Text, Vec<Text>>,
    peak: u64,
    wait_us: u64,
    /// The time of the peak depth, shifted by the time that outages have stalled the outbox since.
    peak_us: u64,
    /// The number of current outages.
    outages: u64,
    /// During an outage: the time of the last publication or new peak.
    stalled_since_us: u64,
    drained_us: Option<u64>,
}

impl Outbox {
    /// A row counts from its commit to the first time that the broker has its event.
    pub(super) fn see(&mut self, entry: &Entry) {
        let actor = entry.actor.clone().unwrap_or_default();
        match &entry.event {
            Event::Stored { row, effect: Effect::Inserted, committed, .. } if row.table == OUTBOX => {
                self.open.entry(actor.clone()).or_default().push(row.key.clone());
                if *committed {
                    self.grows(&actor, entry.at_us);
                }
            }
            Event::Committed => self.grows(&actor, entry.at_us),
            Event::RolledBack | Event::EngineRefused { .. } | Event::Crashed | Event::CutOff(_) => {
                drop(self.open.remove(&actor))
            }
            Event::Published { message, .. } => {
                if let Some(since_us) = self.waits_us.remove(&message.id) {
                    self.stalled_since_us = entry.at_us;
                    let waited_us = entry.at_us.saturating_sub(since_us);
                    self.wait_us = self.wait_us.max(waited_us);
                    if self.waits_us.is_empty() {
                        self.drained_us.get_or_insert(entry.at_us);
                    }
                }
            }
            Event::OutageBegan(outage) if stops_relays(outage.port) => {
                if self.outages == 0 {
                    self.stalled_since_us = entry.at_us;
                }
                self.outages += 1;
            }
            Event::OutageEnded(outage) if stops_relays(outage.port) => {
                self.outages = self.outages.saturating_sub(1);
                if self.outages == 0 && self.drained_us.is_none() {
                    let stalled_us = entry.at_us.saturating_sub(self.stalled_since_us);
                    self.peak_us = self.peak_us.saturating_add(stalled_us);
                }
            }
            Event::FinalRead { .. } | Event::Interrupted { .. } => {
                // If a skipped row is still pending, the outbox has not drained.
                self.drained_us = self.drained_us.filter(|_| self.waits_us.is_empty());
                let waited_us = self.waits_us.values().map(|since_us| entry.at_us.saturating_sub(*since_us));
                self.wait_us = waited_us.fold(self.wait_us, u64::max);
            }
            _ => {}
        }
    }

    fn grows(&mut self, actor: &str, at_us: u64) {
        let rows = self.open.remove(actor).unwrap_or_default();
        self.waits_us.extend(rows.into_iter().map(|row| (row, at_us)));
        let depth = self.waits_us.len() as u64;
        if depth > self.peak {
            self.peak = depth;
            (self.peak_us, self.stalled_since_us, self.drained_us) = (at_us, at_us, None);
        }
    }

    /// Writes its figures into the metrics.
    pub(super) fn write_to(&self, metrics: &mut Metrics) {
        let drained = self.drained_us.map(|us| us.saturating_sub(self.peak_us) as f64 / 1e6);
        let drain = drained.filter(|seconds| *seconds > 0.0).map(|seconds| self.peak as f64 / seconds);
        metrics.outbox_drain_per_second = (drain.unwrap_or_default() * 10.0).round() / 10.0;
        (metrics.outbox_peak, metrics.outbox_wait_us) = (self.peak, self.wait_us);
    }
}

/// Whether an outage stops the relays. A lock service keeps working without one of its nodes.
fn stops_relays(port: OutageTarget) -> bool {
    matches!(port, OutageTarget::Broker | OutageTarget::Database)
}
