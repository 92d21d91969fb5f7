//! Chooses the mark and the label for a write to a record.

use super::{FoldedRun, MarkKind, checkouts};
use crate::journal::event::{Effect, Fields, RowRef, Value};
use crate::spec::names::{OUTBOX, SENT, VIEW};

impl FoldedRun {
    /// Returns the mark kind and the label for a stored record.
    pub(super) fn shape_of(&self, row: &RowRef, effect: Effect, now: &Fields) -> (MarkKind, String) {
        let is_sent =
            row.table == OUTBOX && matches!(now.get("state"), Some(Value::Text(state)) if state == SENT);
        let went_back = matches!(
            (now.get("version"), now.get("previous_version")),
            (Some(Value::Integer(version)), Some(Value::Integer(previous))) if version < previous
        );
        let (kind, label) = match effect {
            Effect::Unchanged => (MarkKind::Insufficient, "unchanged".to_owned()),
            _ if went_back => (MarkKind::BlindWrite, version_label(now)),
            Effect::Removed => (MarkKind::Write, "deleted".to_owned()),
            Effect::Updated if is_sent => (MarkKind::Write, SENT.to_owned()),
            _ => (MarkKind::Write, checkouts::label(&row.table, now, true)),
        };
        // With deltas, the version may be right while the number of steps is wrong.
        match (now.get("steps").filter(|_| self.has_deltas), now.get("status")) {
            (Some(steps), _) if row.table == VIEW => (kind, format!("{label}, steps {steps}")),
            (_, Some(Value::Text(status))) if row.table == VIEW && effect != Effect::Unchanged => {
                (kind, format!("{label} {status}"))
            }
            _ => (kind, label),
        }
    }
}

pub(super) fn version_label(now: &Fields) -> String {
    match now.get("version") {
        Some(Value::Integer(version)) => format!("v{version}"),
        // For a service's row, show the new state.
        _ => match now.get("next").or_else(|| now.get("state")).or_else(|| now.get("status")) {
            Some(Value::Text(text)) if now.keys().any(|name| name.starts_with("previous_")) => {
                text.to_string()
            }
            _ => String::new(),
        },
    }
}
