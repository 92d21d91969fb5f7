//! Finds the writes that replaced another actor's write without having read it.
//!
//! They are found by the rows' stamps, because the entries of a live run are not in the database's order.

use std::collections::{BTreeSet, HashMap};

use super::TransactionEnd;
use crate::journal::event::{Basis, Counter, Entry, Event, RowRef, Text};

#[derive(Debug, Clone, Default, PartialEq)]
pub(super) struct LostUpdates {
    /// The entries of those writes.
    committed: BTreeSet<u64>,
    /// Such writes in each actor's open transaction. They lose an update only if it commits.
    uncommitted: HashMap<Text, Vec<u64>>,
    /// Each actor's latest read of each row.
    reads: HashMap<(Text, RowRef), Read>,
    /// The actor of each operation that has written a row.
    writers: HashMap<(Text, RowRef), Text>,
}

#[derive(Debug, Clone, PartialEq)]
struct Read {
    seq: u64,
    /// The operation that had last written the row.
    stamp: Text,
}

impl LostUpdates {
    pub(super) fn contains(&self, seq: u64) -> bool {
        self.committed.contains(&seq)
    }

    pub(super) fn see(&mut self, actor: &Text, entry: &Entry) {
        match &entry.event {
            Event::Read { row, found: Some(counter), .. } => self.see_read(actor, row, counter, entry.seq),
            Event::Found { rows, .. } => {
                rows.iter().for_each(|found| self.see_read(actor, &found.row, &found.counter, entry.seq));
            }
            Event::Wrote { row, overwrote, basis, committed, .. } => {
                // A value that the database computes replaces nothing.
                if *basis == Basis::EarlierRead && self.replaces_unread(actor, row, overwrote, entry) {
                    if *committed {
                        self.committed.insert(entry.seq);
                    } else {
                        self.uncommitted.entry(actor.clone()).or_default().push(entry.seq);
                    }
                }
                if let Some(operation) = &entry.operation {
                    self.writers.insert((operation.clone(), row.clone()), actor.clone());
                }
            }
            _ => {}
        }
    }

    pub(super) fn end_transaction(&mut self, actor: &Text, end: TransactionEnd) {
        let writes = self.uncommitted.remove(actor).unwrap_or_default();
        if end == TransactionEnd::Committed {
            self.committed.extend(writes);
        }
    }

    fn see_read(&mut self, actor: &Text, row: &RowRef, counter: &Counter, seq: u64) {
        self.reads.insert((actor.clone(), row.clone()), Read { seq, stamp: counter.last_op.clone() });
    }

    /// Whether another actor's operation `overwrote` wrote the row after the read on which this write is based.
    fn replaces_unread(&self, actor: &Text, row: &RowRef, overwrote: &Text, write: &Entry) -> bool {
        let Some(read) = self.reads.get(&(actor.clone(), row.clone())) else { return false };
        let Some(writer) = self.writers.get(&(overwrote.clone(), row.clone())) else { return false };
        write.causes.first() == Some(&read.seq) && read.stamp != *overwrote && writer != actor
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use crate::view::fold::FoldedRun;

    /// Two buyers read, the first writes, and the second writes in a transaction that ends with `end`.
    fn is_update_lost(end: &str) -> bool {
        let row = json!({ "table": "stock", "key": "sku-1" });
        let counter = |amount: i64, by: &str| json!({ "amount": amount, "version": 0, "last_op": by });
        let wrote = |over: &str, by: &str, committed: bool| json!({ "type": "wrote", "row": row, "overwrote": over, "now": counter(0, by), "basis": "earlier-read", "committed": committed });
        let read = json!({ "type": "read", "row": row, "found": counter(1, "setup"), "locking": false });
        let steps = [
            ("buyer-1", read.clone(), vec![]),
            ("buyer-2", read, vec![]),
            ("buyer-1", wrote("setup", "buyer-1.1", true), vec![1]),
            ("buyer-2", wrote("buyer-1.1", "buyer-2.1", false), vec![2]),
            ("buyer-2", json!({ "type": end }), vec![]),
        ];
        let mut folded = FoldedRun::default();
        for (seq, (actor, event, causes)) in (1..).zip(steps) {
            let operation = format!("{actor}.1");
            let entry = json!({ "seq": seq, "at_us": seq, "wall_us": 0, "actor": actor, "operation": operation, "causes": causes, "event": event });
            folded.see(&serde_json::from_value(entry).unwrap());
        }
        folded.loses_update(4)
    }

    #[test]
    fn update_is_lost_only_at_commit() {
        assert_eq!(["committed", "rolled-back", "crashed"].map(is_update_lost), [true, false, false]);
    }
}
