//! Holds the SQL that is specific to SQLite.

use model::journal::event::{RowRef, Sale, Sql, Value};

use crate::backends::store::counter_sql::{insert_row, plain};
use crate::backends::store::counters::STOCK;
use crate::backends::store::table::{Column, KEY, PLACE, Table};
use crate::backends::store::{Counters, Guard, Layout};

/// Returns the SQL that sets up a run's database: tables, then rows.
pub(super) fn set_up(layout: &Layout) -> Vec<Sql> {
    let tables = layout.tables.iter().map(|table| table_of(table, layout.numbers_again));
    let counters = layout.counters().map(|counters| tables_of(counters, layout.never_below_zero));
    let made = tables.chain(counters.into_iter().flatten());
    made.map(|text| plain(&text)).chain(layout.rows.iter().map(insert_row)).collect()
}

/// Returns the SQL that creates the counter tables. In `previous_op`, the database itself records which write the
/// latest one replaced.
fn tables_of(counters: &Counters, never_below_zero: bool) -> Vec<String> {
    let Counters { table, key, group, amount, records, record_key, taken } = counters;
    let check = if never_below_zero { format!(" check ({amount} >= 0)") } else { String::new() };
    let rows = format!(
        "create table {table} ({key} text primary key, {group} text not null, {amount} integer not null{check}, \
             version integer not null, last_op text not null, previous_op text not null, \
             fence integer not null default 0) strict"
    );
    if !counters.has_records() {
        return vec![rows];
    }
    vec![
        rows,
        format!(
            "create table {records} (operation text not null, {record_key} text not null, \
             {taken} integer not null, primary key (operation, {record_key})) strict"
        ),
    ]
}

/// Returns the SQL that creates a table of records. With `autoincrement`, a numbered table never reuses a number, even
/// after rows were deleted; without it, a row gets the highest existing number plus one
/// (<https://sqlite.org/autoinc.html>).
fn table_of(table: &Table, numbers_again: bool) -> String {
    let mut columns = Vec::new();
    if table.numbered {
        let never_again = if numbers_again { "" } else { " autoincrement" };
        columns.push(format!("{PLACE} integer primary key{never_again}, {KEY} text not null unique"));
    } else {
        columns.push(format!("{KEY} text primary key"));
    }
    let kind = |column: &Column| match column {
        Column::Integer | Column::TransactionId => "integer",
        Column::Text => "text",
    };
    columns.extend(table.columns.iter().map(|(name, column)| format!("{name} {} not null", kind(column))));
    format!("create table {} ({}) strict", table.name, columns.join(", "))
}

/// Has an effect only between connections that share a cache
/// (<https://sqlite.org/pragma.html#pragma_read_uncommitted>).
pub(super) const READ_UNCOMMITTED: &str = "pragma read_uncommitted = true";
pub(super) const BEGIN_DEFERRED: &str = "begin deferred";
pub(super) const BEGIN_IMMEDIATE: &str = "begin immediate";
pub(super) const COMMIT: &str = "commit";
pub(super) const ROLLBACK: &str = "rollback";

/// Selects all counter rows, with their key, group and counter columns.
pub(super) fn all_rows(counters: &Counters) -> Sql {
    let Counters { table, key, group, .. } = counters;
    plain(&format!("select {key}, {group}, {} from {table} order by {key}", counters.returned()))
}

/// Selects all recorded changes: operation, key and quantity.
pub(super) fn all_records(counters: &Counters) -> Sql {
    let Counters { records, record_key, taken, .. } = counters;
    plain(&format!("select operation, {record_key}, {taken} from {records} order by operation, {record_key}"))
}

pub(super) fn read(row: &RowRef) -> Sql {
    let counters = Counters::of(&row.table);
    Sql {
        text: format!("select {} from {} where {} = $1", counters.returned(), counters.table, counters.key)
            .into(),
        values: vec![Value::Text(row.key.clone())],
    }
}

/// Selects a product's first unsold unit.
pub(super) fn find(product: &str, after: Option<&str>) -> Sql {
    let later = if after.is_some() { " and sku > $2" } else { "" };
    let returned = STOCK.returned();
    let text = format!(
        "select sku, {returned} from stock where product = $1 and quantity > 0{later} order by sku limit 1"
    );
    let values = [Some(product), after].into_iter().flatten();
    Sql { text: text.into(), values: values.map(|value| Value::Text(value.into())).collect() }
}

pub(super) fn write(row: &RowRef, amount: i64, guard: Guard, operation: &str) -> Sql {
    let counters = Counters::of(&row.table);
    let set = format!("{} = $1", counters.amount);
    let mut sql =
        update(counters, &set, &guard.assignment(4), &guard.condition(4), amount, operation, &row.key);
    sql.values.extend(guard.number().map(Value::Integer));
    sql
}

pub(super) fn take(row: &RowRef, guarded: bool, sale: &Sale) -> Sql {
    let counters = Counters::of(&row.table);
    let amount = counters.amount;
    let guard = if guarded { format!(" and {amount} >= $1") } else { String::new() };
    let set = format!("{amount} = {amount} - $1");
    update(counters, &set, "", &guard, sale.quantity, &sale.operation, &row.key)
}

fn update(
    counters: &Counters,
    set: &str,
    also: &str,
    guard: &str,
    number: i64,
    operation: &str,
    key: &str,
) -> Sql {
    let text = format!(
        "update {} set {set}, version = version + 1, previous_op = last_op, last_op = $2{also} \
         where {} = $3{guard} returning {}, previous_op",
        counters.table,
        counters.key,
        counters.returned()
    );
    let values = vec![Value::Integer(number), Value::Text(operation.into()), Value::Text(key.into())];
    Sql { text: text.into(), values }
}

pub(super) fn insert_sale(counters: &Counters, sale: &Sale) -> Sql {
    let Counters { records, record_key, taken, .. } = counters;
    Sql {
        text: format!("insert into {records} (operation, {record_key}, {taken}) values ($1, $2, $3)").into(),
        values: vec![
            Value::Text(sale.operation.clone()),
            Value::Text(sale.key.clone()),
            Value::Integer(sale.quantity),
        ],
    }
}
