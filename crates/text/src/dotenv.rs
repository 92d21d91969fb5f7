//! Parses `.env` files.
//!
//! Dotenv libraries differ in syntax, and each refuses or misreads some files of the others. This parser accepts what
//! any of them would, and skips the rest, because a value that it misses may be a secret or a production address.

/// The longest value. An assignment with a longer one is skipped.
pub const VALUE_BYTES_MAX: usize = 16 * 1024;

const BLANKS: [char; 3] = [' ', '\t', '\u{a0}'];

/// One `NAME=value`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Assignment {
    /// The variable's name.
    pub name: String,
    /// The value without its quotes and its comment. References such as `${NAME}` are not expanded.
    pub value: String,
    /// Whether the value is in single quotes, where Compose expands nothing.
    pub is_literal: bool,
    /// Whether the line is inside an earlier line's quotes. Then it is an assignment only if that quote was left open by
    /// mistake, and else a part of that value, such as the last line of a key in Base64.
    pub is_nested: bool,
}

/// Tries every line of a file as an assignment.
pub fn assignments(text: &str) -> impl Iterator<Item = Assignment> {
    let line_starts = std::iter::once(0).chain(text.match_indices('\n').map(|(at, _)| at + 1));
    let mut quoted_until = 0;
    line_starts.filter_map(move |start| {
        let (name, rest) = split_name(&text[start..])?;
        let is_nested = start < quoted_until;
        let (value, is_literal) = match quoted(rest) {
            Some((value, after)) => {
                if !is_nested {
                    quoted_until = text.len() - after.len();
                }
                (value, rest.starts_with('\''))
            }
            None => (unquoted(rest).to_owned(), false),
        };
        (value.len() <= VALUE_BYTES_MAX).then(|| Assignment {
            name: name.into(),
            value,
            is_literal,
            is_nested,
        })
    })
}

/// Splits a text that starts with `{` into what the braces contain and what follows them.
pub fn braced(text: &str) -> Option<(&str, &str)> {
    let inner = text.strip_prefix('{')?;
    let mut depth = 1;
    let end = inner.find(|letter| {
        depth += i32::from(letter == '{') - i32::from(letter == '}');
        depth == 0
    })?;
    Some((&inner[..end], &inner[end + 1..]))
}

/// Splits a text that starts with `NAME=`, `NAME: ` or `export NAME=` into the name and the text from the value on.
fn split_name(text: &str) -> Option<(&str, &str)> {
    let text = text.trim_start_matches(BLANKS);
    let text = text.strip_prefix("export").filter(|rest| rest.starts_with(BLANKS)).unwrap_or(text);
    let text = text.trim_start_matches(BLANKS);
    let length = text.find(|letter: char| !letter.is_ascii_alphanumeric() && !"_.-".contains(letter))?;
    let (name, rest) = text.split_at(length);
    let rest = rest.trim_start_matches(BLANKS);
    let rest = rest.strip_prefix('=').or_else(|| rest.strip_prefix(": "))?;
    (!name.is_empty()).then(|| (name, rest.trim_start_matches(BLANKS)))
}

/// The quoted value at the start of a text, which may span lines, and the text after it.
fn quoted(text: &str) -> Option<(String, &str)> {
    let mut letters = text.char_indices().take(VALUE_BYTES_MAX);
    let (_, quote) = letters.next().filter(|(_, letter)| "\"'`".contains(*letter))?;
    let mut value = String::new();
    loop {
        match letters.next()? {
            (at, letter) if letter == quote => return Some((value, &text[at + 1..])),
            (_, '\\') if quote == '"' => match letters.next()?.1 {
                'n' => value.push('\n'),
                escaped @ ('"' | '\\') => value.push(escaped),
                other => value.extend(['\\', other]),
            },
            (_, letter) => value.push(letter),
        }
    }
}

/// The first line of a text, without its comment.
fn unquoted(text: &str) -> &str {
    let line = text.lines().next().unwrap_or_default();
    let comment = line.match_indices('#').find(|(at, _)| *at == 0 || line[..*at].ends_with(BLANKS));
    line[..comment.map_or(line.len(), |(at, _)| at)].trim()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_syntax_of_each_library_is_read() {
        for (line, value) in [
            ("A=1 # one", "1"),
            ("  export A = x#y", "x#y"),
            ("A: `a b`", "a b"),
            (r#"A="a\n\"b\" \d" # c"#, "a\n\"b\" \\d"),
            (r"A='a\n'", r"a\n"),
            ("A=\"open", "\"open"),
        ] {
            let found = Vec::from_iter(assignments(line).map(|found| (found.name, found.value)));
            assert_eq!(found, [("A".to_owned(), value.to_owned())], "{line}");
        }
    }

    #[test]
    fn a_line_inside_quotes_is_nested() {
        let found = Vec::from_iter(assignments("KEY='begin\nc2VjcmV0=\nend'\n# B=2\nC=3\n"));
        let found =
            Vec::from_iter(found.iter().map(|found| (&*found.name, found.is_literal, found.is_nested)));
        assert_eq!(found, [("KEY", true, false), ("c2VjcmV0", false, true), ("C", false, false)]);
    }
}
