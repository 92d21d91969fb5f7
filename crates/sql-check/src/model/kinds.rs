//! The kinds of statement that run faithfully as steps. Any other kind makes a verdict undecided.

use crate::Database;
use crate::syntax::statement::{Kind, Statement};
use crate::syntax::tokens::Class;

const EVERYWHERE: [&str; 6] = ["create", "alter", "drop", "explain", "analyze", "select"];
const POSTGRES: [&str; 22] = [
    "set",
    "reset",
    "show",
    "lock",
    "prepare",
    "execute",
    "deallocate",
    "declare",
    "fetch",
    "move",
    "close",
    "listen",
    "unlisten",
    "notify",
    "truncate",
    "comment",
    "grant",
    "revoke",
    "refresh",
    "call",
    "do",
    "discard",
];
const MYSQL: [&str; 13] = [
    "set",
    "show",
    "lock",
    "unlock",
    "prepare",
    "execute",
    "deallocate",
    "truncate",
    "rename",
    "call",
    "do",
    "describe",
    "signal",
];
const SQLITE: [&str; 2] = ["pragma", "reindex"];

/// Why a statement is not of a faithful kind, and what to do instead.
pub(crate) fn objection(statement: &Statement, database: Database) -> Option<String> {
    if statement.tokens.iter().any(|token| token.class == Class::Executable) {
        return Some("an executable comment hides what the statement does; write its SQL out".into());
    }
    if statement.kind != Kind::Other {
        return None;
    }
    let known: &[&str] = match database {
        Database::Postgres => &POSTGRES,
        Database::Mysql => &MYSQL,
        Database::Sqlite => &SQLITE,
    };
    let first = statement.tokens.iter().find(|token| !token.is("("))?;
    let is_global = statement.starts_with(&["set"])
        && statement.tokens.iter().any(|token| token.is_any(&["global", "persist", "@@global", "@@persist"]));
    if is_global
        || ["system", "role", "user", "database"]
            .iter()
            .any(|object| statement.starts_with(&["alter", object]))
    {
        Some(
            "this changes the server and not only the scratch database; set it for the session instead"
                .into(),
        )
    } else if statement.has("concurrently") {
        Some("CONCURRENTLY runs as several transactions, but it is one step here; leave that word out".into())
    } else if statement.starts_with(&["set", "statement"])
        || !first.is_any(known) && !first.is_any(&EVERYWHERE) && !first.is("with")
    {
        let word = crate::failure::clip(&first.text.to_uppercase());
        Some(format!(
            "{word} is not a kind of statement that is modelled; use queries, writes, locks and transactions"
        ))
    } else {
        None
    }
}

/// Whether it changes the schema or empties a table, in a way that other sessions can see.
pub(crate) fn is_shared_ddl(statement: &Statement) -> bool {
    const DDL: [&str; 8] = ["create", "alter", "drop", "rename", "grant", "revoke", "truncate", "refresh"];
    let has_ddl = statement
        .tokens
        .split(|token| token.is(";"))
        .any(|part| part.first().is_some_and(|first| first.is_any(&DDL)));
    statement.kind == Kind::Other
        && has_ddl
        && statement.temporary_table().is_none()
        && !statement.has("temporary")
}
