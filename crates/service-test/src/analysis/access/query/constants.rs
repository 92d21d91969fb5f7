//! Reads literals and parameters through their casts.

use sqlparser::ast::{
    ArrayElemTypeDef, CharacterLength, DataType, Expr, Insert, SetExpr, UnaryOperator, Value,
};
use sqlparser::dialect::PostgreSqlDialect;
use sqlparser::parser::Parser;

use super::{item_expression, last_name};
use crate::analysis::access::filter::{Constant, Kind, Origin};
use crate::analysis::access::schema::Table;
use crate::limits::PARSED_NESTING_MAX;
use crate::step::ids::ColumnId;
use crate::step::tokens::Token;

pub(crate) fn constant_of_tokens(tokens: &[Token]) -> Option<Constant> {
    if tokens.len() > PARSED_NESTING_MAX {
        return None;
    }
    let mut parser = Parser::new(&PostgreSqlDialect {}).with_tokens(tokens.to_vec());
    let expression = parser.parse_expr().ok()?;
    constant(&expression).filter(|_| parser.peek_token().token == Token::EOF)
}

pub(crate) fn constant(expression: &Expr) -> Option<Constant> {
    let literal = |text: String, kind| Some(Constant::new(Origin::Literal(Some(text)), kind));
    match expression {
        Expr::Nested(inner) => constant(inner),
        Expr::Cast { expr, data_type, .. } => cast(constant(expr)?, data_type),
        Expr::UnaryOp { op: UnaryOperator::Minus, expr } => match &**expr {
            Expr::Value(number) if matches!(number.value, Value::Number(..)) => {
                literal(format!("-{}", number.value), Some(Kind::Integer))
            }
            _ => None,
        },
        Expr::Value(value) => match &value.value {
            Value::Number(digits, _) => literal(digits.clone(), Some(Kind::Integer)),
            Value::Boolean(truth) => literal(truth.to_string(), Some(Kind::Boolean)),
            Value::SingleQuotedString(text) => literal(text.clone(), None),
            Value::Null => Some(Constant::new(Origin::Literal(None), None)),
            Value::Placeholder(name) => {
                let number: usize = name.strip_prefix('$')?.parse().ok()?;
                Some(Constant::new(Origin::Parameter(number.checked_sub(1)?), None))
            }
            _ => None,
        },
        _ => None,
    }
}

/// The constants that `= ANY` compares with.
pub(crate) fn elements(array: &Expr) -> Option<Vec<Constant>> {
    match array {
        Expr::Nested(inner) => elements(inner),
        Expr::Array(array) => array.elem.iter().map(constant).collect(),
        Expr::Cast { expr, data_type, .. } => {
            elements(expr)?.into_iter().map(|element| cast(element, data_type)).collect()
        }
        _ => Some(vec![Constant { is_array: true, ..constant(array)? }]),
    }
}

fn cast(mut constant: Constant, data_type: &DataType) -> Option<Constant> {
    match data_type {
        DataType::Array(ArrayElemTypeDef::SquareBracket(element, _)) => return cast(constant, element),
        DataType::Varchar(Some(CharacterLength::IntegerLength { length, .. }))
        | DataType::CharacterVarying(Some(CharacterLength::IntegerLength { length, .. })) => {
            let length = usize::try_from(*length).ok()?;
            constant.length_max = Some(constant.length_max.map_or(length, |known| known.min(length)));
        }
        _ => match kind(data_type)? {
            Kind::Text => {}
            kind if constant.cast.is_none_or(|known| known == kind) => constant.cast = Some(kind),
            _ => return None,
        },
    }
    Some(constant)
}

/// The kind of a cast's target type, if the cast preserves equality. A custom type is taken as an enum.
pub(super) fn kind(data_type: &DataType) -> Option<Kind> {
    use DataType::{BigInt, Int, Int2, Int4, Int8, Integer, SmallInt};
    match data_type {
        DataType::Text | DataType::Varchar(None) | DataType::CharacterVarying(None) => Some(Kind::Text),
        SmallInt(_) | Int(_) | Integer(_) | BigInt(_) | Int2(_) | Int4(_) | Int8(_) => Some(Kind::Integer),
        DataType::Uuid => Some(Kind::Uuid),
        DataType::Bool | DataType::Boolean => Some(Kind::Boolean),
        DataType::Custom(name, _) if last_name(name) != Some("citext") => Some(Kind::Enum),
        _ => None,
    }
}

/// The columns that each row of an INSERT sets, with their value if it is constant.
pub(crate) fn inserted_rows(table: &Table, insert: &Insert) -> Vec<Vec<(ColumnId, Option<Constant>)>> {
    let Some(source) = &insert.source else { return vec![Vec::new()] };
    let unknown = |columns: &[ColumnId]| vec![columns.iter().map(|column| (*column, None)).collect()];
    let all: Vec<ColumnId> = table.columns.keys().collect();
    let columns = match insert.columns.len() {
        // Partitions may order their columns differently.
        0 => (table.oids.len() == 1).then(|| all.clone()),
        _ => insert.columns.iter().map(|name| table.column(last_name(name)?)).collect(),
    };
    let Some(columns) = columns else { return unknown(&all) };
    let is_default = |value: &Expr| matches!(value, Expr::Identifier(name) if name.quote_style.is_none() && name.value == "default");
    let row = |values: Vec<&Expr>| {
        let cells = columns.iter().zip(values).filter(|(_, value)| !is_default(value));
        cells.map(|(column, value)| (*column, constant(value))).collect()
    };
    match &*source.body {
        SetExpr::Values(values) => {
            values.rows.iter().map(|values| row(values.content.iter().collect())).collect()
        }
        SetExpr::Select(select) => match select.projection.iter().map(item_expression).collect() {
            Some(values) => vec![row(values)],
            None => unknown(&columns),
        },
        _ => unknown(&columns),
    }
}
