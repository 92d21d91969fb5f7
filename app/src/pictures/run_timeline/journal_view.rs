//! Renders the timeline of a journal that may grow, and connects its chips to the page's selection.

use leptos::prelude::*;
use model::journal::event::Entry;
use model::journal::verdict::Verdict;
use model::spec::catalog::Catalog;
use wasm_bindgen::JsCast;
use web_sys::{HtmlElement, HtmlInputElement, MouseEvent};

use super::viewport::{Place, Viewport};
use crate::pictures::timeline::{Timeline, TimelineView};
use crate::platform::reactive::piece;

/// The picture of a lab's run: manual, scheduled or live, and of any size.
#[component]
pub(crate) fn JournalTimeline(
    /// Passes the loaded entries to its argument, and tracks the arrival of more.
    with_entries: impl Fn(&mut dyn FnMut(&[Entry])) + Send + Sync + 'static,
    /// Changes when the entries are those of another run.
    #[prop(into)]
    run: Signal<u64>,
    /// The verdict, which may be known before all entries are loaded.
    #[prop(into)]
    verdict: Signal<Option<Verdict>>,
    /// The number of entries that have happened.
    #[prop(into)]
    shown: Signal<usize>,
    /// The selected entry.
    #[prop(into)]
    selected: Signal<Option<u64>>,
    /// The entries of the evidence that is being shown.
    #[prop(into)]
    highlighted: Signal<Vec<u64>>,
    /// Called with the entry of a chip that the user selects.
    on_select: Callback<u64>,
    /// The catalog, which names the anomalies.
    catalog: StoredValue<Catalog>,
    /// Whether the picture has less than the page's width.
    #[prop(optional)]
    is_in_card: bool,
) -> impl IntoView {
    let viewport = StoredValue::new((run.get_untracked(), Viewport::default()));
    let timeline = Memo::new(move |_| {
        let place = Place { shown: shown.get(), selected: selected.get(), highlighted: highlighted.get() };
        let current_run = run.get();
        let verdict = verdict.get();
        let mut timeline = Timeline::default();
        with_entries(&mut |entries| {
            let (drawn_run, viewport) = &mut *viewport.write_value();
            if *drawn_run != current_run {
                *drawn_run = current_run;
                *viewport = Viewport::default();
            }
            let picture = viewport.draw(entries, verdict.as_ref(), &place, Some(&catalog.read_value()));
            timeline = picture.timeline_at(&place, is_in_card);
            timeline.is_unfinished = verdict.is_none();
        });
        timeline
    });
    // An arrow key also clicks the radio button that it selects.
    let select = move |event: MouseEvent| {
        let Some(input) = event.target().and_then(|target| target.dyn_into::<HtmlInputElement>().ok()) else {
            return;
        };
        let Ok(seq) = input.value().parse() else { return };
        on_select.run(seq);
        if let Ok(Some(form)) = input.closest("form") {
            request_animation_frame(move || focus_selected(&form));
        }
    };
    let picture = piece(move || view! { <TimelineView timeline=timeline.get() /> });
    view! { <div class="run-picture" on:click=select>{picture}</div> }
}

/// A window may have moved, so that the selected step is now in another chip than the one that has the focus.
fn focus_selected(form: &web_sys::Element) {
    let checked = form.query_selector("input:checked").ok().flatten();
    if let Some(input) = checked.and_then(|input| input.dyn_into::<HtmlElement>().ok()) {
        let _ = input.focus();
    }
}
