//! Tests a user's own service, unchanged: concurrent requests, duplicated and reordered messages, and crashes.
//!
//! [`TestFile::parse`] reads a test file, [`test()`] searches for a run that breaks it, a [`Stepper`] makes the runs
//! that a user chooses, and a [`Live`] system does both. `docs/reference/test-file.md` describes the format.
//!
//! The modules are layers. Each imports only those below it, and `ARCHITECTURE.md` explains the design.
//!
//! | layer | job |
//! |---|---|
//! | `explore` | drives the search, confirms and explains findings, and keeps live systems |
//! | `judge` | judges runs, and makes the verdict |
//! | `run` | makes one run: its moves, its fault and its clock |
//! | `world` | sets the system up, resets it, and knows the owner of each operation |
//! | `analysis`, `report` | find conflicts and causes, and define doubts and reports |
//! | `transport` | has the proxies and the brokers' sockets |
//! | `database`, `process`, `file` | have the scratch database, process groups and test files |
//! | `step`, `limits` | define steps and the types of ids, and every limit and wait |

mod analysis;
mod database;
mod explore;
mod file;
mod judge;
mod limits;
mod process;
mod report;
mod run;
mod step;
mod transport;
mod world;

use std::collections::BTreeMap;
use std::panic::RefUnwindSafe;
use std::sync::Arc;
use std::time::Duration;

pub use explore::live::{Live, Request, RunPlan, Trigger, Update, Watched};
use explore::saved::SavedRun;
pub use explore::stepper::Stepper;
pub use explore::triggers::TriggerKind;
use explore::{explore, with_world};
pub use file::{FILE_BYTES_MAX, TestFile};
pub use report::secrets::{find_secrets, is_named_secret};
pub use report::{
    Bound, ChangeKind, ChangedCell, ChangedRow, Details, EXIT_INVARIANT, Flow, FlowChange, FlowEvent,
    FlowNode, Method, Move, NodeKind, Output, Replayed, STATUS_INVARIANT, STATUSES_INVARIANT,
    STUCK_INVARIANT, StepKind, StepRole, Stepped, Summary, SummaryLine, Tested,
};
use sql_check::{Failure, Progress};
use tokio_util::sync::CancellationToken;
use world::World;
pub use world::driver::{guard_notice, guard_obstacle};

/// Where a test runs, and how far it searches.
#[derive(Clone)]
pub struct Options {
    /// The URL of a PostgreSQL login that may create databases.
    pub postgres: String,
    /// The maximum number of preemptions (switches away from an actor that could continue) per run.
    pub preemptions: usize,
    /// Whether [`Self::preemptions`] takes precedence over the test file's `preemptions` key.
    pub overrides_file: bool,
    /// The maximum number of runs that the search makes.
    pub max_runs: u64,
    /// The search's time limit, counted from its first run. A run in progress may exceed the limit by half,
    /// or by 10 s if that is more.
    pub max_time: Duration,
    /// How long to wait for late background work before reporting it as lost, unless `settle_ms` is set.
    pub grace: Duration,
    /// Whether to skip interleavings equivalent to an earlier one (partial-order reduction).
    pub reduce: bool,
    /// The contents of a `--save` file. If set, that run is replayed instead of searching.
    pub replay: Option<String>,
    /// A cache to share between tests, so that identical setups run only once.
    pub setups: Option<Setups>,
    /// A callback for messages to show before the report, such as the output of a slow setup.
    pub on_notice: Option<Notify>,
    /// Cancels the test.
    pub cancel: CancellationToken,
    /// Whether to fall back to real-time sampled runs if the search cannot schedule a worker.
    may_sample: bool,
}

type Notify = Arc<dyn Fn(&str) + Send + Sync + RefUnwindSafe>;

/// A shared cache of the database states that test setups produce.
#[derive(Clone, Default)]
pub struct Setups(database::SetupCache);

impl Options {
    /// The default of [`Self::preemptions`].
    pub const PREEMPTIONS: usize = 2;
    /// The default of [`Self::max_time`], in seconds.
    pub const MAX_SECONDS: u64 = 300;

    /// Creates options with the default limits. `postgres` is the server's URL.
    pub fn new(postgres: String, cancel: CancellationToken) -> Self {
        let (max_runs, max_time) = (sql_check::limits::RUNS_DEFAULT, Duration::from_secs(Self::MAX_SECONDS));
        Self {
            postgres,
            preemptions: Self::PREEMPTIONS,
            overrides_file: false,
            max_runs,
            max_time,
            grace: limits::waits::GRACE,
            reduce: true,
            replay: None,
            setups: None,
            on_notice: None,
            cancel,
            may_sample: false,
        }
    }
}

/// Starts the service and searches for a run that breaks the test. `progress` is called after each run.
///
/// A search that is cancelled reports what it found so far. The processes end and the scratch database is dropped in
/// every case, before this returns.
///
/// If [`guard_obstacle`] returns one, the processes can reach any server, so the caller must have asked the user.
///
/// # Errors
/// [`Failure::Script`] if the file or the service is at fault, and [`Failure::Engine`] if the database is.
pub async fn test(
    file: &TestFile,
    options: &Options,
    mut progress: impl FnMut(Progress) + Send + 'static,
) -> Result<Tested, Failure> {
    let file = match &options.replay {
        Some(text) => &SavedRun::file_for(text, file)?,
        None => file,
    };
    let work = async move |world: &mut World, options: &Options, started| {
        explore(world, options, started, &mut progress).await
    };
    let options = Options { may_sample: options.replay.is_none(), ..options.clone() };
    let (tested, warnings) = with_world(file, &options, work).await?;
    Ok(Tested { warnings, ..tested })
}

/// Returns the `text`, `recipe` and `scene` of every fix by name. Only this repository's tests may rely on it.
#[doc(hidden)]
pub fn fixes() -> serde_json::Value {
    let by_name: BTreeMap<_, _> = analysis::explain::FIXES.iter().copied().collect();
    serde_json::json!(by_name)
}
