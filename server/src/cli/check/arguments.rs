//! Defines the flags of `check`.

use std::path::PathBuf;

use clap::Args;
use clap::builder::RangedU64ValueParser;
use sql_check::limits::RUNS_DEFAULT;
use sql_check::{Database, Options};

use crate::cli::arguments::{EngineArguments, StatementArguments};

/// The exit codes of `check`.
pub(crate) const CHECK_EXITS: &str = "\
Exit code: 0 holds, 1 broken, 2 the script or the command line is wrong, 3 undecided,
4 the database cannot be reached, 5 the result cannot be written.";

/// The flags of `check`.
#[derive(Debug, Args)]
pub(crate) struct CheckArguments {
    /// The script or isolationtester spec, or - for stdin.
    pub script: PathBuf,
    /// The database to run on: sqlite, postgres or mysql. By default, the script's @database, or else the server that
    /// --engine names, or else sqlite.
    #[arg(long, value_name = "NAME")]
    pub store: Option<Database>,
    /// The report as JSON.
    #[arg(long)]
    pub json: bool,
    /// Also run interleavings that are equivalent to one that ran.
    #[arg(long)]
    pub no_reduce: bool,
    /// Go on after the first counterexample, and count the broken interleavings.
    #[arg(long)]
    pub all: bool,
    /// The most interleavings.
    #[arg(long, value_name = "N", default_value_t = RUNS_DEFAULT, value_parser = clap::value_parser!(u64).range(1..=100_000_000))]
    pub max_runs: u64,
    /// Search on N scratch databases at once. The report is the same.
    #[arg(long, value_name = "N", default_value_t = 1, value_parser = RangedU64ValueParser::<usize>::new().range(1..=Options::JOBS_MAX as u64))]
    pub jobs: usize,
    /// Count an uncaught error that no serial order has, such as a deadlock, as broken.
    #[arg(long)]
    pub fail_on_error: bool,
    /// Also run the sessions N times without the scheduler, to try races inside statements.
    #[arg(long, value_name = "N", default_value_t = 0, value_parser = clap::value_parser!(u64).range(0..=100_000_000))]
    pub stress: u64,
    /// Write the journal of the counterexample, or else of the first interleaving, to this file.
    #[arg(long, value_name = "FILE")]
    pub journal: Option<PathBuf>,
    /// Write the result to this file as Markdown. A job's summary, such as $GITHUB_STEP_SUMMARY, keeps its text.
    #[arg(long, value_name = "FILE")]
    pub markdown: Option<PathBuf>,
    /// Run the script under a new login without privileges.
    #[arg(long)]
    pub untrusted: bool,
    /// The limit of a statement.
    #[command(flatten)]
    pub limit: StatementArguments,
    /// The engines.
    #[command(flatten)]
    pub engines: EngineArguments,
}
