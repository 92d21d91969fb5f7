//! Shows a small run as a labelled timeline. In a lab it takes the place of the lanes (`simple.css`).

use leptos::prelude::*;
use model::journal::event::{Entry, Event};

use crate::labs::state::CatalogHandle;
use crate::labs::state::replay::Replay;
use crate::pictures::diagram::picture::View;
use crate::pictures::run_timeline::{Focus, RunPicture};
use crate::platform::reactive::piece;

/// With more entries or actors than these, the labels do not fit.
const ENTRIES_MAX: usize = 70;
const ACTORS_MAX: usize = 6;

/// The timeline, up to the replay's position. It makes way for the lanes while they show evidence.
#[component]
pub(super) fn Overview(replay: Replay, catalog: CatalogHandle) -> impl IntoView {
    let picture = small_picture(replay, catalog);
    piece(move || {
        let is_wanted = || replay.view.get() == View::Lanes && replay.lit.with(Vec::is_empty);
        let picture = picture.get().filter(|_| is_wanted())?;
        let timeline = picture.view(picture.steps_within(replay.shown()));
        Some(view! { <div class="diagram-overview">{timeline}<h3>"Every step"</h3></div> })
    })
}

/// The picture of a run, if the run is small enough for labels.
pub(crate) fn small_picture(replay: Replay, catalog: CatalogHandle) -> Memo<Option<RunPicture>> {
    Memo::new(move |_| {
        replay.count.track();
        let is_over = replay.is_over();
        replay.with_entries(|entries| {
            let draw = || catalog.with_value(|catalog| RunPicture::of(entries, &Focus::WHOLE, Some(catalog)));
            is_small(entries, is_over).then(draw)
        })
    })
}

/// The size of a live run is known only at its end. A manual run keeps its buttons directly below the lanes.
fn is_small(entries: &[Entry], is_over: bool) -> bool {
    let Some(Event::Header(header)) = entries.first().map(|entry| &entry.event) else { return false };
    let is_watched = header.spec.is_scheduled() && !header.spec.schedule.is_manual();
    (is_over || is_watched) && entries.len() <= ENTRIES_MAX && (1..=ACTORS_MAX).contains(&header.actors.len())
}
