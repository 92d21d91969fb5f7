//! Describes how a statement locks, and which lock it needs.

use lab::event::Lock;

/// What a read does about locks.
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
    /// It locks what it returns, and is refused when it has waited for so many milliseconds. That limit stays until the
    /// transaction ends.
    Within(u64),
    /// It takes the lock that the application named after the row, in the statement that reads.
    ByName,
}

/// A lock that a statement needs.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Need {
    /// Which lock.
    pub lock: Lock,
    /// Whether the statement waits when the lock is taken, or is refused at once.
    pub waits: bool,
    /// After how many microseconds of waiting it is refused, if ever.
    pub timeout_us: Option<u64>,
    /// Whether the statement only inserts its row.
    pub inserts: bool,
}

impl Need {
    /// A lock that is waited for, however long it takes.
    pub(super) fn awaited(lock: Lock) -> Self {
        Self { lock, waits: true, timeout_us: None, inserts: false }
    }

    /// What a wait of the statement is for. An insert stands in one line with all who write its row, but what stops it is
    /// the unique index.
    pub fn waited_for(&self) -> Lock {
        match &self.lock {
            Lock::Row { row } if self.inserts => Lock::Key { row: row.clone() },
            lock => lock.clone(),
        }
    }
}
