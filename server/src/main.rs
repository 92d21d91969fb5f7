//! The `interleave` program.

// The types of leptos' views are deeply nested.
#![recursion_limit = "512"]

mod memory;

use std::io::{IsTerminal, stderr};
use std::process::ExitCode;

use clap::Parser;
use server::cli::Cli;
use server::support::engines::masked;
use tracing_subscriber::EnvFilter;

/// The log filter when `RUST_LOG` is not set. Slow statements and partitioned Raft nodes are normal here, so they are
/// not logged.
const LOG_DEFAULT: &str = "warn,sqlx::query=error,openraft=off";
/// sqlx logs unknown URL parameters with their values, which may be passwords. lapin logs its frames, also the login.
/// rdkafka calls it an error when a consumer that we crashed on purpose has been replaced.
const LOG_NEVER: [&str; 3] =
    ["sqlx_postgres::options::parse=off", "lapin=off", "rdkafka::consumer::base_consumer=off"];

fn main() -> ExitCode {
    let filter = EnvFilter::try_from_default_env().unwrap_or_else(|_| EnvFilter::new(LOG_DEFAULT));
    let filter = LOG_NEVER
        .into_iter()
        .filter_map(|directive| directive.parse().ok())
        .fold(filter, EnvFilter::add_directive);
    tracing_subscriber::fmt()
        .with_env_filter(filter)
        .with_writer(stderr)
        .with_ansi(stderr().is_terminal())
        .init();
    let cli = match Cli::try_parse() {
        Ok(cli) => cli,
        Err(error) => return exit_with_usage(&error),
    };
    match tokio::runtime::Builder::new_multi_thread().enable_all().on_thread_park(memory::give_back).build() {
        Ok(runtime) => runtime.block_on(async {
            tokio::select! {
                exit = server::cli::invoke(cli) => exit,
                never = memory::rounds() => never,
            }
        }),
        Err(error) => {
            eprintln!("interleave: cannot start a thread: {error}");
            ExitCode::FAILURE
        }
    }
}

/// Prints a usage error or the requested help. Passwords in repeated arguments are masked.
fn exit_with_usage(error: &clap::Error) -> ExitCode {
    let message = error.to_string();
    let arguments = std::env::args_os().map(|argument| argument.to_string_lossy().into_owned());
    let shown = arguments.fold(message.clone(), |message, argument| {
        // Clap may repeat only the value of `--flag=value`.
        let url = argument
            .strip_prefix("--")
            .and_then(|flag| flag.split_once('='))
            .map_or(&*argument, |(_, url)| url);
        message.replace(url, &masked(url))
    });
    if shown == message {
        error.exit();
    }
    eprint!("{shown}");
    ExitCode::from(u8::try_from(error.exit_code()).unwrap_or(u8::MAX))
}
