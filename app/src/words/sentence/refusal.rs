//! Describes why the database refused a statement.

use lab::event::{Entry, Event, Refusal};

/// The reason, to follow a colon; nothing if this entry is no refusal.
pub(super) fn why(entry: &Entry) -> &'static str {
    let Event::EngineRefused { refusal, .. } = &entry.event else { return "" };
    match refusal {
        Refusal::Busy => "somebody else holds the lock",
        Refusal::LockTimeout => "it waited for the lock until its time-out",
        Refusal::StaleSnapshot => "its snapshot is older than the latest commit, of whatever row",
        Refusal::Serialization => match entry.is_row_changed() {
            Some(true) => "the row changed since the snapshot",
            Some(false) => "no serial order can be vouched for",
            None => "the row changed since the snapshot, or no serial order can be vouched for",
        },
        Refusal::Deadlock => "it waited in a circle and was chosen to give way",
        Refusal::Constraint => "a rule of the table forbids the new value",
        Refusal::Duplicate => "the row is there already",
        Refusal::TimedOut => "the statement was cancelled at the server",
        Refusal::SlotGone => "there is no replication slot, and nobody keeps what was committed without one",
        Refusal::SlotThere => "the replication slot is there already",
    }
}
