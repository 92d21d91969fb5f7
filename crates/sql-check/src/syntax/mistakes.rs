//! Recognises common mistakes in pasted SQL, and names their cause better than a syntax error would.

use super::dump::pattern;
use super::statement::{Kind, Statement};
use super::tokens::{Class, Token};
use crate::failure::clip;
use crate::{Database, ScriptError};

// What Rails, Hibernate, Sequelize, Prisma, Django, TypeORM, PostgreSQL and most loggers put before a statement.
pattern!(
    LOG_PREFIX,
    r"(?ix)^( [\w:?\ ]*\(\d+(\.\d+)?\s*(ms)?\)\s+(select|insert|update|delete|begin|commit|savepoint)\b
        | hibernate: | executing\s*\( | prisma:query | query: | log: | statement: | (debug|info|trace)\b
        | \[?\d{4}[-/]\d\d[-/]\d\d | \[?\d\d:\d\d:\d\d )"
);

/// Fails if a session's statement is a line of a log, has a driver's placeholder, or lacks a semicolon.
pub(super) fn check(statement: &Statement, database: Database) -> Result<(), ScriptError> {
    if statement.kind == Kind::Other && LOG_PREFIX.is_match(&statement.sql) {
        return Err(statement.place.error(
            "this looks like a log, which does not say which value came from which read; \
             write the statements alone, and pass values on with \\gset and :variables, \
             or let `interleave test` run the service that wrote the log",
        ));
    }
    if let Some(token) = unterminated(statement) {
        let word = token.text.to_uppercase();
        return Err(token.place.error(format!("a semicolon is missing before this {word}")));
    }
    if !matches!(statement.kind, Kind::Read | Kind::Write) {
        return Ok(());
    }
    if let Some((token, written)) = placeholder(&statement.tokens, database) {
        let written = clip(&written);
        return Err(token
            .place
            .error(format!("{written} is a driver's placeholder; write a value or a :variable")));
    }
    let is_row_lock =
        |pair: &&[Token]| pair[0].is("for") && pair[1].is_any(&["update", "share", "no", "key"]);
    match statement.tokens.windows(2).find(is_row_lock).filter(|_| database == Database::Sqlite) {
        Some(pair) => Err(pair[0].place.error(
            "SQLite has no FOR UPDATE or other row locks; use BEGIN IMMEDIATE, or write -- @database postgres",
        )),
        None => Ok(()),
    }
}

fn placeholder(tokens: &[Token], database: Database) -> Option<(&Token, String)> {
    tokens.windows(2).enumerate().find_map(|(index, pair)| {
        let (before, token, next) = (&pair[0], &pair[1], tokens.get(index + 2));
        // `%` and PostgreSQL's `?` are operators if they follow a value.
        let is_operand =
            before.is_any(&["=", "<", ">", "<=", ">=", "<>", "!=", "(", ",", "+", "-", "*", "limit", "like"]);
        let is_numbered = token.text.strip_prefix('$').is_some_and(|digits| digits.parse::<u16>().is_ok());
        let touches = |next: &&Token| next.range.start == token.range.end && next.is_any(&["s", "d", "("]);
        let written = match token.text.as_str() {
            _ if !matches!(token.class, Class::Other | Class::Word) => return None,
            "%" if is_operand && next.filter(touches).is_some() => "%s",
            text if text.starts_with('?') && (is_operand || database != Database::Postgres) => text,
            text if is_numbered => text,
            _ => return None,
        };
        Some((token, written.to_owned()))
    })
}

/// The first word of a line that begins another statement, although this one has not ended.
fn unterminated(statement: &Statement) -> Option<&Token> {
    let tokens = &statement.tokens;
    if statement.kind == Kind::Other && !statement.starts_with(&["set"])
        || tokens[0].is_any(&["with", "merge"])
    {
        return None;
    }
    let mut depth = 0_usize;
    tokens.windows(2).enumerate().find_map(|(index, pair)| {
        let (before, token) = (&pair[0], &pair[1]);
        depth = (depth + usize::from(before.is("("))).saturating_sub(usize::from(before.is(")")));
        let next = tokens.get(index + 2);
        let continues = before.is_any(&[
            "for",
            "do",
            "key",
            "or",
            "union",
            "all",
            "distinct",
            "except",
            "intersect",
            ",",
            ".",
        ]);
        let begins = match token.text.as_str() {
            "update" => true,
            "insert" | "delete" => next.is_some_and(|next| next.is_any(&["into", "from"])),
            "commit" | "rollback" | "begin" => {
                next.is_none() && !before.is_any(&["select", "by", "from", "as", "="])
            }
            "select" => {
                !tokens[0].is_any(&["insert", "replace"])
                    || tokens[..=index].iter().any(|word| word.is("values"))
            }
            _ => false,
        };
        let starts_line = token.place.line > before.place.line;
        (token.class == Class::Word && begins && starts_line && depth == 0 && !continues).then_some(token)
    })
}
