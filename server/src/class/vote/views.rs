//! Renders the parts of the vote's pages.

use app::frame::clicker::{Offer, Sentence, Step};
use app::labs::predict::Guess;
use app::labs::state::draft::{PRESENTED, START_KEY};
use app::labs::summary;
use app::routes::address::PICTURE_KEY;
use app::ui::labels::ORDER;
use leptos::prelude::*;
use model::journal::verdict::Verdict;
use model::journal::wire::{RunSummary, View};
use model::spec::catalog::Catalog;
use model::spec::query::workbench_address;
use model::spec::schedule::Choice;
use model::spec::{FaultKind, InjectedFault, Spec};

use super::super::ballot::{Question, choice_of};
use super::{ASK, FROM_WALL, RUN, SEE, wording};
use crate::class::links::{DASHBOARD, LESSONS, PART, check_engines, path_of};
use crate::class::plain::{Alert, Count, LinkButton, with_code};

/// The maximum number of recorded steps to list.
const CHOICES_MAX: usize = 12;
/// The scenario whose strategies are isolation levels.
const ANOMALIES: &str = "anomalies";
const RUN_AGAIN: &str = "Run it again";

/// The run that answers a question.
pub(super) struct Answering {
    pub run: RunSummary,
    /// The index of the right answer; `None` while the run is in progress, or if it is inconclusive.
    pub right: Option<usize>,
}

/// A lesson's paragraphs.
pub(super) fn paragraphs(texts: &[String]) -> AnyView {
    let paragraph = |text: &String| view! { <p>{with_code(&wording::without_terms(text))}</p> }.into_any();
    view! { <div class="asked">{texts.iter().map(paragraph).collect::<Vec<_>>()}</div> }.into_any()
}

/// Describes the run while voting is open. The preview's SQL replaces the strategy's title, which often reveals the answer.
pub(super) fn situation(spec: &Spec, preview: Option<&str>, catalog: &Catalog) -> AnyView {
    // Without a preview, or without the isolation level, voters could only guess.
    let needs_title = preview.is_none() || spec.scenario == ANOMALIES;
    let strategy = catalog.strategy(&spec.scenario, &spec.strategy).filter(|_| needs_title);
    let strategy = strategy.map(|card| format!(" Strategy: {}.", card.title)).unwrap_or_default();
    let situation = format!("{}{strategy}", wording::of(&spec.scenario).situation);
    let preview = preview.map(picture);
    view! { <p>{situation}</p> {fact_list(spec, catalog)} {preview} }.into_any()
}

/// Wraps the HTML of a timeline.
pub(super) fn picture(html: &str) -> AnyView {
    view! { <div class="run-preview" inner_html=html.to_owned()></div> }.into_any()
}

/// Plays the rest of the run on the projector. The style sheet shows one frame after another.
pub(super) fn playing(question: &Question, frames: &[String]) -> AnyView {
    let frame = |(index, html): (usize, &String)| {
        let is_passing = index + 1 < frames.len();
        view! { <div style=format!("--frame:{index}") inert=is_passing inner_html=html.clone()></div> }
            .into_any()
    };
    let frames = Vec::from_iter(frames.iter().enumerate().map(frame));
    view! {
        <div class="wall playing">
            {prompt(question)}
            <div class="run-preview frames" data-testid="vote-run">{frames}</div>
            <p role="status" data-testid="vote-closed">"Voting is closed. Next shows who was right."</p>
            {offer(Step::Reveal, &wording::question(question))}
        </div>
    }
    .into_any()
}

/// Offers the page's next step to a clicker, and its sentence to the desk.
fn offer(next: Step, sentence: &str) -> AnyView {
    Offer { next, sentence: Sentence::plain(sentence.replace('`', "")), ..Offer::default() }.embed()
}

fn prompt(question: &Question) -> AnyView {
    view! { <p class="question">{with_code(&wording::question(question))}</p> }.into_any()
}

/// Describes the run after voting has closed, including how its strategy works.
pub(super) fn about(spec: &Spec, catalog: &Catalog) -> AnyView {
    let explanation =
        catalog.scenario(&spec.lab, &spec.scenario).map(|card| view! { <p>{card.description.clone()}</p> });
    let strategy = catalog.strategy(&spec.scenario, &spec.strategy).map(|card| {
        view! { <p><strong>{format!("{}.", card.title)}</strong>{format!(" {}", card.idea)}</p> }
    });
    view! { <div class="asked">{explanation}{strategy}{fact_list(spec, catalog)}</div> }.into_any()
}

fn fact_list(spec: &Spec, catalog: &Catalog) -> AnyView {
    let items = facts(spec, catalog)
        .into_iter()
        .map(|(label, value)| view! { <li>{format!("{label}: {value}")}</li> });
    view! { <ul class="facts">{items.collect_view()}</ul> }.into_any()
}

/// The facts needed for a prediction: the workload, the faults and the interleaving.
fn facts(spec: &Spec, catalog: &Catalog) -> Vec<(String, String)> {
    // Omit crashes of actors that this strategy does not have, such as the relay.
    let (mut spec, actors) = (spec.clone(), lab_runner::actors(spec));
    spec.faults.retain(|fault| fault.kind != FaultKind::Crash || actors.contains(&fault.at.actor));
    let mut facts = summary::facts(&spec, catalog);
    // Avoid "Buyers: 2 buyers" and the URL syntax of steps.
    for (label, value) in &mut facts {
        let counted = value.split_once(' ').filter(|(_, unit)| label.to_lowercase().starts_with(unit));
        let bare = counted.map_or(value.as_str(), |(number, _)| number);
        *value = bare.split(", ").map(in_words).collect::<Vec<_>>().join(", ");
    }
    let restarts = |crash: &InjectedFault| crash.kind == FaultKind::Crash && crash.for_ms.is_none();
    if spec.faults.iter().any(restarts) {
        facts
            .push(("After a crash".to_owned(), "the process restarts with only its stored state".to_owned()));
    }
    let choices = spec.schedule.choices().iter().take(CHOICES_MAX);
    let order: Vec<String> = choices.map(|Choice { actor, label, .. }| format!("{actor} {label}")).collect();
    if !order.is_empty() {
        facts.push((ORDER.to_owned(), order.join(", ")));
    }
    facts
}

/// Spells out a step such as `consumer-1/ack#1`; other text is unchanged.
fn in_words(step: &str) -> String {
    match step.parse() {
        Ok(Choice { actor, label, occurrence: 1 }) => format!("the first {label} of {actor}"),
        Ok(Choice { actor, label, occurrence }) => format!("{label} number {occurrence} of {actor}"),
        Err(_) => step.to_owned(),
    }
}

/// Renders a participant's view: the buttons, which post to `to`, or the result.
pub(super) fn voters_part(
    question: &Question,
    own_vote: Option<usize>,
    run: Option<&Answering>,
    catalog: &Catalog,
    to: String,
) -> AnyView {
    if !question.is_open() {
        let feedback = match own_vote {
            Some(own_vote) => vote_feedback(question, own_vote, run),
            None => view! { <p class="no-vote">"You did not vote."</p> }.into_any(),
        };
        let result = run_result(question, run, catalog, None);
        return (prompt(question), result, feedback, bars(question, run)).into_any();
    }
    let buttons = wording::shown_answers(question).into_iter().map(|(choice, (name, text))| {
        let (class, pressed) =
            if own_vote == Some(choice) { ("button primary", "true") } else { ("button", "false") };
        // Without scripts a vote loads the page again, and on a phone the answers may be below the first screen.
        let is_own = own_vote == Some(choice);
        view! { <button name="guess" value=name autofocus=is_own aria-pressed=pressed class=class>{with_code(&text)}</button> }
    });
    let confirmation = own_vote.map(
        |_| view! { <p role="status">"Your vote is recorded. You can change it until the run starts."</p> },
    );
    view! {
        {prompt(question)}
        <form method="post" action=to class="ballot" data-several=question.lesson.is_some()>
            <input type="hidden" name="question" value=question.number.to_string() />
            {buttons.collect_view()}
        </form>
        {confirmation}
    }
    .into_any()
}

/// Renders a participant's view between the start of the run and the teacher's Next.
pub(super) fn awaiting_result(question: &Question, own_vote: Option<usize>) -> AnyView {
    let own_vote = own_vote.map(|own_vote| vote_feedback(question, own_vote, None));
    let status = view! { <p role="status" data-testid="vote-closed">"Voting is closed. Watch the run on the teacher's screen."</p> };
    (prompt(question), own_vote, status).into_any()
}

/// Summarises the previous question, in case a voter missed its result.
pub(super) fn before(
    question: &Question,
    own_vote: Option<usize>,
    run: &Answering,
    catalog: &Catalog,
) -> AnyView {
    let strategy = catalog.strategy(&question.spec.scenario, &question.spec.strategy);
    let strategy = strategy.map(|card| card.title.as_str()).unwrap_or_default();
    let asked = with_code(&format!("Previous question ({strategy}): {}", wording::question(question)));
    let feedback = own_vote.map(|own_vote| vote_feedback(question, own_vote, Some(run)));
    view! { <hr /> <p>{asked}</p> {run_result(question, Some(run), catalog, None)} {feedback} }.into_any()
}

/// The address of the lab page that plays a vote's run.
pub(in crate::class) fn lab_address(spec: &Spec, picture: View, catalog: &Catalog) -> String {
    workbench_address(spec, catalog) + &picture_pair(picture)
}

/// The end of an address that selects a view. The addresses of specs and of questions always have a query.
fn picture_pair(picture: View) -> String {
    match picture {
        View::Lanes => String::new(),
        other => format!("&{PICTURE_KEY}={}", other.name()),
    }
}

/// Renders the teacher's view: the join code and the vote count, or the result.
pub(super) fn teachers_part(
    question: &Question,
    run: Option<&Answering>,
    catalog: &Catalog,
    attendance: String,
    join_instructions: AnyView,
) -> AnyView {
    let address = lab_address(&question.spec, question.picture, catalog);
    let start = format!("{address}&{START_KEY}=1&{}", PRESENTED.trim_start_matches('?'));
    let action = format!("{RUN}?{FROM_WALL}");
    let run_button = |label: &'static str| {
        if question.plays_in_place() {
            view! { <button id="run" formaction=action.clone() class="button primary">{label}</button> }
                .into_any()
        } else {
            view! { <a id="run" href=start.clone() class="button primary">{label}</a> }.into_any()
        }
    };
    let run_step = |label: &str| {
        if question.plays_in_place() {
            Step::Post { label: label.to_owned(), address: action.clone() }
        } else {
            Step::Open { label: label.to_owned(), address: start.clone() }
        }
    };
    if question.is_open() {
        let answers = question.lesson.as_ref().map(|_| {
            let answers = wording::shown_answers(question).into_iter();
            let answers: Vec<AnyView> =
                answers.map(|(_, (_, text))| view! { <li>{with_code(&text)}</li> }.into_any()).collect();
            view! { <ul class="answers">{answers}</ul> }.into_any()
        });
        return view! {
            {prompt(question)}
            {answers}
            <div class="turnout">{count(question)}<p>{attendance}</p></div>
            <form method="post" class="actions">
                {run_button("Run it")}
                <LinkButton href=ASK label="Ask another question" />
                <small>"After the run, the next step shows who was right."</small>
            </form>
            {join_instructions}
            {offer(run_step("Close the vote, and run it"), &wording::question(question))}
        }
        .into_any();
    }
    // The votes are kept, and the next run answers the question.
    let is_unanswered =
        run.is_none_or(|Answering { run, .. }| run.verdict.is_some() && outcome(run).is_none());
    let (again, next) = if is_unanswered && question.takes_runs() {
        (Some(run_button(RUN_AGAIN)), run_step(RUN_AGAIN))
    } else {
        (None, Step::Leave)
    };
    let scene = question.lesson.as_ref().map(|lesson| {
        let href = match lesson.scene {
            Some(scene) => format!("{DASHBOARD}{PRESENTED}&scene={}", scene.name),
            None => format!("{}{PRESENTED}", path_of(&lesson.link)),
        };
        view! { <LinkButton href label="Show the scene" /> }
    });
    let link = question
        .lesson
        .as_ref()
        .map_or(address, |lesson| lesson.link.clone() + &picture_pair(question.picture));
    view! {
        {prompt(question)}
        {run_result(question, run, catalog, Some(SEE))}
        {bars(question, run)}
        <form method="post" action=ASK>
            {again}
            {scene}
            <button name="link" value=link class="button">"Ask it again"</button>
            <LinkButton href=ASK label="Ask another question" />
        </form>
        {offer(next, &result_text(question, run, catalog))}
    }
    .into_any()
}

/// Renders the vote count. The distribution stays hidden until the run starts, so that it does not sway voters.
pub(super) fn count(question: &Question) -> AnyView {
    let text = match question.votes() {
        1 => "1 vote".to_owned(),
        count => format!("{count} votes"),
    };
    view! { <Count text /> }.into_any()
}

/// Renders the run's result so far. It links to `link`, or else to the run's page.
fn run_result(
    question: &Question,
    run: Option<&Answering>,
    catalog: &Catalog,
    link: Option<&str>,
) -> AnyView {
    let words = with_code(&result_text(question, run, catalog));
    let Some(Answering { run, .. }) = run else { return view! { <p>{words}</p> }.into_any() };
    let href = link.map_or_else(|| format!("/runs/{}", run.id), str::to_owned);
    view! { <p role="status" class="came-out"><strong>{words}</strong> " " <a href=href>"View the run"</a></p> }.into_any()
}

fn result_text(question: &Question, run: Option<&Answering>, catalog: &Catalog) -> String {
    let Some(Answering { run, right }) = run else { return "The run was deleted.".to_owned() };
    let is_lesson = question.lesson.is_some();
    let right = right.and_then(|right| wording::answers(question).into_iter().nth(right));
    match (outcome(run).filter(|_| !is_lesson), &run.verdict) {
        _ if is_lesson && right.is_some() => format!("The answer: {}.", right.unwrap_or_default().1),
        (Some(Guess::Holds), _) => "Yes: all invariants held in this run.".to_owned(),
        (Some(_), Some(verdict)) => format!("No: {}.", breaches(verdict, catalog)),
        _ if run.verdict.is_some() => {
            "No result: the run was interrupted, or its journal is inconclusive.".into()
        }
        _ => "The run is in progress. The result will appear here.".into(),
    }
}

/// The violations, each in a word or two.
fn breaches(verdict: &Verdict, catalog: &Catalog) -> String {
    let words = |(name, _): &(String, String)| catalog.invariant(name).map(|card| card.breach.clone());
    verdict.broken().iter().filter_map(words).collect::<Vec<_>>().join(", ")
}

/// The correct answer, or `None` if the run is in progress or inconclusive.
pub(super) fn outcome(run: &RunSummary) -> Option<Guess> {
    let verdict = run.verdict.as_ref()?;
    if verdict.is_broken() {
        return Some(Guess::Breaks);
    }
    verdict.holds().then_some(Guess::Holds)
}

/// A voter's answer, and whether it was right.
fn vote_feedback(question: &Question, own_vote: usize, run: Option<&Answering>) -> AnyView {
    let (_, words) = wording::answers(question).into_iter().nth(own_vote).unwrap_or_default();
    let is_unsure = question.lesson.is_none() && own_vote == choice_of(Guess::Unknown);
    let (is_right, result) = match run.and_then(|run| run.right) {
        Some(right) if right == own_vote => (Some("true"), " You were right."),
        Some(_) if !is_unsure => (Some("false"), " The result was different."),
        _ => (None, ""),
    };
    let sentence = with_code(&format!("Your answer: {words}.{result}"));
    view! { <p class="own-vote" data-right=is_right>{sentence}</p> }.into_any()
}

/// Renders the distribution of votes.
fn bars(question: &Question, run: Option<&Answering>) -> AnyView {
    let (all, right) = (question.votes().max(1), run.and_then(|run| run.right));
    let bars = wording::shown_answers(question).into_iter().map(|(choice, (_, text))| {
        let (count, is_right) = (question.count_choice(choice), right == Some(choice));
        let label = with_code(&format!("{text}{}", if is_right { " \u{2713}" } else { "" }));
        view! {
            <dt>{label}</dt>
            <dd>
                <meter aria-hidden="true" data-right=is_right min="0" max=all.to_string() value=count.to_string()></meter>
                {count}
            </dd>
        }
    });
    view! { <dl class="votes">{bars.collect_view()}</dl> }.into_any()
}

/// Renders a button for each of the lessons' questions that this server can answer.
fn lesson_questions(catalog: &Catalog) -> Vec<AnyView> {
    let lessons = catalog.lessons.iter().filter_map(|lesson| {
        let parts = lesson.parts.iter().zip(1_usize..).filter(|(part, _)| check_engines(&part.spec, catalog).is_ok());
        let buttons = parts.map(|(part, number)| {
            let link = format!("{LESSONS}{}?{PART}={number}", lesson.name);
            let text = with_code(&wording::without_terms(&part.question));
            view! { <button name="link" value=link class="button">{text}</button> }.into_any()
        });
        let (buttons, title): (Vec<AnyView>, _) = (buttons.collect(), lesson.title.clone());
        (!buttons.is_empty()).then(|| {
            view! { <details><summary>{title}</summary><form method="post" data-several>{buttons}</form></details> }
                .into_any()
        })
    });
    lessons.collect()
}

/// Renders the lessons' questions, a button for each classic failure and its fix, and a field for any other run.
pub(super) fn questions(catalog: &Catalog, problem: Option<String>, link: String) -> AnyView {
    let choices = catalog.scenarios.iter().filter_map(|card| {
        let specs = [&card.example.strategy, &card.fix]
            .map(|strategy| Spec { strategy: strategy.clone(), ..card.example.clone() });
        let buttons = specs.iter().filter(|spec| check_engines(spec, catalog).is_ok()).map(|spec| {
            let title =
                catalog.strategy(&card.name, &spec.strategy).map_or(&spec.strategy, |card| &card.title);
            let (title, link) = (title.clone(), workbench_address(spec, catalog));
            view! { <button name="link" value=link class="button">{title}</button> }.into_any()
        });
        let buttons: Vec<AnyView> = buttons.collect();
        let title = card.title.clone();
        (!buttons.is_empty())
            .then(|| view! { <li><strong>{title}</strong><form method="post">{buttons}</form></li> })
    });
    view! {
        {problem.map(|text| view! { <Alert text /> })}
        <p>
            "Guests predict the outcome on their phones, and then see who was right. The run is shown when you start it."
        </p>
        <h2>"A question from a lesson"</h2>
        <div class="lesson-questions">{lesson_questions(catalog)}</div>
        <h2>"A yes-or-no question about any run"</h2>
        <form method="post">
            <label for="link">"Address of a lab page"</label>
            <input id="link" name="link" maxlength="8000" value=link required />
            <button class="button primary">"Ask"</button>
        </form>
        <p>"Or choose a run:"</p>
        <ul class="rows">{choices.collect_view()}</ul>
        <div class="actions"><LinkButton href="/room" label="Back to the desk" /></div>
    }
    .into_any()
}
