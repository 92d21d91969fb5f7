//! Tracks each row's value and its lost updates, and reverts both when a transaction rolls back.

use super::{Arc, FoldedRun, Level, MarkKind, SpanKind};
use crate::journal::event::{Counter, Entry, Event, RowRef};

/// An uncommitted write to a row.
#[derive(Debug, Clone, PartialEq)]
pub(super) struct Write {
    /// The mark of the write.
    mark: usize,
    /// The row's lane.
    row: usize,
    /// The previous value; `None` for an insert.
    before: Option<Counter>,
    /// The mark of a write that it replaced without reading. That update is lost if this one commits.
    victim: Option<usize>,
}

/// The change that a write makes to its lane once it is committed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Change {
    /// Sets the amount.
    Set(i64),
    /// Adds to the amount.
    Add(i64),
    /// Sets the amount to a version, where the database reports which version it replaced.
    Replace {
        /// The version that was replaced.
        previous: i64,
        /// The new version.
        version: i64,
    },
}

impl FoldedRun {
    pub(super) fn change(&mut self, lane: usize, entry: &Entry, change: Change) {
        let before = self.lanes[lane].levels.last().map_or(0, |level| level.amount);
        match change {
            Change::Set(amount) => self.level(lane, entry, amount),
            Change::Add(amount) => self.level(lane, entry, before.saturating_add(amount)),
            Change::Replace { previous, version } => self.replace(lane, entry, before, (previous, version)),
        }
    }

    /// Defers a change until this lane's actor commits. A new row is drawn as uncommitted.
    pub(super) fn change_with_commit(&mut self, lane: usize, row: usize, entry: &Entry, change: Change) {
        self.waiting.entry(lane).or_default().push((row, change));
        if change == Change::Add(1) {
            self.span_until_commit(lane, row, SpanKind::Uncommitted, entry);
        }
    }

    /// Applies a version change in the database's order. Two writes within a millisecond may be recorded in reverse;
    /// without reordering, the row would seem to go back or to end with an old version.
    fn replace(&mut self, lane: usize, entry: &Entry, before: i64, (previous, version): (i64, i64)) {
        let levels = &self.lanes[lane].levels;
        let earlier = levels.len().checked_sub(2).map_or(0, |index| levels[index].amount);
        let was_replaced_already =
            previous != before && previous == earlier && self.replaced.get(&lane) == Some(&version);
        if was_replaced_already && let Some(latest) = self.lanes[lane].levels.last_mut() {
            latest.amount = version;
            self.level(lane, entry, before);
        } else {
            self.level(lane, entry, version);
        }
        self.replaced.insert(lane, previous);
    }

    /// A write changes its row's value. This runs before the write's own mark is added.
    pub(super) fn levels(&mut self, lane: usize, row_lane: Option<usize>, entry: &Entry) {
        let (Event::Wrote { now, committed, .. }, Some(row)) = (&entry.event, row_lane) else { return };
        if !committed {
            let before = self.rows.get(&self.lanes[row].name).cloned();
            let write = Write { mark: self.marks.len(), row, before, victim: None };
            self.uncommitted.entry(lane).or_default().push(write);
            self.span_until_commit(lane, row, SpanKind::Uncommitted, entry);
        }
        self.level(row, entry, now.amount);
    }

    pub(super) fn level(&mut self, row_lane: usize, entry: &Entry, amount: i64) {
        let levels = &mut self.lanes[row_lane].levels;
        // If a commit changes a lane several times, only the last value shows.
        levels.pop_if(|level| level.seq == entry.seq);
        if levels.last().is_none_or(|level| level.amount != amount) {
            levels.push(Level { seq: entry.seq, at_us: entry.at_us, amount });
        }
    }

    /// Records that a write replaced one that its writer had not read. In a transaction, the update is lost only at the
    /// commit.
    pub(super) fn replaces(&mut self, mark: usize, operation: &str, row: &RowRef) {
        let victim = self.writes_by_operation.get(&(operation.into(), row.clone())).copied();
        let open = self.uncommitted.get_mut(&self.marks[mark].lane).into_iter().flatten();
        match (open.into_iter().find(|write| write.mark == mark), victim) {
            (Some(write), _) => write.victim = victim,
            (None, Some(victim)) => self.mark_lost_update(mark, victim),
            (None, None) => {}
        }
    }

    /// Commits or reverts an actor's writes and releases its locks, if the entry ends its transaction.
    pub(super) fn end_writes(&mut self, lane: usize, entry: &Entry) {
        let is_committed = match &entry.event {
            Event::Committed => true,
            Event::RolledBack | Event::Crashed | Event::CutOff(_) => false,
            // PostgreSQL undoes the transaction of a refused statement at once; SQLite leaves that to the rollback.
            Event::EngineRefused { .. } if !self.has_one_lock => false,
            _ => return,
        };
        self.release_rows(lane, entry);
        if is_committed {
            self.next_unit(lane);
        }
        self.leases.end_transaction(lane, is_committed);
        let mut writes = self.uncommitted.remove(&lane).unwrap_or_default();
        if !is_committed {
            writes.reverse();
        }
        for write in writes {
            match write.victim {
                _ if !is_committed => self.undo(write, entry),
                Some(victim) => self.mark_lost_update(write.mark, victim),
                None => {}
            }
        }
    }

    fn undo(&mut self, Write { row, before, .. }: Write, entry: &Entry) {
        self.level(row, entry, before.as_ref().map_or(0, |before| before.amount));
        let name = self.lanes[row].name.clone();
        match before {
            Some(before) => self.rows.insert(name, before),
            None => self.rows.remove(&name),
        };
    }

    /// Returns the committed value of a row that has an uncommitted write: `Some(None)` if the write inserted the row,
    /// and `None` if there is no such write.
    pub fn committed(&self, row: usize) -> Option<Option<i64>> {
        let first = self.uncommitted.values().flatten().find(|write| write.row == row)?;
        Some(first.before.as_ref().map(|before| before.amount))
    }

    fn mark_lost_update(&mut self, mark: usize, victim: usize) {
        self.change_mark(mark, MarkKind::BlindWrite);
        self.arcs.push(Arc { from: mark, to: victim });
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::spec::names::VIEW;
    use crate::view::fold::LaneKind;

    /// Folds a run in which two buyers read, the first writes, and the second writes in a transaction that ends with
    /// `last`.
    fn ended_by(last: &str) -> FoldedRun {
        let row = json!({ "table": "stock", "key": "sku-1" });
        let counter = |amount: i64, by: &str| json!({ "amount": amount, "version": 0, "last_op": by });
        let wrote = |over: &str, by: &str, committed: bool| json!({ "type": "wrote", "row": row, "overwrote": over, "now": counter(0, by), "basis": "earlier-read", "committed": committed });
        let read = json!({ "type": "read", "row": row, "found": counter(1, "setup"), "locking": false });
        let mut stage = FoldedRun::default();
        for actor in ["buyer-1", "buyer-2"] {
            stage.add_lane(actor, LaneKind::Actor);
        }
        let steps = [
            (
                json!(null),
                json!({ "type": "setup", "rows": [{ "row": row, "amount": 1, "version": 0, "last_op": "setup" }] }),
                vec![],
            ),
            (json!("buyer-1"), read.clone(), vec![]),
            (json!("buyer-2"), read, vec![]),
            (json!("buyer-1"), wrote("setup", "buyer-1.1", true), vec![2]),
            (json!("buyer-2"), wrote("buyer-1.1", "buyer-2.1", false), vec![3]),
            (json!("buyer-2"), json!({ "type": last, "text": "" }), vec![]),
        ];
        for (seq, (actor, event, causes)) in (1..).zip(steps) {
            let operation = actor.as_str().map(|actor| format!("{actor}.1"));
            let entry = json!({ "seq": seq, "at_us": seq, "wall_us": 0, "actor": actor, "operation": operation, "causes": causes, "event": event });
            stage.see(&serde_json::from_value(entry).unwrap());
        }
        stage
    }

    #[test]
    fn write_is_uncommitted_until_the_end() {
        for end in ["committed", "rolled-back", "crashed", "note"] {
            let stage = ended_by(end);
            let spans = &stage.lanes[stage.lane("stock sku-1").unwrap()].spans;
            let mut ends = spans.iter().map(|span| (span.kind, span.from_seq, span.to_seq));
            let to_seq = (end != "note").then_some(6);
            assert_eq!(ends.next(), Some((SpanKind::Uncommitted, 5, to_seq)), "{end}");
        }
    }

    #[test]
    fn versions_follow_the_database_order() {
        let drawn = |writes: &[(i64, i64)]| {
            let mut stage = FoldedRun::default();
            stage.add_lane("consumer-1", LaneKind::Actor);
            for (seq, (previous, version)) in (1..).zip(writes) {
                let now = json!({ "version": version, "previous_version": previous });
                let event = json!({ "type": "stored", "row": { "table": VIEW, "key": "order-1" }, "effect": "updated", "now": now, "committed": true });
                let entry =
                    json!({ "seq": seq, "at_us": seq, "wall_us": 0, "actor": "consumer-1", "event": event });
                stage.see(&serde_json::from_value(entry).unwrap());
            }
            let lane = stage.lane(&format!("{VIEW} order-1")).unwrap();
            stage.lanes[lane].levels.iter().map(|level| level.amount).collect::<Vec<_>>()
        };
        assert_eq!(drawn(&[(0, 1), (2, 3), (1, 2), (3, 4)]), [1, 2, 3, 4]);
        // An older version that really came later stays.
        assert_eq!(drawn(&[(0, 1), (1, 3), (3, 2)]), [1, 3, 2]);
    }

    #[test]
    fn update_is_lost_only_at_commit() {
        let lost = |stage: &FoldedRun| {
            (stage.arcs.len(), stage.marks.iter().filter(|mark| mark.kind == MarkKind::BlindWrite).count())
        };
        assert_eq!(lost(&ended_by("committed")), (1, 1));
        for end in ["rolled-back", "crashed"] {
            assert_eq!(lost(&ended_by(end)), (0, 0), "{end}");
        }
    }
}
