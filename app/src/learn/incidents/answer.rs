//! Renders the diagnoses that a learner chooses from, and the verdict on the fix that they deployed last.

use leptos::prelude::*;
use model::shop::incidents::{Attempt, Choice, Incident};

use super::rows;
use super::state::{Deployment, Investigation};
use crate::learn::incidents;
use crate::pictures::step_view::with_code;
use crate::platform::browser;
use crate::platform::reactive::{Each, attribute, effect, piece, press};

const QUESTION: &str = "What happened?";
const RULES: &str = "The same fault then happens again, and the tables decide whether your fix helped.";
const DEPLOYING: &str = "Deploying the fix. The same fault happens again\u{2026}";

/// The id of the element that announces a deployment and its verdict.
const STATUS: &str = "incident-status";

/// Renders each diagnosis as a button that deploys its fix.
pub fn choices(page: Investigation) -> AnyView {
    let button = |choice: &'static Choice| {
        let helped = attribute(move || page.grade(choice).map(|helped| helped.to_string()));
        let disabled = attribute(move || page.is_deploying().then_some("true"));
        let mark = piece(move || {
            let label = if page.grade(choice)? { "helped" } else { "did not help" };
            Some(view! { <span class="incident-mark">{label}</span> })
        });
        let deploy = press(move || page.deploy(choice));
        view! {
            <button type="button" class="incident-fix" data-testid="incident-fix" data-fix=choice.name data-helped=helped aria-disabled=disabled on:click=deploy>
                <b>{choice.cause}</b>" "<span class="button">{choice.button}</span>" "{mark}
            </button>
        }
    };
    let buttons = page.incident.choices.iter().copied().map(button).each();
    view! { <section class="panel incident-choices" on:click:capture=browser::ignore_double_click><h2>{QUESTION}</h2>{buttons}<p class="quiet">{RULES}</p></section> }
        .into_any()
}

/// Renders the state of the latest deployment, and keeps it in view. `next` draws the link that follows a solved case.
pub fn verdict(page: Investigation, next: fn(&Incident) -> AnyView) -> AnyView {
    effect(move || {
        if let Some(latest) = page.latest.get() {
            // The solution follows below the verdict.
            let to_top = matches!(latest, Deployment::Graded(_, attempt) if attempt.solution.is_some());
            browser::scroll_soon(STATUS, to_top);
        }
    });
    let status = piece(move || match page.latest.get() {
        None => ().into_any(),
        Some(Deployment::Running) => view! { <p class="incident-verdict">{DEPLOYING}</p> }.into_any(),
        Some(Deployment::Failed(failure)) => {
            let sentence = not_graded(&failure.detail);
            view! { <p class="incident-verdict" data-testid="incident-failure">{sentence}</p> }.into_any()
        }
        Some(Deployment::Graded(choice, attempt)) => {
            let is_finished = page.solution.with(Option::is_some) && !page.asks_scope();
            let onward = is_finished.then(|| next(page.incident));
            graded(page.incident, choice, &attempt, page.work.with_untracked(|work| work.tries), onward)
        }
    });
    view! { <div id=STATUS aria-live="polite">{status}</div> }.into_any()
}

fn graded(
    incident: &'static Incident,
    choice: &Choice,
    attempt: &Attempt,
    tries: u32,
    onward: Option<AnyView>,
) -> AnyView {
    let is_solved = attempt.solution.is_some();
    let sentence =
        verdict_text(is_solved.then_some(tries), choice.deployed, &(incident.report)(&attempt.outcome));
    let hint = (!is_solved).then(|| view! { <p>{with_code(incident.hint)}</p> });
    let struck = rows::excerpt(&attempt.rows, incident.tables);
    view! {
        <div class="incident-verdict" data-testid="incident-verdict" data-solved=is_solved.to_string() data-tries=tries.to_string()>
            <div>
                <h2>{sentence}</h2>
                {hint}
                <details><summary>"The rows after the second fault"</summary>{struck}</details>
            </div>
            {onward}
        </div>
    }
    .into_any()
}

fn not_graded(reason: &str) -> String {
    format!("Your fix was not graded. {reason} Deploy it again.")
}

fn verdict_text(solved_at_try: Option<u32>, deployed: &str, report: &str) -> String {
    format!(
        "{}. {deployed}, {report}.",
        solved_at_try.map_or_else(|| incidents::NOT_SOLVED.to_owned(), incidents::solved_at)
    )
}
