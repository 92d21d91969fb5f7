//! Draws a comparison of the stock's protections as bars on one scale, with its conclusion.
//!
//! The comparison may be in progress or recorded. The style is `style/parts/cost-bars.css`.

use leptos::prelude::*;
use model::shop::Stock;
use model::shop::comparison::{
    CLIENTS, CONTENDED, Comparison, Key, Measurement, NO_ROW_LOCKS, Plan, Reason, SPREAD, Statement,
};

use crate::dashboard::compare::OVERLOADED;
use crate::dashboard::text::{many, protections};
use crate::platform::reactive::{Each, piece, text};

const WAITING: &str = "Waiting for the database, or for another comparison to end\u{2026}";
const WORKLOADS: [u64; 2] = [SPREAD, CONTENDED];

/// Renders the bars, and below them the progress, the conclusion or the error.
pub fn cost_bars(comparison: Signal<Comparison>) -> AnyView {
    let stocks = Plan::default().values.into_iter().filter_map(|value| Stock::named(&Key::format(&value)));
    let heading = |products| view! { <th scope="col">{workload(products)}</th> };
    let line = |stock| {
        let is_database_lock = move || comparison.with(|it| it.is_database_lock(stock));
        let name =
            text(
                move || {
                    if is_database_lock() { "Whole-database lock" } else { protections::stock_name(stock) }
                },
            );
        let help =
            text(move || if is_database_lock() { NO_ROW_LOCKS } else { protections::stock_help(stock) });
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
                <thead><tr><th scope="col">"Orders a second"</th>{WORKLOADS.map(heading).each()}</tr></thead>
                <tbody>{stocks.map(line).each()}</tbody>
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
    let row = move || comparison.with(|it| it.row(stock, products).cloned().filter(|_| it.error.is_none()));
    let rate = move || row().map(|row| row.orders_per_s);
    let details = move || row().map(|row| comparison.with(|it| details_text(it, &row)));
    // A full bar has every client in its payment check all the time. That fixed scale lets no bar shrink.
    let full_per_s = CLIENTS * 1_000 / Plan::default().traffic.payment_check_ms;
    let share = move || format!("--share:{:.3}", rate().unwrap_or(0) as f64 / full_per_s as f64);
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
        return view! { <p class="quiet">{WAITING}</p> }.into_any();
    }
    if !comparison.finished {
        let progress = progress_text(comparison.rows.len(), comparison.plan.rows().len());
        return view! { <p class="quiet">{progress}</p> }.into_any();
    }
    // Load can reverse the ranking, so such a measurement teaches nothing.
    if comparison.overloaded {
        return view! { <p class="fault">{OVERLOADED}</p> }.into_any();
    }
    let statement = |Statement { claim, reason }| view! { <p><b>{claim}</b>" "{reason}</p> };
    comparison.conclusion.clone().into_iter().flat_map(|it| it.statements).map(statement).each().into_any()
}

/// Says how far the measurement has come.
fn progress_text(begun: usize, all: usize) -> String {
    format!("Measuring {begun} of {all}\u{2026}")
}

/// The heading of a workload's bars.
fn workload(products: u64) -> String {
    match products {
        CONTENDED => "Contended: all order 1 product".to_owned(),
        _ => format!("Spread over {products} products"),
    }
}

/// The other numbers of a row, and the reason for them in a few words.
fn details_text(comparison: &Comparison, row: &Measurement) -> String {
    let mut parts = vec![format!("p95 {}", many(row.p95_ms, "ms", "ms"))];
    parts.extend((row.counters.retries > 0).then(|| many(row.counters.retries, "retry", "retries")));
    parts.extend((row.counters.refused > 0).then(|| format!("{} refused", row.counters.refused)));
    // The last row may still change.
    let is_final = comparison.finished || comparison.rows.last() != Some(row);
    parts.extend(match comparison.reason(row).filter(|_| is_final) {
        Some(Reason::NoConflicts) => Some("no conflicts".to_owned()),
        Some(Reason::CheckOutsideLock) => Some("payment check outside the lock".to_owned()),
        Some(Reason::ConnectionsHeld) => Some(format!("all {} connections held", comparison.connections)),
        Some(Reason::DatabaseLocked) => Some("SQLite has no row locks".to_owned()),
        Some(Reason::WritersBusy) => Some(format!("all {} writers busy", comparison.writers)),
        Some(Reason::OneAtATime) => Some("one order at a time".to_owned()),
        _ => None,
    });
    parts.join(" \u{b7} ")
}
