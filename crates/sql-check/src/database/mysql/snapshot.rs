//! Restores the tables that the sessions can write: those that they name, and those that triggers, routines, views and
//! cascades reach from there.
//!
//! It truncates them, because deleted rows stay until InnoDB purges them, and until then change which gaps are locked.

use std::collections::BTreeSet;

use super::Connection;
use crate::database::catalog::Catalog;
use crate::database::snapshot::Workload;
use crate::database::words::Words;
use crate::value::quote;
use crate::{Database, Failure};

/// With one of these, code may change the schema, or build the name of a table.
const UNTRACEABLE: &str = "create alter drop rename prepare execute";
/// Lets every stored value be written again, a key of 0 included.
const COPY_MODE: &str = "'NO_AUTO_VALUE_ON_ZERO,ALLOW_INVALID_DATES'";

const ROUTINES: &str = "select routine_name, routine_definition from information_schema.routines where routine_schema = database()";
const VIEWS: &str =
    "select table_name, view_definition from information_schema.views where table_schema = database()";
const TRIGGERS: &str = "select event_object_table, action_statement, trigger_name, event_manipulation
    from information_schema.triggers where event_object_schema = database() order by action_order";
const DEFAULTS: &str = "select table_name, column_default from information_schema.columns
    where table_schema = database() and column_default like '%nextval%'";
const TABLES: &str = "select table_name, table_type, engine, auto_increment from information_schema.tables
    where table_schema = database() and table_type <> 'VIEW'";
const CASCADES: &str = "select referenced_table_name, table_name, update_rule in ('CASCADE', 'SET NULL'),
    delete_rule in ('CASCADE', 'SET NULL') from information_schema.referential_constraints where constraint_schema = database()";

#[derive(Default)]
pub(crate) struct Snapshot {
    written: BTreeSet<String>,
    /// Query strings. The text of a trigger ends its string, since it may end with a comment.
    queries: Vec<String>,
}

impl Snapshot {
    pub(crate) async fn take(
        keeper: &mut Connection,
        catalog: &Catalog,
        workload: &Workload,
    ) -> Result<Option<Self>, Failure> {
        let triggers = keeper.query(TRIGGERS).await?;
        let Some(Workload { writes, all }) =
            reach(keeper, workload, &triggers).await?.filter(|_| !catalog.hides_code)
        else {
            return Ok(None);
        };
        let tables = keeper.query(TABLES).await?;
        let is_used =
            |table: &&Vec<String>| writes.has(&table[0]) || table[1] == "SEQUENCE" && all.has(&table[0]);
        let mut names: BTreeSet<String> =
            tables.iter().filter(is_used).map(|table| table[0].clone()).collect();
        add_cascades(keeper, &writes, &mut names).await?;
        let settings = keeper.query("select @@sql_mode, @@collation_connection").await?.concat();
        let mut snapshot = Self::default();
        let (mut sql, mut recreated) =
            (format!("set foreign_key_checks = 0, sql_mode = {COPY_MODE};"), Vec::new());
        keeper.query(&sql).await?;
        let mut is_possible = true;
        for table in tables.iter().filter(|table| names.contains(&table[0])) {
            match (table[1].as_str(), table[2].as_str()) {
                ("SEQUENCE", _) => sql.push_str(&save_sequence(keeper, &identifier(&table[0])).await?),
                ("BASE TABLE", "InnoDB" | "MyISAM" | "Aria" | "MEMORY") => {
                    let saved = format!("interleave_saved_{}", snapshot.written.len());
                    snapshot.written.insert(identifier(&table[0]));
                    let (fill, has_rows) = save_table(keeper, &table[0], &saved, &table[3]).await?;
                    let fired =
                        triggers.iter().filter(|row| has_rows && row[0] == table[0] && row[3] == "INSERT");
                    for trigger in fired.map(|row| identifier(&row[2])) {
                        sql.push_str(&format!("drop trigger {trigger};"));
                        let shown = keeper.query(&format!("show create trigger {trigger}")).await?.concat();
                        let [_, mode, create, _, collation, ..] = &shown[..] else { return Ok(None) };
                        recreated.extend([set(mode, collation), create.clone()]);
                    }
                    sql.push_str(&fill);
                }
                _ => is_possible = false,
            }
        }
        let usual = set(&settings[0], &settings[1]);
        keeper.query(&usual).await?;
        snapshot.queries = if recreated.is_empty() {
            vec![sql + &usual]
        } else {
            [vec![sql], recreated, vec![usual]].concat()
        };
        Ok(is_possible.then_some(snapshot))
    }

    pub(crate) fn written(&self) -> BTreeSet<String> {
        self.written.clone()
    }

    pub(crate) async fn restore(&self, keeper: &mut Connection) -> Result<bool, Failure> {
        for query in &self.queries {
            keeper.query(query).await?;
        }
        Ok(true)
    }
}

/// The workload with the code that it reaches; none if they need not name what is written.
async fn reach(
    keeper: &mut Connection,
    workload: &Workload,
    triggers: &[Vec<String>],
) -> Result<Option<Workload>, Failure> {
    let (routines, views) = (keeper.query(ROUTINES).await?, keeper.query(VIEWS).await?);
    if routines.iter().chain(&views).any(|row| row[1].is_empty()) {
        return Ok(None);
    }
    let defaults = keeper.query(DEFAULTS).await?;
    let code: Vec<&Vec<String>> = routines.iter().chain(&views).chain(triggers).chain(&defaults).collect();
    // A query writes only through the functions that it reaches.
    let (all, mut writes) = (follow(workload.all.clone(), &code), workload.writes.clone());
    for routine in routines.iter().filter(|routine| all.has(&routine[0])) {
        if Words::of([routine[1].as_str()]).has_any(UNTRACEABLE) {
            return Ok(None);
        }
        writes.add(&routine[1]);
    }
    Ok(Some(Workload { writes: follow(writes, &code), all }))
}

/// Adds the text of each piece of code that the words name, until there is no more.
fn follow(mut words: Words, code: &[&Vec<String>]) -> Words {
    let mut left = code.to_vec();
    while let Some(index) = left.iter().position(|row| words.has(&row[0])) {
        words.add(&left.swap_remove(index)[1]);
    }
    words
}

/// A cascade fires no trigger, and cannot change a table that stays empty.
async fn add_cascades(
    keeper: &mut Connection,
    writes: &Words,
    names: &mut BTreeSet<String>,
) -> Result<(), Failure> {
    let (updates, deletes) = (writes.has("update"), writes.has_any("delete replace"));
    let mut cascades = keeper.query(CASCADES).await?;
    // ON DELETE SET NULL is an update, which may cascade further.
    cascades.retain(|row| (updates || deletes) && row[2] == "1" || deletes && row[3] == "1");
    while let Some(index) = cascades.iter().position(|row| names.contains(&row[0])) {
        let child = cascades.swap_remove(index).swap_remove(1);
        if !keeper.query(&format!("select 1 from {} limit 1", identifier(&child))).await?.is_empty() {
            names.insert(child);
        }
    }
    Ok(())
}

/// Copies a table. Returns the SQL that restores it, and whether it has rows.
async fn save_table(
    keeper: &mut Connection,
    name: &str,
    saved: &str,
    next_id: &str,
) -> Result<(String, bool), Failure> {
    let table = identifier(name);
    let mut columns = keeper.query(&format!("show columns from {table}")).await?;
    columns.retain(|column| !column[5].contains(" GENERATED"));
    let counted = columns.iter().find(|column| column[5].contains("auto_increment"));
    let highest =
        counted.map_or("0".into(), |column| format!("coalesce(max({}), 0)", identifier(&column[0])));
    let state = keeper.query(&format!("select count(*), {highest} + 1 from {table}")).await?.concat();
    let (mut sql, has_rows) = (format!("truncate table {table};"), state[0] != "0");
    if has_rows {
        let columns = Vec::from_iter(columns.iter().map(|column| identifier(&column[0]))).join(", ");
        // A table without a key keeps its rows in the order of their insertion, which a scan of an index would lose.
        keeper
            .query(&format!("create temporary table {saved} as select {columns} from {table} use index ()"))
            .await?;
        sql.push_str(&format!("insert into {table} ({columns}) select {columns} from {saved};"));
    }
    if counted.is_some() && state[1] != next_id {
        sql.push_str(&format!("alter table {table} auto_increment = {next_id};"));
    }
    Ok((sql, has_rows))
}

/// MariaDB shows a sequence's next value only by handing it out. Returns the SQL that gives it back.
async fn save_sequence(keeper: &mut Connection, sequence: &str) -> Result<String, Failure> {
    let next = keeper.query(&format!("select nextval({sequence})")).await?.concat().concat();
    let restart = format!("alter sequence {sequence} restart with {next};");
    keeper.query(&restart).await?;
    Ok(restart)
}

fn set(mode: &str, collation: &str) -> String {
    format!(
        "set sql_mode = {}, collation_connection = {}",
        quote(mode, Database::Mysql),
        quote(collation, Database::Mysql)
    )
}

fn identifier(name: &str) -> String {
    format!("`{}`", name.replace('`', "``"))
}
