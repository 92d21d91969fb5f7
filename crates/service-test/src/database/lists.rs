//! The views through which invariants read a run's responses, calls and published messages.
//!
//! The views read settings of the invariants' connection, so that a run writes no table of ours.

use serde_json::{Value as Json, json};
use sql_check::external::{ExternalDatabase, SetupError, move_relations};
use sql_check::{InvariantResult, InvariantValue};

use super::{Result, SCHEMA};

/// The schema name that invariants use to query the views in [`NAMES`], as in `interleave.responses`.
const PUBLIC_NAME: &str = "interleave";
const NAMES: [&str; 3] = ["responses", "calls", "published"];
const SETTINGS: [&str; 3] = ["interleave.responses", "interleave.calls", "interleave.published"];
/// The column definitions of each view in [`NAMES`]. Each view also gets a final column `number`.
const COLUMNS: [&str; 3] = [
    "session text, method text, path text, query text, status int, body jsonb",
    "session text, method text, path text, query text, headers jsonb, body jsonb",
    "session text, destination text, key text, headers jsonb, body jsonb",
];

/// The schema that holds the views `responses`, `calls` and `published`.
#[derive(Default, PartialEq, Eq)]
pub(super) enum Lists {
    /// The views are in the schema `interleave`, where the user's own functions can read them too.
    #[default]
    Public,
    /// The views are in our private schema, because a role or a schema is already called `interleave`.
    Moved,
}

impl Lists {
    pub(super) async fn install(external: &mut ExternalDatabase) -> Result<Self> {
        let is_taken = format!(
            "select 1 from pg_roles where rolname = '{PUBLIC_NAME}'
             union all select 1 from pg_namespace where nspname = '{PUBLIC_NAME}'"
        );
        let lists = if external.own_query(&is_taken).await?.is_empty() { Self::Public } else { Self::Moved };
        let schema = if lists == Self::Public { PUBLIC_NAME } else { SCHEMA };
        let mut sql = format!("create schema if not exists {schema};");
        for ((name, setting), columns) in NAMES.iter().zip(SETTINGS).zip(COLUMNS) {
            sql.push_str(&format!(
                "set {setting} = '[]';
                 create view {schema}.{name} as
                     select * from rows from (jsonb_to_recordset(current_setting('{setting}')::jsonb) as ({columns}))
                     with ordinality;
                 alter view {schema}.{name} rename ordinality to number;"
            ));
        }
        external.own_query(&sql).await?;
        Ok(lists)
    }

    pub(super) async fn invariant(
        &self,
        external: &mut ExternalDatabase,
        name: &str,
        sql: &str,
    ) -> Result<Result<(InvariantResult, Option<InvariantValue>), SetupError>> {
        if *self == Self::Public {
            return external.invariant(name, sql).await;
        }
        let mut answer = external.invariant(name, &move_relations(sql, &NAMES, PUBLIC_NAME, SCHEMA)).await?;
        // The result quotes parts of the rewritten query, so restore the schema name that the user wrote.
        if let Ok((_, Some(value))) = &mut answer {
            value.found = value.found.replace(&format!("{SCHEMA}."), &format!("{PUBLIC_NAME}."));
        }
        Ok(answer)
    }
}

/// Sets the rows of the views `responses`, `calls` and `published`, in that order.
pub(super) async fn set(external: &mut ExternalDatabase, lists: [&[Json]; 3]) -> Result<()> {
    let settings = SETTINGS.into_iter().zip(lists.map(|rows| json!(rows).to_string()));
    external.set(&settings.collect::<Vec<_>>()).await
}
