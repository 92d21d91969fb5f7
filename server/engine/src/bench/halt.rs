//! Defines the errors that stop a strategy.

use lab::event::Refusal;

use crate::Error;
use crate::backends::store::PortError;

/// Why an attempt cannot go on. A strategy may catch `Refused`; it passes everything else on.
#[derive(Debug)]
pub enum Halt {
    /// The engine refused instead of doing wrong.
    Refused(Refusal),
    /// The connection was lost before the answer.
    Lost(String),
    /// The actor's process died. It starts again from what is stored.
    Crashed,
    /// The lab broke.
    Broken(Error),
}

impl Halt {
    /// What a port that knows no refusals means.
    pub(super) fn of(error: PortError) -> Self {
        match error {
            PortError::Lost(reason) => Self::Lost(reason),
            other => Self::Broken(Error::new(other.to_string())),
        }
    }

    /// A broker or a lock service that does not answer. That is not what a run is about: simulated outages are.
    pub(super) fn silent(error: PortError) -> Self {
        match error {
            PortError::Lost(sentence) | PortError::Broken(sentence) => Self::Broken(Error::new(sentence)),
            other => Self::of(other),
        }
    }

    /// The error for a caller that treats neither a refusal nor a lost connection as a result.
    pub(crate) fn into_error(self) -> Error {
        match self {
            Self::Refused(refusal) => Error::new(format!("the engine refused: {refusal:?}")),
            Self::Lost(reason) => Error::new(format!("the connection was lost: {reason}")),
            Self::Crashed => Error::new("an actor crashed that is never restarted"),
            Self::Broken(error) => error,
        }
    }
}

impl From<Error> for Halt {
    fn from(error: Error) -> Self {
        Self::Broken(error)
    }
}
