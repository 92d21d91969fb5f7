//! Prepares a text for the SVG, the Markdown and the Mermaid: one line of visible characters, with its code marked.

use check_report::text::clip_to;

/// A longer text is cut, so that a huge value cannot make a huge picture.
const CHARACTERS_MAX: usize = 2_000;

/// A stretch of a paragraph.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Span {
    pub text: String,
    pub is_code: bool,
}

/// Puts a text on one line, and replaces the characters that XML forbids or that reorder their neighbours.
pub(super) fn line(text: &str) -> String {
    let words = Vec::from_iter(text.split_whitespace()).join(" ");
    clip_to(&words, CHARACTERS_MAX).replace(is_forbidden, "\u{fffd}")
}

fn is_forbidden(character: char) -> bool {
    let is_bidirectional = matches!(character, '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}');
    character.is_control() || is_bidirectional || matches!(character, '\u{fffe}' | '\u{ffff}')
}

/// Splits a paragraph at its backticks. If they do not enclose code pair by pair, they are text.
pub(super) fn spans(paragraph: &str) -> Vec<Span> {
    let text = line(paragraph);
    let is_paired = text.matches('`').count().is_multiple_of(2) && !text.contains("``");
    if !is_paired {
        return vec![Span { text, is_code: false }];
    }
    let parts = text.split('`').enumerate().filter(|(_, part)| !part.is_empty());
    parts.map(|(index, part)| Span { text: part.to_owned(), is_code: index % 2 == 1 }).collect()
}
