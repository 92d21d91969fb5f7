//! Builds the page when `cargo run` starts the server.
//!
//! A build script cannot do this: it also runs for `cargo check`, `cargo test` and editors, and cargo hides its progress.

use std::env;
use std::path::Path;
use std::process::{Command, Stdio};

use super::exit::Failure;

/// This package's folder in the clone that the program was built from.
const PACKAGE: &str = env!("CARGO_MANIFEST_DIR");
/// Prefixes of the variables that `cargo run` sets. Some build scripts watch them, and would run again.
const SET_BY_CARGO_RUN: [&str; 3] = ["CARGO_PKG_", "CARGO_MANIFEST_", "OUT_DIR"];

/// Whether `cargo run` started this process. A test passes the same variables on to the program, and also its path.
pub(super) fn started_us() -> bool {
    env::var_os("CARGO_MANIFEST_DIR").is_some_and(|folder| folder == PACKAGE)
        && env::var_os("CARGO_BIN_EXE_interleave").is_none()
}

/// Brings the site in the program's target folder up to date with `./dev page`, which prints its progress.
pub(super) fn build_page() -> Result<(), Failure> {
    let mut command = Command::new("bash");
    command.arg(Path::new(PACKAGE).join("../dev")).arg("page");
    // Scripts read the server's address from the first line of stdout.
    command.stdin(Stdio::null()).stdout(std::io::stderr());
    for (name, _) in env::vars_os() {
        if SET_BY_CARGO_RUN.iter().any(|prefix| name.to_string_lossy().starts_with(prefix)) {
            command.env_remove(name);
        }
    }
    let program = env::current_exe().unwrap_or_default();
    if let Some(target) = program.parent().and_then(Path::parent) {
        command.env("CARGO_TARGET_DIR", target);
    }
    match command.status() {
        Ok(status) if status.success() => Ok(()),
        Ok(_) => Err(Failure::machine("The page was not built. The lines above give the cause.")),
        Err(error) => {
            Err(Failure::machine(format!("The page was not built, because bash did not start: {error}.")))
        }
    }
}
