//! Loads a talk, a file of links with notes, and steps through it.

mod check;
mod file;
mod plan;
mod saved;

use app::labs::state::draft::PRESENTED;
use axum::Router;
use axum::extract::{Path, RawQuery, State};
use axum::http::header::REFERER;
use axum::http::{HeaderMap, StatusCode};
use axum::response::{Html, IntoResponse, Redirect, Response};
use axum::routing::{get, post};
use leptos::prelude::*;
use model::journal::wire::ViewState;
use serde::Deserialize;

pub(super) use self::saved::SavedStop;
use super::activity::{Activity, Kind};
use super::follow::leads;
use super::links::{DASHBOARD, path_of, vote_at};
use super::owner::Arrival;
use super::progress::{PROJECTOR, lead_to_projector};
use super::room::{ROOM, require_teacher};
use super::shop;
use super::slides::Slide;
use super::vote::{VOTE, lab_address, lead_to_vote, picture_of, put_to_the_room, take_new_result};
use crate::class::plain::{Alert, Layout, LinkButton, with_code};
use crate::http::cookies;
use crate::http::problem::ApiError;
use crate::state::AppState;

/// The maximum number of stops in a talk.
pub const STOPS_MAX: usize = 200;
/// How often the notes page polls, in seconds.
const POLL_INTERVAL_S: u32 = 2;
/// The cookie that records whether the last stop was opened in presentation mode.
const PRESENTATION_COOKIE: &str = "interleave-talk-presents";
/// The path of the list of stops, and of that cookie.
const TALK: &str = "/talk";
/// Starts the talk again.
const RESTART: &str = "/talk/restart";
/// The query of a press on the teacher's desk.
pub(super) const FROM_DESK: &str = "desk";
/// The pages that have a presentation mode.
const PRESENTABLE_PAGES: [&str; 4] = ["/labs/", "/runs/", "/compare?", "/dashboard"];
/// The top-level pages, without the slash.
const PAGES: [&str; 21] = [
    "",
    "dashboard",
    "sql",
    "services",
    "symptoms",
    "recipes",
    "search",
    "glossary",
    "labs",
    "lessons",
    "summary",
    "challenges",
    "exercises",
    "incidents",
    "runs",
    "compare",
    "room",
    "follow",
    "vote",
    "class",
    "talk",
];
const KEYS: &str = include_str!("keys.js");

/// A talk: a list of pages to present, with notes.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Talk {
    /// Its title.
    pub title: String,
    /// The stops, in order.
    pub stops: Vec<Stop>,
}

impl Talk {
    /// The stop with this number, which counts from 1.
    pub(super) fn stop(&self, number: usize) -> Option<&Stop> {
        self.stops.get(number.checked_sub(1)?)
    }
}

/// One page of a talk.
#[derive(Debug, Clone, Default, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Stop {
    /// Its title.
    pub title: String,
    /// The address of a page on this server, such as `/labs/concurrency?strategy=optimistic`.
    pub link: String,
    /// One sentence, which makes a dashboard's stop a title slide: only the title, this sentence and the flow.
    #[serde(default)]
    pub caption: String,
    /// The speaker's notes.
    #[serde(default)]
    pub notes: String,
    /// The minutes that its timer counts down. Without them, notes that begin like `Minutes 3 to 8` give the time.
    #[serde(default, deserialize_with = "plan::read_minutes")]
    pub minutes: Option<u16>,
    /// Whether the class votes on the outcome first. The link must then be a lab's, or a lesson's such as
    /// `/lessons/lost-update?part=1`.
    #[serde(default)]
    pub ask: bool,
}

/// Returns the routes of the talk's pages.
pub(super) fn routes() -> Router<AppState> {
    let pages = Router::new().route("/talk", get(list)).route("/talk/notes", get(notes));
    pages.route("/talk/shown", get(follow_desk)).route(RESTART, post(restart)).route("/talk/{to}", get(go))
}

async fn list(State(state): State<AppState>, layout: Layout, headers: HeaderMap) -> Response {
    let Some(talk) = presenters_talk(&state, &headers) else {
        return no_talk(&state, &headers).into_response();
    };
    let current = state.class.stop_number();
    let items = talk.stops.iter().zip(1_usize..).map(|(stop, number)| {
        let mark = (number == current).then_some("step");
        view! {
            <li aria-current=mark>
                <a href=format!("/talk/{number}")>{format!("{number}. {}", stop.title)}</a>
                <Notes text=stop.notes.clone() />
            </li>
        }
    });
    let body = view! {
        <p>
            <kbd>"PageDown"</kbd> " leads through the whole talk, step by step. " <kbd>"n"</kbd> " goes to the next stop and " <kbd>"b"</kbd>
            " back to the one before. After a run that the class voted on, " <kbd>"n"</kbd> " first shows who was right."
        </p>
        <div class="actions">
            {(current > 0).then(|| view! { <a class="button primary" href="/talk/resume" data-testid="talk-resume">{format!("Continue at stop {current}")}</a> })}
            <LinkButton href="/talk/back" label="Back" />
            <LinkButton href="/talk/next" label="Next" primary={current == 0} />
            {restart_button(&state)}
            <LinkButton href="/talk/notes" label="Notes for a second screen" />
        </div>
        <ol class="rows">{items.collect_view()}</ol>
        {keys(&layout)}
    };
    layout.page(&talk.title, body).into_response()
}

/// A stop's notes. Text between backticks is code.
#[component]
fn Notes(text: String) -> impl IntoView {
    view! { <div class="notes">{with_code(&text)}</div> }
}

/// The notes of the current stop, for the teacher's second screen. The page follows the talk.
async fn notes(State(state): State<AppState>, layout: Layout, headers: HeaderMap) -> Response {
    let Some(talk) = presenters_talk(&state, &headers) else {
        return no_talk(&state, &headers).into_response();
    };
    layout.polled(&talk.title, POLL_INTERVAL_S, current_notes(&state)).into_response()
}

/// The notes of the current stop and of the next one, if there is a talk.
fn current_notes(state: &AppState) -> Option<AnyView> {
    let talk = state.class.talk()?;
    let current = state.class.stop_number();
    let part = |number: usize, before: &str| {
        talk.stop(number).map(|stop| {
            view! { <h2>{format!("{before}{}", stop.title)}</h2> <Notes text=stop.notes.clone() /> }
                .into_any()
        })
    };
    let now = part(current, &format!("{current} of {}: ", talk.stops.len()));
    let next = part(current.saturating_add(1), "Next: ");
    Some((now, next).into_any())
}

/// The button that starts the talk again, once it has begun.
pub(super) fn restart_button(state: &AppState) -> Option<AnyView> {
    let form = view! {
        <form method="post" action=RESTART>
            <button class="button" data-testid="talk-restart" title="Resets the clock and the shop, and forgets the votes and the guests' scores">"Start the talk again"</button>
        </form>
    };
    (state.class.stop_number() > 0).then(|| form.into_any())
}

/// Forgets a rehearsal, and opens the first stop.
async fn restart(State(state): State<AppState>, headers: HeaderMap) -> Result<Redirect, ApiError> {
    presenters_talk(&state, &headers).ok_or_else(|| no_talk(&state, &headers))?;
    state.class.restart_talk(&state.shops).await;
    let is_from_desk = headers.get(REFERER).is_some_and(|from| from.as_bytes().ends_with(ROOM.as_bytes()));
    Ok(Redirect::to(if is_from_desk { "/talk/1?desk" } else { "/talk/1" }))
}

/// Goes to the next stop, the previous one, the current one (`resume`, or `again` to start it anew) or one by its
/// number, and keeps presentation mode. A press on the teacher's desk moves the projector, and returns to the desk.
async fn go(
    State(state): State<AppState>,
    layout: Layout,
    Path(to): Path<String>,
    RawQuery(query): RawQuery,
    headers: HeaderMap,
) -> Response {
    let _move = state.class.begin_move().await;
    let is_from_desk = query.as_deref() == Some(FROM_DESK);
    let is_presented = is_presented(query.as_deref(), &headers);
    let mut response_headers = HeaderMap::new();
    let open = |mut response_headers: HeaderMap, page: &str| {
        if is_from_desk {
            state.class.roster.move_projector(page.to_owned());
            return (response_headers, Redirect::to(ROOM)).into_response();
        }
        state.class.roster.set_projector_page(page.to_owned());
        keep_presenting(&mut response_headers, is_presented);
        (response_headers, Redirect::to(page)).into_response()
    };
    // After a vote, "next" shows its result first, unless the teacher has already moved to another stop.
    let is_due = match state.class.talk() {
        Some(_) => {
            let is_at_vote = state.class.roster.activity().kind == Kind::Vote;
            leads(&state, &headers) && take_new_result(&state).await && is_at_vote
        }
        None => {
            leads(&state, &headers)
                && state.class.ballot.question().is_some_and(|question| !question.is_open())
        }
    };
    if is_due && matches!(to.as_str(), "next" | "resume") {
        lead_to_vote(&state);
        return open(response_headers, VOTE);
    }
    // With an empty response, the browser stays on its page.
    let Some(talk) = presenters_talk(&state, &headers) else { return StatusCode::NO_CONTENT.into_response() };
    let last = talk.stops.len();
    let current = state.class.stop_number();
    let number = match to.as_str() {
        "next" => current + 1,
        "resume" | "again" => current,
        "back" => current.saturating_sub(1),
        number => number.parse().unwrap_or(current).clamp(1, last),
    };
    let arrival = match to.as_str() {
        "resume" => Arrival::Resume,
        "again" => Arrival::Again,
        _ => Arrival::Move,
    };
    let Some(stop) = state.class.move_to(number, arrival) else {
        return StatusCode::NO_CONTENT.into_response();
    };
    let catalog = state.lab.catalog();
    if let Some(why) = stop.problem(&catalog, &state.lab.lessons()) {
        state.class.roster.set_activity(Activity::watch(&stop.title));
        state.class.lead.clear();
        let page = format!("{TALK}/{number}");
        if is_from_desk {
            return open(response_headers, &page);
        }
        state.class.roster.set_projector_page(page);
        keep_presenting(&mut response_headers, is_presented);
        return (response_headers, unavailable_page(&state, &layout, stop, &why)).into_response();
    }
    if state.share.is_some()
        && let Some(page) = involve_guests(&state, stop, arrival)
    {
        return open(response_headers, page);
    }
    lead_to_link(&state, &stop.link);
    let address = shop::open_stop(&state, &stop.link);
    // Without a room to ask, a lesson's question opens its run.
    let link = match stop.ask.then(|| vote_at(&stop.link, &catalog, &state.lab.lessons())) {
        Some(Ok((spec, Some(_)))) => lab_address(&spec, picture_of(&stop.link), &catalog),
        _ => address,
    };
    open(response_headers, &if is_presented && !is_from_desk { as_presentation(&link) } else { link })
}

/// Takes the projector's window to the page that the desk has chosen.
async fn follow_desk(State(state): State<AppState>, headers: HeaderMap) -> Response {
    let Some(page) = state.class.roster.projector_page().filter(|_| leads(&state, &headers)) else {
        return StatusCode::NO_CONTENT.into_response();
    };
    let (is_presented, mut response_headers) = (is_presented(None, &headers), HeaderMap::new());
    keep_presenting(&mut response_headers, is_presented);
    let has_mode = PRESENTABLE_PAGES.iter().any(|prefix| page.starts_with(prefix));
    let page = if is_presented && has_mode { as_presentation(&page) } else { page };
    (response_headers, Redirect::to(&page)).into_response()
}

fn keep_presenting(response: &mut HeaderMap, is_presented: bool) {
    cookies::set(response, PRESENTATION_COOKIE, if is_presented { "1" } else { "0" }, TALK);
}

/// Sets the guests' activity for a stop. Returns the page that the teacher shows meanwhile, unless that is the stop's link.
pub(super) fn involve_guests(state: &AppState, stop: &Stop, arrival: Arrival) -> Option<&'static str> {
    if stop.ask && put_to_the_room(state, &stop.link, arrival == Arrival::Again).is_ok() {
        return Some(VOTE);
    }
    let activity = Activity::of_stop(state, &stop.title, &stop.link);
    let shows_counts = activity.is_task() || path_of(&stop.link) == PROJECTOR;
    let slide = activity.slide;
    state.class.roster.set_activity(activity);
    if let Some(slide) = slide {
        state.class.lead.set(slide.path().to_owned(), ViewState::default());
        return Some(slide.path());
    }
    shows_counts.then(|| {
        lead_to_projector(state);
        PROJECTOR
    })
}

/// Takes following screens away from the last stop. They wait at `/follow` until the new page starts a run or a shop.
fn lead_to_link(state: &AppState, link: &str) {
    let path = path_of(link);
    if Slide::at(path).is_some() {
        state.class.lead.set(path.to_owned(), ViewState::default());
    } else if path != DASHBOARD {
        // A dashboard names its shop as soon as it has loaded, and that is often the one on the screens.
        state.class.lead.clear();
    }
}

/// The page shown in place of a stop that is not available.
fn unavailable_page(state: &AppState, layout: &Layout, stop: &Stop, why: &str) -> Html<String> {
    let body = view! {
        <Alert text=format!("Not on this server: {why}") />
        <p><a href=stop.link.clone()>"Open the page anyway"</a></p>
        {navigation(state, layout)}
    };
    layout.page(&stop.title, body)
}

/// Whether the next stop opens in presentation mode. The referring page decides, or the cookie if that page has no such
/// mode.
fn is_presented(query: Option<&str>, headers: &HeaderMap) -> bool {
    let came_from = headers.get(REFERER).and_then(|from| from.to_str().ok()).unwrap_or_default();
    let presented = PRESENTED.trim_start_matches('?');
    let has_mode = PRESENTABLE_PAGES.iter().any(|page| came_from.contains(page));
    let was = || !has_mode && cookies::cookie(headers, PRESENTATION_COOKIE) == Some("1");
    query == Some(presented) || came_from.contains(presented) || was()
}

/// The buttons and keys that continue the talk from a plain page. Without a talk, only the keys.
pub(super) fn navigation(state: &AppState, layout: &Layout) -> AnyView {
    let buttons = state.class.talk().is_some().then(|| {
        view! {
            <div class="actions talk-navigation">
                <LinkButton href="/talk/back" label="Back" />
                <LinkButton href="/talk/next" label="Next" />
            </div>
        }
    });
    (buttons, keys(layout)).into_any()
}

/// The talk's keyboard shortcuts, for a plain page.
pub(super) fn keys(layout: &Layout) -> AnyView {
    layout.script(KEYS)
}

/// The link in presentation mode. A fragment stays after the query.
fn as_presentation(link: &str) -> String {
    if link.contains(PRESENTED.trim_start_matches('?')) {
        return link.to_owned();
    }
    let (page, fragment) = link.split_at(link.find('#').unwrap_or(link.len()));
    let separator = if page.contains('?') { '&' } else { '?' };
    format!("{page}{separator}{}{fragment}", PRESENTED.trim_start_matches('?'))
}

/// The error for a server without a talk, or for a guest who may not see it.
fn no_talk(state: &AppState, headers: &HeaderMap) -> ApiError {
    let none = "/talk, because this server has no talk; start it with --playlist FILE";
    let refusal = state.class.talk().and_then(|_| require_teacher(state, headers).err());
    refusal.unwrap_or_else(|| ApiError::NoSuchPath(none.to_owned()))
}

/// The talk, if the request comes from the presenter.
fn presenters_talk<'a>(state: &'a AppState, headers: &HeaderMap) -> Option<&'a Talk> {
    state.class.talk().filter(|_| leads(state, headers))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn backticks_in_notes_mark_code() {
        let html = |text: &str| view! { <Notes text=text.to_owned() /> }.to_html().replace("<!>", "");
        assert!(html("Say `a < b`, then wait.").contains("Say <code>a &lt; b</code>, then wait."));
        assert!(html("One ` alone stays.").contains("One ` alone stays."));
    }

    #[test]
    fn presentation_link_keeps_the_fragment() {
        assert_eq!(as_presentation("/labs/outbox"), "/labs/outbox?present=1");
        assert_eq!(as_presentation("/labs/outbox?seed=7#story"), "/labs/outbox?seed=7&present=1#story");
    }

    #[test]
    fn invalid_talks_name_the_error() {
        let talk = r#"{ "title": "T", "stops": [{ "title": "One", "link": "/labs/outbox", "notes": "Say hello." }] }"#;
        assert_eq!(Talk::parse(talk).map(|talk| talk.stops.len()), Ok(1));
        for (text, words) in [
            ("[]", "not a talk"),
            (r#"{ "title": "T", "stops": [] }"#, "from 1 to 200"),
            (
                r#"{ "title": "T", "stops": [{ "title": "One", "link": "https://evil.example" }] }"#,
                r#"stop 1, "One": its link"#,
            ),
            (
                r#"{ "title": "T", "stops": [{ "title": "One", "link": "//evil.example" }] }"#,
                r#"stop 1, "One": its link"#,
            ),
            (r#"{ "title": "T", "stops": [{ "title": "One", "lnk": "/" }] }"#, "lnk"),
        ] {
            let error = Talk::parse(text).expect_err(text);
            assert!(error.contains(words), "{error}");
        }
    }
}
