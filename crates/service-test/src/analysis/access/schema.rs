//! The tables, keys, triggers and functions of the user's database, read from its catalog.

use std::collections::{BTreeSet, HashMap, HashSet};
use std::ops::Deref;
use std::rc::Rc;

use serde::Deserialize;
use typed_index_collections::{TiVec, ti_vec};

use super::effects::{Effects, Event};
use super::filter::{Cell, Filter, Kind, may_hold_a_reading};
use crate::step::ids::{BodyId, ColumnId, DatabaseId, TableId};
use crate::step::rows::{Row, RowChange, TableInfo};
use crate::step::tokens::{self, Token};

/// Extensions whose compiled functions touch no table.
const PURE_EXTENSIONS: [&str; 14] = [
    "pgcrypto",
    "uuid-ossp",
    "citext",
    "pg_trgm",
    "hstore",
    "ltree",
    "unaccent",
    "btree_gist",
    "btree_gin",
    "intarray",
    "fuzzystrmatch",
    "moddatetime",
    "vector",
    "postgis",
];
const RANDOM_UUIDS: [&str; 5] =
    ["gen_random_uuid", "uuid_generate_v1", "uuid_generate_v4", "uuidv4", "uuidv7"];

/// The shared catalog of all databases, with the current database in which names are resolved.
#[derive(Debug, Default)]
pub(crate) struct Schema {
    catalog: Rc<Catalog>,
    pub(super) database: DatabaseId,
}

impl Deref for Schema {
    type Target = Catalog;

    fn deref(&self) -> &Catalog {
        &self.catalog
    }
}

#[derive(Debug, Default)]
pub(crate) struct Catalog {
    /// The name of each database. An invariant may qualify a table with one, as if it were a schema.
    database_names: TiVec<DatabaseId, String>,
    pub(super) tables: TiVec<TableId, Table>,
    pub(super) foreign_keys: Vec<ForeignKey>,
    pub(super) bodies: TiVec<BodyId, Body>,
    /// Code that any statement may run, in an operator, a cast or a domain.
    pub(super) implicit: Vec<BodyId>,
    /// A part of the catalog could not be read.
    pub(super) is_incomplete: bool,
    /// Maps a name to the relations that have it, each after its database and its schema name.
    relations: HashMap<String, Vec<(DatabaseId, String, Relation)>>,
    /// The overloads of each function or procedure, by database and name.
    routines: HashMap<(DatabaseId, String), Vec<BodyId>>,
    column_names: HashSet<String>,
    /// Maps a table oid to its [`Table`], and to the index there of each column of its [`TableInfo`].
    layouts: HashMap<u32, (TableId, TiVec<ColumnId, ColumnId>)>,
}

#[derive(Debug, Clone, Copy)]
pub(super) enum Relation {
    Table(TableId),
    /// A view or a foreign table.
    View(BodyId),
    Sequence(u32),
}

/// A table with all its partitions, parents and children.
#[derive(Debug, Default)]
pub(super) struct Table {
    pub name: String,
    pub oids: Vec<u32>,
    pub columns: TiVec<ColumnId, Column>,
    pub keys: Vec<Key>,
    pub triggers: Vec<Trigger>,
    /// The code other than triggers that a write runs: defaults, check constraints and rules.
    pub expressions: Vec<BodyId>,
    pub policies: Vec<BodyId>,
}

#[derive(Debug, Deserialize)]
pub(super) struct Column {
    pub name: String,
    pub kind: Kind,
    /// The column is NOT NULL.
    pub is_required: bool,
    /// The oid of the sequence that supplies the column's default.
    pub sequence: Option<u32>,
    default: Option<String>,
}

/// A unique index or an exclusion constraint.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Key {
    /// The key's columns. Two rows can collide only if they are equal in all of them.
    pub parts: Vec<KeyPart>,
    /// `parts` alone decides whether two rows collide; no other column is involved.
    pub is_exact: bool,
    pub is_deferrable: bool,
    pub has_equal_nulls: bool,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct KeyPart {
    pub column: ColumnId,
    /// The index wraps the column in `lower` or `upper`.
    pub ignores_case: bool,
}

#[derive(Debug, PartialEq, Eq)]
pub(super) struct ForeignKey {
    pub child: TableId,
    pub parent: TableId,
    pub child_columns: Vec<ColumnId>,
    pub parent_columns: Vec<ColumnId>,
    pub is_deferrable: bool,
}

#[derive(Debug)]
pub(super) struct Trigger {
    pub name: String,
    pub body: BodyId,
    pub events: Vec<Event>,
    pub is_deferrable: bool,
}

/// The code of a function, a view or a policy.
#[derive(Debug, Default)]
pub(super) struct Body {
    database: DatabaseId,
    pub name: String,
    pub tokens: Vec<Token>,
    /// The body's direct effects, without those of the code that it calls.
    pub effects: Effects,
    /// The procedural language, if the body is in one that cannot be analysed, such as PL/Python.
    pub unknown_language: Option<String>,
}

/// A row change with hashed cells, in the column order of its [`Table`].
#[derive(Debug)]
pub(super) struct Written {
    pub table: TableId,
    pub old: Option<Rc<TiVec<ColumnId, Cell>>>,
    pub new: Option<Rc<TiVec<ColumnId, Cell>>>,
    /// The columns that an update changed; all columns for an insert or a delete.
    pub changed: Vec<ColumnId>,
    /// The columns whose new value looks like a timestamp or a time-ordered id, whatever their type.
    pub readings: Vec<ColumnId>,
    /// The columns of the primary key; all of them if there is none.
    pub identity: Vec<ColumnId>,
}

/// A row of [`Schema::QUERY`].
#[derive(Deserialize)]
#[serde(tag = "entry", rename_all = "snake_case")]
enum Entry {
    Inherits { child: u32, parent: u32 },
    Table { oid: u32, schema: String, name: String, columns: Vec<Column> },
    View { schema: String, name: String, sql: Option<String> },
    Sequence { oid: u32, schema: String, name: String },
    Routine(RoutineEntry),
    Key { table: u32, parts: Vec<String>, is_exact: bool, is_deferrable: bool, has_equal_nulls: bool },
    ForeignKey { child: u32, parent: u32, columns: Vec<(String, String)>, is_deferrable: bool },
    Trigger(TriggerEntry),
    Expression { table: u32, routine: u32 },
    Rule { table: u32 },
    Policy { table: u32, name: String, sql: String },
    Implicit { routine: u32 },
}

#[derive(Deserialize)]
struct RoutineEntry {
    oid: u32,
    name: String,
    language: String,
    is_immutable: bool,
    extension: Option<String>,
    sql: String,
}

#[derive(Deserialize)]
struct TriggerEntry {
    table: u32,
    name: String,
    routine: u32,
    on_insert: bool,
    on_update: bool,
    on_delete: bool,
    is_deferrable: bool,
}

impl Schema {
    /// The SQL that reads a database's catalog, without the tester's own objects.
    pub(crate) const QUERY: &str = include_str!("schema.sql");

    /// Builds the schema of a single database from the rows of [`Self::QUERY`].
    #[cfg(test)]
    pub(crate) fn from_rows(rows: Vec<Row>, tables: &[Rc<TableInfo>]) -> Self {
        Self::of_databases(ti_vec![rows], TiVec::new(), tables)
    }

    /// Builds the schema from each database's result of [`Self::QUERY`]. Row changes refer to `tables`.
    pub(crate) fn of_databases(
        rows: TiVec<DatabaseId, Vec<Row>>,
        names: TiVec<DatabaseId, String>,
        tables: &[Rc<TableInfo>],
    ) -> Self {
        let mut builder = Builder::default();
        builder.schema.database_names = names;
        for (database, rows) in rows.into_iter_enumerated() {
            builder.database = database;
            for row in rows {
                builder.read(row);
            }
        }
        builder.finish(tables)
    }

    /// A view of the same catalog that resolves names in `database`.
    pub(super) fn of(&self, database: DatabaseId) -> Self {
        Self { catalog: Rc::clone(&self.catalog), database }
    }

    /// The relations that a name may mean, whatever the search path is.
    pub(super) fn relations(&self, schema: Option<&str>, name: &str) -> impl Iterator<Item = Relation> {
        let is_named = move |database: DatabaseId| {
            schema
                .zip(self.database_names.get(database))
                .is_some_and(|(one, other)| one.eq_ignore_ascii_case(other))
        };
        let all = self.relations.get(name).into_iter().flatten();
        all.filter(move |(database, own, _)| {
            *database == self.database && schema.is_none_or(|schema| schema == own) || is_named(*database)
        })
        .map(|(.., relation)| *relation)
    }

    pub(super) fn routines(&self, name: &str) -> &[BodyId] {
        self.routines.get(&(self.database, name.to_owned())).map_or(&[], Vec::as_slice)
    }

    pub(super) fn has_column(&self, name: &str) -> bool {
        self.column_names.contains(name)
    }

    /// Converts a row change to the catalog's column order and hashes its cells. None for an unknown table.
    pub(super) fn written(&self, change: &RowChange) -> Option<Written> {
        let (table, layout) = self.layouts.get(&change.table.oid)?;
        let columns = &self.tables[*table].columns;
        let cells = |row: &Row| {
            let mut cells: TiVec<ColumnId, Cell> = ti_vec![Cell::Unknown; columns.len()];
            for (text, column) in row.iter().zip(layout) {
                cells[*column] = Cell::new(columns[*column].kind, text.as_deref());
            }
            Rc::new(cells)
        };
        let differs = |index: &ColumnId| match (&change.old, &change.new) {
            (Some(old), Some(new)) => {
                let is_clipped =
                    new.get(*index).and_then(Option::as_ref).is_some_and(|text| text.ends_with('…'));
                is_clipped || old.get(*index) != new.get(*index)
            }
            _ => true,
        };
        let key: Vec<ColumnId> =
            change.table.key.iter().filter_map(|index| layout.get(*index).copied()).collect();
        let new_cells = change.new.iter().flatten().zip(layout);
        let readings = new_cells.filter(|(text, _)| text.as_deref().is_some_and(may_hold_a_reading));
        Some(Written {
            readings: readings.map(|(_, column)| *column).collect(),
            table: *table,
            old: change.old.as_ref().map(cells),
            new: change.new.as_ref().map(cells),
            changed: layout.keys().filter(differs).map(|index| layout[index]).collect(),
            identity: if key.is_empty() { layout.raw.clone() } else { key },
        })
    }

    /// The text of a cell in `row`, where `column` is an index into the catalog's [`Table::columns`].
    pub(super) fn text<'a>(&self, info: &TableInfo, row: &'a Row, column: ColumnId) -> Option<&'a str> {
        let (_, layout) = self.layouts.get(&info.oid)?;
        row.get(layout.position(|own| *own == column)?)?.as_deref()
    }

    /// Extends `effects` transitively with those of the functions, views, policies and triggers that run.
    pub(super) fn add_called_effects(&self, effects: &mut Effects) {
        let mut added = BTreeSet::new();
        loop {
            for table in &effects.reads {
                effects.calls.extend(&self.tables[*table].policies);
            }
            for (table, event) in &effects.writes {
                let table = &self.tables[*table];
                effects.calls.extend(table.policies.iter().chain(&table.expressions));
                effects.calls.extend(table.triggers_on(*event).map(|trigger| trigger.body));
            }
            let fresh: Vec<BodyId> = effects.calls.difference(&added).copied().collect();
            if fresh.is_empty() {
                return;
            }
            for body in fresh {
                effects.add_body(&self.bodies[body].effects);
                added.insert(body);
            }
        }
    }
}

impl Table {
    pub(super) fn column(&self, name: &str) -> Option<ColumnId> {
        self.columns.position(|column| column.name == name)
    }

    pub(crate) fn triggers_on(&self, event: Event) -> impl Iterator<Item = &Trigger> {
        self.triggers.iter().filter(move |trigger| trigger.events.contains(&event))
    }

    /// Whether a change of this column may change an entry of a unique index.
    pub(crate) fn is_in_key(&self, column: ColumnId) -> bool {
        self.keys.iter().any(|key| key.parts.iter().any(|part| part.column == column))
    }

    /// Parses an index expression that is a column, alone or inside `lower` or `upper`.
    fn key_part(&self, sql: &str) -> Option<KeyPart> {
        let mut tokens = tokens::tokenize(sql)?;
        tokens.retain(|token| !matches!(token, Token::LParen | Token::RParen));
        let (column, ignores_case) = match &tokens[..] {
            [column] => (column, false),
            [function, column] | [function, column, Token::DoubleColon, _]
                if matches!(tokens::word(function), "lower" | "upper") =>
            {
                (column, true)
            }
            _ => return None,
        };
        let column = self.column(tokens::name(column)?)?;
        (!ignores_case || self.columns[column].kind == Kind::Text).then_some(KeyPart { column, ignores_case })
    }
}

impl Column {
    /// Whether the column's default is always a new value: a random UUID, or the next of a sequence.
    pub(crate) fn has_fresh_default(&self) -> bool {
        let default = self.default.as_deref().and_then(tokens::tokenize).unwrap_or_default();
        let is_random = match &default[..] {
            [function, Token::LParen, Token::RParen]
            | [_, Token::Period, function, Token::LParen, Token::RParen] => {
                RANDOM_UUIDS.contains(&tokens::word(function))
            }
            _ => false,
        };
        let is_drawn =
            self.sequence.is_some() && (default.is_empty() || tokens::word(&default[0]) == "nextval");
        is_random || is_drawn
    }
}

impl Body {
    fn find_effects(&self, schema: &Schema) -> Effects {
        let mut effects = self.effects.clone();
        for statement in tokens::body_statements(&self.tokens) {
            effects.add(&Effects::of_statement(schema, statement));
        }
        // A handler may catch a unique violation, which leaves no row change.
        if tokens::has(&self.tokens, &["exception", "when"]) {
            effects.upserts.extend(effects.writes.iter().map(|(table, _)| *table));
        }
        effects
    }
}

impl Written {
    pub(crate) fn is_update(&self) -> bool {
        self.old.is_some() && self.new.is_some()
    }

    pub(super) fn is_unknown(&self) -> bool {
        self.old.is_none() && self.new.is_none()
    }

    pub(super) fn events(&self) -> &'static [Event] {
        match (&self.old, &self.new) {
            (None, Some(_)) => &[Event::Insert],
            (Some(_), Some(_)) => &[Event::Update],
            (Some(_), None) => &[Event::Delete],
            (None, None) => &[Event::Insert, Event::Update, Event::Delete],
        }
    }

    pub(super) fn rows(&self) -> impl Iterator<Item = &Rc<TiVec<ColumnId, Cell>>> {
        self.old.iter().chain(&self.new)
    }

    pub(crate) fn may_match(&self, filter: &Filter) -> bool {
        self.is_unknown() || self.rows().any(|row| filter.may_match(row))
    }

    pub(crate) fn changes_any(&self, columns: &[ColumnId]) -> bool {
        columns.iter().any(|column| self.changed.contains(column))
    }
}

/// Builds a [`Catalog`] from the rows of the catalog query, and maps oids to indexes.
#[derive(Default)]
struct Builder {
    schema: Catalog,
    /// The database whose entries are being read.
    database: DatabaseId,
    /// Union-find links between table oids, which merge an inheritance tree or partitions into one table.
    links: HashMap<u32, u32>,
    tables: HashMap<u32, TableId>,
    routines: HashMap<u32, BodyId>,
}

impl Builder {
    fn read(&mut self, row: Row) {
        let text = row.into_iter().flatten().next().unwrap_or_default();
        match serde_json::from_str(&text) {
            // An entry for an unlisted table, such as a view's trigger, is ignored.
            Ok(entry) => drop(self.add(entry)),
            Err(error) => {
                tracing::warn!(%error, "an entry of the catalog cannot be read, so all statements conflict");
                self.schema.is_incomplete = true;
            }
        }
    }

    fn root(&self, mut oid: u32) -> u32 {
        while let Some(next) = self.links.get(&oid) {
            oid = *next;
        }
        oid
    }

    fn table_id(&self, oid: u32) -> Option<TableId> {
        self.tables.get(&self.root(oid)).copied()
    }

    fn table(&mut self, oid: u32) -> Option<&mut Table> {
        self.table_id(oid).map(|table| &mut self.schema.tables[table])
    }

    fn name(&mut self, schema: String, name: String, relation: Relation) {
        self.schema.relations.entry(name).or_default().push((self.database, schema, relation));
    }

    /// Registers the code of a function, view or policy. Without `tokens`, it is assumed to do anything.
    fn body(&mut self, name: String, tokens: Option<Vec<Token>>) -> BodyId {
        let effects = Effects { is_opaque: tokens.is_none(), ..Effects::default() };
        self.schema.bodies.push(Body {
            database: self.database,
            name,
            tokens: tokens.unwrap_or_default(),
            effects,
            unknown_language: None,
        });
        self.schema.bodies.next_key() - 1
    }

    fn add(&mut self, entry: Entry) -> Option<()> {
        match entry {
            Entry::Inherits { child, parent } => {
                let [child, parent] = [child, parent].map(|oid| self.root(oid));
                if child != parent {
                    self.links.insert(child, parent);
                }
            }
            Entry::Table { oid, schema, name, columns } => self.add_table(oid, schema, name, columns),
            Entry::View { schema, name, sql } => {
                let body = self.body(name.clone(), sql.as_deref().and_then(tokens::tokenize));
                self.name(schema, name, Relation::View(body));
            }
            Entry::Sequence { oid, schema, name } => self.name(schema, name, Relation::Sequence(oid)),
            Entry::Routine(routine) => self.add_routine(routine),
            Entry::Key { table, parts: texts, is_exact, is_deferrable, has_equal_nulls } => {
                let table = self.table(table)?;
                let parts: Vec<KeyPart> = texts.iter().filter_map(|sql| table.key_part(sql)).collect();
                let is_exact = is_exact && !parts.is_empty();
                let key = Key { parts, is_exact, is_deferrable, has_equal_nulls };
                if !table.keys.contains(&key) {
                    table.keys.push(key);
                }
            }
            Entry::ForeignKey { child, parent, columns, is_deferrable } => {
                let child = self.table_id(child)?;
                let parent = self.table_id(parent)?;
                let tables = &self.schema.tables;
                let pair = |(own, other): &(String, String)| {
                    tables[child].column(own).zip(tables[parent].column(other))
                };
                let (child_columns, parent_columns) = columns.iter().filter_map(pair).unzip();
                let key = ForeignKey { child, parent, child_columns, parent_columns, is_deferrable };
                if !self.schema.foreign_keys.contains(&key) {
                    self.schema.foreign_keys.push(key);
                }
            }
            Entry::Trigger(entry) => {
                let body = *self.routines.get(&entry.routine)?;
                let events = [
                    (entry.on_insert, Event::Insert),
                    (entry.on_update, Event::Update),
                    (entry.on_delete, Event::Delete),
                ];
                let events = events.into_iter().filter_map(|(fires, event)| fires.then_some(event)).collect();
                let trigger = Trigger { name: entry.name, body, events, is_deferrable: entry.is_deferrable };
                self.table(entry.table)?.triggers.push(trigger);
            }
            Entry::Expression { table, routine } => {
                let body = *self.routines.get(&routine)?;
                self.table(table)?.expressions.push(body);
            }
            Entry::Rule { table } => {
                let body = self.body(String::new(), None);
                self.table(table)?.expressions.push(body);
            }
            Entry::Policy { table, name, sql } => {
                let body = self.body(name, tokens::tokenize(&sql));
                self.table(table)?.policies.push(body);
            }
            Entry::Implicit { routine } => self.schema.implicit.push(*self.routines.get(&routine)?),
        }
        Some(())
    }

    fn add_table(&mut self, oid: u32, schema: String, name: String, columns: Vec<Column>) {
        let root = self.root(oid);
        let id = *self.tables.entry(root).or_insert_with(|| {
            self.schema.tables.push(Table::default());
            self.schema.tables.next_key() - 1
        });
        let table = &mut self.schema.tables[id];
        if oid == root {
            table.name.clone_from(&name);
        }
        table.oids.push(oid);
        for column in columns {
            self.schema.column_names.insert(column.name.clone());
            match table.column(&column.name).map(|index| &mut table.columns[index]) {
                Some(known) if known.kind != column.kind => known.kind = Kind::Other,
                Some(known) => known.sequence = known.sequence.or(column.sequence),
                None => table.columns.push(column),
            }
        }
        self.name(schema, name, Relation::Table(id));
    }

    fn add_routine(&mut self, routine: RoutineEntry) {
        let is_readable = matches!(routine.language.as_str(), "sql" | "plpgsql");
        let is_compiled = matches!(routine.language.as_str(), "c" | "internal");
        let is_pure = routine.is_immutable
            || routine.extension.is_some_and(|name| PURE_EXTENSIONS.contains(&name.as_str()));
        let mut code = if is_readable { tokens::tokenize(&routine.sql) } else { is_pure.then(Vec::new) };
        // An SQL-standard body (BEGIN ATOMIC or RETURN) includes its CREATE FUNCTION header, so strip that.
        if let Some(code) =
            code.as_mut().filter(|code| tokens::position(code, &["create", "or", "replace"]) == Some(0))
        {
            let start =
                tokens::position(code, &["begin", "atomic"]).or_else(|| tokens::position(code, &["return"]));
            code.drain(..start.unwrap_or(0));
        }
        let is_unknown = code.is_none() && !is_compiled;
        let body = self.body(routine.name.clone(), code);
        self.schema.bodies[body].unknown_language = is_unknown.then_some(routine.language);
        self.routines.insert(routine.oid, body);
        self.schema.routines.entry((self.database, routine.name)).or_default().push(body);
    }

    fn finish(mut self, infos: &[Rc<TableInfo>]) -> Schema {
        for info in infos {
            let Some(id) = self.table_id(info.oid) else { continue };
            let layout = info.columns.iter().map(|column| self.schema.tables[id].column(&column.name));
            if let Some(layout) = layout.collect() {
                self.schema.layouts.insert(info.oid, (id, layout));
            }
        }
        let mut schema = Schema { catalog: Rc::new(self.schema), database: DatabaseId::FIRST };
        let effects: Vec<_> =
            schema.bodies.iter().map(|body| body.find_effects(&schema.of(body.database))).collect();
        let bodies = Rc::get_mut(&mut schema.catalog).into_iter().flat_map(|catalog| &mut catalog.bodies);
        for (body, effects) in bodies.zip(effects) {
            body.effects = effects;
        }
        schema
    }
}
