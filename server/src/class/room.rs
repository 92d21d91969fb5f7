//! Renders the teacher's page: the join code, the guests, the current stop and the buttons that end a class.

mod guests;
mod steering;

use std::time::Duration;

use axum::Router;
use axum::extract::State;
use axum::http::{HeaderMap, header};
use axum::response::{Html, Redirect};
use axum::routing::{get, post};
use futures::future::join_all;
use lab_runner::{DeleteResult, LabRunner};
use leptos::prelude::*;
use qrcode::QrCode;
use qrcode::render::svg;
use shop::Shop;
use tokio::time::sleep;

use super::buy::{BUY, INVITATION};
use super::vote::QUESTION;
use super::{scripts, talk};
use crate::class::plain::{Layout, LinkButton};
use crate::http::problem::ApiError;
use crate::http::share::{Role, Share};
use crate::state::AppState;

/// The page's address.
pub(super) const ROOM: &str = "/room";
/// The polling interval, in seconds. Changes usually arrive sooner, over the websocket.
const POLL_INTERVAL_S: u32 = 5;
/// The maximum number of pages of runs that one clearing deletes.
const PAGES_CLEARED_MAX: usize = 10_000;
/// The number of runs that are read at once.
const PAGE: usize = 100;
/// The number and the length of the waits for a cancelled run to end.
const WAITS_MAX: usize = 100;
const WAIT: Duration = Duration::from_millis(50);
/// Prefixes of loopback host names.
const LOOPBACK: [&str; 3] = ["localhost", "127.", "[::1]"];
/// The minimum width of the QR code, in SVG units.
const QR_WIDTH: u32 = 240;

/// The routes, which return 404 unless the server is shared.
pub(super) fn routes() -> Router<AppState> {
    Router::new()
        .route(ROOM, get(room))
        .route("/room/clear", post(clear))
        .route("/room/new", post(begin_class))
}

async fn room(
    State(state): State<AppState>,
    layout: Layout,
    headers: HeaderMap,
) -> Result<Html<String>, ApiError> {
    let share = require_teacher(&state, &headers)?;
    let origin = origin(&state, share, &headers);
    let (follow, buy) = (format!("{origin}/follow"), format!("{origin}{BUY}"));
    let controls = view! {
        {guests::assignment_form(&state)}
        <div class="actions">
            <a href=format!("{QUESTION}?desk")>"Current question"</a>
            <a href="/talk">"Talk"</a>
            <a href=format!("{INVITATION}?desk")>"Invite to Buy"</a>
        </div>
        <details>
            <summary>"Addresses for other screens"</summary>
            <p>"To mirror what you start on another screen, open " <a href="/follow">{follow}</a></p>
            <p>"The audience orders from your shop at " <a href=BUY>{buy}</a></p>
        </details>
        <details>
            <summary>"Clear the class"</summary>
            <form method="post" action="/room/clear">
                <button class="button">"Stop all systems and runs, and delete all votes, progress and unpinned runs"</button>
            </form>
        </details>
        {talk::restart_button(&state).map(|button| view! { <details><summary>"Start the talk again"</summary><p>"The guests stay, and lose their votes, scores and attempts."</p>{button}</details> })}
        <details>
            <summary>"Start a new class"</summary>
            <p>"A class that has guests stays in the data folder, as "<code>"class-DATE.json"</code>"."</p>
            <form method="post" action="/room/new">
                <button class="button" data-testid="room-new-class">"Forget all guests, and change the join code"</button>
            </form>
        </details>
    };
    let body = view! {
        {steering::bar(&state)}
        <div class="desk">
            {steering::stops(&state)}
            {steering::current(&state)}
            <div class="class-panel panel">
                {join_instructions(&state, share, &headers, "/")}
                <div class="actions">
                    <button class="button" data-press="code" data-scripted data-testid="room-show-code">"Show the code"</button>
                    <LinkButton href="/room/ask" label="Ask the class" />
                </div>
                {guests::overview(&state)}
                <div class="class-tools">{controls.into_any()}</div>
            </div>
        </div>
        <dialog class="desk-dialog panel" aria-labelledby="dialog-title" data-scripted>
            <form method="dialog"><h2 id="dialog-title"></h2><button class="button">"Close"</button></form>
            <div class="plain-body"></div>
        </dialog>
        {layout.script(scripts::DESK)}
        {talk::keys(&layout)}
    };
    Ok(layout.polled("Classroom", POLL_INTERVAL_S, body))
}

/// Renders a page's address, the join code and their QR code. Show it only to clients that have joined.
pub(super) fn join_instructions(state: &AppState, share: &Share, headers: &HeaderMap, to: &str) -> AnyView {
    let (code, origin) = (share.code().to_owned(), origin(state, share, headers));
    let address = format!("{origin}{}", to.trim_end_matches('/'));
    let qr = join_qr_code(&origin, share, to);
    view! {
        <div class="way-in">
            <div>
                <p>"Open " <strong>{address}</strong> " and enter this code"</p>
                <p class="code">{code}</p>
            </div>
            <div class="qr" role="img" aria-label="QR code with the address and the join code" inner_html=qr></div>
        </div>
    }
    .into_any()
}

/// The origin for participants: the request's own, unless that is a loopback name.
pub(crate) fn origin(state: &AppState, share: &Share, headers: &HeaderMap) -> String {
    let host = headers.get(header::HOST).and_then(|host| host.to_str().ok());
    let is_loopback = |host: &&str| LOOPBACK.iter().any(|name| host.starts_with(name));
    let origin = host.filter(|host| !is_loopback(host)).and_then(|host| state.hosts.origin_at(host));
    origin.unwrap_or_else(|| share.others_come_to(state.address))
}

/// Renders a QR code in SVG that joins and opens the page `to`. Returns an empty string if the address is too long.
pub(super) fn join_qr_code(origin: &str, share: &Share, to: &str) -> String {
    let address = format!("{origin}/join?code={}&to={to}", share.code());
    let Ok(code) = QrCode::new(address.as_bytes()) else { return String::new() };
    let drawn = code.render::<svg::Color>().min_dimensions(QR_WIDTH, QR_WIDTH).build();
    // Strip the XML declaration.
    drawn.find("<svg").map_or_else(String::new, |start| drawn[start..].to_owned())
}

/// Archives the class. Then it forgets the guests, their votes and the talk's stop, and changes the join code.
async fn begin_class(State(state): State<AppState>, headers: HeaderMap) -> Result<Redirect, ApiError> {
    require_teacher(&state, &headers)?;
    state.class.begin_new(&state.shops).await.map_err(ApiError::NoRoom)?;
    Ok(Redirect::to(ROOM))
}

/// Stops every shop and every run, and deletes the runs that are not pinned.
async fn clear(
    State(state): State<AppState>,
    layout: Layout,
    headers: HeaderMap,
) -> Result<Html<String>, ApiError> {
    require_teacher(&state, &headers)?;
    let lab = &state.lab;
    // Cancel all runs first, so that a slow one does not delay the others.
    lab.cancel_all();
    state.class.clear().await;
    let shops = state.shops.all();
    let stopped = match shops.len() {
        0 => String::new(),
        count => format!(" Systems stopped: {count}."),
    };
    join_all(shops.iter().map(Shop::stop)).await;
    let (mut cleared, mut left) = (0, 0);
    let mut before: Option<String> = None;
    for _ in 0..PAGES_CLEARED_MAX {
        let runs = lab.runs(before.as_deref(), PAGE).await?;
        let Some(last) = runs.last() else { break };
        before = Some(last.id.clone());
        for run in runs.iter().filter(|run| !run.pinned) {
            let is_gone = forget(lab, &run.id).await?;
            *(if is_gone { &mut cleared } else { &mut left }) += 1;
        }
    }
    let left = match left {
        0 => String::new(),
        left => format!(" Still stopping: {left}. Clear the class again in a moment."),
    };
    let body = view! {
        <p role="status">{format!("Runs deleted: {cleared}.{left}{stopped}")}</p>
        <div class="actions"><LinkButton href=ROOM label="Back to the desk" /></div>
    };
    Ok(layout.page("The class is cleared", body))
}

/// Deletes a run once it has ended. Returns false on timeout.
async fn forget(lab: &LabRunner, id: &str) -> Result<bool, lab_runner::Error> {
    for _ in 0..WAITS_MAX {
        // A run that is already deleted counts as success.
        if lab.forget(id).await? != DeleteResult::GoesOn {
            return Ok(true);
        }
        sleep(WAIT).await;
    }
    Ok(false)
}

/// The error for a classroom page on a server that is not shared.
pub(super) fn not_shared(path: &str) -> ApiError {
    ApiError::NoSuchPath(format!("{path}, because this server is not shared; start it with --share"))
}

/// Returns the keys if the caller is the teacher.
///
/// # Errors
/// If the caller is not the teacher, or the server is not shared.
pub(super) fn require_teacher<'a>(state: &'a AppState, headers: &HeaderMap) -> Result<&'a Share, ApiError> {
    match &state.share {
        None => Err(not_shared(ROOM)),
        Some(share) if share.guest(headers) == Role::Teacher => Ok(share),
        Some(_) => Err(ApiError::NotToldHere),
    }
}
