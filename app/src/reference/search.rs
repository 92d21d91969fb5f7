//! Renders the search page on the server, so that it works without scripts.

pub mod index;
pub mod rank;
mod related;
mod scores;
mod terms;

use std::sync::Arc;

use leptos::prelude::*;
use model::spec::catalog::Catalog;
use model::spec::query::encode;

use self::index::{Document, Gallery};
use super::frame::set_title;
use crate::platform::reactive::Each;
use crate::words::{glossary, search as words};

/// The address of this page.
pub const PAGE: &str = "/search";
/// The key of the query in its address.
pub const QUERY_KEY: &str = "q";
/// The longest query, in characters; the rest is ignored.
pub const QUERY_CHARS_MAX: usize = 200;
/// The most results on the page.
const RESULTS_MAX: usize = 30;
/// The test id of each result.
const RESULT: &str = "search-result";

/// The whole catalog, which the server provides to pages that the browser does not hydrate.
pub(super) fn whole_catalog() -> Option<Arc<Catalog>> {
    use_context()
}

/// The page for the query in the address.
pub fn show() -> AnyView {
    set_title(|| crate::words::titled(words::TITLE));
    let query: String = crate::state::address::initial_value(QUERY_KEY)
        .unwrap_or_default()
        .trim()
        .chars()
        .take(QUERY_CHARS_MAX)
        .collect();
    let mut documents = whole_catalog().map(|catalog| index::documents(&catalog)).unwrap_or_default();
    documents.extend(use_context::<Gallery>().into_iter().flat_map(|Gallery(examples)| examples()));
    documents.extend(index::exercises());
    let found = rank::search(documents, &query);
    let count = (!query.is_empty()).then(|| words::found(found.len().min(RESULTS_MAX), found.len(), &query));
    let examples = found.is_empty().then(examples);
    view! {
        <div class="reference">
            <h1>{words::TITLE}</h1>
            <form class="search-form" action=PAGE method="get">
                <input type="search" name=QUERY_KEY value=query maxlength=QUERY_CHARS_MAX aria-label=words::FIELD placeholder=words::FIELD />
                <button class="button" type="submit">{words::TITLE}</button>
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
    let links = words::EXAMPLES.into_iter().map(|example| {
        let query = encode(&[(QUERY_KEY.to_owned(), example.to_owned())]);
        view! { <a href=format!("{PAGE}{query}")>{example}</a> }
    });
    view! {
        <p class="reference-links">{words::TRY} {links.each()} <a href=super::glossary::PAGE>{glossary::TITLE}</a></p>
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
