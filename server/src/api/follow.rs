//! The calls that read and set the page that following screens show.

use axum::Json;
use axum::extract::State;
use axum::http::{HeaderMap, Method};
use axum::routing::{get, put};
use model::journal::event::ENTRIES_MAX;
use model::journal::wire::{Followed, View, ViewState};
use text::clip;

use super::calls::{Call, Content, Parameter, ParameterType, SuccessResponse};
use super::query::Pairs;
use crate::class::follow::{COMPARE, RUNS, SHOP, followed_page, leads, shop_of};
use crate::class::links::DASHBOARD;
use crate::class::plain::is_local_link;
use crate::http::problem::ApiError;
use crate::state::AppState;

/// The maximum length of the leader's address, in bytes.
pub(crate) const PAGE_MAX: usize = 8_000;
/// The maximum number of highlighted evidence entries.
pub(crate) const LIT_MAX: usize = 100;
/// The maximum playback position, in microseconds: one day.
pub(crate) const SHOWN_US_MAX: u64 = 86_400_000_000;

/// `GET /follow`.
pub(crate) const FOLLOW: Call = Call {
    id: "getFollowed",
    method: Method::GET,
    path: "/api/v1/follow",
    summary: "Get the page that following screens show",
    text: "Returns the leader's current page, which `/follow` displays and tracks. On a shared server the \
           teacher leads; otherwise every client does.",
    query: &[],
    body: None,
    answers: &[SuccessResponse {
        status: 200,
        text: "The run and its page. Both are null before the first run, and after the run is deleted or \
               the system stops.",
        headers: &[],
        content: Some(FOLLOWED_BODY),
    }],
    refusals: &[],
    limits: &[],
    handler: || get(followed),
};

/// `PUT /follow`.
pub(crate) const LEAD: Call = Call {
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
            takes: ParameterType::Text("/runs/0198a7e2-0000-7000-8000-000000000000"),
        },
        Parameter {
            name: "shown",
            text: "The playback position: entries for one run, microseconds for a comparison. The default \
                   is the end.",
            takes: ParameterType::Text("12"),
        },
        Parameter { name: "picked", text: "The selected entry.", takes: ParameterType::Text("7") },
        Parameter {
            name: "lit",
            text: "The highlighted evidence entries, in order.",
            takes: ParameterType::Text("3,5"),
        },
        Parameter {
            name: "picture",
            text: "The view: `code`, or the timeline for any other name.",
            takes: ParameterType::Name(&View::NAMES),
        },
    ],
    body: None,
    answers: &[SuccessResponse {
        status: 200,
        text: "The page that following screens now show.",
        headers: &[],
        content: Some(FOLLOWED_BODY),
    }],
    refusals: &["bad-query"],
    limits: &[],
    handler: || put(set_page),
};

const FOLLOWED_BODY: Content = Content {
    media: "application/json",
    schema: Some("Followed"),
    example: Some(
        r#"{ "run": null, "page": null, "look": { "shown": null, "picked": null, "lit": [], "picture": "lanes" } }"#,
    ),
};

async fn followed(State(state): State<AppState>) -> Result<Json<Followed>, ApiError> {
    followed_page(&state).await.map(Json)
}

async fn set_page(
    State(state): State<AppState>,
    headers: HeaderMap,
    mut pairs: Pairs,
) -> Result<Json<Followed>, ApiError> {
    let page = pairs.text("page").unwrap_or_default();
    let is_followable =
        [RUNS, COMPARE].iter().any(|known| page.starts_with(known)) || shop_of(&page).is_some();
    if !is_followable || !is_normalized(&page) || page.len() > PAGE_MAX {
        pairs.fault(
            "page",
            format!(
                "page is {:?}; it must begin with {RUNS}, {COMPARE} or {DASHBOARD}?{SHOP}, be written as a browser's \
                 address bar has it, without #, and have at most {PAGE_MAX} bytes.",
                clip(&page)
            ),
        );
    }
    let look = ViewState {
        shown: pairs.number_if_there("shown", 0..=SHOWN_US_MAX),
        picked: pairs.number_if_there("picked", 1..=ENTRIES_MAX),
        lit: pairs.numbers("lit", LIT_MAX),
        picture: View::named(pairs.name("picture", &View::NAMES)),
    };
    pairs.end()?;
    if !leads(&state, &headers) {
        return Ok(Json(Followed::default()));
    }
    state.class.lead.set(page, look);
    followed_page(&state).await.map(Json)
}

/// Whether a browser keeps this address unchanged (<https://url.spec.whatwg.org/#query-percent-encode-set>), which a
/// following screen needs to recognise its page. A fragment would swallow the appended query.
fn is_normalized(page: &str) -> bool {
    is_local_link(page) && page.bytes().all(|byte| byte.is_ascii_graphic() && !b"\"#<>'`{}".contains(&byte))
}
