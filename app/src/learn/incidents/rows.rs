//! Renders an incident's tables. No row is marked or counted, because finding the damage is the task.

use leptos::prelude::*;
use model::shop::TableRow;
use model::shop::incidents::{TABLES, Tables};
use model::spec::names::{ORDERS, SHIPMENTS, STOCK, VIEW};

use crate::dashboard::damage::cell;
use crate::learn::incidents;
use crate::platform::browser;
use crate::platform::reactive::{Each, effect, piece, press, text};

const FILTER: &str = "Filter by order id or text";

/// The id and the test id of the box in which the rows scroll.
const ROWS: &str = "incident-rows";

/// Renders a tab for each table, and one filter for them all.
pub fn tabs(tables: Tables) -> AnyView {
    let (chosen, search) = (RwSignal::new(ORDERS), RwSignal::new(String::new()));
    effect(move || {
        chosen.track();
        if let Some(rows) = browser::element::<web_sys::HtmlElement>(ROWS) {
            rows.set_scroll_top(0);
        }
    });
    let tabs = TABLES.map(|(name, _)| {
        let (pressed, choose) =
            (text(move || (chosen.get() == name).to_string()), press(move || chosen.set(name)));
        view! { <button type="button" aria-pressed=pressed on:click=choose>{name}</button> }
    });
    let rows = piece(move || {
        let name = chosen.get();
        let if_empty =
            if tables.rows(name).is_empty() { incidents::NO_ROWS } else { "No row matches the filter" };
        table(name, tables.matching(&search.get()).rows(name), if_empty)
    });
    let (tabs, label) = (tabs.each(), text(move || chosen.get()));
    view! {
        <div class="panel incident-tables">
            <div class="incident-tabs" role="group" aria-label="Tables">{tabs}</div>
            <input
                type="search"
                autocapitalize="none"
                placeholder=FILTER
                aria-label=FILTER
                data-testid="incident-filter"
                on:input=move |event| search.set(event_target_value(&event))
            />
            <p class="quiet">{text(move || about_table(chosen.get()))}</p>
            <div class="incident-scroll" tabindex="0" role="group" aria-label=label id=ROWS data-testid=ROWS>{rows}</div>
        </div>
    }
    .into_any()
}

/// Renders some tables of a few rows together.
pub fn excerpt(tables: &Tables, names: &[&'static str]) -> AnyView {
    let shown = names.iter().copied().map(|name| table(name, tables.rows(name), incidents::NO_ROWS)).each();
    view! { <div class="incident-excerpt">{shown}</div> }.into_any()
}

/// Renders the rows of one table, or else the sentence `if_empty`.
pub fn table(name: &'static str, rows: &[TableRow], if_empty: &'static str) -> AnyView {
    let columns =
        TABLES.into_iter().find(|(known, _)| *known == name).map(|(_, columns)| columns).unwrap_or_default();
    let heads = columns.iter().copied().map(|column| view! { <th scope="col">{column}</th> }).each();
    let row = |row: &TableRow| {
        let values = columns.iter().map(|column| cell(row.get(*column)));
        let cells = values.map(|value| view! { <td>{value}</td> }).each();
        view! { <tr>{cells}</tr> }
    };
    let (body, width) = (rows.iter().map(row).each(), columns.len().to_string());
    let none = rows.is_empty().then(|| view! { <tfoot><tr><td colspan=width>{if_empty}</td></tr></tfoot> });
    view! { <table class="incident-table"><caption>{name}</caption><thead><tr>{heads}</tr></thead><tbody>{body}</tbody>{none}</table> }
        .into_any()
}

/// Says what a table holds, and which part of the shop writes it.
fn about_table(table: &str) -> &'static str {
    match table {
        ORDERS => {
            "An order for one unit is placed, paid and shipped, or cancelled if it fails. The order service commits each status, and then publishes it as an event. Each checkout has its own key."
        }
        SHIPMENTS => {
            "A row is a parcel, which the consumer sends when it gets the event \u{201c}shipped\u{201d}. An event's id is its order and its version."
        }
        VIEW => "The status that the customer sees. The consumer writes it for each event that it handles.",
        STOCK => {
            "The units that were supplied, and the amount that the shop thinks is left. Each new order takes one."
        }
        _ => "The events that the broker has set aside after their last delivery.",
    }
}
