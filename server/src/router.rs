//! Combines all routes and middleware into one router.

use std::any::Any;

use axum::extract::{Request, State};
use axum::middleware::{Next, from_fn, from_fn_with_state, map_request_with_state, map_response_with_state};
use axum::response::{IntoResponse, Response};
use axum::routing::any;
use axum::{Extension, Router};
use tower::ServiceBuilder;
use tower_http::catch_panic::CatchPanicLayer;
use tower_http::trace::TraceLayer;

use crate::api;
use crate::api::metrics;
use crate::class;
use crate::class::login;
use crate::http::body_drain;
use crate::http::guard;
use crate::http::guest_quota::{self, GuestQuota};
use crate::http::headers;
use crate::http::problem::ApiError;
use crate::pages;
use crate::state::AppState;

/// Returns the router of the whole server. Layers are listed from the outermost: even the response to a panic gets the
/// security headers, and no handler runs for an unauthorised request.
pub(crate) fn router(state: AppState) -> Router {
    let layers = ServiceBuilder::new()
        .layer(from_fn(headers::protect))
        .layer(TraceLayer::new_for_http().make_span_with(span))
        .layer(from_fn_with_state(state.clone(), metrics::count))
        .layer(from_fn(body_drain::drain))
        .layer(CatchPanicLayer::custom(panicked))
        .layer(from_fn_with_state(state.clone(), check_host))
        .layer(from_fn_with_state(state.clone(), login::check))
        .layer(from_fn_with_state(GuestQuota::new(state.share.clone()), guest_quota::enforce))
        .layer(map_response_with_state(state.clone(), class::hold_response));
    pages::router(&state)
        .layer(map_request_with_state(state.clone(), class::scripts::attach))
        .merge(login::routes(state.share.as_ref()).layer(Extension(state.class.roster.clone())))
        .merge(class::routes(state.clone()))
        .merge(api::at_root(state.clone()))
        // `nest` does not match its own root with a trailing slash, which would get an HTML page.
        .route("/api/", any(api::no_such_path))
        .nest(api::API, api::router(state))
        .layer(layers)
}

/// Checks Host and Origin, and marks cookies as `Secure` if the request came through TLS.
pub(crate) async fn check_host(State(state): State<AppState>, request: Request, next: Next) -> Response {
    guard::enforce(&state.hosts, request, next).await
}

fn span(request: &Request) -> tracing::Span {
    tracing::debug_span!("request", method = %request.method(), path = login::logged(request.uri()))
}

fn panicked(panic: Box<dyn Any + Send>) -> Response {
    let message = panic.downcast_ref::<String>().map(String::as_str);
    let message = message.or_else(|| panic.downcast_ref::<&str>().copied()).unwrap_or("nothing");
    ApiError::Broken(format!("a handler panicked: {message}")).into_response()
}
