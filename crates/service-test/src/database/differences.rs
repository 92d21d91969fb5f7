//! Computes which rows differ from the saved state, by netting the inserts and deletes in the change log.

use std::collections::BTreeSet;
use std::rc::Rc;

use sql_check::external::ExternalDatabase;

use super::log::decode_row;
use super::{Result, SCHEMA, Tables, cells, number, oid_array};
use crate::limits::{DIFFERENCE_BYTES_MAX, DIFFERENCE_ROWS_MAX};
use crate::step::rows::{TableDifference, TableInfo};

/// The bytes that each row counts against the size limit, in addition to its values.
const ROW_OVERHEAD: usize = 200;

/// Prepares the diff query, and stores the small tables' rows to compare after a TRUNCATE, which logs none.
pub(super) async fn prepare(
    external: &mut ExternalDatabase,
    tables: &Tables,
    undone: &BTreeSet<u32>,
) -> Result<()> {
    let copied = oid_array(tables.all().iter().map(|table| table.oid).filter(|oid| !undone.contains(oid)));
    let filled = format!("select oid from unnest({copied}) oid where pg_relation_size(oid) > 0");
    let mut sql = format!(
        "create unlogged table {SCHEMA}.saved_rows (table_oid oid, sign int, cells text collate \"C\");
         prepare interleave_differences as {};",
        sum(&format!("select table_oid, sign, cells from {SCHEMA}.log"))
    );
    for [oid] in cells(external.own_query(&filled).await?)? {
        if let Some(table) = tables.get(number(&oid)?) {
            sql.push_str(&format!("insert into {SCHEMA}.saved_rows {};", rows(table, -1)));
        }
    }
    external.own_query_of_all_rows(&sql).await.map(drop)
}

/// Builds a query for all rows of a table in the change log's format, as added (1) or removed (-1).
fn rows(table: &TableInfo, sign: i32) -> String {
    format!("select {}::oid, {sign}, {SCHEMA}.print(t.*) from only {} t", table.oid, table.sql)
}

/// Builds the query that sums the change log into a diff: (table OID, times added minus times removed,
/// encoded row, differing rows in the table). A count of 0 marks a TRUNCATE, and sorts first. Beyond the size
/// limit, each table keeps only its first row, without values.
fn sum(entries: &str) -> String {
    format!(
        "select table_oid, surplus, case when bytes <= {DIFFERENCE_BYTES_MAX} then encoded end, total from (
            select *, sum(coalesce(length(encoded), 0) + {ROW_OVERHEAD}) over (order by number, table_oid) as bytes from (
                select table_oid, surplus, number, total, {SCHEMA}.encode_row(cells) as encoded from (
                    select table_oid, cells, sum(sign) as surplus, count(*) over (partition by table_oid) as total,
                        row_number() over (partition by table_oid order by cells nulls first) as number
                    from ({entries}) entries group by table_oid, cells having sum(sign) <> 0 or cells is null
                ) sums where number <= {DIFFERENCE_ROWS_MAX} offset 0
            ) encoded
        ) measured where bytes <= {DIFFERENCE_BYTES_MAX} or number = 1 order by table_oid, number"
    )
}

pub(super) async fn read(
    external: &mut ExternalDatabase,
    tables: &Tables,
    is_copied: impl Fn(u32) -> bool,
) -> Result<Vec<TableDifference>> {
    let sums = cells::<4>(external.own_query("execute interleave_differences").await?)?;
    let mut differences = Vec::new();
    for sums in sums.chunk_by(|[one, ..], [other, ..]| one == other) {
        let [oid, first_surplus, ..] = &sums[0];
        let Some(table) = tables.get(number(oid)?) else { continue };
        let difference = if first_surplus != "0" {
            difference(table, sums)?
        } else if is_copied(table.oid) && exists(external, table).await? {
            let entries = format!(
                "select * from {SCHEMA}.saved_rows where table_oid = {oid} union all {}",
                rows(table, 1)
            );
            difference(table, &cells(external.own_query_of_all_rows(&sum(&entries)).await?)?)?
        } else {
            TableDifference { is_truncated: true, ..difference(table, &[])? }
        };
        if difference.is_truncated || !difference.added.is_empty() || !difference.removed.is_empty() {
            differences.push(difference);
        }
    }
    differences.sort_by(|one, other| one.table.sql.cmp(&other.table.sql));
    Ok(differences)
}

/// Whether the table still exists under the name that it had when the state was saved.
async fn exists(external: &mut ExternalDatabase, table: &TableInfo) -> Result<bool> {
    let name = format!(
        "select format('%I.%I', nspname, relname) from pg_class c join pg_namespace n on n.oid = relnamespace
         where c.oid = {}",
        table.oid
    );
    Ok(external.own_query(&name).await?.concat().first() == Some(&table.sql))
}

fn difference(table: &Rc<TableInfo>, sums: &[[String; 4]]) -> Result<TableDifference> {
    let mut difference = TableDifference {
        table: Rc::clone(table),
        removed: Vec::new(),
        added: Vec::new(),
        is_truncated: false,
    };
    let mut bytes_left = DIFFERENCE_BYTES_MAX;
    for [_, surplus, encoded, total] in sums {
        difference.is_truncated |= number::<usize>(total)? > sums.len();
        let Some(row) = decode_row(table, encoded) else {
            difference.is_truncated = true;
            continue;
        };
        let surplus: isize = number(surplus)?;
        let list = if surplus > 0 { &mut difference.added } else { &mut difference.removed };
        // A table without a primary key may contain duplicates, so limit how often the row is repeated.
        let bytes = encoded.len() + ROW_OVERHEAD;
        let copies = surplus.unsigned_abs().min(DIFFERENCE_ROWS_MAX - list.len()).min(bytes_left / bytes);
        bytes_left -= copies * bytes;
        list.extend(std::iter::repeat_n(row, copies));
        difference.is_truncated |= copies < surplus.unsigned_abs();
    }
    Ok(difference)
}
