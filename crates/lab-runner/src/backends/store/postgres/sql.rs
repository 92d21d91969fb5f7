//! Holds the SQL that is specific to PostgreSQL.

use model::journal::event::{Sql, Value};
use model::spec::names::{PARKED, WAITS};

use crate::backends::store::counter_sql::{insert_row, plain};
use crate::backends::store::counters::STOCK;
use crate::backends::store::table::{Column, KEY, PLACE, Table, XID};
use crate::backends::store::{Counters, Isolation, Layout, Locking};

/// Returns the statements that create a run's tables and insert its first rows.
pub(super) fn set_up(layout: &Layout) -> Vec<Sql> {
    let tables = layout.tables.iter().map(|table| table_of(table));
    let indexes = layout.tables.iter().flat_map(|table| indexes(table));
    let counters = layout.counters().map(|counters| tables_of(counters, layout.never_below_zero));
    let statements = tables.chain(indexes).chain(counters.into_iter().flatten());
    statements.map(|text| plain(&text)).chain(layout.rows.iter().map(insert_row)).collect()
}

/// Creates the counter tables. In `previous_op`, the database itself records which write the latest one replaced.
/// Autovacuum is off, so that it does not take part in a run.
fn tables_of(counters: &Counters, never_below_zero: bool) -> Vec<String> {
    let Counters { table, key, group, amount, records, record_key, taken } = counters;
    let check = if never_below_zero { format!(" check ({amount} >= 0)") } else { String::new() };
    let rows = format!(
        "create table {table} ({key} text primary key, {group} text not null, {amount} bigint not null{check}, \
             version bigint not null, last_op text not null, previous_op text not null, \
             fence bigint not null default 0) with (autovacuum_enabled = off)"
    );
    if !counters.has_records() {
        return vec![rows];
    }
    vec![
        rows,
        format!(
            "create table {records} (operation text, {record_key} text, {taken} bigint not null, \
             primary key (operation, {record_key})) with (autovacuum_enabled = off)"
        ),
    ]
}

/// Creates a table of records. A numbered table assigns its numbers one at a time, before the commit.
fn table_of(table: &Table) -> String {
    let mut columns = vec![format!("{KEY} text primary key")];
    if table.numbered {
        columns.push(format!("{PLACE} bigint not null generated always as identity (cache 1)"));
    }
    let kind = |column: &Column| match column {
        Column::Integer => "bigint not null",
        Column::Text => "text not null",
        Column::TransactionId => "xid8 not null default pg_current_xact_id()",
    };
    columns.extend(table.columns.iter().map(|(name, column)| format!("{name} {}", kind(column))));
    format!("create table {} ({}) with (autovacuum_enabled = off)", table.name, columns.join(", "))
}

/// Creates the indexes of an outbox-like table: one for the waiting rows in their order, and one for the parked rows,
/// which block later rows of their key. Rows in other states are in neither, however many there are. A table with
/// transaction IDs is indexed by those instead.
fn indexes(table: &Table) -> Vec<String> {
    let has = |column: &str| table.columns.iter().any(|(name, _)| *name == column);
    if !(table.numbered && has("state") && has("key")) {
        return Vec::new();
    }
    let name = table.name;
    if has(XID) {
        return vec![format!("create index {name}_by_transaction on {name} ({XID}, {PLACE})")];
    }
    vec![
        format!("create index {name}_that_wait on {name} ({PLACE}) where state = '{WAITS}'"),
        format!("create index {name}_parked on {name} (key, {PLACE}) where state = '{PARKED}'"),
    ]
}

pub(super) fn begin(isolation: Isolation) -> &'static str {
    match isolation {
        Isolation::Standard | Isolation::ToWrite => "begin",
        Isolation::ReadUncommitted => "begin isolation level read uncommitted",
        Isolation::RepeatableRead => "begin isolation level repeatable read",
        Isolation::Serializable => "begin isolation level serializable",
    }
}

/// A channel belongs to the whole database, so the schema keeps runs apart.
pub(super) const NOTIFY: &str = "select pg_notify(current_schema() || '.outbox', '')";
pub(super) const COMMIT: &str = "commit";
pub(super) const ROLLBACK: &str = "rollback";

/// Selects all counter rows: the key, the group, and the columns that every statement returns.
pub(super) fn all_rows(counters: &Counters) -> Sql {
    let Counters { table, key, group, .. } = counters;
    plain(&format!(
        "select {key}, {group}, {} from {table} order by {key} collate \"C\"",
        counters.returned()
    ))
}

/// Selects all recorded changes: the operation, the key and the quantity taken.
pub(super) fn all_records(counters: &Counters) -> Sql {
    let Counters { records, record_key, taken, .. } = counters;
    plain(&format!(
        "select operation, {record_key}, {taken} from {records} \
         order by operation collate \"C\", {record_key} collate \"C\""
    ))
}

/// Selects the first unsold unit. A transaction that waited for a unit that was sold meanwhile does not get it, because
/// PostgreSQL rechecks the condition (<https://www.postgresql.org/docs/15/transaction-iso.html#XACT-READ-COMMITTED>).
pub(super) fn find(product: &str, after: Option<&str>, locking: Locking) -> Sql {
    let later = if after.is_some() { " and sku > $2" } else { "" };
    let lock = row_lock(locking);
    let returned = STOCK.returned();
    let text = format!(
        "select sku, {returned} from stock where product = $1 and quantity > 0{later} order by sku limit 1{lock}"
    );
    let values = [Some(product), after].into_iter().flatten();
    Sql { text: text.into(), values: values.map(|value| Value::Text(value.into())).collect() }
}

/// Returns the locking clause at the end of a SELECT.
pub(super) fn row_lock(locking: Locking) -> &'static str {
    match locking {
        Locking::None | Locking::ByName => "",
        Locking::SkipLocked => " for update skip locked",
        Locking::Wait | Locking::Within(_) => " for update",
        Locking::NoWait => " for update nowait",
    }
}

/// Limits each wait for a lock until the transaction ends. `set` takes no parameters.
pub(super) fn lock_timeout(ms: u64) -> Sql {
    plain(&format!("set local lock_timeout = '{ms}ms'"))
}

/// Takes an advisory lock by name. The hash turns the name into the number that PostgreSQL needs. The schema keeps runs
/// apart, because advisory locks belong to the whole database.
pub(super) const ADVISORY_LOCK: &str = "pg_advisory_xact_lock(hashtextextended(current_schema() || $1, 0))";

/// Takes an advisory lock in a separate statement.
pub(super) fn advisory_lock(name: &str) -> Sql {
    Sql { text: format!("select {ADVISORY_LOCK}").into(), values: vec![Value::Text(name.into())] }
}
