//! Puts plain pasted SQL into the sections of a script. The user sees the result and can move the markers.

use crate::ui::lexer::{Kind, SQL};

const SESSION_MARKER: &str = "-- @session client x2";
const SESSION_HINT: &str = "-- Write the statements of one request here. Two clients run them at once.";

/// The first words of statements that define tables.
const SCHEMA_WORDS: [&str; 6] = ["create", "alter", "drop", "comment", "grant", "pragma"];
/// The first words of an isolationtester spec.
const SPEC_WORDS: [&str; 3] = ["setup", "teardown", "session"];

/// A statement of the pasted text.
struct Statement {
    /// The first word, in lower case.
    word: String,
    /// The offset after its semicolon.
    end: usize,
}

/// Whether a text has SQL, and neither sections nor the form of a spec.
pub fn is_plain(text: &str) -> bool {
    let is_section = |name: String| matches!(name.as_str(), "setup" | "session");
    !text.lines().filter_map(directive).any(is_section)
        && statements(text).first().is_some_and(|first| !SPEC_WORDS.contains(&first.word.as_str()))
}

/// Returns the text with its tables and first rows in the setup, and the rest in a session that runs twice.
pub fn wrapped(text: &str) -> String {
    let has_database = text.lines().next().and_then(directive).is_some_and(|name| name == "database");
    let (head, text) = text.split_at(if has_database { line_end(text, 0) } else { 0 });
    let (setup, session) = text.split_at(setup_end(text));
    let or = |part: &str, hint: &str| if part.trim().is_empty() { hint } else { part.trim() }.to_owned();
    let (setup, session) =
        (or(setup, "-- Create your tables and their first rows here."), or(session, SESSION_HINT));
    let (start, middle) = ("-- @setup", SESSION_MARKER);
    [head, start, "\n", &setup, "\n\n", middle, "\n", &session, "\n"].concat()
}

/// Returns the offset after the last definition and the inserts that follow it. A last insert is the session's work.
fn setup_end(text: &str) -> usize {
    let all = statements(text);
    let Some(last) = all.iter().rposition(|statement| SCHEMA_WORDS.contains(&statement.word.as_str())) else {
        return 0;
    };
    let rest = all.get(last + 1..all.len() - 1).unwrap_or_default();
    let end = all[last + rest.iter().take_while(|statement| statement.word == "insert").count()].end;
    // A comment on the same line belongs to the statement.
    let line_end = line_end(text, end);
    if text[end..line_end].trim_start().starts_with("--") { line_end } else { end }
}

fn line_end(text: &str, from: usize) -> usize {
    text[from..].find('\n').map_or(text.len(), |at| from + at + 1)
}

/// Returns the lower-case name of a line's directive.
fn directive(line: &str) -> Option<String> {
    let rest = line.trim_start().strip_prefix("--")?.trim_start().strip_prefix('@')?;
    Some(rest.split_whitespace().next().unwrap_or_default().to_ascii_lowercase())
}

/// Splits a text at its semicolons, except those in strings, comments and the bodies of functions and triggers.
fn statements(text: &str) -> Vec<Statement> {
    let (mut all, mut word, mut depth, mut at) = (Vec::new(), None::<String>, 0_usize, 0);
    while let Some((kind, token)) = SQL.token_at(text, at) {
        let piece = token.to_ascii_lowercase();
        at += dollar_quoted(&text[at..]).unwrap_or(token.len());
        match (piece.as_str(), word.as_deref()) {
            (";", _) if depth == 0 => all.extend(word.take().map(|word| Statement { word, end: at })),
            ("begin" | "case", Some("create")) => depth += 1,
            ("end", _) => depth = depth.saturating_sub(1),
            (_, None) if matches!(kind, Kind::Keyword | Kind::Name) => word = Some(piece),
            _ => {}
        }
    }
    all.extend(word.map(|word| Statement { word, end: text.len() }));
    all
}

/// If a text starts with a string such as `$body$ … $body$`, returns that string's length.
fn dollar_quoted(text: &str) -> Option<usize> {
    let name = text.strip_prefix('$')?;
    let length = name.find(|letter: char| !letter.is_alphabetic() && letter != '_')?;
    let tag = text.get(..length + 2).filter(|tag| tag.ends_with('$'))?;
    Some(text[tag.len()..].find(tag).map_or(text.len(), |at| at + 2 * tag.len()))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn session(text: &str) -> String {
        assert!(is_plain(text) && !is_plain(&wrapped(text)), "{text}");
        wrapped(text).split_once(SESSION_MARKER).expect("a session").1.trim().to_owned()
    }

    #[test]
    fn tables_and_first_rows_go_into_the_setup() {
        let work = "BEGIN;\nupdate t set n = 1;\ninsert into t values (2);\ncommit;";
        for setup in [
            "",
            "CREATE TABLE t (n int); -- one; table\n",
            "create table t (n text);\ninsert into t values ('é; select');\n",
            "create trigger a after insert on t begin update t set n = case when 1 then 2 end; delete from u; end;\n",
            "create function f() returns int as $f$ begin select 1; end $f$ language plpgsql;",
        ] {
            assert_eq!(session(&format!("{setup}{work}")), work, "{setup}");
        }
    }

    #[test]
    fn last_insert_is_the_session() {
        assert_eq!(session("create table t (n int); insert into t values ($1)"), "insert into t values ($1)");
        assert_eq!(session("create table t (n int);"), SESSION_HINT);
    }

    #[test]
    fn database_stays_first() {
        assert!(
            wrapped("-- @database postgres\nselect 1;").starts_with("-- @database postgres\n-- @setup\n")
        );
    }

    #[test]
    fn scripts_specs_and_comments_are_not_plain() {
        for text in ["", "-- select 1;", "--@SESSION a\nselect 1;", "# a spec\nsetup { select 1; }"] {
            assert!(!is_plain(text), "{text}");
        }
    }
}
