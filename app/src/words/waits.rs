//! Texts for the wait-for graph.

use lab::event::Lock;
use lab::fold::{Awaited, Wait};

/// Over the graph.
pub const TITLE: &str = "Who waits for whom";
/// When nobody waits.
pub const NOBODY: &str = "Nobody waits for a lock or a lease at this moment.";

/// A circle of waits, and whether the engine has broken it.
pub fn deadlock(actors: &str, is_broken: bool) -> String {
    let end = if is_broken { " The engine refused one of them to break it." } else { "" };
    format!("Deadlock: {actors} wait in a circle.{end}")
}

/// What somebody waits for, short enough to stand on an arrow.
pub fn awaited(awaited: &Awaited) -> String {
    match awaited {
        Awaited::Lock(Lock::Row { row } | Lock::Key { row }) => row.to_string(),
        Awaited::Lock(Lock::Unit { of }) => format!("a unit of {}", of.key),
        Awaited::Lock(Lock::Database) => "write lock".to_owned(),
        Awaited::Lock(Lock::Advisory { name }) => name.to_string(),
        Awaited::Lock(Lock::OpenTransactions) => "open transactions".to_owned(),
        Awaited::Lease(_) => "lease".to_owned(),
    }
}

/// An arrow of the wait-for graph as a sentence.
pub fn wait(wait: &Wait) -> String {
    let Wait { waiter, holder, .. } = wait;
    match &wait.awaited {
        Some(awaited) if wait.is_queued => format!("{waiter} is queued behind {holder} for {awaited}."),
        // PostgreSQL names those who wait in front, too.
        Some(Awaited::Lock(lock)) => format!("{waiter} waits for {lock}, behind {holder}."),
        Some(awaited) => format!("{waiter} waits for {awaited}, held by {holder}."),
        None => format!("{waiter} was refused: it would have waited for {holder}."),
    }
}
