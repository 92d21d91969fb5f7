//! Assigns a task, takes the guests' reports, and shows the counts or one attempt on the projector.

use app::frame::clicker::{Offer, Sentence};
use app::pictures::step_view::FINAL_ROWS;
use app::pictures::step_view::{Grid, Headline, Program, Rows, StepView, Trace, with_code};
use axum::Router;
use axum::extract::{Form, Path, RawQuery, State};
use axum::http::{HeaderMap, StatusCode};
use axum::response::{Html, IntoResponse, Redirect, Response};
use axum::routing::{get, post};
use leptos::prelude::*;
use model::journal::wire::ViewState;
use model::shop::incidents::Incident;
use model::teaching::challenge::{ChallengeResult, struck};
use serde::Deserialize;
use sql_check::{Table, Violation};
use text::clip;

use super::activity::{Activity, CHALLENGES, EXERCISES, INCIDENTS};
use super::follow::FOLLOWS;
use super::judged::judged_entries;
use super::links::path_of;
use super::plain::{Alert, Layout, LinkButton};
use super::room::{ROOM, join_instructions, require_teacher};
use super::roster::{Attempt, GuestStatus, Mark, Progress, guest_id};
use super::{clock, talk};
use crate::http::problem::ApiError;
use crate::state::AppState;

/// The page for the projector.
pub(super) const PROJECTOR: &str = "/room/progress";
/// Takes the teacher's choice of a task.
pub(super) const ASSIGN: &str = "/room/assign";
/// The path prefix of an attempt's page, which is the teacher's alone.
pub(super) const ATTEMPTS: &str = "/room/attempts/";
/// Puts an attempt on the projector, or takes it off.
const SHOW: &str = "/room/show";
/// The polling interval, in seconds.
const POLL_INTERVAL_S: u32 = 3;
/// The states, in the order in which they are counted.
const STATES: [Progress; 4] = [Progress::Solved, Progress::Started, Progress::Stuck, Progress::NotStarted];

/// Names a task by its path. A guest's report may add a finished run of the challenge.
#[derive(Debug, Deserialize)]
struct TaskForm {
    page: String,
    run: Option<String>,
}

#[derive(Debug, Deserialize)]
struct ShowForm {
    /// Without a number, the projector returns to the counts.
    attempt: Option<u64>,
}

pub(super) fn routes() -> Router<AppState> {
    Router::new()
        .route(PROJECTOR, get(projector))
        .route(ASSIGN, post(assign))
        .route("/room/attempts/{number}", get(preview))
        .route(SHOW, post(show))
        .route("/class/progress", post(report))
}

/// Sends following screens to the projector's page.
pub(super) fn lead_to_projector(state: &AppState) {
    state.class.lead.set(PROJECTOR.to_owned(), ViewState::default());
}

async fn assign(
    State(state): State<AppState>,
    headers: HeaderMap,
    Form(TaskForm { page, .. }): Form<TaskForm>,
) -> Result<Redirect, ApiError> {
    require_teacher(&state, &headers)?;
    let unknown = || ApiError::NoSuchPath(format!("{} that guests can work on", clip(&page)));
    state.class.roster.set_activity(Activity::task(&state, &page).ok_or_else(unknown)?);
    lead_to_projector(&state);
    state.class.roster.move_projector(PROJECTOR.to_owned());
    Ok(Redirect::to(ROOM))
}

/// Records that a guest has started, or grades their run of a challenge from its journal.
async fn report(
    State(state): State<AppState>,
    headers: HeaderMap,
    Form(TaskForm { page, run }): Form<TaskForm>,
) -> Result<StatusCode, ApiError> {
    let Some(guest) = guest_id(&headers) else { return Ok(StatusCode::NO_CONTENT) };
    let Some(run) = run else {
        state.class.roster.start(guest, &page);
        return Ok(StatusCode::NO_CONTENT);
    };
    let catalog = state.lab.catalog();
    let challenge = page.strip_prefix(CHALLENGES).and_then(|name| catalog.challenge(name));
    let challenge = challenge.ok_or_else(|| ApiError::NoSuchPath(clip(&page)))?;
    let run = state.lab.run(&run).await?.ok_or_else(|| ApiError::NoSuchRun(clip(&run)))?;
    let judged = judged_entries(&state.lab, &run.id).await?;
    let is_solved = judged.is_some_and(|(entries, verdict)| {
        challenge.outcome(&run.spec, &verdict, struck(&entries), &catalog) == ChallengeResult::Solved
    });
    state.class.roster.record_run(guest, &page, is_solved);
    Ok(StatusCode::NO_CONTENT)
}

/// Shows an attempt to the teacher alone, who decides whether the room should see it.
async fn preview(
    State(state): State<AppState>,
    layout: Layout,
    Path(number): Path<String>,
    headers: HeaderMap,
) -> Result<Response, ApiError> {
    require_teacher(&state, &headers)?;
    let Some(attempt) = number.parse().ok().and_then(|number| state.class.roster.attempt(number)) else {
        return Ok(attempt_is_gone(&layout));
    };
    let body = view! {
        <form method="post" action=SHOW>
            <button name="attempt" value=attempt.number.to_string() class="button primary">"Show on the projector"</button>
            <LinkButton href=ROOM label="Back to the desk" />
        </form>
        {attempt_view(&attempt)}
    };
    Ok(layout.page("An attempt", body).into_response())
}

fn attempt_is_gone(layout: &Layout) -> Response {
    let body = view! {
        <Alert text="That attempt is no longer kept. The desk keeps only each guest's newest attempts." />
        <div class="actions"><LinkButton href=ROOM label="Back to the desk" /></div>
    };
    (StatusCode::NOT_FOUND, layout.page("An attempt", body)).into_response()
}

async fn show(
    State(state): State<AppState>,
    layout: Layout,
    headers: HeaderMap,
    Form(ShowForm { attempt }): Form<ShowForm>,
) -> Result<Response, ApiError> {
    require_teacher(&state, &headers)?;
    let found = attempt.and_then(|number| state.class.roster.attempt(number));
    if attempt.is_some() && found.is_none() {
        return Ok(attempt_is_gone(&layout));
    }
    state.class.roster.show(found);
    lead_to_projector(&state);
    Ok(Redirect::to(ROOM).into_response())
}

/// The button that takes the shown attempt off the projector.
pub(super) fn hide_button() -> AnyView {
    view! {
        <form method="post" action=SHOW>
            <span>"An attempt is on the projector."</span>
            <button class="button">"Show the counts again"</button>
        </form>
    }
    .into_any()
}

/// The projector's page, which names nobody. A following screen is redirected when the leader moves on.
async fn projector(
    State(state): State<AppState>,
    layout: Layout,
    RawQuery(query): RawQuery,
    headers: HeaderMap,
) -> Response {
    if query.as_deref() == Some(FOLLOWS) && !state.class.lead.is_at(PROJECTOR) {
        return Redirect::to("/follow").into_response();
    }
    projector_page(&state, &layout, &headers).into_response()
}

fn projector_page(state: &AppState, layout: &Layout, headers: &HeaderMap) -> Html<String> {
    // A talk links here, and talks are also rehearsed on servers that are not shared.
    let Some(share) = &state.share else {
        let body = view! {
            <p>"With " <code>"interleave serve --share"</code> ", this page shows the join code and counts the guests."</p>
            {talk::navigation(state, layout)}
        };
        return layout.page("Join the class", body);
    };
    let (activity, guests) = (state.class.roster.activity(), state.class.roster.guests());
    let navigation = state.is_teacher(headers).then(|| talk::navigation(state, layout));
    let title = if activity.is_task() { activity.title.as_str() } else { "Join the class" };
    let headline = headline(&activity, &guests);
    let offer = Offer { sentence: Sentence::plain(&headline), ..Offer::default() }.embed();
    let headline =
        view! { <p role="status" class="headline" data-testid="room-headline">{headline}</p> {offer} }
            .into_any();
    let content = match state.class.roster.shown() {
        Some(attempt) => attempt_view(&attempt),
        None if activity.is_task() => {
            let is_stop =
                state.class.current_stop().is_some_and(|stop| path_of(&stop.link) == activity.path());
            view! {
                <div class="wall working">
                    {task_view(state, &activity)}
                    <div class="tally">
                        {clock::timer(state).filter(|_| is_stop)}
                        {headline}
                        {bars(&guests)}
                        {join_instructions(state, share, headers, "/")}
                    </div>
                </div>
            }
            .into_any()
        }
        None => view! { <div class="wall">{headline}{join_instructions(state, share, headers, "/")}</div> }
            .into_any(),
    };
    layout.polled(title, POLL_INTERVAL_S, view! { <div class="projected">{content}</div> {navigation} })
}

/// What the guests are to do, and an exercise's broken handler.
fn task_view(state: &AppState, activity: &Activity) -> AnyView {
    let catalog = state.lab.catalog();
    let exercise = activity.page.strip_prefix(EXERCISES).and_then(|name| state.exercises.get(name));
    let challenge = activity.page.strip_prefix(CHALLENGES).and_then(|name| catalog.challenge(name));
    let incident = activity.path().strip_prefix(INCIDENTS).and_then(Incident::named);
    let text = exercise.map(|it| it.about.task.as_str()).or(challenge.map(|it| it.setting.as_str()));
    let text = text.or(incident.map(|it| it.about));
    let method = incident.map(|_| {
        view! { <p class="question">"Read the ticket on your screen. Find its cause in the tables, and deploy one fix."</p> }
    });
    let aim = challenge.and_then(|it| {
        let aim = app::learn::challenges::aim_text(it, &catalog.invariant(&it.invariant)?.title);
        Some(view! { <p class="question">{aim}</p> })
    });
    let starter = exercise.map(|it| view! { <pre>{it.about.starter.trim_end().to_owned()}</pre> });
    view! {
        <div class="task" data-testid="room-task">
            <p>{text.map(with_code)}</p>
            {aim}
            {method}
            {starter}
            <p><a href=activity.page.clone()>"Open the task"</a></p>
        </div>
    }
    .into_any()
}

/// The guests who count for a task: those who are here, and those who have worked on it.
fn counted(guests: &[GuestStatus]) -> impl Iterator<Item = Progress> {
    guests.iter().filter_map(|guest| guest.progress.filter(|it| guest.online || *it != Progress::NotStarted))
}

/// The number of guests who have solved the task, or else the number who are here.
pub(super) fn headline(activity: &Activity, guests: &[GuestStatus]) -> String {
    if !activity.is_task() {
        return attendance(guests);
    }
    let solved = counted(guests).filter(|progress| *progress == Progress::Solved).count();
    format!("{solved} of {} solved", counted(guests).count())
}

/// The number of guests who are online, in a sentence.
pub(super) fn attendance(guests: &[GuestStatus]) -> String {
    match guests.iter().filter(|guest| guest.online).count() {
        1 => "1 guest is here".to_owned(),
        count => format!("{count} guests are here"),
    }
}

pub(super) fn label(progress: Progress) -> &'static str {
    match progress {
        Progress::NotStarted => "Not started",
        Progress::Started => "Started",
        Progress::Stuck => "Stuck",
        Progress::Solved => "Solved",
    }
}

fn bars(guests: &[GuestStatus]) -> AnyView {
    let all = counted(guests).count().max(1);
    let bars = STATES.into_iter().map(|state| {
        let (count, is_solved) = (counted(guests).filter(|it| *it == state).count(), state == Progress::Solved);
        view! {
            <dt>{label(state)}</dt>
            <dd>
                <meter aria-hidden="true" data-right=is_solved min="0" max=all.to_string() value=count.to_string()></meter>
                {count}
            </dd>
        }
    });
    view! { <dl class="votes">{bars.collect_view()}</dl> }.into_any()
}

/// An attempt's result, and its SQL beside its counterexample.
fn attempt_view(Attempt { sql, graded, .. }: &Attempt) -> AnyView {
    let found = graded.counterexample.as_ref();
    let violation = found.and_then(|found| {
        Some(Violation {
            name: found.invariant.clone()?,
            values: found.wrong_value.clone(),
            also_broken: None,
        })
    });
    let (kind, title) = match graded.mark {
        Mark::Right => ("holds", "Solved"),
        Mark::Wrong if violation.is_some() => ("broken", "Still broken"),
        Mark::Wrong => ("broken", "Not solved"),
        Mark::Undecided => ("undecided", "Undecided"),
    };
    let cause = found.and_then(|found| found.cause.as_ref());
    let mut sentences = vec![&graded.summary];
    if violation.is_none() {
        sentences.extend(found.and_then(|found| found.wrong_value.as_ref()));
    }
    sentences.extend(cause.map(|cause| &cause.sentence));
    sentences.retain(|sentence| !sentence.is_empty());
    let content: Vec<AnyView> =
        sentences.into_iter().map(|sentence| view! { <p>{with_code(sentence)}</p> }.into_any()).collect();
    let trace = found.map(|found| Trace::of_exercise(&found.sessions, &found.steps, cause).folded());
    let rows = found.map(|found| {
        let grid =
            |table: &Table| Grid::of(table, found.initial_tables.iter().find(|it| it.name == table.name));
        Rows::new("attempt-rows", FINAL_ROWS.to_owned(), found.final_tables.iter().map(grid).collect())
    });
    let left_out = found.map(|found| found.steps_left_out).filter(|steps| *steps > 0);
    let more = left_out.map(|steps| view! { <p>{format!("Further steps: {steps}.")}</p> });
    let (trace, program) = (trace.unwrap_or_default(), Some(Program::of("attempt-sql", sql)));
    view! {
        <div class="attempt" data-testid="attempt">
            <Headline testid="attempt-verdict" kind title violation content />
            <StepView trace label="Counterexample" testid="attempt-steps" program rows />
            {more}
        </div>
    }
    .into_any()
}
