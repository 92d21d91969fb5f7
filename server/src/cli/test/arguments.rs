//! Defines the flags of `test`.

use std::path::PathBuf;
use std::time::Duration;

use clap::Args;
use clap::builder::RangedU64ValueParser;
use sql_check::limits::RUNS_DEFAULT;

use crate::cli::arguments::{EngineArguments, seconds};

const AFTER_HELP: &str = "\
Start with: interleave test --init, and then: interleave test --engine postgres=temporary

Exit code: 0 holds, 1 broken, 2 the test file, the service or the command line is wrong, 3 undecided,
4 the database cannot be reached, 5 the result cannot be written.
With several files, it is the first of 5, 4, 2, 1, 3 and 0 that occurred.";

/// The flags of `test`.
#[derive(Debug, Args)]
#[command(after_help = AFTER_HELP)]
pub(crate) struct TestArguments {
    /// The test files.
    #[arg(value_name = "FILE", default_value = "interleave.toml")]
    pub files: Vec<PathBuf>,
    /// The most preemptions in a run. A preemption is a switch away from an actor that could have gone on [default: the
    /// file's, or 2].
    #[arg(long, value_name = "N", value_parser = RangedU64ValueParser::<usize>::new().range(0..=1_000))]
    pub preemptions: Option<usize>,
    /// The most runs of each file.
    #[arg(long, value_name = "N", default_value_t = RUNS_DEFAULT, value_parser = clap::value_parser!(u64).range(1..=100_000_000))]
    pub max_runs: u64,
    /// Start no new run of a file this long after its first. A run that goes on for much longer is ended.
    #[arg(long, value_name = "SECONDS", default_value = "300", value_parser = seconds)]
    pub max_time: Duration,
    /// How long work that may only be late gets before it counts as lost, in a file without settle_ms.
    #[arg(long, value_name = "SECONDS", env = "INTERLEAVE_GRACE", default_value = "60", value_parser = seconds)]
    #[arg(allow_negative_numbers = true)]
    pub grace: Duration,
    /// Also make runs that are equivalent to one that was made.
    #[arg(long)]
    pub no_reduce: bool,
    /// Run even where connections cannot be guarded, as on macOS. Your commands can then reach and change any server.
    /// Where the guard works, this changes nothing.
    #[arg(long)]
    pub no_guard: bool,
    /// Show every step of the counterexample, its tables and the output of its processes.
    #[arg(long, short)]
    pub verbose: bool,
    /// Write the counterexample's choices to this file, for --replay.
    #[arg(long, value_name = "FILE", conflicts_with_all = ["replay", "init", "ui"])]
    pub save: Option<PathBuf>,
    /// Make the run that --save wrote, as far as the code still follows it, and judge that one run.
    #[arg(long, value_name = "FILE", conflicts_with_all = ["init", "ui"])]
    pub replay: Option<PathBuf>,
    /// The report as JSON: an object for one file, an array for several.
    #[arg(long)]
    pub json: bool,
    /// Write the results to this file as JUnit XML.
    #[arg(long, value_name = "FILE")]
    pub junit: Option<PathBuf>,
    /// Write the results to this file as one HTML page.
    #[arg(long, value_name = "FILE")]
    pub html: Option<PathBuf>,
    /// Write the results to this file as Markdown. A job's summary, such as $GITHUB_STEP_SUMMARY, keeps its text.
    #[arg(long, value_name = "FILE")]
    pub markdown: Option<PathBuf>,
    /// Write a commented test file to start from, and run nothing.
    #[arg(long, conflicts_with_all = ["json", "junit", "html", "markdown", "ui"])]
    pub init: bool,
    /// The compose file that --init reads. Repeat it for files that override others [default: the project's].
    #[arg(long, value_name = "FILE", requires = "init")]
    pub compose: Vec<PathBuf>,
    /// Have --init read no compose file, and write the test of one service.
    #[arg(long, requires = "init", conflicts_with = "compose")]
    pub no_compose: bool,
    /// Show your system live in the browser, with triggers, manual steps and the search, which each edit repeats.
    #[arg(long, conflicts_with_all = ["json", "junit", "html", "markdown"])]
    pub ui: bool,
    /// The loopback address of --ui. Port 0 picks a free port.
    #[arg(long, value_name = "ADDRESS", default_value = "127.0.0.1:0", requires = "ui")]
    pub listen: String,
    /// Open the page of --ui in a browser.
    #[arg(long, requires = "ui")]
    pub open: bool,
    /// The folder in which --ui watches for edits [default: the project around the test file].
    #[arg(long, value_name = "DIR", requires = "ui")]
    pub watch: Option<PathBuf>,
    #[command(flatten)]
    pub engines: EngineArguments,
}

#[cfg(test)]
mod tests {
    use clap::FromArgMatches;

    use service_test::Options;

    use super::*;

    #[test]
    fn default_time_is_that_of_the_library() {
        let matches = TestArguments::augment_args(clap::Command::new("test")).get_matches_from(["test"]);
        assert_eq!(
            TestArguments::from_arg_matches(&matches).unwrap().max_time.as_secs(),
            Options::MAX_SECONDS
        );
    }
}
