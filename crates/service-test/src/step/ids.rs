//! The types of the numbers that identify the parts of a test and of its runs.
//!
//! A `TiVec` or `TiSlice` accepts only its own kind of id as an index. Reports, saved runs and other crates get plain
//! numbers, through [`Id::get`].

use std::cmp::Ordering;
use std::fmt;
use std::hash::{Hash, Hasher};
use std::marker::PhantomData;
use std::ops::{Add, Sub};

/// A process of the test. The services' instances come first, then the workers' copies, then the setup's command.
pub(crate) type ProcessId = Id<kind::Process>;
/// An actor of a run. The sessions of the test file come first, in its order.
pub(crate) type ActorId = Id<kind::Actor>;
/// A step of a run. Steps are numbered in the order of their start.
pub(crate) type StepId = Id<kind::Step>;
/// A move of a run: one decision of the scheduler, which results in one or more steps.
pub(crate) type MoveId = Id<kind::Move>;
/// A database, in the order of the test file. A file that declares none has only the first.
pub(crate) type DatabaseId = Id<kind::Database>;
/// A service, in the order of the test file.
pub(crate) type ServiceId = Id<kind::Service>;
/// A column of a table or of a query's result, and so a cell of their rows.
pub(crate) type ColumnId = Id<kind::Column>;
/// A transaction, as the proxy numbers them. A read outside a transaction gets a number of its own.
pub(crate) type TransactionId = Id<kind::Transaction>;
/// A transaction's position in the analysis of one run, where a fault that changes rows counts as one too.
pub(crate) type TransactionIndex = Id<kind::AnalysedTransaction>;
/// A channel: a connection of a process, or a call between services.
pub(crate) type ChannelId = Id<kind::Channel>;
/// A round: a sequence of operations that a process repeats while it is idle, such as a poll.
pub(crate) type RoundId = Id<kind::Round>;
/// A table in the catalog of the access analysis.
pub(crate) type TableId = Id<kind::Table>;
/// A piece of code in the catalog of the access analysis, such as the body of a routine.
pub(crate) type BodyId = Id<kind::Body>;
/// A table, view or subquery from which a query selects.
pub(crate) type SourceId = Id<kind::Source>;
/// An invariant, in the order of the test file.
pub(crate) type InvariantId = Id<kind::Invariant>;
/// A node of a report's diagram, such as a process, a table or a queue.
pub(crate) type NodeId = Id<kind::Node>;
/// A message, as the broker numbers them in the order of their publishes.
pub(crate) type MessageId = Id<kind::Message>;
/// A `[[cdc]]`, in the order of the test file.
pub(crate) type CdcId = Id<kind::Cdc>;
/// A position among the messages that a consumer could receive now.
pub(crate) type InboxIndex = Id<kind::InboxEntry>;
/// The value of `{{client_id}}`. The deliveries of one message share it, and other sessions do not.
pub(crate) type ClientId = Id<kind::Client>;

/// The kinds of ids, which keep their types apart.
pub(crate) mod kind {
    pub(crate) enum Process {}
    pub(crate) enum Actor {}
    pub(crate) enum Step {}
    pub(crate) enum Move {}
    pub(crate) enum Database {}
    pub(crate) enum Service {}
    pub(crate) enum Column {}
    pub(crate) enum Transaction {}
    pub(crate) enum AnalysedTransaction {}
    pub(crate) enum Channel {}
    pub(crate) enum Round {}
    pub(crate) enum Table {}
    pub(crate) enum Body {}
    pub(crate) enum Source {}
    pub(crate) enum Invariant {}
    pub(crate) enum Node {}
    pub(crate) enum Message {}
    pub(crate) enum Cdc {}
    pub(crate) enum InboxEntry {}
    pub(crate) enum Client {}
}

/// A number that identifies one thing of a kind. Ids are printed and hashed as the plain number, on which saved runs rely.
pub struct Id<Kind>(usize, PhantomData<Kind>);

/// Consecutive ids, in ascending order.
pub(crate) type Ids<I> = std::iter::Map<std::ops::Range<usize>, fn(usize) -> I>;

impl<Kind> Id<Kind> {
    pub const FIRST: Self = Self::new(0);

    pub const fn new(number: usize) -> Self {
        Self(number, PhantomData)
    }

    pub const fn get(self) -> usize {
        self.0
    }

    /// The first `count` ids.
    pub(crate) fn up_to(count: usize) -> Ids<Self> {
        (0..count).map(Self::new)
    }

    /// All ids before this one.
    pub fn earlier(self) -> Ids<Self> {
        Self::up_to(self.0)
    }

    /// The ids from this one to `end`, without `end`.
    pub fn until(self, end: Self) -> Ids<Self> {
        (self.0..end.0).map(Self::new)
    }

    /// The ids from this one to `last`, with `last`.
    pub fn through(self, last: Self) -> Ids<Self> {
        self.until(last + 1)
    }

    pub fn previous(self) -> Option<Self> {
        self.0.checked_sub(1).map(Self::new)
    }
}

impl<Kind> Add<usize> for Id<Kind> {
    type Output = Self;

    fn add(self, distance: usize) -> Self {
        Self::new(self.0 + distance)
    }
}

impl<Kind> Sub<usize> for Id<Kind> {
    type Output = Self;

    fn sub(self, distance: usize) -> Self {
        Self::new(self.0 - distance)
    }
}

impl<Kind> From<usize> for Id<Kind> {
    fn from(number: usize) -> Self {
        Self::new(number)
    }
}

impl<Kind> From<Id<Kind>> for usize {
    fn from(id: Id<Kind>) -> Self {
        id.0
    }
}

// A derive would demand each of the following traits of `Kind` too.

impl<Kind> Copy for Id<Kind> {}

impl<Kind> Clone for Id<Kind> {
    fn clone(&self) -> Self {
        *self
    }
}

impl<Kind> Default for Id<Kind> {
    fn default() -> Self {
        Self::FIRST
    }
}

impl<Kind> Eq for Id<Kind> {}

impl<Kind> PartialEq for Id<Kind> {
    fn eq(&self, other: &Self) -> bool {
        self.0 == other.0
    }
}

impl<Kind> Ord for Id<Kind> {
    fn cmp(&self, other: &Self) -> Ordering {
        self.0.cmp(&other.0)
    }
}

impl<Kind> PartialOrd for Id<Kind> {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl<Kind> Hash for Id<Kind> {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.0.hash(state);
    }
}

impl<Kind> fmt::Display for Id<Kind> {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(&self.0, formatter)
    }
}

impl<Kind> fmt::Debug for Id<Kind> {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Debug::fmt(&self.0, formatter)
    }
}

/// A line of the test file, counted from 1.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) struct LineNumber(pub usize);

impl LineNumber {
    /// The line of a message that concerns the whole file.
    pub(crate) const FIRST: Self = Self(1);
}

impl fmt::Display for LineNumber {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(&self.0, formatter)
    }
}
