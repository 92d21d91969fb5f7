//! Defines the data that the server embeds in a document for the browser to hydrate from.
//!
//! Every navigation loads a new document, so only the server parses paths. The browser needs no router and no request
//! before it hydrates.

use model::journal::event::Entry;
use model::journal::wire::RunSummary;
use model::spec::catalog::Catalog;
use serde::{Deserialize, Serialize};

/// The most runs in a comparison. Each has a row with its timeline.
pub const COMPARED_MAX: usize = 6;
/// The id of the script element that holds the [`super::route::Visit`].
pub(crate) const VISIT_ELEMENT: &str = "visit";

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
    pub explanation: Option<String>,
}
