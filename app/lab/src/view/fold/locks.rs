//! Tracks each row lock from the statement that takes it to the end of its transaction.

use super::{Span, SpanKind, Stage};
use crate::journal::event::{Effect, Entry, Event, Lock};

/// The database that has one write lock for all of it, by its name in a spec.
pub(super) const SQLITE: &str = "sqlite";
/// How a transaction begins that takes this lock at once.
const IMMEDIATE: &str = "immediate";
/// The function that takes an advisory lock inside a read, whose event records only the read.
const BY_NAME: &str = "pg_advisory_xact_lock";
/// The one lock of a database is drawn on all rows if there are no more than this, else on the row that is written.
const LOCKED_TOGETHER_MAX: usize = 8;

impl Stage {
    /// Who has the row of a lane locked at the moment.
    pub fn holder(&self, row: usize) -> Option<&str> {
        self.ongoing(row, &[SpanKind::Lock]).map(|span| span.label.as_str())
    }

    /// Takes a statement that locks something until its transaction ends.
    pub(super) fn see_lock(&mut self, entry: &Entry) {
        let locked = match &entry.event {
            // A skipped or missing row is not locked.
            Event::Read { row, found: Some(_), locking }
                if *locking || entry.sql.iter().any(|sql| sql.text.contains(BY_NAME)) =>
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
        self.pass_on(holder, &locked);
        // With a single write lock, its holder blocks every row.
        let is_on_all = self.has_one_lock && self.rows.len() <= LOCKED_TOGETHER_MAX;
        let rows: Vec<usize> = if is_on_all {
            self.rows.keys().filter_map(|name| self.lane(name)).collect()
        } else {
            self.lane(&locked).into_iter().collect()
        };
        for row in rows {
            if self.holder(row) != Some(&self.lanes[holder].name) {
                self.until_end(holder, row, SpanKind::Lock, entry);
            }
        }
    }

    /// Something that lasts on a row until the transaction of this lane's actor ends.
    pub(super) fn until_end(&mut self, lane: usize, row: usize, kind: SpanKind, entry: &Entry) {
        self.in_transaction.entry(lane).or_default().push(row);
        self.lanes[row].has_locks |= kind == SpanKind::Lock;
        self.begin(row, Span::at(entry, kind, self.lanes[lane].name.as_str().into()));
    }

    /// Ends all of that.
    pub(super) fn let_go(&mut self, lane: usize, entry: &Entry) {
        let holder = self.lanes[lane].name.clone();
        for row in self.in_transaction.remove(&lane).unwrap_or_default() {
            if let Some(span) = self.take_unfinished(row, |span| span.label == holder) {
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

    /// By row: who has it locked from which entry to which, after `buyer-1` has done this from entry 2 on.
    fn locks(has_one_lock: bool, events: &[Value]) -> [Vec<(String, u64, Option<u64>)>; 2] {
        let mut stage = Stage { has_one_lock, ..Stage::default() };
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
    fn a_row_is_locked_from_the_read_that_locks_it_to_the_end_of_the_transaction_however_that_ends() {
        let refused = json!({ "type": "engine-refused", "refusal": "deadlock", "code": "40P01" });
        let ends = ["committed", "rolled-back", "crashed"].map(|end| json!({ "type": end }));
        for end in ends.iter().chain([&refused]) {
            let seen = locks(false, &[read(one_left()), wrote(), end.clone()]);
            assert_eq!(seen, [by_buyer(2, Some(4)), vec![]], "{end}");
        }
        assert_eq!(locks(false, &[wrote()]), [by_buyer(2, None), vec![]]);
    }

    #[test]
    fn what_was_passed_over_because_somebody_else_has_it_is_not_locked() {
        assert_eq!(locks(false, &[read(Value::Null)]), [vec![], vec![]]);
    }

    #[test]
    fn a_lock_by_name_is_drawn_on_the_row_that_it_is_named_after_also_when_a_read_took_it() {
        let taken = json!({ "type": "locked", "lock": { "kind": "advisory", "name": "stock b" } });
        assert_eq!(locks(false, &[taken]), [vec![], by_buyer(2, None)]);
        let mut with_read = read(one_left());
        with_read["locking"] = json!(false);
        assert_eq!(locks(false, std::slice::from_ref(&with_read)), [vec![], vec![]]);
        with_read["sql"] = json!([{ "text": "select quantity, pg_advisory_xact_lock($2) from stock" }]);
        assert_eq!(locks(false, &[with_read]), [by_buyer(2, None), vec![]]);
    }

    #[test]
    fn the_one_write_lock_of_a_database_is_on_every_row_and_outlives_a_refused_statement() {
        let began = |mode: &str| json!({ "type": "transaction-began", "mode": mode });
        let refused = json!({ "type": "engine-refused", "refusal": "constraint", "code": "275" });
        let seen = locks(true, &[began("immediate"), refused, json!({ "type": "rolled-back" })]);
        assert_eq!(seen, [by_buyer(2, Some(4)), by_buyer(2, Some(4))]);
        // Else from the first write on.
        let seen = locks(true, &[began("deferred"), wrote()]);
        assert_eq!(seen, [by_buyer(3, None), by_buyer(3, None)]);
    }
}
