//! Defines the flags of the commands, with their environment variables and help texts.

use std::path::PathBuf;
use std::time::Duration;

use clap::Args;
use clap::builder::BoolishValueParser;

pub(crate) use super::check::arguments::CheckArguments;
use crate::http::share::origin;

/// The flags of `serve` and `doctor`.
#[derive(Debug, Args)]
pub(super) struct ServeArguments {
    /// The address to listen on. Port 0 picks a free port.
    #[arg(long, value_name = "ADDRESS", env = "INTERLEAVE_LISTEN", default_value = "127.0.0.1:3000")]
    pub listen: String,
    /// The folder that stores journals [default: interleave in the user's data folder].
    #[arg(long, value_name = "DIR", env = "INTERLEAVE_DATA")]
    pub data: Option<PathBuf>,
    /// Serve the browser's files from this folder [default: those in the program, or beside it].
    #[arg(long, value_name = "DIR", env = "INTERLEAVE_SITE")]
    pub site: Option<PathBuf>,
    /// Allow access from other machines. Prints a join code and the teacher's link.
    #[arg(long, env = "INTERLEAVE_SHARE", value_parser = BoolishValueParser::new())]
    pub share: bool,
    /// A host name of a shared server, such as lab.example:3000, or `https://lab.example` behind a TLS proxy. May be
    /// repeated.
    #[arg(long = "host", value_name = "NAME:PORT", env = "INTERLEAVE_HOST", value_delimiter = ',', value_parser = origin)]
    pub hosts: Vec<String>,
    /// A talk to present: a JSON file with a title and stops (title, link, notes), `workshop` for the built-in
    /// 90-minute workshop, `short` for a talk of 20 minutes, or `sample` for one of an hour. /talk lists the stops, and
    /// the Page Down key leads through them.
    #[arg(long, value_name = "FILE", env = "INTERLEAVE_PLAYLIST")]
    pub playlist: Option<PathBuf>,
    /// Open the page in a browser once the server has started.
    #[arg(long)]
    pub open: bool,
    /// The engines.
    #[command(flatten)]
    pub engines: EngineArguments,
    /// A folder of your own exercises, which are offered beside the built-in ones.
    #[arg(long, value_name = "DIR", env = "INTERLEAVE_EXERCISES")]
    pub exercises: Option<PathBuf>,
    /// A folder of your own lessons. A file with a built-in lesson's name replaces that lesson.
    #[arg(long, value_name = "DIR", env = "INTERLEAVE_LESSONS")]
    pub lessons: Option<PathBuf>,
    /// With --share: start with a new join code and no guests. Otherwise a class of the last 24 hours continues.
    #[arg(long)]
    pub new_class: bool,
    /// With --share, for a container or a remote machine that only you use: print no join code, and one link that logs
    /// you in and opens the home page.
    #[arg(long)]
    pub solo: bool,
    /// Do not start an installed PostgreSQL when a page needs one. Without --engine postgres=URL there is then only SQLite.
    #[arg(long)]
    pub no_temporary_postgres: bool,
}

/// The external engines.
#[derive(Debug, Args)]
pub(super) struct EngineArguments {
    /// An external engine, such as postgres=postgres://user:password@host/database. The names are postgres, nats,
    /// zookeeper, mysql for SQL scripts, and kafka and rabbitmq for the dashboard. postgres=temporary starts a throw-away
    /// server, as do kafka=temporary and rabbitmq=temporary. May be repeated; the environment variable takes a
    /// comma-separated list.
    #[arg(long = "engine", value_name = "NAME=URL", env = "INTERLEAVE_ENGINE", hide_env_values = true)]
    pub engine: Vec<String>,
}

/// The expected verdict and the output format.
#[derive(Debug, Args)]
pub(super) struct VerdictArguments {
    /// Print the verdict as JSON.
    #[arg(long)]
    pub json: bool,
    /// Also print the evidence, the metrics, the guarantees and more runs to try.
    #[arg(long)]
    pub verbose: bool,
    /// The expected verdict: holds, breaks, or breaks:INVARIANT.
    #[arg(long, value_name = "VERDICT", default_value = "holds")]
    pub expect: String,
}

/// The flags of `run`.
#[derive(Debug, Args)]
pub(super) struct RunArguments {
    /// The spec file, or - for stdin. Unless it sets a pace, it runs at full speed.
    pub spec: PathBuf,
    /// Write the journal to this file, as JSON Lines.
    #[arg(long, value_name = "FILE")]
    pub journal: Option<PathBuf>,
    /// The verdict's flags.
    #[command(flatten)]
    pub verdict: VerdictArguments,
    /// The engines.
    #[command(flatten)]
    pub engines: EngineArguments,
}

/// The flags of `isolation`.
#[derive(Debug, Args)]
pub(super) struct IsolationArguments {
    /// The spec file, or - for stdin.
    pub spec: PathBuf,
    /// The limit of a statement.
    #[command(flatten)]
    pub limit: StatementArguments,
    /// The engines.
    #[command(flatten)]
    pub engines: EngineArguments,
}

/// How long a statement of a script may run.
#[derive(Debug, Args)]
pub(super) struct StatementArguments {
    /// The longest that one statement of a script may run.
    #[arg(long, value_name = "SECONDS", default_value = "5", value_parser = seconds)]
    pub statement_timeout: Duration,
}

pub(super) fn seconds(text: &str) -> Result<Duration, String> {
    let seconds = text.parse().ok().filter(|seconds| (0.01..=86_400.0).contains(seconds));
    seconds.map(Duration::from_secs_f64).ok_or_else(|| "write a number of seconds from 0.01 to 86400".into())
}

/// The flags of `judge`.
#[derive(Debug, Args)]
pub(super) struct JudgeArguments {
    /// The journal file, or - for stdin: JSON Lines or a JSON array, plain, gzip or zstd.
    pub journal: PathBuf,
    /// The verdict's flags.
    #[command(flatten)]
    pub verdict: VerdictArguments,
}

/// The flags of `replay`.
#[derive(Debug, Args)]
pub(super) struct ReplayArguments {
    /// The journal file, or - for stdin: JSON Lines or a JSON array, plain, gzip or zstd.
    pub journal: PathBuf,
    /// Run the SQL in a script's journal under the login of --engine, and not under a new one without privileges.
    #[arg(long)]
    pub trusted: bool,
    /// The limit of a statement.
    #[command(flatten)]
    pub limit: StatementArguments,
    /// The engines.
    #[command(flatten)]
    pub engines: EngineArguments,
}

/// The flags of `matrix`.
#[derive(Debug, Args)]
pub(super) struct MatrixArguments {
    /// The spec file, or - for stdin.
    pub spec: PathBuf,
    /// Crash only this actor [default: every actor].
    #[arg(long, value_name = "ACTOR")]
    pub actor: Option<String>,
    /// Try every strategy of the spec's scenario.
    #[arg(long)]
    pub strategies: bool,
    /// Print the outcomes as JSON, each with the spec of its run.
    #[arg(long)]
    pub json: bool,
    /// The engines.
    #[command(flatten)]
    pub engines: EngineArguments,
}

/// The flags of `explore`.
#[derive(Debug, Args)]
pub(super) struct ExploreArguments {
    /// The spec file, or - for stdin.
    pub spec: PathBuf,
    /// Stop after this many interleavings.
    #[arg(long, value_name = "N", default_value_t = 1_000, value_parser = clap::value_parser!(u64).range(1..=100_000))]
    pub orders: u64,
    /// Skip interleavings that are equivalent to one that has run.
    #[arg(long)]
    pub reduce: bool,
    /// Try every strategy of the spec's scenario.
    #[arg(long)]
    pub strategies: bool,
    /// Print the outcomes as JSON, each with the spec of its run.
    #[arg(long)]
    pub json: bool,
    /// The engines.
    #[command(flatten)]
    pub engines: EngineArguments,
}

/// The flags of `prove`.
#[derive(Debug, Args)]
pub(super) struct ProveArguments {
    /// The guarantees to test, as STRATEGY/INVARIANT/ENGINE; parts may be left out [default: all].
    #[arg(value_name = "CELL")]
    pub cells: Vec<String>,
    /// The number of seeds for each guarantee.
    #[arg(long, value_name = "N", default_value_t = 1_000, value_parser = clap::value_parser!(u64).range(1..=1_000_000))]
    pub seeds: u64,
    /// Also run each strategy that has a relay under load for this long, and kill the relay every second.
    #[arg(long, value_name = "SECONDS", default_value_t = 0, value_parser = clap::value_parser!(u64).range(0..=3_600))]
    pub kills: u64,
    /// The result file. Its results for other guarantees are kept.
    #[arg(long, value_name = "FILE", default_value = "promises.json")]
    pub out: PathBuf,
    /// The engines.
    #[command(flatten)]
    pub engines: EngineArguments,
}

/// The flags of `catalog`.
#[derive(Debug, Args)]
pub(super) struct CatalogArguments {
    /// Print the whole catalog as JSON.
    #[arg(long)]
    pub json: bool,
    /// The engines.
    #[command(flatten)]
    pub engines: EngineArguments,
}
