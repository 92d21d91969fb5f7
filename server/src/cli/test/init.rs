//! `--init`: writes the drafted test file.

use std::fs::{self, File};
use std::io::{ErrorKind, Write};
use std::path::{Path, PathBuf};

use service_test_cli::folder_of;
use service_test_cli::init::{ComposeFiles, Draft, draft};

use super::arguments::TestArguments;
use crate::cli::exit::{Exit, Failure};
use crate::cli::{is_stdin, say, shown, warn};

/// Never overwrites a file. `-` is stdout.
pub(super) fn init(path: &Path, arguments: &TestArguments) -> Result<Exit, Failure> {
    let name = if is_stdin(path) { "interleave.toml".to_owned() } else { shown(path) };
    let unwritten =
        |error| Failure { exit: Exit::Unwritten, sentence: format!("{name} cannot be written: {error}.") };
    fs::create_dir_all(folder_of(path)).map_err(unwritten)?;
    let folder = folder_of(path).canonicalize().map_err(unwritten)?;
    let compose = match &arguments.compose[..] {
        _ if arguments.no_compose => ComposeFiles::Ignored,
        [] => ComposeFiles::OfProject,
        named => ComposeFiles::Named(named.iter().map(|file| absolute(file)).collect::<Result<_, _>>()?),
    };
    let Draft { text, summary, notes } = draft(path, &folder, &name, compose).map_err(Failure::usage)?;
    if is_stdin(path) {
        say(&text);
        notes.iter().for_each(|note| warn(note));
        return Ok(Exit::Fine);
    }
    let mut file = File::create_new(path).map_err(|error| match error.kind() {
        ErrorKind::AlreadyExists => Failure::usage(format!(
            "{name} exists already; choose another name, as in `interleave test --init second.toml`."
        )),
        _ => unwritten(error),
    })?;
    if let Err(error) = file.write_all(text.as_bytes()) {
        // A part of the file would block the next attempt.
        let _ = fs::remove_file(path);
        return Err(unwritten(error));
    }
    let notes = String::from_iter(notes.iter().map(|note| format!("\n{note}")));
    say(&format!(
        "Wrote {name}{summary}{notes}\nChange the setup, the request and the invariant to yours, and run:\n\n  \
         interleave test {name} --engine postgres=temporary\n"
    ));
    Ok(Exit::Fine)
}

fn absolute(file: &Path) -> Result<PathBuf, Failure> {
    file.canonicalize().map_err(|error| Failure::usage(format!("{} cannot be read: {error}.", shown(file))))
}
