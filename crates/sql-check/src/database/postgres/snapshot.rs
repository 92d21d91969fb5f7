//! Restores the tables and sequences that PostgreSQL's statistics show as written.
//!
//! The statistics count every row, also those of triggers, cascades and aborted transactions, and those of the catalog.
//! A caller that keeps a log of row changes names the written tables itself, and undoes the changes of the large ones.
//! A caller that can count the written rows does that instead.

use std::collections::{BTreeSet, HashMap};

use super::{Connection, REPORT_WRITES, Scratch};
use crate::Failure;
use crate::database::snapshot::Workload;

const PAGE_BYTES: usize = 8_192;
/// PostgreSQL reuses the slots of dead rows when a page is nearly full, which changes the order of new rows.
const PAGE_BYTES_MAX: usize = 6_000;
/// The size of a row until a larger one is seen.
const ROW_BYTES_MIN: usize = 48;
/// A row's slot and padding.
const ROW_OVERHEAD: usize = 12;
/// A page has room to spare for what an update that failed has written in a table of this size.
const FAILED_ROWS_MAX: usize = 16;
/// Without statistics every sequence is restored after each run. With more than these, the statistics are cheaper.
const COUNTED_SEQUENCES_MAX: usize = 16;
/// The statements of a restore that are prepared. Each set of written tables needs two.
const PREPARED_MAX: usize = 64;

/// The value of `tgenabled` and its like that fires on this connection, besides `A`.
const FIRES: &str =
    "case current_setting('session_replication_role') when 'replica' then 'R' else 'O' end::\"char\"";
const TABLES: &str = "
select c.oid, format('%I.%I', nspname, relname), pg_relation_size(c.oid) > 0,
    (select string_agg(quote_ident(attname), ', ' order by attnum) from pg_attribute
        where attrelid = c.oid and attnum > 0 and not attisdropped and attgenerated = ''),
    (select string_agg(concat_ws(' ', oid, relpages, reltuples, relallvisible), ' ') from pg_class
        where oid = any(array(select indexrelid from pg_index where indrelid = c.oid) || c.oid)),
    reltuples >= 0
from pg_class c join pg_namespace n on n.oid = relnamespace
where c.oid >= 16384 and relkind = 'r' and relpersistence <> 't' and not exists (
    select from pg_depend where classid = 'pg_class'::regclass and objid = c.oid and deptype = 'e'
) order by 1";
const REFERENCES: &str = "
select distinct coalesce(referenced.relid, confrelid), coalesce(referring.relid, conrelid) from pg_constraint
    left join lateral (select relid::oid from pg_partition_tree(confrelid)) referenced on true
    left join lateral (select relid::oid from pg_partition_tree(conrelid)) referring on true
where contype = 'f'";
/// The tables and their columns.
const LAYOUT: &str =
    "select attrelid, count(*), sum(atttypid::int8) from pg_attribute join pg_class c on c.oid = attrelid
    where attrelid >= 16384 and relkind = 'r' and relpersistence <> 't' and attnum > 0 and not attisdropped
    group by 1 order by 1";
const SEQUENCES: &str =
    "select oid, oid::regclass from pg_class where relkind = 'S' and relpersistence <> 't'";

#[derive(Default)]
struct Table {
    oid: String,
    sql: String,
    /// The INSERT that copies its rows back, if it had any.
    fill: Option<String>,
    rows: usize,
    /// Parts of ALTER TABLE that switch its triggers, rules and forced policies off, and on again.
    switches: Vec<(String, String)>,
    /// The tables whose foreign keys refer to it.
    referrers: Vec<usize>,
    /// For it and each of its indexes: the oid, `relpages`, `reltuples` and `relallvisible`.
    estimates: Vec<f64>,
    /// The planner knows its size, which TRUNCATE would forget.
    is_measured: bool,
    has_autovacuum: bool,
    /// It is not copied: the caller undoes its changes.
    is_undone: bool,
    row_bytes: usize,
    /// Rows that were written since the last restore, the most that ever were, and all since it was compacted.
    written: usize,
    written_max: usize,
    versions: usize,
    /// It may have any number of dead rows.
    must_compact: bool,
}

impl Table {
    /// Whether its page may have no room for another run.
    fn is_crowded(&self) -> bool {
        let needed = self.versions + self.rows + 2 * self.written_max;
        self.must_compact || needed * (self.row_bytes + ROW_OVERHEAD) > PAGE_BYTES_MAX
    }
}

/// Totals of writes to each table, of uses of each sequence, and of writes to everything else.
#[derive(Default)]
struct Counters {
    tables: Vec<usize>,
    sequences: Vec<usize>,
    rest: Vec<usize>,
}

/// The most row versions that a statement has written.
pub(crate) enum Written {
    Rows(usize),
    /// One for each row that the table has.
    EachRow,
    Unknown,
}

#[derive(Default)]
pub(crate) struct Snapshot {
    tables: Vec<Table>,
    /// The call that sets each sequence back.
    sequences: Vec<String>,
    counters: Counters,
    used_sequences: BTreeSet<usize>,
    has_schema_changed: bool,
    /// The connection checks foreign keys. Only a superuser can switch that off.
    checks_keys: bool,
    /// The script looks at where rows are stored.
    always_compacts: bool,
    /// Present if the setup cannot run again, so that a restore must do what it can.
    layout: Option<Vec<Vec<String>>>,
    /// Present if the caller keeps a log: the statement that turns it off for one transaction.
    pause_log: Option<String>,
    /// The caller counts all writes, and the statistics are not read.
    is_counted: bool,
    /// The statements that the keeper has prepared, each under its index.
    prepared: Vec<String>,
}

impl Snapshot {
    pub(crate) async fn take(keeper: &mut Connection, workload: &Workload) -> Result<Option<Self>, Failure> {
        Self::take_with(keeper, workload.all.has("ctid")).await
    }

    /// For connections of other programs, which stay open. It tolerates a catalog that was written, as by a temporary
    /// table, and statistics that come late.
    pub(crate) async fn take_for_strangers(keeper: &mut Connection) -> Result<Option<Self>, Failure> {
        let layout = Some(keeper.query(LAYOUT).await?);
        Ok(Self::take_with(keeper, false).await?.map(|snapshot| Self { layout, ..snapshot }))
    }

    /// From now on the caller tells [`Self::count`] of each write, unless the sequences make that unsafe or slow: a
    /// connection that is not reset keeps the numbers that it has cached.
    pub(crate) async fn rely_on_counts(&mut self, keeper: &mut Connection) -> Result<(), Failure> {
        self.is_counted = self.sequences.is_empty()
            || self.sequences.len() <= COUNTED_SEQUENCES_MAX
                && keeper.query("select 1 from pg_sequence where seqcache > 1").await?.is_empty();
        Ok(())
    }

    pub(crate) fn is_counted(&self) -> bool {
        self.is_counted
    }

    pub(crate) fn count(&mut self, table: &str, written: Written) {
        let Some(table) = self.tables.iter_mut().find(|known| known.sql == table) else { return };
        match written {
            Written::Rows(rows) => table.written += rows,
            Written::EachRow if table.rows + table.written <= FAILED_ROWS_MAX => {
                table.versions += table.rows + table.written
            }
            Written::EachRow | Written::Unknown => table.must_compact = true,
        }
    }

    /// Takes every table and sequence for written.
    pub(crate) fn suspect_all(&mut self) {
        self.tables.iter_mut().for_each(|table| table.written = table.written.max(1));
        self.used_sequences.extend(0..self.sequences.len());
    }

    /// For a caller that keeps a log of row changes, and undoes those of the `large` tables. It uses no statistics.
    pub(crate) async fn take_for_log(
        scratch: &Scratch,
        keeper: &mut Connection,
        large: &[u32],
        pause_log: &str,
    ) -> Result<Option<Self>, Failure> {
        let Some(mut snapshot) = Self::new(keeper).await? else { return Ok(None) };
        snapshot.pause_log = Some(pause_log.to_owned());
        let filled = snapshot.read_tables(keeper).await?;
        let large = BTreeSet::from_iter(large.iter().filter_map(|oid| snapshot.index_of(*oid)));
        // Without a superuser, a table can only be emptied together with those that refer to it.
        let empties_alone = !snapshot.checks_keys && scratch.is_superuser;
        for index in 0..snapshot.tables.len() {
            let emptied = snapshot.with_referrers(BTreeSet::from([index]), |_| !empties_alone);
            snapshot.tables[index].is_undone = !emptied.is_disjoint(&large);
        }
        snapshot.copy_tables(keeper, filled).await?;
        snapshot.read_sequences(keeper).await?;
        let calls = snapshot.sequences.join(", ");
        keeper
            .query(&format!("prepare interleave_sequences as select array[{calls}]::int8[] is null"))
            .await?;
        Ok(Some(snapshot))
    }

    /// The tables that were not copied.
    pub(crate) fn undone_tables(&self) -> Vec<u32> {
        self.tables
            .iter()
            .filter(|table| table.is_undone)
            .filter_map(|table| table.oid.parse().ok())
            .collect()
    }

    fn index_of(&self, oid: u32) -> Option<usize> {
        self.tables.binary_search_by_key(&Some(oid), |table| table.oid.parse().ok()).ok()
    }

    /// None if an event trigger would run in a restore.
    async fn new(keeper: &mut Connection) -> Result<Option<Self>, Failure> {
        let obstacles = format!("select 1 from pg_event_trigger where evtenabled in ('A', {FIRES})");
        if !keeper.query(&obstacles).await?.is_empty() {
            return Ok(None);
        }
        let checks_keys = keeper.query("show session_replication_role").await?.concat() != ["replica"];
        Ok(Some(Self { checks_keys, ..Self::default() }))
    }

    async fn take_with(keeper: &mut Connection, always_compacts: bool) -> Result<Option<Self>, Failure> {
        if !keeper.reports_writes || keeper.query("show track_counts").await?.concat() != ["on"] {
            return Ok(None);
        }
        let Some(mut snapshot) = Self::new(keeper).await? else { return Ok(None) };
        snapshot.always_compacts = always_compacts;
        let filled = snapshot.read_tables(keeper).await?;
        snapshot.copy_tables(keeper, filled).await?;
        let sequences = snapshot.read_sequences(keeper).await?;
        snapshot.prepare_counters(keeper, &sequences).await?;
        snapshot.counters = counters(keeper).await?;
        Ok(Some(snapshot))
    }

    /// Returns their oids, with commas between them.
    async fn read_sequences(&mut self, keeper: &mut Connection) -> Result<String, Failure> {
        let sequences = keeper.query(SEQUENCES).await?;
        for chunk in sequences.chunks(100) {
            let states =
                chunk.iter().map(|row| format!("select {}, last_value, is_called from {}", row[0], row[1]));
            let states = keeper.query(&join(states, " union all ")).await?;
            self.sequences.extend(states.iter().map(|state| format!("setval({})", state.join(", "))));
        }
        Ok(join(sequences.iter().map(|row| &row[0]), ","))
    }

    /// Returns the index and the columns of each table that may have rows.
    async fn read_tables(&mut self, keeper: &mut Connection) -> Result<Vec<(usize, String)>, Failure> {
        let mut filled = Vec::new();
        for row in keeper.query(TABLES).await? {
            let Ok([oid, sql, has_pages, columns, estimates, is_measured]) = <[String; 6]>::try_from(row)
            else {
                continue;
            };
            filled.extend((has_pages == "true").then_some((self.tables.len(), columns)));
            self.tables.push(Table {
                oid,
                sql,
                estimates: estimates.split(' ').filter_map(|number| number.parse().ok()).collect(),
                is_measured: is_measured == "true",
                has_autovacuum: true,
                row_bytes: ROW_BYTES_MIN,
                ..Table::default()
            });
        }
        let indexes: HashMap<String, usize> =
            self.tables.iter().map(|table| table.oid.clone()).zip(0..).collect();
        for row in keeper.query(REFERENCES).await? {
            if let (Some(referenced), Some(referring)) = (indexes.get(&row[0]), indexes.get(&row[1])) {
                self.tables[*referenced].referrers.push(*referring);
            }
        }
        // 44 has the bits of INSERT, DELETE and TRUNCATE.
        let switches = format!(
            "select oid, 'disable ' || name, 'enable ' || case mode when 'A' then 'always ' when 'R' then 'replica ' else '' end || name
             from (
                 select tgrelid, format('trigger %I', tgname), tgenabled from pg_trigger
                 where not tgisinternal and tgtype & 44 <> 0
                 union all select ev_class, format('rule %I', rulename), ev_enabled from pg_rewrite
             ) code (oid, name, mode) where mode in ('A', {FIRES})
             union all select oid, 'no force row level security', 'force row level security' from pg_class
             where relforcerowsecurity and row_security_active(oid)"
        );
        for row in keeper.query(&switches).await? {
            if let Some(index) = indexes.get(&row[0]) {
                self.tables[*index].switches.push((row[1].clone(), row[2].clone()));
            }
        }
        Ok(filled)
    }

    async fn copy_tables(
        &mut self,
        keeper: &mut Connection,
        filled: Vec<(usize, String)>,
    ) -> Result<(), Failure> {
        for (index, columns) in filled {
            if self.tables[index].is_undone {
                continue;
            }
            let (sql, saved) = (self.tables[index].sql.clone(), format!("pg_temp.interleave_saved_{index}"));
            let only = BTreeSet::from([index]);
            let copy = format!(
                "{} create table {saved} as select {columns} from only {sql}; {} select count(*) from {saved}",
                self.begin(&only),
                self.commit(&only)
            );
            let table = &mut self.tables[index];
            table.rows = keeper.query(&copy).await?.concat().concat().parse().unwrap_or_default();
            table.versions = table.rows;
            table.fill = (table.rows > 0)
                .then(|| format!("insert into {sql} ({columns}) overriding system value table {saved}"));
        }
        Ok(())
    }

    /// Autovacuum writes `pg_statistic`, and other databases write the shared catalogs.
    async fn prepare_counters(&self, keeper: &mut Connection, sequences: &str) -> Result<(), Failure> {
        const WRITES: &str =
            "pg_stat_get_tuples_inserted(o) + pg_stat_get_tuples_updated(o) + pg_stat_get_tuples_deleted(o)";
        let tables = join(self.tables.iter().map(|table| &table.oid), ",");
        let rest = format!(
            "select oid from pg_class where relkind in ('r', 'm') and relpersistence <> 't' and not relisshared
             and oid <> all('{{{tables}}}') and oid not in ('pg_statistic'::regclass, 'pg_statistic_ext_data'::regclass)"
        );
        let rest = keeper.query(&rest).await?.concat().join(",");
        let prepare = format!(
            "set stats_fetch_consistency = none; prepare interleave_counters as select
             array_to_string(array(select {WRITES} from unnest('{{{tables}}}'::oid[]) o), ' '),
             array_to_string(array(select pg_stat_get_blocks_fetched(o) from unnest('{{{sequences}}}'::oid[]) o), ' '),
             (select sum({WRITES}) from unnest('{{{rest}}}'::oid[]) o); {REPORT_WRITES}"
        );
        keeper.query(&prepare).await.map(drop)
    }

    /// Adds what was written since the last look. Tells whether the catalog was.
    async fn look(&mut self, keeper: &mut Connection) -> Result<bool, Failure> {
        keeper.query(REPORT_WRITES).await?;
        let before = std::mem::replace(&mut self.counters, counters(keeper).await?);
        for ((table, now), before) in self.tables.iter_mut().zip(&self.counters.tables).zip(before.tables) {
            table.written += now.abs_diff(before);
        }
        let sequences = self.counters.sequences.iter().zip(&before.sequences).enumerate();
        self.used_sequences
            .extend(sequences.filter(|(_, (now, before))| now != before).map(|(index, _)| index));
        Ok(self.counters.rest != before.rest)
    }

    pub(crate) async fn written(
        &mut self,
        keeper: &mut Connection,
    ) -> Result<Option<BTreeSet<String>>, Failure> {
        if !self.is_counted {
            self.has_schema_changed |= self.look(keeper).await?;
        }
        if self.has_schema_changed && self.layout.is_some() {
            // TRUNCATE writes the catalog too, and counts no rows.
            self.suspect_all();
            self.has_schema_changed = self.layout != Some(keeper.query(LAYOUT).await?);
        }
        let written = self.tables.iter().filter(|table| table.written > 0).map(|table| table.sql.clone());
        Ok((!self.has_schema_changed).then(|| written.collect()))
    }

    pub(crate) async fn excuse_catalog(&mut self, keeper: &mut Connection) -> Result<(), Failure> {
        self.look(keeper).await.map(drop)
    }

    pub(crate) async fn restore(
        &mut self,
        scratch: &mut Scratch,
        keeper: &mut Connection,
    ) -> Result<bool, Failure> {
        if self.written(keeper).await?.is_none() {
            return Ok(false);
        }
        if self.is_counted {
            let calls = self.sequences.join(", ");
            let sequences = if calls.is_empty() { calls } else { format!("select {calls};") };
            return Ok(self.refill(scratch, keeper, &sequences).await?.is_some());
        }
        let sequences = std::mem::take(&mut self.used_sequences);
        let mut sql =
            String::from_iter(sequences.iter().map(|index| format!("select {};", self.sequences[*index])));
        sql.push_str(REPORT_WRITES);
        let Some(chosen) = self.refill(scratch, keeper, &sql).await? else { return Ok(false) };
        let before = std::mem::replace(&mut self.counters, counters(keeper).await?);
        let mut totals = before.tables.iter().zip(&self.counters.tables).enumerate();
        Ok(self.layout.is_some()
            || totals.all(|(index, (before, now))| before == now || chosen.contains(&index)))
    }

    /// Restores all sequences and the `written` tables, each with its count of changes. `undo` restores those that were
    /// not copied: it runs while the others are empty, and while none of the written tables runs the user's code.
    pub(crate) async fn restore_with_log(
        &mut self,
        scratch: &mut Scratch,
        keeper: &mut Connection,
        written: impl IntoIterator<Item = (u32, usize)>,
        undo: &str,
    ) -> Result<(), Failure> {
        for (oid, changes) in written {
            if let Some(index) = self.index_of(oid) {
                self.tables[index].written += changes;
            }
        }
        self.refill(scratch, keeper, &format!("{undo}; execute interleave_sequences;")).await.map(drop)
    }

    /// Empties the written tables, runs `between`, and copies their rows back. Returns the tables that it changed.
    async fn refill(
        &mut self,
        scratch: &mut Scratch,
        keeper: &mut Connection,
        between: &str,
    ) -> Result<Option<BTreeSet<usize>>, Failure> {
        let (undone, mut chosen): (BTreeSet<usize>, BTreeSet<usize>) = (0..self.tables.len())
            .filter(|index| self.tables[*index].written > 0)
            .partition(|index| self.tables[*index].is_undone);
        if self.checks_keys {
            chosen = self.with_referrers(chosen, |table| table.rows > 0);
        }
        for index in &chosen {
            let table = &mut self.tables[*index];
            table.written_max = table.written_max.max(table.written);
            table.versions += table.written;
        }
        if !self.refill_at_once(keeper, &chosen, between).await? {
            let delete = self.delete(&chosen);
            let crowded = self.crowded(&chosen, &keeper.query(&delete).await?.concat());
            if !crowded.is_empty() {
                keeper.query(&self.commit(&chosen)).await?;
                let Some(emptied) = self.compact(scratch, keeper, crowded, &chosen).await? else {
                    return Ok(None);
                };
                emptied.iter().for_each(|index| self.tables[*index].versions = 0);
                chosen.extend(emptied);
                keeper.query(&self.begin(&chosen)).await?;
            }
            let (switch_off, fill) = (self.switch(&undone, |(off, _)| off), self.fill(&chosen));
            chosen.extend(undone);
            keeper.query(&format!("{switch_off}{between}{fill}{}", self.commit(&chosen))).await?;
        }
        for index in &chosen {
            let table = &mut self.tables[*index];
            table.versions += table.rows;
            table.written = 0;
        }
        Ok(Some(chosen))
    }

    /// Refills in one round trip, unless a table is known to be crowded. Tells whether that was enough: the deleted rows
    /// may be larger than all earlier ones.
    async fn refill_at_once(
        &mut self,
        keeper: &mut Connection,
        chosen: &BTreeSet<usize>,
        between: &str,
    ) -> Result<bool, Failure> {
        if !self.is_counted
            || self.always_compacts
            || chosen.iter().any(|index| self.tables[*index].is_crowded())
        {
            return Ok(false);
        }
        let delete = self.delete(chosen);
        let fill = format!("{between}{}{}", self.fill(chosen), self.commit(chosen));
        let sizes = keeper.query_pair([&delete, &fill]).await?.concat();
        Ok(self.crowded(chosen, &sizes).is_empty())
    }

    /// The SQL that begins a transaction and deletes all rows. It returns each table's largest row and its pages.
    fn delete(&mut self, chosen: &BTreeSet<usize>) -> String {
        let mut sql = self.begin(chosen);
        for index in chosen {
            let table = &mut self.tables[*index];
            if std::mem::take(&mut table.has_autovacuum) {
                sql.push_str(&format!("alter table {} set (autovacuum_enabled = false);", table.sql));
            }
        }
        if !chosen.is_empty() {
            let deletes = chosen.iter().map(|index| {
                format!(
                    "d{index} (bytes) as (delete from only {} gone returning pg_column_size(gone.*))",
                    self.tables[*index].sql
                )
            });
            let sizes = chosen.iter().map(|index| {
                let oid = &self.tables[*index].oid;
                format!("(select max(bytes) from d{index}), pg_relation_size({oid}) / {PAGE_BYTES}")
            });
            let delete = format!("with {} select {};", join(deletes, ", "), join(sizes, ", "));
            sql.push_str(&self.planned_once(delete));
        }
        sql
    }

    /// One statement that copies the rows of all these tables back, so that foreign keys are checked only at its end.
    fn fill(&mut self, chosen: &BTreeSet<usize>) -> String {
        let fills = chosen
            .iter()
            .filter_map(|index| Some(format!("i{index} as ({})", self.tables[*index].fill.as_ref()?)));
        let fills = join(fills, ", ");
        if fills.is_empty() { fills } else { self.planned_once(format!("with {fills} select;")) }
    }

    /// Runs a statement as a prepared one, because planning it takes longer than running it. The result must be sent.
    fn planned_once(&mut self, sql: String) -> String {
        if let Some(index) = self.prepared.iter().position(|known| *known == sql) {
            return format!("execute interleave_restore_{index};");
        }
        let index = self.prepared.len();
        if !self.is_counted || index == PREPARED_MAX {
            return sql;
        }
        let first_use =
            format!("prepare interleave_restore_{index} as {sql} execute interleave_restore_{index};");
        self.prepared.push(sql);
        first_use
    }

    /// Takes the result of [`Self::delete`], and returns the tables that may have no room for another run.
    fn crowded(&mut self, chosen: &BTreeSet<usize>, sizes: &[String]) -> BTreeSet<usize> {
        let mut crowded = BTreeSet::new();
        for (index, [bytes, pages]) in chosen.iter().zip(sizes.as_chunks().0) {
            let table = &mut self.tables[*index];
            table.row_bytes = table.row_bytes.max(bytes.parse().unwrap_or_default());
            // Inserts at the same moment may each add a page. The order of new rows then depends on their connections.
            let has_spread = self.pause_log.is_some() && pages.parse().is_ok_and(|pages: usize| pages > 1);
            if table.is_crowded() || self.always_compacts || has_spread {
                crowded.insert(*index);
            }
            table.must_compact = false;
        }
        crowded
    }

    /// Frees the dead rows of emptied tables, and returns the tables that have no pages now.
    ///
    /// TRUNCATE must include every table that refers to them, which may be most of a real schema. VACUUM need not, but it
    /// tells the planner that the table is empty, which turns index scans into table scans; a superuser can undo that.
    async fn compact(
        &self,
        scratch: &mut Scratch,
        keeper: &mut Connection,
        crowded: BTreeSet<usize>,
        emptied: &BTreeSet<usize>,
    ) -> Result<Option<BTreeSet<usize>>, Failure> {
        let all = self.with_referrers(crowded.clone(), |_| true);
        let is_measured = all.iter().any(|index| self.tables[*index].is_measured);
        if !self.checks_keys && scratch.is_superuser && (is_measured || !all.is_subset(emptied)) {
            let tables = || crowded.iter().map(|index| &self.tables[*index]);
            keeper
                .query(&format!("vacuum (index_cleanup on) {}", join(tables().map(|table| &table.sql), ", ")))
                .await?;
            let sizes = join(tables().map(|table| format!("pg_relation_size({})", table.oid)), " + ");
            if keeper.query(&format!("select {sizes}")).await?.concat() == ["0"] {
                scratch
                    .set_estimates(&Vec::from_iter(tables().flat_map(|table| table.estimates.clone())))
                    .await?;
                return Ok(Some(crowded));
            }
        }
        let can_set_up_again = self.layout.is_none() && self.pause_log.is_none();
        if is_measured && can_set_up_again {
            return Ok(None);
        }
        // TRUNCATE would take rows of which there is no copy.
        if all.iter().any(|index| self.tables[*index].is_undone) {
            return Ok(Some(BTreeSet::new()));
        }
        let names = join(all.iter().map(|index| format!("only {}", self.tables[*index].sql)), ", ");
        // CASCADE adds the partitioned tables, which have no rows of their own.
        keeper
            .query(&format!("{} truncate {names} cascade; {}", self.begin(&all), self.commit(&all)))
            .await?;
        Ok(Some(all))
    }

    fn with_referrers(
        &self,
        mut chosen: BTreeSet<usize>,
        counts: impl Fn(&Table) -> bool,
    ) -> BTreeSet<usize> {
        let mut unvisited = Vec::from_iter(chosen.iter().copied());
        while let Some(index) = unvisited.pop() {
            let referrers = self.tables[index].referrers.iter().copied();
            unvisited.extend(
                referrers.filter(|referrer| counts(&self.tables[*referrer]) && chosen.insert(*referrer)),
            );
        }
        chosen
    }

    /// Begins a transaction in which these tables run none of the script's code.
    fn begin(&self, chosen: &BTreeSet<usize>) -> String {
        let pause_log = self.pause_log.as_deref().unwrap_or_default();
        format!("begin; set constraints all immediate; {pause_log}; {}", self.switch(chosen, |(off, _)| off))
    }

    fn commit(&self, chosen: &BTreeSet<usize>) -> String {
        format!("{} commit;", self.switch(chosen, |(_, on)| on))
    }

    fn switch(&self, chosen: &BTreeSet<usize>, part: fn(&(String, String)) -> &String) -> String {
        let tables =
            chosen.iter().map(|index| &self.tables[*index]).filter(|table| !table.switches.is_empty());
        tables
            .map(|table| {
                format!("alter table only {} {};", table.sql, join(table.switches.iter().map(part), ", "))
            })
            .collect()
    }
}

async fn counters(keeper: &mut Connection) -> Result<Counters, Failure> {
    let lists = keeper.query("execute interleave_counters").await?.concat();
    let list = |index: usize| {
        let numbers = lists.get(index).into_iter().flat_map(|list| list.split(' '));
        numbers.filter_map(|number| number.parse().ok()).collect()
    };
    Ok(Counters { tables: list(0), sequences: list(1), rest: list(2) })
}

fn join(parts: impl Iterator<Item = impl Into<String>>, separator: &str) -> String {
    parts.map(Into::into).collect::<Vec<String>>().join(separator)
}
