//! Normalizes, joins and wraps lines.

/// Removes a byte order mark, and turns CRLF and a lone CR into LF.
///
/// A lone CR must count, because it ends a `--` comment in PostgreSQL.
pub fn normalize(text: &str) -> String {
    text.trim_start_matches('\u{feff}').replace("\r\n", "\n").replace('\r', "\n")
}

/// A text without line breaks and tabs.
pub fn one_line(text: &str) -> String {
    text.lines().map(str::trim).collect::<Vec<_>>().join(" ").replace('\t', " ")
}

/// Splits off the first line of at most `width` characters, at a space if there is one. The rest may be empty.
pub fn split_line(text: &str, width: usize) -> (&str, &str) {
    let Some((limit, next)) = text.char_indices().nth(width.max(1)) else { return (text, "") };
    let last_space = text[..limit].rfind(' ').filter(|at| *at > 0);
    let end = if next == ' ' { limit } else { last_space.unwrap_or(limit) };
    (&text[..end], text[end..].trim_start())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_line_is_split_at_its_last_space_or_else_at_its_width() {
        assert_eq!(split_line("ä b c", 5), ("ä b c", ""));
        assert_eq!(split_line("ä b c", 3), ("ä b", "c"));
        assert_eq!(split_line("ä bc", 3), ("ä", "bc"));
        assert_eq!(split_line("äbc", 0), ("ä", "bc"));
    }

    #[test]
    fn every_line_end_becomes_lf() {
        assert_eq!(normalize("\u{feff}a\r\nb\rc\n\r"), "a\nb\nc\n\n");
    }
}
