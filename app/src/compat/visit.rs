//! Keeps the released list of pages and its visit. [`crate::pages::route`] has the complete ones.

#![expect(deprecated, reason = "these types were released")]

use serde::{Deserialize, Serialize};

use super::subpage::Subpage;
use crate::pages::page_data::PageData;
use crate::pages::route::{self, EXERCISES, Route, SERVICES};
use crate::parts::challenge;
use crate::state::address::Pairs;

/// The request and its data, from which the server and the browser render the same page.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[deprecated = "use `pages::route::Visit`"]
pub struct Visit {
    /// The page to render.
    pub page: Page,
    /// The lab, run, lesson or recipe that the path names, or the whole path of a subpage; otherwise empty.
    pub name: String,
    /// The URL's query.
    pub query: Pairs,
    /// The page's data.
    pub parcel: PageData,
}

/// The kinds of page.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[deprecated = "use `pages::route::Route`"]
pub enum Page {
    /// The home page.
    Home,
    /// The workbench of one lab.
    Workbench,
    /// The latest runs.
    Runs,
    /// One run.
    Run,
    /// A comparison of runs.
    Compare,
    /// All lessons.
    Lessons,
    /// One lesson.
    Lesson,
    /// All challenges.
    Challenges,
    /// The live dashboard.
    Dashboard,
    /// The SQL playground.
    Playground,
    /// The list of labs.
    Labs,
    /// Search results.
    Search,
    /// The glossary.
    Glossary,
    /// All recipes.
    Recipes,
    /// One recipe.
    Recipe,
    /// The symptoms.
    Symptoms,
    /// The page for an unknown address.
    Missing,
}

impl From<Page> for Route {
    fn from(page: Page) -> Self {
        match page {
            Page::Home => Self::Home,
            Page::Workbench => Self::Workbench,
            Page::Runs => Self::Runs,
            Page::Run => Self::Run,
            Page::Compare => Self::Compare,
            Page::Lessons => Self::Lessons,
            Page::Lesson => Self::Lesson,
            Page::Challenges => Self::Challenges,
            Page::Dashboard => Self::Dashboard,
            Page::Playground => Self::Playground,
            Page::Labs => Self::Labs,
            Page::Search => Self::Search,
            Page::Glossary => Self::Glossary,
            Page::Recipes => Self::Recipes,
            Page::Recipe => Self::Recipe,
            Page::Symptoms => Self::Symptoms,
            Page::Missing => Self::Missing,
        }
    }
}

impl From<Visit> for route::Visit {
    fn from(Visit { page, name, query, parcel }: Visit) -> Self {
        let (route, name) = match Subpage::at(page, &name) {
            Some(Subpage::Challenge(name)) => (Route::Challenge, name),
            Some(Subpage::Exercise(name)) => (Route::Exercise, name),
            Some(Subpage::Exercises) => (Route::Exercises, String::new()),
            Some(Subpage::Services) => (Route::Services, String::new()),
            None => (page.into(), name),
        };
        Self::new(route, name, query, parcel)
    }
}

impl From<route::Visit> for Visit {
    fn from(route::Visit { route, name, query, parcel, .. }: route::Visit) -> Self {
        let (page, name) = match route {
            Route::Challenge => (Page::Challenges, format!("{}/{name}", challenge::PAGE)),
            Route::Exercise => (Page::Challenges, format!("{EXERCISES}/{name}")),
            Route::Exercises => (Page::Challenges, EXERCISES.to_owned()),
            Route::Services => (Page::Playground, SERVICES.to_owned()),
            Route::Home => (Page::Home, name),
            Route::Workbench => (Page::Workbench, name),
            Route::Runs => (Page::Runs, name),
            Route::Run => (Page::Run, name),
            Route::Compare => (Page::Compare, name),
            Route::Lessons => (Page::Lessons, name),
            Route::Lesson => (Page::Lesson, name),
            Route::Challenges => (Page::Challenges, name),
            Route::Dashboard => (Page::Dashboard, name),
            Route::Playground => (Page::Playground, name),
            Route::Labs => (Page::Labs, name),
            Route::Search => (Page::Search, name),
            Route::Glossary => (Page::Glossary, name),
            Route::Recipes => (Page::Recipes, name),
            Route::Recipe => (Page::Recipe, name),
            Route::Symptoms => (Page::Symptoms, name),
            _ => (Page::Missing, name),
        };
        Self { page, name, query, parcel }
    }
}

#[cfg(feature = "ssr")]
impl Visit {
    /// Returns JSON that is safe inside a script element. `<` is escaped, because it could end the element.
    pub fn carried(&self) -> String {
        serde_json::to_string(self).unwrap_or_default().replace('<', "\\u003c")
    }
}

/// Reads the visit from the document.
///
/// # Errors
/// The document has no visit, or one of another version.
#[cfg(feature = "hydrate")]
#[deprecated = "returns a released `Visit`"]
pub async fn unpacked() -> Result<Visit, serde_json::Error> {
    route::read_visit().await.map(Visit::from)
}
