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
    let fill = |token: Token| match token {
        Token::Placeholder(name) => {
            let index = name.strip_prefix('$')?.parse::<usize>().ok()?.checked_sub(1)?;
            sql.values.get(index).map(ToString::to_string)
        }
        other => Some(other.to_string()),
    };
    let whole: Vec<String> = tokens(&sql.text)?.into_iter().map(fill).collect::<Option<_>>()?;
    let mut short: Vec<String> = tokens(pattern)?.iter().map(ToString::to_string).collect();
    let values = values_of(&without_spaces(&short), &without_spaces(&whole))?;
    for (place, value) in short.iter_mut().filter(|token| *token == VALUE).zip(values) {
        *place = value.to_owned();
    }
    Some(Shown { short: short.concat(), whole: whole.concat() })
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
        ([VALUE, pattern @ ..], [value, rest @ ..])
            if value.starts_with('\'') || value.parse::<i64>().is_ok() =>
        {
            Some([vec![*value], values_of(pattern, rest)?].concat())
        }
        ([expected, pattern @ ..], [found, rest @ ..]) if expected == found => values_of(pattern, rest),
        _ => None,
    }
}
