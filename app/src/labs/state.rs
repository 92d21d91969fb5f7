//! Holds the state behind the labs: the form, and the run that is replayed or stepped manually.

pub mod draft;
pub(crate) mod explanation;
pub(crate) mod feed;
pub(crate) mod form;
mod journal;
pub(crate) mod manual;
pub(crate) mod replay;

use leptos::prelude::StoredValue;
use model::spec::catalog::Catalog;

/// A cheap, copyable handle to the page's catalog.
pub type CatalogHandle = StoredValue<Catalog>;
