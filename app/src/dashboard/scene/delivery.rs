//! Shows a delivery by hand: a button for each held event, the timeline of the deliveries, and the tables' verdict.
//!
//! The style is `style/pages/delivery.css`.

mod control;
mod picture;
mod record;
mod sentences;

use leptos::prelude::*;
use model::shop::AnomalyKind;

pub use self::control::{DELIVER_KEY, DeliveryControl};
use self::record::{Ending, Record, VERSIONS};
use super::code;
use super::route::Stop;
use crate::dashboard::stage::sentences::status;
use crate::dashboard::testids;
use crate::dashboard::text::{race, scenes};
use crate::frame::clicker::{Control, Offer, Sentence, Step};
use crate::learn::lesson::opening::SWITCH;
use crate::pictures::share::{Story, Verdict};
use crate::pictures::timeline::TimelineView;
use crate::platform::browser;
use crate::platform::reactive::{Each, flag, piece, piece_when, text};
use crate::ui::switch;
use crate::ui::widgets::Button;

const SIMULATED: &str = "Real events and transactions. Your presses stand for retries and redeliveries.";
const FULL: &str = "The timeline is full. Start again for more deliveries.";
const WENT_BACK: &str =
    "That was luck: the view went back on the way, and the newest event happened to come last.";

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
        Button::new("deliver-start", "Deliver it yourself")
            .class("button live-only")
            .on_press(move || control.start())
    };
    piece_when(move || control.is_offered(), button).into_any()
}

/// Renders the delivery.
pub fn stage(control: DeliveryControl) -> AnyView {
    let event = move |version: u8| {
        let label = text(move || button_text(version, control.read(Record::order).contains(&version)));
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
        // The button that started the delivery has gone with its animation.
        request_animation_frame(|| browser::focus(FIRST_BUTTON));
    }
    view! {
        <div
            class="scene-stage delivery panel"
            role="group"
            aria-label="Delivery by hand"
            data-testid="deliver"
            data-steps=text(move || control.read(Record::order).len().to_string())
        >
            {head(control)}
            <div class="delivery-events" role="group" aria-label="Held events">
                {VERSIONS.into_iter().map(event).each()}
                <p class="quiet">{text(move || if control.is_full() { FULL } else { SIMULATED })}</p>
            </div>
            <div class="delivery-picture run-picture">
                {piece(move || timeline.get().map(|timeline| view! { <TimelineView timeline /> }))}
            </div>
            {controls(control)}
        </div>
    }
    .into_any()
}

/// The delivery so far, for Share.
pub fn story(control: DeliveryControl) -> Story {
    let stop = control.playback.stop.get();
    let ending = control.ending();
    let own_kind =
        if control.is_about_copies() { AnomalyKind::DoubleShipments } else { AnomalyKind::StaleViews };
    let (verdict, kind) = match ending {
        Some(ending) if ending.shipments > 1 => (Verdict::Broken, AnomalyKind::DoubleShipments),
        Some(ending) if ending.is_broken() => (Verdict::Broken, AnomalyKind::StaleViews),
        Some(_) => (Verdict::Holds, own_kind),
        None => (Verdict::Open, own_kind),
    };
    Story {
        values: ending.map(|ending| verdict_text(ending.view, ending.shipments)),
        timeline: control.read(|record| picture::timeline(record, ending)),
        notes: vec![format!(
            "The events were delivered by hand. The consumer's setting: {}.",
            stop.side().label
        )],
        cause: vec![caption(control)],
        fix: if verdict == Verdict::Broken { super::story::fix(stop) } else { Vec::new() },
        ..crate::dashboard::story::begin(
            control.playback.shop.status,
            verdict,
            Some(kind),
            "A delivery by hand",
        )
    }
}

/// The delivery's offer to a clicker and to the desk.
pub fn steps(control: DeliveryControl) -> Offer {
    let Stop { scene, index } = control.playback.stop.get();
    let event = |version: u8| {
        let label = button_text(version, control.read(Record::order).contains(&version));
        Control::new(format!("deliver-{version}"), label, move || control.deliver(version))
            .enabled(control.can_deliver())
    };
    let turn = move |index| control.repeat_on(Stop { scene, index });
    let sides = Control::sides(scene.sides.iter().map(|side| side.label), index, turn);
    let verdict = control.ending().map(|ending| verdict_text(ending.view, ending.shipments));
    Offer {
        next: next_step(control),
        previous: if control.can_undo() { Step::back(move || control.undo()) } else { Step::Leave },
        sentence: Sentence::captioned(verdict, caption(control), tone(control)),
        controls: VERSIONS.into_iter().map(event).chain(sides).collect(),
        ..Offer::default()
    }
}

/// A clicker's step: through the scene's own order, the same with the fix, and on to the next scene.
fn next_step(control: DeliveryControl) -> Step {
    match (control.suggestion(), follow_up(control)) {
        (Some(version), None | Some(FollowUp::Again)) if control.can_deliver() => {
            Step::own("Deliver the next event", move || control.deliver(version))
        }
        (_, Some(FollowUp::Open(next))) => control.playback.finish_step(next.scene),
        (_, Some(step)) => Step::own(follow_up_label(control), move || take(control, step)),
        (_, None) => Step::Wait,
    }
}

fn tone(control: DeliveryControl) -> &'static str {
    match control.ending() {
        Some(ending) if ending.is_broken() => "bad",
        Some(_) if control.is_fixed() => "good",
        _ => "plain",
    }
}

fn follow_up_label(control: DeliveryControl) -> String {
    match follow_up(control) {
        Some(FollowUp::Repeat(fix)) => repeat_with(fix.side().label),
        Some(FollowUp::Open(next)) => control.playback.finish_label(next.scene),
        _ => "Try another sequence".to_owned(),
    }
}

fn head(control: DeliveryControl) -> AnyView {
    let verdict = move |ending: Ending| {
        let sentence = verdict_text(ending.view, ending.shipments);
        view! { <b data-testid="deliver-verdict" data-broken=ending.is_broken().to_string()>{sentence}</b> }
    };
    let button = move || {
        Button::changing("deliver-next", text(move || follow_up_label(control)))
            .primary()
            .enabled(control.playback.shop.connection.control_flag())
            .on_press(move || untrack(|| follow_up(control)).into_iter().for_each(|step| take(control, step)))
    };
    view! {
        <div class="shop-head has-steps" data-tone=text(move || tone(control))>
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
    let hint = if control.is_about_copies() {
        "Try \u{201c}shipped\u{201d} twice."
    } else {
        "Try \u{201c}shipped\u{201d} before \u{201c}paid\u{201d}."
    };
    let (skipped, went_back) = (control.read(Record::skipped), control.read(Record::went_back));
    match control.ending() {
        _ if control.is_released() => "The hold has ended, and all three events were released.".to_owned(),
        None if !control.read(Record::is_filled) => {
            "An order is being placed, paid and shipped\u{2026}".to_owned()
        }
        None => control.read(|record| record.steps().last().map(sentences::sentence)).unwrap_or_else(|| {
            if control.is_repeating() {
                "A new order's events now come in the same sequence.".to_owned()
            } else {
                opening(hint)
            }
        }),
        Some(ending) if ending.is_broken() || control.is_fixed() && control.has_met_fault() => {
            side.reason.to_owned()
        }
        Some(_) if went_back => WENT_BACK.to_owned(),
        Some(_) if !skipped.is_empty() && !control.is_about_copies() => never_applied(&skipped),
        Some(_) if control.read(Record::order) == VERSIONS => harmless(hint),
        Some(_) => otherwise_protected(control.is_about_copies(), hint),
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
                {Button::new("deliver-leave", "Back to the scene").on_press(move || playback.open(scene))}
            </fieldset>
            {code::links(playback, scenes::EDIT_SCENE)}
        </div>
    }
    .into_any()
}

fn button_text(version: u8, was_delivered: bool) -> String {
    format!("{} {}", if was_delivered { "Redeliver" } else { "Deliver" }, sentences::event(version))
}

fn opening(hint: &str) -> String {
    format!("Three events wait for you. Deliver them all. {hint}")
}

fn harmless(hint: &str) -> String {
    format!("This sequence does no harm, even without the fix. {hint}")
}

/// Credits the protection that both sides of a scene have, against the fault that the scene is not about.
fn otherwise_protected(is_about_copies: bool, hint: &str) -> String {
    let reason = if is_about_copies {
        "This consumer also checks versions, so an old event cannot set its view back."
    } else {
        "This consumer also has an inbox, which dropped each copy."
    };
    format!("{reason} {hint}")
}

fn never_applied(versions: &[u8]) -> String {
    let events = Vec::from_iter(versions.iter().copied().map(sentences::quoted)).join(" and ");
    format!(
        "The consumer skipped {events}. That is right for whole states, but would lose a change such as \u{201c}add 5\u{201d}."
    )
}

fn repeat_with(side: &str) -> String {
    format!("Repeat with: {side}")
}

/// The order's rows: the version of its view, and the number of its shipments.
fn verdict_text(view: u8, shipments: usize) -> String {
    match (view, shipments) {
        (3, 1) => "The view says shipped, and the order shipped once.".to_owned(),
        (_, 1) => format!("The order is shipped, but its view says {}.", status(view)),
        (_, 2) => "The order shipped twice.".to_owned(),
        _ => format!("The order shipped {shipments} times."),
    }
}
