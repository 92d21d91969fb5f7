//! `judge` and `replay` for the journal of a SQL script.

use std::fs::File;
use std::io::{self, BufRead};
use std::path::Path;

use serde_json::json;
use sql_check::limits::JOURNAL_BYTES_MAX;
use sql_check::{ERROR_INVARIANT, Ending, Journal, Options, Replay, SERIAL_INVARIANT, Verdict};

use super::summary;
use crate::cli::arguments::{JudgeArguments, ReplayArguments};
use crate::cli::exit::{Exit, Failure};
use crate::cli::{is_stdin, say, say_to_programs, shown, warn};
use crate::support::engines::Engines;

/// Looks at the start of a journal without consuming it. A named pipe cannot be read twice, so it counts as a lab's.
pub(in crate::cli) fn is_journal(path: &Path) -> bool {
    if is_stdin(path) {
        let buffered = io::stdin().lock().fill_buf().map(<[u8]>::to_vec).unwrap_or_default();
        return Journal::is_header(&text::file::start_of(io::Cursor::new(buffered)));
    }
    path.is_file() && File::open(path).is_ok_and(|file| Journal::is_header(&text::file::start_of(file)))
}

fn read(path: &Path) -> Result<Journal, Failure> {
    let text = text::file::read(path, JOURNAL_BYTES_MAX)
        .map_err(|error| Failure::usage(format!("{} {error}.", shown(path))))?;
    Journal::from_lines(&text).map_err(|error| Failure::usage(format!("{}, {error}.", shown(path))))
}

pub(in crate::cli) fn judge(arguments: &JudgeArguments) -> Result<Exit, Failure> {
    let journal = read(&arguments.journal)?;
    let (verdict, broken) =
        (journal.verdict(), journal.ending.as_ref().map(Ending::broken).unwrap_or_default());
    let is_expected = match arguments.verdict.expect.as_str() {
        "holds" => verdict == Verdict::Holds,
        "breaks" => verdict == Verdict::Broken,
        other if let Some(name) = other.strip_prefix("breaks:") => {
            let is_known = |ending: &Ending| {
                [SERIAL_INVARIANT, ERROR_INVARIANT].contains(&name)
                    || ending.invariants.iter().any(|known| known.name == name)
            };
            if !journal.ending.as_ref().is_none_or(is_known) {
                return Err(Failure::usage(format!(
                    "--expect names {name:?}; the script has no such invariant."
                )));
            }
            broken.iter().any(|broken| broken == name)
        }
        other => {
            return Err(Failure::usage(format!(
                "--expect is {other:?}; write holds, breaks or breaks:INVARIANT."
            )));
        }
    };
    let agrees = journal.written_verdict.map(|written| written == verdict);
    if agrees == Some(false) {
        warn("The verdict that is written in this journal is not the one that its entries give.");
    }
    if arguments.verdict.json {
        let outcome = if verdict == Verdict::Broken { json!("breaks") } else { json!(verdict) };
        let report = json!({
            "outcome": outcome, "as_expected": is_expected, "verdict": verdict, "broken_invariants": broken,
            "written_verdict_agrees": agrees,
        });
        say_to_programs(&format!("{report:#}\n"));
    } else {
        say(&summary::of_journal(&journal));
    }
    Ok(match verdict {
        Verdict::Undecided => Exit::Undecided,
        _ if is_expected => Exit::Fine,
        _ => Exit::Not,
    })
}

/// The journal may be anyone's and holds SQL, so that runs without privileges unless the user says otherwise.
pub(in crate::cli) async fn replay(arguments: ReplayArguments) -> Result<Exit, Failure> {
    let (journal, engines) = (read(&arguments.journal)?, Engines::read(&arguments.engines.engine)?);
    let options = Options { untrusted: !arguments.trusted, ..super::options(&engines, &arguments.limit)? };
    let replay = journal.replay(&options).await.map_err(|error| {
        let mut failure = super::failure(error, Path::new("the journal's script"), &engines);
        if options.untrusted && ["privilege", "denied"].iter().any(|word| failure.sentence.contains(word)) {
            failure.sentence.push_str(" If you trust this journal, add --trusted.");
        }
        failure
    })?;
    let (sentence, exit) = match replay {
        Replay::Diverged(place) => (format!("diverged: {place}"), Exit::Not),
        _ if journal.ending.is_none() => {
            ("the same as far as the journal goes: it was cut off".into(), Exit::Undecided)
        }
        Replay::Exact => ("exact".into(), Exit::Fine),
        Replay::OtherValues => ("the same steps, waits and verdict, with other values".into(), Exit::Fine),
    };
    say(&format!("{sentence}\n"));
    Ok(exit)
}
