//! Shortens a user's text for a message or a transcript.

/// Characters of a name or a value in a message.
const CHARACTERS_MAX: usize = 60;

/// Shortens a name or a value for a message.
pub fn clip(text: &str) -> String {
    clip_to(text, CHARACTERS_MAX)
}

/// The first characters of a text, with an ellipsis if there are more.
pub fn clip_to(text: &str, characters_max: usize) -> String {
    match text.char_indices().nth(characters_max) {
        Some((end, _)) => format!("{}…", &text[..end]),
        None => text.to_owned(),
    }
}

/// The first `head` and the last `tail` characters of a text, with an ellipsis if there are more between them.
pub fn clip_middle(text: &str, head: usize, tail: usize) -> String {
    let characters: Vec<char> = text.chars().collect();
    if characters.len() <= head + tail {
        return text.to_owned();
    }
    characters[..head].iter().chain(&[' ', '…', ' ']).chain(&characters[characters.len() - tail..]).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_longer_text_gets_an_ellipsis() {
        assert_eq!([clip_to("äöü", 3), clip_to("äöü", 2)], ["äöü", "äö…"]);
        assert_eq!([clip_middle("äöü", 2, 1), clip_middle("äöü", 1, 1)], ["äöü", "ä … ü"]);
    }
}
