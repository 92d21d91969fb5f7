//! Builds the SQL for counter rows that is the same on every database.

use model::journal::event::{Counter, CounterRow, RowRef, Sql, Value};

use super::Counters;

/// Selects rows by a condition on their amount, with their key, group and counter columns.
pub(super) fn select(counters: &Counters, multiple_of: Option<i64>) -> Sql {
    let Counters { table, key, group, amount, .. } = counters;
    let condition = if multiple_of.is_some() { format!(" where {amount} % $1 = 0") } else { String::new() };
    Sql {
        text: format!(
            "select {key}, {group}, {} from {table}{condition} order by {key}",
            counters.returned()
        )
        .into(),
        values: multiple_of.into_iter().map(Value::Integer).collect(),
    }
}

/// Inserts a row and returns its counter columns.
pub(super) fn insert(row: &RowRef, amount: i64, operation: &str) -> Sql {
    let counter = Counter { amount, version: 1, last_op: operation.into() };
    let mut sql = insert_row(&CounterRow { row: row.clone(), counter, unit_of: None });
    sql.text = format!("{} returning {}", sql.text, Counters::of(&row.table).returned()).into();
    sql
}

pub(super) fn insert_row(row: &CounterRow) -> Sql {
    let Counters { table, key, group, amount, .. } = Counters::of(&row.row.table);
    Sql {
        text: format!(
            "insert into {table} ({key}, {group}, {amount}, version, last_op, previous_op) \
             values ($1, $2, $3, $4, $5, '')"
        )
        .into(),
        values: vec![
            Value::Text(row.row.key.clone()),
            Value::Text(row.unit_of.as_ref().unwrap_or(&row.row).key.clone()),
            Value::Integer(row.counter.amount),
            Value::Integer(row.counter.version),
            Value::Text(row.counter.last_op.clone()),
        ],
    }
}

/// Raises the fence and reads the row in one statement.
pub(super) fn raise_fence(row: &RowRef, token: i64, or_equal: bool) -> Sql {
    let counters = Counters::of(&row.table);
    let below = if or_equal { "<=" } else { "<" };
    Sql {
        text: format!(
            "update {} set fence = $1 where {} = $2 and fence {below} $1 returning {}",
            counters.table,
            counters.key,
            counters.returned()
        )
        .into(),
        values: vec![Value::Integer(token), Value::Text(row.key.clone())],
    }
}

pub(super) fn plain(text: &str) -> Sql {
    Sql { text: text.into(), values: Vec::new() }
}
