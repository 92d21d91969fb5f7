//! Shows a scene's primary button, its trigger and its switch, and handles the keys of a clicker.

use std::rc::Rc;
use std::sync::Arc;

use lab::shop::PlayState;
use leptos::prelude::*;

use super::playback::{Pace, Playback};
use super::route::Stop;
use crate::pages::dashboard::{testids, verdict};
use crate::pages::route::SERVICES;
use crate::parts::shop_stage::TOOL;
use crate::parts::widgets::Button;
use crate::parts::{keys, switch};
use crate::platform::browser;
use crate::platform::reactive::{flag, piece, text};
use crate::words::dashboard::{scenes as words, stepping};
use crate::words::opening::SWITCH;

/// The step that the primary button takes.
enum Step {
    Play,
    Retry,
    Skip,
    Proceed(Stop),
    Finish,
}

fn next_step(playback: Playback) -> Step {
    let stop = playback.stop.get();
    match (playback.state(), playback.verdict()) {
        (PlayState::Ready, _) => Step::Play,
        (PlayState::Failed, _) => Step::Retry,
        (_, None) => Step::Skip,
        (_, Some(verdict)) if verdict.is_broken != stop.side().breaks() => Step::Retry,
        _ => stop.next().map_or(Step::Finish, Step::Proceed),
    }
}

fn take_step(playback: Playback) {
    match untrack(|| next_step(playback)) {
        Step::Play | Step::Retry => playback.start(playback.stop.get_untracked(), Pace::Reading),
        Step::Skip => playback.set_pace(Pace::END),
        Step::Proceed(next) => playback.proceed(next, Pace::Reading),
        Step::Finish => browser::navigate(SERVICES),
    }
}

/// Renders the one button that leads on: play, fix and repeat, next scene.
pub fn primary_button(playback: Playback) -> AnyView {
    let label = text(move || {
        let stop = playback.stop.get();
        match next_step(playback) {
            Step::Play => stop.scene.button.to_owned(),
            Step::Retry => words::TRY_AGAIN.to_owned(),
            Step::Skip => words::SKIP.to_owned(),
            Step::Proceed(next) if next.scene != stop.scene => words::next(next.scene.title),
            Step::Proceed(next) if stop.side().breaks() => words::fix_with(next.side().label),
            Step::Proceed(next) => words::compare_with(next.side().label),
            Step::Finish => words::FINISH.to_owned(),
        }
    });
    let button = Button::changing(testids::RESULT_NEXT, label).with_id().primary();
    button.enabled(playback.shop.control_flag()).on_press(move || take_step(playback))
}

/// Renders the row below the picture.
pub fn row(playback: Playback) -> AnyView {
    let (stop, player) = (playback.stop, playback.player);
    let scene = Memo::new(move |_| stop.get().scene);
    let sides = piece(move || {
        let scene = scene.get();
        let labels: Vec<&str> = scene.sides.iter().map(|side| side.label).collect();
        let turn = Callback::new(move |index| playback.start(Stop { scene, index }, Pace::Reading));
        switch::of_labels(testids::SCENE_SWITCH, SWITCH, &labels, Arc::new(move || stop.get().index), turn)
    });
    let position = text(move || match playback.state() {
        PlayState::Ended => words::position(player.sentence.get() + 1, player.sentence_count()),
        _ => String::new(),
    });
    view! {
        <div class="scene-controls">
            <fieldset disabled=flag(move || !playback.shop.can_control())>
                {Button::changing(testids::SCENE_TRIGGER, text(move || scene.get().button))
                    .on_press(move || playback.start(stop.get_untracked(), Pace::Reading))}
                {sides}
            </fieldset>
            <p class="quiet">{words::SIMULATED}</p>
            <div class="scene-clicker">
                {Button::new("scene-back", stepping::BACK).class(TOOL).on_press(move || playback.backward())}
                <span>{position}</span>
                {Button::new("scene-forward", stepping::NEXT).class(TOOL).on_press(move || playback.forward())}
            </div>
        </div>
    }
    .into_any()
}

pub fn listen_to_keys(playback: Playback) {
    let (is_presenting, player) = (playback.shop.is_presenting, playback.player);
    keys::listen(Rc::new(move |event| {
        match event.key().as_str() {
            _ if event.repeat() => return false,
            "p" => is_presenting.update(|is_on| *is_on = !*is_on),
            "Escape" => is_presenting.set(false),
            " " => player.pause(!player.is_paused.get_untracked()),
            verdict::KEY => take_step(playback),
            // Outside the projector's view these keys scroll.
            "PageDown" | "PageUp" | "ArrowDown" | "ArrowUp" if !is_presenting.get_untracked() => {
                return false;
            }
            "ArrowRight" | "ArrowDown" | "PageDown" => playback.forward(),
            "ArrowLeft" | "ArrowUp" | "PageUp" => playback.backward(),
            _ => return false,
        }
        true
    }));
}
