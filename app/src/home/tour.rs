//! Plays the tour on the home page, from the traces that this server has recorded.

use std::time::Duration;

use leptos::prelude::*;
use model::shop::scenes::TOUR;
use model::shop::{Protections, TourRecording, TourStop};

use crate::dashboard::scene_link::scene_address;
use crate::dashboard::stage::{self, Player, Scene, Surroundings, sentences};
use crate::dashboard::text::scenes::{TO_FIRST, TOUR_ENDED, position};
use crate::platform::embedded::{self, Embedded};
use crate::platform::reactive::{Each, attribute, effect, piece_when, press};

/// The title of each of the tour's four faults, and what to look for.
const CHAPTERS: [(&str, &str); 4] = [
    ("Conflict", "With optimistic locking, the second write bounces off and retries."),
    ("Outage", "With the outbox on, events pile up in it and then drain."),
    ("Duplicate", "With the inbox on, the dashed copy is thrown out."),
    ("Late event", "With the version check on, an older event is stopped."),
];

/// The scene whose last picture the server renders: the conflict and its retry.
const STILL: usize = 1;

impl Embedded for TourRecording {
    const ELEMENT: &'static str = "tour-recording";
}

/// The tour's scenes, each with the index of its chapter.
fn scenes(recording: TourRecording) -> Vec<(usize, Scene)> {
    let stops = TOUR
        .into_iter()
        .enumerate()
        .flat_map(|(chapter, scene)| TourStop::all_of(scene).into_iter().map(move |stop| (chapter, stop)));
    let mut scenes: Vec<(usize, Scene)> = Vec::new();
    for ((chapter, stop), traces) in stops.zip(recording.stops) {
        let mut scene = Scene::of(0, &stop.trigger, stop.protections);
        if let Some((_, before)) = scenes.last() {
            scene.follow(before);
        }
        (scene.traces, scene.is_brief) = (traces, true);
        scenes.push((chapter, scene));
    }
    scenes
}

/// Renders the stage and the list of chapters.
pub(crate) fn show() -> AnyView {
    let scenes = scenes(embedded::read().unwrap_or_default());
    let player = Player::new(
        scenes.get(STILL).map_or_else(|| Scene::idle(Protections::ON), |(_, scene)| scene.clone()),
    );
    let (scenes, current) = (StoredValue::new(scenes), RwSignal::new(0));
    let is_last = move || current.get() + 1 >= scenes.with_value(Vec::len);
    effect(move || {
        let index = current.get();
        if let Some((_, scene)) = scenes.with_value(|scenes| scenes.get(index).cloned()) {
            untrack(|| player.play(scene));
        }
    });
    effect(move || {
        if !player.has_ended() || player.is_paused() || untrack(is_last) {
            return;
        }
        let next = move || current.update(|index| *index += 1);
        if let Ok(timer) = set_timeout_with_handle(next, Duration::from_millis(player.tour_pause_ms().into()))
        {
            on_cleanup(move || timer.clear());
        }
    });
    let around = Memo::new(move |_| player.with_shown(Surroundings::recorded));
    let chapter = |(chapter, (title, about)): (usize, (&'static str, &'static str))| {
        let is_current = move || {
            scenes.with_value(|scenes| scenes.get(current.get()).is_some_and(|scene| scene.0 == chapter))
        };
        let start = move || {
            current.set(
                scenes.with_value(|scenes| scenes.iter().position(|scene| scene.0 == chapter)).unwrap_or(0),
            )
        };
        view! {
            <li>
                <button type="button" aria-current=attribute(move || is_current().then_some("step")) on:click=press(start)>
                    <b>{title}" "<span class="quiet">{position(chapter + 1, TOUR.len())}</span></b>
                    <span class="home-key" aria-hidden="true">{key(chapter)}</span>
                    <span class="quiet">{about}</span>
                </button>
            </li>
        }
    };
    view! {
        <section class="panel" aria-label=sentences::TOUR data-testid="tour">
            {stage::stage(player, around, None)}
            {piece_when(move || current.get() > 0 && is_last() && player.has_ended(), ending)}
            <ol class="home-chapters">{CHAPTERS.into_iter().enumerate().map(chapter).each()}</ol>
        </section>
    }
    .into_any()
}

fn ending() -> AnyView {
    view! {
        <div class="dash-banner" role="status" data-testid="tour-ending">
            <p>{TOUR_ENDED}</p>
            <a class="button primary" href=scene_address(TOUR[0], Vec::new())>{TO_FIRST}</a>
        </div>
    }
    .into_any()
}

/// A small picture of what to look for in a chapter.
fn key(chapter: usize) -> AnyView {
    let part = |class: &'static str, text: &'static str| view! { <span class=class>{text}</span> }.into_any();
    let parts = match chapter {
        0 => vec![
            part("shop-mark is-bad", sentences::CONFLICT),
            part("shop-note is-retry has-sign", sentences::RETRY),
            part("shop-mark is-good", sentences::COMMITS),
        ],
        2 => vec![
            part("shop-chip is-copy is-thrown hue-1", sentences::status(3)),
            part("home-key-gate", ""),
            part("shop-mark is-good", sentences::DROPPED),
        ],
        3 => vec![
            part("shop-chip hue-1", sentences::status(2)),
            part("home-key-gate", ""),
            part("shop-mark is-good", sentences::IGNORED),
        ],
        _ => vec![
            part("home-key-tank is-full", ""),
            part("home-key-tank is-half", ""),
            part("home-key-tank", ""),
            part("shop-note", "outbox drains"),
        ],
    };
    parts.into_any()
}
