//! The user's tables, as the catalog describes them.

use std::rc::Rc;

use sql_check::external::ExternalDatabase;
use typed_index_collections::TiVec;

use super::{Result, cells, log, number};
use crate::step::ids::{ColumnId, DatabaseId};
use crate::step::rows::{ColumnInfo, RowChange, TableInfo};

/// A query with one row per column of each user table, and one for a table without columns. A partition does
/// not inherit identity columns, so its root table is checked too.
const COLUMNS: &str = "
with recursive base (type, base) as (
    select oid, typbasetype from pg_type where typtype = 'd'
    union all select base.type, typbasetype from base join pg_type on oid = base.base and typtype = 'd'
), domain as (select type, base from base join pg_type on oid = base and typtype <> 'd')
select c.oid, c.oid::regclass, format('%I.%I', nspname, relname), a.attname, coalesce(domain.base, a.atttypid),
    a.attidentity <> '' or coalesce(root.attidentity, '') <> ''
        or coalesce(strpos(adbin::text, format(':funcid %s ', 'nextval(regclass)'::regprocedure::oid)), 0) > 0,
    array_position(conkey, a.attnum), a.attgenerated <> ''
from pg_class c join pg_namespace n on n.oid = relnamespace
    left join pg_attribute a on a.attrelid = c.oid and a.attnum > 0 and not a.attisdropped
    left join pg_attribute root on root.attrelid = pg_partition_root(c.oid) and root.attname = a.attname
    left join pg_attrdef on adrelid = c.oid and adnum = a.attnum
    left join pg_constraint on conrelid = c.oid and contype = 'p'
    left join domain on domain.type = a.atttypid
where c.oid >= 16384 and relkind = 'r' and relpersistence <> 't' and not exists (
    select from pg_depend where classid = 'pg_class'::regclass and objid = c.oid and deptype = 'e'
) order by nspname, relname, a.attnum";

/// The tables and leaf partitions, without those of extensions. Cloning it is cheap.
#[derive(Debug, Clone, Default)]
pub(crate) struct Tables {
    by_name: Rc<[Rc<TableInfo>]>,
    by_oid: Rc<[Rc<TableInfo>]>,
}

impl Tables {
    /// Reads the user's tables from the catalog. `prefix` is the `[[database]]` name, for display names.
    pub(super) async fn read(
        external: &mut ExternalDatabase,
        database: DatabaseId,
        prefix: Option<&str>,
    ) -> Result<Self> {
        let rows = cells::<8>(external.own_query(COLUMNS).await?)?;
        let tables = rows
            .chunk_by(|[one, ..], [other, ..]| one == other)
            .map(|rows| table(rows, database, prefix).map(Rc::new));
        tables.collect::<Result<_>>().map(Self::new)
    }

    pub(crate) fn new(by_name: Vec<Rc<TableInfo>>) -> Self {
        let mut by_oid = by_name.clone();
        by_oid.sort_by_key(|table| table.oid);
        Self { by_name: by_name.into(), by_oid: by_oid.into() }
    }

    /// All tables, sorted by database, schema and name.
    pub(crate) fn all(&self) -> &[Rc<TableInfo>] {
        &self.by_name
    }

    pub(crate) fn get(&self, oid: u32) -> Option<&Rc<TableInfo>> {
        self.by_oid.binary_search_by_key(&oid, |table| table.oid).ok().map(|index| &self.by_oid[index])
    }

    /// Decodes the row changes in a PostgreSQL notice. `None` if our triggers did not raise it.
    pub(crate) fn read_notice(&self, sqlstate: &str, message: &str) -> Option<Vec<RowChange>> {
        log::read_notice(self, sqlstate, message)
    }
}

/// Reads the rows of [`COLUMNS`] for one table.
fn table(rows: &[[String; 8]], database: DatabaseId, prefix: Option<&str>) -> Result<TableInfo> {
    let [oid, name, sql, ..] = &rows[0];
    let mut columns = TiVec::new();
    let mut key = Vec::<(usize, ColumnId)>::new();
    for [.., name, type_oid, is_sequence, place_in_key, is_generated] in
        rows.iter().filter(|[.., name, _, _, _, _]| !name.is_empty())
    {
        if !place_in_key.is_empty() {
            key.push((number(place_in_key)?, columns.next_key()));
        }
        columns.push(ColumnInfo {
            name: name.clone(),
            type_oid: number(type_oid)?,
            is_sequence: is_sequence == "true",
            highest_saved_id: None,
            is_generated: is_generated == "true",
        });
    }
    key.sort_unstable();
    let key = key.into_iter().map(|(_, column)| column).collect();
    let name = prefix.map_or_else(|| name.clone(), |prefix| format!("{prefix}.{name}"));
    Ok(TableInfo { oid: number(oid)?, database, name, sql: sql.clone(), columns, key })
}
