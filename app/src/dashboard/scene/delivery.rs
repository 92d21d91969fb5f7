//! Shows a delivery by hand: a button for each held event, the timeline of the deliveries, and the tables' verdict.
//!
//! The style is `style/pages/delivery.css`.

mod control;
mod picture;
mod record;

use leptos::prelude::*;

pub use self::control::{DELIVER_KEY, DeliveryControl};
use self::record::{Ending, Record, VERSIONS};
use super::code;
use super::route::Stop;
use crate::pages::dashboard::testids;
use crate::parts::switch;
use crate::parts::timeline::TimelineView;
use crate::parts::widgets::Button;
use crate::platform::browser;
use crate::platform::reactive::{Each, flag, piece, piece_when, text};
use crate::words::dashboard::{delivery as words, race, scenes};
use crate::words::opening::SWITCH;

const FIRST_BUTTON: &str = "deliver-1";

/// The step that leads on from a verdict.
#[derive(Clone, Copy)]
enum FollowUp {
    Repeat(Stop),
    Again,
    Open(Stop),
}

/// Renders the button that starts a delivery by hand, in the scenes that have one.
pub fn offer(control: DeliveryControl) -> AnyView {
    let button = move || {
        Button::new("deliver-start", words::OFFER).class("button live-only").on_press(move || control.start())
    };
    piece_when(move || control.is_offered(), button).into_any()
}

/// Renders the delivery.
pub fn stage(control: DeliveryControl) -> AnyView {
    let event = move |version: u8| {
        let label = text(move || words::button(version, control.read(Record::order).contains(&version)));
        Button::changing(&format!("deliver-{version}"), label)
            .with_id()
            .enabled(flag(move || control.can_deliver()))
            .on_press(move || control.deliver(version))
    };
    let timeline = Memo::new(move |_| {
        let ending = control.ending();
        control.read(|record| Some(picture::timeline(record, ending)))
    });
    if untrack(|| control.playback.shop.connection.can_control()) {
        // The button that started the delivery has gone with its film.
        request_animation_frame(|| browser::focus(FIRST_BUTTON));
    }
    view! {
        <div
            class="scene-stage delivery panel"
            role="group"
            aria-label=words::TITLE
            data-testid="deliver"
            data-steps=text(move || control.read(Record::order).len().to_string())
        >
            {head(control)}
            <div class="delivery-events" role="group" aria-label=words::EVENTS>
                {VERSIONS.into_iter().map(event).each()}
                <p class="quiet">{text(move || if control.is_full() { words::FULL } else { words::SIMULATED })}</p>
            </div>
            <div class="delivery-picture run-picture">
                {piece(move || timeline.get().map(|timeline| view! { <TimelineView timeline /> }))}
            </div>
            {controls(control)}
        </div>
    }
    .into_any()
}

/// Takes a clicker's step: through the scene's own order, the same with the fix, and on to the next scene.
pub fn forward(control: DeliveryControl) {
    untrack(|| match (control.suggestion(), follow_up(control)) {
        (Some(version), None | Some(FollowUp::Again)) if control.can_deliver() => control.deliver(version),
        (_, Some(step)) => take(control, step),
        _ => {}
    });
}

fn head(control: DeliveryControl) -> AnyView {
    let tone = move || match control.ending() {
        Some(ending) if ending.is_broken() => "bad",
        Some(_) if control.is_fixed() => "good",
        _ => "plain",
    };
    let verdict = move |ending: Ending| {
        let sentence = words::verdict(ending.view, ending.shipments);
        view! { <b data-testid="deliver-verdict" data-broken=ending.is_broken().to_string()>{sentence}</b> }
    };
    let label = move || match follow_up(control) {
        Some(FollowUp::Repeat(fix)) => words::repeat_with(fix.side().label),
        Some(FollowUp::Open(next)) => control.playback.finish_label(next.scene),
        _ => words::ANOTHER_ORDER.to_owned(),
    };
    let button = move || {
        Button::changing("deliver-next", text(label))
            .primary()
            .enabled(control.playback.shop.connection.control_flag())
            .on_press(move || untrack(|| follow_up(control)).into_iter().for_each(|step| take(control, step)))
    };
    view! {
        <div class="shop-head has-steps" data-tone=text(tone)>
            <p class="shop-sentence" class:has-verdict=flag(move || control.ending().is_some()) aria-live="polite" aria-atomic="true">
                {piece(move || control.ending().map(verdict))}
                " "
                <span class="shop-caption" data-testid="deliver-caption">{text(move || caption(control))}</span>
            </p>
            {piece_when(move || follow_up(control).is_some(), button)}
        </div>
    }
    .into_any()
}

fn caption(control: DeliveryControl) -> String {
    let side = control.playback.stop.get().side();
    let hint = if control.is_about_copies() { words::TRY_TWICE } else { words::TRY_SWAP };
    let (skipped, went_back) = (control.read(Record::skipped), control.read(Record::went_back));
    match control.ending() {
        _ if control.is_released() => words::RELEASED.to_owned(),
        None if !control.read(Record::is_filled) => words::PLACING.to_owned(),
        None => control.read(|record| record.steps().last().map(words::sentence)).unwrap_or_else(|| {
            if control.is_repeating() { words::REPEATING.to_owned() } else { words::opening(hint) }
        }),
        Some(ending) if ending.is_broken() || control.is_fixed() && control.has_met_fault() => {
            side.reason.to_owned()
        }
        Some(_) if went_back => words::WENT_BACK.to_owned(),
        Some(_) if !skipped.is_empty() && !control.is_about_copies() => words::never_applied(&skipped),
        Some(_) if control.read(Record::order) == VERSIONS => words::harmless(hint),
        Some(_) => words::otherwise_protected(control.is_about_copies(), hint),
    }
}

fn follow_up(control: DeliveryControl) -> Option<FollowUp> {
    if control.is_released() {
        return Some(FollowUp::Again);
    }
    let (ending, fix) = (control.ending()?, control.fixed_side());
    Some(match fix.next() {
        _ if !control.has_met_fault() => FollowUp::Again,
        _ if !control.is_fixed() => FollowUp::Repeat(fix),
        Some(next) if !ending.is_broken() => FollowUp::Open(next),
        _ => FollowUp::Again,
    })
}

fn take(control: DeliveryControl, step: FollowUp) {
    browser::move_keyboard_focus(FIRST_BUTTON);
    match step {
        FollowUp::Repeat(fix) => control.repeat_on(fix),
        FollowUp::Again => control.start(),
        FollowUp::Open(next) => control.playback.finish(next.scene),
    }
}

fn controls(control: DeliveryControl) -> AnyView {
    let playback = control.playback;
    let scene = playback.stop.get_untracked().scene;
    let labels: Vec<&str> = scene.sides.iter().map(|side| side.label).collect();
    let turn = Callback::new(move |index| control.repeat_on(Stop { scene, index }));
    let chosen = std::sync::Arc::new(move || playback.stop.get().index);
    view! {
        <div class="scene-controls">
            <fieldset disabled=flag(move || !playback.shop.connection.can_control())>
                {Button::new("deliver-again", race::AGAIN).on_press(move || control.start())}
                {switch::of_labels(testids::SCENE_SWITCH, SWITCH, &labels, chosen, turn)}
                {Button::new("deliver-leave", words::CLOSE).on_press(move || playback.open(scene))}
            </fieldset>
            {code::links(playback, scenes::EDIT_SCENE)}
        </div>
    }
    .into_any()
}
