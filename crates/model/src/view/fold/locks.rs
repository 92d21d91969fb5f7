//! Tracks each row lock from the statement that takes it to the end of its transaction.

use super::{FoldedRun, Span, SpanKind};
use crate::journal::event::{Effect, Entry, Event, Lock};

/// The spec name of the database that has a single write lock.
pub(super) const SQLITE: &str = "sqlite";
/// The transaction mode that takes this lock at BEGIN.
const IMMEDIATE: &str = "immediate";
/// The function that takes an advisory lock inside a read, whose event records only the read.
const ADVISORY_LOCK_FUNCTION: &str = "pg_advisory_xact_lock";
/// A database-wide lock is drawn on all rows if there are at most this many, and otherwise on the written row.
const LOCKED_TOGETHER_MAX: usize = 8;

impl FoldedRun {
    /// Returns the actor that holds the lock on a lane's row.
    pub fn holder(&self, row: usize) -> Option<&str> {
        self.ongoing(row, &[SpanKind::Lock]).map(|span| span.label.as_str())
    }

    /// Observes a statement that takes a lock until its transaction ends.
    pub(super) fn see_lock(&mut self, entry: &Entry) {
        let locked = match &entry.event {
            // A skipped or missing row is not locked.
            Event::Read { row, found: Some(_), locking }
                if *locking || entry.sql.iter().any(|sql| sql.text.contains(ADVISORY_LOCK_FUNCTION)) =>
            {
                row.to_string()
            }
            Event::Wrote { row, committed: false, .. }
            | Event::Stored { row, effect: Effect::Inserted | Effect::Updated, committed: false, .. } => {
                row.to_string()
            }
            Event::Locked { lock: Lock::Advisory { name } } => name.to_string(),
            Event::TransactionBegan { mode } if mode == IMMEDIATE => String::new(),
            _ => return,
        };
        let Some(holder) = entry.actor.as_deref().and_then(|holder| self.lane(holder)) else { return };
        self.pass_lock_to(holder, &locked);
        // With a single write lock, its holder blocks every row.
        let is_on_all = self.has_one_lock && self.rows.len() <= LOCKED_TOGETHER_MAX;
        let rows: Vec<usize> = if is_on_all {
            self.rows.keys().filter_map(|name| self.lane(name)).collect()
        } else {
            self.lane(&locked).into_iter().collect()
        };
        for row in rows {
            if self.holder(row) != Some(&self.lanes[holder].name) {
                self.span_until_commit(holder, row, SpanKind::Lock, entry);
            }
        }
    }

    /// Starts a span on a row that lasts until the transaction of this lane's actor ends.
    pub(super) fn span_until_commit(&mut self, lane: usize, row: usize, kind: SpanKind, entry: &Entry) {
        self.in_transaction.entry(lane).or_default().push(row);
        self.lanes[row].has_locks |= kind == SpanKind::Lock;
        self.begin(row, Span::at(entry, kind, self.lanes[lane].name.as_str().into()));
    }

    /// Ends the spans that lasted for the transaction of this lane's actor.
    pub(super) fn release_rows(&mut self, lane: usize, entry: &Entry) {
        let holder = self.lanes[lane].name.clone();
        for row in self.in_transaction.remove(&lane).unwrap_or_default() {
            if let Some(span) = self.take_open_span(row, |span| span.label == holder) {
                (span.to_us, span.to_seq) = (Some(entry.at_us), Some(entry.seq));
            }
        }
    }
}

/// Whether the entry is about the commit of a transaction.
pub(super) fn is_commit(entry: &Entry) -> bool {
    entry.step.as_deref().is_some_and(|step| step.starts_with("commit"))
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;
    use crate::view::fold::LaneKind;

    fn row(key: &str) -> Value {
        json!({ "table": "stock", "key": key })
    }

    fn read(found: Value) -> Value {
        json!({ "type": "read", "row": row("a"), "found": found, "locking": true })
    }

    fn one_left() -> Value {
        json!({ "amount": 1, "version": 1, "last_op": "setup" })
    }

    fn wrote() -> Value {
        json!({ "type": "wrote", "row": row("a"), "overwrote": "setup", "now": one_left(), "basis": "statement", "committed": false })
    }

    /// Returns the holder, first entry and last entry of each row's locks, after `buyer-1` ran `events` from entry 2
    /// on.
    fn locks(has_one_lock: bool, events: &[Value]) -> [Vec<(String, u64, Option<u64>)>; 2] {
        let mut stage = FoldedRun { has_one_lock, ..FoldedRun::default() };
        stage.add_lane("buyer-1", LaneKind::Actor);
        let counters =
            ["a", "b"].map(|key| json!({ "row": row(key), "amount": 2, "version": 1, "last_op": "setup" }));
        let setup = json!({ "type": "setup", "rows": counters });
        for (seq, event) in (1..).zip([&setup].into_iter().chain(events)) {
            let actor = (seq > 1).then_some("buyer-1");
            let sql = event.get("sql").cloned().unwrap_or(json!([]));
            let entry =
                json!({ "seq": seq, "at_us": seq, "wall_us": 0, "actor": actor, "event": event, "sql": sql });
            stage.see(&serde_json::from_value(entry).unwrap());
        }
        ["stock a", "stock b"].map(|name| {
            let spans = stage.lanes[stage.lane(name).unwrap()].spans.iter();
            let locks = spans.filter(|span| span.kind == SpanKind::Lock);
            locks.map(|span| (span.label.to_string(), span.from_seq, span.to_seq)).collect()
        })
    }

    fn by_buyer(from: u64, to: Option<u64>) -> Vec<(String, u64, Option<u64>)> {
        vec![("buyer-1".to_owned(), from, to)]
    }

    #[test]
    fn row_lock_lasts_until_transaction_ends() {
        let refused = json!({ "type": "engine-refused", "refusal": "deadlock", "code": "40P01" });
        let ends = ["committed", "rolled-back", "crashed"].map(|end| json!({ "type": end }));
        for end in ends.iter().chain([&refused]) {
            let seen = locks(false, &[read(one_left()), wrote(), end.clone()]);
            assert_eq!(seen, [by_buyer(2, Some(4)), vec![]], "{end}");
        }
        assert_eq!(locks(false, &[wrote()]), [by_buyer(2, None), vec![]]);
    }

    #[test]
    fn skipped_row_is_not_locked() {
        assert_eq!(locks(false, &[read(Value::Null)]), [vec![], vec![]]);
    }

    #[test]
    fn advisory_lock_is_drawn_on_its_row() {
        let taken = json!({ "type": "locked", "lock": { "kind": "advisory", "name": "stock b" } });
        assert_eq!(locks(false, &[taken]), [vec![], by_buyer(2, None)]);
        let mut with_read = read(one_left());
        with_read["locking"] = json!(false);
        assert_eq!(locks(false, std::slice::from_ref(&with_read)), [vec![], vec![]]);
        with_read["sql"] = json!([{ "text": "select quantity, pg_advisory_xact_lock($2) from stock" }]);
        assert_eq!(locks(false, &[with_read]), [by_buyer(2, None), vec![]]);
    }

    #[test]
    fn database_lock_covers_every_row() {
        let began = |mode: &str| json!({ "type": "transaction-began", "mode": mode });
        let refused = json!({ "type": "engine-refused", "refusal": "constraint", "code": "275" });
        let seen = locks(true, &[began("immediate"), refused, json!({ "type": "rolled-back" })]);
        assert_eq!(seen, [by_buyer(2, Some(4)), by_buyer(2, Some(4))]);
        // A deferred transaction takes the lock at its first write.
        let seen = locks(true, &[began("deferred"), wrote()]);
        assert_eq!(seen, [by_buyer(3, None), by_buyer(3, None)]);
    }
}
