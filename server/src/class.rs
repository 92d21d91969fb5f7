//! Classroom features: the teacher's page, talks, votes and screens that follow the teacher.
//!
//! - `owner` has the `Class`, which holds all of this state, moves the talk, and resets and stores the class.
//! - `login` admits other machines; `room` is the teacher's page with the join code and the guests.
//! - `welcome` is the guests' page. It shows or opens the `activity` that the teacher has set.
//! - `roster` keeps the guests and their work; `progress` assigns that work and shows it on the projector.
//! - `file` keeps a `snapshot` of the class across a restart.
//! - `buy` invites the audience to order from the teacher's shop; `shop` keeps that the one on the projector.
//! - [`talk`] is a list of links with notes, stepped through with two keys.
//! - `remote` links the desk to the projector; `scripts` run on both, and report a lost server on every page.
//! - `slides` are a talk's syntax, break and ending; `clock` keeps its time.
//! - `links` finds the spec behind a talk's stop or a vote's question.
//! - `vote` lets participants predict a run's outcome; `ballot` counts the votes.
//! - `judged` reads the journal that grades a vote or a challenge.
//! - `follow` sends following screens to the run or the dashboard that the teacher is on.
//! - [`plain`] puts these pages in the app's frame.

pub(crate) mod activity;
pub(crate) mod ballot;
mod buy;
mod clock;
pub(crate) mod file;
pub(crate) mod follow;
mod judged;
pub(crate) mod links;
pub(crate) mod login;
mod owner;
pub mod plain;
mod progress;
pub(crate) mod remote;
pub(crate) mod room;
pub(crate) mod roster;
pub(crate) mod scripts;
pub(crate) mod shop;
mod slides;
pub(crate) mod snapshot;
pub mod talk;
mod vote;
mod welcome;

use app::frame::Location;
use axum::Router;
use axum::extract::{Request, State};
use axum::http::{StatusCode, header};
use axum::middleware::{Next, from_fn};
use axum::response::{IntoResponse, Response};
use axum::routing::get;
use leptos::prelude::*;

use crate::http::headers::PageNonce;
use crate::state::AppState;
pub(crate) use owner::Class;
pub use owner::ClassOptions;
use plain::{Layout, LinkButton};
use room::not_shared;

/// The pages that need a shared server.
const CLASS_PAGES: [&str; 6] = ["/join", "/room", "/room/ask", "/talk", vote::VOTE, welcome::WELCOME];

/// The paths of the classroom's pages.
fn pages() -> impl Iterator<Item = &'static str> {
    let others = [progress::PROJECTOR, buy::INVITATION, "/follow", "/talk/notes", "/api/docs"];
    CLASS_PAGES.into_iter().chain(others).chain(slides::Slide::ALL.map(slides::Slide::path))
}

/// Returns the routes of the classroom's pages.
pub fn routes(state: AppState) -> Router {
    let pages = room::routes().merge(welcome::routes()).merge(vote::routes());
    let pages = pages.merge(talk::routes()).merge(follow::routes()).merge(buy::routes());
    let pages = pages.merge(progress::routes()).merge(slides::routes()).merge(remote::routes());
    let is_shared = state.share.is_some();
    // A shared server registers `/join` itself.
    let join_fallback =
        state.share.is_none().then(|| Router::new().route("/join", get(async || not_shared("/join"))));
    pages
        .merge(join_fallback.unwrap_or_default())
        .layer(from_fn(move |request, next| html_errors(is_shared, request, next)))
        .with_state(state)
}

/// Holds a response back until the class that it shows or confirms is stored.
pub(crate) async fn hold_response(State(state): State<AppState>, response: Response) -> Response {
    state.class.until_stored().await;
    response
}

/// Turns 403 and 404 responses of classroom pages into HTML for browsers. Other clients get problem+json.
async fn html_errors(is_shared: bool, request: Request, next: Next) -> Response {
    let accepts = request.headers().get(header::ACCEPT).and_then(|value| value.to_str().ok());
    let wants_html = accepts.is_some_and(|accepts| accepts.contains("text/html"));
    let nonce = request.extensions().get::<PageNonce>().cloned().filter(|_| wants_html);
    let is_class_page = CLASS_PAGES.contains(&request.uri().path());
    let response = next.run(request).await;
    let status = response.status();
    let Some(PageNonce(nonce)) = nonce else { return response };
    let layout = Layout { nonce, location: Location::Class, is_shared, scripts: None };
    let page = match status {
        StatusCode::FORBIDDEN => layout.page("Teacher only", view! { <TeacherOnly /> }),
        StatusCode::NOT_FOUND if is_class_page && is_shared => layout.page("No talk", view! { <NoTalk /> }),
        StatusCode::NOT_FOUND if is_class_page => layout.page("Classroom page", view! { <NotShared /> }),
        _ => return response,
    };
    (status, page).into_response()
}

#[component]
fn TeacherOnly() -> impl IntoView {
    view! {
        <p>
            "Only the teacher can open this page. If that is you, first open the teacher's link that the server \
             printed at startup."
        </p>
        <div class="actions"><LinkButton href="/" label="Home" /><LinkButton href=vote::VOTE label="Vote" /></div>
    }
}

#[component]
fn NoTalk() -> impl IntoView {
    view! {
        <p>
            "This server has no talk. To load one, a list of runs with your notes, use "
            <code>"interleave serve --share --playlist FILE"</code> "."
        </p>
        <div class="actions"><LinkButton href="/" label="Home" /></div>
    }
}

#[component]
fn NotShared() -> impl IntoView {
    view! {
        <p>"This page needs a shared server, and this server is not shared."</p>
        <p>
            "With " <code>"interleave serve --share"</code>
            ", others can join with a code, vote on the outcome of a run and follow your screen. "
            <code>"--playlist FILE"</code> " adds a talk: a list of runs with your notes."
        </p>
        <div class="actions"><LinkButton href="/" label="Home" /></div>
    }
}
