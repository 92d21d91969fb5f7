//! Shortens a statement by a pattern, in which `?` stands for one value and `…` for one or more hidden tokens.

use model::journal::event::Sql;
use sqlparser::dialect::GenericDialect;
use sqlparser::tokenizer::{Token, Tokenizer};

const VALUE: &str = "?";
const HIDDEN: &str = "…";

/// A statement with its values filled in.
pub(super) struct Shown {
    /// The statement in the pattern's layout.
    pub short: String,
    pub whole: String,
}

/// Shows a statement, if it matches the pattern token by token.
pub(super) fn show(pattern: &str, sql: &Sql) -> Option<Shown> {
    let whole = tokens_with_values(sql)?;
    let mut short: Vec<String> = tokens(pattern)?.iter().map(ToString::to_string).collect();
    let values = values_of(&without_spaces(&short), &without_spaces(&whole))?;
    for (place, value) in short.iter_mut().filter(|token| *token == VALUE).zip(values) {
        *place = value.to_owned();
    }
    Some(Shown { short: short.concat(), whole: whole.concat() })
}

/// The tokens of a statement, with each placeholder such as `$1` replaced by its value.
fn tokens_with_values(sql: &Sql) -> Option<Vec<String>> {
    let mut filled = Vec::new();
    for token in tokens(&sql.text)? {
        if let Token::Placeholder(name) = token {
            let number: usize = name.strip_prefix('$')?.parse().ok()?;
            let value = sql.values.get(number.checked_sub(1)?)?;
            filled.push(value.to_string());
        } else {
            filled.push(token.to_string());
        }
    }
    Some(filled)
}

fn is_literal(token: &str) -> bool {
    token.starts_with('\'') || token.parse::<i64>().is_ok()
}

fn tokens(text: &str) -> Option<Vec<Token>> {
    Tokenizer::new(&GenericDialect, text).with_unescape(false).tokenize().ok()
}

fn without_spaces(tokens: &[String]) -> Vec<&str> {
    tokens.iter().map(String::as_str).filter(|token| !token.trim().is_empty()).collect()
}

/// The tokens that stand at the pattern's values, if the statement matches.
fn values_of<'a>(pattern: &[&str], statement: &[&'a str]) -> Option<Vec<&'a str>> {
    match (pattern, statement) {
        // A pattern may leave out the rows that are returned for the journal, and the default mode of SQLite's `begin`.
        ([], [] | ["returning", ..] | ["deferred"]) => Some(Vec::new()),
        ([HIDDEN, pattern @ ..], _) => {
            (1..=statement.len()).find_map(|hidden| values_of(pattern, &statement[hidden..]))
        }
        ([VALUE, pattern @ ..], [value, rest @ ..]) if is_literal(value) => {
            let mut values = values_of(pattern, rest)?;
            values.insert(0, value);
            Some(values)
        }
        ([expected, pattern @ ..], [found, rest @ ..]) if expected == found => values_of(pattern, rest),
        _ => None,
    }
}
