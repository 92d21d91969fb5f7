//! Plays a lesson's scene as a timeline, for a topic that the shop has no trigger for.

use std::time::Duration;

use leptos::prelude::*;
use model::journal::event::{Entry, Event};
use model::shop::scenes::SceneSpec;
use model::spec::{Pace, Spec};

use super::{controls, first_side};
use crate::frame::clicker::Sentence;
use crate::labs::play::workbench_of;
use crate::labs::state::CatalogHandle;
use crate::labs::summary;
use crate::learn::subject::{self, Page, Subject};
use crate::pictures::run_timeline::{RunTimeline, stops};
use crate::platform::reactive::{attribute, effect, piece, text};

const STEP_EVERY: Duration = Duration::from_millis(600);
/// The count of shown entries that stands for the whole run.
const WHOLE: usize = usize::MAX;
const UNPLAYED: usize = 0;

/// Renders the first side unplayed, and the controls.
pub fn show(
    scene: &'static SceneSpec,
    journals: Vec<Vec<Entry>>,
    endings: Vec<String>,
    catalog: CatalogHandle,
    from: Option<&'static Subject>,
) -> AnyView {
    let (journals, side, shown) =
        (StoredValue::new(journals), RwSignal::new(first_side(scene)), RwSignal::new(UNPLAYED));
    let journal =
        move || journals.with_value(|journals| journals.get(side.get()).cloned().unwrap_or_default());
    let step_from = move |count: usize| {
        shown.set(stops(&untrack(journal)).into_iter().find(|stop| *stop > count).unwrap_or(WHOLE));
    };
    effect(move || {
        let count = shown.get();
        if ![UNPLAYED, WHOLE].contains(&count)
            && let Ok(timer) = set_timeout_with_handle(move || step_from(count), STEP_EVERY)
        {
            on_cleanup(move || timer.clear());
        }
    });
    let verdict = move || match journal().pop()?.event {
        Event::Verdict(verdict) if shown.get() == WHOLE => Some(verdict),
        _ => None,
    };
    let tone = move || Some(if verdict()?.is_broken() { "bad" } else { "good" });
    let sentence = text(move || {
        if shown.get() == UNPLAYED {
            return unplayed(scene.button);
        }
        let Some(verdict) = verdict() else { return "The run plays, step by step.".to_owned() };
        let describe = if verdict.is_broken() { summary::breaches } else { summary::verdict };
        let headline = catalog.with_value(|catalog| describe(&verdict, catalog));
        format!("{headline}. {}", endings.get(side.get()).map_or("", String::as_str))
    });
    let offered = {
        let sentence = sentence.clone();
        move || Sentence { text: sentence(), tone: tone().unwrap_or_default() }
    };
    let address = attribute(move || match &journal().first()?.event {
        Event::Header(header) => {
            let address = workbench_of(&Spec { pace: Pace::Brisk, ..header.spec.clone() }, catalog);
            Some(subject::link(from, Page::Lab, "", address))
        }
        _ => None,
    });
    let timeline = piece(move || {
        let entries = journal();
        view! { <RunTimeline entries shown catalog /> }
    });
    view! {
        {controls(scene, side, Callback::new(move |()| step_from(UNPLAYED)), offered)}
        <p class="opening-verdict" role="status" data-tone=attribute(tone)>{sentence}</p>
        <div>{timeline}</div>
        <p class="opening-source quiet">"Recorded from real transactions on SQLite."</p>
        <a class="opening-link live-only" href=address>"Open in the lab"</a>
    }
    .into_any()
}

/// The sentence above a timeline that has not been played.
fn unplayed(button: &str) -> String {
    format!("Press \u{201c}{button}\u{201d}.")
}
