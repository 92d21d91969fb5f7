//! Defines the errors that stop a strategy.

use model::journal::event::Refusal;

use crate::Error;
use crate::backends::store::BackendError;

/// The reason why an attempt cannot continue. A strategy may catch `Refused`; it passes everything else on.
#[derive(Debug)]
pub enum Halt {
    /// The database refused the statement, to avoid a wrong result.
    Refused(Refusal),
    /// The connection was lost before the response.
    Lost(String),
    /// The actor's process crashed. It restarts from stored state.
    Crashed,
    /// An internal error.
    Broken(Error),
}

impl Halt {
    /// Converts the error of a backend that never refuses.
    pub(super) fn from_backend(error: BackendError) -> Self {
        match error {
            BackendError::Lost(reason) => Self::Lost(reason),
            BackendError::NoRoom(reason) => Self::Broken(Error::of_full_disk(reason)),
            other => Self::Broken(Error::new(other.to_string())),
        }
    }

    /// Converts the error of a broker or lock service that does not respond. It is an internal error, because a run is
    /// only about injected outages.
    pub(super) fn from_unreachable(error: BackendError) -> Self {
        match error {
            BackendError::Lost(sentence) | BackendError::Broken(sentence) => {
                Self::Broken(Error::new(sentence))
            }
            other => Self::from_backend(other),
        }
    }

    /// Returns the error for a caller that treats neither a refusal nor a lost connection as a result.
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
