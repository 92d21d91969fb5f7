//! Plays a lesson's scene on the stage, from the traces that the server has recorded.

use leptos::prelude::*;
use model::shop::Protections;
use model::shop::scenes::SceneSpec;

use super::{controls, first_side};
use crate::dashboard::scene_link;
use crate::dashboard::stage::{self, Extras, Player, Scene, Surroundings, VerdictCaption};
use crate::dashboard::text::verdicts::OrdersState;
use crate::learn::lesson::plan::RecordedTrigger;
use crate::platform::reactive::attribute;

const RECORDED_SHOP: &str =
    "Recorded from real transactions on SQLite and the embedded broker. Faults and servers are simulated.";

/// One side's scene, and the audit's verdict on it.
struct RecordedSide {
    scene: Scene,
    verdict: Option<VerdictCaption>,
}

impl RecordedSide {
    /// The last trigger has the verdict, and the traces of the whole side.
    fn new(spec: &'static SceneSpec, index: usize, triggers: Vec<RecordedTrigger>) -> Self {
        let (results, mut traces): (Vec<_>, Vec<_>) = triggers.into_iter().unzip();
        let headline = results.last().map(stage::triggers::headline);
        let verdict =
            headline.filter(|(outcome, _)| *outcome != OrdersState::Waiting).map(|(outcome, sentence)| {
                VerdictCaption { sentence: format!("{sentence}."), is_broken: outcome == OrdersState::Broken }
            });
        Self { scene: Scene::of_side(spec, index, &results, &traces.pop().unwrap_or_default()), verdict }
    }
}

/// Renders the first side unplayed, and the controls.
pub fn show(spec: &'static SceneSpec, sides: Vec<Vec<RecordedTrigger>>) -> AnyView {
    let sides =
        sides.into_iter().enumerate().map(|(index, triggers)| RecordedSide::new(spec, index, triggers));
    let (sides, side) = (StoredValue::new(sides.collect::<Vec<_>>()), RwSignal::new(first_side(spec)));
    let scene = move || {
        let recorded = sides.with_value(|sides| Some(sides.get(side.get_untracked())?.scene.clone()));
        recorded.unwrap_or_else(|| Scene::idle(Protections::ON))
    };
    let player = Player::new(Scene::of_side(spec, first_side(spec), &[], &[]));
    let is_played = RwSignal::new(false);
    let play = Callback::new(move |()| {
        player.play(scene());
        is_played.set(true);
    });
    let verdict = Memo::new(move |_| {
        sides
            .with_value(|sides| sides.get(side.get())?.verdict.clone())
            .filter(|_| is_played.get() && player.has_ended())
    });
    let around = Memo::new(move |_| player.with_shown(Surroundings::recorded));
    let extras = Extras { verdict, button: ().into_any(), tools: ().into_any() };
    let address = attribute(move || scene_link::address(spec.sides.get(side.get())?));
    view! {
        {controls(spec, side, play, move || stage::head::sentence(player, verdict.get()))}
        {stage::stage(player, around, Some(extras))}
        <p class="opening-source quiet">{RECORDED_SHOP}</p>
        <a class="opening-link live-only" href=address data-testid="scene-dashboard">"Open in the dashboard"</a>
    }
    .into_any()
}
