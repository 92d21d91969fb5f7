//! Handles line ends.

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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_line_end_becomes_lf() {
        assert_eq!(normalize("\u{feff}a\r\nb\rc\n\r"), "a\nb\nc\n\n");
    }
}
