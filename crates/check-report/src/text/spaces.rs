//! Replaces the no-break spaces that come with code which is pasted from a web page.

use std::ops::Range;

/// Replaces each no-break or other typographic space outside the strings of `text` with a plain one. Every character
/// keeps its line and column.
///
/// `find_strings` gets the text with all such spaces replaced, and returns the byte ranges to restore, in order.
///
/// # Errors
/// The error of `find_strings`.
pub fn plain_spaces_outside<E>(
    text: &str,
    find_strings: impl FnOnce(&str) -> Result<Vec<Range<usize>>, E>,
) -> Result<String, E> {
    if !text.contains(is_typographic_space) {
        return Ok(text.to_owned());
    }
    let plain = text.replace(is_typographic_space, " ");
    let mut strings = find_strings(&plain)?.into_iter().peekable();
    let mut result = String::with_capacity(text.len());
    for ((offset, replaced), written) in plain.char_indices().zip(text.chars()) {
        while strings.next_if(|string| string.end <= offset).is_some() {}
        let is_in_string = strings.peek().is_some_and(|string| string.contains(&offset));
        result.push(if is_in_string { written } else { replaced });
    }
    Ok(result)
}

fn is_typographic_space(character: char) -> bool {
    character.is_whitespace() && !character.is_ascii()
}
