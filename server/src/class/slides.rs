//! Renders the stops that are neither a run nor a task: the handlers' syntax, the break and the ending.

use axum::Router;
use axum::extract::State;
use axum::http::{HeaderMap, Uri};
use axum::response::{IntoResponse, Redirect, Response};
use axum::routing::get;
use leptos::prelude::*;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use uuid::Uuid;

use super::activity::Activity;
use super::follow::{FOLLOWS, leads};
use super::links::path_of;
use super::plain::{Layout, with_code};
use super::roster::Score;
use super::talk::Stop;
use super::{clock, talk};
use crate::state::AppState;

/// The polling interval, in seconds.
const POLL_INTERVAL_S: u32 = 3;
/// A handler that has nothing to do with the exercises' fixes, line by line, with what each line teaches.
const EXAMPLE: [(&str, &str); 4] = [
    (
        "select credits from player\nwhere id = :player \\gset",
        "`:player` is a variable of the request. `\\gset` ends a query in place of `;`, and stores each column in a \
         variable: here `:credits`. Without a row, it is NULL.",
    ),
    (
        "\\if :credits > 0",
        "`\\if`, `\\else` and `\\endif` are your program's branches. Each has a line of its own.",
    ),
    (
        "  delete from coupon\n  where player = :player;",
        "After each statement, `:ROW_COUNT` is the number of rows that it changed or returned.",
    ),
    ("\\endif", "Another request may run between any two statements. Your variables do not notice that."),
];
/// The ending of a talk without tasks or votes: each bug, its fix, and how that works.
const FIXES: [(&str, &str, &str); 4] = [
    ("Lost update", "Optimistic locking", "Write only if the version is unchanged, or else retry."),
    ("Late event", "Version check", "Apply a whole state only if its version is higher."),
    ("Lost event", "Outbox", "Commit the event with the order. A relay publishes it."),
    ("Duplicate", "Inbox", "Commit the event's ID with its effect. Skip a known ID."),
];
const NEXT: [&str; 2] = [
    "Learn them in an hour: `interleave serve --open`, and press Learn.",
    "Find the races in your own service: `interleave test --init`.",
];
const HOMEWORK: [&str; 3] = [
    "Ask your teacher for Interleave: it is one program, and needs no database. Run `interleave serve --open`, and \
     press Learn for the scenes, incidents and exercises.",
    "The repository's `examples/events` has an outbox relay, Kafka consumers and four bugs. Find them with \
     `interleave test`, and fix them.",
    "In your own service, find one handler that reads, decides and writes. `interleave test --init` starts its test.",
];

/// A page that the projector and the guests' phones both show.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[schemars(rename = "RoomSlide")]
pub(crate) enum Slide {
    Syntax,
    Break,
    Ending,
}

impl Slide {
    pub(super) const ALL: [Self; 3] = [Self::Syntax, Self::Break, Self::Ending];

    /// The slide at a path.
    pub(super) fn at(path: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|slide| slide.path() == path)
    }

    pub(super) fn path(self) -> &'static str {
        match self {
            Self::Syntax => "/room/syntax",
            Self::Break => "/room/break",
            Self::Ending => "/room/ending",
        }
    }

    /// The talk's current stop, if it shows this slide.
    fn stop(self, state: &AppState) -> Option<&Stop> {
        state.class.current_stop().filter(|stop| path_of(&stop.link) == self.path())
    }

    fn title(self, state: &AppState) -> &str {
        match self {
            _ if let Some(stop) = self.stop(state) => &stop.title,
            Self::Syntax => "How to read a handler",
            Self::Break => "Break",
            Self::Ending if has_results(state) => "Results and homework",
            Self::Ending => "Four bugs, four fixes",
        }
    }

    /// The content for a guest, or for the projector.
    pub(super) fn render(self, state: &AppState, guest: Option<Uuid>) -> AnyView {
        match self {
            Self::Syntax => syntax(),
            Self::Break => {
                let timer = self.stop(state).and_then(|_| clock::timer(state));
                view! { <div class="pause">{timer}<p>"Keep the class's page open. It moves on with the teacher."</p></div> }
                    .into_any()
            }
            Self::Ending if !has_results(state) => fixes(),
            Self::Ending => {
                let results = guest.map_or_else(|| class_results(state), |guest| score(state, guest));
                let homework = HOMEWORK.map(|task| view! { <li>{with_code(task)}</li> }.into_any());
                view! {
                    <div class="ending">
                        <section>{results}</section>
                        <section data-testid="room-homework"><h2>"Homework"</h2><ol>{Vec::from(homework)}</ol></section>
                    </div>
                }
                .into_any()
            }
        }
    }
}

pub(super) fn routes() -> Router<AppState> {
    Slide::ALL.into_iter().fold(Router::new(), |routes, slide| {
        routes.route(
            slide.path(),
            get(move |State(state), layout, uri, headers| show(slide, state, layout, uri, headers)),
        )
    })
}

/// The projector's page. A following screen is redirected when the leader moves on.
async fn show(slide: Slide, state: AppState, layout: Layout, uri: Uri, headers: HeaderMap) -> Response {
    if uri.query() == Some(FOLLOWS) && !state.class.lead.is_at(slide.path()) {
        return Redirect::to("/follow").into_response();
    }
    let navigation = leads(&state, &headers).then(|| talk::navigation(&state, &layout));
    let body = view! { <div class="slide">{slide.render(&state, None)}</div>{navigation} };
    layout.polled(slide.title(&state), POLL_INTERVAL_S, body).into_response()
}

fn fixes() -> AnyView {
    let fixes = FIXES
        .map(|(bug, fix, how)| view! { <li><span>{bug}</span><strong>{fix}</strong>{how}</li> }.into_any());
    let next = NEXT.map(|step| view! { <p>{with_code(step)}</p> }.into_any());
    view! {
        <ol class="fixes" data-testid="room-fixes">{Vec::from(fixes)}</ol>
        <section data-testid="room-homework">{Vec::from(next)}</section>
    }
    .into_any()
}

fn syntax() -> AnyView {
    let rows = EXAMPLE
        .map(|(sql, meaning)| view! { <dt><pre>{sql}</pre></dt><dd>{with_code(meaning)}</dd> }.into_any());
    view! {
        <p>"A handler is the code that serves one request. Here it is SQL, with the variables and branches of psql."</p>
        <dl class="syntax" data-testid="room-syntax">{Vec::from(rows)}</dl>
    }
    .into_any()
}

/// The talk's tasks, in its order.
fn tasks(state: &AppState) -> Vec<Activity> {
    let mut tasks = Vec::new();
    for stop in state.class.talk().into_iter().flat_map(|talk| &talk.stops) {
        let task = Activity::task(state, path_of(&stop.link));
        tasks.extend(task.filter(|task| !tasks.contains(task)));
    }
    tasks
}

/// Whether the class has had anything to solve or to vote on.
fn has_results(state: &AppState) -> bool {
    let has_score = |score: Score| score.votes > 0 || !score.solved.is_empty();
    !tasks(state).is_empty()
        || state.class.roster.guests().iter().any(|guest| has_score(state.class.roster.score(guest.id)))
}

fn score(state: &AppState, guest: Uuid) -> AnyView {
    let (mut tasks, score) = (tasks(state), state.class.roster.score(guest));
    let is_solved = |task: &Activity| score.solved.contains(&task.page);
    // A solved task counts even if the talk does not have it, or no longer.
    let mut others = Activity::tasks(state);
    others.retain(|task| is_solved(task) && !tasks.contains(task));
    tasks.append(&mut others);
    let solved = tasks.iter().filter(|task| is_solved(task)).count();
    let mut sentences = Vec::new();
    if !tasks.is_empty() {
        sentences.push(format!("You solved {solved} of {} tasks.", tasks.len()));
    }
    if score.votes > 0 {
        sentences.push(format!("You were right in {} of {} votes.", score.right_votes, score.votes));
    }
    if sentences.is_empty() {
        sentences.push("You did not vote.".to_owned());
    }
    let row = |task: &Activity| {
        let mark = if is_solved(task) { "Solved" } else { "Open" };
        view! { <tr><th scope="row"><a href=task.page.clone()>{task.title.clone()}</a></th><td data-now=mark>{mark}</td></tr> }
            .into_any()
    };
    let rows: Vec<AnyView> = tasks.iter().map(row).collect();
    view! {
        <p class="question" data-testid="room-score">{sentences.join(" ")}</p>
        <table class="guests"><tbody>{rows}</tbody></table>
    }
    .into_any()
}

/// How many guests have solved each task. It names nobody.
fn class_results(state: &AppState) -> AnyView {
    let scores =
        Vec::from_iter(state.class.roster.guests().iter().map(|guest| state.class.roster.score(guest.id)));
    let bar = |task: Activity| {
        let count = scores.iter().filter(|score| score.solved.contains(&task.page)).count();
        let (all, value) = (scores.len().max(1).to_string(), count.to_string());
        view! {
            <dt>{task.title}</dt>
            <dd><meter aria-hidden="true" data-right=true min="0" max=all value=value></meter>{count}</dd>
        }
        .into_any()
    };
    let bars: Vec<AnyView> = tasks(state).into_iter().map(bar).collect();
    let chart = (!bars.is_empty())
        .then(|| view! { <h2>"Guests who solved each task"</h2><dl class="votes">{bars}</dl> }.into_any());
    let own = (!scores.is_empty()).then(|| view! { <p>"Your own score is on your screen."</p> });
    view! { {chart}{own} }.into_any()
}
