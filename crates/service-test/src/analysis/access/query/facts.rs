//! Derives a predicate for each table from the conditions of WHERE and ON.

use std::rc::Rc;

use sqlparser::ast::{BinaryOperator, Expr, InTarget, UnaryOperator};
use typed_index_collections::TiSlice;

use super::constants::{self, constant, elements};
use super::{RowLock, Walker};
use crate::analysis::access::filter::{Condition, Constant, Kind, Origin};
use crate::limits::JOIN_STEPS_MAX;
use crate::step::ids::{ColumnId, SourceId, TableId};

/// An item of a FROM clause.
pub(super) struct Source {
    pub name: String,
    /// The tables that the item's name may refer to; empty for a subquery, a view or a function.
    pub tables: Vec<TableId>,
    /// The item is exactly one table, and no alias renames its columns.
    pub has_known_columns: bool,
    /// The WHERE and ON conditions that a row of this item must meet, once joined, to affect the result.
    pub facts: Vec<Rc<Fact>>,
    /// The item is on the nullable side of an outer join.
    pub is_nullable: bool,
    /// The item's whole row is used as one value, as in `to_json(a)`.
    pub is_used_whole: bool,
    pub is_in_key_order: bool,
    pub lock: Option<RowLock>,
}

impl Source {
    pub(super) fn named(name: &str) -> Self {
        Self {
            name: name.to_owned(),
            tables: Vec::new(),
            has_known_columns: false,
            facts: Vec::new(),
            is_nullable: false,
            is_used_whole: false,
            is_in_key_order: false,
            lock: None,
        }
    }
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) struct ColumnReference {
    source: SourceId,
    column: ColumnId,
    kind: Kind,
}

pub(super) enum Fact {
    Unknown,
    In(ColumnReference, Vec<Constant>),
    IsNull(ColumnReference),
    Equal(ColumnReference, ColumnReference),
    And(Vec<Fact>),
    Or(Vec<Fact>),
}

impl Walker<'_> {
    /// Converts a condition to a [`Fact`]. Walk the expression first, which checks its depth limit.
    pub(super) fn fact(&self, expression: &Expr) -> Fact {
        self.known_fact(expression).unwrap_or(Fact::Unknown)
    }

    fn known_fact(&self, expression: &Expr) -> Option<Fact> {
        let truth = |column: &Expr, text: &str| {
            let value = Constant::new(Origin::Literal(Some(text.to_owned())), Some(Kind::Boolean));
            Some(Fact::In(self.reference(column)?, vec![value]))
        };
        match expression {
            Expr::Nested(inner) | Expr::IsTrue(inner) => self.known_fact(inner),
            Expr::BinaryOp { left, op, right } => match op {
                BinaryOperator::And => Some(Fact::And(vec![self.fact(left), self.fact(right)])),
                BinaryOperator::Or => Some(Fact::Or(vec![self.fact(left), self.fact(right)])),
                BinaryOperator::Eq => self.equality(left, right),
                _ => None,
            },
            Expr::In { expr, target: InTarget::List(list), negated: false, .. } => {
                let values = list.iter().map(constant).collect::<Option<Vec<_>>>();
                match self.reference(expr).zip(values) {
                    Some((column, values)) => Some(Fact::In(column, values)),
                    None => {
                        list.iter().map(|item| self.equality(expr, item)).collect::<Option<_>>().map(Fact::Or)
                    }
                }
            }
            Expr::AnyOp { left, compare_op: BinaryOperator::Eq, right, .. } => {
                Some(Fact::In(self.reference(left)?, elements(right)?))
            }
            Expr::IsNull(column) => self.reference(column).map(Fact::IsNull),
            Expr::UnaryOp { op: UnaryOperator::Not, expr } | Expr::IsFalse(expr) => truth(expr, "false"),
            _ => truth(expression, "true"),
        }
    }

    fn equality(&self, left: &Expr, right: &Expr) -> Option<Fact> {
        if let (Expr::Tuple(left), Expr::Tuple(right)) = (left, right) {
            return Some(Fact::And(
                left.iter().zip(right).filter_map(|(left, right)| self.equality(left, right)).collect(),
            ));
        }
        match (self.reference(left), self.reference(right)) {
            (Some(left), Some(right)) => (left.kind == right.kind).then_some(Fact::Equal(left, right)),
            (Some(column), None) => Some(Fact::In(column, vec![constant(right)?])),
            (None, Some(column)) => Some(Fact::In(column, vec![constant(left)?])),
            (None, None) => None,
        }
    }

    /// The equality that `JOIN … USING (name)` states, if each side has exactly one such column.
    pub(super) fn using(&self, left: &[SourceId], right: &[SourceId], name: &str) -> Option<Fact> {
        let side = |sources: &[SourceId]| {
            let is_known = sources.iter().all(|source| self.sources[*source].has_known_columns);
            self.only_column(sources, name).filter(|_| is_known)
        };
        let (left, right) = side(left).zip(side(right))?;
        (left.kind == right.kind).then_some(Fact::Equal(left, right))
    }

    /// Resolves an expression to a table's column, if it is an unambiguous column reference.
    fn reference(&self, expression: &Expr) -> Option<ColumnReference> {
        match expression {
            Expr::Nested(inner) => self.reference(inner),
            Expr::Cast { expr, data_type, .. } => {
                let column = self.reference(expr)?;
                let kind = constants::kind(data_type)?;
                let keeps_equality = kind == Kind::Text || (kind == column.kind && kind != Kind::Enum);
                keeps_equality.then_some(column)
            }
            Expr::Identifier(name) => {
                for scope in self.scopes.iter().rev() {
                    let may_have = |source: &SourceId| {
                        !self.sources[*source].has_known_columns
                            || self.column_of(*source, &name.value).is_some()
                    };
                    if scope.sources.iter().any(may_have) {
                        return self
                            .only_column(&scope.sources, &name.value)
                            .filter(|_| !scope.has_merged_columns);
                    }
                }
                None
            }
            Expr::CompoundIdentifier(names) => {
                let [.., table, column] = &names[..] else { return None };
                let visible = self.scopes.iter().rev().flat_map(|scope| &scope.sources);
                let mut named = visible.filter(|source| self.sources[**source].name == table.value);
                let source = named.next()?;
                // Sources do not record their schema, so `schema.table.column` needs a unique table name.
                let is_certain = names.len() == 2 || named.next().is_none();
                self.column_of(*source, &column.value).filter(|_| is_certain)
            }
            _ => None,
        }
    }

    fn only_column(&self, sources: &[SourceId], name: &str) -> Option<ColumnReference> {
        let mut columns = sources.iter().filter_map(|source| self.column_of(*source, name));
        columns.next().filter(|_| columns.next().is_none())
    }

    fn column_of(&self, source: SourceId, name: &str) -> Option<ColumnReference> {
        let own = &self.sources[source];
        let table = &self.schema.tables[*own.tables.first().filter(|_| own.has_known_columns)?];
        let column = table.column(name)?;
        Some(ColumnReference { source, column, kind: table.columns[column].kind })
    }
}

/// The predicate that the statement puts on the rows of one FROM item.
pub(super) fn condition(sources: &TiSlice<SourceId, Source>, source: SourceId) -> Condition {
    Condition::And(sources[source].facts.iter().map(|fact| project(sources, source, fact)).collect())
}

fn project(sources: &TiSlice<SourceId, Source>, source: SourceId, fact: &Fact) -> Condition {
    let each = |parts: &[Fact]| parts.iter().map(|part| project(sources, source, part)).collect();
    match fact {
        Fact::And(parts) => Condition::And(each(parts)),
        Fact::Or(parts) => Condition::Or(each(parts)),
        Fact::In(own, values) if own.source == source => Condition::In(own.column, values.clone()),
        // After an outer join, IS NULL asks whether there is no row at all.
        Fact::IsNull(own) if own.source == source && !sources[source].is_nullable => {
            Condition::IsNull(own.column)
        }
        Fact::Equal(own, other) | Fact::Equal(other, own) if own.source == source => {
            let values = JoinSearch { sources, visited: vec![*own] }.values(*other);
            values.map_or(Condition::Any, |values| Condition::In(own.column, values))
        }
        _ => Condition::Any,
    }
}

/// Follows join equalities to a column that is compared with constants.
struct JoinSearch<'a> {
    sources: &'a TiSlice<SourceId, Source>,
    visited: Vec<ColumnReference>,
}

impl JoinSearch<'_> {
    fn values(&mut self, column: ColumnReference) -> Option<Vec<Constant>> {
        if self.visited.contains(&column) || self.visited.len() > JOIN_STEPS_MAX {
            return None;
        }
        self.visited.push(column);
        self.sources[column.source].facts.iter().find_map(|fact| self.values_by(column, fact))
    }

    fn values_by(&mut self, column: ColumnReference, fact: &Fact) -> Option<Vec<Constant>> {
        match fact {
            Fact::In(own, values) if *own == column => Some(values.clone()),
            Fact::Equal(own, other) | Fact::Equal(other, own) if *own == column => self.values(*other),
            Fact::And(parts) => parts.iter().find_map(|part| self.values_by(column, part)),
            Fact::Or(parts) => {
                let each = parts.iter().map(|part| self.values_by(column, part));
                each.collect::<Option<Vec<_>>>().map(|values| values.concat())
            }
            _ => None,
        }
    }
}
