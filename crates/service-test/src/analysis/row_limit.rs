//! Recognizes an invariant that only limits a count of rows, such as `select count(*) <= 10 from interleave.published`.
//!
//! Added rows never lower a count. So once they have made such an invariant false, no further row makes it true again.
//! That is not so for a sum, which a refund lowers, or for "at most three tries, or else an alert".

use sqlparser::ast::BinaryOperator::{And, Eq, Gt, GtEq, Lt, LtEq};
use sqlparser::ast::{
    DuplicateTreatment, Expr, Function, FunctionArguments, GroupByExpr, Query, Select, SelectItem,
    TableFactor,
};
use sqlparser::dialect::PostgreSqlDialect;
use sqlparser::parser::Parser;

use crate::limits::{PARSED_NESTING_MAX, PARSED_TOKENS_MAX};
use crate::step::tokens::{Token, tokenize, word};

/// Whether a query that was true, and that added rows have made false, stays false whatever rows follow.
pub(crate) fn is_row_limit(sql: &str) -> bool {
    let Some(tokens) = tokenize(sql).filter(|tokens| tokens.len() <= PARSED_TOKENS_MAX) else { return false };
    let selects = tokens.iter().filter(|token| ["select", "table"].contains(&word(token))).count();
    let mut parser =
        Parser::new(&PostgreSqlDialect {}).with_recursion_limit(PARSED_NESTING_MAX).with_tokens(tokens);
    let Ok(query) = parser.parse_query() else { return false };
    let mut walker = Walker { selects: 0 };
    let is_limit =
        walker.column(&query).is_some_and(|(column, is_grouped)| walker.is_limit(column, is_grouped));
    // A subquery that was not visited is in a filter, where a later row can take an earlier one out of the count.
    is_limit
        && walker.selects == selects
        && matches!(parser.peek_token().token, Token::EOF | Token::SemiColon)
}

struct Walker {
    /// The number of SELECTs that were visited.
    selects: usize,
}

impl Walker {
    /// The SELECT of a query that reads at most one table, and returns all of its rows or groups.
    fn select<'q>(&mut self, query: &'q Query) -> Option<&'q Select> {
        self.selects += 1;
        let select =
            query.body.as_select().filter(|_| query.limit_clause.is_none() && query.fetch.is_none())?;
        let reads_one_table = match &select.from[..] {
            [only] => only.joins.is_empty() && matches!(only.relation, TableFactor::Table { args: None, .. }),
            tables => tables.is_empty(),
        };
        (reads_one_table && select.distinct.is_none()).then_some(select)
    }

    /// The only column of such a query without HAVING, and whether the query has groups.
    fn column<'q>(&mut self, query: &'q Query) -> Option<(&'q Expr, bool)> {
        let select = self.select(query).filter(|select| select.having.is_none())?;
        let is_grouped = !matches!(&select.group_by, GroupByExpr::Expressions(keys, _) if keys.is_empty());
        match &select.projection[..] {
            [SelectItem::UnnamedExpr(expr) | SelectItem::ExprWithAlias { expr, .. }] => {
                Some((expr, is_grouped))
            }
            _ => None,
        }
    }

    fn is_limit(&mut self, condition: &Expr, is_grouped: bool) -> bool {
        match condition {
            Expr::Nested(inner) => self.is_limit(inner, is_grouped),
            Expr::BinaryOp { left, op: And, right } => {
                self.is_limit(left, is_grouped) && self.is_limit(right, is_grouped)
            }
            Expr::BinaryOp { left, op: Eq, right } if is_without_repeats(left, right) => true,
            // A new group may still be on its way up to the number.
            Expr::BinaryOp { left, op: Eq, right } if is_grouped => {
                self.is_count(left) && number(right) == Some(1)
            }
            Expr::BinaryOp { left, op: Eq | Lt | LtEq, right } => {
                self.is_count(left) && number(right).is_some()
            }
            Expr::Exists { subquery, negated: true } => {
                self.select(subquery).is_some_and(|select| match &select.having {
                    Some(Expr::BinaryOp { left, op: Gt | GtEq, right }) => {
                        count(left).is_some() && number(right).is_some()
                    }
                    having => having.is_none(),
                })
            }
            _ => false,
        }
    }

    fn is_count(&mut self, expr: &Expr) -> bool {
        match expr {
            Expr::Subquery(query) => {
                matches!(self.column(query), Some((column, false)) if count(column).is_some())
            }
            other => count(other).is_some(),
        }
    }
}

/// Whether the two sides are `count(*)` and `count(distinct …)`, whose difference only grows.
fn is_without_repeats(left: &Expr, right: &Expr) -> bool {
    let distinct = |call: &Function| matches!(&call.args, FunctionArguments::List(list) if list.duplicate_treatment == Some(DuplicateTreatment::Distinct));
    let counts_all =
        |all: &Expr, some: &Expr| all.to_string() == "count(*)" && count(some).is_some_and(distinct);
    counts_all(left, right) || counts_all(right, left)
}

/// The call, if an expression is the aggregate `count`.
fn count(expr: &Expr) -> Option<&Function> {
    let Expr::Function(call) = expr else { return None };
    (call.name.to_string() == "count" && call.over.is_none()).then_some(call)
}

fn number(expr: &Expr) -> Option<u64> {
    let Expr::Value(value) = expr else { return None };
    value.to_string().parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_limit_on_a_count_is_recognized() {
        for sql in [
            "select count(*) <= 10 from calls;",
            "SELECT COUNT(*) = 1 AS once FROM calls WHERE path = '/a' or path = '/b'",
            "select (count(*) filter (where path = '/a') < 3 and count(distinct body) <= 2) from calls",
            "select count(*) = count(distinct body) from calls",
            "select count(*) = 1 from calls group by body",
            "select (select count(*) from calls) <= 3 and not exists (select from published)",
            "select not exists (select from calls group by body having count(*) > 2)",
        ] {
            assert!(is_row_limit(sql), "{sql}");
        }
    }

    #[test]
    fn a_query_that_a_later_row_can_mend_is_no_limit() {
        for sql in [
            "select count(*) <= 3 or count(*) filter (where path = '/release') = 1 from calls",
            "select sum(amount) <= 49 from calls",
            "select count(*) filter (where path = '/charge') = count(*) filter (where path = '/refund') from calls",
            "select count(*) = 2 from calls group by body",
            "select count(*) <= 3 from calls where not exists (select from calls where path = '/release')",
            "select count(*) <= 3 from calls a left join calls b on b.path = '/release' where b.path is null",
            "select count(*) <= 3 from calls group by path having count(*) < 50",
            "select count(*) <= 3 from calls group by path order by max(number) desc limit 1",
            "select not exists (select from calls group by body having count(*) < 2)",
            "select count(*) <= 3 from calls)",
        ] {
            assert!(!is_row_limit(sql), "{sql}");
        }
    }
}
