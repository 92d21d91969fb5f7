//! Handles sequences that allocate ids in blocks, as JPA's do. A process keeps its block in memory, so a
//! reset must not rewind such a sequence while that process runs.

use std::collections::BTreeSet;
use std::rc::Rc;

use postgres_protocol::escape::escape_identifier;
use sql_check::external::ExternalDatabase;

use super::{Result, cells, number, oid_array};
use crate::step::rows::TableInfo;

/// A query for sequences with an increment above 1. Skips identity columns, whose ids no client preallocates.
const SEQUENCES: &str = "
select seqrelid, relname from pg_catalog.pg_sequence join pg_catalog.pg_class on oid = seqrelid
where seqincrement > 1 and relpersistence <> 't' and not exists (
    select from pg_catalog.pg_depend where classid = 'pg_class'::regclass and objid = seqrelid and deptype = 'i'
)";
/// The type OIDs of `int8`, `int2` and `int4`.
const INTEGERS: [u32; 3] = [20, 21, 23];

#[derive(Default)]
pub(crate) struct IdBlocks {
    /// The oid and the name of each sequence.
    sequences: Vec<(u32, String)>,
    /// Whether a restore leaves these sequences at their current values instead of rewinding them.
    pub are_kept: bool,
    /// The sequences on which a process has called `nextval`. The others only fill column defaults.
    pub drawn: BTreeSet<String>,
}

impl IdBlocks {
    pub(super) async fn read(external: &mut ExternalDatabase) -> Result<Self> {
        let sequences = cells(external.own_query(SEQUENCES).await?)?.into_iter();
        let sequences = sequences.map(|[oid, name]| Ok((number(&oid)?, name))).collect::<Result<_>>()?;
        Ok(Self { sequences, are_kept: true, drawn: BTreeSet::new() })
    }

    /// The names of the hi/lo sequences that a database reset must not rewind.
    pub(crate) fn kept(&self) -> Vec<String> {
        self.sequences.iter().filter(|_| self.are_kept).map(|(_, name)| name.clone()).collect()
    }

    /// If the database has a hi/lo sequence, marks every single-integer primary key as a generated id.
    pub(super) async fn mark_columns(
        &self,
        external: &mut ExternalDatabase,
        tables: &[Rc<TableInfo>],
    ) -> Result<Vec<Rc<TableInfo>>> {
        let mut tables = tables.to_vec();
        for table in tables.iter_mut().filter(|_| !self.sequences.is_empty()) {
            let &[key] = &table.key[..] else { continue };
            let column = &table.columns[key];
            if !INTEGERS.contains(&column.type_oid) || column.is_generated {
                continue;
            }
            let name = escape_identifier(&column.name);
            let highest = format!("select coalesce(max({name}), 0) from only {}", table.sql);
            let highest = number(&external.own_query_of_all_rows(&highest).await?.concat().concat())?;
            let column = &mut Rc::make_mut(table).columns[key];
            column.is_sequence = true;
            column.highest_saved_id = Some(highest);
        }
        Ok(tables)
    }

    /// Builds the `setval` calls that undo a restore's rewind of the sequences whose id blocks are in use.
    pub(super) async fn keeping_sql(&self, external: &mut ExternalDatabase) -> Result<Option<String>> {
        if !self.are_kept || self.sequences.is_empty() {
            return Ok(None);
        }
        let positions = format!(
            "select format('select setval(%s, %s);', oid, pg_sequence_last_value(oid)) from unnest({}) oid
             where pg_sequence_last_value(oid) is not null",
            oid_array(
                self.sequences.iter().filter(|(_, name)| self.drawn.contains(name)).map(|(oid, _)| *oid)
            )
        );
        Ok(Some(external.own_query(&positions).await?.concat().concat()).filter(|sql| !sql.is_empty()))
    }
}
