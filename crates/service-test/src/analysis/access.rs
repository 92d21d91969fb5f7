//! Tells which steps of a run conflict, by the rows that they read, wrote and locked.
//!
//! If two adjacent steps are not reported, swapping them gives the same results, waits and final rows, up to a renaming of
//! generated values. Whatever is not understood conflicts by table, or with everything.
//!
//! The modules, from the bottom: `filter` (which rows a condition may match), `effects` (what tokens show),
//! `schema`, `query` (what a parsed statement shows), `statement` (both together), `run` (the reads and locks of each
//! step), `conflicts` and `order` (the pairs), `exclusion` (those that a lock keeps apart), `lookups` (how ids are used),
//! `meetings` (whose writes a statement saw), and `routines` (code inside which we cannot switch).

mod brokers;
mod commands;
mod conflicts;
mod effects;
mod exclusion;
mod filter;
mod lookups;
mod meetings;
mod order;
mod query;
mod routines;
mod run;
mod schema;
mod statement;
#[cfg(test)]
mod tests;

use std::collections::BTreeSet;
use std::rc::Rc;

use conflicts::Pairs;
use exclusion::Exclusions;
pub(crate) use lookups::NamedColumn;
pub(crate) use meetings::Meeting;
use routines::History;
use run::Run;
pub(crate) use schema::Schema;
use statement::{Access, Command, Statements};

use crate::step::ids::{ChannelId, ColumnId, DatabaseId, StepId};
use crate::step::rows::RowChange;
use crate::step::{Statement, Steps};

/// Analyses what the statements of one test read, write and lock, and which of them conflict.
pub(crate) struct Analysis {
    schema: Schema,
    invariants: Vec<Rc<Access>>,
    statements: Statements,
    /// The transactions of the run that was analysed last, for [`Self::hides_steps`].
    history: History,
}

impl Analysis {
    /// Creates the analysis. Each of `invariants` is a database and the invariant's SQL.
    pub(crate) fn new(schema: Schema, invariants: &[(DatabaseId, &str)]) -> Self {
        let accesses = |(database, sql): &(DatabaseId, &str)| Access::of_source(&schema.of(*database), sql);
        let invariants = invariants.iter().flat_map(accesses).collect();
        Self { schema, invariants, statements: Statements::default(), history: History::default() }
    }

    /// The pairs of steps whose order may matter, sorted, each with its lower index first. The two steps
    /// belong to different actors, or to different connections of one actor.
    pub(crate) fn conflicts(&mut self, steps: &Steps) -> Vec<(StepId, StepId)> {
        self.pairs(steps, |_, pairs| pairs)
    }

    /// The conflicting pairs of steps, except those that a common exclusive lock keeps apart.
    pub(crate) fn races(&mut self, steps: &Steps) -> Vec<(StepId, StepId)> {
        self.pairs(steps, |run, mut pairs| {
            let exclusions = Exclusions::new(run);
            pairs.retain(|(earlier, later)| !exclusions.separate(*earlier, *later));
            pairs
        })
    }

    /// The committed writes of other actors that each statement met.
    pub(crate) fn meetings(&mut self, steps: &Steps) -> Vec<Meeting> {
        meetings::find(&Run::new(&self.schema, &mut self.statements, steps))
    }

    fn pairs(
        &mut self,
        steps: &Steps,
        select: impl FnOnce(&Run, Vec<(StepId, StepId)>) -> Vec<(StepId, StepId)>,
    ) -> Vec<(StepId, StepId)> {
        let run = Run::new(&self.schema, &mut self.statements, steps);
        let mut pairs = Pairs::new(&run);
        let contentions = conflicts::find(&run, &mut pairs);
        commands::find(&run, &mut pairs);
        brokers::find(&run, &mut pairs);
        order::find(&run, &self.invariants, &mut pairs);
        self.history = History::new(&run, &contentions);
        select(&run, pairs.into_sorted())
    }

    /// Records an unscheduled statement such as PREPARE. An unknown EXECUTE would conflict with everything.
    pub(crate) fn note_local(&mut self, database: DatabaseId, connection: ChannelId, source: &Rc<str>) {
        self.statements.parts(&self.schema.of(database), connection, source, &[]);
    }

    /// The oids of the tables that a statement may read, also through views, functions and partitions. None
    /// if it may read anything.
    pub(crate) fn tables_read(&mut self, database: DatabaseId, source: &Rc<str>) -> Option<BTreeSet<u32>> {
        let mut oids = BTreeSet::new();
        for access in self.statements.accesses(&self.schema.of(database), source).iter() {
            let refers_to_another = matches!(access.command, Command::Fetch(_) | Command::Execute(..));
            if refers_to_another || self.statements.is_opaque(access) {
                return None;
            }
            let upserts = access.insertions.iter().filter(|insertion| insertion.on_conflict.is_some());
            let tables = access.scans.iter().map(|scan| scan.table).chain(upserts.map(|upsert| upsert.table));
            oids.extend(tables.flat_map(|table| &self.schema.tables[table].oids));
        }
        Some(oids)
    }

    /// The tables of the schema that a query reads, also through views and functions. Each table is given as its own oid
    /// and those of its partitions. Unlike [`Self::tables_read`], this leaves out what it does not understand.
    pub(crate) fn known_tables_read(&self, database: DatabaseId, sql: &str) -> BTreeSet<&[u32]> {
        let accesses = Access::of_source(&self.schema.of(database), sql);
        let scans = accesses.iter().flat_map(|access| &access.scans);
        scans.map(|scan| &self.schema.tables[scan.table].oids[..]).collect()
    }

    /// Whether the statement's conditions may match the old or the new row, and it uses a column that
    /// changed.
    pub(crate) fn may_read(&mut self, statement: &Statement, change: &RowChange) -> bool {
        let Some(written) = self.schema.written(change) else { return true };
        let table = &self.schema.tables[written.table];
        let changed = |column: &ColumnId| written.changed.contains(column);
        let parts = self.statements.parts(
            &self.schema.of(statement.database),
            statement.connection,
            &statement.source,
            &statement.parameters,
        );
        parts.iter().any(|part| {
            let mut scans = part.access.scans.iter().filter(|scan| scan.table == written.table);
            let sees_change = |scan: &query::Scan| {
                let uses = |column: ColumnId| part.access.uses(scan, &table.columns[column].name);
                let is_noticed = !written.is_update() || table.columns.keys().filter(changed).any(uses);
                is_noticed && written.may_match(&scan.condition.bind(table, &part.parameters))
            };
            part.is_opaque || scans.any(sees_change)
        })
    }

    /// Describes a race that may hide inside this statement, in a routine or trigger where the scheduler
    /// cannot switch sessions.
    ///
    /// Call it after [`Self::conflicts`] of the statement's run, which shows who else writes, which locks
    /// serialise, and which triggers a commit fires.
    pub(crate) fn hides_steps(&mut self, statement: &Statement) -> Option<String> {
        let parts = self.statements.parts(
            &self.schema.of(statement.database),
            statement.connection,
            &statement.source,
            &statement.parameters,
        );
        routines::hides_steps(&self.schema, &self.history, statement, &parts)
    }
}
