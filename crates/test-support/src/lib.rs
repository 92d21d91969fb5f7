//! Starts the servers that the workspace's tests need, with the scripts `crates/test-support/throwaway-*.sh`.
//!
//! Plain `cargo test` starts no server. A test that needs one is ignored, and its reason ends with the command that runs
//! it: `#[ignore = "needs PostgreSQL: ./dev test"]`, or `./dev test more` for any other server.
//!
//! Every function here panics if it cannot do its job, so a missing server fails the test.

mod own;
mod program;
mod shared;

use std::path::{Path, PathBuf};
use std::process::Command;

pub use own::OwnServer;
pub use program::program;
pub use shared::{KAFKA, MYSQL, NATS, POSTGRES, RABBITMQ, SharedServer, ZOOKEEPER};
use tempfile::TempDir;

const HOW_TO_MARK: &str = "A test that needs a server must say so: #[ignore = \"needs PostgreSQL: ./dev test\"], or \
                           \"needs NAME: ./dev test more\" for another server.";

/// Whether the tests run in the full tier, which has the long sweeps.
pub fn is_full_tier() -> bool {
    match std::env::var("INTERLEAVE_TEST_TIER").as_deref() {
        Ok("full") => true,
        Ok("fast" | "") | Err(std::env::VarError::NotPresent) => false,
        other => panic!("INTERLEAVE_TEST_TIER must be fast or full, but is {other:?}"),
    }
}

/// Creates a folder with a CA (`ca.pem`) and a certificate for `localhost`.
pub fn certificates() -> TempDir {
    let folder = TempDir::with_prefix("interleave-test-").expect("a temporary folder");
    let made = script("certificates").arg(folder.path()).status().expect("the script starts");
    assert!(made.success(), "the certificates are made");
    folder
}

/// Finds `psql`, beside PostgreSQL's server or else on the path.
pub fn psql() -> PathBuf {
    let found = script("postgres").arg("--find").output().expect("the script starts");
    let beside = Path::new(String::from_utf8_lossy(&found.stdout).trim()).join("psql");
    if beside.exists() { beside } else { "psql".into() }
}

/// Returns the command `throwaway-NAME.sh`.
fn script(name: &str) -> Command {
    assert!(runs_ignored_tests(), "{HOW_TO_MARK}");
    Command::new(format!("{}/throwaway-{name}.sh", env!("CARGO_MANIFEST_DIR")))
}

fn runs_ignored_tests() -> bool {
    std::env::args_os().any(|argument| argument == "--ignored" || argument == "--include-ignored")
}
