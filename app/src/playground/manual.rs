//! Lets the user choose which session takes each step.

use check_report::Verdict;
use leptos::prelude::*;

use super::results::{self, Banner};
use super::shown::Shown;
use super::state::Playground;
use super::{commands, labels, trace};
use crate::pictures::step_view::Trace;
use crate::platform::browser;
use crate::platform::reactive::{Each, flag, piece, text};
use crate::ui::widgets::Button;

/// The latest step, or the verdict on this one interleaving.
pub fn banner(played: &Shown) -> Banner {
    let banner = |kind, title, sentence: &str| Banner::new(kind, title, vec![sentence.to_owned()]);
    match played.verdict {
        Some(Verdict::Broken) => Banner {
            violation: played.violation(),
            cause: played.cause().map(|cause| cause.sentence.clone()),
            ..Banner::new("broken", labels::BROKEN, Vec::new())
        },
        Some(Verdict::Holds) => banner(
            "holds",
            labels::MANUAL_HOLDS,
            "Another order may still break. Find a race searches the others.",
        ),
        Some(Verdict::Undecided) => {
            banner("undecided", labels::UNDECIDED, "Not all serial orders could be compared.")
        }
        None if played.interleaving.steps.is_empty() => {
            banner("manual", labels::CHOOSE, "Each press runs one statement of that session.")
        }
        None => banner("manual", labels::CHOOSE, &trace::summary(played, played.interleaving.steps.len())),
    }
}

pub fn panel(page: Playground) -> AnyView {
    let sessions = page.manual.get().map(|played| played.sessions.clone()).unwrap_or_default();
    let sessions = sessions.into_iter().enumerate().map(|(index, name)| session(page, index, name)).each();
    let can_undo = flag(move || {
        !page.is_busy() && page.manual.get().is_some_and(|played| !played.interleaving.choices.is_empty())
    });
    let leave = move || {
        page.manual.set(None);
        page.manual_failure.set(None);
        browser::move_keyboard_focus(results::PANEL);
    };
    let back = (page.outcomes.with(Vec::len) > 0).then(|| {
        Button::new("sql-back", labels::BACK_TO_RESULT)
            .with_id()
            .enabled(flag(move || !page.is_busy()))
            .on_press(leave)
    });
    let undo =
        Button::new("sql-undo", labels::UNDO).with_id().enabled(can_undo.clone()).on_press(move || {
            replay(page, |choices| _ = choices.pop());
        });
    let restart = Button::new("sql-restart", labels::RESTART)
        .with_id()
        .enabled(can_undo)
        .on_press(move || replay(page, Vec::clear));
    let steps = piece(move || {
        let played = page.manual.get()?;
        let lines = Trace::of(&played.sessions, &played.interleaving.steps, played.cause()).marking_latest();
        let program = page.submitted.get().map(|submitted| trace::program(&submitted.text));
        let program = program.map(|program| program.with_cursors(played.next_lines.iter().copied()));
        Some(trace::steps(page, lines, program, played.rows()))
    });
    view! {
        <div class="sql-row sql-sessions" role="group" aria-label=labels::CHOOSE>{sessions}</div>
        <div class="sql-row sql-trace-head">
            <div class="sql-row">{undo}{restart}{back}</div>
            {trace::tools(page, move || page.manual.get())}
        </div>
        {steps}
    }
    .into_any()
}

fn session(page: Playground, index: usize, name: String) -> AnyView {
    let can_move = move || page.manual.get().is_some_and(|played| played.interleaving.next.contains(&index));
    let testid = format!("sql-step-{name}");
    let label = text(move || {
        let is_waiting = |played: &Shown| {
            played.interleaving.steps.iter().any(|step| step.session == name && !step.finished)
        };
        labels::session_button(&name, can_move(), page.manual.get().is_some_and(|played| is_waiting(&played)))
    });
    let step = move || replay(page, |choices| choices.push(index));
    Button::changing(&testid, label)
        .primary()
        .with_id()
        .enabled(flag(move || can_move() && !page.is_busy()))
        .on_press(step)
}

/// Plays the interleaving again with changed choices.
fn replay(page: Playground, change: impl FnOnce(&mut Vec<usize>)) {
    let Some(played) = page.manual.get_untracked() else { return };
    let mut choices = played.interleaving.choices.clone();
    change(&mut choices);
    commands::play(page, played.database.clone(), choices);
}
