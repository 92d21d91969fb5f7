//! Implements the commands of the `interleave` program.

mod arguments;
mod engines;
mod exit;

mod cargo_run;
mod catalog;
mod check;
mod doctor;
mod expectation;
mod explore;
mod export;
mod folders;
mod headless;
mod inventory;
mod invocation;
mod isolation;
mod journal;
mod judge;
mod lessons;
mod listen;
mod markdown;
mod matrix;
mod output;
mod progress;
mod prove;
mod replay;
mod run;
mod serve;
mod shop_brokers;
mod signals;
mod single_line;
mod soundness;
mod table;
mod temporary;
mod test;

use std::io::{ErrorKind, Write};
use std::path::Path;
use std::process::ExitCode;
use std::sync::OnceLock;

use arguments::EngineArguments;
use clap::CommandFactory;
use exit::{Exit, Failure};
pub use invocation::Cli;
use invocation::Command;
use text::sanitize;

use crate::support::engines::masked;

/// The first error in writing to stdout.
static STDOUT_ERROR: OnceLock<String> = OnceLock::new();

/// Runs a command. A failure is reported on stderr.
pub async fn invoke(cli: Cli) -> ExitCode {
    signals::ignore_sigxfsz();
    let done = run_with_engines(cli.into_command()).await;
    let exit = done.unwrap_or_else(|Failure { exit, sentence }| {
        warn(&sentence);
        exit
    });
    let Some(error) = STDOUT_ERROR.get() else { return exit.into() };
    warn(&format!("The result cannot be written to stdout: {error}."));
    Exit::Unwritten.into()
}

/// Runs a command beside the temporary PostgreSQL that it asks for, if any.
async fn run_with_engines(mut command: Command) -> Result<Exit, Failure> {
    let needs_postgres = matches!(&command, Command::Serve(flags) if serve::needs_postgres_at_once(flags));
    let server = match engine_flags(&mut command) {
        Some(flags) if needs_postgres => temporary::provide_by_default(flags).await?,
        Some(flags) => temporary::provide(flags).await?,
        None => None,
    };
    let done = run_command(command).await;
    temporary::remove(server).await;
    done
}

fn engine_flags(command: &mut Command) -> Option<&mut EngineArguments> {
    Some(match command {
        Command::Serve(arguments) | Command::Doctor(arguments) => &mut arguments.engines,
        Command::Run(arguments) => &mut arguments.engines,
        Command::Isolation(arguments) => &mut arguments.engines,
        Command::Replay(arguments) => &mut arguments.engines,
        Command::Catalog(arguments) => &mut arguments.engines,
        Command::Matrix(arguments) => &mut arguments.engines,
        Command::Explore(arguments) => &mut arguments.engines,
        Command::Prove(arguments) => &mut arguments.engines,
        // `export` checks its folder before it starts a server.
        Command::Export(_) => return None,
        // `test` reads its files before it starts a server, and `--init` needs none. It and `check` report a server
        // that does not start in the file of `--markdown`.
        Command::Test(_)
        | Command::Check(_)
        | Command::Judge(_)
        | Command::Completions { .. }
        | Command::Inventory => {
            return None;
        }
    })
}

async fn run_command(command: Command) -> Result<Exit, Failure> {
    match command {
        Command::Serve(arguments) => serve::serve(arguments).await,
        Command::Run(arguments) => run::run(arguments).await,
        Command::Check(arguments) => check::check(arguments).await,
        Command::Test(arguments) => test::test(*arguments).await,
        Command::Isolation(arguments) => isolation::isolation(arguments).await,
        Command::Judge(arguments) if check::is_journal(&arguments.journal) => check::judge(&arguments),
        Command::Replay(arguments) if check::is_journal(&arguments.journal) => check::replay(arguments).await,
        Command::Judge(arguments) => judge::judge(arguments),
        Command::Replay(arguments) => replay::replay(arguments).await,
        Command::Catalog(arguments) => catalog::catalog(arguments).await,
        Command::Matrix(arguments) => matrix::matrix(arguments).await,
        Command::Explore(arguments) => explore::explore(arguments).await,
        Command::Prove(arguments) => prove::prove(arguments).await,
        Command::Export(arguments) => export::export(arguments).await,
        Command::Doctor(arguments) => doctor::doctor(arguments).await,
        Command::Completions { shell } => Ok(completions(shell)),
        Command::Inventory => Ok(inventory::inventory()),
    }
}

fn completions(shell: clap_complete::Shell) -> Exit {
    // The generator panics if its writer fails, so it does not write to stdout itself.
    let mut script = Vec::new();
    clap_complete::generate(shell, &mut Cli::command(), "interleave", &mut script);
    say_to_programs(&String::from_utf8_lossy(&script));
    Exit::Fine
}

/// Whether a file's name stands for stdin.
fn is_stdin(path: &Path) -> bool {
    path == Path::new("-")
}

/// Returns a file's name for messages.
fn shown(path: &Path) -> String {
    if is_stdin(path) { "stdin".to_owned() } else { shown_path(&path.display().to_string()) }
}

/// Masks the password of a URL that was given in place of a file.
fn shown_path(path: &str) -> String {
    if path.contains("://") { masked(path) } else { path.to_owned() }
}

/// Writes sanitised text to stdout, for people to read.
fn say(text: &str) {
    say_to_programs(&sanitize(text));
}

/// Writes to stdout unchanged. A closed pipe, as with `head`, is not an error.
fn say_to_programs(text: &str) {
    let mut stdout = std::io::stdout().lock();
    match stdout.write_all(text.as_bytes()).and_then(|()| stdout.flush()) {
        Err(error) if error.kind() != ErrorKind::BrokenPipe => drop(STDOUT_ERROR.set(error.to_string())),
        _ => {}
    }
}

/// Writes a sentence to stderr.
fn warn(sentence: &str) {
    let _ = writeln!(std::io::stderr().lock(), "interleave: {}", sanitize(sentence));
}
