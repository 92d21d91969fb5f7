//! Offers the protections in a challenge that asks to prevent a bug: a strategy, or an option for each stage.
//!
//! The menus are alphabetical, because the catalog lists each fix after the mistakes.

use leptos::prelude::*;
use model::spec::Spec;
use model::spec::catalog::{Catalog, Setting, StrategyCard};
use model::teaching::challenge::{Challenge, Means};

use super::state::Game;
use crate::learn::path::{Kind, LearningPath};
use crate::platform::embedded;
use crate::platform::reactive::{Each, flag};
use crate::ui::widgets::{Button, option};

/// The id of the element around the fields.
pub const OPTIONS: &str = "game-options";
/// The strategy that is assembled from settings, which this page does not show.
const CUSTOM: &str = "your-own";

/// The fields, and the button that plays the given interleaving with their values.
#[component]
pub fn Options(game: Game) -> impl IntoView {
    let chosen = game.chosen;
    let fields = match game.challenge.with_value(|challenge| challenge.means) {
        Means::Stages => {
            let stages = game.catalog.with_value(|catalog| stages(&chosen.get_untracked(), catalog));
            stages.into_iter().map(|stage| view! { <StageField stage chosen /> }).each().into_any()
        }
        _ => view! { <StrategyField game chosen /> }.into_any(),
    };
    let play =
        Button::new("game-try", "Replay with this choice").primary().enabled(flag(move || !game.is_busy()));
    view! {
        <div class="game-options" id=OPTIONS tabindex="-1">
            {fields}
            {play.on_press(move || game.try_choice())}
        </div>
    }
}

#[component]
fn StrategyField(game: Game, chosen: RwSignal<Spec>) -> impl IntoView {
    let given = chosen.get_untracked();
    let taught =
        game.challenge.with_value(|challenge| game.catalog.with_value(|catalog| taught(challenge, catalog)));
    let (mut known, mut others, mut specs) = (Vec::new(), Vec::new(), Vec::new());
    game.catalog.with_value(|catalog| {
        let mut cards: Vec<&StrategyCard> = catalog.strategies_of(&given.scenario).collect();
        cards.sort_by(|one, other| one.title.cmp(&other.title));
        for card in cards {
            let Some(spec) = with_strategy(&given, card, catalog) else { continue };
            let group = if taught.contains(&card.name) { &mut known } else { &mut others };
            group.push(option(card.name.clone(), card.title.clone(), card.name == given.strategy));
            specs.push(spec);
        }
    });
    let groups = [("From the lessons so far", known), ("More strategies", others)].into_iter();
    let groups = groups.filter(|(_, options)| !options.is_empty());
    let options = groups.map(|(label, options)| view! { <optgroup label=label>{options}</optgroup> }).each();
    let choose = move |event| {
        let name = event_target_value(&event);
        if let Some(spec) = specs.iter().find(|spec| spec.strategy == name) {
            chosen.set(spec.clone());
        }
    };
    let idea = move || {
        let Spec { scenario, strategy, .. } = chosen.get();
        game.catalog
            .with_value(|catalog| catalog.strategy(&scenario, &strategy).map(|card| card.idea.clone()))
    };
    view! {
        <label for="game-strategy">"Your strategy"</label>
        <select id="game-strategy" name="strategy" data-testid="game-strategy" on:change=choose>{options}</select>
        <p class="quiet">{idea}</p>
    }
}

#[component]
fn StageField(stage: Setting, chosen: RwSignal<Spec>) -> impl IntoView {
    let given = stage.written(chosen.with_untracked(|spec| spec.setting(&stage.name)));
    let mut choices = Vec::from_iter(&stage.words);
    choices.sort_by(|one, other| one.title.cmp(&other.title));
    let options =
        choices.into_iter().map(|word| option(word.name.clone(), word.title.clone(), word.name == given));
    let (options, label) = (options.each(), stage.label.clone());
    let (id, name) = (format!("game-{}", stage.name), stage.name.clone());
    let (label_id, testid) = (id.clone(), id.clone());
    let choose = move |event| {
        let value = stage.value(&event_target_value(&event));
        chosen.update(|spec| spec.workload.extend(value.map(|value| (stage.name.clone(), value))));
    };
    view! {
        <div class="game-stage">
            <label for=label_id>{label}</label>
            <select id=id name=name data-testid=testid on:change=choose>{options}</select>
        </div>
    }
}

/// The names of the strategies that a learner has met before a challenge, in the lessons' questions.
fn taught(challenge: &Challenge, catalog: &Catalog) -> Vec<String> {
    let path: LearningPath = embedded::read().unwrap_or_default();
    let step = path.steps.iter().find(|step| step.kind == Kind::Challenge && step.name == challenge.name);
    let lessons = step.map_or(0, |step| step.topic + 1);
    let parts = catalog.lessons.iter().take(lessons).flat_map(|lesson| &lesson.parts);
    parts.map(|part| &part.spec).chain([&challenge.spec]).map(|spec| spec.strategy.clone()).collect()
}

/// Returns the spec with another strategy, on another database if it needs one; `None` if this server cannot run it.
fn with_strategy(given: &Spec, card: &StrategyCard, catalog: &Catalog) -> Option<Spec> {
    let mut spec = Spec { strategy: card.name.clone(), ..given.clone() };
    if card.is_missing_on(&spec.engine.store) {
        let mut stores = catalog.engines_of("store");
        spec.engine
            .store
            .clone_from(&stores.find(|store| store.available && !card.is_missing_on(&store.name))?.name);
    }
    (card.name != CUSTOM && catalog.way_out(&spec).is_none()).then_some(spec)
}

/// The settings on which the strategy's guarantees depend.
fn stages(spec: &Spec, catalog: &Catalog) -> Vec<Setting> {
    let guarantees =
        catalog.strategy(&spec.scenario, &spec.strategy).map_or(&[][..], |card| &card.guarantees);
    let settings = catalog.scenario(&spec.lab, &spec.scenario).map_or(&[][..], |card| &card.settings);
    let is_stage = |setting: &&Setting| {
        guarantees.iter().any(|guarantee| guarantee.settings.contains_key(&setting.name))
    };
    settings.iter().filter(is_stage).cloned().collect()
}
