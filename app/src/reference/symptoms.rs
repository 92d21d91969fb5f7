//! Renders the symptoms on the server, each with links to its run, its fix and its recipe.

pub mod content;

use leptos::prelude::*;
use model::spec::catalog::Catalog;
use model::spec::query::encode;

use self::content::{SqlSymptom, Symptom};
use super::recipes::{self, with_code};
use super::search::whole_catalog;
use crate::dashboard::scene_link::scene_address;
use crate::frame::set_title;
use crate::labs::state::draft::{START_KEY, SYMPTOM_KEY};
use crate::platform::reactive::Each;
use crate::platform::static_site::StaticSite;
use crate::playground::example_link::EXAMPLE;
use crate::routes::address::{Pairs, value};
use crate::routes::route::EXERCISES;

/// Precedes the cause.
const CAUSE: &str = "Likely cause: ";
/// Precedes the fix.
const FIX: &str = "Fix: ";
/// Opens the scene that shows the failure and its fix.
const WATCH: &str = "Watch the scene";
/// The heading of the database errors.
const ERRORS_HEADING: &str = "The database reports an error";

/// The address of this page.
pub const PAGE: &str = "/symptoms";
/// At the default speed, a run with messages takes too long to reach its failure.
const PACE: &str = "pace=brisk";

/// A card's further links are plain text.
const BUTTONS_MAX: usize = 2;

/// The address of one symptom.
pub fn address(symptom: &Symptom) -> String {
    anchor(symptom.name)
}

/// The address of the symptom or database error with this name.
pub(crate) fn anchor(name: &str) -> String {
    format!("{PAGE}#{name}")
}

/// The address that opens a question of the dashboard's Compare.
pub(crate) fn question_address(name: &str) -> String {
    format!("{}?compare={name}", crate::dashboard::PAGE)
}

/// A symptom's name, and the name of its recipe or an empty text.
pub(crate) type Names = (&'static str, &'static str);

/// The names of all symptoms. The compiler copies them, so that the texts stay out of the browser's program.
const NAMES: [Names; count()] = {
    let mut names = [("", ""); count()];
    let (mut group, mut index, mut copied) = (0, 0, 0);
    while group < content::GROUPS.len() {
        let symptoms = content::GROUPS[group].1;
        names[copied] = (symptoms[index].name, symptoms[index].recipe);
        copied += 1;
        (group, index) = if index + 1 < symptoms.len() { (group, index + 1) } else { (group + 1, 0) };
    }
    names
};

const fn count() -> usize {
    let (mut group, mut count) = (0, 0);
    while group < content::GROUPS.len() {
        count += content::GROUPS[group].1.len();
        group += 1;
    }
    count
}

/// Looks up the names of a symptom.
pub(crate) fn names(symptom: &str) -> Option<Names> {
    NAMES.into_iter().find(|(name, _)| *name == symptom)
}

/// The addresses that start a symptom's failing run and its fixed run.
pub fn run_addresses(symptom: &Symptom, catalog: &Catalog) -> [String; 2] {
    [pairs(&[PACE, symptom.run]), pairs(&[PACE, symptom.run, symptom.fixed_by])].map(|pairs| {
        let scenario = value(&pairs, "scenario");
        let card = catalog.scenarios.iter().find(|card| Some(&card.name) == scenario.as_ref());
        let lab = card.map_or("", |card| &card.lab);
        format!("/labs/{lab}{}&{SYMPTOM_KEY}={}&{START_KEY}=1", encode(&pairs), symptom.name)
    })
}

/// The pairs of these queries. A later value replaces an earlier one.
fn pairs(queries: &[&str]) -> Pairs {
    let mut pairs = Pairs::new();
    let given = queries.iter().flat_map(|query| query.split('&')).filter_map(|pair| pair.split_once('='));
    for (key, value) in given {
        pairs.retain(|(earlier, _)| earlier != key);
        pairs.push((key.to_owned(), value.to_owned()));
    }
    if value(&pairs, "choices").is_some() && value(&pairs, "schedule").is_none() {
        pairs.push(("schedule".to_owned(), "recorded".to_owned()));
    }
    pairs
}

/// Every symptom, by group.
pub fn show() -> AnyView {
    set_title(|| crate::ui::labels::titled(content::TITLE));
    let (catalog, groups) = (whole_catalog(), content::GROUPS.iter().enumerate());
    let links = groups
        .clone()
        .map(|(number, (heading, _))| view! { <a href=format!("#group-{number}")>{*heading}</a> });
    let groups = groups.map(|(number, (heading, symptoms))| {
        let cards = symptoms.iter().filter_map(|symptom| Some(card(symptom, catalog.as_deref()?)));
        let cards = cards.chain(content::without_lab_under(heading).map(sql_card));
        view! {
            <section aria-labelledby=format!("group-{number}")>
                <h2 id=format!("group-{number}")>{*heading}</h2>
                <ul class="challenge-cards">{cards.each()}</ul>
            </section>
        }
    });
    view! {
        <div class="challenges">
            <div class="home-head">
                <h1>{content::TITLE}</h1>
                <p>{content::ABOUT}</p>
                <nav class="reference-links" aria-label="Groups of symptoms">
                    {links.each()}
                    <a href="#errors">{ERRORS_HEADING}</a>
                </nav>
            </div>
            {groups.each()}
            <section aria-labelledby="errors">
                <h2 id="errors">{ERRORS_HEADING}</h2>
                <ul class="challenge-cards">{content::ERRORS.iter().map(sql_card).each()}</ul>
            </section>
        </div>
    }
    .into_any()
}

/// Renders a card's link. The links of all cards have the same texts, so each is described by its card's heading.
fn link(card: &str, class: &'static str, testid: &'static str, href: String, text: &str) -> AnyView {
    let (heading, text) = (format!("{card}-title"), text.to_owned());
    view! { <a class=class href=href aria-describedby=heading data-testid=testid>{text}</a> }.into_any()
}

fn recipe_link(card: &str, recipe: &str) -> Option<AnyView> {
    let recipe = super::recipes::content::find(recipe)?;
    let text = super::recipes::content::named(recipe.title);
    Some(link(card, "", "symptom-recipe", recipes::address(recipe.name), &text))
}

/// Renders a card's links. `runs` need a server, so a static site leaves them out where it has a scene.
fn links(card: &str, runs: Vec<AnyView>, recipe: &str) -> AnyView {
    let scene = content::scene_of(card).map(|scene| {
        let (href, heading) = (scene_address(scene, Vec::new()), format!("{card}-title"));
        view! { <a class="button primary" href=href aria-describedby=heading data-testid="symptom-scene">{WATCH}</a> }
    });
    let runs = (scene.is_none() || StaticSite::current().is_none()).then_some(runs);
    view! { <p class="reference-links">{scene}{runs}{recipe_link(card, recipe)}</p> }.into_any()
}

fn sql_card(symptom: &SqlSymptom) -> AnyView {
    let examples = symptom.examples.iter().enumerate().map(|(index, (example, text))| {
        let class = if index < BUTTONS_MAX { "button" } else { "" };
        link(symptom.name, class, "symptom-example", format!("{EXAMPLE}{example}"), text)
    });
    let exercise = content::exercise_of(symptom.name).map(|exercise| {
        link(
            symptom.name,
            "button",
            "symptom-exercise",
            format!("{EXERCISES}/{exercise}"),
            "Break it and fix it",
        )
    });
    let question = content::question_of(symptom.name).map(|question| {
        link(symptom.name, "button", "symptom-compare", question_address(question), "Measure it")
    });
    let links = links(symptom.name, examples.chain(exercise).chain(question).collect(), symptom.recipe);
    let SqlSymptom { name, title, source, cause, fix, .. } = *symptom;
    let is_error = !source.is_empty();
    let testid = if is_error { "symptom-error" } else { "symptom-in-sql" };
    let title = if is_error { view! { <code>{title}</code> }.into_any() } else { title.into_any() };
    view! {
        <li>
            <article class="challenge-card symptom panel" id=name data-testid=testid>
                <h3 id=format!("{name}-title")>{title}</h3>
                <div>
                    {is_error.then(|| view! { <p class="quiet">{source}</p> })}
                    <p><b>{CAUSE}</b>{with_code(cause)}</p>
                    <p><b>{FIX}</b>{with_code(fix)}</p>
                </div>
                {links}
            </article>
        </li>
    }
    .into_any()
}

fn card(symptom: &Symptom, catalog: &Catalog) -> AnyView {
    let heading = format!("{}-title", symptom.name);
    let [failing, fixed] = run_addresses(symptom, catalog);
    let failing = link(symptom.name, "button", "symptom-run", failing, "Reproduce it");
    let fixed = link(symptom.name, "button", "symptom-fix", fixed, "Run the fix");
    let example = content::EXAMPLES.iter().find(|(name, _)| *name == symptom.name).map(|(name, example)| {
        link(name, "", "symptom-example", format!("{EXAMPLE}{example}"), "A similar race in SQL")
    });
    let links = links(symptom.name, [failing, fixed].into_iter().chain(example).collect(), symptom.recipe);
    let store = value(&pairs(&[symptom.run, symptom.fixed_by]), "engine.store");
    let missing =
        catalog.engines_of("store").find(|engine| !engine.available && Some(&engine.name) == store.as_ref());
    let missing = missing.map(|engine| {
        let note = with_code(&content::needs(&engine.title, &engine.remedy));
        view! { <p class="quiet live-only" data-testid="symptom-needs">{note}</p> }
    });
    view! {
        <li>
            <article class="challenge-card symptom panel" id=symptom.name data-testid="symptom">
                <h3 id=heading>{symptom.title}</h3>
                <div>
                    <p><b>{CAUSE}</b>{with_code(symptom.cause)}</p>
                    <p><b>{FIX}</b>{with_code(symptom.fix)}</p>
                    {crate::learn::incidents::look_alikes(symptom.name)}
                    {missing}
                </div>
                {links}
            </article>
        </li>
    }
    .into_any()
}
