//! The serializable report of a service test: verdict, counterexample, search bound and timings.

pub(crate) mod doubt;
mod flow;
pub(crate) mod secrets;
mod summary;

pub use flow::{Flow, FlowChange, FlowEvent, FlowNode, NodeKind, StepRole};
use serde::{Deserialize, Serialize};
use sql_check::{Played, Report};
pub use summary::{ChangeKind, ChangedCell, ChangedRow, Summary, SummaryLine};

/// The name of the built-in invariant that a 5xx response violates.
pub const STATUS_INVARIANT: &str = "no request fails with a 5xx";
/// The name of the built-in invariant violated when a run's rows match a serial order but its statuses don't.
pub const STATUSES_INVARIANT: &str = "the statuses equal those of a serial order";
/// The name of the built-in invariant that is violated when the service exits.
pub const EXIT_INVARIANT: &str = "the service keeps running";
/// The name of the built-in invariant violated by a deadlock, or by a row that blocks a queue.
pub const STUCK_INVARIANT: &str = "no work is stuck";

/// The result of a service test. Its JSON extends the report of `interleave check` with more fields.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Tested {
    /// The verdict, the counterexample and any reasons for `undecided`. Its `sessions` end with `after` and
    /// `background` if those have steps.
    #[serde(flatten)]
    pub report: Report,
    /// Whether the runs came from a systematic search or from sampling.
    #[serde(default)]
    pub method: Method,
    /// The limits on preemptions and faults within which a complete search tries every interleaving.
    pub bound: Bound,
    /// Further data on the counterexample, such as process output and changed rows.
    #[serde(flatten)]
    pub details: Details,
    /// Milliseconds from the start to the first run of the search.
    pub setup_ms: u64,
    /// Milliseconds spent in the runs of the search.
    pub search_ms: u64,
    /// Wall-clock milliseconds from the start to the verdict.
    pub total_ms: u64,
    /// False if a violation did not replay, or slow background work may repair it. The verdict is then
    /// undecided, with a counterexample.
    pub is_confirmed: bool,
    /// Milliseconds for which the processes ran unscheduled, to see whether late work repairs the violation.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub waited_ms: Option<u64>,
    /// Sentences that qualify the verdict `holds`, such as the length of an outage that a client survived.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub caveats: Vec<String>,
    /// Sentences on other violations, which occur even when the requests run serially.
    pub also_broken: Vec<String>,
    /// Sentences on what went wrong without changing the verdict, such as a failed cleanup.
    pub warnings: Vec<String>,
    /// Outgoing connections could be neither blocked nor observed, so other servers may have been used.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub connections_unwatched: bool,
    /// The progress of the replay, if a saved run was replayed instead of searching.
    pub replay: Option<Replayed>,
    /// The text that `--save` writes, if there is a counterexample.
    #[serde(skip)]
    pub saved_run: Option<String>,
}

/// How the runs of a test were chosen.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Method {
    /// A systematic search of every interleaving within the bound, one step at a time.
    #[default]
    Search,
    /// Some runs in real time, each with one held step or one fault. The verdict is never `holds`.
    Sampling,
}

/// How far a replay could follow its saved run.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Replayed {
    /// The number of saved scheduling choices that the replay could repeat.
    pub followed: usize,
    /// The total number of scheduling choices in the saved run.
    pub choices: usize,
}

/// The limits of a search: how many preemptions and which faults a run may have.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Bound {
    /// The most preemptions in a run without a fault.
    pub preemptions: usize,
    /// The names of the faults that may be injected, at most one per run.
    pub faults: Vec<String>,
    /// The most preemptions in a run with a fault; none without faults.
    pub preemptions_with_fault: Option<usize>,
    /// True if a broker's deliveries were limited to batches of one or two messages.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub short_batches: bool,
}

impl std::fmt::Display for Bound {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let up_to = |count: usize| match count {
            0 => "no preemption".to_owned(),
            1 => "up to 1 preemption".to_owned(),
            _ => format!("up to {count} preemptions"),
        };
        formatter.write_str(&up_to(self.preemptions))?;
        if let Some(count) = self.preemptions_with_fault {
            write!(formatter, ", or one fault ({}) with {}", self.faults.join(" or "), up_to(count))?;
        }
        if self.short_batches {
            formatter.write_str("; a batch has at most two messages, and counts as a preemption")?;
        }
        Ok(())
    }
}

/// Data that accompanies a run's steps in a report: process output, changed rows and the summary.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Details {
    /// The kind of each step.
    pub step_kinds: Vec<StepKind>,
    /// The stdout and stderr of the processes during the run.
    pub output: Vec<Output>,
    /// The short report of a violation.
    pub summary: Option<Summary>,
    /// The first rows that each step changed, indexed by step.
    pub changes: Vec<Vec<ChangedRow>>,
    /// The role of each step, for the timeline.
    #[serde(skip)]
    pub step_roles: Vec<StepRole>,
}

/// The kind of a [`sql_check::Step`], whose `sql` field holds the step's text even if that is not SQL.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum StepKind {
    /// The tester sent an HTTP request.
    Request,
    /// The service sent a statement.
    Statement,
    /// The service called `{{outside}}`.
    Call,
    /// The tester injected a fault, such as a crash or a lost response.
    Fault,
    /// The service answered, or failed to.
    Response,
}

/// The tail of one process's output.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Output {
    /// A label for the process, which names the sessions that it serves.
    pub process: String,
    /// The process's stdout and stderr.
    pub text: String,
}

/// The state of a run that a user steps through manually.
#[derive(Debug, Clone, Serialize)]
pub struct Stepped {
    /// The steps so far, and the ending once no session can move.
    #[serde(flatten)]
    pub played: Played,
    /// Further data on the steps so far, such as process output and changed rows.
    #[serde(flatten)]
    pub details: Details,
    /// The steps that the user can choose next.
    pub moves: Vec<Move>,
}

/// A step that the user can choose next in a manually stepped run.
#[derive(Debug, Clone, Serialize)]
pub struct Move {
    /// The number to append to the list of choices to make this move.
    pub choice: usize,
    /// The index of the session that would make the step.
    pub session: usize,
    /// The kind of step that the move makes.
    pub kind: StepKind,
    /// The text of the request, statement, call or fault, for display.
    pub text: String,
}
