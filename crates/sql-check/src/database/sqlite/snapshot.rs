//! Restores the tables that SQLite's authorizer was asked to let a statement write, its triggers and cascades included.

use std::collections::{BTreeMap, BTreeSet};

use rusqlite::hooks::{AuthAction, AuthContext};

use super::Connection;
use crate::value::{identifier, quote};
use crate::{Database, Failure};

/// Holds the counters of AUTOINCREMENT. SQLite writes it without asking.
const SEQUENCES: &str = "sqlite_sequence";

/// What the statements that were prepared since the snapshot may write. A statement is prepared once for many runs.
#[derive(Default)]
pub(super) struct Writes {
    tables: BTreeSet<String>,
    has_more_than_rows: bool,
}

impl Writes {
    pub(super) fn record(&mut self, context: &AuthContext<'_>) {
        match context.action {
            AuthAction::Pragma { pragma_name, pragma_value: Some(_) } => {
                self.has_more_than_rows |=
                    ["user_version", "application_id"].contains(&&*pragma_name.to_lowercase());
            }
            AuthAction::AlterTable { database_name, .. } => {
                self.has_more_than_rows |= database_name == "main"
            }
            _ if context.database_name != Some("main") => {}
            AuthAction::Insert { table_name }
            | AuthAction::Update { table_name, .. }
            | AuthAction::Delete { table_name } => {
                // DDL has an action of its own, and a table-valued function only seems to write the schema.
                if table_name != "sqlite_master" {
                    self.tables.insert(table_name.to_owned());
                }
            }
            AuthAction::Read { .. } | AuthAction::Pragma { .. } => {}
            _ => self.has_more_than_rows = true,
        }
    }
}

pub(crate) struct Snapshot {
    /// By the name of each ordinary table: the SQL that restores it.
    fills: BTreeMap<String, String>,
}

impl Snapshot {
    /// Copies every table, with its rowids, into the connection's temporary database.
    pub(crate) async fn take(keeper: &mut Connection) -> Result<Self, Failure> {
        let list = "select name, wr from pragma_table_list where schema = 'main' and type = 'table'
            and (substr(name, 1, 7) <> 'sqlite_' or name = 'sqlite_sequence')";
        let mut fills = BTreeMap::new();
        for (index, table) in keeper.query(list).await?.into_iter().enumerate() {
            let (name, saved) =
                (format!("main.{}", identifier(&table[0])), format!("temp.interleave_saved_{index}"));
            let mut sql = format!("delete from {name};");
            if !keeper.query(&format!("select 1 from {name} limit 1")).await?.is_empty() {
                let columns = format!(
                    "select name from pragma_table_xinfo({}) where not hidden",
                    quote(&table[0], Database::Sqlite)
                );
                let mut columns =
                    Vec::from_iter(keeper.query(&columns).await?.iter().map(|row| identifier(&row[0])));
                if table[1] == "0" {
                    columns.push("_rowid_".into());
                }
                // The unary plus keeps the copy from converting values by the column's type.
                let values =
                    columns.iter().enumerate().map(|(index, column)| format!("+{column} as c{index}"));
                let (values, columns) = (Vec::from_iter(values).join(", "), columns.join(", "));
                keeper.query(&format!("create table {saved} as select {values} from {name}")).await?;
                sql.push_str(&format!("insert into {name} ({columns}) select * from {saved};"));
            }
            fills.insert(table[0].clone(), sql);
        }
        keeper.enforce(false).await?;
        *keeper.writes() = Writes::default();
        Ok(Self { fills })
    }

    pub(crate) fn written(&self, keeper: &Connection) -> Option<BTreeSet<String>> {
        Some(self.names(keeper)?.iter().map(|name| identifier(name)).collect())
    }

    /// None if a virtual table or the schema may have changed.
    fn names(&self, keeper: &Connection) -> Option<Vec<String>> {
        let writes = keeper.writes();
        let is_known =
            !writes.has_more_than_rows && writes.tables.iter().all(|name| self.fills.contains_key(name));
        is_known.then(|| writes.tables.iter().filter(|name| *name != SEQUENCES).cloned().collect())
    }

    pub(crate) async fn restore(&self, keeper: &mut Connection) -> Result<bool, Failure> {
        let Some(names) = self.names(keeper) else { return Ok(false) };
        let fills =
            names.iter().map(String::as_str).chain([SEQUENCES]).filter_map(|name| self.fills.get(name));
        keeper.query(&format!("begin; {} commit", String::from_iter(fills.cloned()))).await?;
        Ok(true)
    }
}
