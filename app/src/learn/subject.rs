//! Renders the strip that joins the pages of one subject, and makes every link between them. Its style is `style/parts/subject.css`.
//!
//! A page that several subjects share belongs to the first of them, unless its address names another. A page renders
//! its strip first, beside its root element, so that the style sheet can put it in the same place.

mod list;

use leptos::prelude::*;
use model::shop::scenes::SceneSpec;

use self::list::SUBJECTS;
pub(crate) use self::list::Subject;
use super::lessons;
use super::path::Track;
use crate::labs::state::draft::SUBJECT_KEY;
use crate::platform::reactive::Each;
use crate::platform::static_site::StaticSite;
use crate::reference::recipes;
use crate::routes::address::{self, encode};
use crate::routes::route::EXERCISES;
use crate::{dashboard, labs, playground};

/// The kinds of page that have a strip.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Page {
    Scene,
    /// A scene's script in the playground. A strip has it only as the present page.
    Script,
    Lesson,
    Exercise,
    Recipe,
    Lab,
}

/// The strip's entries, in their order.
const ENTRIES: [(Page, &str); 6] = [
    (Page::Scene, list::SCENE),
    (Page::Script, list::SCRIPT),
    (Page::Lesson, list::LESSON),
    (Page::Exercise, list::EXERCISE),
    (Page::Recipe, list::RECIPE),
    (Page::Lab, list::LAB),
];

impl Subject {
    /// The subject that the page's address names. An unknown name is ignored.
    pub fn in_address() -> Option<&'static Self> {
        let name = address::initial_value(SUBJECT_KEY)?;
        SUBJECTS.iter().find(|subject| subject.name == name)
    }

    /// The subjects that share a page, its default first.
    pub fn sharing(page: Page, name: &str) -> impl Iterator<Item = &'static Self> {
        SUBJECTS.iter().filter(move |subject| subject.page(page) == Some(name))
    }

    /// The subject of the open page; none for a teacher's own lesson or exercise.
    pub fn of(page: Page, name: &str) -> Option<&'static Self> {
        let asked = Self::in_address().filter(|subject| subject.page(page) == Some(name));
        asked.or_else(|| Self::sharing(page, name).next())
    }

    /// The name of the subject's page of one kind.
    fn page(&self, page: Page) -> Option<&'static str> {
        match page {
            Page::Scene | Page::Script => self.scene,
            Page::Lesson => self.lesson,
            Page::Exercise => self.exercise,
            Page::Recipe => self.recipe,
            Page::Lab => self.lab,
        }
    }

    /// The value of [`SUBJECT_KEY`] for one of the subject's pages; none if that is the default. A lab and a script have
    /// no default.
    pub fn key_on(&self, page: Page) -> Option<&'static str> {
        let default = self.page(page).and_then(|name| Self::sharing(page, name).next());
        (matches!(page, Page::Lab | Page::Script) || default?.name != self.name).then_some(self.name)
    }

    /// Adds the subject and the learner's path to the address of one of its pages, so that the strip there leads back.
    pub fn add_to(&self, page: Page, address: String) -> String {
        with_keys(address, self.key_on(page))
    }

    /// The address of the subject's page of one kind, without the subject and the learner's path.
    fn plain_address(&self, page: Page) -> Option<String> {
        let name = self.page(page)?;
        Some(match page {
            Page::Scene => format!("{}?scene={name}", dashboard::PAGE),
            Page::Script => return None,
            Page::Lesson => format!("{}/{name}", lessons::PAGE),
            Page::Exercise => format!("{EXERCISES}/{name}"),
            Page::Recipe => recipes::address(name),
            Page::Lab => format!("{}/{name}", labs::PAGE),
        })
    }

    /// Whether a path is the playground's, or that of the subject's lesson, exercise, recipe or lab.
    pub fn has_page_at(&self, path: &str) -> bool {
        // A static site adds its base and a final slash.
        let base = StaticSite::current().unwrap_or_default().base;
        let path = path.strip_prefix(&base).unwrap_or(path).trim_end_matches('/');
        path == playground::PAGE
            || ENTRIES.iter().any(|(page, _)| self.plain_address(*page).as_deref() == Some(path))
    }

    /// The address of the subject's page of one kind.
    pub fn address(&self, page: Page) -> Option<String> {
        let address = self.plain_address(page)?;
        let anchor = if page == Page::Lesson { self.lesson_anchor } else { "" };
        Some(self.add_to(page, address) + anchor)
    }

    /// Renders the strip, with the present page marked.
    pub fn strip(&self, present: Page) -> AnyView {
        let entry = |(page, label): (Page, &'static str)| {
            if page == present {
                return Some(view! { <span aria-current="page">{label}</span> }.into_any());
            }
            let address = self.address(page)?;
            let needs_server = matches!(page, Page::Exercise | Page::Lab);
            Some(view! { <a class:live-only=needs_server href=address>{label}</a> }.into_any())
        };
        let (entries, name, title) = (ENTRIES.into_iter().filter_map(entry).each(), self.name, self.title);
        view! {
            <nav class="subject-links" aria-label=list::pages_about(title) data-testid="subject-links" data-subject=name>
                <b>{title}</b>
                {entries}
            </nav>
        }
        .into_any()
    }
}

/// Renders the strip of the open page, if that has a subject.
pub(crate) fn strip(page: Page, name: &str) -> Option<AnyView> {
    Some(Subject::of(page, name)?.strip(page))
}

/// Makes a link from a page about `from` to the page of this kind and name. It keeps the learner's path, and the
/// subject too if that page is the subject's. Any run of a lab is, and any script.
pub(crate) fn link(from: Option<&Subject>, target: Page, name: &str, address: String) -> String {
    let own = from
        .filter(|subject| matches!(target, Page::Lab | Page::Script) || subject.page(target) == Some(name));
    with_keys(address, own.and_then(|subject| subject.key_on(target)))
}

fn with_keys(address: String, subject: Option<&str>) -> String {
    let subject = subject.map(|name| (SUBJECT_KEY.to_owned(), name.to_owned()));
    let query = encode(&Vec::from_iter(subject.into_iter().chain(Track::pair())));
    if address.contains('?') { address + &query.replacen('?', "&", 1) } else { address + &query }
}

/// The scene whose code a script of the playground repeats.
pub(crate) fn scene_of_script(script: &str) -> Option<&'static SceneSpec> {
    SceneSpec::all().find(|scene| scene.path.iter().any(|side| scene.twin(*side).as_deref() == Some(script)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_scene_has_a_subject_with_its_lesson_and_its_recipe() {
        for scene in SceneSpec::all() {
            let subject = Subject::sharing(Page::Scene, scene.name).next().expect(scene.name);
            let links = (subject.lesson, subject.lesson_anchor, subject.recipe);
            assert_eq!(links, (Some(scene.lesson), scene.lesson_anchor(), scene.recipe));
        }
    }

    #[test]
    fn each_subject_is_the_default_of_some_page() {
        for subject in SUBJECTS {
            let mut pages =
                ENTRIES.iter().map(|(page, _)| *page).filter(|page| subject.page(*page).is_some());
            assert!(pages.any(|page| subject.key_on(page).is_none()), "{}", subject.name);
        }
    }
}
