//! Defines the exit codes and maps errors to them.

use std::process::ExitCode;

use lab_runner::{OpenError, StartError};
use model::spec::FieldErrors;

/// The exit code.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Exit {
    /// As expected.
    Fine,
    /// Not as expected, or a local problem such as a port in use.
    Not,
    /// The spec, the journal or the command line is wrong.
    BadSpec,
    /// Undecided, or interrupted before a violation was found.
    Undecided,
    /// An engine cannot be reached, or may not be used.
    NoEngine,
    /// The result could not be written.
    Unwritten,
}

impl From<Exit> for ExitCode {
    fn from(exit: Exit) -> Self {
        let code: u8 = match exit {
            Exit::Fine => 0,
            Exit::Not => 1,
            Exit::BadSpec => 2,
            Exit::Undecided => 3,
            Exit::NoEngine => 4,
            Exit::Unwritten => 5,
        };
        code.into()
    }
}

/// Why a command failed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Failure {
    /// The exit code.
    pub exit: Exit,
    /// The message, which names the cause and the remedy.
    pub sentence: String,
}

impl Failure {
    /// The command line, a spec or a file is wrong.
    pub(crate) fn usage(sentence: impl Into<String>) -> Self {
        Self { exit: Exit::BadSpec, sentence: sentence.into() }
    }

    /// A local problem, such as a port in use or a full disk.
    pub(crate) fn machine(sentence: impl Into<String>) -> Self {
        Self { exit: Exit::Not, sentence: sentence.into() }
    }
}

impl From<OpenError> for Failure {
    fn from(error: OpenError) -> Self {
        let exit = match error {
            OpenError::Engine(_) => Exit::NoEngine,
            _ => Exit::Not,
        };
        Self { exit, sentence: error.to_string() }
    }
}

impl From<StartError> for Failure {
    fn from(error: StartError) -> Self {
        let exit = match error {
            StartError::EngineMissing(_) | StartError::BadSpec(_) => Exit::BadSpec,
            StartError::EngineUnreachable(_) => Exit::NoEngine,
            _ => Exit::Not,
        };
        Self { exit, sentence: error.to_string() }
    }
}

impl From<FieldErrors> for Failure {
    fn from(faults: FieldErrors) -> Self {
        Self::usage(faults.to_string())
    }
}
