//! Defines the commands, and parses the command line.

use clap::{Parser, Subcommand};

use super::arguments::{
    CatalogArguments, CheckArguments, ExploreArguments, IsolationArguments, JudgeArguments, MatrixArguments,
    ProveArguments, ReplayArguments, RunArguments, ServeArguments,
};
use super::check::arguments::CHECK_EXITS;
use super::export::ExportArguments;
use super::test::arguments::TestArguments;

const ABOUT: &str =
    "Find and explain race conditions and lost messages on real databases. The default command is serve.";

/// The exit codes of `run` and `judge`.
const EXITS: &str = "\
Exit code: 0 as expected, 1 not as expected, 2 invalid spec, journal or command line,
3 undecided or interrupted, 4 an engine is unreachable, 5 the result cannot be written.
A violation found before an interruption still counts: 1, or 0 with --expect breaks.";

/// The command line.
#[derive(Debug, Parser)]
#[command(name = "interleave", version, about = ABOUT, args_conflicts_with_subcommands = true)]
pub struct Cli {
    /// The command.
    #[command(subcommand)]
    command: Option<Command>,
    /// The flags of `serve`, when no command is named.
    #[command(flatten)]
    serve: ServeArguments,
}

impl Cli {
    /// The command that was named, or else `serve`.
    pub(super) fn into_command(self) -> Command {
        self.command.unwrap_or(Command::Serve(self.serve))
    }
}

/// The commands.
#[derive(Debug, Subcommand)]
pub(super) enum Command {
    /// Start the web server.
    Serve(ServeArguments),
    /// Run a spec without a server. The exit code reports the verdict.
    #[command(after_help = EXITS)]
    Run(RunArguments),
    /// Run the sessions of your own SQL script in every interleaving, and show one that breaks it.
    #[command(after_help = CHECK_EXITS)]
    Check(CheckArguments),
    /// Run your own service with concurrent requests, reordered messages and crashes, and show a run that breaks it.
    Test(Box<TestArguments>),
    /// Run a spec of PostgreSQL's isolationtester, and print what that tool prints.
    Isolation(IsolationArguments),
    /// Recompute the verdict from a journal file.
    #[command(after_help = EXITS)]
    Judge(JudgeArguments),
    /// Run a journal's schedule again and compare the results.
    Replay(ReplayArguments),
    /// List labs, scenarios, strategies, settings, faults, engines and invariants.
    Catalog(CatalogArguments),
    /// Inject a crash before each step of a run, one run for each, and print the outcomes.
    Matrix(MatrixArguments),
    /// Run a spec in every interleaving and print the outcomes.
    Explore(ExploreArguments),
    /// Test the documented guarantees with many seeds, and reproduce their counterexamples.
    Prove(ProveArguments),
    /// Write the lessons, with recordings of their runs, as a site for any static host.
    Export(ExportArguments),
    /// Check the port, the data folder, the engines, the exercises, the lessons and the talk.
    Doctor(ServeArguments),
    /// Print a completion script for a shell.
    #[command(
        after_help = "Example: interleave completions bash > ~/.local/share/bash-completion/completions/interleave"
    )]
    Completions {
        /// The shell.
        shell: clap_complete::Shell,
    },
    /// Print the lists that Interleave's own tests use.
    #[command(hide = true)]
    Inventory,
}
