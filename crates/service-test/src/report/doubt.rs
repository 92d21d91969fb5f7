//! The reasons for `undecided`. Each names its subject, and its text ends with what the user can do.

mod stall;
mod text;

use std::time::Duration;

use sql_check::ScriptError;
pub(crate) use stall::{Silence, Stall};
pub(crate) use text::span;

use crate::file::{FaultKind, error_at};
use crate::step::ids::LineNumber;

/// The most reasons for an `undecided` verdict that a report lists.
const DOUBTS_MAX: usize = 20;

/// A reason why the verdict is `undecided`, tied to a line of the test file. Equality ignores `output`.
#[derive(Debug, Clone)]
pub(crate) struct Doubt {
    /// The line of the test file at which this reason for an `undecided` verdict is reported.
    pub line: LineNumber,
    pub reason: Reason,
    /// A sentence that quotes the process's output, appended to the reason. May be empty.
    output: String,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Reason {
    // Errors in the user's own code
    SqlError(SqlError),
    JobAlwaysFails {
        worker: String,
        error: String,
    },
    RowTakenAgain {
        worker: String,
        row: String,
    },
    OnlyDeadLetters {
        queue: String,
    },
    TransactionLeftOpen,
    ExitAfterFault {
        exit: String,
    },
    ExitInLastRun {
        exit: String,
    },
    Stall {
        actor: String,
        stall: Stall,
    },

    // The test has tested nothing
    AlwaysRefused {
        request: String,
        status: Status,
        is_signed: bool,
    },
    SentToLogin {
        address: String,
    },
    NeverSent {
        request: String,
    },
    /// A webhook with `after_call` was not sent.
    CallNeverMade {
        webhook: String,
        path: String,
        is_inferred: bool,
    },
    LoggedOutByFault {
        status: Status,
    },
    WorkerWithoutWork {
        worker: String,
    },
    SetupWorkTaken {
        queue: String,
    },
    QueueNotTakenUp {
        table: String,
        invariant: String,
        /// The data that the invariant reads and no run has changed.
        subject: String,
    },
    ChangedOnlyByTimer {
        /// The table or list that the invariant reads.
        source: String,
        invariant: String,
    },
    ChangedAfterRun {
        /// The table or list that a timer has changed.
        source: String,
    },
    NoStatement,
    NoEffect,
    SingleWorker {
        remedy: &'static str,
    },
    SingleDelivery,
    SingleSession,

    // Recovery from a fault was not fully tested
    JobNotTakenOver {
        table: String,
        fault: FaultKind,
    },
    WorkLeftUnfinished {
        table: String,
    },
    JobLeftInRedis {
        key: String,
    },
    NoLeaseFound,
    LeaseBeyondHorizon {
        table: String,
        horizon: Duration,
    },
    OptionalReaper,
    CeleryVisibilityTimeout,
    CeleryRedelivery,
    RaceAtStart {
        process: String,
    },
    GroupWithoutCommits {
        group: String,
    },
    CommitIgnored,
    CdcLagNotTried {
        topic: String,
    },
    BatchEntriesNeverFail,
    NackCountDiffers,
    RequeuesMayRunOut {
        queue: String,
    },
    RetriesMayRunOut {
        queue: String,
    },
    OutageWithoutInvariant,
    OutageHidden {
        remedy: &'static str,
    },
    OutageCutShort {
        tries: u32,
    },
    TooManyFaultTrials {
        tried: usize,
    },
    TooManyBatches,

    // Limits of simulated time
    TooManyDeadlines,
    WorkBeyondHorizon {
        subject: String,
        horizon: Duration,
    },
    WrongUntilDeadline {
        invariant: String,
        subject: String,
        after: Duration,
    },
    TimeInMessage {
        destination: String,
    },
    DueWorkIgnored {
        subject: String,
    },
    RowCannotAge {
        table: String,
    },
    WrongOnlyWhileOlder {
        invariant: String,
    },
    OlderTimeUsed {
        column: String,
    },
    KeyExpiredEarly,

    // Work that ran outside the scheduler's control
    SlowTimer {
        statement: String,
    },
    TimerInRedis {
        command: String,
    },
    TimersKeptComing {
        restarts: usize,
    },
    RunsDisturbed,
    PublishOnTimer,
    IdleGroupMember {
        process: String,
        remedy: &'static str,
    },
    PollFoundMore {
        poll: String,
    },
    MadeUpReply,
    ProcessNeverCalled {
        service: String,
        callers: usize,
    },
    MemoryNotReset {
        process: String,
    },
    CallTimedOut {
        caller: String,
    },
    HeldStepTimedOut {
        process: String,
    },
    ListensLate {
        process: String,
        read: String,
    },
    RecoveryNotInterleaved {
        process: String,
        read: String,
    },
    StepsInsideStatement {
        statement: String,
        clause: String,
    },
    LockTimeoutNotTried {
        statement: String,
    },
    LoopNotEnded {
        statement: String,
    },
    OtherConnections {
        connections: String,
        /// The addresses to list in `ignore_connections` to allow these connections.
        addresses: Vec<String>,
    },
    TooManyCalls,
    /// A job that comes again and again raises `count`, which a statement reads.
    TriesCounted {
        worker: String,
        count: String,
    },
    BrokenByRepeats {
        worker: String,
        invariant: String,
        times: u32,
    },
    TriesOrTime {
        worker: String,
        tries: u32,
    },
    PollsStopped {
        worker: String,
        /// The poll's statement, unless it asks a broker or Redis.
        poll: Option<String>,
        /// How long the test waited for the next poll. `None` if the worker ended.
        waited: Option<Duration>,
    },
    StepAfterEmptyPoll {
        worker: String,
        statement: String,
    },
    PollsSkipped {
        worker: String,
        task: String,
        poll: String,
    },
    JobNeverEnded {
        worker: String,
    },
    /// A simulated broker, the proxy or the database met an unsupported feature. The text has the remedy.
    Unsupported(String),

    // Limits of sampling, and work that may only be late
    NotScheduled {
        process: String,
        statement: Option<String>,
    },
    NeverIdle {
        process: String,
    },
    SearchTooSlow,
    FirstSampleWrong,
    NeverAtRest,
    /// A sampled run left work unfinished in `place`. None means that expected writes or calls never came.
    SampleUnfinished {
        place: Option<String>,
    },
    SampleFailed {
        failure: String,
    },
    SampleNotRepeated {
        invariants: Vec<String>,
    },
    LeaseRanOut {
        place: String,
    },
    GaveUpOnHeldStep,
    RepairedByRestart,
    RepairedByTimer,
    RepairedLate {
        after: Duration,
    },
    AnsweredRightLater {
        after: Duration,
        /// The test file has already chosen the length of the wait.
        has_settle: bool,
    },
    RepairedByRepeat,
    RepeatUnanswered {
        request: String,
    },
    StillAtWork {
        step: String,
    },
    ExitAtRest {
        exit: String,
    },
    RecoversSlowly {
        within: Duration,
    },
    RetryAfterTooLong {
        limit: Duration,
    },
    RowGivenUpLate {
        worker: String,
        row: String,
    },

    // The test's servers differ from the user's
    /// The guard on outgoing connections interfered with one. The text says how, and gives the remedy.
    DisturbedByGuard(String),
    /// The guard refused a connection during a run, so the code did not do what it does in production.
    ConnectionRefused {
        connections: String,
    },
    CopiesShareNoState {
        service: String,
    },
    MergedAdvisoryLocks,
    MergedDatabases {
        variables: String,
    },
    MergedRedisServers {
        addresses: String,
    },

    // Runs cannot be repeated or compared
    HiddenState {
        difference: String,
    },
    ChosenByChance {
        column: String,
    },
    ReplaysDiverged {
        actor: String,
        step: Option<String>,
    },
    NotReproduced {
        invariants: Vec<String>,
        has_invariants: bool,
    },
    BurstNotReproduced {
        invariants: Vec<String>,
    },
    TooManySerialOrders,
    DependsOnMessageOrder,
    JobOrdersUnknown,
    /// A run had more calls or publishes than any serial order.
    EffectsNotCompared {
        /// What the run did, such as "called POST /charges".
        effect: String,
        /// The list in the schema `interleave` that shows the effect.
        list: &'static str,
        count: usize,
        serial_count: usize,
        has_fault: bool,
    },
    KeysNotCompared {
        key: String,
    },
    /// The final rows cannot be compared with a serial order's. The text says why, and gives the remedy.
    RowsNotCompared(String),
}

/// A statement that the server refuses whatever the rows are, as for a misspelt table.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct SqlError {
    /// The display name of the process that sent the statement.
    pub sender: String,
    pub statement: String,
    pub message: String,
}

/// How a request was answered.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) struct Status {
    /// The HTTP status code, or 0 if there was no response.
    pub code: u16,
    /// The code is 2xx but the body has a list of `errors`, which is how GraphQL reports a failure.
    pub has_errors: bool,
}

impl Status {
    pub(crate) fn is_accepted(self) -> bool {
        (200..300).contains(&self.code) && !self.has_errors
    }

    pub(crate) fn is_refusal(self) -> bool {
        self.code >= 400 || self.has_errors
    }
}

impl Reason {
    pub(crate) fn is_missing_ack(&self) -> bool {
        matches!(
            self,
            Self::Stall { stall: Stall::NoAck(_) | Stall::NoDelete | Stall::EndlessRedelivery, .. }
        )
    }

    pub(crate) fn is_refusal(&self) -> bool {
        matches!(self, Self::ConnectionRefused { .. })
    }

    pub(crate) fn at(self, line: LineNumber) -> Doubt {
        Doubt { line, reason: self, output: String::new() }
    }

    /// Whether the search could not schedule or finish background work, so that sampling should be tried.
    pub(crate) fn calls_for_sampling(&self) -> bool {
        matches!(
            self,
            Self::NotScheduled { .. }
                | Self::NeverIdle { .. }
                | Self::SearchTooSlow
                | Self::SlowTimer { .. }
                | Self::TimerInRedis { .. }
                | Self::TimersKeptComing { .. }
                | Self::RunsDisturbed
                | Self::PollFoundMore { .. }
                | Self::ReplaysDiverged { .. }
                | Self::WorkerWithoutWork { .. }
                | Self::SetupWorkTaken { .. }
                | Self::JobNotTakenOver { .. }
                | Self::DueWorkIgnored { .. }
                | Self::Stall { stall: Stall::NoPoll { .. } | Stall::SilentJob(_) | Stall::TooManyJobs, .. }
        )
    }

    /// Whether the processes kept working after a violating run ended, so that the work may only be late.
    pub(crate) fn is_late_work(&self) -> bool {
        matches!(
            self,
            Self::RepairedLate { .. }
                | Self::AnsweredRightLater { .. }
                | Self::RepairedByRepeat
                | Self::StillAtWork { .. }
                | Self::RowGivenUpLate { .. }
        )
    }

    /// Whether this reason could itself explain a failed request or a process exit.
    pub(crate) fn may_cause_failures(&self) -> bool {
        matches!(
            self,
            Self::MadeUpReply
                | Self::Stall { .. }
                | Self::JobNeverEnded { .. }
                | Self::NackCountDiffers
                | Self::OutageHidden { .. }
                | Self::RecoversSlowly { .. }
                | Self::RetryAfterTooLong { .. }
                | Self::DisturbedByGuard(_)
                | Self::ConnectionRefused { .. }
                | Self::CopiesShareNoState { .. }
                | Self::CallTimedOut { .. }
                | Self::HeldStepTimedOut { .. }
                | Self::MergedRedisServers { .. }
        )
    }
}

impl Doubt {
    pub(crate) fn with_output(self, output: String) -> Self {
        Self { output, ..self }
    }

    pub(crate) fn to_error(&self) -> ScriptError {
        error_at(self.line, format!("{}{}", self.reason, self.output))
    }
}

impl PartialEq for Doubt {
    fn eq(&self, other: &Self) -> bool {
        self.line == other.line && self.reason == other.reason
    }
}

/// The distinct reasons for an `undecided` verdict. SQL errors and refused connections come first, since they
/// often cause the others.
#[derive(Debug, Clone, Default)]
pub(crate) struct Doubts(Vec<Doubt>);

impl Doubts {
    pub(crate) fn add(&mut self, doubt: Doubt) {
        if self.0.contains(&doubt) {
            return;
        }
        // A later reason about refusals names all addresses of an earlier one.
        self.0.retain(|known| !(known.reason.is_refusal() && doubt.reason.is_refusal()));
        let is_first = matches!(doubt.reason, Reason::SqlError(_) | Reason::ConnectionRefused { .. });
        self.0.insert(if is_first { 0 } else { self.0.len() }, doubt);
        self.0.truncate(DOUBTS_MAX);
    }
}

impl Extend<Doubt> for Doubts {
    fn extend<T: IntoIterator<Item = Doubt>>(&mut self, doubts: T) {
        for doubt in doubts {
            self.add(doubt);
        }
    }
}

impl std::ops::Deref for Doubts {
    type Target = [Doubt];

    fn deref(&self) -> &[Doubt] {
        &self.0
    }
}
