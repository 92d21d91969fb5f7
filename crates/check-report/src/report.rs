//! What a check or a single interleaving found, in a form that serialises.

use serde::{Deserialize, Serialize};

use crate::{Database, ErrorExample, Explanation, Unfinished, Violation};

/// The name under which a script without invariants breaks.
pub const SERIAL_INVARIANT: &str = "the final tables equal those of a serial order";

/// The name under which an uncaught error breaks a check that fails on errors.
pub const ERROR_INVARIANT: &str = "sessions fail only as they would one after another";

/// The name under which a deadlock breaks a check that fails on deadlocks, even if its victim retries.
pub const DEADLOCK_INVARIANT: &str = "no transaction deadlocks";

/// A fault of the script, with its place.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
#[error("line {line}, column {column}: {message}")]
pub struct ScriptError {
    /// The line, from 1.
    pub line: usize,
    /// The column in characters, from 1.
    pub column: usize,
    /// The cause.
    pub message: String,
}

/// The answer of a check.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Verdict {
    /// The search is complete and found no violation.
    Holds,
    /// An interleaving breaks an invariant.
    Broken,
    /// The search found no violation but is incomplete, or its result cannot be trusted.
    Undecided,
}

/// How far a search is.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Progress {
    /// Interleavings that ran.
    pub runs: u64,
    /// Branches that are known and have not run. Each may reveal more.
    pub pending: u64,
    /// Runs without the scheduler.
    pub stress_runs: u64,
}

/// The result of a check.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Report {
    /// The answer.
    pub verdict: Verdict,
    /// Whether every interleaving ran or is equivalent to one that ran, and there is no doubt about the runs.
    pub complete: bool,
    /// Why the search is incomplete.
    pub incomplete_reason: Option<String>,
    /// Interleavings that ran.
    pub runs: u64,
    /// Runs without the scheduler.
    pub stress_runs: u64,
    /// Runs of either kind that broke an invariant.
    pub broken_runs: u64,
    /// The invariants that the counterexample breaks.
    pub broken_invariants: Vec<String>,
    /// The shortest counterexample that was found; empty if there is none.
    pub counterexample: Vec<Step>,
    /// The counterexample as choices for `play`; empty if it was found without the scheduler.
    pub choices: Vec<usize>,
    /// The invariants and tables after the counterexample.
    pub ending: Option<Ending>,
    /// The database that the script ran on.
    pub database: Database,
    /// The server's name and version.
    pub server: String,
    /// The names of the sessions.
    pub sessions: Vec<String>,
    /// The errors of all runs, by code.
    pub errors: Vec<ErrorCount>,
    /// Columns, as `table.column`, that the comparison with serial orders left out.
    pub ignored_columns: Vec<String>,
    /// What the verdict does not cover, in sentences.
    pub notes: Vec<String>,
    /// With `Options::exhaustive`: a hash of each distinct final state, sorted.
    pub final_states: Vec<String>,
    /// Explains the counterexample.
    pub explanation: Option<Explanation>,
    /// An uncaught error that no serial order has.
    pub error_example: Option<ErrorExample>,
    /// Why finding no violation would prove nothing, each with its line and advice.
    pub doubts: Vec<ScriptError>,
    /// Present if interleavings were left out.
    pub unfinished: Option<Unfinished>,
    /// The doubts that the user has taken on themselves, such as `no-timeouts`. "Holds" is true only if these are.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub assumptions: Vec<String>,
}

impl Report {
    /// What the counterexample has broken.
    pub fn violation(&self) -> Option<Violation> {
        Violation::of(self.ending.as_ref()?, self.explanation.as_ref())
    }

    /// Names the assumptions, as a sentence that belongs beside the verdict. A counterexample needs none.
    pub fn assuming(&self) -> Option<String> {
        let is_needed = !self.assumptions.is_empty() && self.verdict != Verdict::Broken;
        is_needed.then(|| format!("This assumes {}.", self.assumptions.join(" and ")))
    }
}

/// One interleaving, or the start of one.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Interleaving {
    /// The session of each step, as an index into the script's sessions.
    pub choices: Vec<usize>,
    /// The steps in the order in which they started.
    pub steps: Vec<Step>,
    /// The sessions that can move next.
    pub next: Vec<usize>,
    /// The invariants and tables, once all sessions have ended.
    pub ending: Option<Ending>,
}

/// One statement of a transcript.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Step {
    /// The session's name.
    pub session: String,
    /// The statement as it was sent, with its variables filled in.
    pub sql: String,
    /// Its line in the script.
    pub line: usize,
    /// The session's attempt, from 1.
    pub attempt: u32,
    /// The script does not spell it out: the commit of a write outside a transaction, or the rollback of `\retry`.
    pub implicit: bool,
    /// If it waited for a lock: the sessions it waited for. The list is empty if the server does not tell.
    pub waits_for: Option<Vec<String>>,
    /// If it waited: the index of the step after which it finished.
    pub resumed_after: Option<usize>,
    /// False while it is still waiting.
    pub finished: bool,
    /// The columns of its result.
    pub columns: Vec<String>,
    /// The rows of its result, as text.
    pub rows: Vec<Vec<Option<String>>>,
    /// Rows returned or written; none for other statements.
    pub row_count: Option<u64>,
    /// Its error, after which the transaction was rolled back.
    pub error: Option<StepError>,
}

/// Whether the step at `index` is an implicit commit that directly follows its statement. A transcript shows the two as one.
pub fn is_folded(steps: &[Step], index: usize) -> bool {
    let Some([statement, commit]) = index.checked_sub(1).and_then(|previous| steps.get(previous..=index))
    else {
        return false;
    };
    let is_plain = |step: &Step| step.finished && step.waits_for.is_none() && step.error.is_none();
    commit.implicit
        && commit.sql == "commit"
        && commit.session == statement.session
        && is_plain(statement)
        && is_plain(commit)
        && steps.iter().all(|step| step.resumed_after != Some(index - 1))
}

/// Whether each session made all its steps before the next began.
pub fn is_serial(steps: &[Step]) -> bool {
    let mut ended = std::collections::HashSet::new();
    steps.chunk_by(|one, next| one.session == next.session).all(|own| ended.insert(&own[0].session))
}

/// The error of a step.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct StepError {
    /// The SQLSTATE, the MySQL error number or the SQLite result code.
    pub code: String,
    /// The server's message.
    pub message: String,
}

/// How often an error occurred in a search.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ErrorCount {
    /// As in [`StepError`].
    pub code: String,
    /// The first message with this code.
    pub message: String,
    /// Occurrences in all runs.
    pub count: u64,
}

/// The state after all sessions have ended.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Ending {
    /// What each invariant returned.
    pub invariants: Vec<InvariantResult>,
    /// The final rows.
    pub tables: Vec<Table>,
    /// For a script without invariants: the comparison with serial orders.
    pub serial: Option<SerialOrders>,
}

impl Ending {
    /// The names of the invariants that do not hold.
    pub fn broken(&self) -> Vec<String> {
        let broken = self.invariants.iter().filter(|invariant| !invariant.holds());
        let unmatched = self.serial.iter().filter(|serial| serial.complete && !serial.matches());
        broken
            .map(|invariant| invariant.name.clone())
            .chain(unmatched.map(|_| SERIAL_INVARIANT.into()))
            .collect()
    }

    /// The verdict on this one interleaving.
    pub fn verdict(&self) -> Verdict {
        if !self.broken().is_empty() {
            Verdict::Broken
        } else if self.serial.as_ref().map_or(self.invariants.is_empty(), |serial| !serial.matches()) {
            Verdict::Undecided
        } else {
            Verdict::Holds
        }
    }
}

/// What an invariant's query returned.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct InvariantResult {
    /// The invariant's name.
    pub name: String,
    /// `true`, `false`, `null`, `no row`, or the error of the query.
    pub returned: String,
}

impl InvariantResult {
    /// Whether it returned true.
    pub fn holds(&self) -> bool {
        self.returned == "true"
    }
}

/// The rows of a table, sorted as text.
#[derive(Debug, Clone, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Table {
    /// The table's name.
    pub name: String,
    /// Its columns; on MySQL none if it is empty.
    pub columns: Vec<String>,
    /// Its rows.
    pub rows: Vec<Vec<Option<String>>>,
    /// Whether it has more rows than these.
    pub truncated: bool,
}

/// A final state beside those of the serial orders.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SerialOrders {
    /// A hash of the final tables, without the ignored columns.
    pub state: String,
    /// The same hash for each distinct result of the serial orders that ran.
    pub serial_states: Vec<String>,
    /// Whether all serial orders ran.
    pub complete: bool,
    /// If none matches: the tables after the first serial order.
    pub expected: Vec<Table>,
}

impl SerialOrders {
    /// Whether a serial order gives the same tables.
    pub fn matches(&self) -> bool {
        self.serial_states.contains(&self.state)
    }
}
