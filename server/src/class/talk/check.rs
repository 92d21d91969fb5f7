//! Finds the stops of a talk that lead nowhere, with the router's paths and the pages' own parsers.

use app::routes::route::Route;
use model::spec::catalog::Catalog;
use model::teaching::lesson_file::Lessons;
use text::clip;

use super::{Stop, Talk};
use crate::class::links::{PART, link_problem, path_of, query_of, query_value, vote_at};
use crate::class::pages;
use crate::exercises::Library;
use crate::pages::route_of;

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
        return (!pages().any(|page| page == path)).then(|| format!("there is no page {:?}.", clip(link)));
    };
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
