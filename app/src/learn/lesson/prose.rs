//! Renders a lesson's paragraphs, with code between backticks and terms, linked to the glossary, between asterisks.

use leptos::prelude::*;

use crate::platform::reactive::Each;
use crate::playground::example_link;
use crate::reference::glossary::terms;
use crate::ui::highlight;

/// Renders paragraphs. A paragraph that is all code becomes a code block.
pub fn paragraphs(texts: &[String]) -> Vec<AnyView> {
    texts.iter().map(|text| paragraph(text)).collect()
}

fn paragraph(text: &str) -> AnyView {
    let code = text.strip_prefix('`').and_then(|text| text.strip_suffix('`'));
    match code.filter(|code| !code.contains('`')) {
        Some(code) => view! { <pre>{highlight::view(code)}</pre> }.into_any(),
        None => view! { <p>{marked(text).map(linked).each()}</p> }.into_any(),
    }
}

/// One line without links, for headings and buttons.
pub(crate) fn line(text: &str) -> Vec<AnyView> {
    marked(text).map(piece).each()
}

fn piece((mark, text): (Option<char>, &str)) -> AnyView {
    match mark {
        Some('`') => view! { <code>{text.to_owned()}</code> }.into_any(),
        Some(_) => view! { <em>{text.to_owned()}</em> }.into_any(),
        None => text.to_owned().into_any(),
    }
}

/// Renders a fragment, as a link if it is a glossary term or the URL of an example.
fn linked((mark, text): (Option<char>, &str)) -> AnyView {
    if text.starts_with(example_link::EXAMPLE) {
        return example_link::linked(text);
    }
    match terms::find(text).filter(|_| mark == Some('*')) {
        Some(term) => view! { <a href=term.address()>{piece((mark, text))}</a> }.into_any(),
        None => piece((mark, text)),
    }
}

/// Splits a text into fragments, each with the delimiter that surrounded it.
fn marked(text: &str) -> impl Iterator<Item = (Option<char>, &str)> {
    let mut rest = text;
    std::iter::from_fn(move || {
        let mark = rest.chars().next().filter(|first| ['`', '*'].contains(first));
        let (piece, left) = match mark {
            Some(mark) => rest[1..].split_once(mark).unwrap_or((&rest[1..], "")),
            None => rest.split_at(rest.find(['`', '*']).unwrap_or(rest.len())),
        };
        rest = left;
        (mark.is_some() || !piece.is_empty()).then_some((mark, piece))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn text_is_split_at_its_delimiters() {
        let pieces: Vec<_> = marked("Both read `a * b`. A *lost update*").collect();
        let wanted = [(None, "Both read "), (Some('`'), "a * b"), (None, ". A "), (Some('*'), "lost update")];
        assert_eq!(pieces, wanted);
        assert_eq!(marked("`q = 1`").collect::<Vec<_>>(), [(Some('`'), "q = 1")]);
        assert_eq!(marked("").count(), 0);
        assert_eq!(marked("never closed: `q").last(), Some((Some('`'), "q")));
    }
}
