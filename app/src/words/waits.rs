//! Texts for the wait-for graph.

use model::journal::event::Lock;
use model::view::fold::{Awaited, Wait};

/// The heading.
pub const TITLE: &str = "Wait-for graph";
/// Shown if no actor is blocked.
pub const NOBODY: &str = "No actor is waiting for a lock or a lease.";

/// Describes a deadlock, and whether the database resolved it.
pub fn deadlock(actors: &str, is_broken: bool) -> String {
    let end = if is_broken { " The database aborted one of them." } else { "" };
    format!("Deadlock: {actors} wait for each other.{end}")
}

/// The awaited lock or lease, short enough for an arrow's label.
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
        // PostgreSQL also reports the waiters that are ahead in the queue.
        Some(Awaited::Lock(lock)) => format!("{waiter} waits for {lock}, behind {holder}."),
        Some(awaited) => format!("{waiter} waits for {awaited}, held by {holder}."),
        None => format!("{waiter} was refused: it would have waited for {holder}."),
    }
}
