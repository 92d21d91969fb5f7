//! Renders the glossary on the server.

pub mod terms;

use leptos::prelude::*;
use model::shop::scenes::SceneSpec;
use model::spec::catalog::Catalog;

use self::terms::Term;
use super::search::whole_catalog;
use crate::dashboard::scene_link::scene_address;
use crate::frame::set_title;
use crate::learn::lessons;
use crate::platform::reactive::Each;

/// The address of this page.
pub const PAGE: &str = "/glossary";

/// Every term, by section.
pub fn show() -> AnyView {
    set_title(|| crate::ui::labels::titled(terms::TITLE));
    let (catalog, sections) = (whole_catalog(), terms::SECTIONS_OF_TERMS.into_iter().enumerate());
    let links = sections
        .clone()
        .map(|(number, (heading, _))| view! { <a href=format!("#section-{number}")>{heading}</a> });
    let sections = sections.map(|(number, (heading, terms))| {
        view! {
            <section aria-labelledby=format!("section-{number}")>
                <h2 id=format!("section-{number}")>{heading}</h2>
                <dl class="glossary">{terms.iter().map(|term| entry(term, catalog.as_deref())).each()}</dl>
            </section>
        }
    });
    view! {
        <div class="reference">
            <div class="home-head">
                <h1>{terms::TITLE}</h1>
                <p>{terms::ABOUT}</p>
            </div>
            <nav class="reference-links" aria-label="Sections">{links.each()}</nav>
            {sections.each()}
        </div>
    }
    .into_any()
}

fn entry(term: &Term, catalog: Option<&Catalog>) -> AnyView {
    let also = (!term.also.is_empty())
        .then(|| view! { <dd class="quiet">"Also: " {term.also.join(" \u{b7} ")}</dd> });
    let lesson = catalog.and_then(|catalog| catalog.lessons.iter().find(|lesson| lesson.name == term.lesson));
    let lesson = lesson.map(|lesson| {
        let (address, title) = (format!("{}/{}", lessons::PAGE, lesson.name), lesson.title.clone());
        view! { <dd class="quiet">"Lesson: " <a href=address>{title}</a></dd> }
    });
    let scene = term.scene().and_then(SceneSpec::named).map(|scene| {
        view! { <dd class="quiet">"Scene: " <a href=scene_address(scene, Vec::new())>{scene.title}</a></dd> }
    });
    view! {
        <div id=term.anchor() data-testid="glossary-term">
            <dt>{term.name}</dt>
            <dd>{term.meaning}</dd>
            {also}
            {lesson}
            {scene}
        </div>
    }
    .into_any()
}
