//! What a test of a service found, in a form that serialises.

pub(crate) mod doubt;
mod flow;
pub(crate) mod secrets;
mod summary;

pub use flow::{Flow, FlowChange, FlowEvent, FlowNode, NodeKind, StepRole};
use script::{Played, Report};
use serde::{Deserialize, Serialize};
pub use summary::{ChangeKind, ChangedCell, ChangedRow, Summary, SummaryLine};

/// The name under which a 5xx breaks a test.
pub const STATUS_INVARIANT: &str = "no request fails with a 5xx";
/// The name under which a run breaks a test whose rows equal a serial order's, but not its statuses.
pub const STATUSES_INVARIANT: &str = "the statuses equal those of a serial order";
/// The name under which an exit of the service breaks a test.
pub const EXIT_INVARIANT: &str = "the service keeps running";
/// The name under which a deadlock, or a row that blocks a queue, breaks a test.
pub const STUCK_INVARIANT: &str = "no work is stuck";

/// The result of a test. As JSON it has the fields of a check's report, and its own.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Tested {
    /// The verdict, the counterexample and the doubts. Its `sessions` end with `after` and `background` if those have
    /// steps.
    #[serde(flatten)]
    pub checked: script::Checked,
    /// How the runs were chosen.
    #[serde(default)]
    pub method: Method,
    /// What the search covers if it is complete.
    pub bound: Bound,
    /// What belongs to the counterexample besides its steps.
    #[serde(flatten)]
    pub details: Details,
    /// Milliseconds from the start to the first run of the search.
    pub setup_ms: u64,
    /// Milliseconds of the search's runs.
    pub search_ms: u64,
    /// Milliseconds from the start to the verdict, as the clock shows them.
    pub total_ms: u64,
    /// False if a violation did not replay, or slow background work may repair it. The verdict is then undecided, with a counterexample.
    pub is_confirmed: bool,
    /// Milliseconds for which the processes ran free without repairing the violation, if its work might have been late.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub waited_ms: Option<u64>,
    /// Sentences that limit the verdict `holds`, such as the length of an outage that a client has hidden.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub caveats: Vec<String>,
    /// Sentences on findings that happen in a serial order too.
    pub also_broken: Vec<String>,
    /// Sentences on what went wrong without changing the verdict, such as a failed cleanup.
    pub warnings: Vec<String>,
    /// The system could neither guard nor watch connections, so the processes may have used other servers unnoticed.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub connections_unwatched: bool,
    /// Present if a saved run was repeated instead of a search.
    pub replay: Option<Replayed>,
    /// The text that `--save` writes, if there is a counterexample.
    #[serde(skip)]
    pub saved_run: Option<String>,
}

/// How the runs of a test were chosen.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
#[non_exhaustive]
pub enum Method {
    /// Every order within the bound, one step at a time.
    #[default]
    Search,
    /// Some runs in real time, each with one held step or one fault. The verdict is never `holds`.
    Sampling,
}

/// How far a replay could follow its saved run.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Replayed {
    /// The saved choices that were made.
    pub followed: usize,
    /// All saved choices.
    pub choices: usize,
}

impl Tested {
    /// The verdict and the counterexample.
    pub fn report(&self) -> &Report {
        &self.checked.report
    }
}

/// The runs that a complete search makes.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Bound {
    /// The most preemptions in a run without a fault.
    pub preemptions: usize,
    /// The faults, of which a run has at most one.
    pub faults: Vec<String>,
    /// The most preemptions in a run with a fault; none without faults.
    pub preemptions_with_fault: Option<usize>,
    /// A broker delivered messages one or two at a time, and no longer batch.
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
            formatter
                .write_str("; a batch of two messages counts as a preemption, and no longer one was tried")?;
        }
        Ok(())
    }
}

/// What belongs to a run besides its steps.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct Details {
    /// The kind of each step.
    pub step_kinds: Vec<StepKind>,
    /// What the processes printed during the run.
    pub output: Vec<Output>,
    /// The short report of a violation.
    pub summary: Option<Summary>,
    /// For each step, the first rows that it changed.
    pub changes: Vec<Vec<ChangedRow>>,
    /// The role of each step, for the timeline.
    #[serde(skip)]
    pub step_roles: Vec<StepRole>,
}

/// What a [`script::Step`] is. Its `sql` holds the text of any kind.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
#[non_exhaustive]
pub enum StepKind {
    /// We sent a request.
    Request,
    /// The service sent a statement.
    Statement,
    /// The service called `{{outside}}`.
    Call,
    /// We crashed a process or dropped a response.
    Fault,
    /// The service answered, or failed to.
    Response,
}

/// The end of what one process printed.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Output {
    /// The sessions that the process serves.
    pub process: String,
    /// Its stdout and stderr.
    pub text: String,
}

/// The start of a run that a user chose step by step.
#[derive(Debug, Clone, Serialize)]
#[non_exhaustive]
pub struct Stepped {
    /// The steps so far, and the ending once no session can move.
    #[serde(flatten)]
    pub played: Played,
    /// What belongs to them.
    #[serde(flatten)]
    pub details: Details,
    /// What can happen next.
    pub moves: Vec<Move>,
}

/// Something that can happen next.
#[derive(Debug, Clone, Serialize)]
#[non_exhaustive]
pub struct Move {
    /// Add it to the choices to make the move.
    pub choice: usize,
    /// An index into the sessions.
    pub session: usize,
    /// The kind of its step.
    pub kind: StepKind,
    /// The request, statement, call or fault.
    pub text: String,
}
