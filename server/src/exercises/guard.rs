//! Refuses SQL that is more than a handler: it may read and write the exercise's tables, and nothing else.
//!
//! So it cannot change the schema, a setting or the tables that record its work, and cannot tell which session runs it.

mod tokens;

use engine::script::text::clip;
use engine::script::{Database, ScriptError};

use self::tokens::{Kind, Token};
use super::Exercise;
use super::file::Block;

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
/// The words after FOR in PostgreSQL's row locks.
const ROW_LOCKS: [&str; 4] = ["update", "share", "no", "key"];
const COMMANDS: [&str; 8] = ["gset", "g", "set", "if", "elif", "else", "endif", "retry"];
/// Catalogs, and functions that run a text as SQL, change a setting or identify the connection.
const SYSTEM_PREFIXES: [&str; 6] = ["pg_", "sqlite_", "pragma_", "txid_", "inet_client_", "dblink"];
const SYSTEM_NAMES: [&str; 6] =
    ["information_schema", "dbstat", "set_config", "ts_stat", "ts_rewrite", "load_extension"];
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

/// SQL that has passed the guard.
#[derive(Debug)]
pub struct Handler {
    /// With spaces in place of its comments.
    pub(super) sql: String,
    /// The line of the file at which it starts, if it is the exercise's own.
    pub(super) file_line: Option<usize>,
    /// A transaction starts with a read, or a write contains a query.
    pub(super) reads_before_writing: bool,
}

impl Exercise {
    /// Accepts a learner's SQL as a handler.
    ///
    /// # Errors
    /// The first thing that a handler may not contain, with its place.
    pub fn handler(&self, text: &str) -> Result<Handler, ScriptError> {
        let database = self.about.database;
        let (tokens, sql) = tokens::read(text, database)?;
        let statements = statements(&tokens)?;
        statements.iter().try_for_each(|statement| check_statement(statement))?;
        tokens.iter().try_for_each(|token| self.check_name(token))?;
        if database == Database::Sqlite {
            statements.iter().try_for_each(|statement| check_table_names(statement))?;
            // The script's parser would advise a directive.
            if let Some(pair) = tokens.windows(2).find(|pair| pair[0].is(&["for"]) && pair[1].is(&ROW_LOCKS))
            {
                return Err(pair[0].error(
                    "this exercise runs on SQLite, which has no FOR UPDATE; BEGIN IMMEDIATE locks the whole database",
                ));
            }
            let starts_elsewhere = |pair: &&[Token]| {
                pair[0].is(&["isolation"]) && pair[1].is(&["level"])
                    || pair[0].is(&["start"]) && pair[1].is(&["transaction"])
            };
            if let Some(pair) = tokens.windows(2).find(starts_elsewhere) {
                return Err(pair[0].error(
                    "this exercise runs on SQLite, which has no isolation levels; start with BEGIN, or with BEGIN IMMEDIATE",
                ));
            }
        }
        if statements.is_empty() {
            return Err(ScriptError { line: 1, column: 1, message: "write at least one statement".into() });
        }
        let starts =
            |statement: &[Token], words: &[&str]| statement.first().is_some_and(|first| first.is(words));
        let begins_with_read = statements
            .windows(2)
            .any(|pair| starts(pair[0], &["begin", "savepoint"]) && starts(pair[1], &["select", "with"]));
        let has = |statement: &[Token], words: &[&str]| statement.iter().any(|token| token.is(words));
        let writes_from_query =
            statements.iter().any(|statement| has(statement, &WRITES) && has(statement, &["select"]));
        Ok(Handler { sql, file_line: None, reads_before_writing: begins_with_read || writes_from_query })
    }

    /// One of the file's own handlers. Its errors have the file's lines.
    pub(super) fn own_handler(&self, block: &Block) -> Result<Handler, ScriptError> {
        let in_file = |error: ScriptError| ScriptError { line: block.sql_line + error.line - 1, ..error };
        Ok(Handler { file_line: Some(block.sql_line), ..self.handler(&block.sql).map_err(in_file)? })
    }

    fn check_name(&self, token: &Token) -> Result<(), ScriptError> {
        let name = token.text.as_str();
        let is_advisory_lock = name.starts_with("pg_advisory_") || name.starts_with("pg_try_advisory_");
        let is_system = SYSTEM_NAMES.contains(&name)
            || name.contains("_to_xml")
            || SYSTEM_PREFIXES.iter().any(|prefix| name.starts_with(prefix)) && !is_advisory_lock;
        match token.kind {
            Kind::Variable if name == "client_id" => Err(token.error(
                ":client_id is not available: a real handler does not know which of the requests it is",
            )),
            Kind::Word | Kind::Quoted if self.private.contains(&token.text) => Err(token.error(format!(
                "{} is a table that the exercise uses to grade your work; a handler cannot use this name",
                clip(name)
            ))),
            Kind::Word | Kind::Quoted if is_system => Err(token
                .error(format!("{} belongs to the database system; a handler cannot use it", clip(name)))),
            _ => Ok(()),
        }
    }
}

/// Splits tokens into statements, as the script's parser does, and checks the backslash commands between them.
fn statements(mut tokens: &[Token]) -> Result<Vec<&[Token]>, ScriptError> {
    let is_end = |token: &Token| token.kind == Kind::Command || token.is(&[";"]);
    let (mut statements, mut open) = (Vec::new(), Vec::new());
    while let Some((first, rest)) = tokens.split_first() {
        let is_command = first.kind == Kind::Command;
        let is_part = |token: &&Token| !is_end(token) && (!is_command || token.line == first.line);
        let length = if first.is(&[";"]) { 1 } else { 1 + rest.iter().take_while(is_part).count() };
        match first.text.as_str() {
            _ if !is_end(first) => statements.push(&tokens[..length]),
            name if is_command && !COMMANDS.contains(&name) => {
                let known = "\\gset, \\set, \\if, \\elif, \\else, \\endif and \\retry";
                return Err(first.error(format!("unknown command \\{}; there are {known}", clip(name))));
            }
            "if" => open.push(first),
            "endif" => _ = open.pop().ok_or_else(|| first.error("this \\endif has no \\if"))?,
            _ => {}
        }
        tokens = &tokens[length..];
    }
    open.last().map_or(Ok(statements), |first| Err(first.error("this \\if has no \\endif")))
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

/// SQLite takes a string for a table's name, so a variable could spell any name.
fn check_table_names(statement: &[Token]) -> Result<(), ScriptError> {
    let (mut is_in_list, mut outer, mut expects_table) = (false, Vec::new(), false);
    for (index, token) in statement.iter().enumerate() {
        if expects_table && matches!(token.kind, Kind::Text | Kind::Variable) {
            return Err(token.error("a table's name must be written out here, not as a string or a variable"));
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
    Ok(())
}
