//! Shows the steps of an order on the stage in a dialog, with their SQL and the order's rows.

use leptos::prelude::*;
use leptos::task::spawn_local;
use model::journal::event::Sql;
use model::shop::{BUFFER, COMPENSATIONS, MarkedRows, RowFilter, Trace, TraceStep};
use model::spec::names::{ORDERS, SHIPMENTS, VIEW};

use super::rows;
use crate::client::shops;
use crate::client::transport::Failure;
use crate::pages::dashboard::state::{Dialogs, ShopConnection};
use crate::pages::dashboard::testids;
use crate::parts::widgets;
use crate::platform::reactive::{Each, effect, piece, text};
use crate::sql::weighted_fragments;
use crate::words::dashboard::{LOADING, stage as words};

/// The most rows of the order in one table.
const ROWS_MAX: usize = 8;

/// An order's trace, and by table its rows.
type Details = (Trace, Vec<(&'static str, MarkedRows)>);

/// Opens the dialog for an order.
pub fn open(dialogs: Dialogs, order: u64) {
    dialogs.select_order(order);
    widgets::open(testids::STEPS_DIALOG);
}

/// Renders the dialog, which loads the selected order.
pub fn dialog(connection: ShopConnection, dialogs: Dialogs) -> AnyView {
    let loaded = RwSignal::new(None::<Result<Details, Failure>>);
    effect(move || {
        let (Some(order), Some(id)) = (dialogs.selected_order.get(), connection.id.get_untracked()) else {
            return;
        };
        loaded.set(None);
        spawn_local(async move {
            let details = load(&id, order).await;
            if dialogs.selected_order.get_untracked() == Some(order) {
                loaded.set(Some(details));
            }
        });
    });
    let body = piece(move || match loaded.get() {
        None => view! { <p class="quiet">{LOADING}</p> }.into_any(),
        Some(Err(failure)) if failure.is_missing() => {
            view! { <p class="quiet">{words::NO_STEPS}</p> }.into_any()
        }
        Some(Err(failure)) => view! { <p class="fault" role="alert">{failure.detail}</p> }.into_any(),
        Some(Ok((trace, tables))) => {
            let table = |(name, rows): &(&'static str, MarkedRows)| {
                view! {
                    <div class="dash-scroll dash-rows" tabindex="0" role="group" aria-label=*name>{rows::table(name, rows)}</div>
                }
            };
            view! { {tables.iter().map(table).each()}<h3>{words::STEPS}</h3>{trace.steps.iter().map(step).each()} }.into_any()
        }
    });
    let title = text(move || words::order(dialogs.selected_order.get().unwrap_or(0)));
    widgets::dialog(testids::STEPS_DIALOG, title, body.into_any())
}

fn step(step: &TraceStep) -> AnyView {
    let statement = |sql: &Sql| {
        let fragments = weighted_fragments(std::slice::from_ref(sql)).into_iter();
        view! { <code>{fragments.map(|(weight, fragment)| view! { <span class=weight.class()>{fragment}</span> }).each()}</code> }
    };
    view! { <div class="dash-step"><p>{words::step(step)}</p><div class="dash-statements">{step.sql.iter().map(statement).each()}</div></div> }
        .into_any()
}

async fn load(id: &str, order: u64) -> Result<Details, Failure> {
    let (trace, mut tables) = (shops::trace(id, order).await?, Vec::new());
    for table in [ORDERS, VIEW, SHIPMENTS, BUFFER, COMPENSATIONS] {
        let rows = shops::rows(id, table, &RowFilter::of_order(order), ROWS_MAX).await?;
        tables.extend((!rows.page.rows.is_empty()).then_some((table, rows)));
    }
    Ok((trace, tables))
}
