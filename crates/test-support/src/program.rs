//! Keeps the programs that tests start away from the user's data folder, port and settings.

use std::process::Command;

use tempfile::TempDir;

thread_local! {
    /// Holds the data folders of one test's programs. Each test has its own thread, whose end removes the folder.
    static FOLDERS: TempDir = TempDir::with_prefix("interleave-test-").expect("a temporary folder");
}

/// Returns the command for the `interleave` at this path. Unless its flags say otherwise, the program gets a new data
/// folder and a free port. It inherits none of the user's `INTERLEAVE_` variables.
pub fn program(path: &str) -> Command {
    let mut command = Command::new(path);
    for (name, _) in std::env::vars_os() {
        if name.to_string_lossy().starts_with("INTERLEAVE_") {
            command.env_remove(name);
        }
    }
    let data = FOLDERS.with(|parent| TempDir::new_in(parent).expect("a temporary folder").keep());
    command.env("XDG_DATA_HOME", data).env("INTERLEAVE_LISTEN", "127.0.0.1:0");
    command
}
