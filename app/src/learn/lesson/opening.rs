//! Shows the scene with which a lesson opens: a recorded picture, one trigger and one switch.

mod clicker;
mod runs;
mod shop;

use std::sync::Arc;

use leptos::prelude::*;
use leptos::task::spawn_local;
use model::shop::scenes::{SceneSpec, SideSpec};

use super::plan::{RECORDINGS, Recording};
use crate::client::transport::{Failure, Method, call};
use crate::frame::clicker::Sentence;
use crate::labs::state::CatalogHandle;
use crate::learn::subject::{Page, Subject};
use crate::platform::embedded;
use crate::platform::reactive::{effect, piece};
use crate::ui::switch;
use crate::ui::widgets::Button;

const SCENE: &str = "The lesson's scene";
pub(crate) const SWITCH: &str = "Setting";

/// Renders the scene. If the document came without its recording, the page fetches that.
pub fn show(
    lesson: StoredValue<String>,
    scene: &'static SceneSpec,
    endings: Vec<String>,
    catalog: CatalogHandle,
) -> AnyView {
    let recording = RwSignal::new(embedded::read::<Recording>().map(Ok::<_, Failure>));
    effect(move || {
        if recording.with(Option::is_none) {
            spawn_local(async move { recording.set(Some(fetch(&lesson.get_value()).await)) });
        }
    });
    let subject = Subject::of(Page::Lesson, &lesson.get_value());
    let content = piece(move || match recording.get() {
        Some(Ok(Recording::Shop(sides))) => untrack(|| shop::show(scene, sides)),
        Some(Ok(Recording::Runs(sides))) => {
            untrack(|| runs::show(scene, sides, endings.clone(), catalog, subject))
        }
        Some(Err(failure)) => view! {
            <div class="opening-note" role="alert">
                <p class="fault">"The scene could not be recorded."" "{failure.detail}</p>
                {Button::new("scene-retry", "Try again").on_press(move || recording.set(None))}
            </div>
        }
        .into_any(),
        None => {
            clicker::offer_wait();
            view! { <p class="opening-note" role="status">"Recording the scene\u{2026}"</p> }.into_any()
        }
    });
    view! { <section class="opening panel" aria-label=SCENE data-testid="lesson-scene">{content}</section> }
        .into_any()
}

async fn fetch(lesson: &str) -> Result<Recording, Failure> {
    call(Method::Get, &format!("{RECORDINGS}/{lesson}"), None).await?.parse()
}

/// The index of the side that the page opens with: the one that goes wrong.
fn first_side(scene: &SceneSpec) -> usize {
    scene.lesson_sides().iter().position(SideSpec::breaks).unwrap_or(scene.first_side())
}

/// Renders the trigger and the switch, and offers both to a clicker. They call `play`, the switch after it has set `side`.
fn controls(
    scene: &'static SceneSpec,
    side: RwSignal<usize>,
    play: Callback<()>,
    sentence: impl Fn() -> Sentence + 'static,
) -> AnyView {
    let labels = Vec::from_iter(scene.lesson_sides().iter().map(|side| side.label));
    let sides = clicker::Sides::new(scene, side, play);
    sides.offer(sentence);
    let turn = Callback::new(move |index| sides.play(index));
    view! {
        <div class="opening-controls">
            {Button::new("scene-trigger", scene.button).primary().on_press(move || sides.play(side.get_untracked()))}
            {switch::of_labels("scene-switch", SWITCH, &labels, Arc::new(move || side.get()), turn)}
        </div>
    }
    .into_any()
}
