//! Shows the newest rows of one of the shop's tables, filtered, and with the wrong ones marked.

use leptos::prelude::*;
use leptos::task::spawn_local;
use model::shop::{
    Action, Anomalies, AnomalyKind, COMPENSATIONS, DEAD_LETTERS, MarkedRows, RowFilter, TABLES, TableRow,
    order_of_row,
};
use model::spec::names::{ORDERS, SHIPMENTS, STOCK, VIEW};

use super::steps;
use crate::client::shops;
use crate::client::transport::Failure;
use crate::dashboard::damage::cell;
use crate::dashboard::state::{Commands, Dialogs, LiveStatus, Measurements, Shop};
use crate::dashboard::testids;
use crate::dashboard::text::{self, integrity, scenes, verdicts};
use crate::platform::reactive::{Each, effect, flag, piece, press, text};
use crate::ui::widgets::{self, Button};

const ABOUT_DEAD_LETTERS: &str =
    "These events failed in every delivery. They wait in the server's memory for a redrive.";

const ROWS_SHOWN: usize = 25;

/// Opens the dialog with a table's rows.
pub fn open(dialogs: Dialogs, table: &'static str, filter: RowFilter) {
    dialogs.filter_rows(filter);
    dialogs.choose_table(table);
    widgets::open(testids::ROWS_DIALOG);
}

/// Opens a table at its wrong rows if the audit has found any, and otherwise at its newest.
pub fn open_at_problems(measurements: Measurements, dialogs: Dialogs, table: &'static str) {
    let found: Anomalies = measurements.damage.get_untracked().open;
    let is_wrong = match table {
        STOCK => found.lost_updates + found.oversold > 0,
        ORDERS => found.duplicate_orders + found.lost_events + found.stranded_units > 0,
        COMPENSATIONS => found.double_compensations > 0,
        SHIPMENTS => found.double_shipments > 0,
        VIEW => found.stale_views > 0,
        _ => false,
    };
    let filter = RowFilter { is_wrong, ..RowFilter::default() };
    open(dialogs, table, filter);
}

/// Renders the dialog, which loads the rows of the chosen table.
pub fn dialog(shop: Shop) -> AnyView {
    let loaded = RwSignal::new(None::<(&str, Result<MarkedRows, Failure>)>);
    effect(move || {
        let (Some(table), Some(id)) = (shop.dialogs.table.get(), shop.connection.id.get_untracked()) else {
            return;
        };
        let filter = shop.dialogs.filter.get();
        spawn_local(async move {
            let rows = shops::rows(&id, table, &filter, ROWS_SHOWN).await;
            if shop.dialogs.table.get_untracked() == Some(table)
                && shop.dialogs.filter.get_untracked() == filter
            {
                loaded.set(Some((table, rows)));
            }
        });
    });
    let tab = |table: &&'static str| {
        let table = *table;
        let pressed = text(move || (shop.dialogs.table.get() == Some(table)).to_string());
        let choose = press(move || shop.dialogs.choose_table(table));
        view! { <button type="button" class="dash-table" aria-pressed=pressed on:click=choose>{table}</button> }
    };
    let rows = piece(move || {
        match loaded.get().filter(|(table, _)| Some(*table) == shop.dialogs.table.get()) {
            None => view! { <p class="quiet">{text::LOADING}</p> }.into_any(),
            Some((_, Err(failure))) => {
                view! { <p class="fault" role="alert">{failure.detail}</p> }.into_any()
            }
            Some((_, Ok(rows))) if rows.page.rows.is_empty() => {
                let is_filtered = shop.dialogs.filter.with(|filter| *filter != RowFilter::default());
                view! { <p class="quiet">{if is_filtered { "No row matches the filter." } else { "The table is empty." }}</p> }
                    .into_any()
            }
            Some((name, Ok(rows))) => table_with_links(name, &rows, Some(shop)),
        }
    });
    let body = view! {
        <div class="dash-tables">
            {TABLES.iter().map(tab).each()}
            {Button::new(testids::REFRESH, "Refresh").on_press(move || shop.dialogs.reload_rows())}
        </div>
        {filters(shop.dialogs)}
        <Show when=move || shop.dialogs.table.get() == Some(DEAD_LETTERS)>{redrive(shop.status, shop.measurements, shop.commands)}</Show>
        <div class="dash-scroll dash-rows" tabindex="0" role="group" aria-label="Rows">{rows}</div>
    };
    let title = text(move || newest_rows(shop.dialogs.table.get().unwrap_or_default()));
    widgets::dialog(testids::ROWS_DIALOG, title, body.into_any())
}

fn filters(dialogs: Dialogs) -> AnyView {
    let filter = dialogs.filter;
    // A search starts afresh, because the page may have set the other conditions without the user.
    let search = move |set: &dyn Fn(&mut RowFilter)| {
        let mut wanted = RowFilter::default();
        set(&mut wanted);
        dialogs.filter_rows(wanted);
    };
    view! {
        <div class="dash-filters">
            <label>
                "Order"
                <input
                    type="number"
                    min="1"
                    data-testid=testids::FILTER_ORDER
                    prop:value=text(move || filter.get().order_id.map(|id| id.to_string()).unwrap_or_default())
                    on:input=move |event| search(&|it| it.order_id = event_target_value(&event).parse().ok())
                />
            </label>
            <label>
                "Product"
                <input
                    type="text"
                    autocapitalize="none"
                    data-testid=testids::FILTER_PRODUCT
                    prop:value=text(move || filter.get().product.unwrap_or_default())
                    on:input=move |event| {
                        search(&|it| it.product = Some(event_target_value(&event)).filter(|name| !name.is_empty()));
                    }
                />
            </label>
            <label>
                <input
                    type="checkbox"
                    data-testid=testids::FILTER_WRONG
                    prop:checked=flag(move || filter.get().is_wrong)
                    on:change=move |event| dialogs.show_only_wrong_rows(event_target_checked(&event))
                />
                "Only wrong rows"
            </label>
        </div>
    }
    .into_any()
}

fn redrive(status: LiveStatus, measurements: Measurements, commands: Commands) -> AnyView {
    let has_letters = move || measurements.sample.with(|sample| sample.gauges.dead_letters > 0);
    let button = Button::new(testids::ROWS_REDRIVE, verdicts::send(&Action::Redrive {}))
        .primary()
        .enabled(flag(move || commands.are_allowed() && has_letters()))
        .on_press(move || {
            commands.act(Action::Redrive {});
            widgets::close(testids::ROWS_DIALOG);
        });
    let about = move || match text::is_external(&status.broker_name()) {
        true => "These events failed in every delivery. They wait in the broker for a redrive.",
        false => ABOUT_DEAD_LETTERS,
    };
    view! { <div class="dash-fix"><p>{text(about)}</p>{button}</div> }.into_any()
}

/// Renders rows. If any is wrong, a last column names its anomaly.
pub fn table(name: &'static str, marked: &MarkedRows) -> AnyView {
    table_with_links(name, marked, None)
}

/// Renders rows. With a shop, the first cell of an order's row opens that order's steps.
fn table_with_links(name: &'static str, marked: &MarkedRows, shop: Option<Shop>) -> AnyView {
    let (columns, has_marks) = (&marked.page.columns, !marked.wrong.is_empty());
    let row = |(index, row): (usize, &TableRow)| {
        let kind = marked.wrong.iter().find(|mark| mark.index == index).map(|mark| mark.kind);
        let content = |index: usize, value: String| match shop
            .zip(order_of_row(name, row))
            .filter(|_| index == 0)
        {
            Some((shop, order)) => {
                let open = press(move || steps::open(shop.dialogs, order));
                view! { <button type="button" class="link-button" title=scenes::all_steps(order) on:click=open>{value}</button> }.into_any()
            }
            None => value.into_any(),
        };
        view! {
            <tr data-wrong=kind.map(|kind| kind.name())>
                {columns.iter().enumerate().map(|(index, column)| view! { <td>{content(index, cell(row.get(column)))}</td> }).each()}
                {has_marks.then(|| view! { <td>{kind.map(|kind| if kind == AnomalyKind::Oversold { "oversold" } else { integrity::anomaly_label(kind) })}</td> })}
            </tr>
        }
    };
    view! {
        <table>
            <caption>{name}</caption>
            <thead>
                <tr>
                    {columns.iter().map(|column| view! { <th scope="col">{column.clone()}</th> }).each()}
                    {has_marks.then(|| view! { <th scope="col">"Audit"</th> })}
                </tr>
            </thead>
            <tbody>{marked.page.rows.iter().enumerate().map(row).each()}</tbody>
        </table>
    }
    .into_any()
}

/// The title over a table's rows.
fn newest_rows(table: &str) -> String {
    format!("Newest rows of {table}")
}
