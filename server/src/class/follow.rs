//! Makes every screen at `/follow` show what the leader sees: a run, a comparison, a dashboard, a vote or the
//! progress on a task.
//!
//! On a shared server the teacher leads; otherwise every client does.

use axum::Router;
use axum::extract::State;
use axum::http::HeaderMap;
use axum::http::header::REFERER;
use axum::response::{IntoResponse, Redirect, Response};
use axum::routing::get;
use leptos::prelude::*;
use model::journal::wire::{Followed, RunSummary, ViewState};
use parking_lot::Mutex;

use super::links::DASHBOARD;
use super::vote::VOTE;
use crate::class::plain::Layout;
use crate::http::problem::ApiError;
use crate::http::share::Role;
use crate::state::AppState;

/// The query parameter that marks a following screen.
pub(crate) const FOLLOWS: &str = "follow=1";
/// The path prefix of a run's page.
pub(crate) const RUNS: &str = "/runs/";
/// The start of a comparison's address.
pub(crate) const COMPARE: &str = "/compare?";
/// The key in a dashboard's address that names its shop.
pub(crate) const SHOP: &str = "system=";
/// The title of a screen that has nothing to show.
const WAITING: &str = "Waiting for a run";
/// The polling interval of a waiting screen, in seconds.
const POLL_INTERVAL_S: u32 = 2;

/// The leader's current page and view state.
#[derive(Debug, Default)]
pub(crate) struct Lead {
    current: Mutex<(Option<String>, ViewState)>,
}

impl Lead {
    pub(super) fn get(&self) -> (Option<String>, ViewState) {
        self.current.lock().clone()
    }

    /// Sets the page and its view state.
    pub(crate) fn set(&self, page: String, look: ViewState) {
        *self.current.lock() = (Some(page), look);
    }

    /// Clears the page.
    pub(super) fn clear(&self) {
        *self.current.lock() = Default::default();
    }

    /// Sends following screens to the vote.
    pub(super) fn to_vote(&self) {
        self.set(VOTE.to_owned(), ViewState::default());
    }

    /// Whether following screens are on this page.
    pub(super) fn is_at(&self, page: &str) -> bool {
        self.get().0.as_deref() == Some(page)
    }
}

/// Sends following screens to a run that the leader started, and matches it to a question.
pub(crate) fn lead(state: &AppState, headers: &HeaderMap, RunSummary { id, spec, .. }: &RunSummary) {
    if leads(state, headers) {
        // A comparison page reports its own address.
        let from = headers.get(REFERER).and_then(|from| from.to_str().ok()).unwrap_or_default();
        if !from.contains(COMPARE) {
            state.class.lead.set(
                format!("{RUNS}{id}"),
                ViewState { picture: super::vote::picture_of(from), ..ViewState::default() },
            );
        }
        state.class.ballot.started(spec, id);
        state.class.roster.announce();
    }
}

/// If the caller is the leader, sends following screens to the dashboard of the shop that it started or changed.
pub(crate) fn lead_to_shop(state: &AppState, headers: &HeaderMap, shop: &str) {
    let is_followed = state.class.lead.get().0.as_deref().and_then(shop_of) == Some(shop);
    if leads(state, headers) && !is_followed && !state.shops.is_preview(shop) {
        state.class.lead.set(format!("{DASHBOARD}?{SHOP}{shop}"), ViewState::default());
    }
}

/// The id of the shop in a dashboard's address.
pub(crate) fn shop_of(page: &str) -> Option<&str> {
    let query = page.strip_prefix(DASHBOARD)?.strip_prefix('?')?;
    query.split('&').find_map(|pair| pair.strip_prefix(SHOP))
}

/// Whether the caller is the leader.
pub(crate) fn leads(state: &AppState, headers: &HeaderMap) -> bool {
    state.share.as_ref().is_none_or(|share| share.guest(headers) == Role::Teacher)
}

/// Returns the route of `/follow`.
pub(super) fn routes() -> Router<AppState> {
    Router::new().route("/follow", get(redirect_to_leader))
}

/// Returns the page that following screens show. It is empty if the run or the shop is gone.
pub(crate) async fn followed_page(state: &AppState) -> Result<Followed, ApiError> {
    let (Some(page), look) = state.class.lead.get() else { return Ok(Followed::default()) };
    let run = page.strip_prefix(RUNS).map(str::to_owned);
    if let Some(run) = &run
        && state.lab.run(run).await?.is_none()
    {
        return Ok(Followed::default());
    }
    if shop_of(&page).is_some_and(|shop| state.shops.get(shop).is_none()) {
        return Ok(Followed::default());
    }
    let separator = if page.contains('?') { '&' } else { '?' };
    Ok(Followed { run, page: Some(format!("{page}{separator}{FOLLOWS}")), look })
}

async fn redirect_to_leader(State(state): State<AppState>, layout: Layout) -> Result<Response, ApiError> {
    if let Some(page) = followed_page(&state).await?.page {
        return Ok(Redirect::to(&page).into_response());
    }
    let waiting = match state.class.current_stop() {
        Some(stop) => {
            let body = view! { <p>"Watch the teacher's screen. The next run or dashboard will appear here automatically."</p> };
            // The title of a vote's stop may give the answer away.
            layout.polled(if stop.ask { WAITING } else { &stop.title }, POLL_INTERVAL_S, body)
        }
        None => {
            let body = view! { <p>"Nothing is running yet. The next run or dashboard will appear here automatically."</p> };
            layout.polled(WAITING, POLL_INTERVAL_S, body)
        }
    };
    Ok(waiting.into_response())
}
