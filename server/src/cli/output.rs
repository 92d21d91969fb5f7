//! Decides whether a flag may write to the file that it names.
//!
//! In `check --journal races/*.sql`, the shell makes the first script the flag's value. So a flag replaces only an empty
//! file, or one of the kind that it writes.

use std::fs::{self, File};
use std::io::{self, Read};
use std::path::Path;

use service_test_cli::folder_of;

use super::exit::{Exit, Failure};
use super::{is_stdin, shown};

/// How much of a file is read to tell its kind. An HTML report has its style sheet before its mark.
const START_BYTES: u64 = 256 * 1024;

/// What a flag writes.
#[derive(Debug, Clone, Copy)]
pub(super) enum Kind {
    RunJournal,
    ScriptJournal,
    JunitReport,
    HtmlReport,
    SavedRun,
    Proofs,
}

impl Kind {
    fn name(self) -> &'static str {
        match self {
            Self::RunJournal => "journal of `interleave run`",
            Self::ScriptJournal => "journal of `interleave check`",
            Self::JunitReport => "JUnit report of `interleave test`",
            Self::HtmlReport => "HTML report of `interleave test`",
            Self::SavedRun => "saved run of `interleave test`",
            Self::Proofs => "result file of `interleave prove`",
        }
    }

    /// Whether a file that begins like this, without its white space, is of this kind.
    fn begins(self, start: &str) -> bool {
        match self {
            Self::RunJournal => start.starts_with(r#"{"seq":1,"at_us":"#),
            Self::ScriptJournal => sql_check::Journal::is_header(start.as_bytes()),
            Self::JunitReport => {
                start.starts_with(r#"<?xmlversion="1.0"encoding="UTF-8"?><testsuitesname="interleave""#)
            }
            Self::HtmlReport => {
                start.starts_with("<!DOCTYPEhtml>") && start.contains("</h1><p>interleavetest</p>")
            }
            Self::SavedRun => start.starts_with(r#"{"interleave_run":"#),
            Self::Proofs => start.starts_with(r#"{"catalog":"#),
        }
    }

    /// The failure for a file of this kind that cannot be written.
    pub(super) fn unwritten(self, path: &Path, error: &io::Error) -> Failure {
        let sentence = format!("The {} cannot be written to {}: {error}.", self.name(), shown(path));
        Failure { exit: Exit::Unwritten, sentence }
    }
}

/// Refuses before the work what would fail, or destroy a file of another kind, after it. It changes nothing.
pub(super) fn claim(flag: &str, path: &Path, kind: Kind) -> Result<(), Failure> {
    if is_stdin(path) || path.is_dir() {
        return Err(Failure::usage(format!("{flag} needs the name of a file.")));
    }
    let start = start_of(path).map_err(|error| kind.unwritten(path, &error))?;
    if start.is_empty() || kind.begins(&start) {
        return Ok(());
    }
    Err(Failure::usage(format!(
        "{flag} would overwrite {}, which is no {}. Name another file, or remove that one first.",
        shown(path),
        kind.name()
    )))
}

/// The start of what a write would replace, without white space.
fn start_of(path: &Path) -> io::Result<String> {
    let mut start = Vec::new();
    match fs::metadata(path) {
        Ok(file) if file.is_file() => _ = File::open(path)?.take(START_BYTES).read_to_end(&mut start)?,
        // A pipe or a device has no content to lose.
        Ok(_) => {}
        Err(error) if error.kind() == io::ErrorKind::NotFound => _ = fs::metadata(folder_of(path))?,
        Err(error) => return Err(error),
    }
    Ok(String::from_utf8_lossy(&start).split_whitespace().collect())
}
