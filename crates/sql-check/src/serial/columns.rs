//! How the sessions use a column, which decides whether the comparison with serial orders may leave it out.

use std::collections::HashSet;

use crate::ScriptError;
use crate::database::catalog::Relation;
use crate::failure::clip;
use crate::model::chance::assigned;
use crate::syntax::Parts;
use crate::syntax::statement::{Kind, Statement};
use crate::syntax::tokens::Token;
use crate::syntax::volatility::is_call;

/// SQLite's other names for an INTEGER PRIMARY KEY.
const ROWID: [&str; 3] = ["rowid", "_rowid_", "oid"];

/// Whether a session gives the column a value of its own. The race may then be about it, whatever its default is.
pub(super) fn is_written(script: &Parts, relation: &Relation, column: &str) -> bool {
    let column = column.to_lowercase();
    script.statements().filter(|statement| names(statement, relation)).any(|statement| {
        assigned(&statement.tokens, &column).is_some()
            || inserts(statement, relation).any(|rest| !leaves_out(rest, &column))
    })
}

/// Whether a session or a trigger inserts into this SQLite table without giving its INTEGER PRIMARY KEY.
pub(crate) fn takes_rowids(script: &Parts, relation: &Relation, column: &str) -> bool {
    let triggers = script.setup.iter().filter(|statement| statement.has("trigger"));
    let mut inserts = script.statements().chain(triggers).flat_map(|statement| inserts(statement, relation));
    inserts.any(|rest| leaves_out(rest, &column.to_lowercase()))
}

/// The doubt if the sessions calculate with a column that is left out. A lost update in it would go unnoticed.
pub(super) fn doubt(script: &Parts, relation: &Relation, column: &str) -> Option<ScriptError> {
    let (word, is_written) = (column.to_lowercase(), is_written(script, relation, column));
    let is_variable = script.statements().flat_map(|statement| &statement.uses).any(|used| used.name == word);
    // Code of the setup may insert rows too.
    let gets_new_values = is_written
        || script.statements().any(|statement| inserts(statement, relation).next().is_some())
        || script
            .setup
            .iter()
            .any(|one| ["trigger", "function", "procedure"].iter().any(|code| one.has(code)));
    let is_column = |token: &Token| {
        token.is_name() && token.text == word
            || relation.rowid.as_deref() == Some(column) && token.is_any(&ROWID)
    };
    let reader = script.statements().filter(|statement| names(statement, relation)).find(|statement| {
        let tokens = &statement.tokens;
        let takes_highest =
            takes_max(tokens, is_column) || gets_new_values && takes_newest(statement, is_column);
        let takes_all =
            is_variable && statement.gset.is_some() && statement.has("*") && !statement.has("returning");
        takes_highest
            || is_written && (takes_all || (0..tokens.len()).any(|index| is_read(tokens, index, &word)))
    })?;
    Some(reader.place.error(format!(
        "{}.{} is read here, but it differs from run to run and cannot be compared with serial orders; add an @invariant",
        clip(&relation.name),
        clip(column)
    )))
}

/// Whether a column is the argument of `max`, with or without its table.
fn takes_max(tokens: &[Token], is_column: impl Fn(&Token) -> bool) -> bool {
    const ARGUMENT_TOKENS_MAX: usize = 5;
    (0..tokens.len()).filter(|index| tokens[*index].is("max") && is_call(tokens, *index)).any(|index| {
        tokens[index + 2..]
            .iter()
            .take(ARGUMENT_TOKENS_MAX)
            .take_while(|token| !token.is(")"))
            .any(&is_column)
    })
}

/// Whether a statement sorts by a column from the highest value down, and keeps what it finds.
fn takes_newest(statement: &Statement, is_column: impl Fn(&Token) -> bool) -> bool {
    let tokens = &statement.tokens;
    let keeps_result = statement.kind != Kind::Read
        || statement.gset.is_some()
        || statement.user_variables().next().is_some();
    // A key may also be the position or the alias of a result's column.
    let is_selected = tokens.iter().any(|token| is_column(token) || token.is("*"));
    let aliases: HashSet<&str> = tokens
        .windows(3)
        .filter(|three| is_column(&three[0]) && three[1].is("as"))
        .map(|three| three[2].text.as_str())
        .collect();
    let is_key = |token: &Token| is_column(token) || token.is_name() && aliases.contains(token.text.as_str());
    let descends = |key: &[Token]| {
        let is_position = matches!(key, [number, _] if number.text.parse::<u8>().is_ok());
        key.iter().any(|token| token.is_any(&["desc", "-"]))
            && (key.iter().any(is_key) || is_position && is_selected)
    };
    let sorts = tokens.split(|token| token.is("order")).skip(1).any(|rest| {
        let end =
            rest.iter().position(|token| token.is_any(&["limit", "fetch", "offset", "for", "from", "where"]));
        rest[..end.unwrap_or(rest.len())].split(|token| token.is_any(&["by", ","])).any(descends)
    });
    keeps_result && sorts
}

fn names(statement: &Statement, relation: &Relation) -> bool {
    statement.tokens.iter().any(|token| token.is_name() && token.text == relation.word)
}

/// What follows the table's name in each INSERT into it.
fn inserts<'a>(statement: &'a Statement, relation: &Relation) -> impl Iterator<Item = &'a [Token]> {
    let tokens = &statement.tokens;
    (1..tokens.len()).filter_map(move |index| {
        let is_qualified = index > 2 && tokens[index - 1].is(".") && tokens[index - 3].is("into");
        (tokens[index].text == relation.word && (tokens[index - 1].is("into") || is_qualified))
            .then(|| &tokens[index + 1..])
    })
}

/// Whether an INSERT leaves a column to its default. Without a list of columns, only the first value is looked at.
fn leaves_out(rest: &[Token], column: &str) -> bool {
    let mut list = rest.iter().take_while(|token| !token.is(")"));
    match rest.first() {
        Some(first) if first.is("(") => !list.any(|token| token.text == column),
        _ => list.take(3).any(|token| token.is_any(&["null", "default"])),
    }
}

/// Whether the token at `index` uses the column's value for more than finding a row.
fn is_read(tokens: &[Token], index: usize, column: &str) -> bool {
    if !tokens[index].is_name() || tokens[index].text != column {
        return false;
    }
    let (before, next) = (&tokens[..index], tokens.get(index + 1));
    let before = if before.last().is_some_and(|last| last.is(".")) {
        &before[..index.saturating_sub(2)]
    } else {
        before
    };
    let follows = |symbol: &str| before.last().is_some_and(|last| last.is(symbol));
    let clause = before
        .iter()
        .rfind(|token| token.is_any(&["into", "returning", "select", "values", "set", "where", "conflict"]));
    let is_calculated = next.is_some_and(|next| next.is_any(&["+", "-", "*", "/", "||"]));
    !follows(":")
        && !clause.is_some_and(|clause| clause.is_any(&["into", "returning", "conflict"]))
        && (is_calculated || !follows("=") && !next.is_some_and(|next| next.is_any(&["=", "is"])))
}
