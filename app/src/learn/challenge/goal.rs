//! Shows the bar that stays in view during a challenge: the goal and the values so far, and then the result and Next.

use leptos::prelude::*;
use model::spec::FaultKind;

use super::board::Ending;
use super::options::OPTIONS;
use super::state::Game;
use crate::learn::challenges;
use crate::learn::challenges::links::invariant_title;
use crate::learn::path::{Kind, links};
use crate::pictures::timeline::Level;
use crate::platform::browser;
use crate::platform::reactive::{piece, piece_when, text};
use crate::testids;
use crate::ui::units::count;
use crate::ui::widgets::Button;

/// The challenge's goal, and later its result.
#[component]
pub fn GoalBar(game: Game) -> impl IntoView {
    let aim = game
        .challenge
        .with_value(|it| challenges::aim_text(it, &invariant_title(&it.invariant, game.catalog)));
    let progress = text(move || {
        if game.is_busy() && game.is_queued() {
            return "The server is busy with other runs. Yours starts when one of them ends.".to_owned();
        }
        if game.is_busy() && game.board.with(|board| board.actors.is_empty()) {
            return "Starting a run on a fresh database.".to_owned();
        }
        let value =
            |level: &Level| value_text(&level.name, &level.column, level.latest().unwrap_or_default());
        game.picture.with(|picture| so_far(&Vec::from_iter(picture.levels.iter().map(value))))
    });
    let budget = game.fault_kind().map(|kind| {
        view! { <b data-testid="game-faults">{text(move || faults_left(kind, game.faults_left()))}</b> }
    });
    let problem =
        piece(move || game.problem.get().map(|problem| view! { <p class="sql-note">{problem}</p> }));
    let ending = piece(move || {
        let ending = game.board.with(|board| board.ending.clone());
        ending.map(|ending| view! { <Outcome game ending /> })
    });
    view! {
        <div class="game-goal" data-testid="game-goal">
            <p class="sql-note sql-no-script">"A challenge needs JavaScript to start its run and step it."</p>
            <div role="alert" data-testid="game-problem">{problem}</div>
            <p class="game-aim">
                <strong>"Goal: "<span data-testid=testids::AIM>{aim}</span></strong>
                <span class="game-progress">{progress}</span>
                {budget}
            </p>
            <div role="status">{ending}</div>
        </div>
    }
}

#[component]
fn Outcome(game: Game, ending: Ending) -> impl IntoView {
    let onward = ending.is_solved.then(|| {
        let name = game.challenge.with_value(|challenge| challenge.name.clone());
        (links::next(Kind::Challenge, &name), links::skip_to(Kind::Challenge, &name, testids::CHALLENGE_NEXT))
    });
    // On a phone the fields have scrolled away.
    let back = (!ending.is_solved && game.is_given())
        .then(|| Button::new("game-choose-again", "Choose again").on_press(|| browser::focus(OPTIONS)));
    let earlier = piece_when(
        move || game.has_other_choice(),
        || view! { <span class="earlier-run" data-testid=testids::EARLIER_RUN>"With your earlier choice: "</span> },
    );
    let outcome = if ending.is_solved { "solved" } else { "not-yet" };
    // The buttons of the actors disappear.
    browser::move_keyboard_focus("game-undo");
    view! {
        <div class="game-result" data-testid=testids::CHALLENGE_OUTCOME data-outcome=outcome>
            <p>{earlier}<span>{ending.sentence}</span></p>
            {onward}
            {back}
        </div>
    }
}

/// One of the values that a challenge is about.
fn value_text(name: &str, column: &str, value: &str) -> String {
    format!("{} = {value}", [name, column].join(" ").trim_end())
}

/// The committed values, after the goal.
fn so_far(values: &[String]) -> String {
    if values.is_empty() { String::new() } else { format!("So far: {}.", values.join("; ")) }
}

/// The faults that the player may still inject.
fn faults_left(kind: FaultKind, left: u64) -> String {
    let (one, many) = if kind == FaultKind::Pause { ("pause", "pauses") } else { ("crash", "crashes") };
    format!("{} left", count(left, one, many))
}
