//! Plays a lesson's scene on the stage, from the traces that the server has recorded.

use lab::shop::Protections;
use leptos::prelude::*;

use super::controls;
use crate::pages::dashboard::scene_link;
use crate::pages::lesson::plan::{Plan, RecordedTrigger};
use crate::parts::shop_stage::{self, Extras, Player, Scene, Surroundings, Verdict};
use crate::platform::reactive::{attribute, effect};
use crate::words::dashboard::result::Outcome;
use crate::words::opening as words;

/// One trigger's scene, and the audit's verdict on it.
#[derive(Clone)]
struct Act {
    scene: Scene,
    verdict: Option<Verdict>,
}

fn acts(triggers: Vec<RecordedTrigger>) -> Vec<Act> {
    let mut acts: Vec<Act> = Vec::new();
    for (result, traces) in triggers {
        let mut scene = Scene::for_lesson(&result);
        if let Some(before) = acts.last() {
            scene.follow(&before.scene);
        }
        scene.traces = traces;
        let (outcome, sentence) = shop_stage::triggers::headline(&result);
        let verdict = Verdict { sentence: format!("{sentence}."), is_broken: outcome == Outcome::Broken };
        acts.push(Act { scene, verdict: (outcome != Outcome::Waiting).then_some(verdict) });
    }
    acts
}

/// Renders the stage at the end of the first side's first trigger, and the controls.
pub fn show(plan: &'static Plan, sides: Vec<Vec<RecordedTrigger>>) -> AnyView {
    let sides = StoredValue::new(sides.into_iter().map(acts).collect::<Vec<_>>());
    let side = RwSignal::new(plan.first_side);
    let act =
        move |index: usize| sides.with_value(|sides| sides.get(side.get_untracked())?.get(index).cloned());
    let player = Player::new(act(0).map_or_else(|| Scene::idle(Protections::ON), |act| act.scene));
    // The index of the act that was started last; none before the first press.
    let started = RwSignal::new(None::<usize>);
    let start = move |index: usize| {
        if let Some(act) = act(index) {
            started.set(Some(index));
            player.play(act.scene);
        }
    };
    effect(move || {
        if player.has_ended.get()
            && !player.is_paused.get()
            && let Some(index) = started.get_untracked()
        {
            untrack(|| start(index + 1));
        }
    });
    let verdict =
        Memo::new(move |_| act(started.get().unwrap_or(0))?.verdict.filter(|_| player.has_ended.get()));
    let around = Memo::new(move |_| player.shown.with(Surroundings::recorded));
    let extras = Extras { verdict, button: ().into_any(), tools: ().into_any() };
    let address = attribute(move || scene_link::address(plan.sides.get(side.get())?.spec));
    view! {
        {controls(plan, side, Callback::new(move |()| start(0)))}
        {shop_stage::stage(player, around, Some(extras))}
        <p class="opening-source quiet">{words::RECORDED_SHOP}</p>
        <a class="opening-link live-only" href=address data-testid="scene-dashboard">{words::IN_DASHBOARD}</a>
    }
    .into_any()
}
