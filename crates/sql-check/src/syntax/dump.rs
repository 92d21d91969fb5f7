//! Adapts dumps and migration files to a scratch database.
//!
//! [`prepare`] works on lines, before the text is tokenized, and keeps every line at its number. [`adapt`] works on the
//! statements of the setup.

use super::statement::Statement;
use super::tokens::Class;
use crate::value::quote;
use crate::{Database, ScriptError};

/// Compiles one of our own patterns on first use.
macro_rules! pattern {
    ($name:ident, $text:expr) => {
        static $name: std::sync::LazyLock<regex::Regex> =
            std::sync::LazyLock::new(|| regex::Regex::new($text).expect("the pattern is valid"));
    };
}
pub(crate) use pattern;

// The markers of goose, sql-migrate, dbmate, node-pg-migrate, tern, MyBatis and Play.
pattern!(
    DOWN,
    r"(?i)^(--|#)[- ]*(\+goose down|\+migrate down|migrate:down|down migration$|create above / drop below|//@undo|!downs)"
);
pattern!(UP, r"(?i)^(--|#)[- ]*(\+goose up|\+migrate up|migrate:up|up migration$|!ups)");
pattern!(COPY, r"(?i)^copy\s+(.+?)\s+from\s+stdin\s*;$");
pattern!(
    DEFINER,
    r#"(?i)\bdefiner\s*=\s*((`[^`]*`|'[^']*'|"[^"]*"|[\w$]+)(\s*@\s*(`[^`]*`|'[^']*'|"[^"]*"|[\w.%$-]+))?(\(\))?)"#
);
pattern!(SERVER_VARIABLE, r"(?i)\b(sql_log_bin|gtid_purged)\b");
pattern!(ESCAPE, r"\\(.)");

/// Commands of psql and pgbench that only affect what they print, or how fast they go.
const IGNORED_COMMANDS: [&str; 11] =
    ["restrict", "unrestrict", "echo", "qecho", "warn", "timing", "pset", "x", "t", "a", "sleep"];

/// Blanks the Down parts of migrations and the ignored commands, and turns `COPY ... FROM stdin` into an INSERT.
/// `is_directive` recognises the line that begins the next section, which ends a Down part.
pub(crate) fn prepare(text: &str, database: Database, is_directive: impl Fn(&str) -> bool) -> String {
    let (mut prepared, mut is_down) = (String::with_capacity(text.len()), false);
    let mut lines = text.split('\n');
    while let Some(line) = lines.next() {
        let trimmed = line.trim();
        let is_comment = trimmed.starts_with(['-', '#']);
        let is_up = is_comment && UP.is_match(trimmed);
        is_down = is_comment && DOWN.is_match(trimmed) || is_down && !is_up && !is_directive(trimmed);
        let command = trimmed.strip_prefix('\\').and_then(|rest| rest.split_whitespace().next());
        if is_down || is_up || command.is_some_and(|name| IGNORED_COMMANDS.contains(&name)) {
            prepared.push('\n');
        } else if database == Database::Postgres
            && trimmed.get(..4).is_some_and(|word| word.eq_ignore_ascii_case("copy"))
            && let Some(copy) = COPY.captures(trimmed)
            && let Some(count) = lines.clone().position(|row| row == "\\.")
        {
            let rows: Vec<String> = lines.by_ref().take(count).map(values).collect();
            lines.next();
            if !rows.is_empty() {
                let rows = rows.join(",\n");
                prepared
                    .push_str(&format!("insert into {} overriding system value values\n{rows}", &copy[1]));
            }
            prepared.push_str("\n;\n");
        } else {
            prepared.extend([line, "\n"]);
        }
    }
    prepared
}

/// One row of COPY's text format, as a row of VALUES on one line.
fn values(row: &str) -> String {
    let literal = |cell: &str| {
        if cell == "\\N" {
            return "null".to_owned();
        }
        if !cell.contains('\\') {
            return quote(cell, Database::Postgres);
        }
        // An escape string has the same escapes as COPY, except for the vertical tab.
        let escaped = ESCAPE.replace_all(cell, |escape: &regex::Captures<'_>| match &escape[1] {
            "v" => "\\x0b".to_owned(),
            "'" => "'".to_owned(),
            _ => escape[0].to_owned(),
        });
        format!("E'{}'", escaped.replace('\'', "''"))
    };
    format!("({})", row.split('\t').map(literal).collect::<Vec<_>>().join(", "))
}

/// What becomes of a statement of the setup.
pub(crate) enum Adapted {
    Kept(Statement),
    /// It is about roles, which a scratch database does not have.
    AboutRoles,
    /// It is about the server or the dump itself.
    Skipped,
}

pub(crate) fn adapt(mut statement: Statement, database: Database) -> Result<Adapted, ScriptError> {
    let starts = |words: &[&str]| statement.starts_with(words);
    if starts(&["grant"]) || starts(&["revoke"]) || starts(&["alter", "default", "privileges"]) {
        return Ok(Adapted::AboutRoles);
    }
    if sets_isolation(&statement) {
        return Err(statement.place.error(
            "this isolation level would not reach the sessions; set it in each session, with BEGIN or SET TRANSACTION",
        ));
    }
    if is_about_the_server(&statement, database) {
        return Ok(Adapted::Skipped);
    }
    let is_executable = statement.tokens[0].class == Class::Executable;
    if database == Database::Mysql && (is_executable || starts(&["create"]) || starts(&["alter"])) {
        blank_definer(&mut statement);
    } else if starts(&["alter"]) && !statement.has("rename") && statement.has_pair("owner", "to") {
        return Ok(without_owner(statement).map_or(Adapted::AboutRoles, Adapted::Kept));
    }
    Ok(Adapted::Kept(statement))
}

fn sets_isolation(statement: &Statement) -> bool {
    const SETTINGS: [&str; 3] = ["default_transaction_isolation", "transaction_isolation", "tx_isolation"];
    let names_setting = statement.tokens.iter().any(|token| {
        token.class != Class::String
            && SETTINGS.iter().any(|name| token.text.trim_start_matches('@') == *name)
    });
    statement.starts_with(&["set"])
        && (names_setting || statement.has("isolation") && !statement.starts_with(&["set", "transaction"]))
}

fn is_about_the_server(statement: &Statement, database: Database) -> bool {
    let starts = |words: &[&str]| statement.starts_with(words);
    let names = |index: usize, prefix: &str| {
        statement.tokens.get(index).is_some_and(|name| name.text.starts_with(prefix))
    };
    match database {
        // pg_dump's empty search path would hide the tables from the INSERTs that follow it.
        Database::Postgres => {
            starts(&["create", "schema", "public"])
                || is_user_mapping(statement)
                || starts(&["comment", "on"])
                    && ["extension", "schema", "database"].iter().any(|kind| names(2, kind))
                || statement.sql == "SELECT pg_catalog.set_config('search_path', '', false)"
        }
        Database::Mysql => {
            (starts(&["set"]) || statement.tokens.len() == 1) && SERVER_VARIABLE.is_match(&statement.sql)
        }
        // `.schema` prints the tables that SQLite creates by itself.
        Database::Sqlite => {
            starts(&["create", "table"]) && (names(2, "sqlite_") || names(2, "if") && names(5, "sqlite_"))
        }
    }
}

/// A user mapping has the login with which foreign tables reach another server.
pub(crate) fn is_user_mapping(statement: &Statement) -> bool {
    ["create", "alter", "drop"]
        .iter()
        .any(|verb| ["for", "if"].iter().any(|next| statement.starts_with(&[verb, "user", "mapping", next])))
}

/// Blanks the first `DEFINER = user` that comes before any body.
fn blank_definer(statement: &mut Statement) {
    let found =
        DEFINER.find(&statement.sql).filter(|found| !statement.sql[..found.start()].contains(['(', '\'']));
    if let Some(range) = found.map(|found| found.range()) {
        statement.blank(range);
    }
}

/// The other actions of an ALTER that has OWNER TO, if there are any.
fn without_owner(mut statement: Statement) -> Option<Statement> {
    let tokens = &statement.tokens;
    let owner = tokens.windows(2).position(|pair| pair[0].is("owner") && pair[1].is("to"))?;
    let is_comma = |index: usize| tokens.get(index).is_some_and(|token| token.is(","));
    let (first, last) = match (is_comma(owner - 1), is_comma(owner + 3)) {
        (true, _) => (owner - 1, owner + 2),
        (_, true) => (owner, owner + 3),
        _ => return None,
    };
    let origin = tokens[0].range.start;
    let range = tokens[first].range.start - origin..tokens.get(last)?.range.end - origin;
    statement.blank(range);
    Some(statement)
}
