//! Shows a challenge's buttons: Step and the fault for each actor, and Undo, Restart and Run to the end.

use leptos::prelude::*;
use model::spec::FaultKind;

use super::board::Actor;
use super::state::Game;
use crate::learn::challenge;
use crate::pictures::step_view::colour;
use crate::platform::reactive::{Each, flag, text};
use crate::ui::widgets::Button;

/// On a wide screen, an actor's buttons are the foot of the card with its code. On a phone, they stay under the thumb.
#[component]
pub fn Stepper(game: Game) -> impl IntoView {
    let columns = Memo::new(move |_| game.board.with(|board| board.actors.len()));
    let actors = move || (0..columns.get()).map(|column| view! { <Column game column /> }).each();
    view! {
        <div class="game-controls">
            <section class="game-actors" aria-label="Stepper">{actors}</section>
            <Tools game />
        </div>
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
    view! {
        <div class="sql-row game-tools">
            {Button::new("game-undo", "Undo").with_id().enabled(can_undo).on_press(move || game.undo())}
            {Button::new("game-restart", "Restart").enabled(can_restart).on_press(move || game.restart())}
            {Button::new("game-finish", "Run to the end").enabled(can_finish).on_press(move || game.finish())}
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
        let step = Button::new(&format!("step-{name}"), "Step")
            .primary()
            .enabled(flag(move || !game.is_busy() && actor.with(|actor| actor.can_step)))
            .on_press(move || game.step(actor.get_untracked().name));
        let fault = game.fault_kind().map(|kind| fault_button(game, kind, &name, actor));
        Some(view! { <div class="game-buttons">{step}{fault}</div> })
    };
    let is_folded = flag(move || game.board.with(|board| board.is_folded(column)));
    view! {
        <div class="game-actor" class:is-folded=is_folded role="group" aria-label=move || name.get() data-lane=colour(column)>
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
        FaultKind::Pause => (format!("pause-{name}"), challenge::PAUSE),
        _ => (format!("crash-{name}"), challenge::CRASH),
    };
    let is_possible =
        move || !game.is_busy() && game.faults_left() > 0 && actor.with(|actor| actor.point.is_some());
    Button::new(&testid, label).enabled(flag(is_possible)).on_press(move || {
        if let Some(point) = actor.get_untracked().point {
            game.inject(kind, point);
        }
    })
}
