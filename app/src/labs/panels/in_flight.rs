//! Shows in-flight messages as cards that can be reordered by pointer, touch or keyboard.

use leptos::prelude::*;
use model::journal::manual::{
    InFlightActionKind, InFlightMessage, InFlightMove, InFlightPosition, MoveAction, Mover, Offer,
};
use wasm_bindgen::JsCast;
use web_sys::{Element, PointerEvent};

use crate::labs::state::manual::ManualMode;
use crate::platform::browser;
use crate::platform::reactive::{Each, attribute, piece, piece_when, press, text};
use crate::testids;
use crate::ui::labels::{EARLIER, LATER};
use crate::ui::units::duration;

/// The introduction.
const ABOUT: &str = "These messages are in the simulated network; the next consumer receives the \
    first one. Reorder with Earlier and Later, or drag. Hold keeps a message here. Duplicate delivers it twice. \
    After Drop or Drop ack, the broker redelivers it after the ack timeout, if attempts are left.";
/// Shown if all actors are idle and there are dead letters.
const LETTERS_ALONE: &str =
    "All actors are idle. Redrive a dead letter, which also repairs a poison message, or finish the run.";
/// Shown if all actors are idle and messages are held.
const HELD_ALONE: &str = "All actors are waiting for the held messages. Release one.";

/// The attribute that holds a card's name.
const CARD: &str = "data-card";
/// The class of the card that is dragged.
const DRAGGED: &str = "is-dragged";
/// The class of the card whose position the dragged card would take.
const TARGET: &str = "is-target";
/// A card that is dropped further than this from every card does not move.
const REACH_PX: f64 = 64.0;

/// The in-flight messages of a manual run; nothing for a run without them.
#[component]
pub fn InFlight(
    /// Manual control of the run.
    manual: ManualMode,
    /// The offer that is on the screen.
    offer: Memo<Option<Offer>>,
) -> impl IntoView {
    let cards = Memo::new(move |_| {
        offer.with(|offer| {
            let offer = offer.as_ref().filter(|offer| offer.mover == Mover::Manual)?;
            offer.in_flight.clone()
        })
    });
    piece_when(move || cards.with(Option::is_some), move || view! { <Cards manual cards /> })
}

#[component]
fn Cards(manual: ManualMode, cards: Memo<Option<Vec<InFlightMessage>>>) -> impl IntoView {
    let list = piece(move || {
        let cards = cards.get().unwrap_or_default();
        let names = in_flight(&cards);
        let rows = cards.into_iter().enumerate().map(|(place, card)| {
            let name = card.name.clone();
            let is_held = card.at == InFlightPosition::Held;
            view! {
                <li class="card" class:is-held=is_held data-card=name data-testid=testids::IN_FLIGHT_CARD>
                    <OneCard manual card place names=names.clone() />
                </li>
            }
        });
        rows.each()
    });
    let is_empty = move || cards.with(|cards| cards.as_ref().is_none_or(Vec::is_empty));
    let is_stuck = move || {
        let rests = |offer: &Offer| !offer.actors.iter().any(|standing| standing.stand.may_be_chosen());
        manual.replay.offer.with(|offer| offer.as_ref().is_some_and(rests)) && !is_empty()
    };
    let any_held =
        move || cards.with(|cards| cards.iter().flatten().any(|card| card.at == InFlightPosition::Held));
    let any_moves = move || cards.with(|cards| !in_flight(cards.as_deref().unwrap_or_default()).is_empty());
    let drop = move |event: PointerEvent| drop_card(manual, cards, &event);
    view! {
        <section class="in-flight panel" aria-labelledby="tray-title" data-testid=testids::IN_FLIGHT inert=attribute(move || manual.is_replaced().then_some(""))>
            <h2 id="tray-title">"In-flight messages"</h2>
            <p class="quiet">{ABOUT}</p>
            {piece_when(is_empty, || view! { <p class="quiet">"No messages are in flight."</p> })}
            {piece_when(move || is_stuck() && any_held(), || view! { <p class="aim">{HELD_ALONE}</p> })}
            {piece_when(move || is_stuck() && !any_moves(), || view! { <p class="aim">{LETTERS_ALONE}</p> })}
            <ol
                aria-labelledby="tray-title"
                on:click:capture=browser::ignore_double_click
                on:pointerdown=start_drag
                on:pointermove=move |event| { dragged_card().and_then(|card| mark_target(&card, Some(&event))); }
                on:pointerup=drop
                on:pointercancel=move |_| { dragged_card().inspect(end_drag); }
            >
                {list}
            </ol>
        </section>
    }
}

/// A card and its buttons.
#[component]
fn OneCard(manual: ManualMode, card: InFlightMessage, place: usize, names: Vec<String>) -> impl IntoView {
    let InFlightMessage { name, at, partition, loses_ack, .. } = card;
    let button = |(key, word): (&str, &'static str),
                  act: InFlightActionKind,
                  is_enabled: bool,
                  before: Option<String>| {
        let id = format!("tray-{key}-{name}");
        let (card, button_id) = (name.clone(), id.clone());
        let make = press(move || {
            if is_enabled {
                manual.pressed.set_value(Some(button_id.clone()));
                manual.make(MoveAction::InFlight(InFlightMove {
                    act,
                    card: card.clone(),
                    before: before.clone(),
                }));
            }
        });
        view! {
            <button
                type="button"
                class="button"
                id=id.clone()
                aria-label=button_text(word, &name)
                aria-disabled=if is_enabled { "false" } else { "true" }
                data-testid=id
                on:click=make
            >
                {word}
            </button>
        }
        .into_any()
    };
    let lose_ack = || button(("lose-its-ack", "Drop ack"), InFlightActionKind::LoseAck, !loses_ack, None);
    let is_last = place + 1 == names.len();
    let buttons = if matches!(at, InFlightPosition::InHand { .. }) {
        vec![lose_ack()]
    } else if matches!(at, InFlightPosition::Dead { .. }) {
        vec![button(("redrive", "Redrive"), InFlightActionKind::Redrive, true, None)]
    } else {
        let earlier = place.checked_sub(1).and_then(|before| names.get(before).cloned());
        let is_held = at == InFlightPosition::Held;
        let (word, act) = if is_held {
            (("release", "Release"), InFlightActionKind::Release)
        } else {
            (("hold", "Hold"), InFlightActionKind::Hold)
        };
        vec![
            button(("earlier", EARLIER), InFlightActionKind::Put, place > 0, earlier),
            button(("later", LATER), InFlightActionKind::Put, !is_last, names.get(place + 2).cloned()),
            button(word, act, true, None),
            button(("double", "Duplicate"), InFlightActionKind::Double, true, None),
            button(("drop", "Drop"), InFlightActionKind::Drop, true, None),
            lose_ack(),
        ]
    };
    let own = format!("-{name}");
    let refusal = move || {
        let is_own = manual.pressed.with_value(|id| id.as_ref().is_some_and(|id| id.ends_with(&own)));
        manual.problem.get().filter(|_| is_own).unwrap_or_default()
    };
    view! {
        <span class="grip" aria-hidden="true">"\u{2630}"</span>
        <span class="who">{name.clone()}</span>
        <span class="what">{card_text(&at, partition, loses_ack)}</span>
        <span class="deeds" role="group" aria-label=name.clone()>{buttons}</span>
        // On a phone the manual panel, which announces this error, is a screen away.
        <p class="fault" aria-hidden="true">{text(refusal)}</p>
    }
}

/// Starts dragging a card by its grip. Elsewhere on the card, buttons and touch scrolling work as usual.
fn start_drag(event: PointerEvent) {
    let Some(target) = event.target().and_then(|target| target.dyn_into::<Element>().ok()) else { return };
    if let (true, Some(card)) = (target.class_list().contains("grip"), card_of(&target)) {
        event.prevent_default();
        let _ = target.set_pointer_capture(event.pointer_id());
        let _ = card.class_list().add_1(DRAGGED);
    }
}

/// Ends a drag. A card that moves up goes before its target, and one that moves down goes after it.
fn drop_card(manual: ManualMode, cards: Memo<Option<Vec<InFlightMessage>>>, event: &PointerEvent) {
    let Some(card) = dragged_card() else { return };
    let target = mark_target(&card, Some(event));
    end_drag(&card);
    let Some(target) = target else { return };
    let names = cards.with_untracked(|cards| in_flight(cards.as_deref().unwrap_or_default()));
    let place = |card: &Element| {
        let name = card.get_attribute(CARD)?;
        names.iter().position(|known| *known == name)
    };
    let (Some(from), Some(to)) = (place(&card), place(&target)) else { return };
    if from != to {
        let before = names.get(if from < to { to + 1 } else { to }).cloned();
        manual.pressed.set_value(Some(format!("tray-earlier-{}", names[from])));
        manual.make(MoveAction::InFlight(InFlightMove {
            act: InFlightActionKind::Put,
            card: names[from].clone(),
            before,
        }));
    }
}

/// Marks the card nearest to the pointer as the target, and unmarks all others.
fn mark_target(dragged: &Element, pointer: Option<&PointerEvent>) -> Option<Element> {
    let first = dragged.parent_element()?.first_element_child();
    let (mut nearest, mut least) = (None, REACH_PX);
    for card in std::iter::successors(first, Element::next_element_sibling) {
        let _ = card.class_list().remove_1(TARGET);
        let Some(pointer) = pointer else { continue };
        let (at, x, y) =
            (card.get_bounding_client_rect(), f64::from(pointer.client_x()), f64::from(pointer.client_y()));
        let away = (at.left() - x).max(x - at.right()).max(at.top() - y).max(y - at.bottom());
        if away < least {
            (nearest, least) = (Some(card), away);
        }
    }
    nearest.inspect(|card| _ = card.class_list().add_1(TARGET))
}

/// Returns the names of the cards that can be moved. Dead letters, which come last, cannot.
fn in_flight(cards: &[InFlightMessage]) -> Vec<String> {
    let moves = cards.iter().filter(|card| !matches!(card.at, InFlightPosition::Dead { .. }));
    moves.map(|card| card.name.clone()).collect()
}

fn card_of(element: &Element) -> Option<Element> {
    element.closest(&format!("[{CARD}]")).ok().flatten()
}

fn dragged_card() -> Option<Element> {
    document().query_selector(&format!(".{DRAGGED}")).ok().flatten()
}

fn end_drag(card: &Element) {
    let _ = card.class_list().remove_1(DRAGGED);
    mark_target(card, None);
}

/// The state of an in-flight message.
fn card_text(at: &InFlightPosition, partition: Option<u64>, loses_ack: bool) -> String {
    let mut words = match at {
        InFlightPosition::Ready => "ready".to_owned(),
        InFlightPosition::Held => "held".to_owned(),
        InFlightPosition::Late { until_us } => format!("due at {}", duration(*until_us)),
        InFlightPosition::Behind { card } => format!("in the broker, behind {card}"),
        InFlightPosition::InHand { by } => format!("delivered to {by}, not acknowledged"),
        InFlightPosition::Dead { reason } => format!("dead letter: {reason}"),
    };
    if let Some(partition) = partition {
        words = format!("partition {partition}: {words}");
    }
    if loses_ack { words + "; its ack will be lost" } else { words }
}

/// The accessible name of a message's button.
fn button_text(word: &str, card: &str) -> String {
    format!("{word}: {card}")
}
