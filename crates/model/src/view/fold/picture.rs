//! Defines the parts of the diagram: lanes, spans, marks and arcs.

use crate::journal::event::{Entry, Text};

/// One swimlane of the diagram.
#[derive(Debug, Clone, PartialEq)]
pub struct Lane {
    /// `buyer-1`, or `stock sku-1`.
    pub name: String,
    /// Whether it shows an actor or data.
    pub kind: LaneKind,
    /// Spans in the order in which they began.
    pub spans: Vec<Span>,
    /// For a row: its amount, step by step, uncommitted writes included until they are rolled back.
    pub levels: Vec<Level>,
    /// The last entry on this lane; 0 before the first.
    pub last_seq: u64,
    /// The last mark on this lane.
    pub last_kind: Option<MarkKind>,
    /// For a row: the lane of the actor that touched it first.
    pub touched_by: Option<usize>,
    /// For a row: whether it is ever locked.
    pub has_locks: bool,
}

/// From this entry on, a row holds this amount.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Level {
    /// The entry.
    pub seq: u64,
    /// Its run time.
    pub at_us: u64,
    /// The amount.
    pub amount: i64,
}

/// The kind of a lane.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum LaneKind {
    /// An actor.
    Actor,
    /// A row of the database, a table by its number of rows, or a partition by its messages.
    Row,
}

/// An interval on a lane, such as a transaction or a wait.
#[derive(Debug, Clone, PartialEq)]
pub struct Span {
    /// The kind of interval.
    pub kind: SpanKind,
    /// The start, in run time.
    pub from_us: u64,
    /// The end, in run time; `None` while it lasts.
    pub to_us: Option<u64>,
    /// The entry that began it.
    pub seq: u64,
    /// The entry after which it starts, for an axis that counts entries: its own, or the actor's previous one for a
    /// step that is recorded at its end.
    pub from_seq: u64,
    /// The entry that ended it; `None` while it lasts.
    pub to_seq: Option<u64>,
    /// The label: the operation, the lock or the holder.
    pub label: Text,
    /// The attempt of an operation or transaction, or the token of a lease.
    pub attempt: u64,
}

impl Span {
    /// Creates an open span that starts at an entry.
    pub(super) fn at(entry: &Entry, kind: SpanKind, label: Text) -> Self {
        Self {
            kind,
            from_us: entry.at_us,
            to_us: None,
            seq: entry.seq,
            from_seq: entry.seq,
            to_seq: None,
            label,
            attempt: entry.attempt.unwrap_or(1),
        }
    }
}

/// The kind of a span.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum SpanKind {
    /// An operation, from request to response.
    Operation,
    /// An open transaction.
    Transaction,
    /// Waiting for a lock.
    Wait,
    /// Thinking, or waiting before the next attempt.
    Pause,
    /// A process pause.
    Stall,
    /// Holding a lease, as far as the lock service knows.
    Lease,
    /// On a row: an uncommitted write by the actor in the label. Others still see the previous value.
    Uncommitted,
    /// On a row: a lock held by the actor in the label.
    Lock,
}

impl SpanKind {
    /// The number of kinds.
    pub const COUNT: usize = Self::Lock as usize + 1;
}

/// One event on a lane.
#[derive(Debug, Clone, PartialEq)]
pub struct Mark {
    /// The entry.
    pub seq: u64,
    /// Index into `FoldedRun::lanes`.
    pub lane: usize,
    /// The row's lane that it touched, if it touched one.
    pub row_lane: Option<usize>,
    /// When, in run time.
    pub at_us: u64,
    /// The shape.
    pub kind: MarkKind,
    /// A short word beside the shape.
    pub label: Text,
    /// Which attempt, from 1.
    pub attempt: u64,
}

/// The shape of a mark.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum MarkKind {
    /// A row was read.
    Read,
    /// A row was written.
    Write,
    /// A write that had not seen the one it replaced.
    BlindWrite,
    /// A conditional write that found the row changed.
    Conflict,
    /// The engine refused.
    Refused,
    /// A guarded write found too little.
    Insufficient,
    /// Another attempt is planned.
    Retry,
    /// A transaction began.
    Begin,
    /// A transaction was committed.
    Commit,
    /// A transaction was rolled back.
    Rollback,
    /// Waiting began.
    Wait,
    /// The operation succeeded.
    Done,
    /// The operation was refused.
    NotDone,
    /// The operation's response was lost.
    Unknown,
    /// A message was published.
    Publish,
    /// A message was delivered.
    Deliver,
    /// A delivery was acknowledged.
    Ack,
    /// A service was called.
    Call,
    /// A service answered.
    Answer,
    /// A delivery was rejected with a nack.
    Nack,
    /// A message was dead-lettered, or stopped by the lab.
    PutAside,
    /// An acknowledgement was lost, or the other side did not answer.
    Lost,
    /// The callee was unreachable, or had no majority.
    Unreached,
    /// The actor's process died.
    Crash,
    /// The actor's process was paused.
    Stall,
    /// The actor looked for work and found none.
    Idle,
    /// A note for the reader, such as a skipped choice.
    Note,
}

impl MarkKind {
    /// The number of kinds.
    pub const COUNT: usize = Self::Note as usize + 1;
}

/// A line from one mark to another.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Arc {
    /// Index of the later mark: the conflict or the overwriting write.
    pub from: usize,
    /// Index of the mark that it points to.
    pub to: usize,
}
