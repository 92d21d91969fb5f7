//! Shows a slider for each kind of actor that changes a live run's load immediately.

use leptos::prelude::*;
use model::journal::event::{Load, Text};
use model::journal::manual::{LOAD_FULL, LOAD_MIN, MoveAction};

use crate::labs::state::manual::ManualMode;
use crate::pictures::load_labels;
use crate::platform::reactive::{Each, effect, piece, text};

/// The tooltip of the sliders.
const ABOUT: &str =
    "The share of time that the actors work. They are idle between two operations or messages.";

/// The step of a slider, in per cent.
const STEP: u64 = 10;

/// The sliders of a live run in progress. Renders nothing if no load can be set.
#[component]
pub fn LoadSliders(
    /// Manual control of the run.
    manual: ManualMode,
) -> impl IntoView {
    // A slider stays the same element while it is moved.
    let kinds = Memo::new(move |_| {
        let kind = |load: &Load| (load.actors.clone(), load.count);
        manual
            .replay
            .offer
            .with(|offer| offer.iter().flat_map(|offer| &offer.loads).map(kind).collect::<Vec<_>>())
    });
    piece(move || {
        let kinds = kinds.get();
        (!kinds.is_empty()).then(|| {
            let sliders = kinds.into_iter().map(|(actors, count)| slider(manual, actors, count)).each();
            view! {
                <div class="loads" role="group" aria-labelledby="loads-title" title=ABOUT>
                    <h2 id="loads-title">"Load"</h2>
                    {sliders}
                    <p class="quiet">{ABOUT}</p>
                </div>
            }
        })
    })
}

fn slider(manual: ManualMode, actors: Text, count: u64) -> AnyView {
    let (name, testid) = (load_labels::who(&actors, count), format!("load-{actors}"));
    let actors = StoredValue::new(actors);
    // The slider's position, and whether it was released there. Only then is the action sent, once no other is in flight.
    let held: RwSignal<Option<(u64, bool)>> = RwSignal::new(None);
    let is_sent = StoredValue::new(false);
    effect(move || match (held.get(), manual.is_moving.get()) {
        (Some((percent, true)), false) if !is_sent.get_value() => {
            is_sent.set_value(true);
            manual.make(MoveAction::Load { actors: actors.get_value().to_string(), percent });
        }
        // From now on, the offer gives the value.
        (Some((_, true)), false) => held.set(None),
        _ => {}
    });
    let percent = move || {
        let mine = |load: &&Load| actors.with_value(|actors| load.actors == *actors);
        let offered =
            manual.replay.offer.with(|offer| Some(offer.as_ref()?.loads.iter().find(mine)?.percent));
        held.get().map(|(percent, _)| percent).or(offered).unwrap_or(LOAD_FULL)
    };
    let hold = move |value: String, is_released: bool| {
        is_sent.set_value(false);
        held.set(value.parse().ok().map(|percent| (percent, is_released)));
    };
    view! {
        <label class="load">
            <span>{name}</span>
            <input
                type="range"
                min=LOAD_MIN.to_string()
                max=LOAD_FULL.to_string()
                step=STEP.to_string()
                data-testid=testid
                prop:value=text(move || percent().to_string())
                on:input=move |event| hold(event_target_value(&event), false)
                on:change=move |event| hold(event_target_value(&event), true)
            />
            <span class="load-share" aria-hidden="true">{text(move || load_labels::share(percent()))}</span>
        </label>
    }
    .into_any()
}
