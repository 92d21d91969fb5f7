//! Shows a scene's primary button, its trigger and its switch, and handles the keys of a clicker.

use std::rc::Rc;
use std::sync::Arc;

use leptos::prelude::*;
use model::shop::PlayState;

use super::manual::Manual;
use super::playback::{Pace, Playback};
use super::route::Stop;
use super::what_if::{self, WhatIf};
use super::{NEXT_STEP_KEY, delivery};
use crate::dashboard::stage::{TOOL, head};
use crate::dashboard::testids;
use crate::dashboard::text::scenes;
use crate::frame::keys;
use crate::learn::lesson::opening::SWITCH;
use crate::learn::path::links;
use crate::platform::browser;
use crate::platform::reactive::{flag, piece, text};
use crate::routes::route::SERVICES;
use crate::ui::switch;
use crate::ui::widgets::Button;

/// The step that the primary button takes.
enum PrimaryStep {
    Play,
    Retry,
    Skip,
    Proceed(Stop),
    /// Leads to the next step of the learning path.
    Leave {
        address: String,
        label: String,
    },
    Finish,
}

fn next_step(playback: Playback, is_on_path: bool) -> PrimaryStep {
    let stop = playback.stop.get();
    match (playback.state(), playback.verdict()) {
        (PlayState::Ready, _) => PrimaryStep::Play,
        (PlayState::Failed, _) => PrimaryStep::Retry,
        (_, None) => PrimaryStep::Skip,
        (_, Some(verdict)) if verdict.is_broken != stop.side().breaks() => PrimaryStep::Retry,
        _ => match (is_on_path && is_finished(playback)).then(|| links::after_scene(stop.scene.name)) {
            Some(Some((address, label))) => PrimaryStep::Leave { address, label },
            _ => stop.next().map_or(PrimaryStep::Finish, PrimaryStep::Proceed),
        },
    }
}

/// Whether the scene's last side has its verdict.
fn is_finished(playback: Playback) -> bool {
    let Stop { scene, index } = playback.stop.get();
    scene.path.last() == Some(&index) && playback.verdict().is_some()
}

/// Renders the learning path's trail and introduction, if the learner came along the path.
pub fn path_guide(playback: Playback) -> Option<AnyView> {
    let name = Memo::new(move |_| playback.stop.get().scene.name);
    links::is_scene_on_path().then(|| links::scene_guide(name, move || is_finished(playback)))
}

fn take_step(playback: Playback, is_on_path: bool) {
    match untrack(|| next_step(playback, is_on_path)) {
        PrimaryStep::Play | PrimaryStep::Retry => {
            playback.start(playback.stop.get_untracked(), Pace::Reading)
        }
        PrimaryStep::Skip => playback.set_pace(Pace::END),
        PrimaryStep::Proceed(next) => playback.proceed(next, Pace::Reading),
        PrimaryStep::Leave { address, .. } => browser::navigate(&address),
        PrimaryStep::Finish => browser::navigate(SERVICES),
    }
}

/// Renders the one button that leads on: play, fix and repeat, next scene.
pub fn primary_button(playback: Playback) -> AnyView {
    let is_on_path = links::is_scene_on_path();
    let label = text(move || {
        let stop = playback.stop.get();
        match next_step(playback, is_on_path) {
            PrimaryStep::Play => stop.scene.button.to_owned(),
            PrimaryStep::Retry => "Try again".to_owned(),
            PrimaryStep::Skip => scenes::SKIP.to_owned(),
            PrimaryStep::Proceed(next) if next.scene != stop.scene => playback.finish_label(next.scene),
            PrimaryStep::Proceed(next) if stop.side().breaks() && !next.side().breaks() => {
                fix_with(next.side().label)
            }
            PrimaryStep::Proceed(next) => compare_with(next.side().label),
            PrimaryStep::Leave { label, .. } => label,
            PrimaryStep::Finish => "Next: test your own code".to_owned(),
        }
    });
    let button = Button::changing(testids::RESULT_NEXT, label).with_id().primary();
    button.enabled(playback.shop.connection.control_flag()).on_press(move || take_step(playback, is_on_path))
}

/// Renders the row below the picture.
pub fn row(playback: Playback, manual: Manual, what_if: WhatIf) -> AnyView {
    let (stop, player) = (playback.stop, playback.player);
    let scene = Memo::new(move |_| stop.get().scene);
    let sides = piece(move || {
        let scene = scene.get();
        let labels: Vec<&str> = scene.sides.iter().map(|side| side.label).collect();
        let turn = Callback::new(move |index| playback.start(Stop { scene, index }, Pace::Reading));
        switch::of_labels(testids::SCENE_SWITCH, SWITCH, &labels, Arc::new(move || stop.get().index), turn)
    });
    let position = text(move || match playback.state() {
        PlayState::Ended => scenes::position(player.sentence() + 1, player.sentence_count()),
        _ => String::new(),
    });
    view! {
        <div class="scene-controls">
            <fieldset disabled=flag(move || !playback.shop.connection.can_control())>
                {Button::changing(testids::SCENE_TRIGGER, text(move || scene.get().button))
                    .on_press(move || playback.start(stop.get_untracked(), Pace::Reading))}
                {sides}
                {manual.offer()}
                {what_if::list::projector_button(what_if)}
            </fieldset>
            <p class="quiet">{scenes::SIMULATED}</p>
            <div class="scene-clicker">
                {Button::new("scene-back", head::BACK).class(TOOL).on_press(move || playback.backward())}
                <span>{position}</span>
                {Button::new("scene-forward", head::NEXT).class(TOOL).on_press(move || playback.forward())}
            </div>
        </div>
    }
    .into_any()
}

pub fn listen_to_keys(playback: Playback, manual: Manual, what_if: WhatIf) {
    let (layout, player) = (playback.shop.layout, playback.player);
    let is_on_path = links::is_scene_on_path();
    keys::listen(Rc::new(move |event| {
        let is_racing = untrack(|| manual.control.is_shown());
        let awaits_race = !is_racing && untrack(|| manual.is_on());
        let is_delivering = untrack(|| manual.delivery.is_shown());
        match event.key().as_str() {
            _ if event.repeat() => return false,
            key if !is_racing && !is_delivering && untrack(|| what_if.take_key(key)) => {}
            "p" => layout.toggle_presenting(),
            "Escape" => layout.stop_presenting(),
            " " => player.pause(!untrack(|| player.is_paused())),
            "1" if is_racing => manual.control.step(1),
            "2" if is_racing => manual.control.step(2),
            "1" if is_delivering => manual.delivery.deliver(1),
            "2" if is_delivering => manual.delivery.deliver(2),
            "3" if is_delivering => manual.delivery.deliver(3),
            // These keys would play the animation, which the starting race would then interrupt.
            NEXT_STEP_KEY | "ArrowRight" | "ArrowDown" | "PageDown" if awaits_race => {}
            NEXT_STEP_KEY if is_delivering => delivery::forward(manual.delivery),
            NEXT_STEP_KEY if is_racing => manual.forward(),
            NEXT_STEP_KEY => take_step(playback, is_on_path),
            // Outside the projector's view these keys scroll.
            "PageDown" | "PageUp" | "ArrowDown" | "ArrowUp" if !layout.is_presenting.get_untracked() => {
                return false;
            }
            "ArrowRight" | "ArrowDown" | "PageDown" if is_delivering => delivery::forward(manual.delivery),
            "ArrowLeft" | "ArrowUp" | "PageUp" if is_delivering => {
                if layout.is_presenting.get_untracked() {
                    manual.delivery.start();
                }
            }
            "ArrowRight" | "ArrowDown" | "PageDown" if is_racing => manual.forward(),
            "ArrowLeft" | "ArrowUp" | "PageUp" if is_racing => manual.control.start(),
            "ArrowRight" | "ArrowDown" | "PageDown" => playback.forward(),
            "ArrowLeft" | "ArrowUp" | "PageUp" => playback.backward(),
            _ => return false,
        }
        true
    }));
}

fn fix_with(side: &str) -> String {
    format!("Fix it: {side}")
}

fn compare_with(side: &str) -> String {
    format!("Compare: {side}")
}
