//! Checks that all user-facing text of the pages is in `app/src/words`, or in the file of its trigger.

use std::ops::Range;

use super::{assert_none, files};

/// Literals that look like user-facing text but are not, each with the reason.
const EXCEPTIONS: [(&str, &str); 19] = [
    ("Enter", "the browser's name of a key"),
    ("Escape", "the browser's name of a key"),
    ("Home", "the browser's name of a key"),
    ("End", "the browser's name of a key"),
    ("ArrowLeft", "the browser's name of a key"),
    ("ArrowRight", "the browser's name of a key"),
    ("ArrowUp", "the browser's name of a key"),
    ("ArrowDown", "the browser's name of a key"),
    ("Shift", "the browser's name of a key"),
    ("Control", "the browser's name of a key"),
    ("Alt", "the browser's name of a key"),
    ("Meta", "the browser's name of a key"),
    ("PageUp", "the browser's name of a key"),
    ("PageDown", "the browser's name of a key"),
    ("Handler.java", "the name of a file"),
    ("Database.java", "the name of a file"),
    ("Vec::is_empty", "a function in an attribute of serde"),
    ("create table ", "SQL"),
    ("drop table {name};", "SQL"),
];
/// Attributes, and fields of our own components, that people read or hear.
const TEXT_ATTRIBUTES: [&str; 10] = [
    "aria-label",
    "aria-description",
    "aria-roledescription",
    "alt",
    "title",
    "placeholder",
    "label",
    "help",
    "sentence",
    "unit",
];
/// Attributes whose values have several words but are not shown.
const TECHNICAL_ATTRIBUTES: [&str; 3] = ["class", "content", "http-equiv"];
/// Calls whose messages only programmers read.
const DIAGNOSTIC_CALLS: [&str; 5] = ["expect(", "panic!(", "unreachable!(", "assert!(", "log!("];

/// The context of a string literal.
enum Context<'a> {
    /// A text node of a view.
    Node,
    /// The value of this attribute of an element, or field of a component.
    Value(&'a str),
    /// Anywhere else in the code.
    Code,
}

/// Returns the offset just after the first `end` at or after `from`, or the length of `code`.
fn after(code: &str, from: usize, end: &str) -> usize {
    code[from..].find(end).map_or(code.len(), |found| from + found + end.len())
}

/// Returns the ranges of the string literals outside comments, without their quotes.
fn literals(code: &str) -> Vec<Range<usize>> {
    let bytes = code.as_bytes();
    let mut found = Vec::new();
    let mut at = 0;
    while let Some(&byte) = bytes.get(at) {
        let rest = &bytes[at..];
        at = match byte {
            b'/' if rest.starts_with(b"//") => after(code, at, "\n"),
            b'/' if rest.starts_with(b"/*") => after(code, at, "*/"),
            b'\'' if rest.get(1) == Some(&b'\\') => after(code, at + 3, "'"),
            b'\'' if rest.get(2) == Some(&b'\'') => at + 3,
            b'r' if rest.starts_with(b"r#\"") => {
                let end = after(code, at + 3, "\"#");
                found.push(at + 3..end - 2);
                end
            }
            b'"' => {
                let mut end = at + 1;
                while bytes.get(end).is_some_and(|byte| *byte != b'"') {
                    end += if bytes[end] == b'\\' { 2 } else { 1 };
                }
                found.push(at + 1..end);
                end + 1
            }
            _ => at + 1,
        };
    }
    found
}

/// Returns the context of the literal between `before` and `next`.
fn context<'a>(before: &'a str, next: &str) -> Context<'a> {
    if let Some(before) = before.strip_suffix("format!(").unwrap_or(before).strip_suffix('=') {
        let name = before.rfind(|letter: char| !letter.is_ascii_alphabetic() && letter != '-');
        let name = name.map_or(before, |end| &before[end + 1..]);
        return if name.is_empty() { Context::Code } else { Context::Value(name) };
    }
    let before = before.trim_end();
    let is_after_node =
        before.ends_with(['>', '}', '"']) && !before.ends_with("=>") && !before.ends_with("->");
    let is_node =
        (is_after_node || before.ends_with("view! {")) && next.trim_start().starts_with(['<', '{', '}', '"']);
    if is_node { Context::Node } else { Context::Code }
}

/// Whether a literal contains a letter outside its escape sequences.
fn has_letters(literal: &str) -> bool {
    let mut parts = literal.split('\\');
    let is_lettered = |text: &str| text.contains(char::is_alphabetic);
    let after_escape = |part: &str| {
        let sign = part.strip_prefix("u{").and_then(|sign| sign.split_once('}'));
        is_lettered(sign.map_or_else(|| part.get(1..).unwrap_or_default(), |(_, rest)| rest))
    };
    parts.next().is_some_and(is_lettered) || parts.any(after_escape)
}

/// Whether a literal looks like prose in any context: it starts with a capitalised word, or it has a word and at least
/// one more word or placeholder.
fn reads_as_text(literal: &str) -> bool {
    let mut first = literal.chars();
    let is_titled =
        first.next().is_some_and(char::is_uppercase) && first.next().is_some_and(char::is_lowercase);
    let bare = |part: &str| part.trim_matches(['.', ',', ':', ';', '!', '?', '(', ')', '\'']).to_owned();
    let parts: Vec<String> = literal.split_whitespace().map(bare).collect();
    let is_word = |part: &&String| {
        !part.is_empty() && part.chars().all(|letter| letter.is_alphabetic() || letter == '\'')
    };
    let words = parts.iter().filter(is_word).count();
    let placeholders = parts.iter().filter(|part| part.starts_with('{') && part.ends_with('}')).count();
    is_titled || words > 0 && words + placeholders > 1
}

/// Returns the user-facing texts of a source, each with its line number.
///
/// A text node or a text attribute counts if it contains a letter; any other literal counts if it [`reads_as_text`].
/// A single lowercase word in code, such as `"idle"`, may be a key, so it does not count.
fn texts(source: &str) -> Vec<(usize, &str)> {
    let code = ["#[cfg(test)]", "#[cfg(all(test"]
        .iter()
        .fold(source, |code, mark| code.split(mark).next().unwrap_or_default());
    let is_text = |range: &Range<usize>| {
        let (literal, before) = (&code[range.clone()], &code[..range.start]);
        let before = before.strip_suffix("r#\"").or_else(|| before.strip_suffix('"')).unwrap_or(before);
        match context(before, code.get(range.end + 1..).unwrap_or_default()) {
            Context::Node => has_letters(literal),
            Context::Value(name) if TEXT_ATTRIBUTES.contains(&name) => has_letters(literal),
            Context::Value(name) if TECHNICAL_ATTRIBUTES.contains(&name) => false,
            _ => {
                reads_as_text(literal)
                    && !DIAGNOSTIC_CALLS.iter().any(|call| before.trim_end().ends_with(call))
            }
        }
    };
    let found = literals(code).into_iter().filter(is_text);
    found.map(|range| (code[..range.start].matches('\n').count() + 1, &code[range])).collect()
}

#[test]
fn page_texts_live_in_words() {
    let mut violations = Vec::new();
    let mut used = Vec::new();
    for (path, source) in files("app/src", ".rs") {
        let is_words = path.starts_with("app/src/words");
        let is_trigger = path.starts_with("app/src/parts/shop_stage/triggers");
        // SQL is the same in every language.
        if is_words || is_trigger || path.ends_with("/sql.rs") || path.ends_with("tests.rs") {
            continue;
        }
        for (line, text) in texts(&source) {
            match EXCEPTIONS.iter().find(|(known, _)| *known == text) {
                Some((known, _)) => used.push(*known),
                None => violations.push(format!("{path}:{line} says \"{text}\": move it to app/src/words")),
            }
        }
    }
    let gone = EXCEPTIONS.iter().filter(|(known, _)| !used.contains(known));
    violations.extend(gone.map(|(known, _)| format!("\"{known}\" is an exception that no source needs")));
    assert_none(violations);
}

#[test]
fn keys_are_not_mistaken_for_texts() {
    let page = r#"
        // "A comment is no text."
        let (key, quote, life) = ("engine.store", '"', Signal::<&'static str>::stored("idle"));
        let kind = match key { "a" => { "b" } "pace" if x => "verdict-head is-good", _ => "node in-circle" };
        let told = format!("{count} of {all}");
        let label = if is_busy { "Running" } else { "run it" };
        let path = format!("/labs/{lab}{query}").to_owned() + "M4 13l5 5L20 6";
        view! {
            <p class="quiet words" data-testid="story" aria-label="waits" title=format!("{word}: {card}, once")>
                "entry "{seq}", and so on"<b>{key}": "</b>"\u{2212}" "waits"
            </p>
        }
        document.expect("It is there.")
        #[cfg(test)]
        mod tests { const SAID: &str = "No text of the page."; }
    "#;
    let found: Vec<&str> = texts(page).into_iter().map(|(_, text)| text).collect();
    let wanted = [
        "{count} of {all}",
        "Running",
        "run it",
        "waits",
        "{word}: {card}, once",
        "entry ",
        ", and so on",
        "waits",
    ];
    assert_eq!(found, wanted);
    assert_eq!(texts("\n\n\"Not here.\""), [(3, "Not here.")]);
}
