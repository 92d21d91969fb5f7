//! Describes how a statement locks, and which lock it needs.

use model::journal::event::Lock;

/// The locking behaviour of a read.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Locking {
    /// It takes no lock, and ignores those of others.
    None,
    /// It locks what it returns, and skips locked rows.
    SkipLocked,
    /// It locks what it returns, and waits for locked rows.
    Wait,
    /// It locks what it returns, and fails on a locked row.
    NoWait,
    /// It locks what it returns, and fails after waiting this many milliseconds. The timeout stays set until the
    /// transaction ends.
    Within(u64),
    /// It takes the row's advisory lock in the statement that reads.
    ByName,
}

/// A lock that a statement needs.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LockNeed {
    /// The lock.
    pub lock: Lock,
    /// Whether the statement waits when the lock is taken, or is refused at once.
    pub waits: bool,
    /// The lock timeout in microseconds, if there is one.
    pub timeout_us: Option<u64>,
    /// Whether the statement only inserts its row.
    pub inserts: bool,
}

impl LockNeed {
    /// Returns the need for a lock that is awaited without a timeout.
    pub(super) fn awaited(lock: Lock) -> Self {
        Self { lock, waits: true, timeout_us: None, inserts: false }
    }

    /// Returns the lock that the journal names for a wait. An insert queues with all writers of its row, but it is the
    /// unique index that blocks it.
    pub(crate) fn waited_for(&self) -> Lock {
        match &self.lock {
            Lock::Row { row } if self.inserts => Lock::Key { row: row.clone() },
            lock => lock.clone(),
        }
    }
}
