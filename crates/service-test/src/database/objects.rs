//! Restores the state that triggers cannot track: large objects, materialized views and sequence caches.

use sql_check::Failure;
use sql_check::external::ExternalDatabase;

use super::{Result, SCHEMA, cells};

/// A query that generates a RESTART for each caching sequence, so that sessions drop their cached values.
const RESTART_CACHING_SEQUENCES: &str = "
select format('alter sequence %s restart;', seqrelid::regclass) from pg_sequence join pg_class on oid = seqrelid
where seqcache > 1 and relpersistence <> 't'";
/// A query for the materialized views in creation order, so that each precedes the views that read it.
const VIEWS: &str = "select oid, oid::regclass, relispopulated from pg_class where relkind = 'm' order by 1";

pub(super) struct Objects {
    restoring_sql: String,
    views: Vec<MaterializedView>,
}

struct MaterializedView {
    oid: String,
    name: String,
    /// A fingerprint of the view's storage, which changes when the view is refreshed.
    version: String,
    contents: Contents,
}

enum Contents {
    Unpopulated,
    /// The view is populated, and its saved rows have this checksum.
    Rows(String),
    /// No two refreshes give the same rows, as with `now()`.
    Volatile,
}

impl Objects {
    pub(super) async fn save(external: &mut ExternalDatabase) -> Result<Self> {
        let mut restoring_sql = external.own_query(RESTART_CACHING_SEQUENCES).await?.concat().concat();
        restoring_sql.push_str(&save_large_objects(external).await?);
        external.own_query(&version_function()).await?;
        let mut views = Vec::new();
        for [oid, name, is_populated] in cells(external.own_query(VIEWS).await?)? {
            let contents = match is_populated.as_str() {
                "true" => Contents::Rows(checksum(external, &name).await?),
                _ => Contents::Unpopulated,
            };
            views.push(MaterializedView { version: version(external, &oid).await?, oid, name, contents });
        }
        Ok(Self { restoring_sql, views })
    }

    /// SQL that resets sequence caches and large objects. Run it in the restore, before sequences are set.
    pub(super) fn restoring_sql(&self) -> &str {
        &self.restoring_sql
    }

    /// Refreshes the materialized views that a run has changed. Call it after the tables are restored.
    pub(super) async fn restore_views(&mut self, external: &mut ExternalDatabase) -> Result<()> {
        if self.views.is_empty() {
            return Ok(());
        }
        let versions =
            format!("select {SCHEMA}.view_version(oid) from pg_class where relkind = 'm' order by oid");
        let versions = external.own_query(&versions).await?.concat();
        for (view, current) in self.views.iter_mut().zip(versions) {
            if view.version != current {
                view.restore(external).await?;
                view.version = version(external, &view.oid).await?;
            }
        }
        Ok(())
    }
}

impl MaterializedView {
    /// Restores the view by a refresh, the only way to write it. Fails if the saved contents were stale.
    async fn restore(&mut self, external: &mut ExternalDatabase) -> Result<()> {
        let name = &self.name;
        let data = if matches!(self.contents, Contents::Unpopulated) { "no data" } else { "data" };
        // The view's query runs as its owner, to whom row security may apply.
        let refresh =
            format!("set local row_security = on; refresh materialized view {name} with {data}; select");
        external.own_query(&refresh).await?;
        let Contents::Rows(saved) = &self.contents else { return Ok(()) };
        let refreshed = checksum(external, name).await?;
        if refreshed == *saved {
            return Ok(());
        }
        external.own_query(&refresh).await?;
        if checksum(external, name).await? != refreshed {
            self.contents = Contents::Volatile;
            return Ok(());
        }
        Err(Failure::Engine(format!(
            "The materialized view {name} cannot be reset between runs: a run refreshed it, and it was out of date after \
             the setup. End the setup with `refresh materialized view {name}`."
        )))
    }
}

/// SQL that creates `view_version`, which detects a refresh by a new file or, with CONCURRENTLY, new `xmin`s.
fn version_function() -> String {
    format!(
        "create function {SCHEMA}.view_version(view_oid oid) returns text language plpgsql as $$
        declare
            written text;
        begin
            if (select relispopulated from pg_class where oid = view_oid)
                and exists (select from pg_index where indrelid = view_oid and indisunique)
            then
                execute format('select row(count(*), sum(xmin::text::int8))::text from %s', view_oid::regclass) into written;
            end if;
            return concat(pg_relation_filenode(view_oid), written);
        end $$"
    )
}

async fn version(external: &mut ExternalDatabase, oid: &str) -> Result<String> {
    Ok(external.own_query(&format!("select {SCHEMA}.view_version({oid})")).await?.concat().concat())
}

async fn checksum(external: &mut ExternalDatabase, view: &str) -> Result<String> {
    let sum = format!("select sum(hashtextextended(concat(row(v.*)) collate \"C\", 0)) from {view} v");
    Ok(external.own_query(&sum).await?.concat().concat())
}

/// Copies all large objects into a table, and returns the SQL that restores them.
async fn save_large_objects(external: &mut ExternalDatabase) -> Result<String> {
    /// The mode of `lo_open` for writing.
    const INV_WRITE: u32 = 0x20000;
    let save = format!(
        "create unlogged table {SCHEMA}.large_objects as
             select oid as id, lomowner::regrole as owner, lo_get(oid) as bytes from pg_largeobject_metadata;
         create function {SCHEMA}.restore_large_objects() returns void language plpgsql as $$
         declare
             saved record;
         begin
             perform lo_unlink(oid) from pg_largeobject_metadata
             where not exists (select from {SCHEMA}.large_objects where id = oid);
             for saved in select * from {SCHEMA}.large_objects loop
                 if not exists (select from pg_largeobject_metadata where oid = saved.id) then
                     perform lo_from_bytea(saved.id, saved.bytes);
                     execute format('alter large object %s owner to %s', saved.id, saved.owner);
                 elsif lo_get(saved.id) <> saved.bytes then
                     perform lo_truncate(lo_open(saved.id, {INV_WRITE}), 0);
                     perform lo_put(saved.id, 0, saved.bytes);
                 end if;
             end loop;
         end $$"
    );
    external.own_query(&save).await?;
    Ok(format!("select {SCHEMA}.restore_large_objects()"))
}
