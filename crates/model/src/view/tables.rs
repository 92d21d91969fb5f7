//! Reconstructs the contents of tables and partitions at any point of a journal.
//!
//! Tables show committed data only. A commit whose response was lost appears when a read finds one of its
//! rows, in the final read at the latest. The same goes for leases, which no earlier entry reports as rows.

use std::collections::{BTreeMap, HashMap};

use crate::journal::event::{
    Counter, DeadLettered, Effect, Entry, Event, Fields, Marked, Pruned, Redriven, RowRef, Text, Value,
};
use crate::spec::counters::{ACCOUNTS as ACCOUNTS_TABLE, Counters, STOCK, TEST};
use crate::spec::names::request_of;
use crate::spec::names::{ACCOUNTS, COMMIT, OUTBOX};

/// The tables and partitions at one moment.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct Tables {
    /// Every row, ordered by table and key.
    pub rows: BTreeMap<RowRef, Fields>,
    /// The broker's partitions, by their numbers.
    pub partitions: Vec<Partition>,
    /// The number of the retry topic's partition, where there may be one.
    pub retry: Option<u64>,
    /// The writes of open transactions, each with its actor; `None` for a deleted row.
    open: Vec<(Text, RowRef, Option<Fields>)>,
    /// The writes of commits that got no response, each with the entry of that commit.
    unknown_commits: Vec<(u64, RowRef, Option<Fields>)>,
    /// For each operation: the source row, the quantity and the target row.
    requests: HashMap<Text, (RowRef, i64, Option<RowRef>)>,
    /// The delivered copies: the actor, the message, and its partition and offset.
    delivered: Vec<(Text, Text, u64, u64)>,
}

/// A partition of the broker.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct Partition {
    /// The offset that the next message will have.
    pub next: u64,
    /// The offsets of the unacknowledged messages.
    pub open: Vec<u64>,
}

impl Partition {
    /// Everything before this offset was acknowledged.
    pub fn acknowledged(&self) -> u64 {
        self.open.iter().copied().min().unwrap_or(self.next)
    }
}

impl Tables {
    /// Reconstructs the state after a prefix of a journal.
    pub fn after(entries: &[Entry]) -> Self {
        let mut tables = Self::default();
        entries.iter().for_each(|entry| tables.observe(entry));
        tables
    }

    /// The rows that an entry wrote, with the sale or the posting that belongs to a counter's change.
    pub fn written_by(&self, entry: &Entry) -> Vec<RowRef> {
        match &entry.event {
            Event::Wrote { row, .. } => {
                let record = self.recorded(row, entry.operation.as_deref().unwrap_or_default());
                std::iter::once(row.clone()).chain(record.map(|(row, _)| row)).collect()
            }
            Event::Stored { row, effect, .. } if *effect != Effect::Unchanged => vec![row.clone()],
            _ => Vec::new(),
        }
    }

    fn observe(&mut self, entry: &Entry) {
        let actor = entry.actor.clone().unwrap_or_default();
        self.see_doubts(&actor, entry);
        if let Event::Setup { rows } | Event::FinalRead { rows, .. } = &entry.event {
            for row in rows {
                self.put(row.row.clone(), Some(counter(&row.row.table, &row.counter)));
            }
        }
        match &entry.event {
            Event::Header(header) => self.retry = crate::spec::partitions::retry_partition(&header.spec),
            Event::FinalRead { records, sales, .. } => {
                let is_bank = self.rows.keys().any(|row| row.table == ACCOUNTS);
                let table = if is_bank { &ACCOUNTS_TABLE } else { &STOCK };
                for sale in sales {
                    let (row, fields) = record(table, &sale.operation, &sale.key, sale.quantity);
                    self.put(row, Some(fields));
                }
                for record in records {
                    self.put(record.row.clone(), Some(record.fields.clone()));
                }
            }
            Event::Wrote { row, now, committed, .. } => {
                self.write(actor.clone(), row.clone(), Some(counter(&row.table, now)), *committed);
                // The same transaction inserts the record of the change.
                if let Some((row, fields)) =
                    self.recorded(row, entry.operation.as_deref().unwrap_or_default())
                {
                    self.write(actor, row, Some(fields), *committed);
                }
            }
            Event::OperationBegan { row, quantity, to } => {
                let requests = (row.clone(), *quantity, to.clone());
                self.requests.insert(entry.operation.clone().unwrap_or_default(), requests);
            }
            Event::Stored { row, effect, now, committed } if *effect != Effect::Unchanged => {
                let now = (*effect != Effect::Removed).then(|| now.clone());
                self.write(actor, row.clone(), now, *committed);
            }
            Event::Pruned(Pruned { table, rows, committed }) => {
                for key in rows {
                    let row = RowRef { table: table.clone(), key: key.clone() };
                    self.write(actor.clone(), row, None, *committed);
                }
            }
            Event::Marked(Marked { state, rows }) => {
                for key in rows {
                    let row = RowRef { table: OUTBOX.into(), key: key.clone() };
                    if let Some(fields) = self.rows.get_mut(&row) {
                        fields.insert("state".into(), Value::Text(state.clone()));
                    }
                }
            }
            Event::Committed => self.end(&actor, true),
            Event::RolledBack | Event::EngineRefused { .. } | Event::Crashed | Event::CutOff(_) => {
                self.end(&actor, false);
            }
            _ => self.see_message(&actor, entry),
        }
    }

    /// Tracks commits with unknown outcome, and settles each when a read finds or misses one of its rows.
    fn see_doubts(&mut self, actor: &Text, entry: &Entry) {
        match &entry.event {
            Event::CutOff(_) if entry.step.as_deref().is_some_and(|step| step.starts_with(COMMIT)) => {
                for (_, row, now) in self.open.iter().filter(|(by, ..)| by == actor) {
                    self.unknown_commits.push((entry.seq, row.clone(), now.clone()));
                }
            }
            Event::Stored { row, effect, .. } => self.settle(row, *effect != Effect::Inserted),
            Event::Looked { row, found: Some(_) } => self.settle(row, true),
            Event::Claimed { rows, .. } => rows.iter().for_each(|record| self.settle(&record.row, true)),
            _ => {}
        }
    }

    fn settle(&mut self, row: &RowRef, is_there: bool) {
        // A row that was there before says nothing about a commit.
        let doubt = self.unknown_commits.iter().find(|(_, of, _)| of == row && !self.rows.contains_key(row));
        let Some(&(commit, ..)) = doubt else { return };
        while let Some(place) = self.unknown_commits.iter().position(|(of, ..)| *of == commit) {
            let (_, row, now) = self.unknown_commits.remove(place);
            if is_there {
                self.apply(row, now);
            }
        }
    }

    fn see_message(&mut self, actor: &Text, entry: &Entry) {
        let event = &entry.event;
        match event {
            Event::Published { partition, offset, .. }
            | Event::Redriven(Redriven { partition, offset, .. }) => {
                let number = usize::try_from(*partition).unwrap_or_default();
                if self.partitions.len() <= number {
                    self.partitions.resize(number + 1, Partition::default());
                }
                let partition = &mut self.partitions[number];
                partition.next = partition.next.max(offset + 1);
                partition.open.push(*offset);
            }
            Event::Delivered { message, partition, offset, .. } => {
                self.delivered.push((actor.clone(), message.id.clone(), *partition, *offset));
            }
            Event::Acked { message } | Event::DeadLettered(DeadLettered { message, .. }) => {
                // The next consumer to ask learns that a message exceeded its deliveries, although another one held
                // it.
                let is_dead = matches!(event, Event::DeadLettered(_));
                let is_match =
                    |(by, id, ..): &&(Text, Text, u64, u64)| (by == actor || is_dead) && id == message;
                let Some(&(_, _, partition, offset)) = self.delivered.iter().rfind(is_match) else { return };
                let partition = usize::try_from(partition).ok().and_then(|at| self.partitions.get_mut(at));
                if let Some(partition) = partition {
                    let committed = entry.committed_offset().unwrap_or_default();
                    partition.open.retain(|open| *open != offset && *open >= committed);
                }
            }
            _ => {}
        }
    }

    /// Returns the record (a sale or a posting) of an operation's change, if the table has records.
    fn recorded(&self, row: &RowRef, operation: &str) -> Option<(RowRef, Fields)> {
        let table = Counters::of(&row.table);
        let (from, quantity, to) =
            self.requests.get(request_of(operation)).filter(|_| table.has_records())?;
        let taken = match to {
            Some(to) if to == row => -quantity,
            // A strategy that protects the rows that a rule reads also writes them, without changing their amounts.
            Some(_) if from != row => 0,
            // Where each unit is a row of its own, one is taken at a time.
            None if from != row => 1,
            _ => *quantity,
        };
        Some(record(table, operation, &row.key, taken))
    }

    fn write(&mut self, actor: Text, row: RowRef, now: Option<Fields>, committed: bool) {
        if committed {
            self.put(row, now);
        } else {
            self.open.push((actor, row, now));
        }
    }

    /// Ends an actor's transaction.
    fn end(&mut self, actor: &Text, committed: bool) {
        for (by, row, now) in std::mem::take(&mut self.open) {
            match by == *actor {
                false => self.open.push((by, row, now)),
                true if committed => self.put(row, now),
                true => {}
            }
        }
    }

    /// Stores a row. A later write overrides any commit with unknown outcome.
    fn put(&mut self, row: RowRef, now: Option<Fields>) {
        self.unknown_commits.retain(|(_, of, _)| *of != row);
        self.apply(row, now);
    }

    fn apply(&mut self, row: RowRef, now: Option<Fields>) {
        match now {
            Some(now) => drop(self.rows.insert(row, now)),
            None => drop(self.rows.remove(&row)),
        }
    }
}

/// Whether an entry is a write that is known to be rolled back within `entries`, a prefix of its journal. A transaction
/// whose connection was cut may have committed.
pub fn is_rolled_back(write: &Entry, entries: &[Entry]) -> bool {
    let later = &entries[entries.partition_point(|other| other.seq <= write.seq)..];
    let end = |other: &Entry| match other.event {
        Event::Committed | Event::CutOff(_) => Some(false),
        Event::RolledBack | Event::Crashed | Event::EngineRefused { .. } => Some(true),
        _ => None,
    };
    matches!(write.event, Event::Wrote { committed: false, .. } | Event::Stored { committed: false, .. })
        && later.iter().filter(|other| other.actor == write.actor).find_map(end) == Some(true)
}

/// Returns the name of a table's key column; `None` if the other columns already show the key.
pub fn key_of(table: &str) -> Option<&'static str> {
    let counters = [&STOCK, &ACCOUNTS_TABLE, &TEST];
    if counters.iter().any(|counters| counters.records == table) {
        return None;
    }
    let own = counters.iter().find(|counters| counters.table == table).map(|counters| counters.key);
    Some(own.unwrap_or("id"))
}

fn counter(table: &str, counter: &Counter) -> Fields {
    let Counter { amount, version, last_op } = counter;
    let fields = [
        (Counters::of(table).amount, Value::Integer(*amount)),
        ("last_op", Value::Text(last_op.clone())),
        ("version", Value::Integer(*version)),
    ];
    fields.into_iter().map(|(name, value)| (name.into(), value)).collect()
}

/// Builds the record of what an operation took from a row. It may take from several rows, so the key names both.
fn record(table: &Counters, operation: &str, of: &str, taken: i64) -> (RowRef, Fields) {
    let row = RowRef { table: table.records.into(), key: format!("{operation} {of}").as_str().into() };
    let fields = [
        ("operation", Value::Text(operation.into())),
        (table.record_key, Value::Text(of.into())),
        (table.taken, Value::Integer(taken)),
    ];
    (row, fields.into_iter().map(|(name, value)| (name.into(), value)).collect())
}

#[cfg(test)]
mod tests {
    use serde_json::{Value as Json, json};

    use super::*;

    fn after(events: &[(&str, Json)]) -> Tables {
        let entries = (1..).zip(events).map(|(seq, (actor, event))| {
            serde_json::from_value(
                json!({ "seq": seq, "at_us": seq, "wall_us": 0, "actor": actor, "step": "commit#1", "event": event }),
            )
            .unwrap()
        });
        Tables::after(&entries.collect::<Vec<Entry>>())
    }

    fn stored(key: &str, committed: bool) -> Json {
        let row = json!({ "table": "inbox", "key": key });
        json!({ "type": "stored", "row": row, "effect": "inserted", "now": { "at_us": 1 }, "committed": committed })
    }

    #[test]
    fn row_appears_only_at_commit() {
        let rows = |tables: &Tables| tables.rows.len();
        let mut events = vec![("consumer-1", stored("a", false)), ("consumer-2", stored("b", true))];
        assert_eq!(rows(&after(&events)), 1);
        events.push(("consumer-1", json!({ "type": "committed" })));
        assert_eq!(rows(&after(&events)), 2);
        events[2].1 = json!({ "type": "crashed" });
        events.push(("consumer-1", json!({ "type": "committed" })));
        assert_eq!(rows(&after(&events)), 1);
    }

    #[test]
    fn read_settles_an_unknown_commit() {
        let cut = json!({ "type": "cut-off", "port": "database" });
        for (effect, rows) in [("unchanged", 2), ("inserted", 0)] {
            let mut events = vec![("a", stored("a", false)), ("a", stored("b", false)), ("a", cut.clone())];
            assert_eq!(after(&events).rows.len(), 0);
            events.push(("b", stored("a", false)));
            events[3].1["effect"] = effect.into();
            assert_eq!(after(&events).rows.len(), rows, "{effect}");
        }
    }

    #[test]
    fn acked_offset_stops_at_first_gap() {
        let message = |id: &str| json!({ "id": id, "key": "k", "version": 1, "body": {} });
        let put = |id: &str, offset: u64| {
            (
                "publisher",
                json!({ "type": "published", "message": message(id), "partition": 0, "offset": offset }),
            )
        };
        let got = |id: &str, offset: u64| {
            let event = json!({ "type": "delivered", "message": message(id), "partition": 0, "offset": offset, "delivery": 1 });
            ("consumer-1", event)
        };
        let ack = |id: &str| ("consumer-1", json!({ "type": "acked", "message": id }));
        let mut events = vec![put("a", 0), put("b", 1), got("a", 0), got("b", 1), ack("b")];
        let place = |tables: Tables| (tables.partitions[0].acknowledged(), tables.partitions[0].next);
        assert_eq!(place(after(&events)), (0, 2));
        events.push(ack("a"));
        assert_eq!(place(after(&events)), (2, 2));
    }
}
