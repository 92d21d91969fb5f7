//! Renders the list of labs on the server.

mod clicker;
pub(crate) mod compare;
mod controls;
#[cfg(feature = "ssr")]
pub mod export;
pub mod panels;
pub(crate) mod play;
pub mod predict;
pub mod recording;
pub(crate) mod run;
pub mod runs;
pub mod state;
pub mod story;
pub mod summary;
pub(crate) mod workbench;

use leptos::prelude::*;
use model::spec::catalog::{Catalog, LabCard, ScenarioCard};
use model::spec::query::{compare_address, workbench_address};

use self::state::draft::START_KEY;
use crate::frame::set_title;
use crate::pictures::run_timeline::RunPicture;
use crate::platform::reactive::{Each, fixed};
use crate::routes::page_data::{EmbeddedRun, PageData};

/// The title of the list.
pub(crate) const TITLE: &str = "Labs";
pub(crate) const ABOUT: &str =
    "Each lab replays one failure on a real database, and then the same race with a fix.";
/// Shown until there is a run to draw.
const NO_PICTURE: &str = "Press \u{201c}Break it\u{201d} to draw a run here.";

/// The address of this page.
pub const PAGE: &str = "/labs";

/// Every lab with its scenarios.
pub fn show(PageData { catalog, shown, .. }: PageData) -> AnyView {
    set_title(|| crate::ui::labels::titled(TITLE));
    let labs = catalog.labs.iter().map(|lab| {
        let scenarios =
            scenarios_of(lab, &catalog).enumerate().map(|(index, it)| scenario(it, index == 0, &catalog));
        let (address, title) = (format!("{PAGE}/{}", lab.name), lab.title.clone());
        let heading = view! { <h2><a href=address>{title}</a></h2> }.into_any();
        card(lab, heading, scenarios.each().into_any(), &shown, &catalog)
    });
    view! {
        <div class="home">
            <div class="home-head">
                <h1>{TITLE}</h1>
                <p>{ABOUT}" "<a href=runs::PAGE data-testid="to-runs">"Your earlier runs"</a></p>
            </div>
            {labs.each()}
        </div>
    }
    .into_any()
}

/// A lab's scenarios. The first has the card's picture and its button.
fn scenarios_of<'a>(lab: &'a LabCard, catalog: &'a Catalog) -> impl Iterator<Item = &'a ScenarioCard> {
    catalog.scenarios.iter().filter(move |scenario| scenario.lab == lab.name)
}

/// Renders a lab's sentence and links, beside a run of its typical failure.
fn card(lab: &LabCard, heading: AnyView, links: AnyView, runs: &[EmbeddedRun], catalog: &Catalog) -> AnyView {
    let sentence = failure_of(&lab.name).unwrap_or(lab.idea.as_str()).to_owned();
    let picture = fixed("lab-picture", || {
        let first = scenarios_of(lab, catalog).next();
        match first.and_then(|first| runs.iter().find(|shown| shown.run.spec.scenario == first.name)) {
            Some(shown) => figure(shown, catalog),
            None => view! { <p class="no-picture">{NO_PICTURE}</p> }.into_any(),
        }
    });
    let (title, testid) = (lab.title.clone(), format!("lab-{}", lab.name));
    view! {
        <section class="lab-card panel" aria-label=title data-testid=testid>
            <div class="lab-about">{heading}<p>{sentence}</p></div>
            {picture}
            <div class="lab-links">{links}</div>
        </section>
    }
    .into_any()
}

fn figure(EmbeddedRun { run, entries, .. }: &EmbeddedRun, catalog: &Catalog) -> AnyView {
    let timeline = RunPicture::of_any_size(entries, run.verdict.as_ref(), catalog).view(usize::MAX);
    let source = if run.id.is_empty() {
        "A real run on this server.".into_any()
    } else {
        view! { <a href=format!("/runs/{}", run.id)>"The latest run."</a> }.into_any()
    };
    view! { <figure>{timeline}<figcaption>{source}</figcaption></figure> }.into_any()
}

fn scenario(card: &ScenarioCard, is_first: bool, catalog: &Catalog) -> AnyView {
    let started = |address: String| format!("{address}&{START_KEY}=1");
    let store = &card.example.engine.store;
    let has_fix = catalog.strategy(&card.name, &card.fix).is_some_and(|fix| !fix.is_missing_on(store));
    let compare = has_fix.then(|| {
        let address = compare_address(&card.example, &[&card.example.strategy, &card.fix], catalog);
        view! { <a href=started(address)>"Compare with the fix"</a> }
    });
    view! {
        <div class="lab-scenario small-links" data-testid="lab-scenario">
            <h3 class:visually-hidden=is_first>{card.title.clone()}</h3>
            <a class:button=is_first class:primary=is_first href=started(workbench_address(&card.example, catalog))>"Break it"</a>
            {compare}
        </div>
    }
    .into_any()
}

/// The failure that a lab's picture shows, in one sentence.
fn failure_of(lab: &str) -> Option<&'static str> {
    Some(match lab {
        "concurrency" => "Two buyers read the same stock, and both get the last unit.",
        "messages" => "An old event is applied last, and overwrites the newer state.",
        "duplicates" => "A message is delivered again, and the customer pays twice.",
        "outbox" => "A service crashes after its commit, and the event is never sent.",
        "whole" => "A retry and two crashes turn one purchase into two orders and two parcels.",
        _ => return None,
    })
}
