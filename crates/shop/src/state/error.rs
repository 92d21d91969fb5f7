//! Lists the reasons for which a shop refuses a call.

use lab_runner::StartError;
use model::spec::FieldError;

/// Why a call to a shop was refused. The shop runs on.
#[derive(Debug, thiserror::Error)]
pub enum ShopError {
    /// A value is unknown or out of range.
    #[error("{}", .0.message)]
    Invalid(FieldError),
    /// An engine is missing or does not answer.
    #[error(transparent)]
    Start(#[from] StartError),
    /// The server has as many shops, as much traffic or as many connections as it may.
    #[error("{0}")]
    Limit(String),
    /// A queue of the shop is full.
    #[error("{0}")]
    Busy(String),
    /// There is no table of that name.
    #[error("{0}")]
    NoSuchTable(String),
    /// No unit is left, or the product is not on sale.
    #[error("{0}")]
    SoldOut(String),
    /// Every attempt met a conflict.
    #[error("{0}")]
    OutOfRetries(String),
    /// The idempotency key was used for a different request.
    #[error("{0}")]
    KeyReused(String),
    /// The trigger has no meaning with these settings.
    #[error("{0}")]
    NotNow(String),
    /// An engine is down.
    #[error("{0}")]
    Unavailable(String),
    /// The shop was stopped.
    #[error("The system was stopped; create a new one.")]
    Stopped,
}
