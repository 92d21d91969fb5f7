//! Decides whether a flag may write to the file that it names, and writes it.
//!
//! In `check --journal races/*.sql`, the shell makes the first script the flag's value. So a flag replaces only an empty
//! file, or one of the kind that it writes. A CI job's summary belongs to several commands, so `--markdown` adds to it.

use std::fs::{self, File};
use std::io::{self, Read, Write};
use std::path::{Path, PathBuf};

use service_test_cli::folder_of;

use super::exit::{Exit, Failure};
use super::{is_stdin, markdown, shown};

/// How much of a file is read to tell its kind. An HTML report has its style sheet before its mark.
const START_BYTES: u64 = 256 * 1024;

/// The variable that names the summary of a step in GitHub Actions.
const JOB_SUMMARY: &str = "GITHUB_STEP_SUMMARY";

/// What a flag writes.
#[derive(Debug, Clone, Copy)]
pub(super) enum Kind {
    RunJournal,
    ScriptJournal,
    JunitReport,
    HtmlReport,
    CheckMarkdown,
    TestMarkdown,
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
            Self::CheckMarkdown => "Markdown report of `interleave check`",
            Self::TestMarkdown => "Markdown report of `interleave test`",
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
            Self::CheckMarkdown => start.starts_with(&without_white_space(markdown::CHECK_MARK)),
            Self::TestMarkdown => start.starts_with(&without_white_space(markdown::TEST_MARK)),
            Self::SavedRun => start.starts_with(r#"{"interleave_run":"#),
            Self::Proofs => start.starts_with(r#"{"catalog":"#),
        }
    }

    /// Whether the file is a CI job's summary, which may hold the text of other commands. GitHub's has no extension,
    /// and a container may get it without the variable that names it.
    fn is_added_to(self, path: &Path) -> bool {
        let is_named =
            std::env::var_os(JOB_SUMMARY).is_some_and(|summary| is_same_file(Path::new(&summary), path));
        matches!(self, Self::CheckMarkdown | Self::TestMarkdown) && (is_named || path.extension().is_none())
    }

    /// Writes a file that [`claim`] has accepted.
    pub(super) fn write(self, path: &Path, text: &str) -> Result<(), Failure> {
        let written = if self.is_added_to(path) { append(path, text) } else { fs::write(path, text) };
        written.map_err(|error| self.unwritten(path, &error))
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
    // Text that is added would break a program, which often has no extension either.
    let is_program = start.starts_with("#!") || start.contains('\0');
    if start.is_empty() || kind.begins(&start) || (kind.is_added_to(path) && !is_program) {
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
    Ok(without_white_space(&String::from_utf8_lossy(&start)))
}

fn without_white_space(text: &str) -> String {
    text.split_whitespace().collect()
}

/// Whether two paths name one file, which need not exist yet.
pub(super) fn is_same_file(one: &Path, other: &Path) -> bool {
    resolved(one).is_ok_and(|one| resolved(other).is_ok_and(|other| one == other))
}

fn resolved(path: &Path) -> io::Result<PathBuf> {
    let in_folder = |_| Ok(folder_of(path).canonicalize()?.join(path.file_name().unwrap_or_default()));
    path.canonicalize().or_else(in_folder)
}

/// Adds `text` after an empty line, so that it does not continue the file's last paragraph or table.
fn append(path: &Path, text: &str) -> io::Result<()> {
    let mut file = File::options().append(true).create(true).open(path)?;
    let gap = if file.metadata()?.len() == 0 { "" } else { "\n\n" };
    file.write_all([gap, text].concat().as_bytes())
}
