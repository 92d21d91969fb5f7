//! Refuses SQL that is more than a handler: it may read and write the exercise's tables, and nothing else.
//!
//! So it cannot change the schema, a setting or the tables that record its work, and cannot tell which session runs it.

mod dialect;
mod guests;
mod single_writer;
mod tables;
mod tokens;

use std::ops::Range;

use sql_check::{Database, ScriptError};
use text::clip;

use self::single_writer::Reliance;
use self::tokens::{Kind, Token};
use super::file::Block;
use super::{Exercise, Rules};

/// The size of an attempt.
pub const SQL_BYTES_MAX: usize = 8 * 1024;

const WRITES: [&str; 5] = ["insert", "update", "delete", "merge", "replace"];
/// The other words that may start a statement, besides SET.
const STATEMENTS: [&str; 14] = [
    "select",
    "with",
    "values",
    "table",
    "(",
    "begin",
    "start",
    "commit",
    "end",
    "rollback",
    "abort",
    "savepoint",
    "release",
    "lock",
];
/// What SET may change.
const SETTINGS: [&str; 5] = [
    "transaction",
    "characteristics",
    "lock_timeout",
    "transaction_isolation",
    "default_transaction_isolation",
];
const COMMANDS: [&str; 8] = ["gset", "g", "set", "if", "elif", "else", "endif", "retry"];
/// Catalogs, and functions that run a text as SQL, change a setting or identify the connection.
const SHOP_PREFIXES: [&str; 6] = ["pg_", "sqlite_", "pragma_", "txid_", "inet_client_", "dblink"];
const SHOP_NAMES: [&str; 6] =
    ["information_schema", "dbstat", "set_config", "ts_stat", "ts_rewrite", "load_extension"];

/// SQL that has passed the guard.
#[derive(Debug)]
pub struct Handler {
    /// With spaces in place of its comments.
    sql: String,
    /// What it shares with the handlers that are equal but for their layout.
    pub(super) canonical: String,
    /// The line of the file at which it starts, if it is the exercise's own.
    pub(super) file_line: Option<usize>,
    /// What it uses that the exercise's SQLite lacks.
    pub(super) needs_postgres: Option<ScriptError>,
    /// What it may owe to SQLite's single writer. On PostgreSQL it is empty.
    pub(super) reliance: Reliance,
    /// What a guest may not use in it.
    barred_for_guests: Option<ScriptError>,
}

impl Handler {
    /// Refuses what a guest of a shared server may not run.
    ///
    /// # Errors
    /// The first function or type that could reach beyond the exercise's tables.
    pub(crate) fn admit_guest(&self) -> Result<(), ScriptError> {
        self.barred_for_guests.clone().map_or(Ok(()), Err)
    }

    /// Handlers with the same text have the same verdict.
    pub(crate) fn canonical(&self) -> &str {
        &self.canonical
    }

    /// Handlers with the same text have the same report, with its lines.
    pub(crate) fn text(&self) -> &str {
        self.sql.trim_end()
    }

    pub(super) fn may_need_sqlite(&self) -> bool {
        self.reliance.doubt.is_some() || !self.reliance.late_begins.is_empty()
    }

    /// The lines to run by these rules, each with its number in the handler.
    pub(super) fn lines(&self, rules: Rules) -> Vec<(usize, String)> {
        let sql = self.sql.trim_end();
        let numbered = |range: Range<usize>| {
            let first = 1 + sql[..range.start].matches('\n').count();
            (first..).zip(sql[range].split('\n').map(str::to_owned))
        };
        let (mut lines, mut start) = (Vec::new(), 0);
        for begin in self.reliance.late_begins.iter().filter(|_| rules == Rules::Postgres) {
            lines.extend(numbered(start..begin.written.start));
            lines.extend(numbered(begin.written.end..begin.runs_at));
            lines.push((begin.line, "begin;".to_owned()));
            start = begin.runs_at;
        }
        lines.extend(numbered(start..sql.len()));
        lines
    }
}

impl Exercise {
    /// Accepts a learner's SQL as a handler.
    ///
    /// # Errors
    /// The first thing that a handler may not contain, with its place.
    pub fn handler(&self, text: &str) -> Result<Handler, ScriptError> {
        let (tokens, sql) = tokens::read(text, self.about.database)?;
        let parts = parts(&tokens)?;
        let statements = Vec::from_iter(parts.iter().copied().filter(|part| part[0].kind != Kind::Command));
        statements.iter().try_for_each(|statement| check_statement(statement))?;
        tokens.iter().try_for_each(|token| self.check_name(token))?;
        statements.iter().try_for_each(|statement| self.check_insert_only(statement))?;
        if statements.is_empty() {
            return Err(ScriptError { line: 1, column: 1, message: "write at least one statement".into() });
        }
        let mut handler = Handler {
            canonical: tokens::canonical(&tokens, &sql),
            sql,
            file_line: None,
            needs_postgres: None,
            reliance: Reliance::default(),
            barred_for_guests: None,
        };
        if self.about.database == Database::Postgres {
            statements.iter().try_for_each(|statement| dialect::check_for_postgres(statement))?;
            let own = || [&self.setup, &self.starter].into_iter().chain(&self.answers);
            let is_own = |word: &str| own().any(|block| block.has_word(word));
            handler.barred_for_guests =
                statements.iter().find_map(|statement| guests::check(statement, is_own).err());
            return Ok(handler);
        }
        statements.iter().try_for_each(|statement| tables::check_written_out(statement))?;
        if let Some((token, feature)) = statements.iter().find_map(|one| dialect::postgres_only(one)) {
            if self.rules == Rules::Sqlite {
                return Err(token.error(format!("this exercise runs on SQLite, which has no {feature}")));
            }
            let why =
                format!("this server has no PostgreSQL to check your fix on, and SQLite has no {feature}");
            handler.needs_postgres = Some(token.error(why));
        }
        handler.reliance = single_writer::reliance(&parts, &|name| self.setup.has_word(name));
        Ok(handler)
    }

    /// One of the file's own handlers. Its errors have the file's lines.
    pub(super) fn own_handler(&self, block: &Block) -> Result<Handler, ScriptError> {
        let in_file = |error: ScriptError| ScriptError { line: block.sql_line + error.line - 1, ..error };
        Ok(Handler { file_line: Some(block.sql_line), ..self.handler(&block.sql).map_err(in_file)? })
    }

    /// Refuses a statement that changes or deletes rows of an `@insert-only` table.
    fn check_insert_only(&self, statement: &[Token]) -> Result<(), ScriptError> {
        /// The words that may stand between a write's verb and its table, as in `update or ignore`.
        const BEFORE_TABLE: [&str; 10] =
            ["from", "into", "only", "(", "or", "abort", "fail", "ignore", "replace", "rollback"];
        let is_verb = |index: &usize| statement[*index].is(&["update", "delete", "merge", "replace"]);
        for verb in (0..statement.len()).filter(is_verb) {
            let skipped = statement[verb + 1..].iter().take_while(|token| token.is(&BEFORE_TABLE)).count();
            let mut name = &statement[verb + 1 + skipped..];
            while let [_schema, dot, rest @ ..] = name
                && dot.is(&["."])
            {
                name = rest;
            }
            if let Some(table) = name.first().filter(|table| self.insert_only.contains(&table.text)) {
                return Err(table.error(format!(
                    "a row of {} cannot be changed or taken back, because others act on it; decide before you INSERT",
                    clip(&table.text)
                )));
            }
        }
        Ok(())
    }

    fn check_name(&self, token: &Token) -> Result<(), ScriptError> {
        let name = token.text.as_str();
        let is_advisory_lock = name.starts_with("pg_advisory_") || name.starts_with("pg_try_advisory_");
        let is_shop = SHOP_NAMES.contains(&name)
            || name.contains("_to_xml")
            || SHOP_PREFIXES.iter().any(|prefix| name.starts_with(prefix)) && !is_advisory_lock;
        match token.kind {
            Kind::Variable if name == "client_id" => Err(token.error(
                ":client_id is not available: a real handler does not know which of the requests it is",
            )),
            Kind::Word | Kind::Quoted if self.private.contains(&token.text) => Err(token.error(format!(
                "{} is a table that the exercise uses to grade your work; a handler cannot use this name",
                clip(name)
            ))),
            Kind::Word | Kind::Quoted if is_shop => Err(token
                .error(format!("{} belongs to the database system; a handler cannot use it", clip(name)))),
            _ => Ok(()),
        }
    }
}

/// Splits tokens into statements and backslash commands, as the script's parser does, and checks the commands. No part
/// is empty.
fn parts(mut tokens: &[Token]) -> Result<Vec<&[Token]>, ScriptError> {
    let is_end = |token: &Token| token.kind == Kind::Command || token.is(&[";"]);
    let (mut parts, mut open) = (Vec::new(), Vec::new());
    while let Some((first, rest)) = tokens.split_first() {
        let is_command = first.kind == Kind::Command;
        let is_part = |token: &&Token| !is_end(token) && (!is_command || token.line == first.line);
        let length = if first.is(&[";"]) { 1 } else { 1 + rest.iter().take_while(is_part).count() };
        match first.text.as_str() {
            _ if !is_command => {}
            name if !COMMANDS.contains(&name) => {
                let known = "\\gset, \\set, \\if, \\elif, \\else, \\endif and \\retry";
                return Err(first.error(format!("unknown command \\{}; there are {known}", clip(name))));
            }
            "if" => open.push(first),
            "endif" => _ = open.pop().ok_or_else(|| first.error("this \\endif has no \\if"))?,
            _ => {}
        }
        if !first.is(&[";"]) {
            parts.push(&tokens[..length]);
        }
        tokens = &tokens[length..];
    }
    open.last().map_or(Ok(parts), |first| Err(first.error("this \\if has no \\endif")))
}

fn check_statement(statement: &[Token]) -> Result<(), ScriptError> {
    let Some((first, rest)) = statement.split_first() else { return Ok(()) };
    let setting = rest.iter().find(|token| !token.is(&["local", "session"]));
    let is_setting = first.is(&["set"]) && setting.is_some_and(|name| name.is(&SETTINGS));
    if !(is_setting || first.is(&WRITES) || first.is(&STATEMENTS)) {
        return Err(first.error(format!(
            "a handler's statement cannot start with {:?}; use SELECT, INSERT, UPDATE, DELETE and transactions. \
             The schema and the settings are fixed",
            clip(&first.text)
        )));
    }
    let (mut is_in_select, mut outer) = (false, Vec::new());
    for token in statement {
        if token.is(&["("]) {
            outer.push(std::mem::take(&mut is_in_select));
        } else if token.is(&[")"]) {
            is_in_select = outer.pop().unwrap_or(false);
        } else if token.is(&["into"]) && is_in_select {
            return Err(token.error(
                "SELECT INTO would create a table; store a result with \\gset, and end each statement with ; or \\gset",
            ));
        }
        is_in_select |= token.is(&["select"]);
    }
    Ok(())
}
