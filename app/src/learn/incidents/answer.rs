//! Renders the diagnoses that a learner chooses from, and the verdict on the fix that they deployed last.

use leptos::prelude::*;
use model::shop::incidents::{Attempt, Choice, Incident};

use super::rows;
use super::state::{Deployment, Investigation};
use crate::parts::step_view::with_code;
use crate::platform::browser;
use crate::platform::reactive::{Each, attribute, effect, piece, press};
use crate::words::incidents as words;

/// The id of the element that announces a deployment and its verdict.
const STATUS: &str = "incident-status";

/// Renders each diagnosis as a button that deploys its fix.
pub fn choices(page: Investigation) -> AnyView {
    let button = |choice: &'static Choice| {
        let helped = attribute(move || page.grade(choice).map(|helped| helped.to_string()));
        let disabled = attribute(move || page.is_deploying().then_some("true"));
        let mark = piece(move || {
            let label = if page.grade(choice)? { words::HELPED } else { words::DID_NOT_HELP };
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
    view! { <section class="panel incident-choices"><h2>{words::QUESTION}</h2>{buttons}<p class="quiet">{words::RULES}</p></section> }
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
        Some(Deployment::Running) => view! { <p class="incident-verdict">{words::DEPLOYING}</p> }.into_any(),
        Some(Deployment::Failed(failure)) => {
            let sentence = words::not_graded(&failure.detail);
            view! { <p class="incident-verdict" data-testid="incident-failure">{sentence}</p> }.into_any()
        }
        Some(Deployment::Graded(choice, attempt)) => {
            let is_finished = page.solution.with(Option::is_some) && !page.asks_scope();
            let onward = is_finished.then(|| next(page.incident));
            graded(page.incident, choice, &attempt, page.tries.get(), onward)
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
        words::verdict(is_solved.then_some(tries), choice.deployed, &(incident.report)(&attempt.outcome));
    let hint = (!is_solved).then(|| view! { <p>{with_code(incident.hint)}</p> });
    let struck = rows::excerpt(&attempt.rows, incident.tables);
    view! {
        <div class="incident-verdict" data-testid="incident-verdict" data-solved=is_solved.to_string() data-tries=tries.to_string()>
            <div>
                <h2>{sentence}</h2>
                {hint}
                <details><summary>{words::SECOND_STRIKE}</summary>{struck}</details>
            </div>
            {onward}
        </div>
    }
    .into_any()
}
