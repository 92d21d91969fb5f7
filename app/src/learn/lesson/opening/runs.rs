//! Plays a lesson's scene as a timeline, for a topic that the shop has no trigger for.

use std::time::Duration;

use leptos::prelude::*;
use model::journal::event::{Entry, Event};
use model::shop::scenes::SceneSpec;
use model::spec::catalog::Catalog;
use model::spec::{Pace, Spec};

use super::{controls, first_side};
use crate::frame::clicker::Sentence;
use crate::labs::play::workbench_of;
use crate::labs::state::CatalogHandle;
use crate::labs::story::{self, Findings, Reasons};
use crate::learn::subject::{self, Page, Subject};
use crate::pictures::run_timeline::{Focus, RunPicture, RunTimeline, stops, verdict_of};
use crate::pictures::share::{self, Story};
use crate::platform::reactive::{attribute, effect, piece, piece_when, text};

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
    let endings = StoredValue::new(endings);
    let ending = move || endings.with_value(|endings| endings.get(side.get()).cloned().unwrap_or_default());
    let sentence = text(move || {
        if shown.get() == UNPLAYED {
            return unplayed(scene.button);
        }
        let Some(verdict) = verdict() else { return "The run plays, step by step.".to_owned() };
        format!("{}. {}", story::headline(&verdict, &catalog.read_value()), ending())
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
    let story = move || untrack(|| story_of(scene, side.get(), &journal(), &catalog.read_value()));
    let share = piece_when(move || shown.get() == WHOLE, move || share::control(story));
    view! {
        {controls(scene, side, Callback::new(move |()| step_from(UNPLAYED)), offered)}
        <div class="timeline-headline">
            <p class="opening-verdict" role="status" data-tone=attribute(tone)>{sentence}</p>
            {share}
        </div>
        <div>{timeline}</div>
        <p class="opening-source quiet">"Recorded from real transactions on SQLite."</p>
        <a class="opening-link live-only" href=address>"Open in the lab"</a>
    }
    .into_any()
}

/// The story of one side. Its fix is the scene's side that does not break.
fn story_of(scene: &SceneSpec, side: usize, entries: &[Entry], catalog: &Catalog) -> Story {
    let picture = RunPicture::of(entries, &Focus::WHOLE, Some(catalog));
    let findings = Findings::of(entries, verdict_of(entries), Reasons::default(), catalog);
    let mut story = findings.story(&picture, None);
    let sides = scene.lesson_sides();
    let Some(played) = sides.get(side) else { return story };
    story.cause.push(played.reason.to_owned());
    if played.breaks()
        && let Some(fixed) = sides.iter().find(|other| !other.breaks())
    {
        story.fix.push(format!("{}. {}", fixed.label, fixed.reason));
    }
    story
}

/// The sentence above a timeline that has not been played.
fn unplayed(button: &str) -> String {
    format!("Press \u{201c}{button}\u{201d}.")
}
