//! Finds the stops of a talk that lead nowhere, with the router's paths and the pages' own parsers.

use app::labs::runs::BEFORE_KEY;
use app::routes::address::{DETAIL_KEY, PICKED_KEY, PICTURE_KEY, PRESENT_KEY, SECTION_KEY, SHOWN_KEY};
use app::routes::route::Route;
use model::shop::incidents::{CASE_KEY, SEED_KEY};
use model::spec::catalog::Catalog;
use model::teaching::lesson_file::Lessons;
use text::clip;

use super::{Stop, Talk};
use crate::class::links::{PART, link_problem, path_of, query_of, query_value, vote_at};
use crate::class::pages;
use crate::class::progress::PROJECTOR;
use crate::class::room::ROOM;
use crate::class::welcome::WELCOME;
use crate::exercises::Library;
use crate::pages::route_of;

/// The pages that steer or mirror a talk. The teacher's notes are on most of them, and `/class` leads to the desk.
const STEERING_PAGES: [&str; 6] = [ROOM, "/room/ask", "/talk", "/talk/notes", "/follow", WELCOME];
/// The keys that the app's links carry from page to page.
const CARRIED_KEYS: [&str; 3] = [PRESENT_KEY, "path", "subject"];

impl Stop {
    /// The reason why this server cannot run the stop, if there is one.
    pub(super) fn problem(&self, catalog: &Catalog, lessons: &Lessons) -> Option<String> {
        if self.ask { vote_at(&self.link, catalog, lessons).err() } else { link_problem(&self.link, catalog) }
    }
}

impl Talk {
    /// A message for each stop that a server with the built-in lessons and exercises cannot show.
    pub fn problems(&self, catalog: &Catalog) -> Vec<String> {
        self.problems_with(catalog, Lessons::built_in(), &Library::default())
    }

    /// A message for each stop that this server cannot show.
    pub(crate) fn problems_with(
        &self,
        catalog: &Catalog,
        lessons: &Lessons,
        exercises: &Library,
    ) -> Vec<String> {
        let message = |(stop, number): (&Stop, usize)| {
            let why = stop
                .problem(catalog, lessons)
                .or_else(|| dead_end(&stop.link, catalog, lessons, exercises))?;
            Some(format!("stop {number} of the talk, {:?}, is not available here: {why}", stop.title))
        };
        self.stops.iter().zip(1..).filter_map(message).collect()
    }
}

/// Says what a link names that does not exist. Runs come and go, so they are not checked.
fn dead_end(link: &str, catalog: &Catalog, lessons: &Lessons, exercises: &Library) -> Option<String> {
    let path = path_of(link);
    let Some((route, name)) = route_of(path) else {
        return class_page_problem(link);
    };
    if let Some(own_keys) = keys_of(route)
        && let Some(problem) = unknown_key(link, &[own_keys, &CARRIED_KEYS].concat())
    {
        return Some(problem);
    }
    let missing = |exists: bool, kind: &str, name: &str| {
        (!exists).then(|| format!("there is no {kind} {:?}.", clip(name)))
    };
    match route {
        Route::Dashboard => app::dashboard::address_faults(&query_of(link)).into_iter().next(),
        Route::Lesson if query_value(link, PART).is_some() => vote_at(link, catalog, lessons).err(),
        Route::Lesson => missing(lessons.get(name).is_some(), "lesson", name),
        Route::Challenge => missing(catalog.challenge(name).is_some(), "challenge", name),
        Route::Exercise => missing(exercises.get(name).is_some(), "exercise", name),
        Route::Recipe => missing(app::reference::recipes::content::find(name).is_some(), "recipe", name),
        Route::Playground => {
            let name = query_value(link, "example")?;
            let mut examples =
                sql_check::examples::problems().iter().flat_map(|problem| problem.examples.iter());
            missing(examples.any(|example| example.name == name), "example", &name)
        }
        _ => None,
    }
}

/// Says why a link that leads to none of the app's pages is no stop.
fn class_page_problem(link: &str) -> Option<String> {
    let path = path_of(link);
    if STEERING_PAGES.contains(&path) {
        return Some(format!(
            "{path} is no page for the projector. To show the join code, link to {PROJECTOR}."
        ));
    }
    if !pages().any(|page| page == path) {
        return Some(format!("there is no page {:?}.", clip(link)));
    }
    unknown_key(link, &[PRESENT_KEY])
}

/// The keys that only this page reads. None for a page whose own parser reports an unknown key.
fn keys_of(route: Route) -> Option<&'static [&'static str]> {
    Some(match route {
        Route::Dashboard | Route::Workbench | Route::Compare => return None,
        Route::Lesson => &[PART, PICTURE_KEY],
        Route::Incident => &[CASE_KEY, SEED_KEY],
        Route::Playground => &["example", "database", "length"],
        Route::Run => &[SHOWN_KEY, PICKED_KEY, PICTURE_KEY, SECTION_KEY, DETAIL_KEY],
        Route::Runs => &[BEFORE_KEY],
        Route::Search => &["q"],
        Route::Home
        | Route::Labs
        | Route::Lessons
        | Route::Summary
        | Route::Challenges
        | Route::Challenge
        | Route::Exercises
        | Route::Exercise
        | Route::Incidents
        | Route::Services
        | Route::Glossary
        | Route::Recipes
        | Route::Recipe
        | Route::Symptoms
        | Route::Install
        | Route::Missing => &[],
    })
}

/// Names the first key of a link that its page would ignore.
fn unknown_key(link: &str, known: &[&str]) -> Option<String> {
    let (key, _) = query_of(link).into_iter().find(|(key, _)| !known.contains(&key.as_str()))?;
    let path = clip(path_of(link));
    Some(format!("the address of {path} has no key {:?}; it takes {}.", clip(&key), known.join(", ")))
}
