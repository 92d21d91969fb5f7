//! Describes why the database refused a statement.

use model::journal::event::{Entry, Event, Refusal};

/// The reason, which follows a colon; empty if the entry is not a refusal.
pub(super) fn why(entry: &Entry) -> &'static str {
    let Event::EngineRefused { refusal, .. } = &entry.event else { return "" };
    match refusal {
        Refusal::Busy => "another transaction holds the lock",
        Refusal::LockTimeout => "the lock wait timed out",
        Refusal::StaleSnapshot => "its snapshot is older than the latest commit to any row",
        Refusal::Serialization => match entry.is_row_changed() {
            Some(true) => "the row changed since the snapshot",
            Some(false) => "the transactions cannot be serialized",
            None => "the row changed since the snapshot, or the transactions cannot be serialized",
        },
        Refusal::Deadlock => "it was chosen as the deadlock victim",
        Refusal::Constraint => "the new value violates a constraint",
        Refusal::Duplicate => "the row already exists",
        Refusal::TimedOut => "the statement was cancelled at the server",
        Refusal::SlotGone => "there is no replication slot, so committed changes are not retained",
        Refusal::SlotThere => "the replication slot already exists",
    }
}
