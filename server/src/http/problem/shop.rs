//! The errors of the calls on the dashboard's shops.

use axum::http::{StatusCode, header};
use axum::response::{IntoResponse, Response};
use lab_runner::StartError;
use model::shop::{Need, TABLES};
use model::spec::{FieldError, FieldErrors};
use shop::{SHOPS_MAX, ShopError};

use super::{ApiError, PROBLEM_JSON};

/// Seconds after which a caller may try again when a limit on shops or traffic is reached.
const LIMIT_RETRY_S: u64 = 5;
/// The same when a shop is overloaded or an engine is down.
const BUSY_RETRY_S: u64 = 1;

/// Why a call on a shop is refused.
#[derive(Debug, thiserror::Error)]
pub enum ShopProblem {
    /// A field or a header is wrong.
    #[error("{0}")]
    BadBody(FieldErrors),
    /// No running shop has this id.
    #[error("There is no system {0}; it may have stopped. POST /api/v1/systems starts a new one.")]
    NoSuchShop(String),
    /// The shop stopped during the call.
    #[error("The system has stopped. POST /api/v1/systems starts a new one.")]
    Stopped,
    /// The server is not shared, or its teacher runs no shop.
    #[error("The teacher has no running system. On a shared server, the teacher starts one at /dashboard.")]
    NoTeachersShop,
    /// The table's name is unknown.
    #[error("{0}")]
    NoSuchTable(String),
    /// No evidence is kept under this number.
    #[error(
        "There is no evidence for anomaly {0}; only the newest 100 anomalies since the last reset are kept."
    )]
    NoSuchAnomaly(String),
    /// The caller is neither the owner nor the teacher.
    #[error(
        "Only the owner of system {0} or the teacher may change it; guests may watch it and place orders."
    )]
    NotYours(String),
    /// Too many shops, or too much traffic.
    #[error("{0}")]
    Limit(String),
    /// A queue of the shop is full.
    #[error("{0}")]
    Busy(String),
    /// The product is not on sale.
    #[error("{0}")]
    SoldOut(String),
    /// Every attempt at the order met a conflict.
    #[error("{0}")]
    OutOfRetries(String),
    /// An idempotency key came again with another body.
    #[error("{0}")]
    KeyReused(String),
    /// The trigger does not apply to these protections or engines.
    #[error("{0}")]
    NotPossible(String),
    /// The database, the broker or the lock service does not answer.
    #[error("{0}")]
    Unavailable(String),
}

impl ShopProblem {
    /// One wrong field or header.
    pub(crate) fn bad_field(field: &str, message: String) -> Self {
        Self::BadBody(FieldErrors(vec![FieldError { field: field.into(), message }]))
    }

    /// The response `not-possible`, with extension members that name the setting which a trigger needs.
    pub(crate) fn needs(need: Need) -> Response {
        let mut body = serde_json::json!(ApiError::from(Self::NotPossible(need.reason.into())).problem());
        body["setting"] = need.setting.into();
        body["value"] = need.value.into();
        (StatusCode::CONFLICT, [(header::CONTENT_TYPE, PROBLEM_JSON)], body.to_string()).into_response()
    }

    /// Status, stable name and title.
    pub(super) fn face(&self) -> (StatusCode, &'static str, &'static str) {
        match self {
            Self::BadBody(_) => (StatusCode::UNPROCESSABLE_ENTITY, "bad-body", "Invalid request"),
            Self::NoSuchShop(_) | Self::Stopped | Self::NoTeachersShop => {
                (StatusCode::NOT_FOUND, "no-such-system", "No such system")
            }
            Self::NoSuchTable(_) => (StatusCode::NOT_FOUND, "no-such-table", "No such table"),
            Self::NoSuchAnomaly(_) => (StatusCode::NOT_FOUND, "no-such-anomaly", "No such anomaly"),
            Self::NotYours(_) => (StatusCode::FORBIDDEN, "not-yours", "Not the owner"),
            Self::Limit(_) => (StatusCode::TOO_MANY_REQUESTS, "system-limit", "A limit is reached"),
            Self::Busy(_) => (StatusCode::TOO_MANY_REQUESTS, "system-busy", "The system is overloaded"),
            Self::SoldOut(_) => (StatusCode::CONFLICT, "sold-out", "Sold out"),
            Self::OutOfRetries(_) => (StatusCode::CONFLICT, "out-of-retries", "Out of retries"),
            Self::KeyReused(_) => {
                (StatusCode::UNPROCESSABLE_ENTITY, "key-reused", "The idempotency key was used before")
            }
            Self::NotPossible(_) => (StatusCode::CONFLICT, "not-possible", "Not possible on this system"),
            Self::Unavailable(_) => {
                (StatusCode::SERVICE_UNAVAILABLE, "system-unavailable", "An engine of the system is down")
            }
        }
    }

    /// The value of `Retry-After`, where waiting can help.
    pub(super) fn retry_after_s(&self) -> Option<u64> {
        match self {
            Self::Limit(_) => Some(LIMIT_RETRY_S),
            Self::Busy(_) | Self::Unavailable(_) => Some(BUSY_RETRY_S),
            _ => None,
        }
    }
}

impl From<ShopError> for ApiError {
    fn from(error: ShopError) -> Self {
        let sentence = error.to_string();
        Self::Shop(match error {
            ShopError::Invalid(fault) | ShopError::Start(StartError::BadSpec(fault)) => {
                ShopProblem::BadBody(FieldErrors(vec![fault]))
            }
            ShopError::Limit(_) | ShopError::Start(StartError::Full(_)) => ShopProblem::Limit(sentence),
            ShopError::Start(error) => return error.into(),
            ShopError::Busy(_) => ShopProblem::Busy(sentence),
            ShopError::NoSuchTable(_) => ShopProblem::NoSuchTable(sentence),
            ShopError::SoldOut(_) => ShopProblem::SoldOut(sentence),
            ShopError::OutOfRetries(_) => ShopProblem::OutOfRetries(sentence),
            ShopError::KeyReused(_) => ShopProblem::KeyReused(sentence),
            ShopError::NotNow(_) => ShopProblem::NotPossible(sentence),
            ShopError::Unavailable(_) => ShopProblem::Unavailable(sentence),
            ShopError::Stopped => ShopProblem::Stopped,
        })
    }
}

/// One example of each problem type that only shops have.
pub(super) fn examples() -> Vec<ShopProblem> {
    vec![
        ShopProblem::bad_field("clients", "clients is 1; it must be a whole number from 2 to 64.".into()),
        ShopProblem::NoSuchShop("01997d3e-8f00-7000-8000-000000000002".into()),
        ShopProblem::NoSuchTable(format!(
            "There is no table \"carts\"; the tables are {}.",
            TABLES.join(", ")
        )),
        ShopProblem::NoSuchAnomaly("7".into()),
        ShopProblem::Limit(format!("This server runs {SHOPS_MAX} systems at most; stop one first.")),
        ShopProblem::Busy("The order service's queue is full; try again in a second.".into()),
        ShopProblem::SoldOut("console is sold out.".into()),
        ShopProblem::OutOfRetries("Every attempt at the order met a conflict; try again.".into()),
        ShopProblem::KeyReused("This Idempotency-Key was used with another body; send a new key.".into()),
        ShopProblem::NotPossible("There is no relay to crash while the outbox is off.".into()),
        ShopProblem::Unavailable("The database does not answer; try again when it is back.".into()),
    ]
}
