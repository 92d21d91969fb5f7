//! Routes and shared types of the HTTP API under `/api/v1`.

mod calls;
mod catalog;
mod docs;
mod examples;
mod exercises;
mod explanation;
mod explore;
mod export;
mod feed;
mod follow;
mod health;
mod journal;
mod journal_schema;
mod manual;
pub(crate) mod many_runs;
mod matrix;
pub(crate) mod metrics;
mod openapi;
mod postgres;
mod query;
pub(crate) mod rate_limit;
mod room;
mod runs;
pub mod scripts;
pub mod shops;
mod spec;
mod token;

use axum::Router;
use axum::extract::{DefaultBodyLimit, FromRequestParts, OriginalUri, Path};
use axum::http::request::Parts;
use axum::http::{HeaderValue, Method, header};
use axum::routing::get;
use tower_http::compression::CompressionLayer;
use tower_http::set_header::SetResponseHeaderLayer;

use crate::http::problem::ApiError;
use crate::state::AppState;

/// The maximum length of a run's id.
const RUN_ID_MAX: usize = 64;
/// The maximum size of a request body, unless the call has its own limit.
const BODY_BYTES_MAX: usize = 64 * 1024;
/// The path prefix of the API.
pub(crate) const API: &str = "/api";

/// Returns the API's router, to be nested under `/api`. Every error is problem+json, including the router's own.
pub(crate) fn router(state: AppState) -> Router {
    // Responses must not be cached, because they change.
    let no_store =
        SetResponseHeaderLayer::if_not_present(header::CACHE_CONTROL, HeaderValue::from_static("no-store"));
    calls::below(API)
        .fallback(no_such_path)
        .method_not_allowed_fallback(wrong_method)
        .layer(DefaultBodyLimit::max(BODY_BYTES_MAX))
        .layer(no_store)
        .layer(CompressionLayer::new().br(false).gzip(true))
        .with_state(state)
}

/// Returns the routes at the server's root: health checks, metrics and the links of error types.
pub fn at_root(state: AppState) -> Router {
    let named = Router::new().route("/problems/{name}", get(docs::named));
    calls::at_root().merge(named).method_not_allowed_fallback(wrong_method).with_state(state)
}

/// Handles an unknown path under `/api`.
pub(crate) async fn no_such_path(OriginalUri(uri): OriginalUri) -> ApiError {
    ApiError::NoSuchPath(uri.path().to_owned())
}

async fn wrong_method(OriginalUri(uri): OriginalUri, method: Method) -> ApiError {
    ApiError::WrongMethod { method: method.to_string(), path: uri.path().to_owned() }
}

/// Returns the full request path. A nested router sees only its end.
fn path_of(parts: &Parts) -> String {
    let uri_with_prefix = parts.extensions.get::<OriginalUri>().map_or(&parts.uri, |OriginalUri(uri)| uri);
    uri_with_prefix.path().to_owned()
}

/// A run's id from the path. A malformed id is reported as an unknown run.
pub struct RunId(pub String);

impl<S: Send + Sync> FromRequestParts<S> for RunId {
    type Rejection = ApiError;

    async fn from_request_parts(parts: &mut Parts, state: &S) -> Result<Self, ApiError> {
        let path = Path::<String>::from_request_parts(parts, state).await;
        let Path(id) = path.map_err(|_| ApiError::NoSuchPath(path_of(parts)))?;
        let is_valid = id.len() <= RUN_ID_MAX
            && id.chars().all(|character| character.is_ascii_alphanumeric() || character == '-');
        if is_valid { Ok(Self(id)) } else { Err(ApiError::NoSuchRun(id.chars().take(RUN_ID_MAX).collect())) }
    }
}
