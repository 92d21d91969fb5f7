//! The causes that `check` and `test` name: their kinds, and the sentences that both use.

use serde::{Deserialize, Serialize};

/// Why an interleaving went wrong.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Cause {
    /// One sentence. Values stand between backticks.
    pub sentence: String,
    /// The indexes of the steps that it speaks of, in order.
    pub steps: Vec<usize>,
    /// The anomaly, if the steps show which it is.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub kind: Option<CauseKind>,
}

impl Cause {
    /// Sorts the steps.
    pub fn new(sentence: String, mut steps: Vec<usize>) -> Self {
        steps.sort_unstable();
        steps.dedup();
        Self { sentence, steps, kind: None }
    }

    /// The same cause, with the name of its anomaly.
    #[must_use]
    pub fn with_kind(self, kind: CauseKind) -> Self {
        Self { kind: Some(kind), ..self }
    }

    /// A read returned `seen`, and missed `change`, such as "ann's update".
    pub fn stale_read(reader: &str, seen: &str, change: &str, steps: Vec<usize>) -> Self {
        Self::new(format!("{reader} acted on {seen}, read before {change} committed."), steps)
    }

    /// A writing statement, such as "bob's delete", missed the rows of `change`.
    pub fn unseen_write(statement: &str, change: &str, steps: Vec<usize>) -> Self {
        Self::new(format!("{statement} did not see {change}, which had not committed yet."), steps)
    }

    /// A statement waited for a lock until `change` had committed, and still missed some of its rows.
    pub fn stale_snapshot(statement: &str, change: &str, steps: Vec<usize>) -> Self {
        let sentence =
            format!("{statement} waited for a lock, but kept its snapshot from before {change} committed.");
        Self::new(sentence, steps).with_kind(CauseKind::StaleSnapshot)
    }

    /// `cycle` has the sessions that waited for each other, or is empty if they are not known.
    pub fn deadlock(cycle: &[&str], server: &str, victim: &str, code: &str, steps: Vec<usize>) -> Self {
        let waits = match cycle {
            [] | [_] => String::new(),
            [first, second] => {
                format!("{first} and {second} each waited for a lock that the other held, and ")
            }
            [others @ .., last] => {
                format!("{} and {last} each waited for a lock that the next held, and ", others.join(", "))
            }
        };
        Self::new(format!("Deadlock: {waits}{server} aborted {victim} ({code})."), steps)
            .with_kind(CauseKind::Deadlock)
    }
}

/// An anomaly.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum CauseKind {
    /// A write that was computed from a stale read replaced another's write.
    LostUpdate,
    /// A decision rested on a read that was stale when it took effect.
    CheckThenAct,
    /// Two transactions found no row, and both inserted one.
    DuplicateInsert,
    /// Two transactions found no row, and the second insert failed.
    UniqueViolation,
    /// Two transactions each read what the other wrote, and wrote different rows.
    WriteSkew,
    /// One read ran before another's commit, and one after it.
    ReadSkew,
    /// A statement that waited for a lock missed rows that the lock's holder committed.
    StaleSnapshot,
    /// Transactions waited for each other's locks.
    Deadlock,
    /// The database aborted a transaction, which was not retried.
    SerializationFailure,
    /// An older message overwrote the state of a newer one.
    StaleOverwrite,
    /// A retry repeated work that had taken effect.
    RepeatedWork,
    /// A crash left the first of two effects without the second.
    CrashBetweenCommits,
    /// A message or a job took effect twice.
    HandledTwice,
    /// A message or a job was marked as done, and a crash prevented its work.
    AcknowledgedBeforeWork,
    /// A job ran before the rows that it needs were committed.
    QueuedBeforeCommit,
    /// A worker went on after its lease had expired.
    LeaseLost,
    /// A crash came between a commit and the call that announces it.
    EventLost,
    /// A cursor moved past an id whose row was committed later.
    CursorSkipped,
    /// A cache kept a value that the database no longer has.
    StaleCache,
    /// Without any race, a session ran before the one that it depends on.
    WrongOrder,
}

impl CauseKind {
    /// The anomaly's name, in lower case.
    pub fn name(self) -> &'static str {
        match self {
            Self::LostUpdate => "lost update",
            Self::CheckThenAct => "check-then-act",
            Self::DuplicateInsert => "check-then-act: duplicate insert",
            Self::UniqueViolation => "check-then-act: unique violation",
            Self::WriteSkew => "check-then-act: write skew",
            Self::ReadSkew => "read skew",
            Self::StaleSnapshot => "stale snapshot after a lock wait",
            Self::Deadlock => "deadlock",
            Self::SerializationFailure => "serialization failure, not retried",
            Self::StaleOverwrite => "stale overwrite by a reordered message",
            Self::RepeatedWork => "a retry repeated the work",
            Self::CrashBetweenCommits => "crash between two commits",
            Self::HandledTwice => "handled twice",
            Self::AcknowledgedBeforeWork => "acknowledged before the work",
            Self::QueuedBeforeCommit => "queued before the commit",
            Self::LeaseLost => "lease lost",
            Self::EventLost => "event lost between commit and publish",
            Self::CursorSkipped => "cursor skipped a late commit",
            Self::StaleCache => "stale cache",
            Self::WrongOrder => "wrong order",
        }
    }
}
