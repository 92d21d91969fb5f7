//! `interleave test`: a user's own service under concurrent requests, reordered messages and crashes.

pub(super) mod arguments;
mod html;
mod init;
mod load;
mod progress;
mod reports;
mod story;
mod ui;

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::Arc;
use std::time::Instant;

use arguments::TestArguments;
use serde_json::Value;
use service_test::{Options, Setups, TestFile, Tested};
use service_test_cli::init::{hosts, unsupported};
use service_test_cli::{FileResult, Untested, folder_of, report};
use sql_check::{Progress, Verdict};
use tokio_util::sync::CancellationToken;

use super::exit::{Exit, Failure};
use super::{say, say_to_programs, shown, signals, temporary, warn};
use crate::support::engines::Engines;

const NO_POSTGRES: &str = "The test needs PostgreSQL; add --engine postgres=temporary for a throw-away server, or \
    --engine postgres=postgres://user:password@host/database.";
/// The words with which the error of a failed process introduces its output.
const OUTPUT_OPENINGS: [&str; 2] = ["Its last output", "It printed nothing"];
/// Exit codes, from the worst. A file that could not be tested may hide any verdict.
const WORST_FIRST: [Exit; 5] = [Exit::Unwritten, Exit::NoEngine, Exit::BadSpec, Exit::Not, Exit::Undecided];

pub(super) async fn test(mut arguments: TestArguments) -> Result<Exit, Failure> {
    if arguments.init {
        return match arguments.files.as_slice() {
            [path] => init::init(path, &arguments),
            _ => Err(Failure::usage("--init writes one file.")),
        };
    }
    // A pipe can be read only once.
    if arguments.files.len() > 1 && arguments.files.iter().all(|path| path.is_file()) {
        arguments.files = load::without_bases(&arguments.files);
    }
    let folders = BTreeMap::from_iter(arguments.files.iter().map(|path| (folder_of(path), path)));
    let notices = BTreeSet::from_iter(folders.values().flat_map(|path| unsupported(path)));
    notices.iter().for_each(|notice| warn(notice));
    if arguments.ui {
        return ui::serve(arguments).await;
    }
    if arguments.files.len() > 1 && (arguments.save.is_some() || arguments.replay.is_some()) {
        return Err(Failure::usage("--save and --replay take one test file."));
    }
    reports::check_destinations(&arguments)?;
    let files: Vec<_> = arguments.files.iter().map(|path| load::test_file(path)).collect();
    let server = match require_guard(&arguments) {
        Ok(()) if files.iter().any(Result::is_ok) => temporary::provide(&mut arguments.engines).await,
        guard => guard.map(|()| None),
    };
    let target = server.as_ref().map_err(Failure::clone).and_then(|_| Target::new(&arguments));
    let (results, exits) = test_all(&arguments, files, &target).await;
    temporary::remove(server.ok().flatten()).await;
    Ok(conclude(&arguments, &results, exits))
}

/// Fails where connections cannot be guarded, unless the user has accepted that.
fn require_guard(arguments: &TestArguments) -> Result<(), Failure> {
    let Some(obstacle) = service_test::guard_obstacle().filter(|_| !arguments.no_guard) else {
        return Ok(());
    };
    Err(Failure::usage(format!(
        "Nothing was started, because connections cannot be guarded here: {obstacle}. Without the guard, your \
         commands reach every server that your code or configuration names: a migration may empty your own \
         database, and a request may call a live API in every run. To accept that, pass --no-guard."
    )))
}

/// The database on which tests run, and the limits of their searches.
#[derive(Clone)]
struct Target {
    engines: Engines,
    /// A signal cancels them, so that the processes end and the scratch database is dropped.
    options: Options,
}

impl Target {
    fn new(arguments: &TestArguments) -> Result<Self, Failure> {
        let engines = Engines::read(&arguments.engines.engine)?;
        let missing = || Failure { exit: Exit::NoEngine, sentence: NO_POSTGRES.into() };
        let mut options =
            Options::new(engines.postgres.clone().ok_or_else(missing)?, CancellationToken::new());
        options.preemptions = arguments.preemptions.unwrap_or(Options::PREEMPTIONS);
        options.overrides_file = arguments.preemptions.is_some();
        options.setups = (arguments.files.len() > 1).then(Setups::default);
        options.reduce = !arguments.no_reduce;
        options.on_notice = Some(Arc::new(warn));
        options.max_runs = arguments.max_runs;
        options.max_time = arguments.max_time;
        options.grace = arguments.grace;
        options.replay = arguments.replay.as_deref().map(load::saved_run).transpose()?;
        signals::cancel(options.cancel.clone())?;
        Ok(Self { engines, options })
    }

    /// The same target, with work that can be cancelled by itself.
    fn child(&self) -> Self {
        let mut child = self.clone();
        child.options.cancel = self.options.cancel.child_token();
        child
    }

    async fn test(
        &self,
        path: &Path,
        file: &TestFile,
        progress: impl FnMut(Progress) + Send + 'static,
    ) -> Result<Tested, Failure> {
        let options = self.child().options;
        let result = match options.cancel.is_cancelled() {
            true => Err(sql_check::Failure::Cancelled),
            false => service_test::test(file, &options, progress).await,
        };
        let mut result = result.map_err(|failure| load::failure(failure, path, &self.engines));
        advise_on_hosts(&mut result, path, service_test::guard_obstacle().is_none());
        result
    }
}

/// Adds a remedy to the result if a process may have failed on a host name.
fn advise_on_hosts(result: &mut Result<Tested, Failure>, path: &Path, is_guarded: bool) {
    match result {
        Err(failure) if OUTPUT_OPENINGS.iter().any(|opening| failure.sentence.contains(opening)) => {
            let advice = hosts::advice(path, &failure.sentence, is_guarded);
            failure.sentence.extend(advice.map(|advice| format!("\n{advice}")));
        }
        Ok(tested) if tested.report.verdict != Verdict::Holds => {
            let doubts = tested.report.doubts.iter().map(|doubt| doubt.message.as_str());
            let mut outputs = tested.details.output.iter().map(|output| output.text.as_str()).chain(doubts);
            let advice = outputs
                .find(|text| hosts::has_lookup_error(text))
                .and_then(|text| hosts::advice(path, text, is_guarded));
            tested.warnings.extend(advice);
        }
        _ => {}
    }
}

/// Tests the files in turn, and prints the text of each as it ends. Returns the result and the exit code of each.
async fn test_all(
    arguments: &TestArguments,
    files: Vec<Result<TestFile, Failure>>,
    target: &Result<Target, Failure>,
) -> (Vec<FileResult>, Vec<Exit>) {
    // Mistakes in any file, and a missing database, show before the first search.
    files.iter().filter_map(|file| file.as_ref().err()).for_each(|failure| warn(&failure.sentence));
    match target {
        _ if files.iter().all(Result::is_err) => {}
        Ok(_) => warn(&service_test::guard_notice()),
        Err(failure) => warn(&failure.sentence),
    }
    let (mut results, mut exits) = (Vec::new(), Vec::new());
    for (path, file) in arguments.files.iter().zip(files) {
        let start = Instant::now();
        let saved_to = arguments.save.as_deref().or(arguments.replay.as_deref()).map(shown);
        let result = match (file, target) {
            (Err(failure), _) => Err(failure),
            (_, Err(failure)) => Err(failure.clone()),
            (Ok(file), Ok(target)) => {
                let result = test_with_progress(target, path, &file).await;
                let style = report::Style {
                    verbose: arguments.verbose,
                    file: &shown(path),
                    saved_to: saved_to.as_deref(),
                };
                match &result {
                    Err(failure) => warn(&failure.sentence),
                    Ok(_) if arguments.json => {}
                    Ok(tested) if arguments.files.len() == 1 => say(&report::text(tested, &style)),
                    Ok(tested) => say(&format!("== {}\n{}\n", shown(path), report::text(tested, &style))),
                }
                result
            }
        };
        exits.push(exit_of(&result));
        let result = result.map_err(|Failure { exit, sentence }| Untested {
            sentence,
            was_interrupted: exit == Exit::Undecided,
        });
        results.push(FileResult { file: shown(path), result, duration: start.elapsed(), saved_to });
    }
    (results, exits)
}

fn exit_of(result: &Result<Tested, Failure>) -> Exit {
    match result.as_ref().map(|tested| tested.report.verdict) {
        Ok(Verdict::Holds) => Exit::Fine,
        Ok(Verdict::Broken) => Exit::Not,
        Ok(Verdict::Undecided) => Exit::Undecided,
        Err(failure) => failure.exit,
    }
}

async fn test_with_progress(target: &Target, path: &Path, file: &TestFile) -> Result<Tested, Failure> {
    let display = progress::Display::new(&shown(path));
    let (mut target, for_notices, for_runs) = (target.clone(), display.clone(), display.clone());
    target.options.on_notice = Some(Arc::new(move |notice| for_notices.notice(notice)));
    display.show_during(target.test(path, file, move |progress| for_runs.update(progress))).await
}

/// Writes what covers all files, and returns the worst exit code.
fn conclude(arguments: &TestArguments, results: &[FileResult], mut exits: Vec<Exit>) -> Exit {
    match (results, arguments.json) {
        ([only], true) if only.result.is_ok() => say_to_programs(&format!("{:#}\n", only.json())),
        ([_], _) => {}
        (_, true) => {
            say_to_programs(&format!("{:#}\n", results.iter().map(FileResult::json).collect::<Value>()))
        }
        (_, false) => say(&report::summary(results)),
    }
    for failure in reports::write(arguments, results) {
        warn(&failure.sentence);
        exits.push(failure.exit);
    }
    worst(&exits)
}

fn worst(exits: &[Exit]) -> Exit {
    WORST_FIRST.into_iter().find(|exit| exits.contains(exit)).unwrap_or(Exit::Fine)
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
