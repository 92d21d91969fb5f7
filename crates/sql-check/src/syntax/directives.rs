//! Tells directives from comments, and catches misspelt directives, which would silently change what is checked.

use super::assumptions;
use super::dump::pattern;

const KNOWN: [&str; 5] = ["database", "setup", "session", "invariant", "fail-on-error"];
/// Unlike the known directives, this one is not guessed from its start: `-- @external` is an ordinary comment.
pub(crate) const EXTERNAL_TABLE: &str = "external-table";
/// Words that people write in place of a directive.
const SYNONYMS: [&str; 19] = [
    "assert",
    "before",
    "check",
    "client",
    "connection",
    "db",
    "dialect",
    "engine",
    "expect",
    "final",
    "init",
    "schema",
    "store",
    "teardown",
    "thread",
    "transaction",
    "tx",
    "verify",
    "worker",
];
/// How many typing errors still leave a word close to a directive.
const DISTANCE_MAX: usize = 2;

pattern!(MISPLACED, r"(?i)^[-/*#\s]+@\s*(database|setup|session|invariant)\b[^\n]*$");
pattern!(
    WITHOUT_AT_SIGN,
    r"(?i)^--\s*(session\s+\S+\s+(x\d+|retry\s+\d+)|database:?\s+(postgres|mysql)\s*$)"
);
pattern!(COPIES, r"(?i)\sx\d+(\s|$)");

/// The text after the `@` if this line comment, which is alone on its line, is meant as a directive.
pub(super) fn of(comment: &str) -> Option<&str> {
    let directive = comment.trim().strip_prefix("--")?.trim_start().strip_prefix('@')?.trim_start();
    let name = split(directive).0.to_lowercase();
    let is_close = |known: &&str| {
        strsim::damerau_levenshtein(&name, known) <= DISTANCE_MAX
            || name.starts_with(known)
            || name.len() >= 3 && known.starts_with(&name)
    };
    let is_short = name.len() <= 40;
    (is_short && KNOWN.iter().any(is_close)
        || SYNONYMS.contains(&name.as_str())
        || is_short
            && strsim::damerau_levenshtein(&name, "assume") <= 1
            && assumptions::is_list(split(directive).1)
        || is_short && strsim::damerau_levenshtein(&name, EXTERNAL_TABLE) <= DISTANCE_MAX
        || COPIES.is_match(directive))
    .then_some(directive)
}

/// Why a comment that is no directive looks too much like one.
pub(super) fn mistake(comment: &str) -> Option<&'static str> {
    let comment = comment.trim();
    if comment.contains('@') && MISPLACED.is_match(comment) && !comment.starts_with("-- --") {
        Some("a directive needs a line of its own that starts with -- @")
    } else {
        WITHOUT_AT_SIGN.is_match(comment).then_some("this looks like a directive without its @")
    }
}

/// A directive's name and its argument.
pub(super) fn split(directive: &str) -> (&str, &str) {
    directive.split_once(char::is_whitespace).map_or((directive, ""), |(name, rest)| (name, rest.trim()))
}
