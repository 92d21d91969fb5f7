//! Finds the places in a statement where a table is named.

use sql_check::ScriptError;

use super::tokens::{Kind, Token};

/// The words that end a list of tables. SQLite accepts none of them as an alias.
const CLAUSES: [&str; 12] = [
    "where",
    "group",
    "having",
    "order",
    "limit",
    "union",
    "except",
    "intersect",
    "returning",
    "set",
    "select",
    "values",
];

/// SQLite takes a string for a table's name, so a variable could spell any name.
pub(crate) fn check_written_out(statement: &[Token]) -> Result<(), ScriptError> {
    let mut tokens = places(statement).into_iter().map(|index| &statement[index]);
    match tokens.find(|token| matches!(token.kind, Kind::Text | Kind::Variable)) {
        Some(token) => {
            Err(token.error("a table's name must be written out here, not as a string or a variable"))
        }
        None => Ok(()),
    }
}

/// The names that a statement reads from or writes to. Some may be keywords, or names of its own queries.
pub(super) fn named(statement: &[Token]) -> Vec<&Token> {
    let is_column =
        |index: usize| statement[index - 1].is(&["."]) && !(index > 1 && statement[index - 2].is(&["main"]));
    let tokens =
        places(statement).into_iter().filter(|index| !is_column(*index)).map(|index| &statement[index]);
    tokens.filter(|token| matches!(token.kind, Kind::Word | Kind::Quoted)).collect()
}

/// The indexes of the tokens that SQLite may take for a table.
fn places(statement: &[Token]) -> Vec<usize> {
    let (mut is_in_list, mut outer, mut expects_table) = (false, Vec::new(), false);
    let mut places = Vec::new();
    for (index, token) in statement.iter().enumerate() {
        if expects_table {
            places.push(index);
        }
        let follows = |words: &[&str]| index > 0 && statement[index - 1].is(words);
        let starts_list = token.is(&["join"]) || token.is(&["from"]) && !follows(&["distinct"]);
        if token.is(&["("]) {
            outer.push(is_in_list);
            is_in_list = expects_table && !follows(&["in"]);
            expects_table = is_in_list;
            continue;
        }
        if token.is(&[")"]) {
            is_in_list = outer.pop().unwrap_or(false);
        }
        is_in_list = starts_list || is_in_list && !token.is(&CLAUSES);
        expects_table = starts_list
            || token.is(&["into", "update", "in", "."])
            || token.is(&[","]) && is_in_list
            || follows(&["or"]) && index > 1 && statement[index - 2].is(&["update"]);
    }
    places
}
