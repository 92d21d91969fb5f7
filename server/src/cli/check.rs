//! `interleave check`: a SQL script in every interleaving of its sessions.

pub(super) mod arguments;
mod default_database;
mod journal;
mod summary;

use std::path::Path;
use std::time::Duration;

use app::pictures::share::Story;
use app::playground::story;
use indicatif::ProgressBar;
pub(super) use journal::{is_journal, judge, replay};
use sql_check::limits::FILE_BYTES_MAX;
use sql_check::{Checked, Format, Options, Progress, Script, Verdict};

use super::arguments::{CheckArguments, StatementArguments};
use super::exit::{Exit, Failure};
use super::output::{self, Kind};
use super::{markdown, say, say_to_programs, shown, signals, temporary, warn};
use crate::support::engines::Engines;

const SPINNER_TICK: Duration = Duration::from_millis(120);

pub(super) async fn check(mut arguments: CheckArguments) -> Result<Exit, Failure> {
    check_destinations(&arguments)?;
    let checked = search_on_server(&mut arguments).await;
    let mut unwritten = Vec::new();
    match &checked {
        Ok(Checked { report, .. }) if arguments.json => {
            say_to_programs(&format!("{:#}\n", serde_json::json!(report)))
        }
        Ok(Checked { report, .. }) => say(&summary::of_check(report)),
        Err(failure) => warn(&failure.sentence),
    }
    if let (Some(path), Ok(Checked { journal: Some(journal), .. })) = (&arguments.journal, &checked) {
        unwritten.extend(Kind::ScriptJournal.write(path, &journal.to_lines()).err());
    }
    if let Some(path) = &arguments.markdown {
        let story = markdown::with_file(story_of(&checked), &shown(&arguments.script));
        let text = markdown::document(markdown::CHECK_MARK, &[story]);
        unwritten.extend(Kind::CheckMarkdown.write(path, &text).err());
    }
    unwritten.iter().for_each(|failure| warn(&failure.sentence));
    Ok(match checked.map(|checked| checked.report.verdict) {
        _ if !unwritten.is_empty() => Exit::Unwritten,
        Ok(Verdict::Holds) => Exit::Fine,
        Ok(Verdict::Broken) => Exit::Not,
        Ok(Verdict::Undecided) => Exit::Undecided,
        Err(failure) => failure.exit,
    })
}

/// Refuses before the search what would fail, or destroy another file, after it.
fn check_destinations(arguments: &CheckArguments) -> Result<(), Failure> {
    if let Some(path) = &arguments.journal {
        output::claim("--journal", path, Kind::ScriptJournal)?;
    }
    let Some(path) = &arguments.markdown else { return Ok(()) };
    output::claim("--markdown", path, Kind::CheckMarkdown)?;
    if arguments.journal.iter().chain([&arguments.script]).any(|other| output::is_same_file(other, path)) {
        return Err(Failure::usage(format!(
            "--markdown {} would overwrite the script or its journal.",
            shown(path)
        )));
    }
    Ok(())
}

fn story_of(checked: &Result<Checked, Failure>) -> Story {
    match checked {
        Ok(checked) => story::of_report(checked.report.clone()),
        Err(failure) => markdown::no_result(&failure.sentence),
    }
}

/// Searches beside the temporary PostgreSQL that the flags ask for, if any.
async fn search_on_server(arguments: &mut CheckArguments) -> Result<Checked, Failure> {
    let server = temporary::provide(&mut arguments.engines).await?;
    let checked = search(arguments).await;
    temporary::remove(server).await;
    checked
}

async fn search(arguments: &CheckArguments) -> Result<Checked, Failure> {
    let path = &arguments.script;
    let engines = Engines::read(&arguments.engines.engine)?;
    let text = read(path)?;
    let is_spec = path.extension().is_some_and(|extension| extension.eq_ignore_ascii_case("spec"));
    let format = if is_spec { Format::Spec } else { Format::of(&text) };
    let is_unnamed = format == Format::Sql && arguments.store.is_none() && !default_database::is_named(&text);
    let store = if is_unnamed { default_database::only_server(&engines)? } else { arguments.store };
    let is_default = is_unnamed && store.is_none();
    let fail = |error: sql_check::Failure| {
        let advice = if is_default { default_database::after_failure(&error) } else { None };
        let mut failure = failure(error, path, &engines);
        failure.sentence.extend(advice.map(|advice| format!(" {advice}")));
        failure
    };
    let script = match format {
        // Only the file's name says that it is a spec.
        Format::Spec if Format::of(&text) != format => Script::parse_stored(&text, format, store),
        Format::Spec | Format::Sql => Script::parse_file(&text, store, |name| include(path, name)),
    };
    let script = script.map_err(|error| fail(error.into()))?;
    let options = Options {
        untrusted: arguments.untrusted,
        reduce: !arguments.no_reduce,
        exhaustive: arguments.all,
        max_runs: arguments.max_runs,
        stress: arguments.stress,
        jobs: arguments.jobs,
        fail_on_error: arguments.fail_on_error,
        ..options(&engines, &arguments.limit)?
    };
    // It draws on stderr, and only if that is a terminal.
    let spinner = ProgressBar::new_spinner().with_message("setting up");
    spinner.enable_steady_tick(SPINNER_TICK);
    let shown_on = spinner.clone();
    let on_progress = move |progress| shown_on.set_message(describe(progress));
    let checked = sql_check::check(&script, &options, on_progress).await;
    spinner.finish_and_clear();
    checked.map_err(fail)
}

/// Reads a script or a spec.
pub(super) fn read(path: &Path) -> Result<String, Failure> {
    text::file::read(path, FILE_BYTES_MAX)
        .map_err(|error| Failure::usage(format!("{} {error}.", shown(path))))
}

/// Reads the file that `\i` names: beside the script, or else in the working directory, as psql does.
fn include(script: &Path, name: &str) -> Result<String, String> {
    let beside = script.parent().unwrap_or(Path::new("")).join(name);
    let path = [beside, Path::new(".").join(name)].into_iter().find(|path| path.is_file());
    let path = path.ok_or("there is no such file beside the script or in the working directory")?;
    text::file::read(&Path::new(".").join(path), FILE_BYTES_MAX).map_err(|error| format!("it {error}"))
}

/// Options that a signal cancels, so that the scratch database is still dropped.
pub(super) fn options(engines: &Engines, limit: &StatementArguments) -> Result<Options, Failure> {
    let options = Options { statement_timeout: limit.statement_timeout, ..engines.script_options() };
    signals::cancel(options.cancel.clone())?;
    Ok(options)
}

pub(super) fn failure(failure: sql_check::Failure, path: &Path, engines: &Engines) -> Failure {
    let (exit, sentence) = match &failure {
        sql_check::Failure::Script(error) => {
            let remedy = if error.message.contains("s a statement") {
                " --statement-timeout raises the limit."
            } else {
                ""
            };
            (Exit::BadSpec, format!("{}, {}.{remedy}", shown(path), error.to_string().trim_end_matches('.')))
        }
        sql_check::Failure::Choice(sentence) => (Exit::BadSpec, sentence.clone()),
        sql_check::Failure::Engine(sentence) => (Exit::NoEngine, engines.mask(sentence)),
        sql_check::Failure::Cancelled => (Exit::Undecided, failure.to_string()),
    };
    Failure { exit, sentence }
}

fn describe(Progress { runs, pending, stress_runs }: Progress) -> String {
    match stress_runs {
        0 => format!("{runs} interleavings ran, at least {pending} to go"),
        _ => format!("{runs} interleavings and {stress_runs} stress runs ran"),
    }
}
