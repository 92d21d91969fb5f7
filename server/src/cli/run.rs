//! `interleave run`: executes a spec file and prints its verdict.

use std::fs::File;
use std::io::{self, IsTerminal, LineWriter, Write};
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use model::journal::event::{Entry, Event};
use model::spec::catalog::Catalog;
use model::spec::{Pace, Spec};

use super::arguments::RunArguments;
use super::exit::{Exit, Failure};
use super::expectation::Expectation;
use super::headless::Headless;
use super::output::{self, Kind};
use super::table::{RunDetails, report};
use super::{shown, warn};
use crate::support::plain_json::plain_json;
use crate::support::strict_json;

/// The maximum size of a spec file, in bytes. The longest recorded schedule fits.
const SPEC_BYTES_MAX: usize = 16 * 1024 * 1024;
/// The error for a spec in manual mode, which needs a server.
const MANUAL_MODE_ERROR: &str = "schedule.kind is \"by-hand\", which needs manual stepping: start the run on a server, \
                       or use the kind \"recorded\" with a list of choices.";
/// The interval at which the entry count is redrawn on a terminal.
const REDRAW_EVERY: Duration = Duration::from_millis(100);

/// Runs the spec.
pub(super) async fn run(arguments: RunArguments) -> Result<Exit, Failure> {
    let expectation = Expectation::read(&arguments.verdict.expect)?;
    let text = read(&arguments.spec)?;
    if let Some(journal) = &arguments.journal {
        output::claim("--journal", journal, Kind::RunJournal)?;
    }
    let headless = Headless::open(&arguments.engines).await?;
    let catalog = headless.lab.catalog();
    let mut spec = spec(&arguments.spec, &text, &catalog)?;
    if !sets_pace(&text) {
        spec.pace = Pace::Instant;
    }
    if spec.schedule.is_manual() {
        return Err(Failure::usage(MANUAL_MODE_ERROR));
    }
    let judged = catalog.scenario(&spec.lab, &spec.scenario).map(|card| card.invariants.as_slice());
    expectation.check(judged.unwrap_or_default())?;
    let mut writer = JournalWriter::new(arguments.journal)?;
    let ended = headless.run(spec, |entry| writer.record(entry)).await;
    headless.close().await;
    writer.end()?;
    let entries = ended?;
    let Some(Event::Header(header)) = entries.first().map(|entry| &entry.event) else {
        return Err(Failure::machine("The run wrote no journal. This is a bug."));
    };
    let cut = entries.iter().find_map(|entry| match &entry.event {
        Event::Interrupted { reason } => Some(reason.as_str()),
        _ => None,
    });
    let explanation = model::explanation::explain(&entries, &catalog);
    let beside =
        RunDetails { cut, explanation: explanation.as_ref(), written_agrees: None, entries: &entries };
    report(header, &model::checks::judge(&entries), beside, &arguments.verdict)
}

/// Whether the spec sets a pace. The default pace is for watching, which the command line does not need.
fn sets_pace(text: &str) -> bool {
    let spec = serde_json::from_str::<serde_json::Map<_, _>>(text);
    spec.is_ok_and(|spec| spec.keys().any(|key| key.eq_ignore_ascii_case("pace")))
}

/// Reads a spec's text from a file or stdin.
pub(super) fn read(path: &Path) -> Result<String, Failure> {
    let text = text::file::read(path, SPEC_BYTES_MAX);
    let text = text.map_err(|error| Failure::usage(format!("The spec {} {error}.", shown(path))))?;
    Ok(plain_json(&text))
}

/// Parses a spec's text. `path` is used only in errors.
pub(super) fn spec(path: &Path, text: &str, catalog: &Catalog) -> Result<Spec, Failure> {
    strict_json::spec(text, catalog).map_err(|faults| Failure::usage(format!("{}: {faults}", shown(path))))
}

/// Writes each entry to the journal file and shows progress.
struct JournalWriter {
    /// Written line by line, so that a killed run leaves its entries.
    journal: Option<(PathBuf, LineWriter<File>)>,
    write_error: Option<io::Error>,
    is_terminal: bool,
    drawn_at: Instant,
    entries: u64,
}

impl JournalWriter {
    fn new(path: Option<PathBuf>) -> Result<Self, Failure> {
        // An existing file stays intact until the run begins, since the run may still be refused.
        let opened = |path: PathBuf| -> Result<_, Failure> {
            let file = File::options().write(true).create(true).truncate(false).open(&path);
            let file = file.map_err(|error| Kind::RunJournal.unwritten(&path, &error))?;
            Ok((path, LineWriter::new(file)))
        };
        let journal = path.map(opened).transpose()?;
        let is_terminal = io::stderr().is_terminal();
        Ok(Self { journal, write_error: None, is_terminal, drawn_at: Instant::now(), entries: 0 })
    }

    fn record(&mut self, entry: &Entry) {
        self.entries += 1;
        if let Some((_, file)) = &mut self.journal
            && self.write_error.is_none()
        {
            if self.entries == 1 {
                self.write_error = truncate_file(file.get_ref()).err();
            }
            let written = serde_json::to_writer(&mut *file, entry).map_err(io::Error::from);
            let written = written.and_then(|()| file.write_all(b"\n"));
            self.write_error = self.write_error.take().or(written.err());
        }
        if self.drawn_at.elapsed() >= REDRAW_EVERY {
            self.drawn_at = Instant::now();
            self.draw_count();
        }
    }

    fn draw_count(&mut self) {
        if self.is_terminal {
            let _ = write!(io::stderr().lock(), "\r{} entries", self.entries);
        }
    }

    fn end(self) -> Result<(), Failure> {
        if self.is_terminal {
            let _ = write!(io::stderr().lock(), "\r");
        }
        if self.entries == 0 {
            return Ok(());
        }
        warn(&format!("{} entries.", self.entries));
        let Some((path, mut file)) = self.journal else {
            return Ok(());
        };
        let written = self.write_error.map_or_else(|| file.flush(), Err);
        written.map_err(|error| Kind::RunJournal.unwritten(&path, &error))
    }
}

/// Truncates a regular file, and leaves a pipe alone.
fn truncate_file(file: &File) -> io::Result<()> {
    if file.metadata()?.is_file() { file.set_len(0) } else { Ok(()) }
}
