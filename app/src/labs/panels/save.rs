//! Offers the ways to keep a run: pinning it on the server, and downloading it.

use leptos::prelude::*;
use model::journal::event::{Entry, Event};

use crate::labs::state::replay::Replay;
use crate::platform::reactive::{piece, piece_when, press, text};
use crate::testids;

/// The panel with those buttons.
#[component]
pub fn SavePanel(
    /// The run.
    replay: Replay,
    /// A further link.
    #[prop(optional)]
    children: Option<Children>,
) -> impl IntoView {
    view! {
        <section class="panel" aria-labelledby="save-title">
            <h2 id="save-title">"Save this run"</h2>
            <div class="save-actions">
                {piece_when(move || replay.is_over(), move || downloads(replay))}
                <PinButton replay />
                {children.map(|children| children())}
            </div>
            <p class="fault" role="alert">{piece(move || replay.pin_problem.get())}</p>
        </section>
    }
}

fn downloads(replay: Replay) -> Option<AnyView> {
    let run = replay.run.get()?;
    let address = |format: &str| format!("/api/v1/runs/{}/export?as={format}", run.id);
    let shell = if run.spec.engine.store == "postgres" { "psql" } else { "sqlite3" };
    let never_began =
        |entry: &Entry| matches!(&entry.event, Event::Header(header) if header.engines.is_empty());
    let has_steps = !replay.with_entries(|entries| entries.first().is_some_and(never_began));
    let steps = has_steps.then(|| {
        let label = format!("Reproduce in {shell}");
        view! { <a class="button" data-testid=testids::EXPORT_STEPS href=address(shell)>{label}</a> }
    });
    let document =
        view! { <a class="button" data-testid=testids::EXPORT href=address("html")>"Save as HTML"</a> };
    Some((document, steps).into_any())
}

#[component]
fn PinButton(replay: Replay) -> impl IntoView {
    let is_pinned = replay.is_pinned;
    view! {
        <button
            type="button"
            class="button"
            data-testid=testids::PIN
            title="A pinned run is kept when older runs are deleted"
            aria-pressed=text(move || is_pinned.get().to_string())
            on:click=press(move || replay.pin(!is_pinned.get_untracked()))
        >
            {text(move || if is_pinned.get() { "Pinned: not deleted with older runs" } else { "Pin this run" })}
        </button>
    }
}
