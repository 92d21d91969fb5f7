//! Trouble by hand in a live run: a button for whatever it may cut off, what is down now, and whom it may let crash.

use lab::event::{Manner, Port, Text};
use lab::hand::Deed;
use leptos::prelude::*;

use super::load_sliders::LoadSliders;
use crate::browser;
use crate::hand::Hand;
use crate::live::{Each, piece, piece_when, press, text};
use crate::testids;
use crate::words::outages as words;

/// The panel of a live run that goes on.
#[component]
pub fn OutagePanel(
    /// The hand.
    hand: Hand,
) -> impl IntoView {
    let offer = hand.replay.offer;
    // Offers come with each move. A button stays the same element through its outage, and so keeps the focus.
    let ports = Memo::new(move |_| {
        offer.with(|offer| offer.as_ref().map(|offer| offer.may_cut.clone()).unwrap_or_default())
    });
    let buttons = piece(move || ports.get().into_iter().map(|port| view! { <Switch hand port /> }).each());
    let may_crash = Memo::new(move |_| {
        offer.with(|offer| offer.as_ref().map(|offer| offer.may_crash.clone()).unwrap_or_default())
    });
    let crashes = piece(move || {
        let button = |actor: Text| {
            let (words, testid) = (words::crash(&actor), format!("crash-{actor}"));
            let crash = press(move || hand.make(Deed::Crash { actor: actor.to_string() }));
            view! { <button type="button" class="button" data-testid=testid on:click=crash>{words}</button> }
        };
        may_crash.get().into_iter().map(button).each()
    });
    view! {
        <section
            class="hand outages panel"
            aria-labelledby="outages-title"
            data-testid=testids::OUTAGES
            data-mover="everybody"
        >
            <LoadSliders hand />
            <h2 id="outages-title">{words::TITLE}</h2>
            <div class="hand-tools" role="group" aria-label=words::BUTTONS>{buttons}{crashes}</div>
            <p class="quiet">{words::ABOUT}</p>
            <p class="fault" role="alert">{piece(move || hand.problem.get())}</p>
        </section>
    }
}

#[component]
fn Switch(hand: Hand, port: Port) -> impl IntoView {
    let is_down = move || {
        hand.replay
            .offer
            .with(|offer| offer.iter().flat_map(|offer| &offer.down).any(|down| down.port == port))
    };
    let inject = move |manner| hand.make(Deed::Inject { port, manner });
    let label =
        text(
            move || if is_down() { words::lift(&words::port(port)) } else { words::cut(&words::port(port)) },
        );
    let testid = text(move || format!("{}-{}", if is_down() { "lift" } else { "cut" }, port.name()));
    let switch =
        press(move || if untrack(is_down) { hand.make(Deed::Lift { port }) } else { inject(Manner::Cut) });
    let id = format!("outage-{}", port.name());
    let stall = {
        let id = id.clone();
        move || {
            let id = id.clone();
            let stall = press(move || {
                browser::hand_focus_to(&id);
                inject(Manner::Stall);
            });
            let (label, testid) = (words::stall(&words::port(port)), format!("stall-{}", port.name()));
            view! { <button type="button" class="button" data-testid=testid on:click=stall>{label}</button> }
        }
    };
    view! {
        <button type="button" class="button" id=id data-testid=testid on:click=switch>{label}</button>
        {piece_when(move || port == Port::Database && !is_down(), stall)}
    }
}
