//! Loads test files and saved runs, and words the failures of a test.

use std::cell::RefCell;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use service_test::{FILE_BYTES_MAX, TestFile};
use service_test_cli::folder_of;
use service_test_cli::report::without_colours;
use sql_check::limits::FILE_BYTES_MAX as SQL_BYTES_MAX;
use text::file::TextError;

use crate::cli::exit::{Exit, Failure};
use crate::cli::shown;
use crate::support::engines::Engines;

/// Enough for the longest run.
const SAVED_RUN_BYTES_MAX: usize = 16 * 1024 * 1024;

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

pub(super) fn test_file(path: &Path) -> Result<TestFile, Failure> {
    load_noting(path, |_| ())
}

/// `note` gets each file that the test file names.
fn load_noting(path: &Path, note: impl Fn(&Path)) -> Result<TestFile, Failure> {
    let text = text::file::read(path, FILE_BYTES_MAX).map_err(|error| {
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
        text::file::read(named, SQL_BYTES_MAX).map_err(|error| format!("it {error}"))
    };
    TestFile::parse(&text, folder_of(path), read)
        .map_err(|error| failure(error.into(), path, &Engines::default()))
}

pub(super) fn saved_run(path: &Path) -> Result<String, Failure> {
    text::file::read(path, SAVED_RUN_BYTES_MAX)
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
