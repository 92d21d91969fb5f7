//! Counts the statements whose work was discarded by a failed attempt.

use hashbrown::HashMap;

use crate::journal::event::{Effect, Entry, Event, Text};

/// Each actor's current attempt.
#[derive(Debug, Default)]
pub(super) struct Wasted(HashMap<Text, Attempt>);

/// The part of an attempt that can still be discarded.
#[derive(Debug, Default)]
struct Attempt {
    operation: Option<Text>,
    number: Option<u64>,
    statements: u64,
    /// Whether a rollback would be waste: the attempt has written, or a conflict or refusal has already spoilt it.
    is_at_stake: bool,
    /// Whether it is an open transaction that was begun outside any operation.
    is_open: bool,
}

impl Wasted {
    /// Observes the next entry, and returns how many statements it wasted.
    pub(super) fn see(&mut self, entry: &Entry) -> u64 {
        let Some(actor) = &entry.actor else { return 0 };
        let attempt = self.0.entry(actor.clone()).or_default();
        let begins = matches!(entry.event, Event::TransactionBegan { .. });
        // A relay begins its transaction before it knows its rows, and may handle many in it.
        if !attempt.is_open {
            // An actor that polls has no operation yet, and wastes nothing.
            if entry.operation.is_none() && !begins {
                return 0;
            }
            if (&attempt.operation, attempt.number) != (&entry.operation, entry.attempt) {
                let (operation, number) = (entry.operation.clone(), entry.attempt);
                *attempt = Attempt { operation, number, ..Attempt::default() };
            }
        }
        let ends = matches!(
            entry.event,
            Event::Committed
                | Event::RolledBack
                | Event::Crashed
                | Event::CutOff(_)
                | Event::EngineRefused { .. }
        );
        attempt.is_open = begins && entry.operation.is_none() || attempt.is_open && !ends;
        attempt.statements += entry.sql.len() as u64;
        let is_thrown_away = match &entry.event {
            Event::Conflict { .. } | Event::Fenced { .. } | Event::EngineRefused { .. } => true,
            Event::Crashed | Event::CutOff(_) => true,
            Event::RolledBack => attempt.is_at_stake,
            Event::Committed
            | Event::Wrote { committed: true, .. }
            | Event::Stored { committed: true, .. } => false,
            event => {
                let has_written = match event {
                    Event::Wrote { .. } | Event::Marked(_) => true,
                    Event::Stored { effect, .. } => *effect != Effect::Unchanged,
                    _ => false,
                };
                attempt.is_at_stake |= has_written;
                return 0;
            }
        };
        // A rollback after a conflict or a refusal is waste too.
        attempt.is_at_stake = is_thrown_away && entry.event != Event::RolledBack;
        let statements = std::mem::take(&mut attempt.statements);
        if is_thrown_away { statements } else { 0 }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    /// Returns an entry of a buyer's first operation, with this many statements.
    fn sent(attempt: u64, statements: usize, event: &Value) -> Entry {
        let sql = vec![json!({ "text": "select 1" }); statements];
        let entry = json!({
            "seq": 1, "at_us": 0, "wall_us": 0, "actor": "buyer-1", "operation": "buyer-1.1", "attempt": attempt,
            "event": event, "sql": sql,
        });
        serde_json::from_value(entry).unwrap()
    }

    #[test]
    fn relay_crash_wastes_its_transaction() {
        let steps = [
            (None, json!({ "type": "transaction-began", "mode": "read committed" })),
            (None, json!({ "type": "claimed", "rows": [], "leased": false })),
            (Some("order-1.placed"), json!({ "type": "marked", "state": "sent", "rows": [] })),
        ];
        let mut wasted = Wasted::default();
        for (operation, event) in steps {
            assert_eq!(wasted.see(&Entry { operation: operation.map(Text::from), ..sent(1, 1, &event) }), 0);
        }
        assert_eq!(wasted.see(&Entry { operation: None, ..sent(1, 0, &json!({ "type": "crashed" })) }), 3);
    }

    #[test]
    fn only_failed_attempts_are_wasted() {
        let row = json!({ "table": "stock", "key": "a" });
        let counter = json!({ "amount": 1, "version": 1, "last_op": "setup" });
        let read = json!({ "type": "read", "row": row, "found": counter, "locking": false });
        let wrote = |committed: bool| json!({ "type": "wrote", "row": row, "overwrote": "setup", "now": counter, "basis": "statement", "committed": committed });
        let [began, rolled_back, crashed] =
            ["transaction-began", "rolled-back", "crashed"].map(|kind| json!({ "type": kind, "mode": "" }));
        let conflict =
            json!({ "type": "conflict", "row": row, "expected": 1, "found": 2, "found_op": "buyer-2.1" });
        let refused = json!({ "type": "engine-refused", "refusal": "serialization", "code": "40001" });
        let wasted = |events: &[(u64, usize, &Value)]| {
            let mut wasted = Wasted::default();
            events.iter().map(|(attempt, sql, event)| wasted.see(&sent(*attempt, *sql, event))).sum::<u64>()
        };
        // The second attempt succeeds.
        assert_eq!(wasted(&[(1, 1, &read), (1, 2, &conflict), (2, 1, &read), (2, 1, &wrote(true))]), 3);
        // The rollback belongs to what was refused.
        assert_eq!(wasted(&[(1, 1, &began), (1, 1, &read), (1, 1, &refused), (1, 1, &rolled_back)]), 4);
        assert_eq!(wasted(&[(1, 1, &began), (1, 1, &wrote(false)), (1, 0, &crashed)]), 2);
        assert_eq!(wasted(&[(1, 1, &wrote(true)), (1, 1, &read), (1, 0, &crashed)]), 1);
        // A write that is rolled back, and a read that finds too little.
        assert_eq!(wasted(&[(1, 1, &began), (1, 1, &wrote(false)), (1, 1, &rolled_back)]), 3);
        assert_eq!(wasted(&[(1, 1, &began), (1, 1, &read), (1, 1, &rolled_back)]), 0);
    }
}
