//! Renders one lesson: its scene, its main questions, the way on, the notes and the other questions.

mod comparison;
mod cost_bars;
pub(crate) mod opening;
pub mod plan;
pub(crate) mod prose;
mod quiz;
mod scene;

use std::rc::Rc;

use leptos::prelude::*;
use model::shop::scenes::SceneSpec;
use model::spec::catalog::Catalog;
use model::teaching::lesson::Lesson;

use self::plan::LessonPage;
pub use self::quiz::answer_order;
use self::scene::Scene;
use super::lessons::PAGE;
use super::path::{Kind, Track, content, links};
use crate::frame::keys;
use crate::frame::set_title;
use crate::labs::state::CatalogHandle;
use crate::learn::challenges::links as challenges_links;
use crate::learn::lessons::provided::served_lessons;
use crate::learn::subject::{self, Page, Subject};
use crate::platform::embedded;
use crate::platform::reactive::{Each, flag};
use crate::reference::recipes;
use crate::routes::address::{self, PRESENT_KEY};
use crate::routes::not_found::{Lost, unreadable};
use crate::routes::page_data::PageData;
use crate::testids;

/// The page's title.
pub(crate) const TITLE: &str = "Learn";
/// The heading of a teacher's own exercises.
pub(crate) const MORE_EXERCISES: &str = "More exercises";
/// The explanation for an unknown lesson.
const NO_LESSON_WHY: &str = "There is no lesson with this name. See the list of all lessons.";
/// The note at the end of a lesson.
const HOW: &str = "The statements of each question run on the real database that it names. The \
    interleaving and the faults are fixed, so every run has the same result. Time is virtual, the broker is a \
    small embedded log, and lost responses and outages are simulated.";
const DEEPER_ABOUT: &str =
    "These questions are optional. They add more cases, and look closer at the ones above.";

/// Renders the lesson with this name, or an error page.
pub fn show(PageData { catalog, problem, .. }: PageData, name: &str) -> AnyView {
    let index = catalog.lessons.iter().position(|lesson| lesson.name == name);
    let plan = embedded::read::<LessonPage>().or_else(|| served_lessons().get(name).map(LessonPage::of));
    match (index.zip(plan), problem) {
        (Some((index, plan)), None) => {
            view! { <Body index plan catalog=StoredValue::new(catalog) /> }.into_any()
        }
        (None, None) => {
            view! { <Lost title="No such lesson" sentence=NO_LESSON_WHY status=404 /> }.into_any()
        }
        (_, Some(sentence)) => unreadable(sentence),
    }
}

#[component]
fn Body(index: usize, plan: LessonPage, catalog: CatalogHandle) -> impl IntoView {
    let lesson = catalog.with_value(|catalog| catalog.lessons[index].clone());
    let other_links = other_links(index, &lesson, plan.recipe.as_deref(), catalog);
    let name = StoredValue::new(lesson.name.clone());
    let presenting = RwSignal::new(address::value(&address::query(), PRESENT_KEY).is_some());
    keys::listen(Rc::new(move |event| {
        match event.key().as_str() {
            "p" => presenting.update(|presenting| *presenting = !*presenting),
            "Escape" => presenting.set(false),
            _ => return false,
        }
        true
    }));
    let question = |number: usize| {
        let part = lesson.parts.get(number - 1)?.clone();
        Some(view! { <Scene lesson=name is_own=plan.is_own part number presenting catalog /> })
    };
    let main = plan.main.iter().copied().filter_map(question).each();
    let deeper = deeper(plan.deeper.iter().copied().filter_map(question).each());
    let notes = plan.notes.iter().map(|(id, title, text)| note(id, title, text)).each();
    let scene = plan.scene.as_deref().and_then(SceneSpec::opening);
    let opening = scene.map(|scene| opening::show(name, scene, plan.endings.clone(), catalog));
    set_title(|| crate::ui::labels::titled(&lesson.title));
    view! {
        {subject::strip(Page::Lesson, &lesson.name)}
        <article class="lesson" class:presenting=flag(move || presenting.get())>
            <div class="lesson-start">
                <header class="lesson-head">
                    {links::trail(Kind::Lesson, &lesson.name)}
                    <h1>{lesson.title}</h1>
                    <div class="lesson-aim">{prose::paragraphs(&plan.idea)}</div>
                </header>
                {opening}
            </div>
            {main}
            {(lesson.name == comparison::LESSON).then(comparison::show)}
            <nav class="lesson-onward" aria-label="Next steps">
                {links::next(Kind::Lesson, &lesson.name)}
                <ul class="small-links">{other_links}</ul>
            </nav>
            {notes}
            {deeper}
            <p class="path-aside">{HOW}</p>
        </article>
    }
}

fn note(id: &str, title: &str, text: &[String]) -> AnyView {
    view! {
        <section class="lesson-deeper" id=format!("note-{id}")>
            <h2>{title.to_owned()}</h2>
            <div class="lesson-text">{prose::paragraphs(text)}</div>
        </section>
    }
    .into_any()
}

fn deeper(questions: Vec<AnyView>) -> Option<AnyView> {
    let heading = view! {
        <div class="lesson-deeper"><h2>"Go deeper"</h2><p class="quiet">{DEEPER_ABOUT}</p></div>
    };
    (!questions.is_empty()).then(|| (heading, questions).into_any())
}

/// The quiet links below Next: the recipe, the lab, the topic's last challenge and the next lesson.
fn other_links(index: usize, lesson: &Lesson, recipe: Option<&str>, catalog: CatalogHandle) -> Vec<AnyView> {
    let link = |testid: &'static str, href: String, words: String| {
        view! { <li><a href=href data-testid=testid>{words}</a></li> }.into_any()
    };
    let next = catalog.with_value(|catalog| catalog.lessons.get(index + 1).cloned());
    let next = next.map(|next| {
        link(
            testids::LESSON_NEXT,
            Track::current().address(&format!("{PAGE}/{}", next.name)),
            content::skip_to(&next.title),
        )
    });
    let challenge = catalog.with_value(|catalog| catalog.challenge(&lesson.challenge).cloned());
    let challenge = challenge.map(|challenge| {
        link(
            testids::LESSON_CHALLENGE,
            Track::current().address(&challenges_links::play_address(&challenge.name)),
            challenge_text(&challenge.title),
        )
    });
    let lab = catalog.with_value(|catalog| lab_title(catalog, &lesson.lab));
    let in_subject =
        |page, name, address| subject::link(Subject::of(Page::Lesson, &lesson.name), page, name, address);
    let lab =
        link(testids::LESSON_LAB, in_subject(Page::Lab, "", format!("/labs/{}", lesson.lab)), lab_text(&lab));
    let recipe = recipe.map(|name| {
        link(
            "lesson-recipe",
            in_subject(Page::Recipe, name, recipes::address(name)),
            crate::reference::recipes::content::TAKE_HOME.to_owned(),
        )
    });
    recipe.into_iter().chain([lab]).chain(challenge).chain(next).collect()
}

fn lab_title(catalog: &Catalog, name: &str) -> String {
    let card = catalog.labs.iter().find(|card| card.name == name);
    card.map_or_else(|| name.to_owned(), |card| card.title.clone())
}

/// The number of finished steps of the path.
pub(crate) fn finished_of(done: usize, all: usize) -> String {
    format!("{done} of {all} done")
}

/// The link to the related challenge.
fn challenge_text(title: &str) -> String {
    format!("Do it yourself: {title}")
}

/// The link to the lab.
fn lab_text(title: &str) -> String {
    format!("Open the lab: {title}")
}
