//! The subject of a test: the tables that its invariants read, and the calls and publishes.

use std::collections::{BTreeSet, HashMap};
use std::rc::Rc;

use crate::limits::CACHED_MAX;
use crate::step::StepBody;
use crate::step::ids::DatabaseId;
use crate::step::tokens::words;
use crate::world::Testbed;

#[derive(Clone, Default)]
pub(super) struct Subject {
    tables: BTreeSet<u32>,
    /// Maps a statement hash to the invariants' tables that it uses, also through functions or triggers.
    used: HashMap<u64, BTreeSet<u32>>,
}

pub(crate) fn tables_named(testbed: &Testbed, words: impl Iterator<Item = String>) -> BTreeSet<u32> {
    let words: BTreeSet<_> = words.map(|word| word.to_lowercase()).collect();
    let is_named = |name: &str| {
        words.contains(&name.rsplit('.').next().unwrap_or(name).trim_matches('"').to_lowercase())
    };
    let tables = testbed.database.tables();
    tables.all().iter().filter(|table| is_named(&table.name)).map(|table| table.oid).collect()
}

fn tables_in(testbed: &mut Testbed, database: DatabaseId, sql: &Rc<str>) -> BTreeSet<u32> {
    &testbed.analysis.tables_read(database, sql).unwrap_or_default() | &tables_named(testbed, words(sql))
}

impl Subject {
    pub(super) fn of(testbed: &mut Testbed) -> Self {
        let mut subject = Self::default();
        for invariant in &testbed.file.clone().invariants {
            subject.tables.extend(tables_in(
                testbed,
                invariant.database,
                &invariant.sql.text.as_str().into(),
            ));
        }
        subject
    }

    pub(super) fn has(&self, table: u32) -> bool {
        self.tables.contains(&table)
    }

    /// The oids of the tables that the statements of this shape use.
    pub(super) fn tables_of(&self, shape: u64) -> impl Iterator<Item = u32> {
        self.used.get(&shape).into_iter().flatten().copied()
    }

    pub(crate) fn is_touched(&mut self, testbed: &mut Testbed, shape: u64, step: &StepBody) -> bool {
        let StepBody::Statement(statement) = step else { return step.is_outgoing() };
        if self.used.len() >= CACHED_MAX {
            self.used.clear();
        }
        let named = || &tables_in(testbed, statement.database, &statement.source) & &self.tables;
        let used = self.used.entry(shape).or_insert_with(named);
        // Skip writes at commit: all commits share one hash, but only some fire deferred triggers.
        let written =
            statement.changes.iter().filter(|_| statement.end.is_none()).map(|change| change.table.oid);
        used.extend(written.filter(|table| self.tables.contains(table)));
        !used.is_empty()
    }
}
