//! Captures the inserts into `[[cdc]]` tables, as a reader of the write-ahead log would see them.
//!
//! A deferred trigger copies each row at commit. So rolled-back rows are absent, rows that were deleted again
//! are present, and the time of the copy gives the commit order.

use std::collections::BTreeMap;

use postgres_protocol::escape::escape_literal;
use sql_check::Failure;
use sql_check::external::ExternalDatabase;
use text::clip;

use super::{Result, number, unexpected};
use crate::file::{Cdc, failure_at};
use crate::step::ids::CdcId;

const SCHEMA: &str = "_interleave_cdc";

/// An outbox row that change data capture has seen committed.
pub(crate) struct Inserted {
    /// The test file's `[[cdc]]` entry that captured the row.
    pub cdc: CdcId,
    /// The row's values as text, keyed by column name. `None` is NULL.
    pub cells: BTreeMap<String, Option<String>>,
    /// Whether the payload column is `bytea`, so that its value is in PostgreSQL's hex format.
    pub is_binary: bool,
    /// Kafka Connect's type of the key's column.
    pub key_type: &'static str,
}

struct Watched {
    /// The outbox table's name, quoted and schema-qualified.
    table: String,
    has_binary_payload: bool,
    key_type: &'static str,
}

#[derive(Default)]
pub(super) struct Changes {
    /// The captured outbox tables, keyed by their `[[cdc]]` entry.
    watched: BTreeMap<CdcId, Watched>,
    /// The `ctid`s of the captured rows already returned. The broker's message limit bounds this list.
    taken: Vec<String>,
}

impl Changes {
    /// Installs the capture trigger on a table, and captures its existing rows like a connector's snapshot.
    pub(super) async fn install(
        &mut self,
        external: &mut ExternalDatabase,
        index: CdcId,
        cdc: &Cdc,
    ) -> Result<()> {
        let watched = inspect(external, cdc).await?;
        let objects = if self.watched.is_empty() { objects() } else { String::new() };
        let (table, trigger) = (&watched.table, trigger(index, &watched.table));
        let snapshot = format!(
            "insert into {SCHEMA}.copies select {index}, clock_timestamp(), to_json(t.*) from {table} t"
        );
        if let Some(error) = external.set_up(&format!("{objects} {trigger} {snapshot}")).await? {
            let cause = format!("the changes of {} cannot be captured: {}", clip(&cdc.table), error.message);
            return Err(failure_at(cdc.line, cause));
        }
        self.watched.insert(index, watched);
        Ok(())
    }

    /// Drops the capture table and triggers, so that they do not become part of the saved state.
    pub(super) async fn uninstall(&mut self, external: &mut ExternalDatabase) -> Result<()> {
        self.taken.clear();
        if self.watched.is_empty() {
            return Ok(());
        }
        external.set_up(&format!("drop schema {SCHEMA} cascade")).await?.map_or(Ok(()), |_| Err(unexpected()))
    }

    pub(super) async fn reinstall(&self, external: &mut ExternalDatabase) -> Result<()> {
        if self.watched.is_empty() {
            return Ok(());
        }
        let triggers = self.watched.iter().map(|(index, watched)| trigger(*index, &watched.table));
        external.own_query(&(objects() + &triggers.collect::<String>())).await.map(drop)
    }

    pub(super) async fn clear(&mut self, external: &mut ExternalDatabase) -> Result<()> {
        self.taken.clear();
        if self.watched.is_empty() {
            return Ok(());
        }
        external.own_query(&format!("delete from {SCHEMA}.copies")).await.map(drop)
    }

    pub(super) async fn take(&mut self, external: &mut ExternalDatabase) -> Result<Vec<Inserted>> {
        if self.watched.is_empty() {
            return Ok(Vec::new());
        }
        let taken = self.taken.iter().map(|place| format!("\"{place}\"")).collect::<Vec<_>>().join(",");
        let sql = format!(
            "select ctid, cdc, (select json_object_agg(key, value) from json_each_text(cells)) from {SCHEMA}.copies
             where ctid <> all('{{{taken}}}'::tid[]) order by max(copied) over (partition by xmin::text), copied, ctid"
        );
        let rows = external.query(&sql).await?.map_err(|error| {
            Failure::Engine(format!("The rows for [[cdc]] cannot be read: {}.", error.message))
        })?;
        let mut inserted = Vec::new();
        for row in rows {
            let [Some(place), Some(cdc), Some(cells)] = &row[..] else { return Err(unexpected()) };
            self.taken.push(place.clone());
            let cdc = CdcId::new(number(cdc)?);
            inserted.push(Inserted {
                cdc,
                cells: serde_json::from_str(cells).map_err(|_| unexpected())?,
                is_binary: self.watched.get(&cdc).is_some_and(|watched| watched.has_binary_payload),
                key_type: self.watched.get(&cdc).map_or("string", |watched| watched.key_type),
            });
        }
        Ok(inserted)
    }
}

/// Looks up a `[[cdc]]` table in the catalog. Fails if the table or a configured column is missing.
async fn inspect(external: &mut ExternalDatabase, cdc: &Cdc) -> Result<Watched> {
    let sql = format!(
        "select format('%I.%I', nspname, relname), attname, atttypid::regtype::text
         from pg_class c join pg_namespace n on n.oid = relnamespace join pg_attribute on attrelid = c.oid
         where c.oid = to_regclass({}) and relkind in ('r', 'p') and attnum > 0 and not attisdropped order by attnum",
        escape_literal(&cdc.table)
    );
    let rows = external.query(&sql).await?.unwrap_or_default();
    let name = clip(&cdc.table);
    let Some(table) = rows.first().and_then(|row| row[0].clone()) else {
        let cause = format!(
            "[[cdc]] finds no table {name}; check the keys table and database, and write schema.table outside the schema public"
        );
        return Err(failure_at(cdc.line, cause));
    };
    let columns: Vec<_> = rows.iter().filter_map(|row| row[1].as_deref()).collect();
    let missing = cdc.columns().into_iter().filter(|column| !columns.contains(&column.as_str()));
    let missing: Vec<_> = missing.map(|column| clip(&column)).collect();
    if !missing.is_empty() {
        let cause = format!(
            "the table {name} has no column {}; name its own with id_column, type_column, key_column and payload_column. \
             It has {}",
            missing.join(" or "),
            columns.join(", ")
        );
        return Err(failure_at(cdc.line, cause));
    }
    let type_of = |column: &String| {
        let row = rows.iter().find(|row| row[1].as_ref() == Some(column));
        connect_type(row.and_then(|row| row[2].as_deref()).unwrap_or_default())
    };
    Ok(Watched {
        table,
        has_binary_payload: type_of(&cdc.payload_column) == "bytes",
        key_type: type_of(&cdc.key_column),
    })
}

/// Kafka Connect's name for a type of PostgreSQL.
fn connect_type(name: &str) -> &'static str {
    match name {
        "smallint" => "int16",
        "integer" => "int32",
        "bigint" => "int64",
        "boolean" => "boolean",
        "bytea" => "bytes",
        _ => "string",
    }
}

/// SQL that creates the capture table and function. An index or a sequence could disturb the service.
fn objects() -> String {
    format!(
        "create schema {SCHEMA};
         create unlogged table {SCHEMA}.copies (cdc int, copied timestamptz, cells json);
         grant usage on schema {SCHEMA} to public;
         grant all on {SCHEMA}.copies to public;
         create function {SCHEMA}.copy_row() returns trigger language plpgsql set bytea_output = hex as $$
         begin
             insert into {SCHEMA}.copies values (tg_argv[0]::int, pg_catalog.clock_timestamp(), pg_catalog.to_json(new));
             return null;
         end $$;"
    )
}

fn trigger(index: CdcId, table: &str) -> String {
    format!(
        r#"create constraint trigger "!interleave_cdc_{index}" after insert on {table}
           deferrable initially deferred for each row
           when (pg_catalog.current_setting('interleave.is_paused', true) is distinct from 'on')
           execute function {SCHEMA}.copy_row({index});"#
    )
}
