//! Shows the server-rendered explanation of a run and makes its entry references selectable.

#[cfg(feature = "ssr")]
pub mod render;

use leptos::prelude::*;
use model::journal::wire::RunState;
use model::spec::Spec;
use web_sys::wasm_bindgen::JsCast;
use web_sys::{Element, MouseEvent};

use crate::labs::state::explanation::{BREAK, SEQ, part};
use crate::labs::state::replay::{PICTURE_PANEL, Replay};
use crate::platform::browser;
use crate::platform::reactive::{Press, flag, text};
use crate::testids;
use crate::ui::labels;

/// Shown until the run has ended.
const EMPTY: &str = "When the run ends, this explains why it passed or failed, and what to try next.";

/// The explanation's panel. It is in the page from the start, so that screen readers announce its content.
#[component]
pub fn ExplanationPanel(
    /// The run.
    replay: Replay,
) -> impl IntoView {
    let waiting = move || match replay.state.get() {
        Some(RunState::Finished | RunState::Interrupted) => "Loading the explanation.",
        _ => EMPTY,
    };
    // The server escaped the text in this HTML.
    let body =
        text(move || part(replay, 1).unwrap_or_else(|| format!("<p class=\"quiet\">{}</p>", waiting())));
    view! {
        <section class="explanation panel" aria-labelledby="story-title">
            <h2 id="story-title">{labels::EXPLANATION}</h2>
            <div data-testid=testids::EXPLANATION on:click=select_cited_entry(replay) inner_html=body></div>
        </section>
    }
}

/// The explanation's first sentence, or the cause of the violation whose evidence is highlighted.
#[component]
pub fn Headline(
    /// The run.
    replay: Replay,
) -> impl IntoView {
    let html = text(move || highlighted_cause(replay).or_else(|| part(replay, 0)).unwrap_or_default());
    let is_proven = flag(move || !replay.lit.with(Vec::is_empty));
    view! {
        <div class="headline" aria-live="polite" class:is-proven=is_proven data-testid=testids::HEADLINE on:click=select_cited_entry(replay) inner_html=html></div>
    }
}

/// The explanation's first sentence for a run in a comparison, while all of the run is shown.
#[component]
pub fn Reason(
    /// The run.
    replay: Replay,
) -> impl IntoView {
    let html = text(move || part(replay, 0).filter(|_| replay.position.get().is_none()).unwrap_or_default());
    view! { <div class="reason" on:click=select_cited_entry(replay) inner_html=html></div> }
}

/// The suggested runs with their titles, best first (tracked).
pub fn next(replay: Replay) -> Vec<(String, Spec)> {
    part(replay, 2).and_then(|steps| serde_json::from_str(&steps).ok()).unwrap_or_default()
}

/// Returns the HTML about invariants that held in this run but are known to break (tracked).
pub(crate) fn luck(replay: Replay) -> String {
    part(replay, 3).unwrap_or_default()
}

/// Returns why a run that held does not show that its strategy is safe; `None` until the explanation arrives (tracked).
pub(crate) fn doubt(replay: Replay) -> Option<String> {
    Some(crate::labs::state::explanation::reasons(replay)?.doubt.unwrap_or_default())
}

/// Whether an invariant held in this run but is known to break (tracked).
pub(crate) fn was_luck(replay: Replay, invariant: &str) -> bool {
    luck(replay).contains(&[" ", invariant, " "].concat())
}

/// Whether the explanation says that this run lacked a condition for breaking the invariant (tracked).
pub(crate) fn takes_more(replay: Replay, invariant: &str) -> bool {
    let name = [" ", invariant, " "].concat();
    luck(replay)
        .split("</p>")
        .any(|line| line.contains(&name) && line.contains(model::spec::names::CONDITIONS_NOT_MET))
}

/// Returns the cause of the violation whose evidence is highlighted (tracked).
fn highlighted_cause(replay: Replay) -> Option<String> {
    let proven = replay.proven()?;
    let index = replay
        .explanation
        .with(|explanation| explanation.as_ref()?.split(BREAK).position(|part| part == proven))?;
    part(replay, index + 1)
}

/// Returns a click handler that selects and shows the entry whose number was clicked.
fn select_cited_entry(replay: Replay) -> Press {
    Box::new(move |event: MouseEvent| {
        let pressed = event.target().and_then(|target| target.dyn_into::<Element>().ok());
        let seq = pressed.and_then(|element| element.get_attribute(SEQ)?.parse().ok());
        if let Some(seq) = seq {
            replay.select(seq);
            // The tab with the explanation is below the picture.
            if browser::is_above(PICTURE_PANEL) {
                browser::scroll_to_outcome();
            }
        }
    })
}
