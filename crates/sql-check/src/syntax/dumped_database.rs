//! Skips the lines by which `mysqldump --databases` creates and enters its database, since the scratch database takes
//! its place.

use super::statement::Statement;
use super::tokens::{Class, Token, tokenize};
use crate::failure::{Place, clip};
use crate::{Database, ScriptError};

/// A dump of MariaDB begins with a comment for the client, under a version that no server has.
const NO_SERVER_VERSION: &str = "999999";

/// The database that a MySQL setup has created.
#[derive(Default)]
pub(crate) struct DumpedDatabase(Option<String>);

impl DumpedDatabase {
    /// Whether a statement of the setup is about the dump's database itself. A USE counts only behind its CREATE DATABASE.
    pub(crate) fn skips(&mut self, statement: &Statement) -> Result<bool, ScriptError> {
        let tokens = executed_tokens(statement);
        let (verb, rest) = match &tokens[..] {
            [verb, rest @ ..] if verb.is("use") => (verb, rest),
            [verb, object, rest @ ..] if object.is_any(&["database", "schema"]) => (verb, rest),
            _ => return Ok(false),
        };
        let Some(name) = rest.iter().find(|token| !token.is_any(&["if", "not", "exists"])) else {
            return Ok(false);
        };
        if !verb.is_any(&["create", "drop"]) {
            return Ok(verb.is_any(&["use", "alter"]) && self.0.as_ref() == Some(&name.text));
        }
        // A dump repeats the character set in each table. A script that is written by hand may rely on the default.
        if let Some(option) =
            statement.tokens.iter().find(|token| token.is_any(&["character", "charset", "collate"]))
        {
            return Err(option.place.error(
                "the scratch database has the server's character set and collation; move these options to the tables",
            ));
        }
        let first = self.0.get_or_insert_with(|| name.text.clone());
        if *first != name.text {
            return Err(statement.place.error(format!(
                "the setup has the databases {} and {}, but there is one scratch database; dump only one",
                clip(first),
                clip(&name.text)
            )));
        }
        Ok(true)
    }

    /// Refuses a name such as `shop.orders`, which would reach the real database on the server.
    pub(crate) fn confine(&self, statement: &Statement) -> Result<(), ScriptError> {
        refuse_database(statement, self.0.as_slice())
    }
}

/// Fails if a statement enters one of these databases, or names it or an object in it.
pub(crate) fn refuse_database(statement: &Statement, names: &[String]) -> Result<(), ScriptError> {
    const BEFORE_OBJECT: &str = "from join straight_join into update ignore insert replace table tables truncate \
        exists references view trigger procedure function event call like to rename";
    if names.is_empty() {
        return Ok(());
    }
    let tokens = executed_tokens(statement);
    let is_at = |index: usize, word: &str| tokens.get(index).is_some_and(|token| token.is(word));
    let is_database = |index: usize| {
        let mut before = tokens[..index].iter().rev().filter(|token| !token.is("("));
        if !is_at(index + 1, ".") {
            let verb = before.find(|token| !token.is_any(&["if", "not", "exists"]));
            return verb.is_some_and(|verb| verb.is_any(&["use", "database", "schema"]));
        }
        // A table may have a database's name, and then `shop.id` is a column.
        let is_object =
            before.next().is_some_and(|word| BEFORE_OBJECT.split_whitespace().any(|one| word.is(one)));
        let is_unqualified = |other: usize| !(is_at(other + 1, ".") || other > 0 && is_at(other - 1, "."));
        let has_no_such_table =
            !(0..tokens.len()).any(|other| tokens[other].text == tokens[index].text && is_unqualified(other));
        is_object || has_no_such_table || is_at(index + 3, ".") || is_at(index + 3, "(")
    };
    let is_named =
        |token: &Token| token.is_name() && names.iter().any(|name| name.eq_ignore_ascii_case(&token.text));
    let Some(index) = (0..tokens.len()).find(|index| is_named(&tokens[*index]) && is_database(*index)) else {
        return Ok(());
    };
    let name = clip(&tokens[index].text);
    Err(statement.place.error(format!(
        "this names the database {name}, but a script runs in a scratch database; remove \"{name}.\""
    )))
}

/// The tokens of a statement, with the contents of its executable comments in their places.
pub(crate) fn executed_tokens(statement: &Statement) -> Vec<Token> {
    let origin = statement.tokens[0].range.start;
    let expand = |token: &Token| {
        if token.class != Class::Executable {
            return vec![token.clone()];
        }
        let comment = statement.sql.get(token.range.start - origin..token.range.end - origin);
        let sql =
            comment.and_then(|comment| comment.split_once('!')?.1.strip_suffix("*/")).unwrap_or_default();
        if sql.starts_with(NO_SERVER_VERSION) {
            return Vec::new();
        }
        let sql = sql.trim_start_matches(|letter: char| letter.is_ascii_digit());
        tokenize(sql, Place::START, Database::Mysql).unwrap_or_default()
    };
    statement.tokens.iter().flat_map(expand).collect()
}
