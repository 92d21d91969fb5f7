//! Draws a comparison of the stock's protections as bars on one scale, with its conclusion.
//!
//! The comparison may be in progress or recorded. The style is `style/parts/cost-bars.css`.

use leptos::prelude::*;
use model::shop::Stock;
use model::shop::comparison::{CHECK_MS, CLIENTS, Comparison, STOCKS, WORKLOADS};

use crate::platform::reactive::{Each, piece, text};
use crate::words::dashboard::costs::{self as words, Statement};
use crate::words::dashboard::flow;

/// The rate of a full bar: every client spends all its time in the payment check. A fixed scale lets no bar shrink
/// when a faster one arrives.
const FULL_PER_S: u64 = CLIENTS * 1_000 / CHECK_MS;

/// Renders the bars, and below them the progress, the conclusion or the error.
pub fn cost_bars(comparison: Signal<Comparison>) -> AnyView {
    let heading = |products| view! { <th scope="col">{words::workload(products)}</th> };
    let line = |stock| {
        let is_database_lock = move || comparison.with(|it| words::is_database_lock(it, stock));
        let name =
            text(move || if is_database_lock() { words::DATABASE_LOCK } else { flow::stock_name(stock) });
        let help =
            text(move || if is_database_lock() { words::NO_ROW_LOCKS } else { flow::stock_help(stock) });
        view! {
            <tr>
                <th scope="row" title=help>{name}</th>
                {WORKLOADS.map(|products| bar(comparison, stock, products)).each()}
            </tr>
        }
    };
    view! {
        <div class="cost-bars" data-testid="comparison" data-finished=text(move || comparison.with(|it| it.finished.to_string()))>
            <table>
                <thead><tr><th scope="col">{words::UNIT}</th>{WORKLOADS.map(heading).each()}</tr></thead>
                <tbody>{STOCKS.map(line).each()}</tbody>
            </table>
            <div
                class="cost-conclusion"
                role="status"
                aria-busy=text(move || comparison.with(|it| (!it.finished).to_string()))
                data-testid="comparison-conclusion"
            >
                {piece(move || comparison.with(ending))}
            </div>
        </div>
    }
    .into_any()
}

fn bar(comparison: Signal<Comparison>, stock: Stock, products: u64) -> AnyView {
    // The rows of a failed measurement may show the failure, and not the protection.
    let row = move || comparison.with(|it| it.row(stock, products).copied().filter(|_| it.error.is_none()));
    let rate = move || row().map(|row| row.orders_per_s);
    let details = move || row().map(|row| comparison.with(|it| words::details(it, &row)));
    let share = move || format!("--share:{:.3}", rate().unwrap_or(0) as f64 / FULL_PER_S as f64);
    view! {
        <td data-stock=stock.name() data-products=products.to_string()>
            <div class="cost-bar">
                <i style=text(share)></i>
                <b>{text(move || rate().map(|rate| rate.to_string()).unwrap_or_default())}</b>
            </div>
            <small>{text(move || details().unwrap_or_default())}</small>
        </td>
    }
    .into_any()
}

fn ending(comparison: &Comparison) -> AnyView {
    if let Some(error) = &comparison.error {
        return view! { <p class="fault">{error.clone()}</p> }.into_any();
    }
    if comparison.rows.is_empty() {
        return view! { <p class="quiet">{words::WAITING}</p> }.into_any();
    }
    if !comparison.finished {
        let progress = words::progress(comparison.rows.len(), STOCKS.len() * WORKLOADS.len());
        return view! { <p class="quiet">{progress}</p> }.into_any();
    }
    // Load can reverse the ranking, so such a measurement teaches nothing.
    if comparison.overloaded {
        return view! { <p class="fault">{words::OVERLOADED}</p> }.into_any();
    }
    let statement = |Statement { claim, reason }| view! { <p><b>{claim}</b>" "{reason}</p> };
    words::conclusion(comparison).into_iter().map(statement).each().into_any()
}
