//! Makes every screen at `/follow` show what the leader sees: a run, a comparison, a dashboard or a vote.
//!
//! On a shared server the teacher leads; otherwise every client does.

use std::sync::{Mutex, PoisonError};

use axum::extract::State;
use axum::http::header::REFERER;
use axum::http::{HeaderMap, Method};
use axum::response::{IntoResponse, Redirect, Response};
use axum::routing::{get, put};
use axum::{Extension, Json, Router};
use lab::event::ENTRIES_MAX;
use lab::wire::{Followed, Look, RunSummary, View};

use super::links::DASHBOARD;
use super::vote::VOTE;
use crate::api::query::{Pairs, clip};
use crate::calls::{Answer, Call, Content, Parameter, Takes};
use crate::headers::PageNonce;
use crate::plain::{is_ours, page};
use crate::problem::ApiError;
use crate::share::Guest;
use crate::state::AppState;

/// The query parameter that marks a following screen.
pub const FOLLOWS: &str = "follow=1";
/// Where a run is shown.
const RUNS: &str = "/runs/";
/// Where several are shown side by side.
const COMPARE: &str = "/compare?";
/// The key in a dashboard's address that names its system.
const SYSTEM: &str = "system=";
/// The maximum length of the leader's address, in bytes.
pub(crate) const PAGE_MAX: usize = 8_000;
/// The maximum number of highlighted evidence entries.
pub(crate) const LIT_MAX: usize = 100;
/// The maximum playback position, in microseconds: one day.
pub(crate) const SHOWN_US_MAX: u64 = 86_400_000_000;
/// The polling interval of a waiting screen, in seconds.
const LOOK_AGAIN_S: u32 = 2;

/// `GET /follow`.
pub const FOLLOW: Call = Call {
    id: "getFollowed",
    method: Method::GET,
    path: "/api/v1/follow",
    summary: "Get the page that following screens show",
    text: "Returns the leader's current page, which `/follow` displays and tracks. On a shared server the \
           teacher leads; otherwise every client does.",
    query: &[],
    body: None,
    answers: &[Answer {
        status: 200,
        text: "The run and its page. Both are null before the first run, and after the run is deleted or \
               the system stops.",
        headers: &[],
        content: Some(LED),
    }],
    refusals: &[],
    limits: &[],
    handler: || get(followed),
};

/// `PUT /follow`.
pub const LEAD: Call = Call {
    id: "lead",
    method: Method::PUT,
    path: "/api/v1/follow",
    summary: "Set the page that following screens show",
    text: "Pages call this to report what they show. If the caller is not the leader, nothing changes and \
           the response has no page.",
    query: &[
        Parameter {
            name: "page",
            text: "Required. The address of a run's page, a comparison, or /dashboard?system=ID.",
            takes: Takes::Text("/runs/0198a7e2-0000-7000-8000-000000000000"),
        },
        Parameter {
            name: "shown",
            text: "The playback position: entries for one run, microseconds for a comparison. The default \
                   is the end.",
            takes: Takes::Text("12"),
        },
        Parameter { name: "picked", text: "The selected entry.", takes: Takes::Text("7") },
        Parameter {
            name: "lit",
            text: "The highlighted evidence entries, in order.",
            takes: Takes::Text("3,5"),
        },
        Parameter { name: "picture", text: "The diagram type.", takes: Takes::Name(&View::NAMES) },
    ],
    body: None,
    answers: &[Answer {
        status: 200,
        text: "The page that following screens now show.",
        headers: &[],
        content: Some(LED),
    }],
    refusals: &["bad-query"],
    limits: &[],
    handler: || put(show),
};

const LED: Content = Content {
    media: "application/json",
    schema: Some("Followed"),
    example: Some(
        r#"{ "run": null, "page": null, "look": { "shown": null, "picked": null, "lit": [], "picture": "lanes" } }"#,
    ),
};

/// The leader's current page and view state.
#[derive(Debug, Default)]
pub struct Lead {
    led: Mutex<(Option<String>, Look)>,
}

impl Lead {
    fn get(&self) -> (Option<String>, Look) {
        self.led.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }

    /// Sets the page and its view state.
    pub(super) fn set(&self, page: String, look: Look) {
        *self.led.lock().unwrap_or_else(PoisonError::into_inner) = (Some(page), look);
    }

    /// Clears the page.
    pub(super) fn clear(&self) {
        *self.led.lock().unwrap_or_else(PoisonError::into_inner) = Default::default();
    }

    /// Sends following screens to the vote.
    pub(super) fn to_vote(&self) {
        self.set(VOTE.to_owned(), Look::default());
    }

    /// Whether following screens are on the vote.
    pub(super) fn is_at_vote(&self) -> bool {
        self.get().0.as_deref() == Some(VOTE)
    }
}

/// Sends following screens to a run that the leader started, and matches it to a question.
pub fn lead(state: &AppState, headers: &HeaderMap, RunSummary { id, spec, .. }: &RunSummary) {
    if leads(state, headers) {
        // A comparison page reports its own address.
        let from = headers.get(REFERER).and_then(|from| from.to_str().ok()).unwrap_or_default();
        if !from.contains(COMPARE) {
            state.lead.set(
                format!("{RUNS}{id}"),
                Look { picture: super::vote::picture_of(from), ..Look::default() },
            );
        }
        state.ballot.started(spec, id);
    }
}

/// Leads to the dashboard of a system that was started, switched or triggered, if the caller leads.
pub fn lead_to_system(state: &AppState, headers: &HeaderMap, system: &str) {
    if leads(state, headers) && state.lead.get().0.as_deref().and_then(system_of) != Some(system) {
        state.lead.set(format!("{DASHBOARD}?{SYSTEM}{system}"), Look::default());
    }
}

/// The id of the system in a dashboard's address.
fn system_of(page: &str) -> Option<&str> {
    let query = page.strip_prefix(DASHBOARD)?.strip_prefix('?')?;
    query.split('&').find_map(|pair| pair.strip_prefix(SYSTEM))
}

/// Whether the caller is the leader.
pub(crate) fn leads(state: &AppState, headers: &HeaderMap) -> bool {
    state.share.as_ref().is_none_or(|share| share.guest(headers) == Guest::Teacher)
}

/// The page for screens that follow.
pub(super) fn routes() -> Router<AppState> {
    Router::new().route("/follow", get(go_along))
}

async fn followed(State(state): State<AppState>) -> Result<Json<Followed>, ApiError> {
    led(&state).await.map(Json)
}

async fn show(
    State(state): State<AppState>,
    headers: HeaderMap,
    mut pairs: Pairs,
) -> Result<Json<Followed>, ApiError> {
    let page = pairs.text("page").unwrap_or_default();
    let is_shown = [RUNS, COMPARE].iter().any(|known| page.starts_with(known)) || system_of(&page).is_some();
    if !is_shown || !is_as_browsers_write(&page) || page.len() > PAGE_MAX {
        pairs.fault(
            "page",
            format!(
                "page is {:?}; it must begin with {RUNS}, {COMPARE} or {DASHBOARD}?{SYSTEM}, be written as a browser's \
                 address bar has it, without #, and have at most {PAGE_MAX} bytes.",
                clip(&page)
            ),
        );
    }
    let look = Look {
        shown: pairs.number_if_there("shown", 0..=SHOWN_US_MAX),
        picked: pairs.number_if_there("picked", 1..=ENTRIES_MAX),
        lit: pairs.numbers("lit", LIT_MAX),
        picture: View::named(pairs.name("picture", &View::NAMES)),
    };
    pairs.end()?;
    if !leads(&state, &headers) {
        return Ok(Json(Followed::default()));
    }
    state.lead.set(page, look);
    led(&state).await.map(Json)
}

/// Whether a browser keeps this address unchanged (<https://url.spec.whatwg.org/#query-percent-encode-set>), which a
/// following screen needs to recognise its page. A fragment would swallow the appended query.
fn is_as_browsers_write(page: &str) -> bool {
    is_ours(page) && page.bytes().all(|byte| byte.is_ascii_graphic() && !b"\"#<>'`{}".contains(&byte))
}

/// What to show; nothing when the run or the system is gone.
async fn led(state: &AppState) -> Result<Followed, ApiError> {
    let (Some(page), look) = state.lead.get() else { return Ok(Followed::default()) };
    let run = page.strip_prefix(RUNS).map(str::to_owned);
    if let Some(run) = &run
        && state.lab.run(run).await?.is_none()
    {
        return Ok(Followed::default());
    }
    if system_of(&page).is_some_and(|system| state.systems.get(system).is_none()) {
        return Ok(Followed::default());
    }
    let joint = if page.contains('?') { '&' } else { '?' };
    Ok(Followed { run, page: Some(format!("{page}{joint}{FOLLOWS}")), look })
}

async fn go_along(
    State(state): State<AppState>,
    Extension(PageNonce(nonce)): Extension<PageNonce>,
) -> Result<Response, ApiError> {
    if let Some(page) = led(&state).await?.page {
        return Ok(Redirect::to(&page).into_response());
    }
    let body = "<p>Nothing is running yet. The next run or dashboard will appear here automatically.</p>";
    Ok(page(&nonce, "Waiting for a run", Some(LOOK_AGAIN_S), body).into_response())
}
