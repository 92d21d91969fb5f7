//! Renders one lesson: its paragraphs, and runs whose outcome the reader predicts.

mod prose;
mod quiz;
mod scene;

use std::rc::Rc;

use lab::catalog::Catalog;
use lab::lesson::{Lesson, LessonPart};
use leptos::prelude::*;

pub use self::quiz::answer_order;
use self::scene::Scene;
use super::frame::set_title;
use super::lessons::PAGE;
use super::lost::{Lost, unreadable};
use super::recipes;
use crate::pages::page_data::PageData;
use crate::parts::{challenge, keys};
use crate::platform::browser::{self, StoredList};
use crate::platform::reactive::{Each, effect, flag};
use crate::state::CatalogHandle;
use crate::state::address;
use crate::state::draft::PRESENT_KEY;
use crate::testids;
use crate::words::lesson as words;

/// Renders the lesson with this name, or an error page.
pub fn show(PageData { catalog, problem, .. }: PageData, name: &str) -> AnyView {
    let index = catalog.lessons.iter().position(|lesson| lesson.name == name);
    match (index, problem) {
        (Some(index), None) => view! { <Body index shelf=StoredValue::new(catalog) /> }.into_any(),
        (None, None) => {
            view! { <Lost title=words::NO_LESSON sentence=words::NO_LESSON_WHY status=404 /> }.into_any()
        }
        (_, Some(sentence)) => unreadable(sentence),
    }
}

#[component]
fn Body(index: usize, shelf: CatalogHandle) -> impl IntoView {
    let (lesson, all) = shelf.with_value(|catalog| (catalog.lessons[index].clone(), catalog.lessons.len()));
    let lab = shelf.with_value(|catalog| lab_title(catalog, &lesson.lab));
    let played = RwSignal::new(None);
    let name = lesson.name.clone();
    // Without a database, a lesson counts as done once its other parts are played.
    let is_playable =
        |part: &LessonPart| shelf.with_value(|catalog| catalog.missing_store(&part.spec).is_none());
    let parts = lesson.parts.iter().zip(1_usize..).filter(|(part, _)| is_playable(part));
    let parts: Vec<usize> = parts.map(|(_, number)| number).collect();
    // Each part is stored at once, so that progress survives leaving the page.
    effect(move || {
        let Some(part) = played.get() else { return };
        browser::remember(StoredList::Lessons, &part_of(&name, part));
        let kept = browser::load_list(StoredList::Lessons);
        if parts.iter().all(|&part| kept.contains(&part_of(&name, part))) {
            browser::remember(StoredList::Lessons, &name);
        }
    });
    let next_links = next_links(index, &lesson, shelf);
    let presenting = RwSignal::new(address::value(&address::query(), PRESENT_KEY).is_some());
    keys::listen(Rc::new(move |event| {
        match event.key().as_str() {
            "p" => presenting.update(|presenting| *presenting = !*presenting),
            "Escape" => presenting.set(false),
            _ => return false,
        }
        true
    }));
    let scenes = lesson.parts.into_iter().zip(1_usize..);
    let scenes =
        scenes.map(|(part, number)| view! { <Scene lesson=lesson.name.clone() part number played shelf /> });
    set_title(|| crate::words::titled(&lesson.title));
    view! {
        <article class="lesson" class:presenting=flag(move || presenting.get())>
            <header class="lesson-head">
                <p class="quiet">
                    <a href=PAGE>{words::ALL}</a>
                    ". "
                    {words::place(index + 1, all, &lab)}
                </p>
                <h1>{lesson.title}</h1>
                <p class="lesson-aim">{lesson.aim}</p>
                <p class="quiet">{words::HOW}</p>
            </header>
            {scenes.each()}
            <nav class="lesson-onward panel" aria-label=words::ONWARD>{next_links}</nav>
        </article>
    }
}

/// The storage name that marks a part as played.
fn part_of(lesson: &str, part: usize) -> String {
    format!("{lesson}/{part}")
}

/// Links to the next lesson, the challenge, the workbench and the recipe.
fn next_links(index: usize, lesson: &Lesson, shelf: CatalogHandle) -> Vec<AnyView> {
    let link = |testid: &'static str, href: String, words: String| {
        let is_next = testid == testids::LESSON_NEXT;
        view! { <a class="button" class:primary=is_next href=href data-testid=testid>{words}</a> }.into_any()
    };
    let next = shelf.with_value(|catalog| catalog.lessons.get(index + 1).cloned());
    let next = next
        .map(|next| link(testids::LESSON_NEXT, format!("{PAGE}/{}", next.name), words::next(&next.title)));
    let challenge = shelf.with_value(|catalog| catalog.challenge(&lesson.challenge).cloned());
    let challenge = challenge.map(|challenge| {
        link(
            testids::LESSON_CHALLENGE,
            challenge::game_address(&challenge.name),
            words::challenge(&challenge.title),
        )
    });
    let lab = shelf.with_value(|catalog| lab_title(catalog, &lesson.lab));
    let lab = link(testids::LESSON_LAB, format!("/labs/{}", lesson.lab), words::lab(&lab));
    let recipe = recipes::links::of_lesson(&lesson.name).map(|name| {
        link("lesson-recipe", recipes::address(name), crate::words::recipes::TAKE_HOME.to_owned())
    });
    next.into_iter().chain(challenge).chain([lab]).chain(recipe).collect()
}

fn lab_title(catalog: &Catalog, name: &str) -> String {
    let card = catalog.labs.iter().find(|card| card.name == name);
    card.map_or_else(|| name.to_owned(), |card| card.title.clone())
}
