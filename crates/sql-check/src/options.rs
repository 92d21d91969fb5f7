//! Where and how a script runs.

use std::fmt;
use std::time::Duration;

use tokio_util::sync::CancellationToken;

use super::limits::{RUNS_DEFAULT, STATEMENT_TIMEOUT};

/// Where and how a script runs.
#[derive(Clone)]
pub struct Options {
    /// The URL of a PostgreSQL login that may create databases.
    pub postgres: Option<String>,
    /// The URL of a MySQL or MariaDB login that may create databases and has the PROCESS privilege.
    pub mysql: Option<String>,
    /// Run the script under a new login without privileges, and refuse if none can be created. SQLite is always confined.
    pub untrusted: bool,
    /// Skip interleavings that are equivalent to one that ran.
    pub reduce: bool,
    /// Go on after the first counterexample, and count the distinct final states.
    pub exhaustive: bool,
    /// The most interleavings of a search.
    pub max_runs: u64,
    /// How often the sessions also run without the scheduler.
    pub stress: u64,
    /// The longest that a statement may run.
    pub statement_timeout: Duration,
    /// Cancel after this time.
    pub time_limit: Option<Duration>,
    /// Stops the work.
    pub cancel: CancellationToken,
    /// The scratch databases that are searched at once, up to [`Self::JOBS_MAX`]. The report does not depend on it.
    pub jobs: usize,
    /// An uncaught error that no serial order has breaks the check, as with `-- @fail-on-error`.
    pub fail_on_error: bool,
    /// If a statement hides several steps and [`Self::stress`] is 0, a short stress follows the search. It is on by default.
    pub stress_hidden_steps: bool,
    /// A search that needs more than `Self::RUNS_UNBOUNDED` runs leaves out the interleavings with more preemptions than
    /// this. It is then undecided, and says how many it has covered.
    pub preemptions: Option<usize>,
    /// The search ends once slow statements have taken this long together. Waits for locks do not count.
    pub slow_time: Option<Duration>,
    /// A deadlock breaks the check, also if its victim catches it or retries.
    pub fail_on_deadlock: bool,
    /// On PostgreSQL each session of a deadlock is tried as its victim, which takes timed runs. It is on by default.
    pub try_each_victim: bool,
    /// An UPDATE that matches no row in any run is no reason for doubt. This suits invariants that demand the work.
    pub allow_unmatched_updates: bool,
}

impl Options {
    /// Each job has a thread, a scratch database and a connection for each session.
    pub const JOBS_MAX: usize = 16;
    /// A search of this size is cheap enough to complete, whatever its preemptions.
    pub(crate) const RUNS_UNBOUNDED: u64 = 40;
}

impl Default for Options {
    fn default() -> Self {
        Self {
            postgres: None,
            mysql: None,
            untrusted: false,
            reduce: true,
            exhaustive: false,
            max_runs: RUNS_DEFAULT,
            stress: 0,
            statement_timeout: STATEMENT_TIMEOUT,
            time_limit: None,
            cancel: CancellationToken::new(),
            jobs: 1,
            fail_on_error: false,
            stress_hidden_steps: true,
            preemptions: None,
            slow_time: None,
            fail_on_deadlock: false,
            try_each_victim: true,
            allow_unmatched_updates: false,
        }
    }
}

/// Leaves out the URLs, which hold passwords.
impl fmt::Debug for Options {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter
            .debug_struct("Options")
            .field("untrusted", &self.untrusted)
            .field("reduce", &self.reduce)
            .field("max_runs", &self.max_runs)
            .finish_non_exhaustive()
    }
}
