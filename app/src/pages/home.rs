//! Renders the home page: the tour, three ways on, and a list of the labs.

mod doors;
mod race;
mod shortcuts;
pub(crate) mod tour;

use std::sync::Arc;

use lab::catalog::{Catalog, LabCard, ScenarioCard};
use lab::fold::Stage;
use lab::schedule::Schedule;
use lab::shop::scenes::SceneSpec;
use lab::spec::{Engines, Pace, Spec};
use leptos::prelude::*;

use self::shortcuts::Shortcuts;
use super::dashboard;
use super::frame::set_title;
use super::lazy::{LazyPart, lazy};
use crate::pages::page_data::{EmbeddedRun, PageData};
use crate::parts::play::{Play, RunStarter, workbench_of};
use crate::platform::reactive::{Each, fixed, piece, text};
use crate::platform::static_site::StaticSite;
use crate::stage::axis::Axis;
use crate::stage::picture::{DiagramOptions, Picture, Violation};
use crate::stage::svg::still;
use crate::state::CatalogHandle;
use crate::testids;
use crate::words::{home as words, static_site, summary};

/// The width of a lab's diagram, in SVG units. It fits a phone.
const PICTURE_WIDTH: f64 = 340.0;
/// The height that a diagram's lanes are fitted into, as far as they can shrink.
const PICTURE_HEIGHT: f64 = 360.0;
/// The scenario whose live run shows the fix at work instead of the failure.
const OUTBOX_SCENARIO: &str = "order-placed";
/// The broker is down while most orders are placed, so the outbox fills for about five seconds and then drains.
const OUTBOX_WORKLOAD: [(&str, u64); 4] =
    [("services", 2), ("orders", 6), ("outage_ms", 600), ("mark_together", 1)];

/// Renders the home page. It works without diagrams, so an unreadable journal is not an error.
pub fn show(PageData { catalog, shown, .. }: PageData) -> AnyView {
    set_title(words::titled);
    let labs = catalog.labs.iter().filter_map(|lab| {
        let mut of_lab = catalog.scenarios.iter().filter(|card| card.lab == lab.name);
        let scenario = of_lab.next()?;
        let others: Vec<ScenarioCard> = of_lab.cloned().collect();
        let shown = shown.iter().find(|shown| shown.run.spec.scenario == scenario.name);
        Some((lab.clone(), scenario.clone(), others, shown.cloned()))
    });
    let labs: Vec<_> = labs.collect();
    let tour = lazy(LazyPart::Tour, "home-tour");
    let resume = lazy(LazyPart::Resume, "home-resume");
    let shelf = StoredValue::new(catalog);
    let race = labs.first().map(|(_, scenario, _, shown)| {
        let (spec, shown) = (scenario.classic.clone(), shown.clone());
        let starting = RunStarter::default();
        view! {
            <div class="race panel" data-testid="home-race">
                {fixed("race-steps", move || shelf.with_value(|catalog| race::show(shown.as_ref(), catalog)))}
                <PlayClassic spec shelf starting class="button" testid=testids::PLAY_FIRST />
                <p class="fault" role="alert">{piece(move || starting.problem.get())}</p>
            </div>
        }
        .into_any()
    });
    let cards = labs.into_iter().map(|(lab, scenario, others, shown)| {
        view! { <LabSection lab scenario others shown shelf /> }.into_any()
    });
    let is_static = StaticSite::current().is_some();
    let labs = (!is_static).then(|| {
        view! {
            <h2>{words::LABS}</h2>
            <div class="home-labs">
                <div class="lab-list panel">{cards.each()}</div>
                <div class="home-aside">{race}<Shortcuts shelf /></div>
            </div>
        }
        .into_any()
    });
    let first_scene = (!is_static).then(|| {
        let address = dashboard::scene_link::scene_address(SceneSpec::first(), Vec::new());
        view! { <a class="button primary" href=address data-testid="open-scenes">{words::OPEN_SCENES}</a> }
    });
    let (start, testid, label) = if is_static {
        (super::lessons::PAGE, "open-lessons", static_site::TO_LESSONS)
    } else {
        (dashboard::PAGE, testids::OPEN_DASHBOARD, words::OPEN_DASHBOARD)
    };
    view! {
        <div class="home">
            <div class="home-start">
                <div class="home-head">
                    <h1>{words::PRODUCT}</h1>
                    <p class="quiet">{words::PRODUCT_MORE}</p>
                </div>
                {resume}
                <div class="home-buttons">{first_scene}<a class="button" class:primary=is_static href=start data-testid=testid>{label}</a></div>
            </div>
            {tour}
            {fixed("home-doors", doors::show)}
            {labs}
        </div>
    }
    .into_any()
}

#[component]
fn LabSection(
    lab: LabCard,
    scenario: ScenarioCard,
    others: Vec<ScenarioCard>,
    shown: Option<EmbeddedRun>,
    shelf: CatalogHandle,
) -> impl IntoView {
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
    let crowd = live_run(&scenario).map(|(words, spec)| play_link(words, spec, testids::PLAY_CROWD));
    let others =
        others.into_iter().map(|other| match shelf.with_value(|catalog| playable(catalog, &other.classic)) {
            Some(spec) => play_link(other.title, spec, testids::PLAY_OTHER).into_any(),
            None => view! { <li><a href=address(&other.classic)>{other.title}</a></li> }.into_any(),
        });
    view! {
        <section class="lab-line" aria-labelledby=format!("lab-{}", lab.name) data-testid=format!("lab-{}", lab.name)>
            <div class="lab-about">
                <h3 id=format!("lab-{}", lab.name)>{lab.title.clone()}</h3>
                " "
                <p class="quiet">{lab.idea.clone()}</p>
            </div>
            <PlayClassic spec=scenario.classic.clone() shelf starting class="button" testid=testids::PLAY_CLASSIC />
            <ul class="small-links">
                {fix}
                {play_link(words::BY_HAND.to_owned(), by_hand, testids::PLAY_BY_HAND)}
                {crowd}
                <li>
                    <a href=format!("/labs/{}", lab.name)>{words::WORKBENCH}</a>
                </li>
                {others.each()}
            </ul>
            <RunPicture shown shelf />
            <p class="fault" role="alert">{piece(move || starting.problem.get())}</p>
        </section>
    }
}

/// The live run in a lab's line, with the text of its link.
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

/// A button that runs the typical failure.
#[component]
fn PlayClassic(
    spec: Spec,
    shelf: CatalogHandle,
    starting: RunStarter,
    class: &'static str,
    testid: &'static str,
) -> impl IntoView {
    view! {
        <Play spec shelf starting class testid=testid.to_owned()>
            {text(move || if starting.is_on.get() { words::STARTING } else { words::BREAK_IT })}
        </Play>
    }
}

/// The diagram of the latest run of the typical failure, or of the server's sample run if there is none.
#[component]
fn RunPicture(shown: Option<EmbeddedRun>, shelf: CatalogHandle) -> impl IntoView {
    let Some(EmbeddedRun { run, entries, .. }) = shown else {
        return ().into_any();
    };
    let entries = Arc::new(entries);
    let judged = run.verdict.clone();
    let picture = still("narrow", move || {
        let of = |verdict| shelf.with_value(|catalog| Violation::of(&verdict, catalog, &entries));
        let breaches = judged.map(of).unwrap_or_default();
        let stage = Stage::of(&*entries);
        let look = DiagramOptions {
            room: Some(PICTURE_HEIGHT),
            ..DiagramOptions::still(PICTURE_WIDTH, Axis::Entries, breaches)
        };
        (Picture::of(&stage, &look), summary::stage(&stage))
    });
    let verdict = run.verdict.map(|verdict| {
        let describe = if verdict.is_broken() { summary::breaches } else { summary::verdict };
        shelf.with_value(|catalog| describe(&verdict, catalog))
    });
    let source = if run.id.is_empty() {
        words::SAMPLE.into_any()
    } else {
        view! { <a href=format!("/runs/{}", run.id)>{words::LATEST}</a> }.into_any()
    };
    view! {
        <figure class="lab-picture">
            <details><summary>{words::DIAGRAM}</summary>{picture}</details>
            <figcaption>{source}{verdict.map(|verdict| format!(" {verdict}."))}</figcaption>
        </figure>
    }
    .into_any()
}
