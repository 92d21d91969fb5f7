//! Writes the files of `--junit`, `--html` and `--save`.

use std::io;
use std::path::{Path, PathBuf};

use service_test_cli::{FileResult, folder_of, junit};

use super::arguments::TestArguments;
use super::html;
use crate::cli::exit::Failure;
use crate::cli::output::{self, Kind};
use crate::cli::shown;

struct Report<'a> {
    flag: &'static str,
    path: &'a Path,
    kind: Kind,
    /// None if there is nothing to write.
    render: fn(&[FileResult]) -> Option<String>,
}

fn requested(arguments: &TestArguments) -> impl Iterator<Item = Report<'_>> {
    let junit = arguments.junit.as_deref().map(|path| Report {
        flag: "--junit",
        kind: Kind::JunitReport,
        path,
        render: |files| Some(junit::document(files)),
    });
    let html = arguments.html.as_deref().map(|path| Report {
        flag: "--html",
        kind: Kind::HtmlReport,
        path,
        render: |files| Some(html::document(files)),
    });
    let run = arguments.save.as_deref().map(|path| Report {
        flag: "--save",
        kind: Kind::SavedRun,
        path,
        render: saved_run,
    });
    junit.into_iter().chain(html).chain(run)
}

fn saved_run(files: &[FileResult]) -> Option<String> {
    files.first()?.result.as_ref().ok()?.saved_run.clone()
}

/// Refuses before the searches what would fail, or destroy another file, after them.
pub(super) fn check_destinations(arguments: &TestArguments) -> Result<(), Failure> {
    let mut taken = Vec::new();
    for Report { flag, path, kind, .. } in requested(arguments) {
        output::claim(flag, path, kind)?;
        let destination = resolved(path).map_err(|error| kind.unwritten(path, &error))?;
        if taken.contains(&destination) {
            return Err(Failure::usage(format!("{flag} {} would overwrite another report.", shown(path))));
        }
        taken.push(destination);
    }
    Ok(())
}

/// Returns the failures.
pub(super) fn write(arguments: &TestArguments, files: &[FileResult]) -> Vec<Failure> {
    let failures = requested(arguments).filter_map(|Report { path, kind, render, .. }| {
        std::fs::write(path, render(files)?).err().map(|error| kind.unwritten(path, &error))
    });
    failures.collect()
}

/// The file itself need not exist.
fn resolved(path: &Path) -> io::Result<PathBuf> {
    let in_folder = |_| Ok(folder_of(path).canonicalize()?.join(path.file_name().unwrap_or_default()));
    path.canonicalize().or_else(in_folder)
}
