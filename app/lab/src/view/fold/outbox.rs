//! Tracks the rows of the outbox and the state of each.

use std::collections::{BTreeMap, HashMap};

use super::{SpanKind, Stage};
use crate::journal::event::{Effect, Entry, Event, Fields, Marked, Record, Text, Value};
use crate::spec::names::{OUTBOX, PARKED, PLACE, SENT};

/// The raw field that reports how much log a slot still retains after it advanced.
const KEPT_BYTES: &str = "kept_bytes_of_log";
/// The step in which a relay reads the log.
const PEEK: &str = "peek";
/// The step in which a relay moves its slot behind all that it has sent.
pub(super) const ADVANCE: &str = "advance";

/// The committed contents of the outbox, according to the entries so far.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct Outbox {
    /// The rows by their ids.
    rows: BTreeMap<Text, OutboxRow>,
    /// By actor: what its open transaction wrote.
    open: HashMap<Text, Vec<(Text, OutboxRow)>>,
    /// By row: the relay that has locked it.
    locked: BTreeMap<Text, Text>,
    /// How many rows were sent and removed.
    pub removed: usize,
    /// Whether it is read from the database's log, where a parked row holds up all that were committed after it.
    is_log: bool,
    /// Whether a parked row holds up the later ones of its key.
    pub holds_keys: bool,
    /// How many bytes of log the database retains for the slot, as last reported.
    pub kept_bytes: Option<u64>,
}

/// One row.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct OutboxRow {
    /// The number that the engine gave it.
    pub place: i64,
    /// The event's id.
    pub id: Text,
    /// The order's key.
    pub key: Text,
    /// What its column says: `waits`, `parked`, `sent`.
    pub state: Text,
    /// Who has claimed it, if claims are written down.
    pub claimed_by: Text,
    /// Since when it is there, in run time.
    pub since_us: u64,
    /// The entry by which it is known to be committed.
    committed: u64,
    /// Since when the broker has its event.
    pub published_us: Option<u64>,
}

/// Where a row stands.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Standing {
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
    /// The broker has it, and the row does not say so.
    Unmarked,
    /// The broker has it, and the row says so, or the slot stands behind it.
    Sent,
}

impl Outbox {
    /// The rows in the order of their numbers.
    pub fn rows(&self) -> Vec<&OutboxRow> {
        let mut rows: Vec<&OutboxRow> = self.rows.values().collect();
        rows.sort_by_key(|row| row.place);
        rows
    }

    /// How many rows it has had, those that were removed among them.
    pub fn ever(&self) -> usize {
        self.rows.len() + self.removed
    }

    /// How many rows the broker has not got.
    pub fn depth(&self) -> usize {
        self.unsent().count()
    }

    /// Since when the oldest of these is there, in run time.
    pub fn oldest_since_us(&self) -> Option<u64> {
        self.unsent().map(|row| row.since_us).min()
    }

    /// Where a row stands.
    pub fn standing(&self, row: &OutboxRow) -> Standing {
        if row.state == SENT {
            return Standing::Sent;
        }
        if row.published_us.is_some() {
            return Standing::Unmarked;
        }
        if row.state == PARKED {
            return Standing::Parked;
        }
        let in_front = |front: &&OutboxRow| match self.is_log {
            _ if front.state != PARKED => false,
            true => front.committed < row.committed,
            false => front.key == row.key && front.place < row.place && self.holds_keys,
        };
        if let Some(front) = self.rows.values().find(in_front) {
            return Standing::Held(front.id.clone());
        }
        match row.claimed_by.as_str() {
            "" => self.locked.get(&row.id).cloned().map_or(Standing::Waits, Standing::Locked),
            by => Standing::Claimed(by.into()),
        }
    }

    /// Who has a row locked until the end of a transaction, whether it was sent meanwhile or not.
    pub fn locked_by(&self, row: &OutboxRow) -> Option<&Text> {
        self.locked.get(&row.id)
    }

    fn unsent(&self) -> impl Iterator<Item = &OutboxRow> {
        self.rows.values().filter(|row| row.published_us.is_none() && row.state != SENT)
    }

    /// A relay selected these rows; inside a transaction it also locked them.
    fn given(&mut self, entry: &Entry, rows: &[Record], is_open: bool) {
        let is_peek = is_step(entry, PEEK);
        self.is_log |= is_peek;
        for Record { row, fields } in rows.iter().filter(|record| record.row.table == OUTBOX) {
            // A commit whose answer was lost shows here at the latest. The log has a row as it was made, not as it is.
            if !is_peek || !self.rows.contains_key(&row.key) {
                self.put(row.key.clone(), read(&row.key, fields, entry));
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
}

impl Stage {
    /// Takes what concerns the outbox.
    pub(super) fn see_outbox(&mut self, entry: &Entry) {
        let actor = entry.actor.clone().unwrap_or_default();
        let is_open =
            self.lane(&actor).and_then(|lane| self.ongoing(lane, &[SpanKind::Transaction])).is_some();
        let outbox = &mut self.outbox;
        let kept = entry.raw.get(KEPT_BYTES).and_then(|kept| kept.parse().ok());
        outbox.kept_bytes = kept.or(outbox.kept_bytes);
        match &entry.event {
            Event::Header(header) => outbox.holds_keys = header.spec.knob("park_row_only") == 0,
            Event::Stored { row, now, committed, .. } if row.table == OUTBOX && !now.is_empty() => {
                let told = read(&row.key, now, entry);
                if *committed {
                    outbox.put(row.key.clone(), told);
                } else {
                    outbox.open.entry(actor).or_default().push((row.key.clone(), told));
                }
            }
            Event::Stored { row, effect: Effect::Removed, .. } if row.table == OUTBOX => {
                outbox.removed += usize::from(outbox.rows.remove(&row.key).is_some());
            }
            Event::Claimed { rows, .. } => outbox.given(entry, rows, is_open),
            Event::Marked(Marked { state, rows }) => {
                for id in rows {
                    let Some(row) = outbox.rows.get(id) else { continue };
                    let marked = OutboxRow { state: state.clone(), ..row.clone() };
                    if is_open {
                        outbox.open.entry(actor.clone()).or_default().push((id.clone(), marked));
                    } else {
                        outbox.put(id.clone(), marked);
                    }
                }
            }
            // No row of a log is marked: what the slot stands behind is not read again.
            Event::Note { .. } if is_step(entry, ADVANCE) => {
                let last = entry.operation.as_ref().and_then(|id| outbox.rows.get(id)?.published_us);
                let sent = outbox
                    .rows
                    .values_mut()
                    .filter(|row| row.published_us.is_some() && row.published_us <= last);
                sent.for_each(|row| row.state = SENT.into());
            }
            Event::Committed => {
                outbox.locked.retain(|_, by| *by != actor);
                for (id, mut row) in outbox.open.remove(&actor).unwrap_or_default() {
                    (row.since_us, row.committed) = (entry.at_us, entry.seq);
                    outbox.put(id, row);
                }
            }
            Event::RolledBack | Event::EngineRefused { .. } | Event::Crashed | Event::CutOff(_) => {
                outbox.locked.retain(|_, by| *by != actor);
                outbox.open.remove(&actor);
            }
            Event::Published { message, .. } => {
                if let Some(row) = outbox.rows.get_mut(&message.id) {
                    row.published_us.get_or_insert(entry.at_us);
                }
            }
            _ => {}
        }
    }
}

pub(super) fn is_step(entry: &Entry, label: &str) -> bool {
    entry.step.as_deref().is_some_and(|step| step.starts_with(label))
}

fn read(id: &str, fields: &Fields, entry: &Entry) -> OutboxRow {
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
