//! Recognizes an invariant that returns a number. SQLite and MySQL have no boolean, so a count of 1 would be true.

use sqlparser::ast::{
    BinaryOperator, DataType, Expr, FunctionArg, FunctionArgExpr, FunctionArguments, Query, SelectItem,
    SetExpr, Statement, TableFactor, UnaryOperator,
};
use sqlparser::parser::Parser;

use super::tokens::dialect;
use crate::Database;

/// The parser's frames are large, so nesting is kept well within a thread's stack.
const NESTING_MAX: usize = 12;
/// A chain of operators is as deep as it is long, so a longer invariant is not parsed.
const TOKENS_MAX: usize = 1_000;
const COUNTING_FUNCTIONS: [&str; 4] = ["count", "sum", "total", "avg"];
/// These return a number if their first argument is one.
const PASSING_FUNCTIONS: [&str; 7] = ["coalesce", "ifnull", "nullif", "abs", "round", "min", "max"];

/// Whether the query's one column is a count, a sum or arithmetic. False for SQL that only the database can parse.
pub(crate) fn returns_number(query: &super::Statement, database: Database) -> bool {
    let parser = Parser::new(dialect(database)).with_recursion_limit(NESTING_MAX).try_with_sql(&query.sql);
    let parser = parser.ok().filter(|_| query.tokens.len() <= TOKENS_MAX);
    match parser.and_then(|mut parser| parser.parse_statement().ok()) {
        Some(Statement::Query(query)) => has_number(&query, None, &[]),
        _ => false,
    }
}

/// Whether the column `name`, or else the first, is a number. `outer` are the queries whose columns it may read.
fn has_number(query: &Query, name: Option<&str>, outer: &[&Query]) -> bool {
    let with = query.with.iter().flat_map(|with| &with.cte_tables).map(|table| &*table.query);
    body_has_number(&query.body, name, &Vec::from_iter(outer.iter().copied().chain(with)))
}

fn body_has_number(body: &SetExpr, name: Option<&str>, outer: &[&Query]) -> bool {
    let select = match body {
        SetExpr::Select(select) => select,
        SetExpr::Query(query) => return has_number(query, name, outer),
        SetExpr::SetOperation { left, right, .. } => {
            return body_has_number(left, name, outer) || body_has_number(right, name, outer);
        }
        _ => return false,
    };
    let subqueries = select.from.iter().filter_map(|table| match &table.relation {
        TableFactor::Derived { subquery, .. } => Some(&**subquery),
        _ => None,
    });
    let sources = Vec::from_iter(outer.iter().copied().chain(subqueries));
    let column = select.projection.iter().find_map(|item| match (item, name) {
        (SelectItem::UnnamedExpr(expr) | SelectItem::ExprWithAlias { expr, .. }, None) => Some(expr),
        (SelectItem::ExprWithAlias { expr, alias }, Some(name)) => {
            alias.value.eq_ignore_ascii_case(name).then_some(expr)
        }
        _ => None,
    });
    column.is_some_and(|column| is_number(column, &sources))
}

fn is_number(expression: &Expr, sources: &[&Query]) -> bool {
    use BinaryOperator::{Divide, Minus, Modulo, Multiply, MyIntegerDivide, Plus};
    let is_number_column = |name: &str| sources.iter().any(|source| has_number(source, Some(name), &[]));
    match expression {
        Expr::BinaryOp { op, .. } => {
            matches!(op, Plus | Minus | Multiply | Divide | MyIntegerDivide | Modulo)
        }
        Expr::UnaryOp { op, .. } => *op == UnaryOperator::Minus,
        Expr::Cast { data_type: DataType::Bool | DataType::Boolean, .. } => false,
        Expr::Nested(inner) | Expr::Cast { expr: inner, .. } => is_number(inner, sources),
        Expr::Subquery(query) => has_number(query, None, sources),
        Expr::Identifier(name) => is_number_column(&name.value),
        Expr::CompoundIdentifier(names) => names.last().is_some_and(|name| is_number_column(&name.value)),
        Expr::Function(function) => {
            let name = function.name.to_string().to_lowercase();
            let FunctionArguments::List(list) = &function.args else { return false };
            let passes_number = matches!(
                list.args.first(),
                Some(FunctionArg::Unnamed(FunctionArgExpr::Expr(first))) if is_number(first, sources)
            );
            COUNTING_FUNCTIONS.contains(&&*name) || PASSING_FUNCTIONS.contains(&&*name) && passes_number
        }
        _ => false,
    }
}
