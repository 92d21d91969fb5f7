//! Handles line ends.

/// Removes a byte order mark, and turns CRLF and a lone CR into LF.
///
/// A lone CR must count, because it ends a `--` comment in PostgreSQL.
pub fn normalize(text: &str) -> String {
    text.trim_start_matches('\u{feff}').replace("\r\n", "\n").replace('\r', "\n")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_line_end_becomes_lf() {
        assert_eq!(normalize("\u{feff}a\r\nb\rc\n\r"), "a\nb\nc\n\n");
    }
}
