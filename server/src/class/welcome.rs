//! Renders the guests' page, which shows or opens whatever the teacher currently asks for.

#![expect(unreachable_pub, reason = "`#[component]` generates `pub` items")]

use axum::Router;
use axum::extract::{Form, State};
use axum::http::{HeaderMap, StatusCode};
use axum::response::{IntoResponse, Redirect, Response};
use axum::routing::get;
use leptos::prelude::*;
use model::shop::CUSTOMER_CHARS_MAX;
use serde::Deserialize;

use super::activity::Kind;
use super::ballot::Question;
use super::buy::BUY;
use super::follow::leads;
use super::room::{ROOM, not_shared};
use super::roster::{self, GUESTS_MAX};
use super::vote::{self, FROM_WELCOME, VOTE};
use crate::class::plain::{Alert, Layout, LinkButton};
use crate::http::problem::ApiError;
use crate::state::AppState;

/// The polling interval, in seconds.
const POLL_INTERVAL_S: u32 = 3;
/// The page's address.
pub(crate) const WELCOME: &str = "/class";
/// The script of a page with a [`NicknameField`].
pub(super) const NICKNAME_SCRIPT: &str = include_str!("nickname.js");

#[derive(Debug, Deserialize)]
struct NicknameForm {
    nickname: String,
}

/// The route, which returns 404 unless the server is shared.
pub(super) fn routes() -> Router<AppState> {
    Router::new().route(WELCOME, get(show).post(rename))
}

async fn show(
    State(state): State<AppState>,
    layout: Layout,
    headers: HeaderMap,
) -> Result<Response, ApiError> {
    if state.share.is_none() {
        return Err(not_shared(WELCOME));
    }
    if leads(&state, &headers) {
        return Ok(Redirect::to(ROOM).into_response());
    }
    // A following screen that opens this page becomes a guest. It is listed once its websocket connects.
    let mut cookie = HeaderMap::new();
    let is_new = roster::guest_id(&headers).is_none();
    let guest = roster::identify(&headers, &mut cookie);
    let nickname = state.class.roster.nickname(guest);
    let activity = state.class.roster.activity();
    let status = |text: &'static str| view! { <p role="status">{text}</p> }.into_any();
    let (title, content) = match activity.kind {
        Kind::Buy | Kind::Challenge | Kind::Exercise | Kind::Incident => {
            return Ok((cookie, Redirect::to(&activity.page)).into_response());
        }
        Kind::Vote => vote::render(&state, &layout, Some(FROM_WELCOME), &headers).await?,
        Kind::Watch => {
            let slide = activity.slide.map(|slide| slide.render(&state, Some(guest)));
            let watch = || status("Watch the teacher's screen. This page changes when it is your turn.");
            (activity.title.as_str(), slide.unwrap_or_else(watch))
        }
        Kind::Wait => ("You have joined", status("Keep this page open. It changes when the teacher begins.")),
    };
    let is_asked = state.class.ballot.question().as_ref().is_some_and(Question::is_open);
    // A guest's order would interrupt a scene on the projector.
    let has_shop =
        !activity.is_scene && state.owners.teachers(&state.shops).is_some_and(|shop| shop.scene().is_none());
    let is_unlisted = nickname.is_none() && !is_new && state.class.roster.guests().len() >= GUESTS_MAX;
    let body = view! {
        <div class="voting">{content}</div>
        <div class="actions">
            <LinkButton href=VOTE label="Vote" primary={is_asked && activity.kind != Kind::Vote} />
            {has_shop.then(|| view! { <LinkButton href=BUY label="Buy in the teacher's shop" /> })}
            <LinkButton href="/follow" label="Follow the teacher's screen" />
            <LinkButton href="/" label="Try it yourself" />
        </div>
        {nickname_form(nickname.unwrap_or_default())}
        {layout.script(NICKNAME_SCRIPT)}
        {is_unlisted.then(|| view! { <p>"The teacher's list of guests is full, but you can take part."</p> })}
    };
    Ok((cookie, layout.polled(title, POLL_INTERVAL_S, body)).into_response())
}

fn nickname_form(nickname: String) -> AnyView {
    let summary =
        if nickname.is_empty() { "Choose a nickname".to_owned() } else { format!("Nickname: {nickname}") };
    view! {
        <details>
            <summary>{summary}</summary>
            <form method="post" action=WELCOME class="stacked">
                <NicknameField nickname />
                <button class="button">"Save"</button>
                <WhatTheTeacherSees />
            </form>
        </details>
    }
    .into_any()
}

async fn rename(
    State(state): State<AppState>,
    layout: Layout,
    headers: HeaderMap,
    Form(NicknameForm { nickname }): Form<NicknameForm>,
) -> Result<Response, ApiError> {
    if state.share.is_none() {
        return Err(not_shared(WELCOME));
    }
    match (roster::nickname(&nickname), roster::guest_id(&headers)) {
        (Ok(nickname), Some(guest)) => state.class.roster.join(guest, nickname),
        (Ok(_), None) => {}
        (Err(text), _) => {
            let body =
                view! { <Alert text /><div class="actions"><LinkButton href=WELCOME label="Back" /></div> };
            return Ok(
                (StatusCode::UNPROCESSABLE_ENTITY, layout.page("Nickname not saved", body)).into_response()
            );
        }
    }
    Ok(Redirect::to(WELCOME).into_response())
}

#[component]
pub(super) fn NicknameField(nickname: String) -> impl IntoView {
    let nickname: String = nickname.chars().take(CUSTOMER_CHARS_MAX).collect();
    view! {
        <label for="nickname">"Nickname (optional)"</label>
        <input
            id="nickname"
            name="nickname"
            autocomplete="nickname"
            maxlength=CUSTOMER_CHARS_MAX.to_string()
            value=nickname
        />
    }
}

#[component]
pub(super) fn WhatTheTeacherSees() -> impl IntoView {
    view! {
        <p class="facts">
            "The teacher sees your nickname, whether you have voted, and your attempts at exercises. An attempt may be \
             shown to the class, without your name. A flash sale shows the nicknames of its buyers."
        </p>
    }
}
