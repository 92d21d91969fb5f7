//! Walks expressions to find subqueries, and the columns that are sorted or compared.

use sqlparser::ast::{
    BinaryOperator, Expr, Function, FunctionArg, FunctionArgExpr, FunctionArgumentClause, FunctionArguments,
    InTarget, Query, UnaryOperator, WindowSpec, WindowType,
};

use super::constants::{constant, elements};
use super::{Level, Walker, item_expression, last_name};
use crate::limits::EXPRESSION_DEPTH_MAX;

const CLOCKS: [&str; 4] = ["now", "current_timestamp", "clock_timestamp", "statement_timestamp"];
/// Aggregates whose result does not depend on the order of their input.
const COMMUTATIVE: [&str; 8] = ["count", "sum", "avg", "min", "max", "bool_and", "bool_or", "every"];
/// Aggregates whose result depends on the order of their input.
const LISTING: [&str; 10] = [
    "array",
    "array_agg",
    "string_agg",
    "json_agg",
    "jsonb_agg",
    "json_object_agg",
    "jsonb_object_agg",
    "json_arrayagg",
    "xmlagg",
    "any_value",
];

/// How an expression uses a column. Later variants reveal more about the order of the column's values.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Usage {
    /// The value is passed on, counted, or tested for equality with another column.
    Plain,
    Sorted,
    Equated,
    /// The value is compared with the server's clock.
    Timed,
    Compared,
}

impl Walker<'_> {
    pub(super) fn descend(&mut self) -> Option<()> {
        self.depth += 1;
        (self.depth <= EXPRESSION_DEPTH_MAX).then_some(())
    }

    pub(super) fn expressions<'e>(
        &mut self,
        all: impl IntoIterator<Item = &'e Expr>,
        usage: Usage,
    ) -> Option<()> {
        all.into_iter().try_for_each(|expression| self.expression(expression, usage))
    }

    pub(super) fn expression(&mut self, expression: &Expr, usage: Usage) -> Option<()> {
        self.descend()?;
        match expression {
            Expr::Identifier(name) => {
                let whole = self.sources.iter_mut().filter(|source| source.name == name.value);
                for source in whole {
                    source.is_used_whole = true;
                }
                self.column(&name.value, usage);
            }
            Expr::CompoundIdentifier(names) => self.column(&names.last()?.value, usage),
            Expr::Function(function) => self.function(function, usage)?,
            Expr::Exists { subquery, .. } => self.subquery(subquery, Usage::Plain)?,
            Expr::Subquery(subquery) => self.subquery(subquery, usage)?,
            Expr::In { expr, target: InTarget::Subquery(subquery), .. } => {
                self.expression(expr, Usage::Plain)?;
                self.subquery(subquery, Usage::Plain)?;
            }
            _ => self.expressions(operands(expression)?, operand_usage(expression, usage))?,
        }
        self.depth -= 1;
        Some(())
    }

    fn column(&mut self, name: &str, usage: Usage) {
        let ordering = &mut self.parsed.ordering;
        let names = match usage {
            Usage::Plain => return,
            Usage::Sorted => &mut ordering.sorted,
            Usage::Equated => &mut ordering.equated,
            Usage::Timed => &mut ordering.timed,
            Usage::Compared => &mut ordering.compared,
        };
        names.insert(name.to_owned());
    }

    fn subquery(&mut self, query: &Query, usage: Usage) -> Option<()> {
        let items = query.body.as_select().into_iter().flat_map(|select| &select.projection);
        for name in items.filter_map(item_expression).flat_map(column_names) {
            self.column(&name, usage);
        }
        self.query(query, Level::Nested, &[])
    }

    fn function(&mut self, function: &Function, usage: Usage) -> Option<()> {
        let name = last_name(&function.name)?;
        self.parsed.ordering.depends_on_position |= LISTING.contains(&name) || function.over.is_some();
        let usage = match name {
            "count" => Usage::Plain,
            "min" | "max" => usage.max(Usage::Sorted),
            "coalesce" | "row" | "bool_and" | "bool_or" | "every" => usage,
            _ if LISTING.contains(&name) => usage,
            _ => Usage::Compared,
        };
        match &function.args {
            FunctionArguments::None => {}
            FunctionArguments::Subquery(query) => self.subquery(query, usage)?,
            FunctionArguments::List(list) => {
                self.arguments(&list.args, usage)?;
                for clause in &list.clauses {
                    if let FunctionArgumentClause::OrderBy(keys) = clause {
                        self.expressions(keys.iter().map(|key| &key.expr), Usage::Sorted)?;
                    }
                }
            }
        }
        if let Some(WindowType::WindowSpec(window)) = &function.over {
            self.window(window)?;
        }
        self.expressions(function.within_group.iter().map(|key| &key.expr), Usage::Sorted)?;
        self.expressions(function.filter.as_deref(), Usage::Plain)
    }

    pub(super) fn arguments(&mut self, arguments: &[FunctionArg], usage: Usage) -> Option<()> {
        self.expressions(arguments.iter().filter_map(argument), usage)
    }

    pub(super) fn window(&mut self, window: &WindowSpec) -> Option<()> {
        self.expressions(&window.partition_by, Usage::Plain)?;
        self.expressions(window.order_by.iter().map(|key| &key.expr), Usage::Sorted)
    }
}

fn argument(argument: &FunctionArg) -> Option<&Expr> {
    let (FunctionArg::Named { arg, .. } | FunctionArg::ExprNamed { arg, .. } | FunctionArg::Unnamed(arg)) =
        argument;
    match arg {
        FunctionArgExpr::Expr(expression) => Some(expression),
        _ => None,
    }
}

fn operand_usage(expression: &Expr, usage: Usage) -> Usage {
    use BinaryOperator::{And, Eq, Gt, GtEq, Lt, LtEq, NotEq, Or};
    match expression {
        Expr::Nested(_)
        | Expr::Cast { .. }
        | Expr::Tuple(_)
        | Expr::Array(_)
        | Expr::Case { operand: None, .. } => usage,
        Expr::BinaryOp { left, op: Eq | NotEq, right }
        | Expr::IsDistinctFrom(left, right)
        | Expr::IsNotDistinctFrom(left, right) => {
            let is_column = |side: &Expr| matches!(side, Expr::Identifier(_) | Expr::CompoundIdentifier(_));
            if constant(left).is_some() || constant(right).is_some() {
                Usage::Equated
            } else if is_column(left) || is_column(right) {
                Usage::Plain
            } else {
                // An equality of computed values, such as `max(id) = count(*)`, depends on their size.
                Usage::Compared
            }
        }
        Expr::BinaryOp { left, op: Lt | LtEq | Gt | GtEq, right } if is_clock(left) || is_clock(right) => {
            Usage::Timed
        }
        Expr::AnyOp { compare_op: Eq, right, .. } if elements(right).is_none() => Usage::Plain,
        Expr::In { .. } | Expr::AnyOp { compare_op: Eq, .. } => Usage::Equated,
        Expr::BinaryOp { op: And | Or, .. }
        | Expr::UnaryOp { op: UnaryOperator::Not, .. }
        | Expr::IsNull(_)
        | Expr::IsNotNull(_) => Usage::Plain,
        _ => Usage::Compared,
    }
}

/// Whether an expression is the current time, perhaps with an offset: `now() - interval '30 seconds'`.
fn is_clock(expression: &Expr) -> bool {
    match expression {
        Expr::Function(function) => last_name(&function.name).is_some_and(|name| CLOCKS.contains(&name)),
        Expr::BinaryOp { left, op: BinaryOperator::Plus | BinaryOperator::Minus, right } => {
            matches!(**right, Expr::Interval(_)) && matches!(**left, Expr::Function(_)) && is_clock(left)
        }
        _ => false,
    }
}

/// The expressions directly inside this one; none if it is of a kind that is not known.
fn operands(expression: &Expr) -> Option<Vec<&Expr>> {
    Some(match expression {
        Expr::Value(_) | Expr::TypedString(_) | Expr::Wildcard(_) | Expr::QualifiedWildcard(..) => Vec::new(),
        Expr::Nested(expr)
        | Expr::IsNull(expr)
        | Expr::IsNotNull(expr)
        | Expr::IsTrue(expr)
        | Expr::IsNotTrue(expr)
        | Expr::IsFalse(expr)
        | Expr::IsNotFalse(expr)
        | Expr::Cast { expr, .. }
        | Expr::UnaryOp { expr, .. }
        | Expr::Collate { expr, .. }
        | Expr::Extract { expr, .. }
        | Expr::Ceil { expr, .. }
        | Expr::Floor { expr, .. }
        | Expr::Trim { expr, .. }
        | Expr::Substring { expr, .. }
        | Expr::CompoundFieldAccess { root: expr, .. } => vec![expr],
        Expr::BinaryOp { left, right, .. }
        | Expr::AnyOp { left, right, .. }
        | Expr::AllOp { left, right, .. }
        | Expr::IsDistinctFrom(left, right)
        | Expr::IsNotDistinctFrom(left, right)
        | Expr::Like { expr: left, pattern: right, .. }
        | Expr::ILike { expr: left, pattern: right, .. }
        | Expr::SimilarTo { expr: left, pattern: right, .. }
        | Expr::Position { expr: left, r#in: right }
        | Expr::AtTimeZone { timestamp: left, time_zone: right } => vec![left, right],
        Expr::Between { expr, low, high, .. } => vec![expr, low, high],
        Expr::In { expr, target: InTarget::List(list), .. } => list.iter().chain([&**expr]).collect(),
        Expr::Tuple(items) => items.iter().collect(),
        Expr::Array(array) => array.elem.iter().collect(),
        Expr::Interval(interval) => vec![&interval.value],
        Expr::Case { operand, conditions, else_result, .. } => {
            let branches = conditions.iter().flat_map(|when| [&when.condition, &when.result]);
            branches.chain(operand.as_deref()).chain(else_result.as_deref()).collect()
        }
        Expr::Function(Function { args: FunctionArguments::List(list), .. }) => {
            list.args.iter().filter_map(argument).collect()
        }
        _ => return None,
    })
}

/// The names of the columns in an expression, except those inside `count(…)`.
pub(crate) fn column_names(expression: &Expr) -> Vec<String> {
    let mut names = Vec::new();
    let mut pending = vec![expression];
    while let Some(expression) = pending.pop() {
        match expression {
            Expr::Identifier(name) => names.push(name.value.clone()),
            Expr::CompoundIdentifier(parts) => names.extend(parts.last().map(|name| name.value.clone())),
            Expr::Function(function) if last_name(&function.name) == Some("count") => {}
            _ => pending.extend(operands(expression).unwrap_or_default()),
        }
    }
    names
}

/// Whether a select list item may expose individual rows, as `price` does and `sum(price)` does not.
pub(crate) fn shows_row(expression: &Expr) -> bool {
    let mut pending = vec![expression];
    while let Some(expression) = pending.pop() {
        match expression {
            Expr::Function(function)
                if last_name(&function.name).is_some_and(|name| COMMUTATIVE.contains(&name)) => {}
            Expr::Exists { .. } => {}
            Expr::Wildcard(_) | Expr::QualifiedWildcard(..) => return true,
            _ => match operands(expression) {
                Some(operands) => pending.extend(operands),
                None => return true,
            },
        }
    }
    false
}
