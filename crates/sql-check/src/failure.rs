//! Why a script could not be read or run.

pub use check_report::ScriptError;
pub(crate) use text::clip;

/// Why there is no report.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Failure {
    /// The script is at fault.
    #[error(transparent)]
    Script(#[from] ScriptError),
    /// The database is not configured, cannot be reached, or refuses a scratch database.
    #[error("{0}")]
    Engine(String),
    /// A given choice names a session that cannot move.
    #[error("{0}")]
    Choice(String),
    /// The work was cancelled, or reached its time limit, before it had a result.
    #[error("Interrupted before there was a result.")]
    Cancelled,
}

/// A place in a script.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) struct Place {
    pub line: usize,
    pub column: usize,
}

impl Place {
    pub(crate) const START: Self = Self { line: 1, column: 1 };

    pub(crate) fn error(self, message: impl Into<String>) -> ScriptError {
        ScriptError { line: self.line, column: self.column, message: message.into() }
    }

    /// The place behind `text`, which starts here.
    pub(crate) fn after(self, text: &str) -> Self {
        match text.rsplit_once('\n') {
            Some((before, last)) => {
                Self { line: self.line + before.matches('\n').count() + 1, column: last.chars().count() + 1 }
            }
            None => Self { line: self.line, column: self.column + text.chars().count() },
        }
    }
}
