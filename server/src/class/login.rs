//! Handles the join code and the teacher's link of a shared server.

use std::sync::Arc;

use app::frame::Location;
use axum::extract::rejection::FormRejection;
use axum::extract::{Form, Query, Request, State};
use axum::http::{HeaderMap, StatusCode, Uri, header};
use axum::middleware::Next;
use axum::response::{Html, IntoResponse, Redirect, Response};
use axum::routing::get;
use axum::{Extension, Router};
use leptos::nonce::Nonce;
use leptos::prelude::*;
use model::spec::query;
use serde::Deserialize;

use crate::class::plain::{Alert, Layout, is_local_link};
use crate::class::room::ROOM;
use crate::class::roster::{self, Roster};
use crate::class::welcome::{NICKNAME_SCRIPT, NicknameField, WELCOME, WhatTheTeacherSees};
use crate::http::cookies;
use crate::http::headers::PageNonce;
use crate::http::problem::ApiError;
use crate::http::share::{JOIN, Role, Share, TEACHER};
use crate::state::AppState;

/// Paths that need no join code: the join page, its assets and the health checks.
pub(crate) const OPEN: [&str; 7] = [
    "/join",
    "/favicon.svg",
    "/fonts/atkinson-hyperlegible-next.woff2",
    "/healthz",
    "/readyz",
    "/api/v1/healthz",
    "/api/v1/readyz",
];
/// The maximum number of characters of a code from the address that are copied into the form.
const CODE_SHOWN_MAX: usize = 20;
/// The path prefix of the teacher's link.
const TEACH: &str = "/teach/";
/// With this query, the teacher's link opens the home page in place of the desk.
pub(crate) const HOME_QUERY: &str = "home";
/// A screen that joins in order to open this page mirrors the teacher, and is no guest.
const MIRROR: &str = "/follow";

/// The join form's fields: the code, an optional nickname, and the page to open afterwards.
#[derive(Debug, Default, Deserialize)]
#[serde(default)]
struct JoinForm {
    code: String,
    nickname: String,
    to: String,
}

/// The login routes; empty unless the server is shared.
pub(crate) fn routes(share: Option<&Arc<Share>>) -> Router {
    let Some(share) = share else { return Router::new() };
    Router::new()
        .route("/join", get(show_join_page).post(join))
        .route("/teach/{key}", get(open_teachers_link))
        .with_state(Arc::clone(share))
}

/// Admits requests with a key. Without one, browsers are redirected to the join page and other clients get 401.
pub(crate) async fn check(State(state): State<AppState>, request: Request, next: Next) -> Response {
    let Some(share) = &state.share else { return next.run(request).await };
    let path = request.uri().path();
    let is_open = OPEN.contains(&path)
        || path.strip_prefix(TEACH).is_some_and(|key| !key.is_empty() && !key.contains('/'));
    if is_open || share.guest(request.headers()) != Role::Stranger {
        return next.run(request).await;
    }
    let accepts = request.headers().get(header::ACCEPT).and_then(|value| value.to_str().ok());
    if accepts.is_some_and(|accepts| accepts.contains("text/html")) {
        // Return to the requested page after joining.
        let wanted = request.uri().path_and_query().map_or("/", |wanted| wanted.as_str());
        let to = query::encode(&[("to".to_owned(), wanted.to_owned())]);
        return Redirect::to(&format!("/join{to}")).into_response();
    }
    ApiError::NotJoined.into_response()
}

/// Shows the join page, with the code filled in if it came from the QR code.
async fn show_join_page(Extension(PageNonce(nonce)): Extension<PageNonce>, uri: Uri) -> Html<String> {
    join_page(nonce, None, Query::try_from_uri(&uri).map(|Query(form)| form).unwrap_or_default())
}

async fn join(
    State(share): State<Arc<Share>>,
    Extension(PageNonce(nonce)): Extension<PageNonce>,
    room: Option<Extension<Arc<Roster>>>,
    request: HeaderMap,
    typed: Result<Form<JoinForm>, FormRejection>,
) -> Response {
    let typed = typed.map(|Form(typed)| typed).unwrap_or_default();
    if !share.is_code(&typed.code) {
        let sentence = "Wrong join code. The code is on the teacher's screen.".to_owned();
        let form = JoinForm { code: String::new(), ..typed };
        return (StatusCode::FORBIDDEN, join_page(nonce, Some(sentence), form)).into_response();
    }
    let nickname = match roster::nickname(&typed.nickname) {
        Ok(nickname) => nickname,
        Err(sentence) => {
            return (StatusCode::UNPROCESSABLE_ENTITY, join_page(nonce, Some(sentence), typed))
                .into_response();
        }
    };
    let mut headers = HeaderMap::new();
    cookies::set(&mut headers, JOIN, share.code(), "/");
    if typed.to == MIRROR || share.guest(&request) == Role::Teacher {
        roster::forget(&mut headers);
    } else if let Some(Extension(room)) = room {
        room.join(roster::identify(&request, &mut headers), nickname);
    }
    // Without a destination, open the guests' page.
    let is_wanted = typed.to != "/" && is_local_link(&typed.to);
    (headers, Redirect::to(if is_wanted { &typed.to } else { WELCOME })).into_response()
}

async fn open_teachers_link(
    State(share): State<Arc<Share>>,
    Extension(PageNonce(nonce)): Extension<PageNonce>,
    uri: Uri,
) -> Response {
    if let Some(key) = uri.path().strip_prefix(TEACH).filter(|key| share.is_teacher(key)) {
        let mut headers = HeaderMap::new();
        cookies::set(&mut headers, TEACHER, key, "/");
        roster::forget(&mut headers);
        let page = if uri.query() == Some(HOME_QUERY) { "/" } else { ROOM };
        return (headers, Redirect::to(page)).into_response();
    }
    let sentence = "This teacher's link is not valid. The server prints the right one when it starts.";
    (StatusCode::FORBIDDEN, join_page(nonce, Some(sentence.to_owned()), JoinForm::default())).into_response()
}

/// The path to log, without the teacher's key or the query, which may hold the join code.
pub(crate) fn logged(uri: &Uri) -> &str {
    if uri.path().starts_with(TEACH) { TEACH } else { uri.path() }
}

/// Renders the join page.
fn join_page(
    nonce: Nonce,
    problem: Option<String>,
    JoinForm { code, nickname, to }: JoinForm,
) -> Html<String> {
    let layout = Layout { nonce, location: Location::Join, is_shared: true, scripts: None };
    let code: String = code.chars().take(CODE_SHOWN_MAX).collect();
    let body = view! {
        <p>"Enter the join code from the teacher's screen. If you started this server, open the link that it printed."</p>
        {problem.map(|text| view! { <Alert text /> })}
        <form method="post" action="/join" class="stacked">
            <label for="code">"Join code"</label>
            <input
                id="code"
                name="code"
                autocomplete="off"
                autocapitalize="characters"
                spellcheck="false"
                maxlength=CODE_SHOWN_MAX.to_string()
                value=code
                required
            />
            <NicknameField nickname />
            <input type="hidden" name="to" value=to />
            <button class="button primary">"Join"</button>
        </form>
        <WhatTheTeacherSees />
        {layout.script(NICKNAME_SCRIPT)}
    };
    layout.page("Join the class", body)
}
