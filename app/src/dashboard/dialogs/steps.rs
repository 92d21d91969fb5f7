//! Shows the steps of an order on the stage in a dialog, with their SQL and the order's rows.

use leptos::prelude::*;
use leptos::task::spawn_local;
use model::journal::event::Sql;
use model::shop::{BUFFER, COMPENSATIONS, MarkedRows, Process, RowFilter, StepKind, Trace, TraceStep};
use model::spec::names::{ORDERS, SHIPMENTS, VIEW};

use super::rows;
use crate::client::shops;
use crate::client::transport::Failure;
use crate::dashboard::stage::sentences::{self, EventName};
use crate::dashboard::state::{Dialogs, ShopConnection};
use crate::dashboard::testids;
use crate::dashboard::text::LOADING;
use crate::pictures::sql::weighted_fragments;
use crate::platform::reactive::{Each, effect, piece, text};
use crate::ui::widgets;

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
            view! { <p class="quiet">{sentences::NO_STEPS}</p> }.into_any()
        }
        Some(Err(failure)) => view! { <p class="fault" role="alert">{failure.detail}</p> }.into_any(),
        Some(Ok((trace, tables))) => {
            let table = |(name, rows): &(&'static str, MarkedRows)| {
                view! {
                    <div class="dash-scroll dash-rows" tabindex="0" role="group" aria-label=*name>{rows::table(name, rows)}</div>
                }
            };
            view! { {tables.iter().map(table).each()}<h3>{sentences::STEPS}</h3>{trace.steps.iter().map(step).each()} }.into_any()
        }
    });
    let title = text(move || sentences::order(dialogs.selected_order.get().unwrap_or(0)));
    widgets::dialog(testids::STEPS_DIALOG, title, body.into_any())
}

fn step(step: &TraceStep) -> AnyView {
    let statement = |sql: &Sql| {
        let fragments = weighted_fragments(std::slice::from_ref(sql)).into_iter();
        view! { <code>{fragments.map(|(weight, fragment)| view! { <span class=weight.class()>{fragment}</span> }).each()}</code> }
    };
    view! { <div class="dash-step"><p>{step_text(step)}</p><div class="dash-statements">{step.sql.iter().map(statement).each()}</div></div> }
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

/// One line in the list of an order's steps.
fn step_text(step: &TraceStep) -> String {
    let event = EventName::of(0, step).quoted();
    let (partition, consumer) = (step.partition.unwrap_or(0), step.consumer.unwrap_or(0) + 1);
    match step.kind {
        StepKind::Requested => {
            format!("A request for {} arrives.", step.product.as_deref().unwrap_or_default())
        }
        StepKind::Waited => "It waits for the lock on the stock.".to_owned(),
        StepKind::Read => step
            .stock
            .map(|row| {
                format!(
                    "It reads the stock: {}, {}.",
                    sentences::left(row.amount),
                    sentences::version(row.version)
                )
            })
            .unwrap_or_default(),
        StepKind::Conflict => "Conflict: its write changes no row.".to_owned(),
        StepKind::Locked => match step.token {
            Some(token) => format!("It gets the lock, with token {token}."),
            None => format!("It gets the mutex of {}.", sentences::replica(step.replica.unwrap_or(0))),
        },
        StepKind::Paused => "It pauses.".to_owned(),
        StepKind::Resumed => format!("It goes on after {} ms.", step.wait_ms.unwrap_or(0)),
        StepKind::Queued => format!("It joins the queue of {}.", sentences::writer(step.writer.unwrap_or(0))),
        StepKind::Declined => "Its payment is declined.".to_owned(),
        StepKind::Compensated => format!("Consumer {consumer} applies {event}, and returns the unit."),
        StepKind::PartitionAdded => {
            format!("Partition {partition} is added, and the order's key moves to it.")
        }
        StepKind::ReplayBegan => "The order's events are replayed.".to_owned(),
        StepKind::Applied if step.consumer.is_none() => format!("The replay writes {event} into the view."),
        StepKind::ViewAwaited => "A read finds no row in the view, and waits.".to_owned(),
        StepKind::ViewMissed => "A read finds no row in the view.".to_owned(),
        StepKind::ViewFound => format!("The read finds the order after {} ms.", step.wait_ms.unwrap_or(0)),
        StepKind::ViewTimedOut => format!("The read gives up after {} ms.", step.wait_ms.unwrap_or(0)),
        StepKind::Buffered => format!("{event} comes early, and goes into the buffer."),
        StepKind::Retry => format!("It retries after {} ms.", step.wait_ms.unwrap_or(0)),
        StepKind::Committed if step.in_outbox => {
            format!("The order commits as {event}, with its outbox row.")
        }
        StepKind::Committed => format!("The order commits as {event}."),
        StepKind::SoldOut => "It is refused: sold out.".to_owned(),
        StepKind::Failed => "It fails.".to_owned(),
        StepKind::ResponseLost => "The response is lost.".to_owned(),
        StepKind::Resent => {
            format!("It repeats a request that had no response within {} ms.", step.wait_ms.unwrap_or(0))
        }
        StepKind::CarrierRefused => {
            format!("The carrier refuses the shipment, and consumer {consumer} rolls back.")
        }
        StepKind::Replayed => {
            format!("It gets the stored response of order {}.", step.other_order.unwrap_or(0))
        }
        StepKind::Published => format!("{event} is published to partition {partition}."),
        StepKind::PublishFailed => format!("{event} does not reach the broker."),
        StepKind::Crashed => {
            format!("The {} crashes while it has {event}.", step.process.map_or("", Process::name))
        }
        StepKind::Delayed => format!("{event} is delayed."),
        StepKind::Duplicated => format!("{event} is duplicated."),
        StepKind::Held => format!("{event} is held."),
        StepKind::Delivered => format!("Consumer {consumer} receives {event}."),
        StepKind::Stalled => format!("Consumer {consumer} has stalled."),
        StepKind::Applied => format!("Consumer {consumer} applies {event}."),
        StepKind::DuplicateDropped => format!("The inbox drops {event}."),
        StepKind::LateIgnored | StepKind::RepeatIgnored => {
            format!("The version check keeps {event} out of the view.")
        }
        StepKind::Rejected => format!("Consumer {consumer} cannot read {event}."),
        StepKind::DeadLettered => format!("{event} becomes a dead letter."),
    }
}
