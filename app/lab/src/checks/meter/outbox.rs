//! Measures the outbox's depth, its longest wait and its drain rate.

use hashbrown::HashMap;

use crate::journal::event::{Effect, Entry, Event, Port, Text};
use crate::journal::price::Price;
use crate::spec::names::OUTBOX;

/// How deep the outbox is, and since when.
#[derive(Debug, Default)]
pub(super) struct Outbox {
    /// By row: since when it waits.
    waits_us: HashMap<Text, u64>,
    /// By actor: the rows that its open transaction has put into the outbox.
    open: HashMap<Text, Vec<Text>>,
    peak: u64,
    wait_us: u64,
    /// When it was deepest, moved on by the time that outages have held it up since.
    peak_us: u64,
    /// How many outages there are now.
    outages: u64,
    /// In an outage: since when no row has left, and there has been no new peak.
    stands_since_us: u64,
    drained_us: Option<u64>,
}

impl Outbox {
    /// A row counts from its commit to the first time that the broker has its event.
    pub fn see(&mut self, entry: &Entry) {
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
                    self.stands_since_us = entry.at_us;
                    let waited_us = entry.at_us.saturating_sub(since_us);
                    self.wait_us = self.wait_us.max(waited_us);
                    if self.waits_us.is_empty() {
                        self.drained_us.get_or_insert(entry.at_us);
                    }
                }
            }
            Event::OutageBegan(outage) if stops_relays(outage.port) => {
                if self.outages == 0 {
                    self.stands_since_us = entry.at_us;
                }
                self.outages += 1;
            }
            Event::OutageEnded(outage) if stops_relays(outage.port) => {
                self.outages = self.outages.saturating_sub(1);
                if self.outages == 0 && self.drained_us.is_none() {
                    let stood_us = entry.at_us.saturating_sub(self.stands_since_us);
                    self.peak_us = self.peak_us.saturating_add(stood_us);
                }
            }
            Event::FinalRead { .. } | Event::Interrupted { .. } => {
                // A row that was passed over waits still, however quickly the others went.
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
            (self.peak_us, self.stands_since_us, self.drained_us) = (at_us, at_us, None);
        }
    }

    /// Writes its figures into the metrics.
    pub fn tell(&self, price: &mut Price) {
        let drained = self.drained_us.map(|us| us.saturating_sub(self.peak_us) as f64 / 1e6);
        let drain = drained.filter(|seconds| *seconds > 0.0).map(|seconds| self.peak as f64 / seconds);
        price.outbox_drain_per_second = (drain.unwrap_or_default() * 10.0).round() / 10.0;
        (price.outbox_peak, price.outbox_wait_us) = (self.peak, self.wait_us);
    }
}

/// A lock service does without one of its nodes.
fn stops_relays(port: Port) -> bool {
    matches!(port, Port::Broker | Port::Database)
}
