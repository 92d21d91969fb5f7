//! Defines requests to services, and the ways in which they go unanswered.

use serde::{Deserialize, Serialize};

use super::{Fields, Text};

/// A request as it was sent, in place of SQL.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct Request {
    /// The HTTP method, such as `POST`.
    pub method: String,
    /// The path, such as `/charges`.
    pub path: String,
    /// The `Idempotency-Key`, if it carried one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub key: Option<Text>,
    /// The fields of the body.
    #[serde(default, skip_serializing_if = "Fields::is_empty")]
    #[cfg_attr(feature = "schema", schemars(with = "super::message::FieldsSchema"))]
    pub body: Fields,
}

/// The status for a request whose idempotency key belongs to a request that is still executing.
pub const IN_PROGRESS: u16 = 409;

/// Whether a response asks the caller to try again later: 409, 429 and every 5xx.
pub fn is_retryable(status: u16) -> bool {
    matches!(status, IN_PROGRESS | 429 | 500..)
}

/// A call that got no response.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct NoAnswer {
    /// The reason, such as a closed connection.
    pub reason: String,
    /// Whether the service did respond, and the simulated network lost the response.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub answered: bool,
}

impl std::fmt::Display for Request {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{} {}", self.method, self.path)
    }
}
