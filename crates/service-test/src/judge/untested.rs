//! Finds the invariants that no run could have broken, because no run changed what they read.
//!
//! Such an invariant may be right to stay true, as in "nothing is refunded". It may also be about the work of a
//! timer that was too slow to fire during the search. `explore::slow_timers` tells the two apart.

use std::collections::BTreeSet;
use std::fmt;
use std::rc::Rc;

use fake_brokers::Act;

use super::baseline;
use crate::file::Invariant;
use crate::step::StepBody;
use crate::step::rows::TableInfo;
use crate::step::tokens::words;
use crate::world::World;

/// Something that an invariant reads, and that the processes under test can change.
#[derive(Debug, Clone)]
pub(crate) enum Source {
    Calls,
    Published,
    /// A table, or the partitions of one.
    Table(Vec<Rc<TableInfo>>),
}

impl fmt::Display for Source {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Calls => out.write_str("interleave.calls"),
            Self::Published => out.write_str("interleave.published"),
            Self::Table(parts) => out.write_str(parts.first().map_or("a table", |table| &table.name)),
        }
    }
}

/// The tables that a set of steps has written, and whether one of those steps made a call or published a message.
#[derive(Default)]
pub(crate) struct Changes {
    /// The oids of the tables that were written.
    tables: BTreeSet<u32>,
    has_call: bool,
    has_publish: bool,
}

/// An invariant, and those of its sources that no run has changed.
pub(crate) struct Untested {
    pub invariant: Invariant,
    /// Never empty.
    pub sources: Vec<Source>,
}

impl Changes {
    pub(crate) fn add(&mut self, step: &StepBody) {
        match step {
            StepBody::Statement(statement) => {
                self.tables.extend(statement.changes.iter().map(|change| change.table.oid));
            }
            StepBody::Broker(step) => self.has_publish |= step.act == Act::Publish,
            _ => self.has_call |= step.outside_call().is_some(),
        }
    }

    pub(crate) fn include(&self, source: &Source) -> bool {
        match source {
            Source::Calls => self.has_call,
            Source::Published => self.has_publish,
            Source::Table(parts) => parts.iter().any(|table| self.tables.contains(&table.oid)),
        }
    }

    /// The first source of an invariant that these changes leave alone.
    pub(super) fn first_unchanged(&self, world: &World, invariant: &Invariant) -> Option<Source> {
        sources_of(world, invariant).into_iter().find(|source| !self.include(source))
    }

    /// The invariants that read something which has not changed.
    ///
    /// A table of prices counts too. From the runs alone, it looks just like a table that only a timer writes.
    pub(crate) fn untested(&self, world: &World) -> Vec<Untested> {
        let mut untested = Vec::new();
        for invariant in &world.file.invariants {
            let mut sources = sources_of(world, invariant);
            sources.retain(|source| !self.include(source));
            if !sources.is_empty() {
                untested.push(Untested { invariant: invariant.clone(), sources });
            }
        }
        untested
    }
}

/// Everything that the verdict rests on.
///
/// A request of `[[after]]` may read any table, and a test without an invariant compares them all.
pub(crate) fn judged_sources(world: &World) -> Vec<Source> {
    let file = &world.file;
    let mut sources: Vec<_> =
        file.invariants.iter().flat_map(|invariant| sources_of(world, invariant)).collect();
    if file.invariants.is_empty() || !file.after.is_empty() {
        let tables = world.testbed.database.tables();
        let compared = tables.all().iter().filter(|table| baseline::matters(world, table));
        sources.extend(compared.map(|table| Source::Table(vec![Rc::clone(table)])));
    }
    sources
}

/// Whether an invariant reads one of the lists in the schema `interleave`, such as `calls`.
fn reads_list(invariant: &Invariant, list: &str) -> bool {
    let words: Vec<_> = words(&invariant.sql.text).collect();
    words.windows(2).any(|pair| pair == ["interleave", list])
}

/// The lists and tables that an invariant reads, also through views and functions.
fn sources_of(world: &World, invariant: &Invariant) -> Vec<Source> {
    let mut sources = Vec::new();
    if reads_list(invariant, "calls") {
        sources.push(Source::Calls);
    }
    if reads_list(invariant, "published") {
        sources.push(Source::Published);
    }
    let tables = world.testbed.database.tables();
    for oids in world.testbed.analysis.known_tables_read(invariant.database, &invariant.sql.text) {
        let parts: Vec<_> = tables.all().iter().filter(|table| oids.contains(&table.oid)).cloned().collect();
        if !parts.is_empty() {
            sources.push(Source::Table(parts));
        }
    }
    sources
}
