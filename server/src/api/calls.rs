//! Lists all API calls; each is declared beside its handler.
//!
//! One declaration produces both the route and its documentation, so neither can be missing.

use axum::Router;
use axum::http::Method;
use axum::middleware::from_fn;
use axum::routing::MethodRouter;

use super::{
    catalog, docs, exercises, explanation, explore, export, feed, follow, health, journal, journal_schema,
    manual, matrix, metrics, openapi, postgres, query, room, runs, scripts, shops,
};
use crate::state::AppState;

/// All calls, in the order in which the documentation shows them.
pub(super) const ALL: &[&Call] = &[
    &catalog::CATALOG,
    &runs::CREATE,
    &matrix::MATRIX,
    &explore::EXPLORE,
    &runs::LIST,
    &runs::SHOW,
    &runs::CANCEL,
    &runs::FORGET,
    &runs::PIN,
    &runs::UNPIN,
    &manual::OFFER,
    &manual::MOVE,
    &journal::JOURNAL,
    &explanation::EXPLANATION,
    &export::EXPORT,
    &feed::FEED,
    &shops::CREATE,
    &shops::SHOW,
    &shops::CHANGE,
    &shops::ACT,
    &shops::RESULT,
    &shops::ORDER,
    &shops::TABLE,
    &shops::EVIDENCE,
    &shops::FEED,
    &shops::KEEP,
    &shops::STOP,
    &scripts::EXAMPLES,
    &scripts::DATABASES,
    &scripts::CHECK,
    &scripts::PROGRESS,
    &scripts::CANCEL,
    &scripts::PLAY,
    &exercises::LIST,
    &exercises::SHOW,
    &exercises::PLAY,
    &exercises::ATTEMPT,
    &follow::FOLLOW,
    &follow::LEAD,
    &room::ROOM,
    &room::FEED,
    &journal_schema::JOURNAL_SCHEMA,
    &openapi::OPENAPI,
    &docs::DOCS,
    &health::ALIVE,
    &health::READY,
    &metrics::METRICS,
    &shops::TRACE,
    &shops::HELD,
    &shops::BROKER,
    &shops::COMPARE,
    &shops::COMPARISON,
    &shops::CANCEL_COMPARISON,
    &shops::CHECK,
    &shops::EXCERPT,
    &shops::READ_ORDER,
    &shops::OPEN_SCENE,
    &shops::SCENE,
    &exercises::QUEUE,
    &postgres::STATE,
];

/// The calls that are also served at the root, where monitoring tools expect them.
const AT_ROOT: [(&str, &Call); 3] =
    [("/healthz", &health::ALIVE), ("/readyz", &health::READY), ("/metrics", &metrics::METRICS)];

/// The route and the documentation of one call.
pub struct Call {
    /// The operation's name in the documentation.
    pub id: &'static str,
    /// The HTTP method.
    pub method: Method,
    /// The full path, in the syntax that axum and OpenAPI share.
    pub path: &'static str,
    /// A summary in one line.
    pub summary: &'static str,
    /// The longer description.
    pub text: &'static str,
    /// The query parameters.
    pub query: &'static [Parameter],
    /// The request body, if it takes one.
    pub body: Option<Content>,
    /// The successful responses.
    pub answers: &'static [SuccessResponse],
    /// The names of the errors that are specific to this call. [`crate::http::problem::examples`] has an example of
    /// each.
    pub refusals: &'static [&'static str],
    /// The limits that a client can reach.
    pub limits: &'static [Limit],
    /// The handler, bound to the method.
    pub handler: fn() -> MethodRouter<AppState>,
}

/// A query parameter.
pub struct Parameter {
    /// The parameter's name.
    pub name: &'static str,
    /// Its description.
    pub text: &'static str,
    /// The values that it accepts.
    pub takes: ParameterType,
}

/// The values that a parameter accepts.
pub enum ParameterType {
    /// A whole number.
    Number {
        /// The minimum.
        min: u64,
        /// The maximum.
        max: u64,
        /// The value when the parameter is missing.
        default: u64,
    },
    /// One of these names. The first is the default.
    Name(&'static [&'static str]),
    /// Any text. This holds an example.
    Text(&'static str),
}

/// A successful response.
pub struct SuccessResponse {
    /// The HTTP status.
    pub status: u16,
    /// Its description.
    pub text: &'static str,
    /// The name and description of each of its headers.
    pub headers: &'static [(&'static str, &'static str)],
    /// Its body, if it has one.
    pub content: Option<Content>,
}

/// Describes the body of a request or a response.
pub struct Content {
    /// The media type, or a comma-separated list if the client can choose.
    pub media: &'static str,
    /// The name of its schema in the OpenAPI document.
    pub schema: Option<&'static str>,
    /// An example body, or `None` if it would be too long.
    pub example: Option<&'static str>,
}

/// A documented limit.
pub struct Limit {
    /// The limited quantity, with its unit.
    pub name: &'static str,
    /// The largest value that is allowed.
    pub max: u64,
    /// Describes what happens above the limit.
    pub text: &'static str,
}

impl Call {
    /// Whether the Origin header is checked, which it is for calls that change state or open a websocket.
    pub(crate) fn minds_origin(&self) -> bool {
        self.method != Method::GET || self.answers.iter().any(|answer| answer.status == 101)
    }
}

/// Returns the routes of the calls whose path starts with `prefix`, without that prefix.
pub(super) fn below(prefix: &str) -> Router<AppState> {
    let calls = ALL.iter().filter_map(|&call| Some((call, call.path.strip_prefix(prefix)?)));
    calls.fold(Router::new(), |router, (call, path)| {
        let handler = (call.handler)();
        let has_no_query = call.query.is_empty();
        let handler = if has_no_query { handler.route_layer(from_fn(query::takes_none)) } else { handler };
        router.route(path, handler)
    })
}

/// Returns the routes that are also served at the root: the health checks and the metrics.
pub(super) fn at_root() -> Router<AppState> {
    AT_ROOT.iter().fold(Router::new(), |router, (path, call)| router.route(path, (call.handler)()))
}
