//! Links the home page to message reordering, the comparison, the crash points, all interleavings and the symptoms.

use lab::spec::catalog::{Catalog, ScenarioCard};
use lab::spec::schedule::Schedule;
use lab::spec::{Pace, Spec};
use leptos::prelude::*;

use crate::pages::workbench::Section;
use crate::pages::{compare, symptoms};
use crate::parts::play::{Play, RunStarter};
use crate::platform::reactive::{Each, piece};
use crate::state::CatalogHandle;
use crate::state::draft::SECTION_KEY;
use crate::testids;
use crate::words::home::{self as words, Shortcut};

/// The list of shortcuts on the home page.
#[component]
pub fn Shortcuts(shelf: CatalogHandle) -> impl IntoView {
    let starting = RunStarter::default();
    let reorder = shelf.with_value(two_in_flight).map(|spec| {
        view! { <li><Play spec shelf starting class="" testid=testids::PLAY_REORDER.to_owned()>{label(words::REORDER)}</Play></li> }
    });
    let links = shelf.with_value(|catalog| {
        let section = |name: &str, section: Section| {
            Some(format!("/labs/{}?{SECTION_KEY}={}", scenario(catalog, name)?.lab, section.name()))
        };
        let comparison = scenario(catalog, "stock").map(|card| compare::address_of(&card.classic, catalog));
        [
            (words::COMPARE, testids::TO_COMPARISON, comparison),
            (words::CRASH_POINTS, testids::TO_CRASH_POINTS, section("order-placed", Section::CrashPoints)),
            (words::INTERLEAVINGS, testids::TO_INTERLEAVINGS, section("stock", Section::Interleavings)),
            (words::SYMPTOMS, "to-symptoms", Some(symptoms::PAGE.to_owned())),
        ]
    });
    let links = links.into_iter().filter_map(|(words, testid, address)| {
        let address = address?;
        Some(view! { <li><a href=address data-testid=testid>{label(words)}</a></li> })
    });
    view! {
        <ul class="home-shortcuts" aria-label=words::TOOLS>{reorder}{links.each()}</ul>
        <p class="fault" role="alert">{piece(move || starting.problem.get())}</p>
    }
}

/// The content of a link.
fn label([title, about]: Shortcut) -> AnyView {
    view! { <b>{title}</b> " " <span class="quiet">{about}</span> }.into_any()
}

fn scenario<'a>(catalog: &'a Catalog, name: &str) -> Option<&'a ScenarioCard> {
    catalog.scenarios.iter().find(|card| card.name == name)
}

/// A manual run with one consumer that stops once the events of an order are published.
fn two_in_flight(catalog: &Catalog) -> Option<Spec> {
    let mut spec = scenario(catalog, "order-status")?.classic.clone();
    let choices =
        spec.schedule.choices().iter().take_while(|choice| choice.to_string().contains("/publish#"));
    spec.schedule = Schedule::ByHand { choices: choices.cloned().collect() };
    spec.workload.insert("consumers".to_owned(), 1);
    Some(Spec { pace: Pace::Brisk, ..spec })
}
