//! Writes the files of `--junit`, `--html`, `--markdown` and `--save`.

use std::path::Path;

use app::pictures::share::Story;
use service_test_cli::{FileResult, junit, report};

use super::arguments::TestArguments;
use super::{html, story};
use crate::cli::exit::Failure;
use crate::cli::output::{self, Kind};
use crate::cli::{markdown, shown};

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
    let markdown = arguments.markdown.as_deref().map(|path| Report {
        flag: "--markdown",
        kind: Kind::TestMarkdown,
        path,
        render: |files| Some(markdown::document(markdown::TEST_MARK, &stories(files))),
    });
    let run = arguments.save.as_deref().map(|path| Report {
        flag: "--save",
        kind: Kind::SavedRun,
        path,
        render: saved_run,
    });
    junit.into_iter().chain(html).chain(markdown).chain(run)
}

/// Several files begin with their totals. The worst come first, because a long report loses its end.
fn stories(files: &[FileResult]) -> Vec<Story> {
    let mut stories = Vec::new();
    if files.len() > 1 {
        stories.push(Story { headline: report::totals(files), ..Story::default() });
    }
    for word in ["broken", "error", "undecided", "holds"] {
        for file in files.iter().filter(|file| file.word() == word) {
            stories.push(markdown::with_file(story::of_file(file), &file.file));
        }
    }
    stories
}

fn saved_run(files: &[FileResult]) -> Option<String> {
    files.first()?.result.as_ref().ok()?.saved_run.clone()
}

/// Refuses before the searches what would fail, or destroy another file, after them.
pub(super) fn check_destinations(arguments: &TestArguments) -> Result<(), Failure> {
    let mut taken: Vec<&Path> = Vec::new();
    for Report { flag, path, kind, .. } in requested(arguments) {
        output::claim(flag, path, kind)?;
        if taken.iter().any(|other| output::is_same_file(other, path)) {
            return Err(Failure::usage(format!("{flag} {} would overwrite another report.", shown(path))));
        }
        if arguments.files.iter().any(|file| output::is_same_file(file, path)) {
            return Err(Failure::usage(format!("{flag} {} would overwrite a test file.", shown(path))));
        }
        taken.push(path);
    }
    Ok(())
}

/// Returns the failures.
pub(super) fn write(arguments: &TestArguments, files: &[FileResult]) -> Vec<Failure> {
    let failures = requested(arguments)
        .filter_map(|Report { path, kind, render, .. }| kind.write(path, &render(files)?).err());
    failures.collect()
}
