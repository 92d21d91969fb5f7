//! Defines the data that the server embeds in a document for the browser to hydrate from.
//!
//! Every navigation loads a new document, so only the server parses paths. The browser needs no router and no request
//! before it hydrates.

use lab::catalog::Catalog;
use lab::event::Entry;
use lab::wire::RunSummary;
use serde::{Deserialize, Serialize};

use crate::state::address::Pairs;

/// The most runs in a comparison. Each needs a diagram that is still readable.
pub const COMPARED_MAX: usize = 6;
/// The id of the script element that holds the [`Visit`].
pub const VISIT_ELEMENT: &str = "visit";

/// The request and its data, from which the server and the browser render the same page.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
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

/// The data that a page shows.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct PageData {
    /// The parts of the catalog that the page needs.
    pub catalog: Catalog,
    /// The requested runs that exist.
    pub shown: Vec<EmbeddedRun>,
    /// The reason why the runs could not be read, as a sentence for the user.
    pub problem: Option<String>,
}

/// A run and the first entries of its journal.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct EmbeddedRun {
    /// The run.
    pub run: RunSummary,
    /// The run's first entries.
    pub entries: Vec<Entry>,
    /// The run's explanation as HTML, if the page shows it and the run is finished and not too long.
    pub story: Option<String>,
}

#[cfg(feature = "ssr")]
impl Visit {
    /// Returns JSON that is safe inside a script element. `<` is escaped, because it could end the element.
    pub fn carried(&self) -> String {
        serde_json::to_string(self).unwrap_or_default().replace('<', "\\u003c")
    }
}

/// Reads the visit from the document. It is parsed in a separate browser task, so that input is handled before and
/// after.
///
/// # Errors
/// The document has no visit, or one of another version.
#[cfg(feature = "hydrate")]
pub async fn unpacked() -> Result<Visit, serde_json::Error> {
    use crate::platform::browser::sleep;

    sleep(0).await;
    let element = leptos::prelude::document().get_element_by_id(VISIT_ELEMENT);
    let carried = element.and_then(|element| element.text_content()).unwrap_or_default();
    let visit = serde_json::from_str(&carried);
    sleep(0).await;
    visit
}

#[cfg(all(test, feature = "ssr"))]
mod tests {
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
        let parcel = PageData { catalog, shown: Vec::new(), problem: None };
        let visit = Visit { page: Page::Lesson, name: "<b>".into(), query, parcel };
        assert!(!visit.carried().contains('<'));
        assert_eq!(serde_json::from_str::<Visit>(&visit.carried()).expect("it can be read"), visit);
    }
}

// Earlier releases exported these items under the old names.
#[doc(hidden)]
pub use self::EmbeddedRun as Shown;
#[doc(hidden)]
pub use self::PageData as Parcel;
#[doc(hidden)]
pub use self::VISIT_ELEMENT as CARRIER;
