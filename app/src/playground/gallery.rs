//! Shows the examples: a list of problems, and each problem's bug, wrong fix and right fixes.

use leptos::prelude::*;

use super::state::Playground;
use super::{labels, link};
use crate::client::scripts::{Example, Problem};
use crate::platform::reactive::{Each, piece, press, text};
use crate::ui::widgets::option;

const OWN_SCRIPT_HINT: &str =
    "Choose an example to see a well-known race, a fix that still breaks, and a fix that holds.";

pub fn gallery(page: Playground) -> AnyView {
    let current = Memo::new(move |_| {
        // An edited example is the user's own script, and the cards no longer describe it.
        let example = page.example.get().filter(|example| page.text.with(|text| *text == example.text))?;
        page.problems.with(|all| all.iter().find(|problem| problem.examples.contains(&example)).cloned())
    });
    let choose = move |name: String| {
        let first =
            |all: &Vec<Problem>| all.iter().find(|problem| problem.name == name)?.examples.first().cloned();
        if let Some(example) = page.problems.with_untracked(first) {
            link::open_example(page, example);
        }
    };
    let description = text(move || match current.get() {
        Some(problem) => problem.description,
        None if page.is_ready.get() => OWN_SCRIPT_HINT.to_owned(),
        None => String::new(),
    });
    let cards = piece(move || {
        let examples = current.get().map(|problem| problem.examples).unwrap_or_default();
        examples.into_iter().map(|example| card(page, example)).each()
    });
    view! {
        <section class="sql-gallery" aria-label="Examples">
            <div class="sql-problem">
                <label for="sql-problem">"Example"</label>
                <select id="sql-problem" data-testid="sql-problem" on:change=move |event| choose(event_target_value(&event))>
                    {piece(move || options(page, current.get().map(|problem| problem.name)))}
                </select>
                <p class="quiet">{description}</p>
            </div>
            <div class="sql-cards">{cards}</div>
        </section>
    }
    .into_any()
}

/// The problems, grouped by their database.
fn options(page: Playground, current: Option<String>) -> Vec<AnyView> {
    let problems = page.problems.get();
    let entry = |problem: &Problem| {
        option(problem.name.clone(), problem.title.clone(), current.as_ref() == Some(&problem.name))
    };
    let group = |(name, _): (&str, &str)| {
        let label = labels::database_option(name, page.why_unavailable(name).is_none());
        let is_on_it =
            |problem: &&Problem| problem.examples.first().is_some_and(|first| first.database == name);
        let options = problems.iter().filter(is_on_it).map(entry).each();
        view! { <optgroup label=label>{options}</optgroup> }.into_any()
    };
    let own = current.is_none().then(|| option(String::new(), "Your own script".to_owned(), true));
    own.into_iter().chain(labels::DATABASES.map(group)).collect()
}

fn card(page: Playground, example: Example) -> AnyView {
    let Example { name, title, description, role, text: script, .. } = example.clone();
    let pressed = text(move || if page.text.with(|text| *text == script) { "true" } else { "false" });
    let role_title = role_text(&role);
    view! {
        <button
            type="button"
            class="sql-card"
            data-testid=format!("sql-example-{name}")
            data-tone=if role == "fix" { "good" } else { "bad" }
            aria-pressed=pressed
            on:click=press(move || link::open_example(page, example.clone()))
        >
            <span class="sql-card-kind">{role_title}</span>
            <b>{title}</b>
            <span class="sql-card-text">{description}</span>
        </button>
    }
    .into_any()
}

/// What an example shows of its problem.
fn role_text(role: &str) -> &'static str {
    match role {
        "bug" => "The bug",
        "wrong-fix" => "A fix that still breaks",
        _ => "A fix that holds",
    }
}
