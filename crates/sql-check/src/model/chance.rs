//! Finds decisions that depend on chance, which the search does not vary.

use crate::ScriptError;
use crate::syntax::statement::Statement;
use crate::syntax::tokens::Token;
use crate::syntax::volatility::{calls, is_random_number};

/// A random number that picks rows or a branch.
pub(crate) fn random_choice(statement: &Statement) -> Option<ScriptError> {
    let tokens = &statement.tokens;
    let decides = |index: &usize| {
        let before = &tokens[..*index];
        let clause =
            before.iter().rfind(|token| token.is_any(&["where", "order", "when", "set", "values", "select"]));
        let is_token = calls(before, &["md5", "hex", "to_hex", "sha1", "sha2"]);
        clause.is_some_and(|clause| clause.is_any(&["where", "order", "when"]))
            || statement.gset.is_some() && !is_token
    };
    let index = (0..tokens.len()).filter(|index| is_random_number(tokens, *index)).find(decides)?;
    Some(tokens[index].place.error(
        "a random number decides here, and its values are not enumerated; use a constant or :client_id",
    ))
}

/// The expression in `SET column = ...`.
pub(crate) fn assigned<'a>(tokens: &'a [Token], column: &str) -> Option<&'a [Token]> {
    let is_target = |three: &[Token]| {
        three[0].is_any(&["set", ",", "update", "."]) && three[1].text == column && three[2].is("=")
    };
    let start = tokens.iter().position(|token| token.is("update"))?;
    let end =
        tokens.iter().rposition(|token| token.is("where")).filter(|end| *end > start).unwrap_or(tokens.len());
    let at = start + tokens[start..end].windows(3).position(is_target)?;
    let (rest, mut depth) = (&tokens[at + 3..], 0_isize);
    let length = rest.iter().take_while(|token| {
        depth += isize::from(token.is("(")) - isize::from(token.is(")"));
        depth > 0 || depth == 0 && !token.is_any(&[",", "where", "returning", "from"])
    });
    Some(&rest[..length.count()])
}
