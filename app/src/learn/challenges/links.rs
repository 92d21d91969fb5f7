//! Names the challenges' pages and the invariants that they are about.

use leptos::prelude::*;

use crate::labs::state::CatalogHandle;

/// The path of the list of challenges.
pub const PAGE: &str = "/challenges";

/// Returns the path of a challenge's own page.
pub fn play_address(name: &str) -> String {
    format!("{PAGE}/{name}")
}

/// Returns an invariant's title.
pub(crate) fn invariant_title(invariant: &str, catalog: CatalogHandle) -> String {
    let title = |card: &model::spec::catalog::InvariantCard| card.title.clone();
    catalog.with_value(|catalog| catalog.invariant(invariant).map_or_else(|| invariant.to_owned(), title))
}
