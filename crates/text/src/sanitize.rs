//! Makes text from any source safe to print.

/// Replaces terminal control characters and bidirectional overrides, because a journal may come from anyone.
pub fn sanitize(text: &str) -> String {
    let is_unsafe = |character: char| {
        character.is_control() && !matches!(character, '\n' | '\t')
            || matches!(character, '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}')
    };
    text.chars()
        .map(|character| if is_unsafe(character) { char::REPLACEMENT_CHARACTER } else { character })
        .collect()
}

#[cfg(test)]
mod tests {
    #[test]
    fn control_characters_are_replaced() {
        assert_eq!(super::sanitize("a\u{1b}[2Jb\n\tc\u{202e}d"), "a\u{fffd}[2Jb\n\tc\u{fffd}d");
    }
}
