//! Holds the state behind the labs: the form, and the run that is replayed or stepped manually.

pub mod draft;
pub mod explanation;
pub mod feed;
pub mod form;
pub mod journal;
pub mod manual;
pub mod replay;

use leptos::prelude::StoredValue;
use model::spec::catalog::Catalog;

/// A cheap, copyable handle to the page's catalog.
pub type CatalogHandle = StoredValue<Catalog>;
