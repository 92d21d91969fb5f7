//! Compares and calculates values. Decimals are exact, and what cannot be compared as in SQL is an error.

use std::cmp::Ordering;

use bigdecimal::{BigDecimal, ToPrimitive, Zero};
use sqlparser::ast::BinaryOperator as Binary;

use super::time;
use crate::failure::clip;
use crate::limits::RESULT_BYTES_MAX;
use crate::value::Value;

/// The length of a number, and its exponent. PostgreSQL's numeric has at most 1,000 digits of declared precision.
const DIGITS_MAX: usize = 2_000;
/// The decimals of a quotient.
const QUOTIENT_SCALE: i64 = 30;

#[derive(Debug, Clone)]
enum Number {
    Whole(i128),
    Decimal(BigDecimal),
    /// Infinity or NaN.
    Special(f64),
}

impl Number {
    fn decimal(&self) -> Option<BigDecimal> {
        match self {
            Self::Whole(value) => Some((*value).into()),
            Self::Decimal(value) => Some(value.clone()),
            Self::Special(_) => None,
        }
    }

    fn float(&self) -> f64 {
        match self {
            Self::Special(value) => *value,
            _ => self.decimal().and_then(|value| value.to_f64()).unwrap_or_default(),
        }
    }

    fn is_zero(&self) -> bool {
        self.decimal().is_some_and(|value| value.is_zero())
    }
}

/// None is NULL.
pub(super) fn truth(value: &Value) -> Result<Option<bool>, String> {
    match value {
        Value::Null => Ok(None),
        Value::Text(text) if let Some(value) = boolean(text) => Ok(Some(value)),
        _ => Ok(Some(!number(value).map_err(|_| format!("{} is not a boolean", shown(value)))?.is_zero())),
    }
}

/// psql shows booleans as 't' and 'f', and sets its switches to 'on' and 'off'.
fn boolean(text: &str) -> Option<bool> {
    match text {
        "t" | "true" | "on" | "yes" => Some(true),
        "f" | "false" | "off" | "no" => Some(false),
        _ => None,
    }
}

fn shown(value: &Value) -> String {
    format!("'{}'", clip(&value.text().unwrap_or_default()))
}

fn number(value: &Value) -> Result<Number, String> {
    if let Value::Bool(value) = value {
        return Ok(Number::Whole(i128::from(*value)));
    }
    let text = value.text().unwrap_or_default();
    let float: f64 = text.parse().map_err(|_| match value {
        Value::Typed(_, name) => {
            format!("a {name} such as {} is not a number; calculate it in the query", shown(value))
        }
        _ => format!("{} is not a number", shown(value)),
    })?;
    if let Ok(whole) = text.parse()
        && !matches!(value, Value::Typed(_, "float4" | "float8" | "numeric"))
    {
        return Ok(Number::Whole(whole));
    }
    match Some(&text).filter(|text| text.len() <= DIGITS_MAX).map(|text| text.parse::<BigDecimal>()) {
        Some(Ok(decimal)) if decimal.fractional_digit_count().unsigned_abs() <= DIGITS_MAX as u64 => {
            Ok(Number::Decimal(decimal))
        }
        Some(Err(_)) if !float.is_finite() => Ok(Number::Special(float)),
        _ => Err("the number is too large".into()),
    }
}

fn is_numeric(value: &Value) -> bool {
    matches!(
        value,
        Value::Number(_) | Value::Bool(_) | Value::Typed(_, "int8" | "float4" | "float8" | "numeric")
    )
}

fn compare(left: &Value, right: &Value, needs_order: bool) -> Result<Ordering, String> {
    if !is_numeric(left) && !is_numeric(right) {
        return compare_texts(left, right, needs_order);
    }
    let operand = |value: &Value, other: &Value| match (value, other) {
        (Value::Text(text), Value::Bool(_)) if let Some(value) = boolean(text) => {
            Ok(Number::Whole(value.into()))
        }
        _ => number(value),
    };
    let (left, right) = (operand(left, right)?, operand(right, left)?);
    Ok(match (left.decimal(), right.decimal()) {
        (Some(left), Some(right)) => left.cmp(&right),
        _ => left.float().total_cmp(&right.float()),
    })
}

fn compare_texts(left: &Value, right: &Value, needs_order: bool) -> Result<Ordering, String> {
    let (first, second) = (left.text().unwrap_or_default(), right.text().unwrap_or_default());
    let name = [left, right].into_iter().find_map(|value| match value {
        Value::Typed(_, name) => Some(*name),
        _ => None,
    });
    let order = match name {
        Some("date" | "timestamp" | "timestamptz") => time::compare_timestamps(&first, &second),
        Some("interval" | "time") => time::compare_durations(&first, &second),
        Some("uuid") => Some(first.to_lowercase().cmp(&second.to_lowercase())),
        Some("bytea") => Some(first.cmp(&second)),
        Some(_) if needs_order => None,
        // The same JSON or array can be written in many ways; only the server's own texts are comparable.
        Some(_) => (first == second || matches!((left, right), (Value::Typed(..), Value::Typed(..))))
            .then(|| first.cmp(&second)),
        // MySQL and SQLite send dates and times as text.
        None if time::is_clock(&first) && time::is_clock(&second) => time::compare_durations(&first, &second),
        None => Some(time::compare_timestamps(&first, &second).unwrap_or_else(|| first.cmp(&second))),
    };
    order.ok_or_else(|| {
        format!("{} and {} cannot be compared here; compare them in the query", shown(left), shown(right))
    })
}

/// Applies a comparison or an arithmetic operator.
pub(super) fn apply(left: &Value, operator: &Binary, right: &Value) -> Result<Value, String> {
    if *left == Value::Null || *right == Value::Null {
        return Ok(Value::Null);
    }
    let test = match operator {
        Binary::Eq => Ordering::is_eq,
        Binary::NotEq => Ordering::is_ne,
        Binary::Lt => Ordering::is_lt,
        Binary::LtEq => Ordering::is_le,
        Binary::Gt => Ordering::is_gt,
        Binary::GtEq => Ordering::is_ge,
        Binary::StringConcat => return concatenate(left, right),
        _ => return calculate(&number(left)?, operator, &number(right)?),
    };
    Ok(Value::Bool(test(compare(left, right, !matches!(operator, Binary::Eq | Binary::NotEq))?)))
}

fn concatenate(left: &Value, right: &Value) -> Result<Value, String> {
    let text = left.lossy() + &right.lossy();
    if text.len() > RESULT_BYTES_MAX {
        return Err(format!("the text is larger than the limit of {} MiB", RESULT_BYTES_MAX >> 20));
    }
    Ok(Value::Text(text))
}

fn calculate(left: &Number, operator: &Binary, right: &Number) -> Result<Value, String> {
    if matches!(operator, Binary::Divide | Binary::Modulo) && right.is_zero() {
        return Err("division by zero".into());
    }
    if let (Number::Whole(left), Number::Whole(right)) = (left, right) {
        let result = match operator {
            Binary::Plus => left.checked_add(*right),
            Binary::Minus => left.checked_sub(*right),
            Binary::Multiply => left.checked_mul(*right),
            Binary::Divide => left.checked_div(*right),
            _ => left.checked_rem(*right),
        };
        return result
            .map(|whole| Value::Number(whole.to_string()))
            .ok_or_else(|| "the number is too large".into());
    }
    let (left, right) = left.decimal().zip(right.decimal()).ok_or("the number is not finite")?;
    let result = match operator {
        Binary::Plus => left + right,
        Binary::Minus => left - right,
        Binary::Multiply => left * right,
        Binary::Divide => (left / right).round(QUOTIENT_SCALE).normalized(),
        _ => left % right,
    };
    // With a point it stays a decimal, and does not divide as an integer.
    Ok(Value::number(result.with_scale(result.fractional_digit_count().max(1)).to_plain_string()))
}
