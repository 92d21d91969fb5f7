//! Adds the reads and locks with which PostgreSQL checks unique and foreign keys.

use typed_index_collections::TiVec;

use super::{Duration, Read, Resource, Run, View};
use crate::analysis::access::effects::{Effects, Event, Mode};
use crate::analysis::access::filter::{Cell, Filter, Kind};
use crate::analysis::access::query::Insertion;
use crate::analysis::access::schema::{ForeignKey, Key, KeyPart, Table, Written};
use crate::step::Statement;
use crate::step::ids::{ColumnId, StepId, TableId};
use crate::step::rows::RowChange;

const UNIQUE_VIOLATION: &str = "23505";

impl<'a> Run<'a> {
    /// The steps that may check a constraint: the write, and if deferrable, the transaction's last step.
    fn checking_steps(&self, step: StepId, is_deferrable: bool) -> impl Iterator<Item = StepId> + use<> {
        let last = self.transaction(step).and_then(|transaction| transaction.steps.last().copied());
        std::iter::once(step).chain(last.filter(|last| is_deferrable && *last != step))
    }

    /// Locks the unique index entries that a row change touches, since a writer of an equal key must wait.
    pub(super) fn claim_keys(&mut self, step: StepId, change: &RowChange, written: &Written) {
        let schema = self.schema;
        let table = &schema.tables[written.table];
        for (index, key) in table.keys.iter().enumerate() {
            let resource = Resource::Key(written.table, index);
            if written.is_unknown() {
                self.guess_lock(step, resource, Duration::Transaction);
            }
            if key.is_exact && !key.parts.iter().any(|part| written.changed.contains(&part.column)) {
                continue;
            }
            for row in change.old.iter().chain(&change.new) {
                let cell =
                    |part: KeyPart| key_cell(table, part, schema.text(&change.table, row, part.column));
                let Some(filter) = entry(key, cell) else { continue };
                for step in self.checking_steps(step, key.is_deferrable) {
                    self.lock(step, resource, Mode::Update, filter.clone(), Duration::Transaction);
                }
            }
        }
    }

    /// Adds the unique key checks of an insert that failed or hit a conflict, which no row change shows.
    pub(super) fn probe_inserted_keys(
        &mut self,
        step: StepId,
        insertion: &Insertion,
        parameters: &[Option<String>],
    ) {
        let table = &self.schema.tables[insertion.table];
        let may_be_rewritten = table.triggers_on(Event::Insert).next().is_some();
        let mode = insertion.on_conflict.unwrap_or(Mode::Share);
        let duration = if mode == Mode::Share { Duration::None } else { Duration::Transaction };
        for row in &insertion.rows {
            let value = |column: ColumnId| {
                row.iter().find(|(own, _)| *own == column).map(|(_, value)| value.as_ref())
            };
            let cell = |part: KeyPart| {
                let constant = value(part.column).flatten().filter(|_| !may_be_rewritten);
                let text =
                    constant.and_then(|constant| constant.text(table.columns[part.column].kind, parameters));
                text.map_or(Cell::Unknown, |text| key_cell(table, part, text))
            };
            for (index, key) in table.keys.iter().enumerate() {
                let is_fresh = |part: &KeyPart| {
                    value(part.column).is_none() && table.columns[part.column].has_fresh_default()
                };
                // A generated key cannot collide, unless a trigger or another statement sets ids explicitly.
                if key.parts.iter().any(is_fresh)
                    && !may_be_rewritten
                    && !self.has_explicit_ids(insertion.table, key)
                {
                    continue;
                }
                let Some(filter) = entry(key, cell) else { continue };
                self.lock(step, Resource::Key(insertion.table, index), Mode::Update, filter, Duration::None);
                let plain = key.parts.iter().filter(|part| !part.ignores_case);
                let filter = Filter::of_cells(plain.map(|part| (part.column, cell(*part))));
                self.lock(step, Resource::Rows(insertion.table), mode, filter.clone(), duration);
                self.push_read(Read { step, table: insertion.table, filter, view: View::Latest, key: None });
            }
        }
    }

    /// Whether an INSERT of the run sets a serial column of this unique key itself, bypassing the sequence.
    fn has_explicit_ids(&self, table: TableId, key: &Key) -> bool {
        let columns = &self.schema.tables[table].columns;
        let is_drawn = |column: ColumnId| {
            columns[column].sequence.is_some() && key.parts.iter().any(|part| part.column == column)
        };
        let mut accesses = self.writes[table]
            .iter()
            .flat_map(|write| &self.facts[write.step].parts)
            .map(|part| &part.access);
        accesses.any(|access| {
            let rows = access
                .insertions
                .iter()
                .filter(|insertion| insertion.table == table)
                .flat_map(|own| &own.rows);
            rows.flatten().any(|(column, _)| is_drawn(*column))
        })
    }

    /// Assumes that the step checked every unique key entry of the table, since its values are unknown.
    pub(super) fn probe_all_keys(&mut self, step: StepId, table: TableId) {
        let keys = self.schema.tables[table].keys.len();
        for index in 0..keys {
            self.guess_lock(step, Resource::Key(table, index), Duration::None);
        }
        if keys > 0 {
            self.guess_read(step, table);
        }
    }

    fn guess_read(&mut self, step: StepId, table: TableId) {
        self.guess_lock(step, Resource::Rows(table), Duration::None);
        self.push_read(Read { step, table, filter: Filter::Any, view: View::Latest, key: None });
    }

    pub(super) fn check_foreign_keys(&mut self, step: StepId, written: &Written) {
        let schema = self.schema;
        for key in &schema.foreign_keys {
            if key.child == written.table && written.changes_any(&key.child_columns) {
                let parents = Side { table: key.parent, columns: &key.parent_columns, mode: Mode::KeyShare };
                self.check(step, key, &parents, written, written.new.as_deref(), &key.child_columns);
            }
            if key.parent == written.table && written.changes_any(&key.parent_columns) {
                let children = Side { table: key.child, columns: &key.child_columns, mode: Mode::Update };
                self.check(step, key, &children, written, written.old.as_deref(), &key.parent_columns);
            }
        }
    }

    /// Adds a foreign key check: reads and locks the rows of `other` that match `row` in `columns`.
    fn check(
        &mut self,
        step: StepId,
        key: &ForeignKey,
        other: &Side<'a>,
        written: &Written,
        row: Option<&TiVec<ColumnId, Cell>>,
        columns: &[ColumnId],
    ) {
        let tables = &self.schema.tables;
        let filter = match row {
            Some(row) if columns.iter().any(|column| row[*column] == Cell::Null) => return,
            Some(row) => {
                let is_comparable = |(own, far): &(&ColumnId, &ColumnId)| {
                    tables[written.table].columns[**own].kind == tables[other.table].columns[**far].kind
                };
                let pairs = columns.iter().zip(other.columns).filter(is_comparable);
                Filter::of_cells(pairs.map(|(own, far)| (*far, row[*own])))
            }
            None if written.is_unknown() => Filter::Any,
            None => return,
        };
        for step in self.checking_steps(step, key.is_deferrable) {
            self.lock(step, Resource::Rows(other.table), other.mode, filter.clone(), Duration::Transaction);
            let key = Some(other.columns);
            self.push_read(Read {
                step,
                table: other.table,
                filter: filter.clone(),
                view: View::Latest,
                key,
            });
        }
    }

    /// Adds worst-case foreign key reads and locks for a failed write or an upsert, whose rows are unknown.
    pub(super) fn guess_foreign_keys(&mut self, step: StepId, statement: &Statement, effects: &Effects) {
        let schema = self.schema;
        let is_duplicate = statement.error.as_ref().is_some_and(|error| error.code == UNIQUE_VIOLATION);
        let went_through = statement.is_finished && statement.error.is_none();
        let writes =
            effects.writes.iter().filter(|(table, _)| !went_through || effects.upserts.contains(table));
        let mut pending: Vec<(TableId, Event)> = writes.copied().collect();
        let mut seen = pending.clone();
        while let Some((table, event)) = pending.pop() {
            for key in &schema.foreign_keys {
                // PostgreSQL checks unique keys first, so a duplicate never reaches the foreign key check.
                if key.child == table && event != Event::Delete && !is_duplicate {
                    self.lock(step, Resource::Rows(key.parent), Mode::KeyShare, Filter::Any, Duration::None);
                    let columns = Some(&key.parent_columns[..]);
                    self.push_read(Read {
                        step,
                        table: key.parent,
                        filter: Filter::Any,
                        view: View::Latest,
                        key: columns,
                    });
                }
                if key.parent == table && event != Event::Insert {
                    self.guess_read(step, key.child);
                    if !seen.contains(&(key.child, Event::Delete)) {
                        seen.push((key.child, Event::Delete));
                        pending.push((key.child, Event::Delete));
                    }
                }
            }
        }
    }
}

/// One end of a foreign key, and how a check locks its rows.
struct Side<'a> {
    table: TableId,
    columns: &'a [ColumnId],
    mode: Mode,
}

fn key_cell(table: &Table, part: KeyPart, text: Option<&str>) -> Cell {
    match text {
        Some(text) if part.ignores_case && !text.is_ascii() => Cell::NotNull,
        Some(text) if part.ignores_case => Cell::new(Kind::Text, Some(&text.to_ascii_lowercase())),
        _ => Cell::new(table.columns[part.column].kind, text),
    }
}

/// A filter for the unique index entries that collide with a row's; none if a NULL rules out a collision.
fn entry(key: &Key, cell: impl Fn(KeyPart) -> Cell) -> Option<Filter> {
    let cells: TiVec<ColumnId, Cell> = key.parts.iter().map(|part| cell(*part)).collect();
    let may_collide = key.has_equal_nulls || !cells.contains(&Cell::Null);
    may_collide.then(|| Filter::of_cells(cells.into_iter_enumerated()))
}
