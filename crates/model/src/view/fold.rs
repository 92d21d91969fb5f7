//! Folds journal entries into the state of a run at one moment, with the same code on the server and in the browser.
//!
//! That state is what no single entry tells: who waits for whom, what the outbox holds, and which writes lost an
//! update.

mod charges;
mod leases;
mod locks;
mod lost_updates;
mod outages;
mod outbox;
mod waits;

use std::collections::HashSet;

use self::charges::Charges;
pub use self::leases::Leases;
use self::locks::HeldLocks;
use self::lost_updates::LostUpdates;
pub use self::outages::Outage;
pub use self::outbox::{Outbox, OutboxRow, OutboxRowStatus};
pub use self::waits::{Awaited, Wait, Waits};
use crate::journal::event::{Entry, Event, Text};

/// The spec name of the database that has a single write lock.
const SQLITE: &str = "sqlite";

/// The folded state of a run up to some entry.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct FoldedRun {
    /// The last entry that was folded.
    pub seq: u64,
    /// Run time of the latest entry.
    pub end_us: u64,
    /// The outbox, row by row.
    pub outbox: Outbox,
    /// The lock service.
    pub leases: Leases,
    /// The wait-for graph.
    pub waits: Waits,
    /// Whether any actor has waited for another.
    pub has_waits: bool,
    /// The outages, in the order in which they began.
    pub outages: Vec<Outage>,
    charges: Charges,
    locks: HeldLocks,
    lost_updates: LostUpdates,
    /// The actors that have an open transaction.
    in_transaction: HashSet<Text>,
    /// Whether the database has only a single, global write lock.
    has_one_lock: bool,
    /// Whether the run has rows with an amount, such as a stock or a balance.
    has_counters: bool,
    /// Whether an actor has published a message or called a service.
    has_sent: bool,
}

/// The way in which a transaction's writes and locks end.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum TransactionEnd {
    Committed,
    Undone,
}

impl FoldedRun {
    /// Folds a whole journal.
    pub fn of<'a>(entries: impl IntoIterator<Item = &'a Entry>) -> Self {
        let mut folded = Self::default();
        entries.into_iter().for_each(|entry| folded.see(entry));
        folded
    }

    /// Folds one more entry.
    pub fn see(&mut self, entry: &Entry) {
        self.seq = entry.seq;
        self.end_us = self.end_us.max(entry.at_us);
        let is_in_transaction = entry.actor.as_ref().is_some_and(|actor| self.in_transaction.contains(actor));
        self.outbox.see(entry, is_in_transaction);
        self.charges.see(entry);
        outages::see(&mut self.outages, entry);
        match &entry.event {
            Event::Header(header) => self.has_one_lock = header.spec.engine.store == SQLITE,
            Event::Setup { rows } | Event::FinalRead { rows, .. } => self.has_counters |= !rows.is_empty(),
            Event::Wrote { .. } => self.has_counters = true,
            Event::Published { .. } | Event::Called { .. } => self.has_sent = true,
            _ => {}
        }
        if let Some(actor) = &entry.actor {
            self.see_step(actor, entry);
        }
    }

    /// Whether the run is about messages, calls and tables, rather than the values of a few rows.
    pub fn has_messages(&self) -> bool {
        self.has_sent || !self.has_counters
    }

    /// Whether an entry is a committed write that replaced another actor's write without having read it.
    pub fn loses_update(&self, seq: u64) -> bool {
        self.lost_updates.contains(seq)
    }

    /// The number of charges that the payment provider is known to have made.
    pub fn charges(&self) -> i64 {
        self.charges.count()
    }

    fn see_step(&mut self, actor: &Text, entry: &Entry) {
        self.waits.see(actor, entry, &self.leases);
        self.has_waits |= self.waits.has(actor);
        for lease in self.leases.see(actor, entry) {
            self.waits.lease_is_free(&lease);
        }
        self.lost_updates.see(actor, entry);
        if let Some(locked) = self.locks.see(actor, entry) {
            self.waits.pass_lock(&locked, actor, self.has_one_lock);
        }
        if let Some(end) = self.transaction_end(entry) {
            self.locks.release(actor);
            self.lost_updates.end_transaction(actor, end);
            if end == TransactionEnd::Committed {
                self.waits.pass_to_next_unit(actor, &self.locks);
            }
        }
        if matches!(entry.event, Event::TransactionBegan { .. }) {
            self.in_transaction.insert(actor.clone());
        } else if leaves_transaction(entry) {
            self.in_transaction.remove(actor);
        }
    }

    fn transaction_end(&self, entry: &Entry) -> Option<TransactionEnd> {
        match &entry.event {
            Event::Committed => Some(TransactionEnd::Committed),
            Event::RolledBack | Event::Crashed | Event::CutOff(_) => Some(TransactionEnd::Undone),
            // PostgreSQL undoes the transaction of a refused statement at once; SQLite leaves that to the rollback.
            Event::EngineRefused { .. } if !self.has_one_lock => Some(TransactionEnd::Undone),
            _ => None,
        }
    }
}

/// Whether an actor's next statement runs outside its transaction.
fn leaves_transaction(entry: &Entry) -> bool {
    match &entry.event {
        Event::Committed | Event::RolledBack | Event::Crashed | Event::CutOff(_) => true,
        // No rollback follows a refused commit.
        Event::EngineRefused { .. } => is_step(entry, "commit"),
        _ => false,
    }
}

fn is_step(entry: &Entry, label: &str) -> bool {
    entry.step.as_deref().is_some_and(|step| step.starts_with(label))
}

/// Folds these events, each with its actor. Entry n is at n milliseconds.
#[cfg(test)]
fn fold_events(events: &[(&str, serde_json::Value)]) -> FoldedRun {
    let entry = |(seq, (actor, event)): (u64, &(&str, serde_json::Value))| {
        let entry = serde_json::json!({ "seq": seq, "at_us": seq * 1_000, "wall_us": 0, "actor": actor, "event": event });
        serde_json::from_value(entry).expect("an entry")
    };
    FoldedRun::of(&(1..).zip(events).map(entry).collect::<Vec<Entry>>())
}
