//! Finds writes that let a table of `-- @external-table` share a commit, which the system that it stands for cannot do.

use crate::ScriptError;
use crate::database::catalog::Catalog;
use crate::failure::clip;
use crate::syntax::Parts;
use crate::syntax::statement::{Kind, Statement};

fn is_table(catalog: &Catalog, name: &str) -> bool {
    catalog.relations.iter().any(|relation| relation.word == name)
}

/// Fails if a directive names a table that the setup has not created.
pub(crate) fn check_names(script: &Parts, catalog: &Catalog) -> Result<(), ScriptError> {
    match script.external_tables.iter().find(|table| !is_table(catalog, &table.name)) {
        Some(table) => Err(table.place.error(format!(
            "the setup creates no table {:?}; write -- @external-table NAME, once for each table",
            clip(&table.name)
        ))),
        None => Ok(()),
    }
}

/// The doubt if a statement may write an external table together with other work.
pub(crate) fn doubt(
    script: &Parts,
    catalog: &Catalog,
    statement: &Statement,
    in_transaction: bool,
) -> Option<ScriptError> {
    if script.external_tables.is_empty() || !matches!(statement.kind, Kind::Write | Kind::Other) {
        return None;
    }
    // A plain write changes the first table that it names. A WITH may change all of them, in one commit.
    let is_plain = statement.tokens.first()?.is_any(&["insert", "update", "delete"]);
    if is_plain && !in_transaction {
        return None;
    }
    let named = statement.tokens.iter().filter(|token| token.is_name() && is_table(catalog, &token.text));
    let mut written = named.take(if is_plain { 1 } else { statement.tokens.len() });
    let table = written.find(|token| script.external_tables.iter().any(|table| table.name == token.text))?;
    Some(statement.place.error(format!(
        "{} stands for another system, which cannot roll back with a transaction as this table does; write it in a \
         plain statement, outside any transaction",
        clip(&table.text)
    )))
}
