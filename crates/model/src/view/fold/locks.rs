//! Tracks each lock from the statement that takes it to the end of its transaction.

use std::collections::BTreeMap;

use crate::journal::event::{Effect, Entry, Event, Lock, Text};

/// The transaction mode that takes SQLite's write lock at BEGIN.
const IMMEDIATE: &str = "immediate";
/// The function that takes an advisory lock inside a read, whose event records only the read.
const ADVISORY_LOCK_FUNCTION: &str = "pg_advisory_xact_lock";

/// The holder of each lock, by the name of its row. An advisory lock has its own name, and the write lock has none.
#[derive(Debug, Clone, Default, PartialEq)]
pub(super) struct HeldLocks(BTreeMap<String, Text>);

impl HeldLocks {
    /// Returns the name of the lock that an entry takes, if it takes one.
    pub(super) fn see(&mut self, actor: &Text, entry: &Entry) -> Option<String> {
        let name = lock_taken_by(entry)?;
        self.0.insert(name.clone(), actor.clone());
        Some(name)
    }

    pub(super) fn release(&mut self, actor: &Text) {
        self.0.retain(|_, holder| holder != actor);
    }

    /// The holder of the first locked unit of a product. A unit's row is named `PRODUCT.NUMBER`.
    pub(super) fn holder_of_first_unit(&self, product: &str) -> Option<&Text> {
        let is_unit = |name: &str| name.strip_prefix(product).is_some_and(|number| number.starts_with('.'));
        self.0.iter().find(|(name, _)| is_unit(name)).map(|(_, holder)| holder)
    }
}

fn lock_taken_by(entry: &Entry) -> Option<String> {
    match &entry.event {
        // A skipped or missing row is not locked.
        Event::Read { row, found: Some(_), locking }
            if *locking || entry.sql.iter().any(|sql| sql.text.contains(ADVISORY_LOCK_FUNCTION)) =>
        {
            Some(row.to_string())
        }
        Event::Wrote { row, committed: false, .. }
        | Event::Stored { row, effect: Effect::Inserted | Effect::Updated, committed: false, .. } => {
            Some(row.to_string())
        }
        Event::Locked { lock: Lock::Advisory { name } } => Some(name.to_string()),
        Event::TransactionBegan { mode } if mode == IMMEDIATE => Some(String::new()),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use crate::view::fold::fold_events;

    fn locking_read(found: Value) -> Value {
        json!({ "type": "read", "row": { "table": "units", "key": "a.1" }, "found": found, "locking": true })
    }

    fn is_locked(events: &[Value]) -> bool {
        let events = Vec::from_iter(events.iter().map(|event| ("buyer-1", event.clone())));
        fold_events(&events).locks.holder_of_first_unit("units a").is_some()
    }

    #[test]
    fn row_lock_lasts_until_its_transaction_ends() {
        let read = locking_read(json!({ "amount": 1, "version": 1, "last_op": "setup" }));
        assert!(is_locked(std::slice::from_ref(&read)));
        let refused = json!({ "type": "engine-refused", "refusal": "deadlock", "code": "40P01" });
        let ends = ["committed", "rolled-back", "crashed"].map(|end| json!({ "type": end }));
        for end in ends.into_iter().chain([refused]) {
            assert!(!is_locked(&[read.clone(), end.clone()]), "{end}");
        }
    }

    #[test]
    fn skipped_row_is_not_locked() {
        assert!(!is_locked(&[locking_read(Value::Null)]));
    }
}
