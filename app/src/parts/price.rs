//! Shows a run's metrics.

use leptos::prelude::*;
use model::journal::price::Metrics;
use model::spec::Pace;
use model::view::fold::Stage;

use crate::platform::reactive::{Each, piece};
use crate::state::replay::Replay;
use crate::testids;
use crate::words::units::duration;
use crate::words::{CONFLICTS, CRASHES, FIRST_TO_LAST, LOCK_WAITS, RETRIES, WASTED, price as words};

/// The panel of metrics.
#[component]
pub fn PricePanel(
    /// The run.
    replay: Replay,
) -> impl IntoView {
    let price = move || replay.verdict.with(|verdict| verdict.as_ref().map(|verdict| verdict.price.clone()));
    let timing = move || {
        replay
            .run
            .with(|run| run.as_ref().map(|run| (run.spec.is_scheduled(), run.spec.pace)).unwrap_or_default())
    };
    // A memo, because each step through the run would otherwise rebuild the metrics.
    let has_messages =
        Memo::new(move |_| replay.with_stage_at(replay.count.get(), Stage::has_messages).unwrap_or_default());
    let body = piece(move || match price() {
        None => view! { <p class="quiet">{words::EMPTY}</p> }.into_any(),
        Some(price) => figures(&price, has_messages.get(), timing()),
    });
    view! {
        <section class="price panel" aria-labelledby="price-title" data-testid=testids::PRICE>
            <h2 id="price-title">{words::TITLE}</h2>
            {body}
        </section>
    }
}

fn figures(price: &Metrics, has_messages: bool, (is_scheduled, pace): (bool, Pace)) -> AnyView {
    let sells = price.done + price.sold_out + price.gave_up > 0;
    // A run with only calls and tables has no broker.
    let has_broker = has_messages && price.published + price.outbox_peak > 0;
    let has_outbox = price.outbox_peak > 0;
    let has_operations = price.operations > 0;
    let may_sell_out = has_operations && (!has_messages || price.sold_out > 0);
    // An operation without a response has no latency, and there may be no other operation.
    let has_latency = has_operations && (price.operations_per_second > 0.0 || price.p99_us > 0);
    let unknown =
        price.operations.saturating_sub(price.done + price.replayed + price.sold_out + price.gave_up);
    let rows = [
        ("operations", words::OPERATIONS, price.operations.to_string(), has_operations),
        ("done", words::DONE, price.done.to_string(), has_operations && (!has_messages || sells)),
        ("replayed", words::REPLAYED, price.replayed.to_string(), price.replayed > 0),
        ("sold_out", words::SOLD_OUT, price.sold_out.to_string(), may_sell_out),
        ("gave_up", words::GAVE_UP, price.gave_up.to_string(), has_operations && (!has_messages || sells)),
        ("unknown", words::UNKNOWN, unknown.to_string(), unknown > 0),
        ("published", words::PUBLISHED, price.published.to_string(), has_broker),
        ("deliveries", words::DELIVERIES, price.deliveries.to_string(), has_broker),
        ("redeliveries", words::REDELIVERIES, price.redeliveries.to_string(), has_broker),
        ("partition_peak", words::PARTITION_PEAK, words::messages(price.partition_peak), has_broker),
        ("outbox_peak", words::OUTBOX_PEAK, words::rows(price.outbox_peak), has_outbox),
        ("outbox_wait_us", words::OUTBOX_WAIT, duration(price.outbox_wait_us), has_outbox),
        (
            "outbox_drain_per_second",
            words::drain(is_scheduled),
            words::rows_per_second(price.outbox_drain_per_second),
            has_outbox,
        ),
        ("calls", words::CALLS, price.calls.to_string(), price.calls > 0),
        ("remembered", words::REMEMBERED, price.remembered.to_string(), price.remembered > 0),
        ("forgotten", words::FORGOTTEN, price.forgotten.to_string(), price.forgotten > 0),
        ("crashes", CRASHES, price.crashes.to_string(), has_messages || price.crashes > 0),
        ("conflicts", CONFLICTS, price.conflicts.to_string(), !has_messages),
        ("refusals", words::REFUSALS, price.refusals.to_string(), true),
        ("retries", RETRIES, price.retries.to_string(), true),
        ("wasted", WASTED, price.wasted.to_string(), true),
        ("waits", if is_scheduled { LOCK_WAITS } else { words::WAITS_SEEN }, price.waits.to_string(), true),
        (
            "operations_per_second",
            words::throughput(is_scheduled),
            words::operations_per_second(price.operations_per_second),
            has_latency,
        ),
        ("done_per_second", words::DONE_RATE, words::done_rate(price), !has_messages && price.gave_up > 0),
        ("p50_us", words::P50, duration(price.p50_us), has_latency),
        ("p95_us", words::P95, duration(price.p95_us), has_latency),
        ("p99_us", words::P99, duration(price.p99_us), has_latency),
        ("elapsed_us", FIRST_TO_LAST, duration(price.elapsed_us), true),
    ];
    let rows = rows.into_iter().filter(|(.., is_shown)| *is_shown);
    let rows = rows.map(|(field, label, value, _)| {
        view! {
            <div>
                <dt>{label}</dt>
                <dd data-testid=format!("price-{field}")>{value}</dd>
            </div>
        }
    });
    view! {
        <dl class="figures">{rows.each()}</dl>
        <p class="quiet">{words::time(is_scheduled, pace)} " " {if is_scheduled { "" } else { words::SAMPLED }}</p>
        <p class="quiet">{if has_messages && price.gave_up > 0 { words::GAVE_UP_LATE } else { "" }}</p>
        {price.was_slowed.then(|| view! { <p data-testid=testids::PRICE_SLOWED>{words::SLOWED}</p> })}
    }
    .into_any()
}
