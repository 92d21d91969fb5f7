//! Puts the saved rows back: small tables from their copies, and large ones by undoing the log.

use std::collections::{BTreeMap, BTreeSet};

use sql_check::external::ExternalDatabase;

use super::objects::Objects;
use super::{Result, SCHEMA, Tables, cells, log, number, oid_array, unexpected};
use crate::limits::{COPIED_TABLE_BYTES_MAX, COPIED_TOAST_BYTES_MAX, LOG_BYTES_MAX};

/// Saves a copy of each small table. Returns the OIDs of the others, which are reset by undoing the log.
pub(super) async fn copy_small_tables(
    external: &mut ExternalDatabase,
    tables: &Tables,
) -> Result<BTreeSet<u32>> {
    let large = format!(
        "select oid from pg_class where oid = any({}) and (pg_relation_size(oid) > {COPIED_TABLE_BYTES_MAX}
             or pg_relation_size(reltoastrelid) > {COPIED_TOAST_BYTES_MAX})",
        oid_array(tables.all().iter().map(|table| table.oid))
    );
    let large = external.own_query(&large).await?.concat();
    let large = large.iter().map(|oid| number(oid)).collect::<Result<Vec<u32>>>()?;
    Ok(external.save_small_tables(&large, log::PAUSE).await?.into_iter().collect())
}

pub(super) struct Reset {
    /// The undo SQL for each table that has no saved copy, keyed by table OID.
    undone: BTreeMap<u32, Undo>,
    /// A checksum of the tables, their columns and our triggers, to detect schema changes during a run.
    layout: String,
    objects: Objects,
}

struct Undo {
    /// Two CTEs, which delete the row versions that a run added and reinsert those that it removed.
    queries: String,
    /// The foreign keys to drop during the undo, because their ON DELETE actions would fire.
    keys: Vec<ForeignKey>,
}

/// The SQL to drop and re-add a foreign key. Sorts by OID, so that re-added keys keep their firing order.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct ForeignKey {
    oid: u32,
    drop: String,
    add: String,
}

/// A summary of the change log's entries for one table.
struct Logged {
    oid: u32,
    entries: usize,
    has_lost_rows: bool,
    was_truncated: bool,
}

struct Inspection {
    layout: String,
    log_bytes: usize,
    tables: Vec<Logged>,
}

impl Reset {
    pub(super) async fn prepare(
        external: &mut ExternalDatabase,
        tables: &Tables,
        undone: BTreeSet<u32>,
    ) -> Result<Self> {
        let objects = Objects::save(external).await?;
        let mut undos = BTreeMap::new();
        for table in undone.iter().filter_map(|oid| tables.get(*oid)) {
            undos.insert(table.oid, Undo::prepare(external, table.oid, &table.sql).await?);
        }
        // The lateral join keeps the planner from scanning all of `pg_attribute`. The checksum includes file
        // nodes, because VACUUM FULL and CLUSTER invalidate the `ctid`s in the log.
        let inspection = format!(
            "prepare interleave_inspection as select concat_ws(' ',
                (select sum(hashnameextended(relname, oid::int8 + relnamespace::int8)) from pg_class
                    where oid >= 16384 and relkind in ('r', 'p', 'm', 'S') and relpersistence <> 't'),
                (select sum(hashnameextended(attname, attrelid::int8 + atttypid::int8 + atttypmod + attnotnull::int))
                    from unnest({}) known,
                        lateral (select * from pg_attribute where attrelid = known and attnum > 0 offset 0) columns),
                (select count(*) from pg_trigger where tgfoid = '{SCHEMA}.report'::regproc and tgenabled = 'A'),
                (select sum(pg_relation_filenode(oid)::int8) from unnest({}) oid)),
                pg_relation_size('{SCHEMA}.log'),
                (select string_agg(concat_ws(' ', table_oid, entries, has_lost_rows, was_truncated), ',') from (
                    select table_oid, count(*), bool_or(sign < 0), bool_or(sign = 0) from {SCHEMA}.log group by 1
                ) logged (table_oid, entries, has_lost_rows, was_truncated))",
            oid_array(tables.all().iter().map(|table| table.oid)),
            oid_array(undone),
        );
        external.own_query(&inspection).await?;
        Ok(Self { undone: undos, layout: inspect(external).await?.layout, objects })
    }

    pub(super) fn is_copied(&self, oid: u32) -> bool {
        !self.undone.contains_key(&oid)
    }

    /// Restores the saved rows, or returns false if it cannot. `written` has the proxy's per-table counts.
    pub(super) async fn restore(
        &mut self,
        external: &mut ExternalDatabase,
        mut written: BTreeMap<u32, usize>,
    ) -> Result<bool> {
        let inspection = inspect(external).await?;
        let has_lost_table =
            inspection.tables.iter().any(|table| table.was_truncated && !self.is_copied(table.oid));
        if inspection.layout != self.layout || has_lost_table {
            return Ok(false);
        }
        written.retain(|oid, _| self.is_copied(*oid));
        for table in &inspection.tables {
            let changes = written.entry(table.oid).or_default();
            *changes = table.entries.max(*changes);
        }
        let clear = if inspection.log_bytes > LOG_BYTES_MAX { "truncate" } else { "delete from" };
        let undo = format!(
            "{} {clear} {SCHEMA}.log; {}",
            self.undo(&inspection.tables),
            self.objects.restoring_sql()
        );
        external.restore_tables(written, &undo).await?;
        self.objects.restore_views(external).await?;
        Ok(true)
    }

    /// Builds one statement that undoes all large tables' changes, so foreign keys are checked last.
    fn undo(&self, logged: &[Logged]) -> String {
        let mut queries = Vec::new();
        let mut keys = BTreeSet::new();
        for table in logged {
            let Some(undo) = self.undone.get(&table.oid) else { continue };
            queries.push(undo.queries.as_str());
            // Foreign keys can stay if rows were only inserted, since no saved row refers to those.
            keys.extend(undo.keys.iter().filter(|_| table.has_lost_rows));
        }
        if queries.is_empty() {
            return String::new();
        }
        let drop: String = keys.iter().map(|key| key.drop.as_str()).collect();
        let add: String = keys.iter().map(|key| key.add.as_str()).collect();
        format!("{drop} with {} select; {add}", queries.join(", "))
    }
}

impl Undo {
    async fn prepare(external: &mut ExternalDatabase, oid: u32, table: &str) -> Result<Self> {
        // Turn autovacuum off: it would change query plans and physical row order between runs.
        let columns = format!(
            "alter table {table} set (autovacuum_enabled = false);
             select '(' || string_agg(quote_ident(attname), ', ' order by attnum) || ')',
                 string_agg('(saved).' || quote_ident(attname), ', ' order by attnum)
             from pg_attribute where attrelid = {oid} and attnum > 0 and not attisdropped and attgenerated = ''"
        );
        let [columns, values] = cells(external.own_query(&columns).await?)?.pop().ok_or_else(unexpected)?;
        // The `count(*)` forces the delete to finish before the insert, which avoids unique violations.
        let queries = format!(
            "deleted_{oid} as (
                delete from only {table}
                where ctid = any(array(select place from {SCHEMA}.log where table_oid = {oid} and sign > 0)) returning 1
            ), inserted_{oid} as (
                insert into {table} {columns} overriding system value select {values} from (
                    select min(cells)::{table} as saved from {SCHEMA}.log where table_oid = {oid}
                    group by place, creator having sum(sign) < 0 order by place offset 0
                ) lost where (select count(*) from deleted_{oid}) >= 0
            )"
        );
        Ok(Self { queries, keys: foreign_keys_to_drop(external, oid).await? })
    }
}

/// Finds the foreign keys to drop while a table is restored, since only a superuser can disable them. Unlike
/// NO ACTION, the actions RESTRICT, CASCADE and SET fire at once. NOT VALID avoids a scan on re-adding.
async fn foreign_keys_to_drop(external: &mut ExternalDatabase, oid: u32) -> Result<Vec<ForeignKey>> {
    let keys = format!(
        "with keys as (
            select * from pg_constraint where contype = 'f' and conparentid = 0
                and (confrelid = {oid} or confrelid in (select relid from pg_partition_ancestors({oid})))
        )
        select keys.oid, format('alter table %s drop constraint %I;', conrelid::regclass, conname),
            format('alter table %s add constraint %I %s %s;', conrelid::regclass, conname,
                pg_get_constraintdef(keys.oid), case when relkind = 'r' and convalidated then 'not valid' end)
        from keys join pg_class c on c.oid = conrelid
        where current_setting('session_replication_role') <> 'replica' and exists (select from keys where confdeltype <> 'a')"
    );
    let keys = cells(external.own_query(&keys).await?)?.into_iter();
    keys.map(|[oid, drop, add]| Ok(ForeignKey { oid: number(&oid)?, drop, add })).collect()
}

async fn inspect(external: &mut ExternalDatabase) -> Result<Inspection> {
    let answer = external.own_query("execute interleave_inspection").await?;
    let [layout, log_bytes, tables] = cells(answer)?.pop().ok_or_else(unexpected)?;
    let tables = tables.split_terminator(',').map(|table| match table.split(' ').collect::<Vec<_>>()[..] {
        [oid, entries, has_lost_rows, was_truncated] => Ok(Logged {
            oid: number(oid)?,
            entries: number(entries)?,
            has_lost_rows: has_lost_rows == "t",
            was_truncated: was_truncated == "t",
        }),
        _ => Err(unexpected()),
    });
    Ok(Inspection { layout, log_bytes: number(&log_bytes)?, tables: tables.collect::<Result<_>>()? })
}
