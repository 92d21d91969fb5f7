//! Finds the tables that a parsed statement reads, and the equalities that their rows must satisfy to matter.

mod constants;
mod expressions;
mod facts;
mod sorting;

use std::collections::BTreeSet;

pub(crate) use constants::constant_of_tokens;
use expressions::Usage;
use facts::{Fact, Source};
use sqlparser::ast::{
    Assignment, AssignmentTarget, Delete, Distinct, Expr, FromTable, GroupByExpr, Insert, Join,
    JoinConstraint, JoinOperator, LimitClause, LockClause, LockType, NamedWindowExpr, ObjectName,
    OnConflictAction, OnInsert, OrderByKind, Query, Select, SelectItem, SetExpr, Statement, TableAlias,
    TableFactor, TableObject, TableWithJoins, Update, UpdateTableFromKind,
};
use sqlparser::dialect::PostgreSqlDialect;
use sqlparser::parser::Parser;
use typed_index_collections::TiVec;

use super::effects::{Effects, Event, Mode};
use super::filter::{Condition, Constant};
use super::schema::{Relation, Schema};
use crate::limits::{PARSED_NESTING_MAX, PARSED_TOKENS_MAX};
use crate::step::ids::{ColumnId, SourceId, TableId};
use crate::step::tokens::{Token, has, word, word_at};

#[derive(Debug, Clone)]
pub(super) struct Scan {
    pub table: TableId,
    pub condition: Condition,
    pub lock: Option<RowLock>,
    /// The statement may use columns of the table without naming them, as with `*`.
    pub uses_all_columns: bool,
    /// The rows are sorted by a unique key, or there is at most one, so their physical order is irrelevant.
    pub is_in_key_order: bool,
}

#[derive(Debug, Clone, Copy)]
pub(super) struct RowLock {
    pub mode: Mode,
    pub rows: LockedRows,
}

/// How to tell which rows a scan locked.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum LockedRows {
    /// The locked rows are those that the statement returned.
    Returned,
    /// The locked rows are those that the statement updated or deleted.
    Changed,
    /// Any row that matches the scan's condition may be locked.
    Matching,
    /// The statement was not parsed, so the lock is a guess and may cover any row.
    Guessed,
}

#[derive(Debug, Clone)]
pub(super) struct Insertion {
    pub table: TableId,
    /// The columns that each inserted row sets, with their value if constant. The others get their default.
    pub rows: Vec<Vec<(ColumnId, Option<Constant>)>>,
    /// The row lock mode that ON CONFLICT needs on a conflicting row; none without that clause.
    pub on_conflict: Option<Mode>,
}

/// The ways in which a statement's result may depend on the order of rows or of generated values.
#[derive(Debug, Clone, Default)]
pub(super) struct Ordering {
    /// The statement returns individual rows rather than only aggregates.
    pub returns_rows: bool,
    /// The statement picks, numbers or lists rows by position, as with LIMIT, a window or `array_agg`.
    pub depends_on_position: bool,
    /// The statement may use columns without naming them, as with `*`.
    pub uses_whole_rows: bool,
    /// Columns in ORDER BY, `min` and `max`.
    pub sorted: BTreeSet<String>,
    /// Columns in inequalities, calculations and other functions.
    pub compared: BTreeSet<String>,
    /// Columns that are used only once, in an inequality with the server's clock.
    pub timed: BTreeSet<String>,
    /// Columns that are tested for equality with a constant.
    pub equated: BTreeSet<String>,
}

#[derive(Debug, Default)]
pub(super) struct Parsed {
    pub scans: Vec<Scan>,
    pub insertions: Vec<Insertion>,
    /// The statement's writes, and its reads of views and sequences.
    pub effects: Effects,
    pub ordering: Ordering,
    /// The tables in which the statement may change a unique key.
    pub rekeyed: BTreeSet<TableId>,
    /// Relations that the schema does not have.
    pub unknown_tables: Vec<String>,
}

/// Parses a statement into its table scans, inserts and effects. None if any part is not understood.
pub(super) fn parse(schema: &Schema, tokens: &[Token]) -> Option<Parsed> {
    if tokens.len() > PARSED_TOKENS_MAX || has(tokens, &["table"]) {
        return None;
    }
    let parser = Parser::new(&PostgreSqlDialect {}).with_recursion_limit(PARSED_NESTING_MAX);
    let mut parser = parser.with_tokens(with_plain_locking_clauses(tokens));
    let statement = parser.parse_statement().ok()?;
    if parser.peek_token().token != Token::EOF {
        return None;
    }
    let mut walker = Walker {
        schema,
        tokens,
        parsed: Parsed::default(),
        sources: TiVec::new(),
        scopes: Vec::new(),
        common_tables: Vec::new(),
        aliases: Vec::new(),
        selects: 0,
        depth: 0,
    };
    walker.statement(&statement, Level::Top)?;
    // Give up unless every SELECT was visited: a subquery in an unknown clause would be a missed read.
    let selects = tokens.iter().filter(|token| word(token) == "select").count();
    (walker.selects == selects).then(|| walker.finish())
}

fn is_name(token: &Token, name: &str) -> bool {
    matches!(token, Token::Word(word) if word.value == name)
}

/// Simplifies locking clauses that the parser rejects: drops NO and KEY after FOR, and a list after OF.
/// Dropping the list is safe, since the clause then locks more.
fn with_plain_locking_clauses(tokens: &[Token]) -> Vec<Token> {
    let mut plain: Vec<Token> = Vec::with_capacity(tokens.len());
    let mut index = 0;
    while let Some(token) = tokens.get(index) {
        let previous = plain.last().map_or("", word);
        let starts_list = matches!(previous, "update" | "share")
            && word(token) == "of"
            && tokens.get(index + 2) == Some(&Token::Comma);
        if starts_list {
            index += 2;
            while tokens.get(index) == Some(&Token::Comma) {
                index += 2;
            }
            continue;
        }
        if previous != "for" || !matches!(word(token), "no" | "key") {
            plain.push(token.clone());
        }
        index += 1;
    }
    plain
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Level {
    Top,
    Nested,
}

/// A locking clause such as FOR UPDATE, and the table after its OF, if any.
#[derive(Clone)]
struct Locking {
    lock: RowLock,
    of: Option<String>,
}

/// The FROM items whose columns are visible at one level of a query.
#[derive(Default)]
struct Scope {
    sources: Vec<SourceId>,
    /// A right or full join may have merged two columns under one name.
    has_merged_columns: bool,
}

struct Walker<'a> {
    schema: &'a Schema,
    tokens: &'a [Token],
    parsed: Parsed,
    sources: TiVec<SourceId, Source>,
    scopes: Vec<Scope>,
    common_tables: Vec<String>,
    /// The select list's aliases, as (alias, column): `total AS t` gives `("t", "total")`.
    aliases: Vec<(String, String)>,
    selects: usize,
    depth: usize,
}

impl Walker<'_> {
    fn finish(mut self) -> Parsed {
        let is_wildcard = |index: usize| {
            let starts_item = matches!(self.tokens[index - 1], Token::Comma | Token::Period | Token::RParen)
                || matches!(word_at(self.tokens, index - 1), "select" | "distinct" | "all" | "returning");
            starts_item && self.tokens[index] == Token::Mul
        };
        let has_wildcard = (1..self.tokens.len()).any(is_wildcard) || has(self.tokens, &["natural"]);
        for (index, source) in self.sources.iter_enumerated() {
            for table in &source.tables {
                self.parsed.scans.push(Scan {
                    table: *table,
                    condition: facts::condition(&self.sources, index),
                    lock: source.lock,
                    uses_all_columns: has_wildcard || source.is_used_whole,
                    is_in_key_order: source.is_in_key_order,
                });
            }
        }
        let ordering = &mut self.parsed.ordering;
        ordering.uses_whole_rows = has_wildcard || self.sources.iter().any(|source| source.is_used_whole);
        for (alias, column) in self.aliases.iter().rev() {
            for names in
                [&mut ordering.sorted, &mut ordering.compared, &mut ordering.timed, &mut ordering.equated]
            {
                if names.contains(alias) {
                    names.insert(column.clone());
                }
            }
        }
        let is_used_again = |name: &String| {
            ordering.uses_whole_rows || self.tokens.iter().filter(|token| is_name(token, name)).count() != 1
        };
        ordering.compared.extend(ordering.timed.extract_if(.., is_used_again));
        self.parsed
    }

    fn statement(&mut self, statement: &Statement, level: Level) -> Option<()> {
        self.scopes.push(Scope::default());
        let returning = match statement {
            Statement::Query(query) => self.query(query, level, &[]).map(|()| &None)?,
            Statement::Insert(insert) => self.insert(insert).map(|()| &insert.returning)?,
            Statement::Update(update) => self.update(update, level).map(|()| &update.returning)?,
            Statement::Delete(delete) => self.delete(delete, level).map(|()| &delete.returning)?,
            _ => return None,
        };
        if let Some(items) = returning {
            self.parsed.ordering.returns_rows |= level == Level::Top;
            self.projection(items)?;
        }
        self.scopes.pop().map(drop)
    }

    fn query(&mut self, query: &Query, level: Level, inherited: &[Locking]) -> Option<()> {
        let outer_tables = self.common_tables.len();
        if let Some(with) = &query.with {
            let names = with.cte_tables.iter().map(|table| table.alias.name.value.clone());
            self.common_tables.extend(names.filter(|_| with.recursive));
            for table in &with.cte_tables {
                self.query(&table.query, Level::Nested, &[])?;
                self.parsed.ordering.depends_on_position |= !table.alias.columns.is_empty();
                self.common_tables.push(table.alias.name.value.clone());
            }
        }
        let mut skips_rows = false;
        if let Some(LimitClause::LimitOffset { limit, offset, .. }) = &query.limit_clause {
            self.expressions(limit.iter().chain(offset.iter().map(|offset| &offset.value)), Usage::Compared)?;
            skips_rows = offset.is_some();
        }
        let rows =
            if level == Level::Top && !skips_rows { LockedRows::Returned } else { LockedRows::Matching };
        let mut locks = inherited.to_vec();
        locks.extend(query.locks.iter().map(|clause| self.locking(clause, rows)));

        self.scopes.push(Scope::default());
        let lists_rows = self.body(&query.body, level, &locks)?;
        if let Some(OrderByKind::Expressions(keys)) = query.order_by.as_ref().map(|order| &order.kind) {
            self.expressions(keys.iter().map(|key| &key.expr), Usage::Sorted)?;
            if query.body.as_select().is_some() {
                self.note_sorting(keys);
            }
        }
        self.scopes.pop();
        let is_limited = query.limit_clause.is_some() || query.fetch.is_some();
        self.parsed.ordering.returns_rows |= lists_rows && level == Level::Top;
        self.parsed.ordering.depends_on_position |= is_limited && (lists_rows || !locks.is_empty());
        self.common_tables.truncate(outer_tables);
        Some(())
    }

    fn locking(&self, clause: &LockClause, rows: LockedRows) -> Locking {
        let mode = match clause.lock_type {
            LockType::Update if has(self.tokens, &["for", "update"]) => Mode::Update,
            LockType::Update => Mode::NoKeyUpdate,
            LockType::Share if has(self.tokens, &["for", "share"]) => Mode::Share,
            LockType::Share => Mode::KeyShare,
        };
        Locking {
            lock: RowLock { mode, rows },
            of: clause.of.as_ref().and_then(last_name).map(str::to_owned),
        }
    }

    /// Walks a query body. Returns whether its result has values of individual rows, not only aggregates.
    fn body(&mut self, body: &SetExpr, level: Level, locks: &[Locking]) -> Option<bool> {
        match body {
            SetExpr::Select(select) => self.select(select, locks),
            SetExpr::Query(query) => self.query(query, Level::Nested, &matching(locks)).map(|()| true),
            SetExpr::SetOperation { left, right, .. } => {
                for side in [left, right] {
                    self.descend()?;
                    self.scopes.push(Scope::default());
                    self.body(side, Level::Nested, &matching(locks))?;
                    self.scopes.pop();
                    self.depth -= 1;
                }
                Some(true)
            }
            SetExpr::Values(values) => self
                .expressions(values.rows.iter().flat_map(|row| &row.content), Usage::Plain)
                .map(|()| false),
            SetExpr::Insert(statement) | SetExpr::Update(statement) | SetExpr::Delete(statement) => {
                self.statement(statement, level).map(|()| false)
            }
            _ => None,
        }
    }

    fn select(&mut self, select: &Select, locks: &[Locking]) -> Option<bool> {
        if select.into.is_some() {
            return None;
        }
        self.selects += 1;
        self.tables(&select.from, locks)?;
        self.selection(select.selection.as_ref())?;
        self.projection(&select.projection)?;
        self.expressions(&select.having, Usage::Plain)?;
        if let GroupByExpr::Expressions(keys, _) = &select.group_by {
            self.expressions(keys, Usage::Plain)?;
        }
        if let Some(Distinct::On(keys)) = &select.distinct {
            self.parsed.ordering.depends_on_position = true;
            self.expressions(keys, Usage::Plain)?;
        }
        for window in &select.named_window {
            if let NamedWindowExpr::WindowSpec(window) = &window.1 {
                self.window(window)?;
            }
        }
        Some(select.projection.iter().any(|item| item_expression(item).is_none_or(expressions::shows_row)))
    }

    fn projection(&mut self, items: &[SelectItem]) -> Option<()> {
        for item in items {
            if let SelectItem::ExprWithAlias { expr, alias } = item {
                let columns = expressions::column_names(expr).into_iter();
                self.aliases.extend(columns.map(|column| (alias.value.clone(), column)));
            }
            self.expressions(item_expression(item), Usage::Plain)?;
        }
        Some(())
    }

    fn selection(&mut self, selection: Option<&Expr>) -> Option<()> {
        let Some(selection) = selection else { return Some(()) };
        self.expression(selection, Usage::Plain)?;
        self.note_single_row(selection);
        let fact = self.fact(selection);
        let sources = self.scopes.last()?.sources.clone();
        self.restrict(&sources, fact);
        Some(())
    }

    fn restrict(&mut self, sources: &[SourceId], fact: Fact) {
        let fact = std::rc::Rc::new(fact);
        for source in sources.iter() {
            self.sources[*source].facts.push(fact.clone());
        }
    }

    fn tables(&mut self, items: &[TableWithJoins], locks: &[Locking]) -> Option<()> {
        for item in items {
            let start = self.scopes.last()?.sources.len();
            self.factor(&item.relation, locks)?;
            for join in &item.joins {
                self.join(start, join, locks)?;
            }
        }
        Some(())
    }

    /// Walks a join and applies its condition. The left side is the scope's sources from index `start` on.
    fn join(&mut self, start: usize, join: &Join, locks: &[Locking]) -> Option<()> {
        use JoinOperator::{CrossJoin, FullOuter, Inner, Left, LeftOuter, Right, RightOuter};
        let left = self.scopes.last()?.sources[start..].to_vec();
        self.factor(&join.relation, locks)?;
        let both = self.scopes.last()?.sources[start..].to_vec();
        let right = &both[left.len()..];
        let none: &[SourceId] = &[];
        let (constraint, restricted, nullable) = match &join.join_operator {
            JoinOperator::Join(constraint) | Inner(constraint) | CrossJoin(constraint) => {
                (constraint, &both[..], none)
            }
            Left(constraint) | LeftOuter(constraint) => (constraint, right, right),
            Right(constraint) | RightOuter(constraint) | FullOuter(constraint) => {
                self.scopes.last_mut()?.has_merged_columns = true;
                (constraint, none, &both[..])
            }
            _ => return None,
        };
        for source in nullable.iter() {
            self.sources[*source].is_nullable = true;
        }
        let fact = match constraint {
            JoinConstraint::On(on) => {
                let all = std::mem::replace(&mut self.scopes.last_mut()?.sources, both.clone());
                self.expression(on, Usage::Plain)?;
                let fact = self.fact(on);
                self.scopes.last_mut()?.sources = all;
                fact
            }
            JoinConstraint::Using(names) if !self.scopes.last()?.has_merged_columns => Fact::And(
                names
                    .iter()
                    .filter_map(last_name)
                    .filter_map(|name| self.using(&left, right, name))
                    .collect(),
            ),
            _ => Fact::Unknown,
        };
        self.restrict(restricted, fact);
        Some(())
    }

    fn factor(&mut self, factor: &TableFactor, locks: &[Locking]) -> Option<()> {
        let lock_of = |name: &str| {
            let covering = locks.iter().filter(|locking| locking.of.as_ref().is_none_or(|of| of == name));
            covering.map(|locking| locking.lock).max_by_key(|lock| lock.mode)
        };
        let alias = match factor {
            TableFactor::Table { name, alias, args: None, sample: None, .. } => {
                let own_name = alias_name(alias.as_ref()).or(last_name(name))?;
                let is_common = name.0.len() == 1
                    && self.common_tables.iter().any(|table| last_name(name) == Some(table));
                let lock = lock_of(own_name);
                let tables = if is_common { Vec::new() } else { self.relation(name, lock)? };
                let is_renamed = alias.as_ref().is_some_and(|alias| !alias.columns.is_empty());
                self.parsed.ordering.depends_on_position |= is_renamed;
                let has_known_columns = tables.len() == 1 && !is_renamed;
                return self.add_source(Source {
                    tables,
                    lock,
                    has_known_columns,
                    is_used_whole: is_renamed,
                    ..Source::named(own_name)
                });
            }
            TableFactor::NestedJoin { table_with_joins, alias: None } => {
                return self.tables(std::slice::from_ref(table_with_joins), locks);
            }
            TableFactor::Derived { lateral, subquery, alias, .. } => {
                let lock = lock_of(alias_name(alias.as_ref()).unwrap_or_default());
                let locks: Vec<_> = lock.map(|lock| Locking { lock, of: None }).into_iter().collect();
                let hidden = if *lateral { None } else { self.scopes.pop() };
                self.query(subquery, Level::Nested, &matching(&locks))?;
                self.scopes.extend(hidden);
                self.parsed.ordering.depends_on_position |=
                    alias.as_ref().is_some_and(|alias| !alias.columns.is_empty());
                alias_name(alias.as_ref())
            }
            TableFactor::Table { name, alias, args: Some(arguments), .. } => {
                self.arguments(&arguments.args, Usage::Compared)?;
                alias_name(alias.as_ref()).or(last_name(name))
            }
            TableFactor::Function { name, args, alias, .. } => {
                self.arguments(args, Usage::Compared)?;
                alias_name(alias.as_ref()).or(last_name(name))
            }
            TableFactor::UNNEST { alias, array_exprs, .. } => {
                self.expressions(array_exprs, Usage::Compared)?;
                alias_name(alias.as_ref())
            }
            _ => return None,
        };
        self.add_source(Source::named(alias.unwrap_or_default()))
    }

    fn add_source(&mut self, source: Source) -> Option<()> {
        self.scopes.last_mut()?.sources.push(self.sources.next_key());
        self.sources.push(source);
        Some(())
    }

    /// Resolves a name to the tables that it may mean, and records a read if it is a view or a sequence.
    fn relation(&mut self, name: &ObjectName, lock: Option<RowLock>) -> Option<Vec<TableId>> {
        let qualifier =
            name.0.iter().rev().nth(1).and_then(|part| part.as_ident()).map(|part| part.value.as_str());
        let name = last_name(name)?;
        let relations: Vec<Relation> = self.schema.relations(qualifier, name).collect();
        if relations.is_empty() && !matches!(qualifier, Some("pg_temp" | "interleave")) {
            self.parsed.unknown_tables.push(name.to_owned());
        }
        let mut tables = Vec::new();
        for relation in &relations {
            match relation {
                Relation::Table(table) => tables.push(*table),
                other => {
                    self.parsed.effects.is_opaque |= lock.is_some();
                    self.parsed.effects.read_other(*other);
                }
            }
        }
        // Give up if the name may mean both a table and a view, since its columns are then unknown.
        (tables.is_empty() || tables.len() == relations.len()).then_some(tables)
    }

    /// Adds the target of an UPDATE or a DELETE, and returns the tables that its name may refer to.
    fn target(&mut self, target: &TableWithJoins, event: Event, level: Level) -> Option<Vec<TableId>> {
        let rows = if level == Level::Top { LockedRows::Changed } else { LockedRows::Matching };
        let mode = if event == Event::Delete { Mode::Update } else { Mode::NoKeyUpdate };
        let common_tables = std::mem::take(&mut self.common_tables);
        self.factor(&target.relation, &[Locking { lock: RowLock { mode, rows }, of: None }])?;
        self.common_tables = common_tables;
        let tables = self.sources.last()?.tables.clone();
        self.parsed.effects.writes.extend(tables.iter().map(|table| (*table, event)));
        target.joins.is_empty().then_some(tables)
    }

    fn update(&mut self, update: &Update, level: Level) -> Option<()> {
        let tables = self.target(&update.table, Event::Update, level)?;
        let target = self.sources.next_key() - 1;
        if let Some(UpdateTableFromKind::AfterSet(from) | UpdateTableFromKind::BeforeSet(from)) = &update.from
        {
            self.tables(from, &[])?;
        }
        if self.assignments(&tables, &update.assignments)? == Mode::Update {
            self.sources[target].lock.as_mut()?.mode = Mode::Update;
        }
        self.selection(update.selection.as_ref())
    }

    /// Walks the assignments of a SET clause, and returns the row lock mode that the update needs.
    fn assignments(&mut self, tables: &[TableId], assignments: &[Assignment]) -> Option<Mode> {
        let mut mode = Mode::NoKeyUpdate;
        for assignment in assignments {
            self.expression(&assignment.value, Usage::Plain)?;
            let names = match &assignment.target {
                AssignmentTarget::ColumnName(name) => std::slice::from_ref(name),
                AssignmentTarget::Tuple(names) => names,
            };
            for id in tables {
                let table = &self.schema.tables[*id];
                let is_key = |name| {
                    last_name(name)
                        .and_then(|name| table.column(name))
                        .is_none_or(|column| table.is_in_key(column))
                };
                if names.iter().any(is_key) {
                    mode = Mode::Update;
                }
                if mode == Mode::Update || table.keys.iter().any(|key| !key.is_exact) {
                    self.parsed.rekeyed.insert(*id);
                }
            }
        }
        Some(mode)
    }

    fn delete(&mut self, delete: &Delete, level: Level) -> Option<()> {
        let (FromTable::WithFromKeyword(from) | FromTable::WithoutKeyword(from)) = &delete.from;
        let [target] = &from[..] else { return None };
        self.target(target, Event::Delete, level)?;
        self.tables(delete.using.as_deref().unwrap_or_default(), &[])?;
        self.selection(delete.selection.as_ref())
    }

    fn insert(&mut self, insert: &Insert) -> Option<()> {
        let TableObject::TableName(name) = &insert.table else { return None };
        let tables = self.relation(name, Some(RowLock { mode: Mode::Update, rows: LockedRows::Changed }))?;
        if let Some(source) = &insert.source {
            self.query(source, Level::Nested, &[])?;
            // INSERT … SELECT inserts rows, and draws their ids, in the order in which it reads them.
            self.parsed.ordering.depends_on_position |= match &*source.body {
                SetExpr::Values(_) => false,
                SetExpr::Select(select) => !select.from.is_empty(),
                _ => true,
            };
        }
        let own_name =
            insert.table_alias.as_ref().map(|alias| alias.alias.value.as_str()).or(last_name(name))?;
        // Add the target without known columns: no WHERE restricts them, so they cannot narrow subqueries.
        self.add_source(Source::named(own_name))?;
        let on_conflict = match &insert.on {
            None => None,
            Some(OnInsert::OnConflict(clause)) => Some(match &clause.action {
                OnConflictAction::DoNothing => Mode::Share,
                OnConflictAction::DoUpdate(update) => {
                    self.parsed.effects.writes.extend(tables.iter().map(|table| (*table, Event::Update)));
                    self.expressions(&update.selection, Usage::Plain)?;
                    self.assignments(&tables, &update.assignments)?
                }
            }),
            Some(_) => return None,
        };
        for table in tables {
            self.parsed.effects.writes.insert((table, Event::Insert));
            let rows = constants::inserted_rows(&self.schema.tables[table], insert);
            self.parsed.insertions.push(Insertion { table, rows, on_conflict });
        }
        Some(())
    }
}

/// Adapts locking clauses to a subquery, which may lock any matching row, returned or not.
fn matching(locks: &[Locking]) -> Vec<Locking> {
    let mut locks = locks.to_vec();
    for locking in locks.iter_mut() {
        locking.lock.rows = LockedRows::Matching;
    }
    locks
}

fn last_name(name: &ObjectName) -> Option<&str> {
    Some(&name.0.last()?.as_ident()?.value)
}

fn alias_name(alias: Option<&TableAlias>) -> Option<&str> {
    alias.map(|alias| alias.name.value.as_str())
}

/// The expression of a select list item; none for a wildcard.
fn item_expression(item: &SelectItem) -> Option<&Expr> {
    match item {
        SelectItem::UnnamedExpr(expr) | SelectItem::ExprWithAlias { expr, .. } => Some(expr),
        _ => None,
    }
}
