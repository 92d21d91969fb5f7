//! Keeps the released command line. [`crate::cli::invocation`] has the complete one.

#![expect(deprecated, reason = "these types were released")]

use std::process::ExitCode;

use clap::{Parser, Subcommand};

use crate::cli::arguments::{
    CatalogArguments, CheckArguments, ExploreArguments, IsolationArguments, JudgeArguments, MatrixArguments,
    ProveArguments, ReplayArguments, RunArguments, ServeArguments,
};
use crate::cli::invocation::{
    ABOUT, CHECK_EXITS, Command as Current, EXITS, Invocation, ServeFlags, WorkshopArguments,
};
use crate::cli::invoke;

/// The command line.
#[derive(Debug, Parser)]
#[command(name = "interleave", version, about = ABOUT, args_conflicts_with_subcommands = true)]
#[deprecated = "lacks the newer commands; use `cli::Invocation`"]
pub struct Cli {
    /// The command.
    #[command(subcommand)]
    pub command: Option<Command>,
    /// The flags of `serve`, when no command is named.
    #[command(flatten)]
    pub serve: ServeArguments,
}

/// The commands.
#[derive(Debug, Subcommand)]
#[deprecated = "lacks the newer commands; use `cli::Invocation`"]
pub enum Command {
    /// Start the web server.
    Serve(ServeArguments),
    /// Run a spec without a server. The exit code reports the verdict.
    #[command(after_help = EXITS)]
    Run(RunArguments),
    /// Run the sessions of your own SQL script in every interleaving, and show one that breaks it.
    #[command(after_help = CHECK_EXITS)]
    Check(CheckArguments),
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
}

/// Runs a command. A failure is reported on stderr.
#[deprecated = "use `cli::invoke`"]
pub async fn main(cli: Cli) -> ExitCode {
    let workshop = WorkshopArguments::default();
    let command = match cli.command.unwrap_or(Command::Serve(cli.serve)) {
        Command::Serve(server) => Current::Serve(ServeFlags { server, workshop }),
        Command::Doctor(server) => Current::Doctor(ServeFlags { server, workshop }),
        Command::Run(arguments) => Current::Run(arguments),
        Command::Check(arguments) => Current::Check(arguments),
        Command::Isolation(arguments) => Current::Isolation(arguments),
        Command::Judge(arguments) => Current::Judge(arguments),
        Command::Replay(arguments) => Current::Replay(arguments),
        Command::Catalog(arguments) => Current::Catalog(arguments),
        Command::Matrix(arguments) => Current::Matrix(arguments),
        Command::Explore(arguments) => Current::Explore(arguments),
        Command::Prove(arguments) => Current::Prove(arguments),
        Command::Completions { shell } => Current::Completions { shell },
    };
    invoke(Invocation(command)).await
}
