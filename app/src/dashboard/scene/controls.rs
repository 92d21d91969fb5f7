//! Shows a scene's primary button, its trigger and its switch, and handles the keys of a clicker.

use std::rc::Rc;
use std::sync::Arc;

use leptos::prelude::*;
use model::shop::PlayState;

use super::manual::Manual;
use super::playback::{Pace, Playback, TRY_AGAIN};
use super::route::Stop;
use super::what_if::{self, WhatIf};
use super::{NEXT_STEP_KEY, clicker, talk};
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
            PrimaryStep::Retry => TRY_AGAIN.to_owned(),
            PrimaryStep::Skip => scenes::SKIP.to_owned(),
            PrimaryStep::Proceed(next) => playback.proceed_label(next),
            PrimaryStep::Leave { label, .. } => label,
            PrimaryStep::Finish => "Next: test your own code".to_owned(),
        }
    });
    let button = Button::changing(testids::RESULT_NEXT, label).with_id().primary();
    button.enabled(playback.shop.connection.control_flag()).on_press(move || take_step(playback, is_on_path))
}

/// Renders the row below the picture.
pub fn row(playback: Playback, manual: Manual, what_if: WhatIf) -> AnyView {
    let stop = playback.stop;
    let scene = Memo::new(move |_| stop.get().scene);
    let sides = piece(move || {
        let scene = scene.get();
        let labels: Vec<&str> = scene.sides.iter().map(|side| side.label).collect();
        let turn = Callback::new(move |index| playback.start(Stop { scene, index }, Pace::Reading));
        switch::of_labels(testids::SCENE_SWITCH, SWITCH, &labels, Arc::new(move || stop.get().index), turn)
    });
    let back = move || talk::backward(untrack(|| playback.previous_step()));
    let forward = move || talk::forward(untrack(|| playback.next_step()));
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
                {Button::new("scene-back", head::BACK).class(TOOL).on_press(back)}
                <span>{text(move || playback.position())}</span>
                {Button::new("scene-forward", head::NEXT).class(TOOL).on_press(forward)}
            </div>
        </div>
    }
    .into_any()
}

/// Handles the page's keys, and offers the steps of its arrow keys to a talk.
pub fn listen_to_keys(playback: Playback, manual: Manual, what_if: WhatIf) {
    let offer = move || untrack(|| clicker::current(playback, manual, what_if));
    clicker::offer_on_shop(playback.shop.connection, offer);
    let (layout, player) = (playback.shop.layout, playback.player);
    let is_on_path = links::is_scene_on_path();
    keys::listen(Rc::new(move |event| {
        let is_racing = untrack(|| manual.control.is_shown());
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
            NEXT_STEP_KEY if is_delivering || untrack(|| manual.is_on()) => talk::forward(offer().next),
            NEXT_STEP_KEY => take_step(playback, is_on_path),
            // Outside the projector's view these keys scroll.
            "PageDown" | "PageUp" | "ArrowDown" | "ArrowUp" if !layout.is_presenting.get_untracked() => {
                return false;
            }
            "ArrowRight" | "ArrowDown" | "PageDown" => talk::forward(offer().next),
            "ArrowLeft" | "ArrowUp" | "PageUp" => talk::backward(offer().previous),
            _ => return false,
        }
        true
    }));
}
