//! Gives the step view the script's program, and lets the user share the steps, or choose lanes or a transcript.

use std::sync::Arc;

use check_report::Verdict;
use leptos::prelude::*;

use super::shown::Shown;
use super::state::{Playground, is_spec};
use super::{labels, link, story};
use crate::client::scripts::Example;
use crate::pictures::share::{self, Story};
use crate::pictures::step_view::{self, Layout, Program, Rows, StepView, Trace};
use crate::platform::reactive::Live;
use crate::ui::switch::Switch;

/// The two views of an interleaving.
const VIEWS: [&str; 2] = ["Lanes", "Transcript"];

/// The controls above the steps. `shown` gives the interleaving that is on screen.
pub fn tools(page: Playground, shown: impl Fn() -> Option<Arc<Shown>> + 'static) -> AnyView {
    let share =
        share::control_with_link(move || shown().map(|shown| shared(page, &shown)).unwrap_or_default());
    view! { <div class="sql-row">{view_switch(page)}{share}</div> }.into_any()
}

fn shared(page: Playground, shown: &Shown) -> Story {
    let mut story = story::of_script(shown);
    if shown.verdict == Some(Verdict::Broken) {
        story.fix.extend(gallery_fix(page, &shown.database));
    }
    story.link = Some(link::of_submitted(page, &shown.database));
    story
}

/// The tested fix of the script that ran, if that is one of the gallery's, on the database that it is written for.
fn gallery_fix(page: Playground, database: &str) -> Option<String> {
    let submitted = page.submitted.get()?;
    page.problems.with(|problems| {
        let is_submitted = |example: &Example| example.text == submitted.text && example.database == database;
        let problem = problems.iter().find(|problem| problem.examples.iter().any(is_submitted))?;
        let fix =
            problem.examples.iter().find(|example| example.role == "fix" && example.database == database)?;
        Some(format!("{}. {}", fix.title.trim_end_matches('.'), fix.description))
    })
}

fn view_switch(page: Playground) -> AnyView {
    let chosen: Live<usize> = Arc::new(move || usize::from(!page.shows_lanes.get()));
    let turn = Callback::new(move |side: usize| page.shows_lanes.set(side == 0));
    let sides: &'static [&'static str] = &VIEWS;
    view! { <Switch testid="sql-view" name="View" sides=sides chosen=chosen turn=turn /> }.into_any()
}

/// The step view, in the layout that the user has chosen (tracked).
pub fn steps(page: Playground, trace: Trace, program: Option<Program>, rows: Option<Rows>) -> AnyView {
    let (layout, testid) = if page.shows_lanes.get() {
        (Layout::Lanes, "sql-lanes")
    } else {
        (Layout::Transcript, "sql-transcript")
    };
    view! { <StepView trace label=labels::STEPS testid program rows layout /> }.into_any()
}

/// The sessions of a script, without its setup and its invariants. A spec is shown whole.
pub fn program(script: &str) -> Program {
    let mut program = Program::coloured("sql-program", script);
    if is_spec(script) {
        return program;
    }
    let mut is_in_session = false;
    program.lines.retain(|(_, line)| {
        let directive = line.trim().strip_prefix("--").and_then(|comment| comment.split_whitespace().next());
        match directive.unwrap_or_default().to_ascii_lowercase().as_str() {
            "@session" => is_in_session = true,
            "@setup" | "@invariant" => is_in_session = false,
            _ => {}
        }
        is_in_session && !line.trim().is_empty()
    });
    program
}

/// The step with this number, counted from 1, in one line.
pub fn summary(report: &Shown, number: usize) -> String {
    let Some(step) = number.checked_sub(1).and_then(|index| report.interleaving.steps.get(index)) else {
        return String::new();
    };
    step_view::step_summary(number, &step.session, &step.sql, &step_view::outcome(step, false).1.join("; "))
}
