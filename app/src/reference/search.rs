//! Renders the search page on the server, so that it works without scripts.

pub mod index;
mod questions;
pub mod rank;
mod related;
mod scores;
mod terms;
mod vocabulary;

use std::sync::Arc;

use leptos::prelude::*;
use model::spec::catalog::Catalog;
use model::spec::query::encode;

use self::index::{Document, Gallery};
use super::glossary::terms as glossary_terms;
use crate::frame::set_title;
use crate::platform::reactive::Each;

/// The page's title, the field's label and the button.
pub(crate) const TITLE: &str = "Search";
/// The label of the field on the search page.
const FIELD: &str = "Describe what you saw, or paste an error message";
/// Queries that show what can be found.
const EXAMPLES: [&str; 7] = [
    "charged twice",
    "optimistic locking",
    "DLQ",
    "deadlock detected",
    "visibility timeout",
    "Redlock",
    "upsert",
];
/// The kind of a glossary hit.
pub(crate) const TERM: &str = "Glossary";
/// The kind of a lesson hit.
pub(crate) const LESSON: &str = "Lesson";

/// The address of this page.
pub const PAGE: &str = "/search";
/// The key of the query in its address.
pub(crate) const QUERY_KEY: &str = "q";
/// The longest query, in characters; the rest is ignored.
pub(crate) const QUERY_CHARS_MAX: usize = 200;
/// The most results on the page.
const RESULTS_MAX: usize = 30;
/// The test id of each result.
const RESULT: &str = "search-result";

/// The whole catalog, which the server provides to pages that the browser does not hydrate.
pub(crate) fn whole_catalog() -> Option<Arc<Catalog>> {
    use_context()
}

/// The page for the query in the address.
pub fn show() -> AnyView {
    set_title(|| crate::ui::labels::titled(TITLE));
    let query: String = crate::routes::address::initial_value(QUERY_KEY)
        .unwrap_or_default()
        .trim()
        .chars()
        .take(QUERY_CHARS_MAX)
        .collect();
    let mut documents = whole_catalog().map(|catalog| index::documents(&catalog)).unwrap_or_default();
    documents.extend(use_context::<Gallery>().into_iter().flat_map(|Gallery(examples)| examples()));
    documents.extend(index::exercises());
    let found = rank::search(documents, &query);
    let count = (!query.is_empty()).then(|| found_text(found.len().min(RESULTS_MAX), found.len(), &query));
    let examples = found.is_empty().then(examples);
    view! {
        <div class="reference">
            <h1>{TITLE}</h1>
            <form class="search-form" action=PAGE method="get">
                <input type="search" name=QUERY_KEY value=query maxlength=QUERY_CHARS_MAX aria-label=FIELD placeholder=FIELD />
                <button class="button" type="submit">{TITLE}</button>
            </form>
            // `search.js` replaces this element while the query is typed.
            <div class="search-found">
                <p class="quiet" data-testid="search-count">{count}</p>
                {examples}
                <ol class="search-results">{found.into_iter().take(RESULTS_MAX).map(result).each()}</ol>
            </div>
        </div>
    }
    .into_any()
}

fn examples() -> AnyView {
    let links = EXAMPLES.into_iter().map(|example| {
        let query = encode(&[(QUERY_KEY.to_owned(), example.to_owned())]);
        view! { <a href=format!("{PAGE}{query}")>{example}</a> }
    });
    view! {
        <p class="reference-links">"Try: " {links.each()} <a href=super::glossary::PAGE>{glossary_terms::TITLE}</a></p>
    }
    .into_any()
}

/// Removes the backticks around code, and the asterisks around terms.
fn without_marks(text: &str) -> String {
    let plain = |(index, piece): (usize, &str)| match index % 2 {
        0 => piece.replace('*', ""),
        _ => piece.to_owned(),
    };
    text.split('`').enumerate().map(plain).collect()
}

fn result(document: Document) -> AnyView {
    let link =
        |(href, text): (String, String)| view! { <a href=href data-testid="search-related">{text}</a> };
    let related = related::links(&document);
    let related = (!related.is_empty())
        .then(|| view! { <p class="search-related">{related.into_iter().map(link).each()}</p> });
    let Document { kind, title, summary, address, .. } = document;
    view! {
        <li>
            <a href=address data-testid=RESULT>
                <strong>{title}</strong>
                <small>{kind}</small>
                <span>{without_marks(&summary)}</span>
            </a>
            {related}
        </li>
    }
    .into_any()
}

/// The link from a hit to its symptom.
pub(crate) fn symptom(title: &str) -> String {
    format!("{}: {title}", super::symptoms::content::KIND)
}

/// The line above the results.
fn found_text(shown: usize, all: usize, query: &str) -> String {
    match all {
        0 => format!("Nothing matches \u{201c}{query}\u{201d}."),
        1 => format!("1 result for \u{201c}{query}\u{201d}"),
        _ if shown < all => format!("The best {shown} of {all} results for \u{201c}{query}\u{201d}"),
        _ => format!("{all} results for \u{201c}{query}\u{201d}"),
    }
}
