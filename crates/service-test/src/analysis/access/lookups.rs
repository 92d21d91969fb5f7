//! Tells by which columns the statements of a run and the invariants sort rows, and which values they look for.

use std::collections::BTreeSet;

use super::Analysis;
use super::schema::Schema;
use super::statement::Access;
use crate::step::ids::ColumnId;
use crate::step::{Step, Steps};

/// The oid of a table, and the name of one of its columns.
pub(crate) type NamedColumn = (u32, String);

#[derive(Default)]
pub(crate) struct Lookups {
    /// The columns by which rows may be sorted, or that may be in an inequality or a calculation.
    pub ranked: BTreeSet<NamedColumn>,
    /// The columns tested for equality, each with the constant: an integer as it is, a text as its hash.
    pub values: BTreeSet<(NamedColumn, u64)>,
}

impl Analysis {
    pub(crate) fn lookups(&mut self, steps: &Steps) -> Lookups {
        let mut lookups = Lookups::default();
        for invariant in &self.invariants {
            lookups.add(&self.schema, invariant, &[]);
        }
        for statement in steps.iter().filter_map(Step::statement) {
            let (source, parameters) = (&statement.source, &statement.parameters);
            for part in self.statements.parts(
                &self.schema.of(statement.database),
                statement.connection,
                source,
                parameters,
            ) {
                lookups.add(&self.schema, &part.access, &part.parameters);
            }
        }
        lookups
    }
}

impl Lookups {
    fn add(&mut self, schema: &Schema, access: &Access, parameters: &[Option<String>]) {
        for scan in &access.scans {
            let table = &schema.tables[scan.table];
            let named = |column: ColumnId| {
                table.oids.iter().map(move |oid| (*oid, table.columns[column].name.clone()))
            };
            // Code that was not parsed may do anything with the rows.
            let is_unknown = access.effects.reads.contains(&scan.table);
            for (index, column) in table.columns.iter_enumerated() {
                let ordering = &access.ordering;
                if is_unknown
                    || ordering.sorted.contains(&column.name)
                    || ordering.compared.contains(&column.name)
                {
                    self.ranked.extend(named(index));
                }
            }
            scan.condition.bind(table, parameters).each_value(&mut |column, value| {
                self.values.extend(named(column).map(|column| (column, value)));
            });
        }
    }
}
