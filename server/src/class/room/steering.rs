//! Renders the desk's remote control: its buttons, the list of stops and the current stop.
//!
//! `desk.js` fills the elements that have `data-scripted` from the projector's reports.

use leptos::prelude::*;

use crate::class::buy::countdown_button;
use crate::class::clock;
use crate::class::plain::with_code;
use crate::class::progress::PROJECTOR;
use crate::class::talk::Stop;
use crate::class::vote::run_button;
use crate::state::AppState;

/// The buttons that move the talk, the projector's status and the clock.
pub(super) fn bar(state: &AppState) -> AnyView {
    let stops = state.class.talk().map(|_| {
        view! {
            <a id="back" class="button" href="/talk/back?desk" data-testid="room-back">"Back"</a>
            <a id="next" class="button" href="/talk/next?desk" data-testid="room-next">"Next stop"</a>
        }
        .into_any()
    });
    let projector = match (state.class.roster.projector_page(), state.class.stop_number()) {
        (Some(_), _) => "/talk/shown".to_owned(),
        (None, 0) => PROJECTOR.to_owned(),
        (None, _) => "/talk/resume".to_owned(),
    };
    view! {
        <div class="steering panel">
            {stops}
            <button class="button primary" data-press="step" data-scripted data-testid="room-step">"Next step"</button>
            <small>"or PageDown, here or on the projector"</small>
            <span role="status" data-scripted data-testid="room-projector-status"></span>
            <a id="projector" class="button" href=projector target="projector" data-testid="room-projector">"Projector"</a>
            {clock::clock(state)}
            <p role="status" class="unsaved" data-testid="room-unsaved">{state.class.storage_problem()}</p>
        </div>
    }
    .into_any()
}

/// The list of stops, if there is a talk.
pub(super) fn stops(state: &AppState) -> Option<AnyView> {
    let current = state.class.stop_number();
    let item = |(stop, number): (&Stop, usize)| {
        let (href, mark) = (format!("/talk/{number}?desk"), (number == current).then_some("step"));
        view! { <li><a href=href aria-current=mark data-testid="room-stop"><span>{number}</span>" "{stop.title.clone()}</a></li> }
            .into_any()
    };
    let items: Vec<AnyView> = state.class.talk()?.stops.iter().zip(1..).map(item).collect();
    Some(view! { <ol class="stops panel" aria-label="Stops">{items}</ol> }.into_any())
}

/// The current stop: the projector's sentence and controls, the notes, and the next stop's title.
pub(super) fn current(state: &AppState) -> AnyView {
    const BEGIN: &str = "Press Projector, and move the window that opens to the projector. Keep this desk on a \
                         screen that only you see.";
    let (number, talk) = (state.class.stop_number(), state.class.talk());
    let (title, notes) = match (talk, state.class.current_stop()) {
        (Some(talk), Some(stop)) => {
            (format!("{number} of {}: {}", talk.stops.len(), stop.title), stop.notes.as_str())
        }
        (Some(talk), None) => (talk.title.clone(), BEGIN),
        (None, _) => ("Your class".to_owned(), BEGIN),
    };
    let next = talk.and_then(|talk| talk.stops.get(number)).map(|stop| format!("Next: {}", stop.title));
    let again = (number > 0)
        .then(|| view! { <a class="button" href="/talk/again?desk" data-testid="room-again">"Run this stop again"</a> });
    let start = run_button(state).or_else(|| countdown_button(state));
    view! {
        <section class="stop panel" aria-label="Current stop" tabindex="0">
            <h2>{title}</h2>
            <div class="on-projector" data-scripted><small></small><p data-testid="room-sentence"></p></div>
            <div class="actions"><div class="remote-controls" data-scripted></div>{start}</div>
            <div class="notes">{with_code(notes)}</div>
            <div class="up-next"><p>{next}</p>{again}</div>
        </section>
    }
    .into_any()
}
