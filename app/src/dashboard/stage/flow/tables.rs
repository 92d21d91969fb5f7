//! Shows the newest rows at the end of the flow, with the newest wrong ones.

use leptos::prelude::*;
use model::shop::{AnomalyKind, FlowRow, FlowTables};
use model::spec::names::{ORDERS, SHIPMENTS, VIEW};

use super::{Flow, Host, backdrop};
use crate::dashboard::stage::{Surroundings, Zone};
use crate::dashboard::text::{integrity, many};
use crate::platform::reactive::{Each, flag, piece_when, press, text};

/// The most rows of one table.
const ROWS_MAX: usize = 4;

/// Renders the tables. That of the orders appears only with wrong rows.
pub fn all(flow: Flow, host: Host) -> AnyView {
    let around = Memo::new(move |_| flow.with_shown(Surroundings::clone));
    let has_wrong_orders = move || flow.tables.with(|tables| !tables.orders.is_empty());
    view! {
        <div class="live-tables">
            {backdrop::heading(around, Zone::Results, String::new())}
            {table(flow, host, VIEW, |tables| &tables.order_view)}
            {table(flow, host, SHIPMENTS, |tables| &tables.shipments)}
            {piece_when(has_wrong_orders, move || table(flow, host, ORDERS, |tables| &tables.orders))}
        </div>
    }
    .into_any()
}

/// The lines stay in place and change their text, so that a press is not lost between two updates.
fn table(flow: Flow, host: Host, name: &'static str, rows: fn(&FlowTables) -> &[FlowRow]) -> AnyView {
    let line = |index: usize| {
        let row = Memo::new(move |_| {
            flow.tables.with(|tables| rows(tables).get(index).cloned().unwrap_or_default())
        });
        let explain = move |event: web_sys::MouseEvent| {
            let row = row.get_untracked();
            if row.anomaly.is_some() {
                event.stop_propagation();
                host.open.run((name, Some(row)));
            }
        };
        view! {
            <span class:is-wrong=flag(move || row.with(|row| row.anomaly.is_some())) on:click=explain>{text(move || row.with(row_text))}</span>
        }
    };
    view! {
        <button
            type="button"
            class="live-table"
            class:is-wrong=flag(move || flow.tables.with(|tables| rows(tables).iter().any(|row| row.anomaly.is_some())))
            data-table=name
            on:click=press(move || host.open.run((name, None)))
        >
            {name}
            <span aria-hidden="true">{(0..ROWS_MAX).map(line).each()}</span>
        </button>
    }
    .into_any()
}

/// A line of a table; empty for no row.
fn row_text(row: &FlowRow) -> String {
    let Some(order) = row.order_id else { return String::new() };
    let content = match (&row.status, row.shipments, row.anomaly) {
        (Some(status), _, Some(_)) => format!("{status}, stale"),
        (Some(status), ..) => status.to_string(),
        (_, Some(shipments), _) => many(shipments, "parcel", "parcels"),
        (.., Some(AnomalyKind::DuplicateOrders)) => "duplicate".to_owned(),
        (.., anomaly) => anomaly.map_or("", integrity::anomaly_label).to_owned(),
    };
    format!("#{order}: {content}")
}
