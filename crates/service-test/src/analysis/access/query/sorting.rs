//! Recognises a query whose rows come in an order that does not depend on where they lie in their table.

use sqlparser::ast::{BinaryOperator, Expr, OrderByExpr};

use super::Walker;
use crate::analysis::access::schema::{Key, KeyPart};
use crate::step::ids::SourceId;
use crate::step::tokens::has;

/// Keywords of clauses that number or pick rows before ORDER BY sorts them.
const BEFORE_SORTING: [&str; 3] = ["over", "distinct", "group"];

impl Walker<'_> {
    /// Marks the scope's only table as read in key order if the ORDER BY covers one of its unique keys.
    pub(super) fn note_sorting(&mut self, keys: &[OrderByExpr]) {
        if BEFORE_SORTING.iter().all(|word| !has(self.tokens, &[word])) {
            self.note_key_among(&keys.iter().map(|key| &key.expr).collect::<Vec<_>>());
        }
    }

    /// Notes a condition such as `id = (select ...)`, which at most one row meets.
    pub(super) fn note_single_row(&mut self, selection: &Expr) {
        if let Expr::BinaryOp { left, op: BinaryOperator::Eq, right } = selection
            && matches!(**right, Expr::Subquery(_))
            && !self.may_be_correlated()
        {
            self.note_key_among(&[left]);
        }
    }

    /// Whether a subquery may refer to the outer row. Over the same table, that takes a qualified name.
    fn may_be_correlated(&self) -> bool {
        let has_one_table =
            self.sources.windows(2).all(|pair| pair[SourceId::FIRST].tables == pair[SourceId::new(1)].tables);
        !has_one_table || self.tokens.contains(&sqlparser::tokenizer::Token::Period)
    }

    fn note_key_among(&mut self, expressions: &[&Expr]) {
        let Some(&[source]) = self.scopes.last().map(|scope| &scope.sources[..]) else { return };
        let &[table] = &self.sources[source].tables[..] else { return };
        let table = &self.schema.tables[table];
        let own_name = &self.sources[source].name;
        let names: Vec<_> =
            expressions.iter().filter_map(|expression| column_of(expression, own_name)).collect();
        let is_named = |part: &KeyPart| {
            let column = &table.columns[part.column];
            let is_shadowed =
                self.aliases.iter().any(|(alias, _)| *alias == column.name) || self.renames(&column.name);
            column.is_required && names.contains(&column.name.as_str()) && !is_shadowed
        };
        let is_covered = |key: &Key| key.is_exact && !key.is_deferrable && key.parts.iter().all(is_named);
        let is_in_key_order = self.sources[source].has_known_columns && table.keys.iter().any(is_covered);
        self.sources[source].is_in_key_order |= is_in_key_order;
    }

    /// Whether the statement has `AS name`. ORDER BY would then sort by that alias, not the table's column.
    fn renames(&self, name: &str) -> bool {
        has(self.tokens, &["as", name])
    }
}

fn column_of<'e>(expression: &'e Expr, source: &str) -> Option<&'e str> {
    match expression {
        Expr::Identifier(name) => Some(&name.value),
        Expr::CompoundIdentifier(names) if let [.., table, name] = &names[..] => {
            (table.value == source).then_some(&name.value)
        }
        _ => None,
    }
}
