//! Loads a test file, and holds its result in the form that all reports share.

use std::cell::RefCell;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::time::Duration;

use serde_json::{Value, json};
use service_test::{FILE_BYTES_MAX, TestFile, Tested};
use sql_check::Verdict;
use sql_check::limits::FILE_BYTES_MAX as SQL_BYTES_MAX;

use super::text::{Style, without_colours};
use crate::cli::exit::{Exit, Failure};
use crate::cli::shown;
use crate::support::engines::Engines;
use crate::support::text_file::{self, TextError};

/// Exit codes, from the worst. A file that could not be tested may hide any verdict.
const WORST_FIRST: [Exit; 5] = [Exit::Unwritten, Exit::NoEngine, Exit::BadSpec, Exit::Not, Exit::Undecided];

/// Enough for the longest run.
const SAVED_RUN_BYTES_MAX: usize = 16 * 1024 * 1024;

/// The result of one test file.
pub(super) struct Outcome {
    /// The file's name for messages.
    pub file: String,
    pub result: Result<Tested, Failure>,
    pub duration: Duration,
    /// The file that holds its counterexample's run.
    pub saved_to: Option<String>,
}

impl Outcome {
    /// That of the short report.
    pub(crate) fn style(&self) -> Style<'_> {
        Style { verbose: false, file: &self.file, saved_to: self.saved_to.as_deref() }
    }

    pub(super) fn exit(&self) -> Exit {
        match self.result.as_ref().map(|tested| tested.report.verdict) {
            Ok(Verdict::Holds) => Exit::Fine,
            Ok(Verdict::Broken) => Exit::Not,
            Ok(Verdict::Undecided) => Exit::Undecided,
            Err(failure) => failure.exit,
        }
    }

    /// The verdict, or `error`.
    pub(super) fn word(&self) -> &'static str {
        match self.exit() {
            Exit::Fine => "holds",
            Exit::Not if self.result.is_ok() => "broken",
            Exit::Undecided => "undecided",
            _ => "error",
        }
    }

    pub(super) fn json(&self) -> Value {
        let mut object = match &self.result {
            Ok(tested) => json!(tested),
            Err(failure) => json!({ "error": failure.sentence }),
        };
        object["file"] = json!(self.file);
        object
    }
}

pub(super) fn worst(exits: &[Exit]) -> Exit {
    WORST_FIRST.into_iter().find(|exit| exits.contains(exit)).unwrap_or(Exit::Fine)
}

/// The folder in which a test file's commands run.
pub(super) fn folder_of(path: &Path) -> &Path {
    path.parent().filter(|folder| !folder.as_os_str().is_empty()).unwrap_or(Path::new("."))
}

/// Leaves out the files that are no test by themselves and that another extends, as `*.toml` names them.
pub(super) fn without_bases(paths: &[PathBuf]) -> Vec<PathBuf> {
    let named = RefCell::new(BTreeSet::new());
    let is_test =
        |path: &PathBuf| load_noting(path, |other| named.borrow_mut().extend(other.canonicalize())).is_ok();
    let are_tests = Vec::from_iter(paths.iter().map(is_test));
    let is_base = |path: &Path| path.canonicalize().is_ok_and(|path| named.borrow().contains(&path));
    let kept = paths.iter().zip(&are_tests).filter(|(path, is_test)| **is_test || !is_base(path));
    if are_tests.contains(&true) { kept.map(|(path, _)| path.clone()).collect() } else { paths.to_vec() }
}

pub(super) fn load(path: &Path) -> Result<TestFile, Failure> {
    load_noting(path, |_| ())
}

/// `note` gets each file that the test file names.
fn load_noting(path: &Path, note: impl Fn(&Path)) -> Result<TestFile, Failure> {
    let text = text_file::read(path, FILE_BYTES_MAX).map_err(|error| {
        let advice = match &error {
            TextError::Unreadable(error) if error.kind() == std::io::ErrorKind::NotFound => {
                " `interleave test --init` writes a test file to start from."
            }
            _ => "",
        };
        Failure::usage(format!("{} {error}.{advice}", shown(path)))
    })?;
    if path.extension().is_some_and(|extension| extension.eq_ignore_ascii_case("sql")) {
        return Err(Failure::usage(format!(
            "{} is a SQL script; run it with `interleave check`.",
            shown(path)
        )));
    }
    let read = |named: &Path| {
        note(named);
        text_file::read(named, SQL_BYTES_MAX).map_err(|error| format!("it {error}"))
    };
    TestFile::parse(&text, folder_of(path), read)
        .map_err(|error| failure(error.into(), path, &Engines::default()))
}

pub(super) fn load_saved_run(path: &Path) -> Result<String, Failure> {
    text_file::read(path, SAVED_RUN_BYTES_MAX)
        .map_err(|error| Failure::usage(format!("{} {error}.", shown(path))))
}

pub(super) fn failure(failure: sql_check::Failure, path: &Path, engines: &Engines) -> Failure {
    let (exit, sentence) = match &failure {
        // The lines after the first are the service's output.
        sql_check::Failure::Script(error) if error.message.contains('\n') => {
            (Exit::BadSpec, format!("{}, {}", shown(path), without_colours(error.to_string().trim_end())))
        }
        sql_check::Failure::Script(error) => {
            let stop = if error.message.ends_with(['.', '?']) { "" } else { "." };
            (Exit::BadSpec, format!("{}, {error}{stop}", shown(path)))
        }
        sql_check::Failure::Choice(sentence) => (Exit::BadSpec, sentence.clone()),
        sql_check::Failure::Engine(sentence) => (Exit::NoEngine, sentence.clone()),
        sql_check::Failure::Cancelled => (Exit::Undecided, format!("{}: {failure}", shown(path))),
    };
    Failure { exit, sentence: engines.mask(&sentence) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn errors_are_worse_than_verdicts() {
        assert_eq!(worst(&[Exit::Fine, Exit::Undecided, Exit::Not]), Exit::Not);
        assert_eq!(worst(&[Exit::Not, Exit::BadSpec, Exit::Fine]), Exit::BadSpec);
        assert_eq!(worst(&[Exit::Fine, Exit::Undecided]), Exit::Undecided);
        assert_eq!(worst(&[Exit::Fine]), Exit::Fine);
    }
}
