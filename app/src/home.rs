//! Renders the home page: the tour, three ways on, and the labs, or in a static site an animation and the scenes.

mod animation;
mod doors;
pub(crate) mod install;
pub(crate) mod tour;

use leptos::prelude::*;
use model::shop::scenes::SceneSpec;
use model::spec::Spec;
use model::spec::catalog::{Catalog, ScenarioCard};
use model::spec::schedule::Schedule;

use crate::frame::set_title;
use crate::labs::play::{Play, RunStarter};
use crate::labs::state::CatalogHandle;
use crate::platform::reactive::{Each, fixed, piece, text};
use crate::platform::static_site::StaticSite;
use crate::routes::lazy::{LazyPart, lazy};
use crate::routes::page_data::{EmbeddedRun, PageData};
use crate::ui::labels::NAME;
use crate::{dashboard, labs, testids};

/// The heading.
pub(crate) const PRODUCT: &str = "Break data on purpose, then fix it.";
/// Starts the run in manual mode.
const MANUAL: &str = "Step manually";
/// The link to the lab.
pub(crate) const WORKBENCH: &str = "Open the lab";

/// Renders the home page. It works without diagrams, so an unreadable journal is not an error.
pub fn show(PageData { catalog, shown, .. }: PageData) -> AnyView {
    set_title(titled);
    let tour = lazy(LazyPart::Tour, "home-tour");
    let resume = lazy(LazyPart::Resume, "home-resume");
    let is_static = StaticSite::current().is_some();
    let (heading, list) = if is_static {
        (crate::dashboard::text::scenes::LIST, fixed("home-scenes", dashboard::all_scenes))
    } else {
        ("Labs", lab_list(&catalog, &shown))
    };
    let first_scene = dashboard::scene_link::scene_address(SceneSpec::first(), Vec::new());
    let (start, testid, label) = if is_static {
        (crate::learn::lessons::PAGE, "open-lessons", install::TO_LESSONS)
    } else {
        (dashboard::PAGE, testids::OPEN_DASHBOARD, "All controls")
    };
    let random_faults = (!is_static).then(|| {
        let address = dashboard::scene_link::random_faults_address();
        view! { <a class="button" href=address data-testid="open-random-faults">"Watch random faults"</a> }
    });
    view! {
        <div class="home">
            <div class="home-start">
                <div class="home-head">
                    <h1>{PRODUCT}</h1>
                    <p class="quiet">"Real orders meet races, duplicates and outages on a real database."</p>
                </div>
                {resume}
                <div class="home-buttons">
                    <a class="button primary" href=first_scene data-testid="open-scenes">"Try it yourself"</a>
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
            {text(move || if starting.is_on.get() { "Starting" } else { "Break it" })}
        </Play>
        <p class="fault" role="alert">{piece(move || starting.problem.get())}</p>
        <ul class="small-links">
            <li>
                <Play spec=manual catalog starting class="" testid=testids::PLAY_MANUALLY.to_owned()>{MANUAL}</Play>
            </li>
            <li><a href=workbench>{WORKBENCH}</a></li>
        </ul>
    }
    .into_any()
}

/// The page's title, for its tab.
fn titled() -> String {
    format!("{NAME}: see and fix data integrity bugs")
}
