//! Shows the bar that stays in view during a challenge: the goal and the values so far, and then the result and Next.

use leptos::prelude::*;

use super::board::Ending;
use super::options::OPTIONS;
use super::state::Game;
use crate::pages::path::{Kind, links};
use crate::parts::challenge::invariant_title;
use crate::parts::timeline::Level;
use crate::parts::widgets::Button;
use crate::platform::browser;
use crate::platform::reactive::{piece, piece_when, text};
use crate::testids;
use crate::words::{challenge as challenge_words, challenge_page as words};

/// The challenge's goal, and later its result.
#[component]
pub fn GoalBar(game: Game) -> impl IntoView {
    let aim = game
        .challenge
        .with_value(|it| challenge_words::aim(it, &invariant_title(&it.invariant, game.catalog)));
    let progress = text(move || {
        if game.is_busy() && game.is_queued() {
            return words::QUEUED.to_owned();
        }
        if game.is_busy() && game.board.with(|board| board.actors.is_empty()) {
            return words::STARTING.to_owned();
        }
        let value =
            |level: &Level| words::value(&level.name, &level.column, level.latest().unwrap_or_default());
        game.picture.with(|picture| words::so_far(&Vec::from_iter(picture.levels.iter().map(value))))
    });
    let budget = game.fault_kind().map(|kind| {
        view! { <b data-testid="game-faults">{text(move || words::faults_left(kind, game.faults_left()))}</b> }
    });
    let problem =
        piece(move || game.problem.get().map(|problem| view! { <p class="sql-note">{problem}</p> }));
    let ending = piece(move || {
        let ending = game.board.with(|board| board.ending.clone());
        ending.map(|ending| view! { <Outcome game ending /> })
    });
    view! {
        <div class="game-goal" data-testid="game-goal">
            <p class="sql-note sql-no-script">{words::NO_SCRIPT}</p>
            <div role="alert" data-testid="game-problem">{problem}</div>
            <p class="game-aim">
                <strong>{words::GOAL}<span data-testid=testids::AIM>{aim}</span></strong>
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
    let back = (!ending.is_solved && game.is_given()).then(|| {
        Button::new("game-choose-again", challenge_words::OTHER_STAGES).on_press(|| browser::focus(OPTIONS))
    });
    let earlier = piece_when(
        move || game.has_other_choice(),
        || view! { <span class="earlier-run" data-testid=testids::EARLIER_RUN>{words::EARLIER_CHOICE}</span> },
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
