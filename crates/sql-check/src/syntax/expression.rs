//! The expression of an `\if` or a `\set`: parsed by `sqlparser`, and evaluated here with SQL's rules for NULL.

mod operators;
mod time;

use std::sync::Arc;

use sqlparser::ast::{BinaryOperator as Binary, Expr, UnaryOperator as Unary, Value as Literal};
use sqlparser::dialect::SQLiteDialect;
use sqlparser::parser::Parser;
use sqlparser::tokenizer::Token as Raw;

use super::budget::Budget;
use super::program::SQLSTATE;
use super::statement::{Statement, unset};
use super::tokens::Token;
use crate::ScriptError;
use crate::failure::{Place, clip};
use crate::value::Value;
use operators::{apply, truth};

/// The parser's frames are large, so nesting is kept well within a thread's stack.
const NESTING_MAX: usize = 12;

#[derive(Debug, Clone)]
pub(crate) struct Condition {
    root: Arc<Node>,
    pub place: Place,
    pub tokens: Arc<[Token]>,
}

/// IN and BETWEEN share their left side among their comparisons. With copies, a chain of them would grow exponentially.
#[derive(Debug)]
enum Node {
    Constant(Value),
    Variable(String),
    Not(Arc<Node>),
    IsNull(Arc<Node>),
    Binary(Arc<Node>, Binary, Arc<Node>),
}

impl Condition {
    pub(crate) fn parse(source: &Statement) -> Result<Self, ScriptError> {
        let bad = |cause: String| source.place.error(format!("the condition cannot be read: {cause}"));
        let parser =
            Parser::new(&SQLiteDialect {}).with_recursion_limit(NESTING_MAX).try_with_sql(&source.sql);
        let mut parser = parser.map_err(|error| bad(cause(&error)))?;
        let expression = parser.parse_expr().map_err(|error| bad(cause(&error)))?;
        match parser.peek_token().token {
            Raw::EOF => Ok(Self::new(node(&expression).map_err(bad)?, source)),
            extra => Err(bad(format!("unexpected {}", clip(&extra.to_string())))),
        }
    }

    fn new(root: Node, source: &Statement) -> Self {
        Self { root: Arc::new(root), place: source.place, tokens: source.tokens.as_slice().into() }
    }

    /// The value of a `\set`. As in psql, a single word is a text.
    pub(crate) fn parse_value(source: &Statement) -> Result<Self, ScriptError> {
        let text = &source.sql;
        let is_word = !text.starts_with(':')
            && text.chars().all(|letter| letter.is_alphanumeric() || "_-.@".contains(letter));
        match Self::parse(source) {
            Err(_) if is_word => Ok(Self::new(Node::Constant(Value::Text(text.into())), source)),
            parsed => {
                parsed.map_err(|error| source.place.error(error.message.replacen("condition", "value", 1)))
            }
        }
    }

    pub(crate) fn value(
        &self,
        variable: &dyn Fn(&str) -> Option<Value>,
        budget: &mut Budget,
    ) -> Result<Value, ScriptError> {
        Evaluation { place: self.place, variable, budget }.value(&self.root)
    }

    /// NULL counts as false.
    pub(crate) fn is_true(
        &self,
        variable: &dyn Fn(&str) -> Option<Value>,
        budget: &mut Budget,
    ) -> Result<bool, ScriptError> {
        Ok(Evaluation { place: self.place, variable, budget }.truth(&self.root)? == Some(true))
    }
}

struct Evaluation<'a> {
    place: Place,
    variable: &'a dyn Fn(&str) -> Option<Value>,
    budget: &'a mut Budget,
}

impl Evaluation<'_> {
    fn truth(&mut self, node: &Node) -> Result<Option<bool>, ScriptError> {
        truth(&self.value(node)?).map_err(|cause| self.place.error(cause))
    }

    fn value(&mut self, node: &Node) -> Result<Value, ScriptError> {
        let logical = |value: Option<bool>| value.map_or(Value::Null, Value::Bool);
        let value = match node {
            Node::Constant(value) => value.clone(),
            Node::Variable(name) => (self.variable)(name).ok_or_else(|| unset(name, self.place))?,
            Node::Not(inner) => logical(self.truth(inner)?.map(|value| !value)),
            Node::IsNull(inner) => Value::Bool(self.value(inner)? == Value::Null),
            Node::Binary(left, operator @ (Binary::And | Binary::Or), right) => {
                let decisive = Some(*operator == Binary::Or);
                let left = self.truth(left)?;
                let right = if left == decisive { left } else { self.truth(right)? };
                logical(if right == decisive { decisive } else { left.and(right) })
            }
            Node::Binary(left, operator, right) => apply(&self.value(left)?, operator, &self.value(right)?)
                .map_err(|cause| self.place.error(cause))?,
        };
        self.budget.spend(value.size(), self.place)?;
        Ok(value)
    }
}

/// The parser's message without its own place, which counts from the start of the condition.
fn cause(error: &sqlparser::parser::ParserError) -> String {
    let message = error.to_string();
    let message = message.trim_start_matches("sql parser error: ");
    clip(&message.split(" at Line").next().unwrap_or(message).replace("EOF", "the end of the line"))
}

fn node(expression: &Expr) -> Result<Node, String> {
    use Binary::{
        And, Divide, Eq, Gt, GtEq, Lt, LtEq, Minus, Modulo, Multiply, NotEq, Or, Plus, StringConcat,
    };
    let shared = |inner: &Expr| node(inner).map(Arc::new);
    let unsupported = || {
        let shown = clip(&expression.to_string());
        format!(
            "{shown} is not supported; use :variables, literals, comparisons, arithmetic, and, or, not, in, between, is null"
        )
    };
    Ok(match expression {
        Expr::Nested(inner) | Expr::UnaryOp { op: Unary::Plus, expr: inner } => node(inner)?,
        Expr::UnaryOp { op: Unary::Not, expr } => Node::Not(shared(expr)?),
        Expr::UnaryOp { op: Unary::Minus, expr } => {
            Node::Binary(Arc::new(Node::Constant(Value::Number("0".into()))), Minus, shared(expr)?)
        }
        Expr::IsNull(inner) => Node::IsNull(shared(inner)?),
        Expr::IsNotNull(inner) => Node::Not(Arc::new(Node::IsNull(shared(inner)?))),
        Expr::BinaryOp {
            left,
            op:
                op @ (And | Or | Eq | NotEq | Lt | LtEq | Gt | GtEq | Plus | Minus | Multiply | Divide | Modulo
                | StringConcat),
            right,
        } => binary(shared(left)?, op.clone(), node(right)?)?,
        Expr::In { expr, target: sqlparser::ast::InTarget::List(list), negated, .. } => {
            let left = shared(expr)?;
            let any = list.iter().try_fold(Node::Constant(Value::Bool(false)), |any, item| {
                binary(Arc::new(any), Or, binary(Arc::clone(&left), Eq, node(item)?)?)
            });
            negated_if(*negated, any?)
        }
        Expr::Between { expr, negated, low, high } => {
            let left = shared(expr)?;
            let low = binary(Arc::clone(&left), GtEq, node(low)?)?;
            let high = binary(left, LtEq, node(high)?)?;
            negated_if(*negated, binary(Arc::new(low), And, high)?)
        }
        Expr::Interval(interval) if interval.leading_field.is_none() => node(&interval.value)?,
        Expr::Value(literal) => match &literal.value {
            Literal::Null => Node::Constant(Value::Null),
            Literal::Boolean(value) => Node::Constant(Value::Bool(*value)),
            Literal::Number(digits, _) => Node::Constant(Value::number(digits.clone())),
            Literal::SingleQuotedString(text) => Node::Constant(Value::Text(text.clone())),
            Literal::Placeholder(name) if let Some(name) = name.strip_prefix(':') => {
                Node::Variable(name.to_lowercase())
            }
            _ => return Err(unsupported()),
        },
        _ => return Err(unsupported()),
    })
}

/// A comparison or a calculation. An SQLSTATE is a text of five characters, even if all of them are digits.
fn binary(left: Arc<Node>, operator: Binary, right: Node) -> Result<Node, String> {
    let right = match (&*left, right) {
        (Node::Variable(name), Node::Constant(value)) if name == SQLSTATE && value != Value::Null => {
            let state = Some(value.lossy()).filter(|state| state.len() == 5);
            let unlike =
                "an SQLSTATE has five characters, such as '23505'; the database's own code is :ERROR_CODE";
            Node::Constant(Value::Text(state.ok_or(unlike)?))
        }
        (_, right) => right,
    };
    Ok(Node::Binary(left, operator, Arc::new(right)))
}

fn negated_if(is_negated: bool, node: Node) -> Node {
    if is_negated { Node::Not(Arc::new(node)) } else { node }
}
