//! The result of a test file, in the form that all reports share.

use std::time::Duration;

use serde_json::{Value, json};
use service_test::Tested;

use crate::report::{self, Style};

/// The result of one test file.
pub struct FileResult {
    /// The file's name for messages.
    pub file: String,
    /// The test's report, or why there is none.
    pub result: Result<Tested, Untested>,
    /// How long the test took.
    pub duration: Duration,
    /// The file that holds its counterexample's run.
    pub saved_to: Option<String>,
}

/// Why a test file has no report.
pub struct Untested {
    /// The message, which names the cause and the remedy.
    pub sentence: String,
    /// An interrupted test counts as undecided, and any other as an error.
    pub was_interrupted: bool,
}

impl FileResult {
    /// The style of the short report.
    pub fn style(&self) -> Style<'_> {
        Style { verbose: false, file: &self.file, saved_to: self.saved_to.as_deref() }
    }

    /// The verdict, or `error`.
    pub fn word(&self) -> &'static str {
        match &self.result {
            Ok(tested) => report::word(tested.report.verdict),
            Err(untested) if untested.was_interrupted => "undecided",
            Err(_) => "error",
        }
    }

    /// The object that `--json` prints.
    pub fn json(&self) -> Value {
        let mut object = match &self.result {
            Ok(tested) => json!(tested),
            Err(untested) => json!({ "error": untested.sentence }),
        };
        object["file"] = json!(self.file);
        object
    }
}
