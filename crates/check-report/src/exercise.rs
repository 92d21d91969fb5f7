//! An exercise as a learner sees it, and the result of an attempt.

use serde::{Deserialize, Serialize};

use crate::{Database, Report, Step};

/// The name of the session that simulates a crash, and of the table in which it notes what is committed.
pub const CRASH: &str = "crash";

/// Whether a step of an exercise belongs to its simulated crash.
pub fn is_crash(step: &Step) -> bool {
    step.session == CRASH && step.line == 0
}

/// An exercise without its answers and its later starting states.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct About {
    /// The name in addresses.
    pub name: String,
    /// A few words.
    pub title: String,
    /// The bug, in one sentence.
    pub summary: String,
    /// What the handler must do. Code stands between backticks.
    pub task: String,
    /// The database that it runs on.
    pub database: Database,
    /// The broken handler, which the learner edits.
    pub starter: String,
    /// How often a handler may start again.
    pub retries: u32,
    /// The tables.
    pub setup: String,
    /// The fixed SQL that follows the handler; it may be empty.
    pub after: String,
    /// What must be true at the end.
    pub invariants: Vec<TitledSql>,
    /// The first starting state, which the stepper plays.
    pub state: State,
    /// The number of starting states.
    pub states: usize,
    /// In the order in which they are given. Code stands between backticks.
    pub hints: Vec<String>,
    /// The name of the recipe that shows the fix in a service.
    pub recipe: Option<String>,
}

/// An invariant, an answer or a fixed session.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct TitledSql {
    /// Its name.
    pub title: String,
    /// Its statements.
    pub sql: String,
}

/// The rows and the requests that a check starts from.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct State {
    /// A few words.
    pub name: String,
    /// The statements that insert its rows.
    pub rows: String,
    /// The sessions that run the handler.
    pub requests: Vec<Request>,
    /// Further sessions, with fixed SQL.
    pub others: Vec<TitledSql>,
}

/// One session that runs the handler.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Request {
    /// The session's name.
    pub session: String,
    /// Its variables, such as `:account = 1, :amount = 10`.
    pub inputs: String,
}

/// The result of an attempt.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Grade {
    /// Whether the check holds on every starting state, within the exercise's bound.
    pub solved: bool,
    /// The check of a state that is broken, or else of one that is undecided, or else of the first. Its lines are those
    /// of the attempt, and 0 for fixed SQL.
    pub report: Report,
    /// The starting state of `report`.
    pub state: State,
    /// The interleavings that ran, on all states together.
    pub interleavings: u64,
    /// Once it is solved: the known right answers.
    pub answers: Vec<TitledSql>,
    /// Once it is solved: what passing does not prove.
    pub caveat: Option<String>,
    /// It may rely on SQLite's single writer. It is then solved only in an exercise that is about SQLite.
    pub may_need_sqlite: bool,
    /// Only PostgreSQL could tell whether it is right, and the server has none. The report's doubt says why.
    #[serde(default)]
    pub needs_postgres: bool,
    /// It ran on SQLite, with a BEGIN moved behind the reads that follow it. On PostgreSQL those reads lock nothing.
    #[serde(default)]
    pub has_late_begin: bool,
    /// The most interleavings that may run on one starting state.
    #[serde(default)]
    pub runs_max: u64,
    /// Present if it is solved although interleavings were left out: all with up to this many preemptions ran.
    #[serde(default)]
    pub preemptions_covered: Option<usize>,
}

/// Where a learner's attempt is in the server's queue. The default is that of a learner who has none there.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct QueuePlace {
    /// The attempt, or an equal one, is being graded.
    pub running: bool,
    /// While it waits: its place, where 1 is next.
    pub place: Option<usize>,
}

impl Grade {
    /// An attempt that is not solved.
    pub fn unsolved(report: Report, state: State) -> Self {
        let interleavings = report.runs;
        Self {
            solved: false,
            report,
            state,
            interleavings,
            answers: Vec::new(),
            caveat: None,
            may_need_sqlite: false,
            needs_postgres: false,
            has_late_begin: false,
            runs_max: 0,
            preemptions_covered: None,
        }
    }
}
