//! Defines the shop's tables, and builds and reads the statements on them. The SQL runs unchanged on both databases.

use lab_runner::backends::store::{Custom, Layout, StatementResult, Table};
use lab_runner::context::{INBOX_TABLE, LEASE_TABLE, OUTBOX_TABLE, fields};
use model::journal::event::{Counter, Effect, Event, Fields, Message, Record, RowRef, Sql, Text, Value};
use model::shop::{BUFFER, COMPENSATIONS};
use model::spec::names::{INBOX, ORDERS, OUTBOX, PARKED, SHIPMENTS, STOCK, VIEW, WAITS};
use smol_str::format_smolstr;

/// The table of idempotency keys.
pub(crate) const REQUESTS: &str = "requests";
pub(crate) const PLACED: &str = "placed";
pub(crate) const PAID: &str = "paid";
pub(crate) const SHIPPED: &str = "shipped";
/// An order's status at each of its versions.
pub(super) const STATUSES: [&str; 3] = [PLACED, PAID, SHIPPED];
/// The status of an order whose payment was declined. It takes the place of "paid", and no version follows.
pub(crate) const CANCELLED: &str = "cancelled";
/// The version whose event creates the shipment.
pub(crate) const LAST_VERSION: u64 = 3;
/// The field that makes an event unreadable.
pub(crate) const POISON: &str = "poison";

/// The labs' inbox, numbered so that it can be paged.
static NUMBERED_INBOX: Table = Table { numbered: true, ..INBOX_TABLE };
/// The labs' leases, numbered for the same reason.
static NUMBERED_LEASES: Table = Table { numbered: true, ..LEASE_TABLE };

/// The tables that the labs have too.
pub(crate) fn layout() -> Layout {
    Layout { tables: vec![&OUTBOX_TABLE, &NUMBERED_INBOX, &NUMBERED_LEASES], ..Layout::default() }
}

/// Drops every table, for a reset.
pub(crate) fn drop_all() -> impl Iterator<Item = String> {
    let tables = [
        STOCK,
        ORDERS,
        REQUESTS,
        OUTBOX,
        INBOX,
        VIEW,
        SHIPMENTS,
        BUFFER,
        COMPENSATIONS,
        "pruned_orders",
        LEASE_TABLE.name,
    ];
    tables.into_iter().map(|table| format!("drop table if exists {table}"))
}

/// Creates the rest of the schema, after [`layout`].
pub(crate) fn create(is_postgres: bool) -> Vec<String> {
    let number = if is_postgres { "bigint" } else { "integer" };
    let serial = if is_postgres {
        "bigint generated always as identity primary key"
    } else {
        "integer primary key autoincrement"
    };
    let mut statements = vec![
        format!(
            "create table stock (place {serial}, product text not null unique, amount {number} not null, \
             supplied {number} not null, version {number} not null default 0, fence {number} not null default 0, \
             returned {number} not null default 0, last_op text not null default 'setup', \
             previous_op text not null default '')"
        ),
        format!(
            "create table orders (id {number} primary key, product text not null, customer text, \
             request_key text, status text not null, version {number} not null)"
        ),
        format!(
            "create table requests (id text primary key, order_id {number} not null, request text not null)"
        ),
        format!(
            "create table order_view (order_id {number} primary key, status text not null, \
             version {number} not null, previous_version {number} not null default 0)"
        ),
        format!("create table shipments (id {serial}, order_id {number} not null, event text not null)"),
        format!(
            "create table buffer (id {serial}, order_id {number} not null, event text not null, \
             version {number} not null, status text not null, missing {number} not null)"
        ),
        format!(
            "create table compensations (id {serial}, order_id {number} not null, product text not null, \
             event text not null)"
        ),
        format!("create table pruned_orders (product text primary key, pruned {number} not null)"),
        "create index buffer_by_order on buffer (order_id)".to_owned(),
        "create index compensations_by_order on compensations (order_id)".to_owned(),
        "create index orders_by_key on orders (request_key)".to_owned(),
        "create index requests_by_order on requests (order_id)".to_owned(),
        "create index shipments_by_order on shipments (order_id)".to_owned(),
    ];
    if is_postgres {
        // The labs switch autovacuum off, which suits only a short run.
        let tables = [OUTBOX, INBOX, LEASE_TABLE.name];
        statements.extend(tables.map(|table| format!("alter table {table} reset (autovacuum_enabled)")));
    } else {
        statements.push(format!("create index outbox_unsent on outbox (place) where state = '{WAITS}'"));
        statements
            .push(format!("create index outbox_parked on outbox (key, place) where state = '{PARKED}'"));
    }
    statements
}

/// A statement that locks no row.
pub(crate) fn query(text: impl Into<Text>, values: impl Into<Vec<Value>>) -> Custom {
    Custom { sql: Sql { text: text.into(), values: values.into() }, locks: None, otherwise: None }
}

/// A statement that writes or locks this row.
pub(crate) fn locking(row: &RowRef, text: impl Into<Text>, values: impl Into<Vec<Value>>) -> Custom {
    Custom { locks: Some(row.clone()), ..query(text, values) }
}

pub(crate) fn text(text: &str) -> Value {
    Value::Text(text.into())
}

pub(crate) fn row(table: &str, key: impl Into<Text>) -> RowRef {
    RowRef { table: table.into(), key: key.into() }
}

/// A column that holds a count or an id.
pub(crate) fn count(record: &Record, column: &str) -> u64 {
    u64::try_from(record.number(column)).unwrap_or(0)
}

/// The name of an order in the journal, and the key of its events.
pub(crate) fn order_name(order: u64) -> Text {
    format_smolstr!("order-{order}")
}

/// The id of an order's event.
pub(crate) fn event_id(order: u64, version: u64) -> Text {
    format_smolstr!("order-{order}.{version}")
}

/// The order behind an order's name or an event's id.
pub(crate) fn order_of(name: &str) -> Option<u64> {
    name.strip_prefix("order-")?.split('.').next()?.parse().ok()
}

/// The event of an order's version.
pub(crate) fn event(order: u64, version: u64, status: &str) -> Message {
    let body = fields([("status", text(status))]);
    Message { id: event_id(order, version), key: order_name(order), version, body }
}

/// The order that an event of the shop belongs to.
pub(crate) fn order_of_event(event: &Message) -> u64 {
    order_of(&event.key).unwrap_or(0)
}

pub(crate) fn is_readable(event: &Message) -> bool {
    !event.body.contains_key(POISON)
}

/// The status at a version.
pub(crate) fn status(version: u64) -> &'static str {
    let index = usize::try_from(version).ok().and_then(|version| version.checked_sub(1));
    index.and_then(|index| STATUSES.get(index)).copied().unwrap_or("missing")
}

/// The stock row that a statement returned.
pub(crate) fn counter(answer: &StatementResult) -> Option<Counter> {
    let found = answer.records.first()?;
    Some(Counter {
        amount: found.number("amount"),
        version: found.number("version"),
        last_op: found.text("last_op").into(),
    })
}

/// The event for a write inside a transaction: `effect` if it returned a row, and unchanged if not.
pub(crate) fn stored(row: RowRef, effect: Effect, answer: &StatementResult) -> Event {
    match answer.records.first() {
        Some(record) => Event::Stored { row, effect, now: record.fields.clone(), committed: false },
        None => Event::Stored { row, effect: Effect::Unchanged, now: Fields::new(), committed: false },
    }
}

/// The event for a read of one row.
pub(crate) fn looked(row: RowRef, answer: &StatementResult) -> Event {
    Event::Looked { row, found: answer.records.first().map(|record| record.fields.clone()) }
}
