//! Shows the buttons that inject outages and crashes into a live run, and what is currently down.

use leptos::prelude::*;
use model::journal::event::{Entry, Event, OutageMode, OutageTarget, Text};
use model::journal::manual::MoveAction;

use super::load_sliders::LoadSliders;
use crate::labs::state::manual::ManualMode;
use crate::pictures::outage_labels;
use crate::platform::browser;
use crate::platform::reactive::{Each, effect, piece, press, text};
use crate::testids;

/// The note below the buttons.
const ABOUT: &str = "An actor crashes before its next step and restarts from stored state. An outage \
    affects only this run and lasts at most a minute, not counting pauses. Connections to PostgreSQL are really \
    cut; the networks of the broker and the lock service are simulated.";

/// The panel of faults for a live run in progress.
#[component]
pub fn OutagePanel(
    /// Manual control of the run.
    manual: ManualMode,
) -> impl IntoView {
    let offer = manual.replay.offer;
    // Every step brings an offer. A button stays the same element during its outage, so that it keeps the focus.
    let ports = Memo::new(move |_| {
        offer.with(|offer| offer.as_ref().map(|offer| offer.may_cut.clone()).unwrap_or_default())
    });
    let buttons =
        piece(move || ports.get().into_iter().map(|port| view! { <OutageButtons manual port /> }).each());
    let may_crash = Memo::new(move |_| {
        offer.with(|offer| offer.as_ref().map(|offer| offer.may_crash.clone()).unwrap_or_default())
    });
    let crashes = piece(move || may_crash.get().into_iter().map(|actor| crash_button(manual, actor)).each());
    view! {
        <section
            class="manual outages panel"
            aria-labelledby="outages-title"
            data-testid=testids::OUTAGES
            data-mover="everybody"
        >
            <LoadSliders manual />
            <div class="manual-tools" role="group" aria-label="Faults for this run" title=ABOUT>
                <h2 id="outages-title">"Inject a fault"</h2>
                {buttons}
                {crashes}
            </div>
            <p class="quiet">{ABOUT}</p>
            <p class="fault" role="alert">{piece(move || manual.problem.get())}</p>
        </section>
    }
}

/// Renders the button that crashes an actor before its next step. That may take a while, so the button shows that it is
/// pending.
fn crash_button(manual: ManualMode, actor: Text) -> AnyView {
    let (replay, testid, actor) = (manual.replay, format!("crash-{actor}"), StoredValue::new(actor));
    // While the crash is pending: the number of entries that do not contain it.
    let pending_from = RwSignal::new(None::<usize>);
    effect(move || {
        let (count, is_refused) = (replay.count.get(), manual.problem.with(Option::is_some));
        let Some(from) = pending_from.get_untracked() else { return };
        let is_crash =
            |entry: &Entry| matches!(entry.event, Event::Crashed) && entry.actor == actor.try_get_value();
        let has_crashed = replay.with_entries(|entries| entries.iter().skip(from).any(is_crash));
        pending_from.set((!has_crashed && !is_refused).then_some(count));
    });
    let crash = press(move || {
        if manual.is_free() {
            manual.make(MoveAction::Crash { actor: actor.get_value().to_string() });
            pending_from.set(Some(replay.count.get_untracked()));
        }
    });
    let label = text(move || actor.with_value(|actor| crash_text(actor, pending_from.get().is_some())));
    view! { <button type="button" class="button" data-testid=testid on:click=crash>{label}</button> }
        .into_any()
}

#[component]
fn OutageButtons(manual: ManualMode, port: OutageTarget) -> impl IntoView {
    let is_down = move || {
        manual
            .replay
            .offer
            .with(|offer| offer.iter().flat_map(|offer| &offer.down).any(|down| down.port == port))
    };
    let inject = move |manner| manual.make(MoveAction::Inject { port, manner });
    let label =
        text(
            move || {
                if is_down() { lift(&outage_labels::port(port)) } else { cut(&outage_labels::port(port)) }
            },
        );
    let testid = text(move || format!("{}-{}", if is_down() { "lift" } else { "cut" }, port.name()));
    let switch = press(move || {
        if untrack(is_down) { manual.make(MoveAction::Lift { port }) } else { inject(OutageMode::Cut) }
    });
    let id = format!("outage-{}", port.name());
    // The button stays while it is disabled, so that other buttons do not move.
    let stall = (port == OutageTarget::Database).then(|| {
        let id = id.clone();
        let stall = press(move || {
            if !untrack(is_down) {
                browser::move_keyboard_focus(&id);
                inject(OutageMode::Stall);
            }
        });
        let (label, testid) = (stall_text(&outage_labels::port(port)), format!("stall-{}", port.name()));
        let is_disabled = text(move || if is_down() { "true" } else { "false" });
        view! { <button type="button" class="button" data-testid=testid aria-disabled=is_disabled on:click=stall>{label}</button> }
    });
    view! {
        <button type="button" class="button" id=id data-testid=testid on:click=switch>{label}</button>
        {stall}
    }
}

/// The button that crashes an actor, before and after it is pressed.
fn crash_text(actor: &str, is_doomed: bool) -> String {
    if is_doomed { format!("{actor} will crash") } else { format!("Crash {actor}") }
}

/// The button that ends an outage. It is as short as the one that starts it, so that other buttons do not move.
fn lift(port: &str) -> String {
    format!("Heal {port}")
}

/// The button that cuts the connections.
fn cut(port: &str) -> String {
    format!("Cut {port}")
}

/// The button that blocks all traffic on the connections.
fn stall_text(port: &str) -> String {
    format!("Stall {port}")
}
