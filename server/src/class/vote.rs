//! Lets participants predict a run's outcome, and then shows who was right.

mod preview;
mod views;
mod wording;

use std::time::Duration;

use app::labs::state::draft::PRESENTED;
use app::routes::address::PICTURE_KEY;
use axum::Router;
use axum::extract::{Form, RawQuery, State};
use axum::http::HeaderMap;
use axum::response::{Html, IntoResponse, Redirect, Response};
use axum::routing::{get, post};
use lab_runner::Priority;
use leptos::prelude::*;
use model::journal::wire::{View, ViewState};
use model::spec::{Pace, Spec};
use serde::Deserialize;
use uuid::Uuid;

use self::views::Answering;
pub(super) use self::views::lab_address;
pub(super) use self::wording::{answer_texts, question as question_text};
use super::activity::{Activity, Kind};
use super::ballot::{Question, VoteRejection, choice_of};
use super::follow::{FOLLOWS, lead};
use super::judged::judged_entries;
use super::links::query_value;
use super::room::{ROOM, join_instructions, not_shared, require_teacher};
use super::roster::guest_id;
use super::welcome::WELCOME;
use super::{progress, talk};
use crate::class::plain::{Alert, Layout, LinkButton};
use crate::http::cookies;
use crate::http::problem::ApiError;
use crate::http::share::Role;
use crate::state::AppState;

/// The polling interval, in seconds.
const POLL_INTERVAL_S: u32 = 3;
/// The cookie that tells apart the voters who are no listed guests, such as programs.
const VOTER_COOKIE: &str = "interleave-voter";
/// The maximum length of a voter's id. A longer one is replaced.
const VOTER_MAX: usize = 36;
/// The voting page.
pub(crate) const VOTE: &str = "/vote";
/// The query of a vote that is cast on the guests' page.
pub(super) const FROM_WELCOME: &str = "from=class";
/// The page on which the teacher asks a question.
const ASK: &str = "/room/ask";
/// Redirects the teacher to the run that answers the question.
const SEE: &str = "/room/answer";
/// Starts that run.
const RUN: &str = "/room/run";
/// The query of a run that is started on the voting page, and not on the teacher's desk.
const FROM_WALL: &str = "from=vote";
/// How often, and at which interval, Run looks for its verdict. The pages' own polling finds a later one.
const VERDICT_POLLS_MAX: u32 = 40;
const VERDICT_INTERVAL: Duration = Duration::from_millis(50);
/// Redirects to the current question.
pub(super) const QUESTION: &str = "/room/question";
/// The title of a question.
const TITLE: &str = "Predict the outcome";
/// The title once a run has answered the question.
const ANSWERED: &str = "Who was right?";
/// The reason for rejecting a vote on an earlier question.
const CLOSED: &str = "That question is closed.";

/// The form that a voter submits.
#[derive(Debug, Deserialize)]
struct VoteForm {
    question: u64,
    guess: String,
}

/// The form that the teacher submits: the address of a lab page or of a lesson's part.
#[derive(Debug, Deserialize)]
struct QuestionForm {
    link: String,
}

/// The routes, which return 404 unless the server is shared.
pub(super) fn routes() -> Router<AppState> {
    let teachers = Router::new().route(SEE, get(see_run)).route(QUESTION, get(see_question));
    teachers.route(RUN, post(start_run)).route(ASK, get(choose).post(ask)).route(VOTE, get(show).post(vote))
}

/// The voting page, for participants and the teacher. A following screen is redirected when the leader moves on.
async fn show(
    State(state): State<AppState>,
    layout: Layout,
    RawQuery(query): RawQuery,
    headers: HeaderMap,
) -> Result<Response, ApiError> {
    if follows(query.as_deref()) && !state.class.lead.is_at(VOTE) {
        return Ok(Redirect::to("/follow").into_response());
    }
    let (title, body) = render(&state, &layout, query.as_deref(), &headers).await?;
    Ok(layout.polled(title, POLL_INTERVAL_S, body).into_response())
}

fn follows(query: Option<&str>) -> bool {
    query == Some(FOLLOWS)
}

/// Returns the page on which a vote was cast. A following screen stays a following screen.
fn address(query: Option<&str>) -> String {
    match query {
        Some(FOLLOWS) => format!("{VOTE}?{FOLLOWS}"),
        Some(FROM_WELCOME) => WELCOME.to_owned(),
        _ => VOTE.to_owned(),
    }
}

/// The id under which a client's votes are stored, if it has one.
fn voter_id(headers: &HeaderMap) -> Option<String> {
    let known =
        || cookies::cookie(headers, VOTER_COOKIE).filter(|voter| (1..=VOTER_MAX).contains(&voter.len()));
    guest_id(headers).map(|id| id.simple().to_string()).or_else(|| known().map(str::to_owned))
}

/// Returns the title and the body of the voting page.
pub(super) async fn render(
    state: &AppState,
    layout: &Layout,
    query: Option<&str>,
    headers: &HeaderMap,
) -> Result<(&'static str, AnyView), ApiError> {
    let share = state.share.as_ref().ok_or_else(|| not_shared(VOTE))?;
    let is_teacher = share.guest(headers) == Role::Teacher;
    let navigation = is_teacher.then(|| talk::navigation(state, layout));
    let Some(question) = state.class.ballot.question() else {
        let ask = is_teacher
            .then(|| view! { <div class="actions"><LinkButton href=ASK label="Ask a question" /></div> });
        let body = view! { <div><p>"No question yet. It will appear here automatically."</p>{ask}</div>{navigation} };
        return Ok((TITLE, body.into_any()));
    };
    let run = answer(state, &question).await?;
    let frames = preview::frames(&state.lab, &question, run.as_ref()).await?;
    if is_withheld(state, &question) {
        let is_running = run.as_ref().is_some_and(|it| it.run.verdict.is_none());
        if (is_teacher || follows(query)) && question.plays_in_place() && (is_running || !frames.is_empty()) {
            return Ok((TITLE, (views::playing(&question, frames), navigation).into_any()));
        }
        if !is_teacher {
            let own_vote = voter_id(headers).and_then(|voter| question.choice(&voter));
            return Ok((TITLE, views::awaiting_result(&question, own_vote)));
        }
    }
    let is_answered = run.as_ref().is_some_and(|run| run.right.is_some());
    let catalog = state.lab.catalog();
    let drawn = if question.is_open() {
        preview::beginning(&state.lab, &question).await
    } else {
        frames.last().map(String::as_str)
    };
    let about = match &question.lesson {
        Some(lesson) => {
            let text = views::paragraphs(if is_answered { &lesson.part.after } else { &lesson.part.text });
            (text, drawn.map(views::picture)).into_any()
        }
        None if question.is_open() => views::situation(&question.spec, drawn, &catalog),
        None => views::about(&question.spec, &catalog),
    };
    // Nobody can answer before they have read the setup. A result comes first, so that it is visible without scrolling.
    let (setup, about) = if question.is_open() { (Some(about), None) } else { (None, Some(about)) };
    let body = if is_teacher {
        let instructions = join_instructions(state, share, headers, "/");
        let attendance = progress::attendance(&state.class.roster.guests());
        let vote = views::teachers_part(&question, run.as_ref(), &catalog, attendance, instructions);
        view! { <div class="wall" data-open=question.is_open()>{setup}{vote}{about}</div>{navigation} }
            .into_any()
    } else {
        let voter = voter_id(headers).unwrap_or_default();
        let to = if query == Some(FROM_WELCOME) { format!("{VOTE}?{FROM_WELCOME}") } else { address(query) };
        let vote = views::voters_part(&question, question.choice(&voter), run.as_ref(), &catalog, to);
        if follows(query) {
            // CSS shows the join code on a projector and hides it on a phone.
            let count = question.is_open().then(|| views::count(&question));
            let instructions = question.is_open().then(|| join_instructions(state, share, headers, "/"));
            view! { <div class="wall follows" data-open=question.is_open()>{setup}{vote}{count}{about}{instructions}</div> }
                .into_any()
        } else {
            // Under an open vote, an earlier answer would read as this one's. A talk shows each result in its turn.
            let shows_previous = is_answered && state.class.talk().is_none();
            let previous = if shows_previous { previous_result(state, &voter).await? } else { None };
            view! { <div class="voting">{setup}{vote}{about}{previous}</div> }.into_any()
        }
    };
    Ok((if is_answered { ANSWERED } else { TITLE }, body))
}

/// Whether the projector still shows a talk's run. The phones get the answer when the teacher presses Next.
fn is_withheld(state: &AppState, question: &Question) -> bool {
    let plays_here = question.plays_in_place() && question.votes() > 0;
    let is_at_run =
        state.class.roster.activity().kind == Kind::Vote && (plays_here || !state.class.lead.is_at(VOTE));
    state.class.talk().is_some() && is_at_run && !question.is_open() && !question.is_revealed()
}

/// Asks the question at a lab's or a lesson's address. An answered question starts again only if `anew` is set.
///
/// # Errors
/// A message, if this server cannot play its run.
pub(super) fn put_to_the_room(state: &AppState, link: &str, anew: bool) -> Result<(), String> {
    state.class.ballot.ask(Question::at(link, &state.lab)?, anew);
    lead_to_vote(state);
    Ok(())
}

/// Takes the guests, and every screen that follows, to the current question.
pub(super) fn lead_to_vote(state: &AppState) {
    state.class.lead.to_vote();
    state.class.roster.set_activity(Activity::vote());
}

/// Marks the result as shown. Returns true if there are votes and the result is new.
pub(super) async fn take_new_result(state: &AppState) -> bool {
    let Some(question) = state.class.ballot.question() else { return false };
    // A run that was shown while in progress is new again once it has a verdict.
    let is_news =
        |Answering { run, .. }| state.class.ballot.tell(&format!("{} {}", run.id, run.verdict.is_some()));
    answer(state, &question).await.is_ok_and(|run| run.is_some_and(is_news))
}

/// Takes the teacher, and every screen that follows, to the question.
async fn see_question(
    State(state): State<AppState>,
    RawQuery(query): RawQuery,
    headers: HeaderMap,
) -> Result<Redirect, ApiError> {
    require_teacher(&state, &headers)?;
    if state.class.ballot.question().is_some() {
        lead_to_vote(&state);
        if query.as_deref() == Some(talk::FROM_DESK) {
            state.class.roster.move_projector(VOTE.to_owned());
        }
    }
    Ok(Redirect::to(VOTE))
}

/// Takes the teacher, and every screen that follows, to the run that answers the question.
async fn see_run(State(state): State<AppState>, headers: HeaderMap) -> Result<Redirect, ApiError> {
    require_teacher(&state, &headers)?;
    let Some(question) = state.class.ballot.question() else { return Ok(Redirect::to(VOTE)) };
    let Some(Answering { run, .. }) = answer(&state, &question).await? else { return Ok(Redirect::to(VOTE)) };
    Ok(Redirect::to(&lead_to_run(&state, &run.id, question.picture)))
}

/// Takes every screen that follows to a run, and returns the address that presents it.
fn lead_to_run(state: &AppState, id: &str, picture: View) -> String {
    let page = format!("/runs/{id}");
    let shown = format!("{page}{PRESENTED}&{PICTURE_KEY}={}", picture.name());
    state.class.lead.set(page, ViewState { picture, ..ViewState::default() });
    shown
}

/// The question on which the room votes now.
fn open_question(state: &AppState) -> Option<Question> {
    // A late request of the projector's last page can move the following screens while the guests still vote.
    let is_voting = state.class.lead.is_at(VOTE) || state.class.roster.activity().kind == Kind::Vote;
    state.class.ballot.question().filter(|question| question.is_open() && is_voting)
}

/// The desk's Run button, while the room votes.
pub(super) fn run_button(state: &AppState) -> Option<AnyView> {
    let votes = views::count(&open_question(state)?);
    let form = view! {
        <form method="post" action=RUN class="desk-run">
            <button id="run" class="button" data-testid="room-run">"Run"</button>
            {votes}
        </form>
    };
    Some(form.into_any())
}

/// Closes the vote, starts its run, and shows that on the projector.
async fn start_run(
    State(state): State<AppState>,
    RawQuery(query): RawQuery,
    headers: HeaderMap,
) -> Result<Redirect, ApiError> {
    require_teacher(&state, &headers)?;
    let is_from_wall = query.as_deref() == Some(FROM_WALL);
    // The voting page also offers to repeat a run that gave no result.
    let question = if is_from_wall {
        state.class.ballot.question().filter(Question::takes_runs)
    } else {
        open_question(&state)
    };
    match question {
        Some(question) if question.plays_in_place() => play_in_place(&state, question.spec).await?,
        Some(question) => {
            let run = state.lab.start_as(Priority::First, question.spec).await?;
            lead(&state, &headers, &run);
            state.class.roster.move_projector(lead_to_run(&state, &run.id, question.picture));
        }
        None => {}
    }
    Ok(Redirect::to(if is_from_wall { VOTE } else { ROOM }))
}

/// Makes the run at full speed, because the voting page plays it at its own.
async fn play_in_place(state: &AppState, spec: Spec) -> Result<(), ApiError> {
    let run = state.lab.start_as(Priority::First, Spec { pace: Pace::Instant, ..spec }).await?;
    state.class.ballot.started(&run.spec, &run.id);
    for _ in 0..VERDICT_POLLS_MAX {
        if state.lab.run(&run.id).await?.is_none_or(|run| run.state.is_over()) {
            break;
        }
        tokio::time::sleep(VERDICT_INTERVAL).await;
    }
    state.class.lead.to_vote();
    state.class.roster.announce();
    Ok(())
}

/// The first run with a result, or else the latest run that still exists.
async fn answer(state: &AppState, question: &Question) -> Result<Option<Answering>, ApiError> {
    let mut latest = None;
    for id in &question.runs {
        let Some(run) = state.lab.run(id).await? else { continue };
        let Some(outcome) = views::outcome(&run) else {
            latest = Some(Answering { run, right: None });
            continue;
        };
        let Some(lesson) = &question.lesson else {
            record_votes(state, question, choice_of(outcome));
            return Ok(Some(Answering { run, right: Some(choice_of(outcome)) }));
        };
        let confirm = async || {
            let judged = judged_entries(&state.lab, id).await?;
            Ok::<_, ApiError>(judged.and_then(|(entries, verdict)| lesson.part.settled(&entries, &verdict)))
        };
        let right = *question.confirmed.get_or_try_init(confirm).await?;
        if let Some(right) = right {
            record_votes(state, question, right);
        }
        return Ok(Some(Answering { run, right }));
    }
    Ok(latest)
}

/// Adds an answered question to the guests' scores.
fn record_votes(state: &AppState, question: &Question, right: usize) {
    let address = match &question.lesson {
        Some(lesson) => lesson.link.clone(),
        None => lab_address(&question.spec, View::Lanes, &state.lab.catalog()),
    };
    let was_right = |guest: Uuid| Some(question.choice(&guest.simple().to_string())? == right);
    state.class.roster.record_votes(&address, was_right);
}

/// Renders the previous question's result.
async fn previous_result(state: &AppState, voter: &str) -> Result<Option<AnyView>, ApiError> {
    let Some(question) = state.class.ballot.before() else { return Ok(None) };
    let run = answer(state, &question).await?;
    Ok(run.map(|run| views::before(&question, question.choice(voter), &run, &state.lab.catalog())))
}

async fn vote(
    State(state): State<AppState>,
    layout: Layout,
    RawQuery(query): RawQuery,
    headers: HeaderMap,
    Form(VoteForm { question, guess }): Form<VoteForm>,
) -> Result<Response, ApiError> {
    if state.share.is_none() {
        return Err(not_shared(VOTE));
    }
    let voter = voter_id(&headers).unwrap_or_else(|| Uuid::new_v4().simple().to_string());
    let current = state.class.ballot.question().filter(|current| current.number == question);
    let choice =
        current.map(|current| wording::answers(&current).iter().position(|(name, _)| *name == guess));
    let problem = match choice {
        None => CLOSED,
        Some(None) => "That is not one of the answers.",
        Some(Some(choice)) => match state.class.ballot.choose(question, &voter, choice) {
            Ok(()) => {
                state.class.roster.touch();
                let mut response_headers = HeaderMap::new();
                cookies::set(&mut response_headers, VOTER_COOKIE, &voter, VOTE);
                return Ok((response_headers, Redirect::to(&address(query.as_deref()))).into_response());
            }
            Err(VoteRejection::Passed) => CLOSED,
            Err(VoteRejection::Begun) => "Voting closed when the run started.",
            Err(VoteRejection::Full) => "This question has reached its limit of votes.",
        },
    };
    let back = address(query.as_deref());
    let body = view! {
        <Alert text=problem />
        <div class="actions"><LinkButton href=back label="Back to the question" /></div>
    };
    Ok(layout.polled("Vote not counted", POLL_INTERVAL_S, body).into_response())
}

/// Renders the page on which the teacher chooses the next question.
async fn choose(
    State(state): State<AppState>,
    layout: Layout,
    headers: HeaderMap,
) -> Result<Html<String>, ApiError> {
    require_teacher(&state, &headers)?;
    Ok(layout.page("Ask the class", views::questions(&state.lab.catalog(), None, String::new())))
}

async fn ask(
    State(state): State<AppState>,
    layout: Layout,
    headers: HeaderMap,
    Form(QuestionForm { link }): Form<QuestionForm>,
) -> Result<Response, ApiError> {
    require_teacher(&state, &headers)?;
    match put_to_the_room(&state, &link, true) {
        Ok(()) => {
            // A stop's own question, asked again, does not interrupt the talk.
            let of_stop = state.class.current_stop().filter(|stop| stop.ask);
            let of_stop = of_stop.and_then(|stop| Question::at(&stop.link, &state.lab).ok());
            let is_of_stop =
                of_stop.zip(state.class.ballot.question()).is_some_and(|(own, asked)| own.is_same_as(&asked));
            state.class.set_interruption((!is_of_stop).then_some(link));
            state.class.roster.move_projector(VOTE.to_owned());
            Ok(Redirect::to(VOTE).into_response())
        }
        Err(sentence) => {
            let body = views::questions(&state.lab.catalog(), Some(sentence), link);
            Ok(layout.page("Ask the class", body).into_response())
        }
    }
}

/// Returns the view that a lab page's address selects.
pub(super) fn picture_of(link: &str) -> View {
    View::named(&query_value(link, PICTURE_KEY).unwrap_or_default())
}
