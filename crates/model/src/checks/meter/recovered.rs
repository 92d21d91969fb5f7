//! Counts the operations that were recovered and finished after a crash.

use hashbrown::HashSet;

use crate::journal::event::{Entry, Event, Text, Value};
use crate::spec::names::{CANCELLED, CONFIRMED, NEEDS_A_PERSON, ORDERS};

/// Operations whose outcome is not known yet.
#[derive(Debug, Default)]
pub(super) struct RecoveredOperations {
    pending: HashSet<Text>,
}

impl RecoveredOperations {
    /// Records an operation whose process crashed before it responded.
    pub(super) fn leave(&mut self, operation: &Text) {
        self.pending.insert(operation.clone());
    }

    /// If the entry finishes such an operation, returns whether its order was confirmed.
    pub(super) fn see(&mut self, entry: &Entry) -> Option<bool> {
        let Event::Stored { row, now, .. } = &entry.event else { return None };
        if row.table != ORDERS {
            return None;
        }
        let Some(Value::Text(status)) = now.get("status") else { return None };
        let is_over = [CONFIRMED, CANCELLED, NEEDS_A_PERSON].contains(&status.as_str());
        (is_over && self.pending.remove(&row.key)).then_some(status == CONFIRMED)
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    fn stored(status: &str) -> Entry {
        let row = json!({ "table": ORDERS, "key": "order-1" });
        let event: Value = json!({ "type": "stored", "row": row, "effect": "updated", "now": { "status": status }, "committed": true });
        serde_json::from_value(json!({ "seq": 1, "at_us": 0, "wall_us": 0, "event": event }))
            .expect("an entry")
    }

    #[test]
    fn recovered_order_counts_once() {
        let mut recovered = RecoveredOperations::default();
        assert_eq!(recovered.see(&stored(CONFIRMED)), None, "no operation was pending");
        recovered.leave(&"order-1".into());
        assert_eq!(recovered.see(&stored("placed")), None);
        assert_eq!(recovered.see(&stored(CANCELLED)), Some(false));
        assert_eq!(recovered.see(&stored(CONFIRMED)), None);
    }
}
