//! Shows the few rows of a result that prove its verdict.

use leptos::prelude::*;
use model::journal::event::Value;
use model::shop::{
    Action, ActionResult, AnomalyKind, BUFFER, DEAD_LETTERS, RowFilter, TABLES, TableRow, WRITERS, writer_of,
};
use model::spec::names::{INBOX, ORDERS, OUTBOX, STOCK, VIEW};

use crate::dashboard::damage;
use crate::dashboard::dialogs::rows;
use crate::dashboard::state::Dialogs;
use crate::dashboard::text::many;
use crate::platform::reactive::{Each, press};

const SLOWEST: &str = "The slowest response for each product:";

/// The most rows of one table.
const ROWS_MAX: usize = 2;

/// The columns of a table in which these anomalies would show.
fn columns_of(table: &str, anomalies: &[AnomalyKind]) -> &'static [&'static str] {
    match table {
        STOCK if anomalies.contains(&AnomalyKind::StrandedUnits) => &["product", "amount", "returned"],
        STOCK => &["product", "supplied", "amount"],
        ORDERS if anomalies.contains(&AnomalyKind::DuplicateOrders) => &["id", "request_key"],
        ORDERS if anomalies.contains(&AnomalyKind::LostUpdates) => &["id", "product"],
        ORDERS => &["id", "status"],
        OUTBOX => &["id", "state"],
        INBOX => &["id"],
        VIEW | BUFFER => &["order_id", "status"],
        DEAD_LETTERS => &["id", "deliveries"],
        _ => &["id", "order_id"],
    }
}

/// Renders the rows, by table. A table's name opens it at those rows.
pub fn excerpt(dialogs: Dialogs, result: &ActionResult) -> AnyView {
    let description = result.trigger.description();
    if matches!(result.trigger, Action::HotKey {}) && !result.slowest_ms.is_empty() {
        return waits(result);
    }
    let usual = description.tables;
    let is_wrong =
        |table: &&&str| !usual.contains(*table) && result.wrong.get(**table).is_some_and(|it| !it.is_empty());
    let tables = usual.iter().chain(TABLES.iter().filter(is_wrong));
    // Most shops have no buffer, so an empty one is left out.
    let is_shown =
        |table: &&&str| result.rows.get(**table).is_some_and(|rows| **table != BUFFER || !rows.is_empty());
    let lines = tables.filter(is_shown).map(|table| line(dialogs, result, table));
    view! { <dl class="dash-excerpt">{lines.each()}</dl> }.into_any()
}

/// Renders how long the products of each writer took. A hot key harms no row, so these times are its evidence.
fn waits(result: &ActionResult) -> AnyView {
    let line = |writer| {
        let own = result.slowest_ms.iter().filter(|(product, _)| writer_of(product) == writer);
        let times = own
            .map(|(product, ms)| view! { <span>{product.clone()}" "<b>{format!("{ms} ms")}</b></span>" " });
        view! { <div><dt>{writer_text(writer)}</dt><dd>{times.each()}</dd></div> }.into_any()
    };
    view! { <p class="quiet">{SLOWEST}</p><dl class="dash-excerpt">{(0..WRITERS).map(line).each()}</dl> }
        .into_any()
}

fn line(dialogs: Dialogs, result: &ActionResult, table: &'static str) -> AnyView {
    let all = result.rows_of(table);
    // These two have a row for each event, and the triggers strike the last one.
    let limit = if table == OUTBOX || table == INBOX { 1 } else { ROWS_MAX };
    let skipped = all.len().saturating_sub(limit);
    let shown = all.iter().enumerate().skip(skipped).map(|(index, row)| {
        let is_wrong = result.mark(table, index).is_some();
        view! {
            <dd data-table=table data-wrong=is_wrong.then_some("true")>
                {cells(row, columns_of(table, result.trigger.description().anomalies))}
                {is_wrong.then(|| view! { <span class="visually-hidden">"wrong"</span> })}
            </dd>
        }
    });
    let is_sample = table == ORDERS && !result.rows_of(STOCK).is_empty();
    let more = match table {
        _ if is_sample => result.counters.orders.saturating_sub(all.len() as u64),
        OUTBOX | INBOX => 0,
        _ => skipped as u64,
    };
    let note = if all.is_empty() { Some("no row".to_owned()) } else { (more > 0).then(|| more_rows(more)) };
    let filter = filter(result);
    view! {
        <div>
            <dt>
                <button type="button" class="dash-table" on:click=press(move || rows::open(dialogs, table, filter.clone()))>
                    {table}
                </button>
            </dt>
            {shown.each()}
            {note.map(|note| view! { <dd class="is-note">{note}</dd> })}
        </div>
    }
    .into_any()
}

fn cells(row: &TableRow, columns: &[&'static str]) -> Vec<AnyView> {
    let cell =
        |column: &&'static str| view! { <span>{*column}" "<b>{damage::cell(row.get(*column))}</b></span>" " };
    columns.iter().map(cell).each()
}

/// The filter under which a table has the result's rows.
fn filter(result: &ActionResult) -> RowFilter {
    let product = |table: &str| match result.rows_of(table).first()?.get("product")? {
        Value::Text(name) => Some(RowFilter::of_product(name)),
        _ => None,
    };
    match (result.rows_of(STOCK), result.orders.as_slice()) {
        ([_], _) => product(STOCK),
        (_, [order]) => Some(RowFilter::of_order(*order)),
        _ => product(ORDERS),
    }
    .unwrap_or_default()
}

/// A single writer's label; `index` counts from 0.
fn writer_text(index: u8) -> String {
    format!("writer {}", u32::from(index) + 1)
}

/// The note below a sample of rows.
fn more_rows(rows: u64) -> String {
    format!("and {}", many(rows, "more row", "more rows"))
}
