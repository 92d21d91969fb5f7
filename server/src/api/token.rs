//! Issues and checks run tokens, which prove that a client started a run or a shop.
//!
//! Only a shared server checks them.

use std::time::Instant;

use axum::extract::FromRequestParts;
use axum::http::request::Parts;
use axum::http::{HeaderMap, HeaderValue};
use uuid::Uuid;

use super::rate_limit::{OPEN_MAX, RunSlot};
use crate::http::cookies;
use crate::http::problem::ApiError;
use crate::http::share::{JOIN, TOKEN_HEADER};
use crate::state::AppState;

/// The cookie that tells sessions apart.
const SESSION_COOKIE: &str = "interleave-session";
/// The path of the session cookie. It covers every call that starts runs.
const SESSION_PATH: &str = "/api/v1";

/// Issues and returns a new run's token. It is sent as a header, and as a cookie for that run's path only.
pub(crate) fn give(headers: &mut HeaderMap, run: &str) -> String {
    give_for(headers, &format!("/api/v1/runs/{run}"))
}

/// As [`give`], for the run or the shop at `path`.
pub(crate) fn give_for(headers: &mut HeaderMap, path: &str) -> String {
    let token = random_token();
    cookies::set(headers, TOKEN_HEADER.as_str(), &token, path);
    if let Ok(value) = HeaderValue::from_str(&token) {
        headers.insert(TOKEN_HEADER, value);
    }
    token
}

/// The client's session. Extracting it from a request takes one token from the session's rate limit.
pub(super) struct Session {
    id: Uuid,
    /// The ID to issue if the client sent none.
    new: Option<Uuid>,
}

/// The session that a request's cookie names.
pub(super) fn known_session(headers: &axum::http::HeaderMap) -> Option<Uuid> {
    cookies::cookie(headers, SESSION_COOKIE).and_then(|id| id.parse().ok())
}

impl FromRequestParts<AppState> for Session {
    type Rejection = ApiError;

    async fn from_request_parts(parts: &mut Parts, state: &AppState) -> Result<Self, ApiError> {
        let known = known_session(&parts.headers);
        // On a shared server, all programs without cookies share one session. Otherwise one of them could fill the
        // queue.
        let is_program = state.share.is_some() && parts.headers.contains_key(JOIN);
        let new = known.is_none().then(Uuid::new_v4);
        let id = known.or(new.filter(|_| !is_program)).unwrap_or_default();
        let session = Self { id, new };
        let taken = state.rate_limiter.take(session.id, Instant::now());
        // Round up, because Retry-After counts whole seconds.
        taken.map_err(|wait| ApiError::Flood { retry_s: wait.as_secs() + 1 })?;
        Ok(session)
    }
}

impl Session {
    /// Returns the session's id. On a shared server, programs without cookies all have the nil id.
    pub(super) fn id(&self) -> Uuid {
        self.id
    }

    /// Reserves a slot for one more run of this session.
    pub(super) fn place<'a>(&self, state: &'a AppState) -> Result<RunSlot<'a>, ApiError> {
        state.rate_limiter.place(self.id, |run| state.lab.is_open(run)).ok_or_else(|| {
            ApiError::QueueFull(format!(
                "This session has reached its limit of {OPEN_MAX} running or queued runs; try again when \
                 one has finished."
            ))
        })
    }

    /// Sets the session cookie if the client has none.
    pub(crate) fn give(&self, headers: &mut HeaderMap) {
        if let Some(new) = self.new {
            cookies::set(headers, SESSION_COOKIE, &new.simple().to_string(), SESSION_PATH);
        }
    }
}

/// Generates a token with 122 random bits from the operating system.
fn random_token() -> String {
    Uuid::new_v4().simple().to_string()
}
