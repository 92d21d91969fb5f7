//! Shows a run's metrics.

use leptos::prelude::*;
use model::journal::metrics::Metrics;
use model::spec::Pace;
use model::view::fold::FoldedRun;

use crate::platform::reactive::{Each, piece};
use crate::state::replay::Replay;
use crate::testids;
use crate::words::units::duration;
use crate::words::{CONFLICTS, CRASHES, FIRST_TO_LAST, LOCK_WAITS, RETRIES, WASTED, metrics as words};

/// The panel of metrics.
#[component]
pub fn MetricsPanel(
    /// The run.
    replay: Replay,
) -> impl IntoView {
    let metrics =
        move || replay.verdict.with(|verdict| verdict.as_ref().map(|verdict| verdict.metrics.clone()));
    let timing = move || {
        replay
            .run
            .with(|run| run.as_ref().map(|run| (run.spec.is_scheduled(), run.spec.pace)).unwrap_or_default())
    };
    // A memo, because each step through the run would otherwise rebuild the metrics.
    let has_messages = Memo::new(move |_| {
        replay.with_stage_at(replay.count.get(), FoldedRun::has_messages).unwrap_or_default()
    });
    let body = piece(move || match metrics() {
        None => view! { <p class="quiet">{words::EMPTY}</p> }.into_any(),
        Some(metrics) => figures(&metrics, has_messages.get(), timing()),
    });
    view! {
        <section class="metrics panel" aria-labelledby="price-title" data-testid=testids::METRICS>
            <h2 id="price-title">{words::TITLE}</h2>
            {body}
        </section>
    }
}

fn figures(metrics: &Metrics, has_messages: bool, (is_scheduled, pace): (bool, Pace)) -> AnyView {
    let sells = metrics.done + metrics.sold_out + metrics.gave_up > 0;
    // A run with only calls and tables has no broker.
    let has_broker = has_messages && metrics.published + metrics.outbox_peak > 0;
    let has_outbox = metrics.outbox_peak > 0;
    let has_operations = metrics.operations > 0;
    let may_sell_out = has_operations && (!has_messages || metrics.sold_out > 0);
    // An operation without a response has no latency, and there may be no other operation.
    let has_latency = has_operations && (metrics.operations_per_second > 0.0 || metrics.p99_us > 0);
    let unknown = metrics
        .operations
        .saturating_sub(metrics.done + metrics.replayed + metrics.sold_out + metrics.gave_up);
    let rows = [
        ("operations", words::OPERATIONS, metrics.operations.to_string(), has_operations),
        ("done", words::DONE, metrics.done.to_string(), has_operations && (!has_messages || sells)),
        ("replayed", words::REPLAYED, metrics.replayed.to_string(), metrics.replayed > 0),
        ("sold_out", words::SOLD_OUT, metrics.sold_out.to_string(), may_sell_out),
        ("gave_up", words::GAVE_UP, metrics.gave_up.to_string(), has_operations && (!has_messages || sells)),
        ("unknown", words::UNKNOWN, unknown.to_string(), unknown > 0),
        ("published", words::PUBLISHED, metrics.published.to_string(), has_broker),
        ("deliveries", words::DELIVERIES, metrics.deliveries.to_string(), has_broker),
        ("redeliveries", words::REDELIVERIES, metrics.redeliveries.to_string(), has_broker),
        ("partition_peak", words::PARTITION_PEAK, words::messages(metrics.partition_peak), has_broker),
        ("outbox_peak", words::OUTBOX_PEAK, words::rows(metrics.outbox_peak), has_outbox),
        ("outbox_wait_us", words::OUTBOX_WAIT, duration(metrics.outbox_wait_us), has_outbox),
        (
            "outbox_drain_per_second",
            words::drain(is_scheduled),
            words::rows_per_second(metrics.outbox_drain_per_second),
            has_outbox,
        ),
        ("calls", words::CALLS, metrics.calls.to_string(), metrics.calls > 0),
        ("remembered", words::REMEMBERED, metrics.remembered.to_string(), metrics.remembered > 0),
        ("forgotten", words::FORGOTTEN, metrics.forgotten.to_string(), metrics.forgotten > 0),
        ("crashes", CRASHES, metrics.crashes.to_string(), has_messages || metrics.crashes > 0),
        ("conflicts", CONFLICTS, metrics.conflicts.to_string(), !has_messages),
        ("refusals", words::REFUSALS, metrics.refusals.to_string(), true),
        ("retries", RETRIES, metrics.retries.to_string(), true),
        ("wasted", WASTED, metrics.wasted.to_string(), true),
        ("waits", if is_scheduled { LOCK_WAITS } else { words::WAITS_SEEN }, metrics.waits.to_string(), true),
        (
            "operations_per_second",
            words::throughput(is_scheduled),
            words::operations_per_second(metrics.operations_per_second),
            has_latency,
        ),
        (
            "done_per_second",
            words::DONE_RATE,
            words::done_rate(metrics),
            !has_messages && metrics.gave_up > 0,
        ),
        ("p50_us", words::P50, duration(metrics.p50_us), has_latency),
        ("p95_us", words::P95, duration(metrics.p95_us), has_latency),
        ("p99_us", words::P99, duration(metrics.p99_us), has_latency),
        ("elapsed_us", FIRST_TO_LAST, duration(metrics.elapsed_us), true),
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
        <p class="quiet">{if has_messages && metrics.gave_up > 0 { words::GAVE_UP_LATE } else { "" }}</p>
        {metrics.was_slowed.then(|| view! { <p data-testid=testids::METRICS_SLOWED>{words::SLOWED}</p> })}
    }
    .into_any()
}
