//! Shows a challenge's stepper: a column for each actor with its next step, the moves so far, and the result.

use lab::spec::FaultKind;
use leptos::prelude::*;

use super::board::{Actor, Ending};
use super::options::OPTIONS;
use super::plan::Plan;
use super::state::Game;
use super::{moments, panes};
use crate::pages::lessons;
use crate::pages::path::{Kind, links};
use crate::parts::challenge::game_address;
use crate::parts::step_view::{LATEST, Rows, StepView, colour};
use crate::parts::timeline::{self, TimelineView};
use crate::parts::widgets::Button;
use crate::platform::browser;
use crate::platform::reactive::{Each, flag, text};
use crate::testids;
use crate::words::{challenge as challenge_words, game as words};

/// The id of the element that follows the rows.
const END: &str = "game-end";

/// The stepper of the challenge at this position in the catalog.
#[component]
pub fn Stepper(game: Game, index: usize) -> impl IntoView {
    let columns = Memo::new(move |_| game.board.with(|board| board.actors.len()));
    let actors = move || (0..columns.get()).map(|column| view! { <Column game column /> }).each();
    let ending = move || {
        let ending = game.board.with(|board| board.ending.clone());
        ending.map(|ending| view! { <Outcome game index ending /> })
    };
    let waiting = move || if game.is_queued() { words::QUEUED } else { words::STARTING };
    view! {
        <section class="game-stepper panel" aria-label=words::STEPPER style=move || format!("--lanes:{}", columns.get().max(1))>
            <div class="game-controls">
                <p class="sql-note sql-no-script">{words::NO_SCRIPT}</p>
                <div role="alert" data-testid="game-problem">
                    {move || game.problem.get().map(|problem| view! { <p class="sql-note">{problem}</p> })}
                </div>
                <div role="status">
                    {ending}
                    <Show when=move || game.is_busy() && (columns.get() == 0 || game.is_queued())>
                        <p class="quiet game-waiting">{waiting}</p>
                    </Show>
                </div>
                <Tools game />
                <div class="game-actors">{actors}</div>
            </div>
            <Moves game />
        </section>
    }
}

#[component]
fn Tools(game: Game) -> impl IntoView {
    let can_undo = flag(move || !game.is_busy() && game.can_undo());
    let can_restart =
        flag(move || !game.is_busy() && (game.can_undo() || game.problem.with(Option::is_some)));
    let can_finish = flag(move || {
        !game.is_busy() && game.board.with(|board| board.spec.is_some() && board.ending.is_none())
    });
    let budget = game.fault_kind().map(|kind| {
        view! { <strong data-testid="game-faults">{move || words::faults_left(kind, game.faults_left())}</strong> }
    });
    view! {
        <div class="sql-row game-tools">
            {Button::new("game-undo", words::UNDO).with_id().enabled(can_undo).on_press(move || game.undo())}
            {Button::new("game-restart", words::RESTART).enabled(can_restart).on_press(move || game.restart())}
            {Button::new("game-finish", words::FINISH).enabled(can_finish).on_press(move || game.finish())}
            {budget}
        </div>
    }
}

/// An actor's name, its next step and its buttons. They stay in the page from step to step, and so keep the focus.
#[component]
fn Column(game: Game, column: usize) -> impl IntoView {
    let actor =
        Memo::new(move |_| game.board.with(|board| board.actors.get(column).cloned().unwrap_or_default()));
    let name =
        Memo::new(move |_| game.board.with(|board| board.actors.get(column).map(|actor| actor.name.clone())));
    let buttons = move || {
        let name = name.get()?;
        let step = Button::new(&format!("step-{name}"), words::STEP)
            .primary()
            .enabled(flag(move || !game.is_busy() && actor.with(|actor| actor.can_step)))
            .on_press(move || game.step(actor.get_untracked().name));
        let fault = game.fault_kind().map(|kind| fault_button(game, kind, &name, actor));
        Some(view! { <div class="game-buttons">{step}{fault}</div> })
    };
    view! {
        <div class="game-actor" role="group" aria-label=move || name.get() data-lane=colour(column)>
            <b class="sql-session">{move || name.get()}</b>
            <p data-testid=move || name.get().map(|name| format!("next-{name}"))>
                {text(move || actor.with(|actor| actor.next.clone()))}
            </p>
            {buttons}
        </div>
    }
}

fn fault_button(game: Game, kind: FaultKind, name: &str, actor: Memo<Actor>) -> AnyView {
    let (testid, label) = match kind {
        FaultKind::Pause => (format!("pause-{name}"), words::PAUSE),
        _ => (format!("crash-{name}"), words::CRASH),
    };
    let is_possible =
        move || !game.is_busy() && game.faults_left() > 0 && actor.with(|actor| actor.point.is_some());
    Button::new(&testid, label).enabled(flag(is_possible)).on_press(move || {
        if let Some(point) = actor.get_untracked().point {
            game.inject(kind, point);
        }
    })
}

#[component]
fn Moves(game: Game) -> impl IntoView {
    let has_timeline = game.has_timeline();
    Effect::new(move || match game.board.with(|board| (board.moves.is_empty(), board.ending.is_some())) {
        (true, _) => {}
        (_, true) => browser::scroll_soon(END, false),
        (_, false) => browser::scroll_soon(if has_timeline { timeline::LATEST } else { LATEST }, false),
    });
    let invitation = move || {
        let how = || words::how(game.challenge.with_value(|challenge| challenge.means));
        game.board
            .with(|board| board.moves.is_empty())
            .then(|| view! { <p class="step-invitation">{how()}</p> })
    };
    let steps = move || {
        let (setup, trace) = game.board.with(|board| (board.setup.clone(), panes::trace(board)));
        view! {
            <p class="quiet game-setup">{setup}</p>
            <StepView trace label=words::STEPS testid="game-steps" mark_testid="game-evidence" />
        }
    };
    let rows = move || game.board.with(panes::rows).map(Rows::view);
    let rows = view! { <div class="step-view game-rows">{rows}</div><div id=END></div> }.into_any();
    let final_rows = move || game.board.with(|board| board.ending.as_ref().map(|ending| ending.rows.clone()));
    let final_rows = view! { <p class="quiet">{final_rows}</p> }.into_any();
    let lines = if has_timeline {
        let timeline = move || view! { <TimelineView timeline=game.board.with(moments::timeline) /> };
        view! { {timeline}{invitation}{rows}<Plan game /><h2>{words::ALL_STEPS}</h2>{steps}{final_rows} }
            .into_any()
    } else {
        view! { {steps}{invitation}{rows}{final_rows} }.into_any()
    };
    let latest = move || game.board.with(|board| board.moves.last().map(|last| last.sentence.clone()));
    view! {
        <h2 class="visually-hidden">{words::MOVES}</h2>
        <div class="game-moves" role="group" tabindex="0" aria-label=words::MOVES data-testid="game-moves">{lines}</div>
        <p class="visually-hidden" aria-live="polite">{latest}</p>
    }
}

#[component]
fn Outcome(game: Game, index: usize, ending: Ending) -> impl IntoView {
    let next = game.shelf.with_value(|catalog| {
        let next = catalog.challenges.get(index + 1);
        next.map(|next| (game_address(&next.name), crate::words::path::skip_to(&next.title)))
    });
    let (href, label) = next.unwrap_or_else(|| (lessons::PAGE.to_owned(), words::TO_PATH.to_owned()));
    let onward = ending.is_solved.then(|| {
        let next = game.challenge.with_value(|challenge| links::next(Kind::Challenge, &challenge.name));
        view! { {next}<a class="path-aside" href=href data-testid=testids::CHALLENGE_NEXT>{label}</a> }
    });
    // On a phone the fields have scrolled away.
    let back = (!ending.is_solved && game.is_given()).then(|| {
        Button::new("game-choose-again", challenge_words::OTHER_STAGES).on_press(|| browser::focus(OPTIONS))
    });
    let (tone, outcome) = if ending.is_solved { ("good", "solved") } else { ("warning", "not-yet") };
    // The buttons of the actors disappear.
    browser::move_keyboard_focus("game-undo");
    view! {
        <div class="sql-verdict game-result" data-tone=tone data-testid=testids::CHALLENGE_OUTCOME data-outcome=outcome>
            <p>{ending.sentence}</p>
            {onward}
            {back}
        </div>
    }
}
