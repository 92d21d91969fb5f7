//! Renders the home page: the tour, three ways on, and the labs, or in a static site an animation and the scenes.

mod animation;
mod doors;
pub(crate) mod tour;

use leptos::prelude::*;
use model::shop::scenes::SceneSpec;
use model::spec::Spec;
use model::spec::catalog::{Catalog, ScenarioCard};
use model::spec::schedule::Schedule;

use super::frame::set_title;
use super::lazy::{LazyPart, lazy};
use super::{dashboard, labs};
use crate::pages::page_data::{EmbeddedRun, PageData};
use crate::parts::play::{Play, RunStarter};
use crate::platform::reactive::{Each, fixed, piece, text};
use crate::platform::static_site::StaticSite;
use crate::state::CatalogHandle;
use crate::testids;
use crate::words::{home as words, static_site};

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
    let stored = StoredValue::new(catalog.clone());
    let cards = catalog.labs.iter().filter_map(|lab| {
        let links = lab_links(labs::scenarios_of(lab, catalog).next()?, stored);
        Some(labs::card(lab, view! { <h3>{lab.title.clone()}</h3> }.into_any(), links, runs, catalog))
    });
    cards.each().into_any()
}

/// Renders the button that runs a lab's typical failure, and the quiet links to manual mode and to the lab.
fn lab_links(scenario: &ScenarioCard, catalog: CatalogHandle) -> AnyView {
    let starting = RunStarter::default();
    let manual = Spec { schedule: Schedule::Manual { choices: Vec::new() }, ..scenario.example.clone() };
    let (spec, workbench) = (scenario.example.clone(), format!("{}/{}", labs::PAGE, scenario.lab));
    view! {
        <Play spec catalog starting class="button" testid=testids::PLAY_EXAMPLE.to_owned()>
            {text(move || if starting.is_on.get() { words::STARTING } else { words::BREAK_IT })}
        </Play>
        <p class="fault" role="alert">{piece(move || starting.problem.get())}</p>
        <ul class="small-links">
            <li>
                <Play spec=manual catalog starting class="" testid=testids::PLAY_MANUALLY.to_owned()>{words::MANUAL}</Play>
            </li>
            <li><a href=workbench>{words::WORKBENCH}</a></li>
        </ul>
    }
    .into_any()
}
