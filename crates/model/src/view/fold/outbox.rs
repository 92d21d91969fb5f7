//! Tracks the rows of the outbox and the state of each.

use std::collections::{BTreeMap, HashMap};

use super::is_step;
use crate::journal::event::{Effect, Entry, Event, Fields, Marked, Record, Text, Value};
use crate::spec::names::{OUTBOX, PARKED, PLACE, SENT};

/// The raw field that reports how much log a slot still retains after it advanced.
const KEPT_BYTES: &str = "kept_bytes_of_log";
/// The step in which a relay reads the log.
const PEEK: &str = "peek";
/// The step in which a relay advances its slot past everything that it has sent.
const ADVANCE: &str = "advance";

/// The committed contents of the outbox, according to the entries so far.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct Outbox {
    /// The rows by their ids.
    rows: BTreeMap<Text, OutboxRow>,
    /// The writes of each actor's open transaction.
    open: HashMap<Text, Vec<(Text, OutboxRow)>>,
    /// The relay that has locked each row.
    locked: BTreeMap<Text, Text>,
    /// The number of rows that were sent and deleted.
    pub removed: usize,
    /// Whether the relay reads the database's log, where a parked row blocks every row committed after it.
    is_log: bool,
    /// Whether a parked row blocks the later rows of its key.
    pub holds_keys: bool,
    /// The bytes of log that the database retains for the slot, as last reported.
    pub kept_bytes: Option<u64>,
}

/// One row.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct OutboxRow {
    /// The sequence number that the database assigned.
    pub place: i64,
    /// The event's id.
    pub id: Text,
    /// The order's key.
    pub key: Text,
    /// The state column: `waits`, `parked` or `sent`.
    pub state: Text,
    /// The relay that claimed the row, if claims are stored.
    pub claimed_by: Text,
    /// The run time at which the row appeared.
    pub since_us: u64,
    /// The entry by which it is known to be committed.
    committed: u64,
    /// The run time at which its event was first published.
    pub published_us: Option<u64>,
}

/// The delivery status of an outbox row.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum OutboxRowStatus {
    /// Not sent yet.
    Waits,
    /// Claimed by a relay.
    Claimed(Text),
    /// Locked by a relay until its transaction ends.
    Locked(Text),
    /// Unreadable, and waiting for repair.
    Parked,
    /// It waits behind this parked row.
    Held(Text),
    /// Published, but not marked as sent.
    Unmarked,
    /// Published, and marked as sent or passed by the replication slot.
    Sent,
}

impl Outbox {
    /// The rows in the order of their numbers.
    pub fn rows(&self) -> Vec<&OutboxRow> {
        let mut rows: Vec<&OutboxRow> = self.rows.values().collect();
        rows.sort_by_key(|row| row.place);
        rows
    }

    /// Returns the number of rows ever added, including deleted ones.
    pub fn ever(&self) -> usize {
        self.rows.len() + self.removed
    }

    /// Returns the number of unpublished rows.
    pub fn depth(&self) -> usize {
        self.unsent().count()
    }

    /// Returns the run time at which the oldest unpublished row appeared.
    pub fn oldest_since_us(&self) -> Option<u64> {
        self.unsent().map(|row| row.since_us).min()
    }

    /// Returns a row's delivery status.
    pub fn standing(&self, row: &OutboxRow) -> OutboxRowStatus {
        if row.state == SENT {
            return OutboxRowStatus::Sent;
        }
        if row.published_us.is_some() {
            return OutboxRowStatus::Unmarked;
        }
        if row.state == PARKED {
            return OutboxRowStatus::Parked;
        }
        let in_front = |front: &&OutboxRow| match self.is_log {
            _ if front.state != PARKED => false,
            true => front.committed < row.committed,
            false => front.key == row.key && front.place < row.place && self.holds_keys,
        };
        if let Some(front) = self.rows.values().find(in_front) {
            return OutboxRowStatus::Held(front.id.clone());
        }
        match row.claimed_by.as_str() {
            "" => self.locked.get(&row.id).cloned().map_or(OutboxRowStatus::Waits, OutboxRowStatus::Locked),
            by => OutboxRowStatus::Claimed(by.into()),
        }
    }

    /// Returns the relay whose open transaction has locked a row, whether or not the row was sent.
    pub fn locked_by(&self, row: &OutboxRow) -> Option<&Text> {
        self.locked.get(&row.id)
    }

    fn unsent(&self) -> impl Iterator<Item = &OutboxRow> {
        self.rows.values().filter(|row| row.published_us.is_none() && row.state != SENT)
    }

    /// A relay selected these rows; inside a transaction it also locked them.
    fn selected(&mut self, entry: &Entry, rows: &[Record], is_open: bool) {
        let is_peek = is_step(entry, PEEK);
        self.is_log |= is_peek;
        for Record { row, fields } in rows.iter().filter(|record| record.row.table == OUTBOX) {
            // A commit with a lost response shows here at the latest. The log holds a row as it was inserted, not as it
            // is now.
            if !is_peek || !self.rows.contains_key(&row.key) {
                self.put(row.key.clone(), parse_row(&row.key, fields, entry));
            }
            if let Some(actor) = entry.actor.clone().filter(|_| is_open) {
                self.locked.insert(row.key.clone(), actor);
            }
        }
    }

    fn put(&mut self, id: Text, row: OutboxRow) {
        let before = self.rows.get(&id);
        let (since_us, committed) =
            before.map_or((row.since_us, row.committed), |before| (before.since_us, before.committed));
        let published_us = before.and_then(|before| before.published_us);
        self.rows.insert(id, OutboxRow { since_us, committed, published_us, ..row });
    }

    /// Updates the outbox from an entry. `is_open` says whether the entry's actor is in a transaction.
    pub(super) fn see(&mut self, entry: &Entry, is_open: bool) {
        let actor = entry.actor.clone().unwrap_or_default();
        let kept = entry.raw.get(KEPT_BYTES).and_then(|kept| kept.parse().ok());
        self.kept_bytes = kept.or(self.kept_bytes);
        match &entry.event {
            Event::Header(header) => self.holds_keys = header.spec.setting("park_row_only") == 0,
            Event::Stored { row, now, committed, .. } if row.table == OUTBOX && !now.is_empty() => {
                let written = parse_row(&row.key, now, entry);
                if *committed {
                    self.put(row.key.clone(), written);
                } else {
                    self.open.entry(actor).or_default().push((row.key.clone(), written));
                }
            }
            Event::Stored { row, effect: Effect::Removed, .. } if row.table == OUTBOX => {
                self.removed += usize::from(self.rows.remove(&row.key).is_some());
            }
            Event::Claimed { rows, .. } => self.selected(entry, rows, is_open),
            Event::Marked(Marked { state, rows }) => {
                for id in rows {
                    let Some(row) = self.rows.get(id) else { continue };
                    let marked = OutboxRow { state: state.clone(), ..row.clone() };
                    if is_open {
                        self.open.entry(actor.clone()).or_default().push((id.clone(), marked));
                    } else {
                        self.put(id.clone(), marked);
                    }
                }
            }
            // A log reader marks no rows: it does not read again what the slot has passed.
            Event::Note { .. } if is_step(entry, ADVANCE) => {
                let last = entry.operation.as_ref().and_then(|id| self.rows.get(id)?.published_us);
                let sent = self
                    .rows
                    .values_mut()
                    .filter(|row| row.published_us.is_some() && row.published_us <= last);
                sent.for_each(|row| row.state = SENT.into());
            }
            Event::Committed => {
                self.locked.retain(|_, by| *by != actor);
                for (id, mut row) in self.open.remove(&actor).unwrap_or_default() {
                    (row.since_us, row.committed) = (entry.at_us, entry.seq);
                    self.put(id, row);
                }
            }
            Event::RolledBack | Event::EngineRefused { .. } | Event::Crashed | Event::CutOff(_) => {
                self.locked.retain(|_, by| *by != actor);
                self.open.remove(&actor);
            }
            Event::Published { message, .. } => {
                if let Some(row) = self.rows.get_mut(&message.id) {
                    row.published_us.get_or_insert(entry.at_us);
                }
            }
            _ => {}
        }
    }
}

fn parse_row(id: &str, fields: &Fields, entry: &Entry) -> OutboxRow {
    let text = |column: &str| match fields.get(column) {
        Some(Value::Text(text)) => text.clone(),
        _ => Text::default(),
    };
    let place = match fields.get(PLACE) {
        Some(Value::Integer(place)) => *place,
        _ => 0,
    };
    OutboxRow {
        place,
        id: id.into(),
        key: text("key"),
        state: text("state"),
        claimed_by: text("claimed_by"),
        since_us: entry.at_us,
        committed: entry.seq,
        published_us: None,
    }
}
