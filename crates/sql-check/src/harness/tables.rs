//! Reads the state that a run has left.

use std::collections::HashMap;

use text::clip_to;

use super::{Harness, connected};
use crate::database::words::Words;
use crate::database::{Answer, Cause, Hints, Keep, SqlError};
use crate::failure::{Place, clip};
use crate::limits::{GLANCE_CHARACTERS_MAX, GLANCE_ROWS_MAX, GLANCE_TABLES_MAX, ROWS_MAX, TABLES_BYTES_MAX};
use crate::syntax::statement::Kind;
use crate::{Database, Failure, Table};

#[derive(Default)]
pub(super) struct Cache {
    /// By query: the rows that the setup gives a table, and their size.
    unwritten: HashMap<String, (Table, usize)>,
}

impl Harness<'_> {
    /// The rows of all tables: all of them if `whole`, and else as many as a report shows.
    pub(crate) async fn tables(&mut self, whole: bool) -> Result<Vec<Table>, Failure> {
        self.end_sessions().await?;
        let written = match &mut self.snapshot {
            Some(snapshot) => snapshot.written(connected(&mut self.keeper)?).await?,
            None => None,
        };
        if written.is_none() && self.conflicts.opaque.is_some() && self.may_change_tables() {
            self.read_catalog().await?;
        }
        let only = if self.script.database == Database::Postgres { "only " } else { "" };
        let limit = if whole { String::new() } else { format!(" limit {}", ROWS_MAX + 1) };
        let (mut tables, mut bytes) = (Vec::new(), 0);
        for index in 0..self.catalog.relations.len() {
            let relation = &self.catalog.relations[index];
            if !relation.has_rows {
                continue;
            }
            let query = format!("select * from {only}{}{limit}", relation.sql);
            let is_unwritten = written.as_ref().is_some_and(|written| !written.contains(&relation.sql));
            let (table, size) = match self.tables.unwritten.get(&query).filter(|_| is_unwritten) {
                Some(known) => known.clone(),
                None => {
                    let read = self.read_table(relation.name.clone(), &query).await?;
                    self.tables.unwritten.extend(is_unwritten.then(|| (query, read.clone())));
                    read
                }
            };
            bytes += size;
            if bytes > TABLES_BYTES_MAX {
                let cause = format!("the tables are larger than the limit of {} MiB", TABLES_BYTES_MAX >> 20);
                return Err(self.unreadable(&table.name, &cause));
            }
            tables.push(table);
        }
        Ok(tables)
    }

    /// The first committed rows of the first tables, while sessions may be in transactions. No step may follow.
    ///
    /// It reads nothing if it could have to wait for a session's lock, and stops at a table that it cannot read.
    pub(crate) async fn committed_rows(&mut self) -> Vec<Table> {
        const HARMLESS: [&str; 5] = ["set", "show", "savepoint", "release", "rollback"];
        let may_lock_table = self.script.statements().any(|statement| {
            let is_harmless = HARMLESS.iter().any(|verb| statement.starts_with(&[verb]));
            (statement.kind == Kind::Other && !is_harmless) || statement.starts_with(&["truncate"])
        });
        if may_lock_table || !self.catalog.functions.is_empty() {
            return Vec::new();
        }
        let readable = self.catalog.relations.iter().filter(|table| table.has_rows && !table.hides_rows);
        let names: Vec<(String, String)> =
            readable.take(GLANCE_TABLES_MAX).map(|table| (table.name.clone(), table.sql.clone())).collect();
        let only = if self.script.database == Database::Postgres { "only " } else { "" };
        let mut tables = Vec::new();
        for (name, sql) in names {
            let query = format!("select * from {only}{sql} limit {}", GLANCE_ROWS_MAX + 1);
            let Ok((table, _)) = self.read_table(name, &query).await else { break };
            tables.push(glance(table));
        }
        tables
    }

    async fn read_table(&mut self, name: String, query: &str) -> Result<(Table, usize), Failure> {
        let answer = self.read_all_rows(query, Hints::own(Kind::Read, Keep::Table)).await?;
        if let Some(cause) = answer.error.as_ref().map(SqlError::to_string) {
            return Err(self.unreadable(&name, &cause));
        }
        let bytes = answer.bytes + answer.columns.iter().map(String::len).sum::<usize>();
        Ok((sorted_table(name, answer), bytes))
    }

    fn unreadable(&self, table: &str, cause: &str) -> Failure {
        let place = self.script.setup.first().map_or(Place::START, |first| first.place);
        place.error(format!("the rows of {} cannot be read: {cause}", clip(table))).into()
    }

    /// Runs a query from which row security hides nothing. Forced policies are lifted in a transaction that rolls back.
    pub(super) async fn read_all_rows(&mut self, sql: &str, hints: Hints) -> Result<Answer, Failure> {
        let lift = self.lifted_policies(sql);
        if lift.is_empty() {
            return self.execute(sql, hints).await;
        }
        self.end_sessions().await?;
        if let Some(snapshot) = &mut self.snapshot {
            snapshot.written(connected(&mut self.keeper)?).await?;
        }
        connected(&mut self.keeper)?.query(&format!("begin; {lift}")).await?;
        let answer = self.execute(sql, hints).await?;
        if answer.error.as_ref().is_none_or(|error| error.cause != Cause::Script) {
            connected(&mut self.keeper)?.query("rollback").await?;
            if let Some(snapshot) = &mut self.snapshot {
                snapshot.excuse_catalog(connected(&mut self.keeper)?).await?;
            }
        }
        Ok(answer)
    }

    /// A view or a function may read any table.
    fn lifted_policies(&self, sql: &str) -> String {
        let relations = &self.catalog.relations;
        if !relations.iter().any(|relation| relation.hides_rows) {
            return String::new();
        }
        let words = Words::of([sql]);
        let reads_any = self.catalog.functions.iter().any(|function| words.has(function))
            || relations.iter().any(|relation| !relation.has_rows && words.has(&relation.word));
        let hidden = relations
            .iter()
            .filter(|relation| relation.hides_rows && (reads_any || words.has(&relation.word)));
        hidden
            .map(|relation| format!("alter table if exists {} no force row level security;", relation.sql))
            .collect()
    }

    /// DDL, or a function or procedure of the script, may add and remove tables.
    fn may_change_tables(&self) -> bool {
        !self.catalog.functions.is_empty()
            || self.script.statements().any(|statement| statement.kind == Kind::Other)
    }
}

pub(crate) fn sorted_table(name: String, answer: Answer) -> Table {
    let mut rows = answer.text_rows();
    // By length first, so that whole numbers are in order.
    rows.sort_by_cached_key(|row| {
        row.iter().map(|cell| cell.clone().map(|text| (text.len(), text))).collect::<Vec<_>>()
    });
    Table { name, columns: answer.columns, rows, truncated: false }
}

/// Cuts a table down to what is shown beside the steps of a run.
pub(crate) fn glance(mut table: Table) -> Table {
    table.truncated |= table.rows.len() > GLANCE_ROWS_MAX;
    table.rows.truncate(GLANCE_ROWS_MAX);
    for text in table.rows.iter_mut().flatten().flatten() {
        *text = clip_to(text, GLANCE_CHARACTERS_MAX);
    }
    table
}

/// Cuts tables down to what a report shows.
pub(crate) fn shorten(mut tables: Vec<Table>) -> Vec<Table> {
    for table in &mut tables {
        table.truncated = table.rows.len() > ROWS_MAX;
        table.rows.truncate(ROWS_MAX);
    }
    tables
}
