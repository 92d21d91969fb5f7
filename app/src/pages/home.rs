//! Renders the home page: the tour, three ways on, and the labs, or in a static site an animation and the scenes.

mod animation;
mod doors;
mod shortcuts;
pub(crate) mod tour;

use lab::shop::scenes::SceneSpec;
use lab::spec::catalog::{Catalog, ScenarioCard};
use lab::spec::schedule::Schedule;
use lab::spec::{Engines, Pace, Spec};
use leptos::prelude::*;

use self::shortcuts::Shortcuts;
use super::frame::set_title;
use super::lazy::{LazyPart, lazy};
use super::{dashboard, labs};
use crate::pages::page_data::{EmbeddedRun, PageData};
use crate::parts::play::{Play, RunStarter, workbench_of};
use crate::platform::reactive::{Each, fixed, piece, text};
use crate::platform::static_site::StaticSite;
use crate::state::CatalogHandle;
use crate::testids;
use crate::words::{home as words, static_site};

/// The scenario whose live run shows the fix at work instead of the failure.
const OUTBOX_SCENARIO: &str = "order-placed";
/// The broker is down while most orders are placed, so the outbox fills for about five seconds and then drains.
const OUTBOX_WORKLOAD: [(&str, u64); 4] =
    [("services", 2), ("orders", 6), ("outage_ms", 600), ("mark_together", 1)];

/// Renders the home page. It works without diagrams, so an unreadable journal is not an error.
pub fn show(PageData { catalog, shown, .. }: PageData) -> AnyView {
    set_title(words::titled);
    let tour = lazy(LazyPart::Tour, "home-tour");
    let resume = lazy(LazyPart::Resume, "home-resume");
    let is_static = StaticSite::current().is_some();
    let (heading, list) = if is_static {
        (crate::words::dashboard::scenes::LIST, fixed("home-scenes", dashboard::all_scenes))
    } else {
        (words::LABS, lab_list(&catalog, &shown))
    };
    let first_scene = dashboard::scene_link::scene_address(SceneSpec::first(), Vec::new());
    let (start, testid, label) = if is_static {
        (super::lessons::PAGE, "open-lessons", static_site::TO_LESSONS)
    } else {
        (dashboard::PAGE, testids::OPEN_DASHBOARD, words::OPEN_DASHBOARD)
    };
    let random_faults = (!is_static).then(|| {
        let address = dashboard::scene_link::random_faults_address();
        view! { <a class="button" href=address data-testid="open-random-faults">{words::OPEN_RANDOM_FAULTS}</a> }
    });
    view! {
        <div class="home">
            <div class="home-start">
                <div class="home-head">
                    <h1>{words::PRODUCT}</h1>
                    <p class="quiet">{words::PRODUCT_MORE}</p>
                </div>
                {resume}
                <div class="home-buttons">
                    <a class="button primary" href=first_scene data-testid="open-scenes">{words::OPEN_SCENES}</a>
                    {random_faults}
                    <a class="button" href=start data-testid=testid>{label}</a>
                </div>
            </div>
            {tour}
            {animation::show()}
            {fixed("home-doors", doors::show)}
            <h2>{heading}</h2>
            {list}
        </div>
    }
    .into_any()
}

fn lab_list(catalog: &Catalog, runs: &[EmbeddedRun]) -> AnyView {
    let shelf = StoredValue::new(catalog.clone());
    let cards = catalog.labs.iter().enumerate().filter_map(|(index, lab)| {
        let (is_first, mut scenarios) = (index == 0, labs::scenarios_of(lab, catalog));
        let scenario = scenarios.next()?;
        let links = lab_links(scenario, scenarios.cloned().collect(), is_first, shelf);
        let card = labs::card(lab, view! { <h3>{lab.title.clone()}</h3> }.into_any(), links, runs, catalog);
        Some(view! { <div data-testid=is_first.then_some("home-race")>{card}</div> })
    });
    let cards = cards.each();
    view! { {cards}<Shortcuts shelf /> }.into_any()
}

/// Renders the button that runs a lab's typical failure, and the quiet links to its other runs.
fn lab_links(
    scenario: &ScenarioCard,
    others: Vec<ScenarioCard>,
    is_first: bool,
    shelf: CatalogHandle,
) -> AnyView {
    let starting = RunStarter::default();
    let play_link = move |words: String, spec: Spec, testid: &str| {
        view! {
            <li>
                <Play spec shelf starting class="" testid=testid.to_owned()>{words}</Play>
            </li>
        }
    };
    let address = |spec: &Spec| workbench_of(spec, shelf);
    let fix = shelf.with_value(|catalog| catalog.strategy(&scenario.name, &scenario.cure).cloned());
    let with_fix = Spec { strategy: scenario.cure.clone(), ..scenario.classic.clone() };
    let fix =
        fix.map(|card| play_link(format!("{}{}", words::CURE, card.title), with_fix, testids::PLAY_CURE));
    let by_hand = Spec { schedule: Schedule::ByHand { choices: Vec::new() }, ..scenario.classic.clone() };
    let crowd = live_run(scenario).map(|(words, spec)| play_link(words, spec, testids::PLAY_CROWD));
    let others =
        others.into_iter().map(|other| match shelf.with_value(|catalog| playable(catalog, &other.classic)) {
            Some(spec) => play_link(other.title, spec, testids::PLAY_OTHER).into_any(),
            None => view! { <li><a href=address(&other.classic)>{other.title}</a></li> }.into_any(),
        });
    let (spec, workbench) = (scenario.classic.clone(), format!("{}/{}", labs::PAGE, scenario.lab));
    view! {
        <Play spec shelf starting class="button" testid=testids::PLAY_CLASSIC.to_owned()>
            <span data-testid=is_first.then_some(testids::PLAY_FIRST)>
                {text(move || if starting.is_on.get() { words::STARTING } else { words::BREAK_IT })}
            </span>
        </Play>
        <p class="fault" role="alert">{piece(move || starting.problem.get())}</p>
        <ul class="small-links">
            {fix}
            {play_link(words::BY_HAND.to_owned(), by_hand, testids::PLAY_BY_HAND)}
            {crowd}
            <li><a href=workbench>{words::WORKBENCH}</a></li>
            {others.each()}
        </ul>
    }
    .into_any()
}

/// The live run in a lab's card, with the text of its link.
fn live_run(scenario: &ScenarioCard) -> Option<(String, Spec)> {
    let crowd = scenario.crowd.as_ref()?;
    let mut spec = Spec { schedule: Schedule::Live, ..crowd.of(&scenario.classic) };
    if scenario.messages {
        // At the slowest speed, waiting for messages takes too long.
        spec.pace = Pace::Brisk;
    }
    if scenario.name != OUTBOX_SCENARIO {
        return Some((format!("{}{}", words::LIVE_WITH, crowd.title), spec));
    }
    spec.workload.extend(OUTBOX_WORKLOAD.map(|(name, value)| (name.to_owned(), value)));
    Some((
        words::OUTBOX_LIVE.to_owned(),
        Spec { strategy: scenario.cure.clone(), hardships: Vec::new(), ..spec },
    ))
}

/// Returns the spec, or if this server lacks its database, the same scenario on an available database with its first
/// strategy.
fn playable(catalog: &Catalog, spec: &Spec) -> Option<Spec> {
    let stores: Vec<&String> =
        catalog.engines_of("store").filter(|engine| engine.available).map(|engine| &engine.name).collect();
    if stores.contains(&&spec.engine.store) {
        return Some(spec.clone());
    }
    let store = (*stores.first()?).clone();
    let card = catalog.first_strategy(&spec.scenario, &store).filter(|card| !card.is_missing_on(&store))?;
    let engine = Engines { store, ..spec.engine.clone() };
    // The faults name steps that another strategy may not take.
    let hardships = Vec::new();
    Some(Spec { strategy: card.name.clone(), engine, schedule: Schedule::Seeded, hardships, ..spec.clone() })
}
