//! Lets the learner order the starter's statements until an invariant fails.

use check_report::Verdict;
use check_report::exercise::{About, CRASH};
use leptos::prelude::*;

use super::state::Exercise;
use super::{fixing, given};
use crate::learn::exercises;
use crate::pictures::share;
use crate::pictures::step_view::{Program, StepView, Trace};
use crate::pictures::timeline::{Timeline, TimelineView};
use crate::platform::browser;
use crate::platform::reactive::{flag, text};
use crate::playground::results::{self, Banner};
use crate::playground::shown::Shown;
use crate::playground::{labels, manual, story, trace};
use crate::ui::widgets::Button;

const HOW_TO_STEP: &str = "Each press runs that session's next statement. A write outside a transaction takes a \
    second press to commit.";
const HELD_ADVICE: &str =
    "Restart, and try another order. Let one session step in before the other has finished.";

#[component]
pub fn Breaking(page: Exercise, about: StoredValue<About>) -> impl IntoView {
    let after = about.with_value(|about| fixing::after(&about.after));
    let sessions =
        Memo::new(move |_| page.played.get().map(|played| played.sessions.clone()).unwrap_or_default());
    let buttons = move || {
        let button = |(index, name): (usize, String)| view! { <Session page about index name /> };
        sessions.get().into_iter().enumerate().map(button).collect_view()
    };
    let steps = move || {
        let played = page.played.get();
        let trace = played.as_ref().map(|played| {
            Trace::of_exercise(&played.sessions, &played.interleaving.steps, played.cause()).marking_latest()
        });
        let next_lines = played.iter().flat_map(|played| {
            let sessions = played.sessions.iter().zip(&played.next_lines);
            sessions.filter(|(name, _)| *name != CRASH).map(|(_, line)| *line)
        });
        let program = about.with_value(|about| Program::coloured("exercise-starter", &about.starter));
        let (program, rows) =
            (Some(program.with_cursors(next_lines)), played.as_ref().and_then(|played| played.rows()));
        let timeline = played.as_ref().zip(trace.as_ref()).and_then(|(played, trace)| {
            let timeline = Timeline::of_script(trace, &played.interleaving.steps)?;
            let timeline = Timeline { is_unfinished: played.verdict.is_none(), ..timeline };
            Some(view! { <TimelineView timeline /> })
        });
        let (trace, label) = (trace.unwrap_or_default(), labels::STEPS);
        view! { {timeline}<StepView trace label testid="sql-lanes" program rows invitation=HOW_TO_STEP /> }
    };
    let latest = move || {
        let played = page.played.get().filter(|played| played.verdict.is_none())?;
        Some(trace::summary(&played, played.interleaving.steps.len())).filter(|summary| !summary.is_empty())
    };
    let verdict = move || match page.play_failure.get() {
        Some(failure) => Some(results::show_banner(results::of_failure(&failure))),
        None => banner(&*page.played.get()?).map(results::show_banner),
    };
    let others = about.with_value(|about| {
        let others = about.state.others.iter().filter(|other| other.title != CRASH);
        others.map(|other| given::folded(other.title.clone(), &other.sql)).collect_view()
    });
    let is_unavailable = move || page.unavailable.with(Option::is_some);
    view! {
        <section class="panel exercise-part exercise-stepper">
            <h2 hidden=is_unavailable>"Find an interleaving that goes wrong"</h2>
            <div class="exercise-sessions" role="group" aria-label=labels::CHOOSE>{buttons}</div>
            <p class="exercise-latest" role="status" data-testid="exercise-latest">{latest}</p>
            <div role="status">{verdict}</div>
            <Show when=move || !is_unavailable()><Controls page /></Show>
            {steps}
            {after}
            {others}
        </section>
    }
}

/// None while a session can still move.
fn banner(played: &Shown) -> Option<Banner> {
    Some(match played.verdict? {
        Verdict::Holds => Banner::new("held", "This order holds", vec![HELD_ADVICE.to_owned()]),
        Verdict::Broken | Verdict::Undecided => manual::banner(played),
    })
}

/// Plays the interleaving again with changed choices.
fn replay(page: Exercise, change: impl FnOnce(&mut Vec<usize>)) {
    let mut choices = page.saved.with_untracked(|saved| saved.choices.clone());
    change(&mut choices);
    page.play(choices);
}

#[component]
fn Session(page: Exercise, about: StoredValue<About>, index: usize, name: String) -> impl IntoView {
    let inputs = about.with_value(|about| {
        about
            .state
            .requests
            .iter()
            .find(|request| request.session == name)
            .map(|request| request.inputs.clone())
    });
    let can_move = move || page.played.get().is_some_and(|played| played.interleaving.next.contains(&index));
    let testid = format!("exercise-step-{name}");
    let label = text(move || {
        if name == CRASH {
            return crate::learn::challenge::CRASH.to_owned();
        }
        let waits = |played: &Shown| {
            played.interleaving.steps.iter().any(|step| step.session == name && !step.finished)
        };
        labels::session_button(&name, can_move(), page.played.get().is_some_and(|played| waits(&played)))
    });
    let button = Button::changing(&testid, label)
        .primary()
        .with_id()
        .enabled(flag(move || can_move() && !page.is_playing.get()))
        .on_press(move || replay(page, |choices| choices.push(index)));
    view! { <div data-lane=(index % 4).to_string()>{button}<code>{inputs}</code></div> }
}

#[component]
fn Controls(page: Exercise) -> impl IntoView {
    let can_undo = flag(move || !page.is_playing.get() && page.saved.with(|saved| !saved.choices.is_empty()));
    let undo = Button::new("exercise-undo", labels::UNDO)
        .enabled(can_undo.clone())
        .on_press(move || replay(page, |choices| _ = choices.pop()));
    let restart = Button::new("exercise-restart", labels::RESTART)
        .enabled(can_undo)
        .on_press(move || replay(page, Vec::clear));
    let next = move || {
        if page.played.with(Option::is_none) && page.play_failure.with(Option::is_some) {
            return Some(
                Button::new("exercise-replay", exercises::TRY_AGAIN).on_press(move || replay(page, |_| ())),
            );
        }
        let go = move || {
            page.save(|saved| saved.is_fixing = true);
            browser::move_keyboard_focus(fixing::TAB);
            browser::scroll_soon(fixing::TAB, false);
        };
        let is_broken = page.played.get()?.verdict == Some(Verdict::Broken);
        is_broken.then(|| Button::new("exercise-go-fix", "Now fix it").primary().on_press(go))
    };
    let has_steps =
        Memo::new(move |_| page.played.get().is_some_and(|played| !played.interleaving.steps.is_empty()));
    let tell = move || page.played.get().map(|played| story::of_exercise(&played)).unwrap_or_default();
    let share = move || has_steps.get().then(|| share::control(tell));
    view! { <div class="sql-row sql-trace-head"><div class="sql-row">{undo}{restart}{next}</div>{share}</div> }
}
