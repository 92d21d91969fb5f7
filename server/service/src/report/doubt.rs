//! The reasons for `undecided`. Each names its subject, and its text ends with what the user can do.

mod stall;
mod text;

use std::time::Duration;

use script::ScriptError;
pub use stall::{Silence, Stall};
pub use text::span;

use crate::file::{FaultKind, error_at};

/// Doubts that a report lists.
const DOUBTS_MAX: usize = 20;

/// Two doubts are equal if their lines and reasons are.
#[derive(Debug, Clone)]
pub struct Doubt {
    /// In the test file.
    pub line: usize,
    pub reason: Reason,
    /// What the process has printed, as a sentence.
    output: String,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Reason {
    // The user's own error
    SqlError(SqlError),
    JobAlwaysFails {
        worker: String,
        error: String,
    },
    RowTakenAgain {
        worker: String,
        row: String,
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
    },
    NoStatement,
    NoEffect,
    SingleWorker {
        remedy: &'static str,
    },
    SingleDelivery,
    SingleSession,

    // A fault was not followed to its end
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
    GroupWithoutCommits {
        group: String,
    },
    CommitIgnored,
    CdcLagNotTried {
        topic: String,
    },
    BatchEntriesNeverFail,
    OutageWithoutInvariant,
    OutageCutShort {
        tries: u32,
    },
    TooManyBatches,

    // Time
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

    // Something was not scheduled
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
        /// The value of `ignore_connections` that excuses them.
        addresses: Vec<String>,
    },
    TooManyCalls,
    /// The text of a stand-in, the proxy or the database, with its remedy.
    Unsupported(String),

    // Sampling
    NotScheduled {
        process: String,
        statement: Option<String>,
    },
    SearchTooSlow,
    FirstSampleWrong,
    NeverAtRest,
    /// Without a place, effects of the first run are missing.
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
    /// The guard's effect on a connection, with the remedy.
    DisturbedByGuard(String),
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
    KeysNotCompared {
        key: String,
    },
    /// The text of the comparison, with its remedy.
    RowsNotCompared(String),
}

/// A statement that the server refuses whatever the rows are, as for a misspelt table.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SqlError {
    /// As a message names the process that sent it.
    pub sender: String,
    pub statement: String,
    pub message: String,
}

/// How a request was answered.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Status {
    /// 0 if there was no response.
    pub code: u16,
    /// The code is 2xx, and the body has a list of `errors`, as GraphQL refuses.
    pub has_errors: bool,
}

impl Status {
    pub fn is_accepted(self) -> bool {
        (200..300).contains(&self.code) && !self.has_errors
    }

    pub fn is_refusal(self) -> bool {
        self.code >= 400 || self.has_errors
    }
}

impl Reason {
    pub fn at(self, line: usize) -> Doubt {
        Doubt { line, reason: self, output: String::new() }
    }

    /// Whether it says that background work was not scheduled, or was not followed to its end.
    pub fn calls_for_sampling(&self) -> bool {
        matches!(
            self,
            Self::NotScheduled { .. }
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

    /// Whether the processes were seen to go on with the work of a broken run.
    pub fn is_late_work(&self) -> bool {
        matches!(
            self,
            Self::RepairedLate { .. }
                | Self::AnsweredRightLater { .. }
                | Self::RepairedByRepeat
                | Self::StillAtWork { .. }
                | Self::RowGivenUpLate { .. }
        )
    }

    /// Whether it may also be why a request or a process failed, which nothing later can repair.
    pub fn may_cause_failures(&self) -> bool {
        matches!(
            self,
            Self::MadeUpReply
                | Self::RecoversSlowly { .. }
                | Self::RetryAfterTooLong { .. }
                | Self::DisturbedByGuard(_)
                | Self::CallTimedOut { .. }
                | Self::HeldStepTimedOut { .. }
                | Self::MergedRedisServers { .. }
        )
    }
}

impl Doubt {
    pub fn with_output(self, output: String) -> Self {
        Self { output, ..self }
    }

    pub fn to_error(&self) -> ScriptError {
        error_at(self.line, format!("{}{}", self.reason, self.output))
    }
}

impl PartialEq for Doubt {
    fn eq(&self, other: &Self) -> bool {
        self.line == other.line && self.reason == other.reason
    }
}

/// Doubts without repeats. An error in the user's own SQL comes first, since the others usually follow from it.
#[derive(Debug, Clone, Default)]
pub struct Doubts(Vec<Doubt>);

impl Doubts {
    pub fn add(&mut self, doubt: Doubt) {
        if self.0.contains(&doubt) {
            return;
        }
        let is_first = matches!(doubt.reason, Reason::SqlError(_));
        self.0.insert(if is_first { 0 } else { self.0.len() }, doubt);
        self.0.truncate(DOUBTS_MAX);
    }
}

impl Extend<Doubt> for Doubts {
    fn extend<T: IntoIterator<Item = Doubt>>(&mut self, doubts: T) {
        doubts.into_iter().for_each(|doubt| self.add(doubt));
    }
}

impl std::ops::Deref for Doubts {
    type Target = [Doubt];

    fn deref(&self) -> &[Doubt] {
        &self.0
    }
}
