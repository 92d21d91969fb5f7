//! Shows the result of an attempt: a counterexample, the reasons for an undecided check, or the right answers.

use check_report::Verdict;
use check_report::exercise::{About, Grade, State, TitledSql};
use leptos::prelude::*;

use super::given;
use super::state::Exercise;
use crate::client::transport::Failure;
use crate::learn::exercises;
use crate::learn::path::{Kind, links};
use crate::learn::subject::{self, Page, Subject};
use crate::pictures::share;
use crate::pictures::step_view::{Headline, StepView, Trace};
use crate::pictures::timeline::{Timeline, TimelineView};
use crate::playground::labels::{self, interleavings};
use crate::playground::shown::Shown;
use crate::playground::{notes, story};
use crate::reference::recipes;
use crate::ui::units::count;

const RESULT: &str = "Result";
const STALE: &str = "You have edited the handler since this result.";
const UNDECIDED_NOTE: &str = "The check found no violation, but it could not prove that there is none. Only a proof solves an exercise.";
const NOT_GRADED_NOTE: &str = "This attempt counts as neither right nor wrong. Look for a fix whose write \
    does its own check, which SQLite can grade.";
const LATE_BEGIN: &str = "On PostgreSQL, reading in a transaction keeps no writer out. SQLite's single writer \
    would hide that, so your transaction begins after its first reads here.";
const SINGLE_WRITER: &str =
    "SQLite has one writer at a time. On PostgreSQL, a read does not keep other writers out.";
const RECIPE: &str = "Recipe for your own service";
const COUNTEREXAMPLE: &str = "Counterexample";

/// The id of the panel.
pub const PANEL: &str = "exercise-result";
const VERDICT: &str = "exercise-verdict";

#[component]
pub fn Outcome(page: Exercise, about: StoredValue<About>) -> impl IntoView {
    let (states, database) = about.with_value(|about| (about.states, about.database.title()));
    let verdict = move || match page.attempt.get().as_ref().map(|attempt| &attempt.result) {
        Some(Ok(grade)) => of_grade(grade, states),
        Some(Err(failure)) => of_failure(failure),
        None if page.is_solved.get() => banner(
            "none",
            RESULT,
            vec!["You have solved this exercise. Check your fix again to see the other answers.".to_owned()],
        ),
        None => banner("none", RESULT, vec![how_it_is_checked(states, database)]),
    };
    let details = move || {
        let attempt = page.attempt.get();
        let grade = attempt.as_ref().and_then(|attempt| attempt.result.as_ref().ok());
        match grade {
            Some(grade) if grade.solved => answers(page, about, grade),
            _ => (page.is_solved.get().then(|| onward(page, about)), grade.map(counterexample)).into_any(),
        }
    };
    view! {
        <section class="panel sql-result" id=PANEL aria-label=RESULT>
            <Show when=move || page.is_stale()>{notes::note("exercise-stale", STALE)}</Show>
            <div role="status">{verdict}</div>
            {details}
        </section>
    }
}

fn paragraphs(sentences: &[String]) -> Vec<AnyView> {
    sentences.iter().map(|sentence| view! { <p>{notes::with_code(sentence)}</p> }.into_any()).collect()
}

fn banner(kind: &'static str, title: &'static str, sentences: Vec<String>) -> AnyView {
    let tone = match kind {
        "solved" => Some("good"),
        "undecided" => Some("warning"),
        _ => None,
    };
    view! { <Headline testid=VERDICT kind tone title content=paragraphs(&sentences) /> }.into_any()
}

fn of_failure(failure: &Failure) -> AnyView {
    let (kind, title) = match failure.line {
        Some(_) => ("bad-script", "This SQL does not run"),
        None => ("error", labels::NO_RESULT),
    };
    banner(kind, title, vec![failure.detail.clone()])
}

fn of_grade(grade: &Grade, states: usize) -> AnyView {
    let report = &grade.report;
    if grade.solved {
        let sentences = match grade.preemptions_covered {
            None => vec![holds(grade.interleavings, states, &report.server)],
            Some(most) => vec![
                holds_within(most, grade.interleavings, states, &report.server),
                "A preemption is a switch away from a session that could have gone on.".to_owned(),
            ],
        };
        return banner("solved", exercises::SOLVED, sentences);
    }
    if grade.needs_postgres {
        let doubts = report.doubts.iter().map(|doubt| doubt_text(doubt.line, &doubt.message));
        return banner(
            "undecided",
            "Only PostgreSQL can grade this",
            doubts.chain([NOT_GRADED_NOTE.to_owned()]).collect(),
        );
    }
    let state = in_state(&grade.state.name);
    if report.verdict != Verdict::Broken {
        let reason = report.unfinished.as_ref().map(|unfinished| incomplete(&unfinished.reason));
        let doubts = report.doubts.iter().map(|doubt| doubt_text(doubt.line, &doubt.message));
        let sentences = [UNDECIDED_NOTE.to_owned()].into_iter().chain(reason).chain(doubts).chain([state]);
        return banner("undecided", "Undecided, so not solved", sentences.collect());
    }
    let cause = report
        .explanation
        .as_ref()
        .and_then(|explanation| Some(explanation.cause.as_ref()?.sentence.clone()));
    // A session whose last step failed has not caught the error.
    let errors = report.sessions.iter().filter_map(|session| {
        let last = report.counterexample.iter().rfind(|step| step.session == *session)?;
        Some(failed(session, &last.error.as_ref()?.message))
    });
    let mut sentences: Vec<String> = cause.into_iter().chain(errors.take(1)).collect();
    if grade.has_late_begin {
        sentences.push(LATE_BEGIN.to_owned());
    }
    let violation = report.violation();
    let content = paragraphs(&sentences);
    view! { <Headline testid=VERDICT kind="broken" title="Still broken" violation content /> }.into_any()
}

fn counterexample(grade: &Grade) -> AnyView {
    let shown = Shown::from(grade.report.clone());
    if shown.interleaving.steps.is_empty() {
        return ().into_any();
    }
    let trace = Trace::of_exercise(&shown.sessions, &shown.interleaving.steps, shown.cause());
    let timeline = Timeline::of_script(&trace, &shown.interleaving.steps);
    let (timeline, trace) = (timeline.map(|timeline| view! { <TimelineView timeline /> }), trace.folded());
    let final_rows = shown.rows();
    let starting_state = in_state(&grade.state.name);
    let share = share::control(move || {
        let mut story = story::of_exercise(&shown);
        story.notes.push(starting_state.clone());
        story
    });
    let State { name, rows, requests, .. } = grade.state.clone();
    let requests = requests.into_iter().filter(|request| !request.inputs.is_empty());
    let requests =
        requests.map(|request| view! { <li><b>{request.session}</b>" "<code>{request.inputs}</code></li> });
    view! {
        <h3>"Starting state"": "{name}</h3>
        {(!rows.is_empty()).then(|| given::code(&rows))}
        <ul class="exercise-requests">{requests.collect_view()}</ul>
        <div class="sql-row sql-trace-head"><h3>{COUNTEREXAMPLE}</h3>{share}</div>
        {timeline}
        <StepView trace label=COUNTEREXAMPLE testid="sql-lanes" rows=final_rows />
    }
    .into_any()
}

fn answers(page: Exercise, about: StoredValue<About>, grade: &Grade) -> AnyView {
    let is_warning = grade.may_need_sqlite;
    let caveat = grade.caveat.as_deref().or(is_warning.then_some(SINGLE_WRITER)).map(|caveat| {
        view! {
            <p class={if is_warning { "sql-note" } else { "quiet" }} data-testid="exercise-caveat">
                {is_warning.then(|| view! { <b>"Your fix may work only on SQLite. "</b> })}
                {notes::with_code(caveat)}
            </p>
        }
    });
    let answer = |answer: &TitledSql| view! { <h4>{answer.title.clone()}</h4>{given::code(&answer.sql)} };
    let answers = grade.answers.iter().map(answer).collect_view();
    view! {
        {caveat}
        {onward(page, about)}
        <div class="sql-block" data-testid="exercise-answers"><h3>"Right answers"</h3>{answers}</div>
    }
    .into_any()
}

/// The ways on from a solved exercise.
fn onward(page: Exercise, about: StoredValue<About>) -> AnyView {
    let name = page.name.get_value();
    let recipe = about.with_value(|about| about.recipe.clone()).map(|recipe| {
        let href = subject::link(
            Subject::of(Page::Exercise, &name),
            Page::Recipe,
            &recipe,
            recipes::address(&recipe),
        );
        view! { <a class="button" href=href data-testid="exercise-recipe">{RECIPE}</a> }
    });
    let skip = links::skip_to(Kind::Exercise, &name, "exercise-next");
    view! { <div class="sql-row">{links::next(Kind::Exercise, &name)}{recipe}{skip}</div> }.into_any()
}

/// Before the first attempt.
fn how_it_is_checked(states: usize, database: &str) -> String {
    let states = count(states as u64, "starting state", "starting states");
    format!("Edit the handler, then check it. It runs on {database} in many interleavings, from {states}.")
}

fn holds(runs: u64, states: usize, server: &str) -> String {
    let states = count(states as u64, "starting state", "starting states");
    format!("Your fix holds in all {}, from {states} on {server}.", interleavings(runs))
}

/// A fix whose search left out the interleavings with more preemptions.
fn holds_within(preemptions: usize, runs: u64, states: usize, server: &str) -> String {
    let preemptions = count(preemptions as u64, "preemption", "preemptions");
    let states = count(states as u64, "starting state", "starting states");
    format!(
        "Your fix holds in every interleaving with up to {preemptions}: {runs} runs, from {states} on {server}."
    )
}

fn in_state(name: &str) -> String {
    format!("Starting state: {name}.")
}

fn incomplete(reason: &str) -> String {
    format!("The search is incomplete, because {reason}. Use fewer or simpler statements.")
}

/// A doubt of the check. Line 0 is the exercise's own SQL.
fn doubt_text(line: usize, message: &str) -> String {
    match line {
        0 => format!("In the exercise's own SQL: {}.", message.trim_end_matches('.')),
        _ => crate::playground::labels::doubt(line, message),
    }
}

/// An uncaught error.
fn failed(session: &str, message: &str) -> String {
    format!("{session} ends with an error: {}.", message.trim_end_matches('.'))
}
