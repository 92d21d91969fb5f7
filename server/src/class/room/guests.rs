//! Renders the live part of the teacher's page: the guests, their votes and their progress.

use leptos::prelude::*;

use crate::class::activity::{Activity, Kind};
use crate::class::ballot::Question;
use crate::class::progress::{self, ASSIGN, ATTEMPTS};
use crate::class::roster::{GUESTS_MAX, GuestStatus, Mark, Progress};
use crate::state::AppState;

/// The current activity with its count, and a row for each guest. Those who are stuck come first.
pub(super) fn overview(state: &AppState) -> AnyView {
    let (activity, mut guests) = (state.class.roster.activity(), state.class.roster.guests());
    guests.sort_by_key(|guest| guest.progress != Some(Progress::Stuck));
    let question = state.class.ballot.question().filter(|_| activity.kind == Kind::Vote);
    let count = match &question {
        Some(question) => Some(turnout(question, &guests)),
        None => activity
            .is_task()
            .then(|| format!("{}: {}", activity.title, progress::headline(&activity, &guests))),
    };
    let rows: Vec<AnyView> = guests.iter().map(|guest| row(guest, question.as_ref())).collect();
    let table = (!rows.is_empty()).then(|| {
        view! {
            <table class="guests" data-testid="room-guests">
                <thead><tr><th>"Guest"</th><th>"Now"</th><th>"Attempts"</th><th>"Solved"</th></tr></thead>
                <tbody>{rows}</tbody>
            </table>
        }
        .into_any()
    });
    let full = (guests.len() >= GUESTS_MAX).then(
        || view! { <p>{format!("The list is full at {GUESTS_MAX}. Further guests take part unlisted.")}</p> },
    );
    view! {
        <section class="overview" aria-labelledby="attendance">
            <h2 id="attendance" data-testid="room-attendance">{progress::attendance(&guests)}</h2>
            <p role="status" class="question" data-testid="room-count">{count}</p>
            <div>{state.class.roster.shown().map(|_| progress::hide_button())}</div>
            <div>{table}{full}</div>
        </section>
    }
    .into_any()
}

fn has_voted(question: &Question, guest: &GuestStatus) -> bool {
    question.choice(&guest.id.simple().to_string()).is_some()
}

/// The votes cast, of those and the guests who are here and have yet to vote.
fn turnout(question: &Question, guests: &[GuestStatus]) -> String {
    let missing = guests.iter().filter(|guest| guest.online && !has_voted(question, guest)).count();
    format!("{} of {} voted", question.votes(), question.votes() + missing)
}

/// A guest's row. It says whether they have voted, but not how.
fn row(guest: &GuestStatus, question: Option<&Question>) -> AnyView {
    let now = match (guest.progress, question) {
        (Some(progress), _) => progress::label(progress),
        (None, Some(question)) if has_voted(question, guest) => "Voted",
        (None, _) => "",
    };
    let attempts = guest.attempts.iter().map(|attempt| {
        let result = match attempt.graded.mark {
            Mark::Right => "right",
            Mark::Wrong => "wrong",
            Mark::Undecided => "undecided",
        };
        view! { <a href=format!("{ATTEMPTS}{}", attempt.number)>{result}</a> }.into_any()
    });
    let attempts: Vec<AnyView> = attempts.collect();
    // Challenges and incidents keep no attempts that could be opened.
    let failures = attempts.is_empty().then(|| tries(guest));
    let (name, offline) = (guest.name.clone(), (!guest.online).then(|| view! { <small>" offline"</small> }));
    view! {
        <tr>
            <th scope="row"><bdi>{name}</bdi>{offline}</th>
            <td data-now=now>{now}</td>
            <td class="attempts">{attempts}{failures}</td>
            <td>{guest.solved.len()}</td>
        </tr>
    }
    .into_any()
}

fn tries(guest: &GuestStatus) -> String {
    match (guest.progress == Some(Progress::Solved), guest.failures) {
        (true, 0) => "1 try".to_owned(),
        (true, wrong) => format!("{} tries, {wrong} wrong", wrong.saturating_add(1)),
        (false, 0) => String::new(),
        (false, wrong) => format!("{wrong} wrong"),
    }
}

/// The form that assigns a task without a talk.
pub(super) fn assignment_form(state: &AppState) -> AnyView {
    let tasks = Activity::tasks(state);
    let options = |kind: Kind| -> Vec<AnyView> {
        let option = |task: &Activity| {
            view! { <option value=task.page.clone()>{task.title.clone()}</option> }.into_any()
        };
        tasks.iter().filter(|task| task.kind == kind).map(option).collect()
    };
    view! {
        <form method="post" action=ASSIGN>
            <label for="task">"Task"</label>
            <select id="task" name="page">
                <optgroup label="Exercises">{options(Kind::Exercise)}</optgroup>
                <optgroup label="Challenges">{options(Kind::Challenge)}</optgroup>
                <optgroup label="Incidents">{options(Kind::Incident)}</optgroup>
            </select>
            <button class="button">"Assign"</button>
        </form>
    }
    .into_any()
}
