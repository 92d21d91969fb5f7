//! Writes the files of `--junit`, `--html` and `--save`.

use std::io;
use std::path::{Path, PathBuf};

use service_test_cli::{FileResult, folder_of, junit};

use super::arguments::TestArguments;
use super::html;
use crate::cli::exit::{Exit, Failure};
use crate::cli::{is_stdin, shown};

struct Report<'a> {
    flag: &'static str,
    path: &'a Path,
    /// None if there is nothing to write.
    render: fn(&[FileResult]) -> Option<String>,
}

fn requested(arguments: &TestArguments) -> impl Iterator<Item = Report<'_>> {
    let junit = arguments.junit.as_deref().map(|path| Report {
        flag: "--junit",
        path,
        render: |files| Some(junit::document(files)),
    });
    let html = arguments.html.as_deref().map(|path| Report {
        flag: "--html",
        path,
        render: |files| Some(html::document(files)),
    });
    let run = arguments.save.as_deref().map(|path| Report { flag: "--save", path, render: saved_run });
    junit.into_iter().chain(html).chain(run)
}

fn saved_run(files: &[FileResult]) -> Option<String> {
    files.first()?.result.as_ref().ok()?.saved_run.clone()
}

/// Refuses before the searches what would fail, or destroy a test file, after them.
pub(super) fn check_destinations(arguments: &TestArguments) -> Result<(), Failure> {
    let mut taken: Vec<PathBuf> = arguments.files.iter().filter_map(|file| resolved(file).ok()).collect();
    for Report { flag, path, .. } in requested(arguments) {
        if is_stdin(path) || path.is_dir() {
            return Err(Failure::usage(format!("{flag} needs the name of a file.")));
        }
        let destination = resolved(path).map_err(|error| unwritten(path, &error))?;
        // In `--junit races/*.toml`, the shell makes the first test file the flag's value.
        if taken.contains(&destination) || path.extension().is_some_and(|extension| extension == "toml") {
            let name = shown(path);
            return Err(Failure::usage(format!(
                "{flag} {name} would overwrite a test file or another report."
            )));
        }
        taken.push(destination);
    }
    Ok(())
}

/// Returns the failures.
pub(super) fn write(arguments: &TestArguments, files: &[FileResult]) -> Vec<Failure> {
    let failures = requested(arguments).filter_map(|Report { path, render, .. }| {
        std::fs::write(path, render(files)?).err().map(|error| unwritten(path, &error))
    });
    failures.collect()
}

/// The file itself need not exist.
fn resolved(path: &Path) -> io::Result<PathBuf> {
    let in_folder = |_| Ok(folder_of(path).canonicalize()?.join(path.file_name().unwrap_or_default()));
    path.canonicalize().or_else(in_folder)
}

fn unwritten(path: &Path, error: &io::Error) -> Failure {
    Failure {
        exit: Exit::Unwritten,
        sentence: format!("The report cannot be written to {}: {error}.", shown(path)),
    }
}
