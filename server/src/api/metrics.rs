//! `GET /api/v1/metrics`: reports the server's counters in Prometheus' text format.
//!
//! The format is simple. The `metrics` crates would bring a global recorder, which two
//! servers in one process (as in tests) would share.

mod shops;

use std::collections::BTreeMap;
use std::fmt::Write;
use std::sync::atomic::{AtomicU64, Ordering};

use axum::extract::{MatchedPath, Request, State};
use axum::http::{HeaderMap, Method, StatusCode, header};
use axum::middleware::Next;
use axum::response::{IntoResponse, Response};
use axum::routing::get;
use model::journal::wire::RunState;
use parking_lot::Mutex;

use crate::api::calls::{Call, Content, Limit, SuccessResponse};
use crate::http::problem::ApiError;
use crate::http::share::Role;
use crate::state::AppState;
use crate::support::limits::{FEEDS_MAX, TEACHERS_FEEDS_MAX};

/// The media type of Prometheus' text format.
const EXPOSITION: &str = "text/plain; version=0.0.4; charset=utf-8";
/// The maximum number of runs that one scrape counts, newest first. A scrape must not read years of journals.
const RUNS_COUNTED_MAX: usize = 2_000;
/// The number of runs that are read at once.
const PAGE: usize = 200;
/// The route label of requests that match no route: static files and unknown paths.
const NO_ROUTE: &str = "other";

/// `GET /api/v1/metrics`.
pub(crate) const METRICS: Call = Call {
    id: "getMetrics",
    method: Method::GET,
    path: "/api/v1/metrics",
    summary: "Get Prometheus metrics",
    text: "On a shared server, only the teacher has access. Also at /metrics.",
    query: &[],
    body: None,
    answers: &[SuccessResponse {
        status: 200,
        text: "The metrics.",
        headers: &[],
        content: Some(Content {
            media: EXPOSITION,
            schema: None,
            example: Some("interleave_runs{state=\"finished\"} 3\n"),
        }),
    }],
    refusals: &["not-told-here"],
    limits: &[Limit {
        name: "runs counted",
        max: RUNS_COUNTED_MAX as u64,
        text: "Older runs are not included in the counts by state.",
    }],
    handler: || get(scrape),
};

/// The server's counters.
#[derive(Debug, Default)]
pub struct Metrics {
    /// Request counts by method, route template and status. There are few keys, because clients cannot invent any.
    requests: Mutex<BTreeMap<(&'static str, String, u16), u64>>,
    feed_frames: AtomicU64,
    feed_bytes: AtomicU64,
}

impl Metrics {
    /// Counts a frame that was sent to a feed.
    pub(crate) fn frame_sent(&self, bytes: usize) {
        self.feed_frames.fetch_add(1, Ordering::Relaxed);
        self.feed_bytes.fetch_add(bytes as u64, Ordering::Relaxed);
    }

    fn request_answered(&self, method: &'static str, template: String, status: StatusCode) {
        // Each update is complete in itself, so a poisoned lock is safe to use.
        let mut requests = self.requests.lock();
        *requests.entry((method, template, status.as_u16())).or_default() += 1;
    }

    fn write_requests(&self, text: &mut Families) {
        text.family("interleave_requests_total", "counter", "Requests, by route template and status.");
        let requests = self.requests.lock();
        for ((method, route, status), count) in requests.iter() {
            let labels = format!("{{method=\"{method}\",route=\"{route}\",status=\"{status}\"}}");
            text.line("interleave_requests_total", &labels, *count);
        }
    }
}

/// Middleware that counts each request by its route and status.
pub(crate) async fn count(State(state): State<AppState>, request: Request, next: Next) -> Response {
    let method = method_label(request.method());
    let route = request.extensions().get::<MatchedPath>().map(|path| path.as_str().to_owned());
    // A wildcard route means that the fallback of the nested `/api` router responded.
    let route = route.filter(|route| !route.contains('*')).unwrap_or_else(|| NO_ROUTE.into());
    let response = next.run(request).await;
    state.metrics.request_answered(method, route, response.status());
    response
}

/// The method's label. Clients can invent methods, so non-standard ones share one label.
fn method_label(method: &Method) -> &'static str {
    let known = ["GET", "HEAD", "POST", "PUT", "PATCH", "DELETE", "OPTIONS"];
    known.into_iter().find(|name| *name == method.as_str()).unwrap_or(NO_ROUTE)
}

/// Returns the metrics; on a shared server, only to the teacher.
async fn scrape(State(state): State<AppState>, headers: HeaderMap) -> Result<Response, ApiError> {
    if state.share.as_ref().is_some_and(|share| share.guest(&headers) != Role::Teacher) {
        return Err(ApiError::NotToldHere);
    }
    let mut text = Families(String::new());
    write_runs(&state, &mut text).await?;
    shops::write(&state.shops, &mut text);
    let clients = (FEEDS_MAX + TEACHERS_FEEDS_MAX)
        .saturating_sub(state.feeds.available_permits() + state.teachers_feeds.available_permits());
    text.unlabelled("interleave_feed_clients", "gauge", "Live feeds that are open.", clients as u64);
    let (frames, bytes) = (&state.metrics.feed_frames, &state.metrics.feed_bytes);
    let (frames, bytes) = (frames.load(Ordering::Relaxed), bytes.load(Ordering::Relaxed));
    text.unlabelled("interleave_feed_frames_sent_total", "counter", "Frames sent to live feeds.", frames);
    text.unlabelled(
        "interleave_feed_sent_bytes_total",
        "counter",
        "Bytes sent to live feeds, uncompressed.",
        bytes,
    );
    state.metrics.write_requests(&mut text);
    Ok(([(header::CONTENT_TYPE, EXPOSITION)], text.0).into_response())
}

async fn write_runs(state: &AppState, text: &mut Families) -> Result<(), ApiError> {
    let mut by_state = [RunState::Queued, RunState::Running, RunState::Finished, RunState::Interrupted]
        .map(|state| (state, 0_u64));
    let (mut entries, mut counted, mut before) = (0, 0, None::<String>);
    while counted < RUNS_COUNTED_MAX {
        let page = state.lab.runs(before.as_deref(), PAGE).await?;
        for run in &page {
            entries += run.entries;
            by_state.iter_mut().filter(|(state, _)| *state == run.state).for_each(|(_, count)| *count += 1);
        }
        let Some(last) = page.last() else { break };
        counted += page.len();
        before = Some(last.id.clone());
    }
    let help = format!("Runs in the journal, by state; the newest {RUNS_COUNTED_MAX} are counted.");
    text.family("interleave_runs", "gauge", &help);
    for (state, count) in by_state {
        let labels = format!("{{state=\"{}\"}}", format!("{state:?}").to_lowercase());
        text.line("interleave_runs", &labels, count);
    }
    text.unlabelled("interleave_entries_kept", "gauge", "Entries in the journals of those runs.", entries);
    Ok(())
}

/// The response text, written one metric family at a time.
struct Families(String);

impl Families {
    fn family(&mut self, name: &str, kind: &str, help: &str) {
        let _ = writeln!(self.0, "# HELP {name} {help}\n# TYPE {name} {kind}");
    }

    fn line(&mut self, name: &str, labels: &str, value: u64) {
        let _ = writeln!(self.0, "{name}{labels} {value}");
    }

    fn unlabelled(&mut self, name: &str, kind: &str, help: &str, value: u64) {
        self.family(name, kind, help);
        self.line(name, "", value);
    }
}
