//! Combines all routes and middleware into one router.

use std::any::Any;

use axum::Router;
use axum::body::Body;
use axum::http::{Request, Response};
use axum::middleware::{from_fn, from_fn_with_state};
use axum::response::IntoResponse;
use axum::routing::any;
use tower::ServiceBuilder;
use tower_http::catch_panic::CatchPanicLayer;
use tower_http::trace::TraceLayer;

use crate::problem::ApiError;
use crate::state::AppState;
use crate::{api, body_drain, class, guard, headers, metrics, pages, share};

/// The whole server as a router. The outermost layer comes first: even the answer to a panic carries the
/// headers, and nothing runs for a stranger's request.
pub fn router(state: AppState) -> Router {
    let layers = ServiceBuilder::new()
        .layer(from_fn(headers::protect))
        .layer(TraceLayer::new_for_http().make_span_with(span))
        .layer(from_fn_with_state(state.clone(), metrics::count))
        .layer(from_fn(body_drain::drain))
        .layer(CatchPanicLayer::custom(panicked))
        .layer(from_fn_with_state(state.clone(), guard::check))
        .layer(from_fn_with_state(state.clone(), share::check));
    pages::router(&state)
        .merge(share::routes(state.share.as_ref()))
        .merge(class::routes(state.clone()))
        .merge(api::at_root(state.clone()))
        // A nest does not cover its own root with a slash, which would get a page.
        .route("/api/", any(api::no_such_path))
        .nest(api::API, api::router(state))
        .layer(layers)
}

fn span(request: &Request<Body>) -> tracing::Span {
    tracing::debug_span!("request", method = %request.method(), path = share::logged(request.uri()))
}

fn panicked(panic: Box<dyn Any + Send>) -> Response<Body> {
    let said = panic.downcast_ref::<String>().map(String::as_str);
    let said = said.or_else(|| panic.downcast_ref::<&str>().copied()).unwrap_or("nothing");
    ApiError::Broken(format!("a handler panicked: {said}")).into_response()
}
