//! Names the app's pages, and describes a request for one of them.

use serde::{Deserialize, Serialize};

use super::page_data::PageData;
use crate::routes::address::Pairs;

/// The path of the list of exercises. An exercise's path adds its name.
pub const EXERCISES: &str = "/exercises";
/// The path of the page about testing a service.
pub(crate) const SERVICES: &str = "/services";

/// The kinds of page.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Route {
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
    /// One challenge.
    Challenge,
    /// All exercises.
    Exercises,
    /// One exercise.
    Exercise,
    /// How to test a service.
    Services,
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
    /// In a static site: how to start a server.
    Install,
    /// The page for an unknown address.
    Missing,
    /// The last page of the learning path.
    Summary,
    /// All incidents.
    Incidents,
    /// One incident.
    Incident,
}

/// The request and its data, from which the server and the browser render the same page.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Visit {
    /// The page to render.
    pub route: Route,
    /// The lab, run, lesson, challenge, exercise, incident or recipe that the path names; otherwise empty.
    pub name: String,
    /// The URL's query.
    pub query: Pairs,
    /// The page's data.
    pub data: PageData,
}

impl Visit {
    /// Returns JSON that is safe inside a script element. `<` is escaped, because it could end the element.
    #[cfg(feature = "ssr")]
    pub(crate) fn to_json(&self) -> String {
        serde_json::to_string(self).unwrap_or_default().replace('<', "\\u003c")
    }
}

/// Reads the visit from the document. It is parsed in a separate browser task, so that input is handled before and
/// after.
///
/// # Errors
/// The document has no visit, or one of another version.
#[cfg(feature = "hydrate")]
pub(crate) async fn read_visit() -> Result<Visit, serde_json::Error> {
    use crate::platform::browser::sleep;

    sleep(0).await;
    let element = leptos::prelude::document().get_element_by_id(super::page_data::VISIT_ELEMENT);
    let json = element.and_then(|element| element.text_content()).unwrap_or_default();
    let visit = serde_json::from_str(&json);
    sleep(0).await;
    visit
}

#[cfg(all(test, feature = "ssr"))]
mod tests {
    use model::spec::catalog::Catalog;

    use super::*;

    #[test]
    fn visit_round_trips_with_markup_escaped() {
        let catalog = Catalog {
            version: String::new(),
            labs: Vec::new(),
            scenarios: Vec::new(),
            strategies: Vec::new(),
            invariants: Vec::new(),
            engines: Vec::new(),
            challenges: Vec::new(),
            lessons: Vec::new(),
        };
        let query = vec![("seed".into(), "\\</script><!--\u{201c}".into())];
        let data = PageData { catalog, shown: Vec::new(), problem: None };
        let visit = Visit { route: Route::Lesson, name: "<b>".into(), query, data };
        assert!(!visit.to_json().contains('<'));
        assert_eq!(serde_json::from_str::<Visit>(&visit.to_json()).expect("it can be read"), visit);
    }
}
