//! Shows a run's metrics.

pub(crate) mod labels;

use leptos::prelude::*;
use model::journal::metrics::Metrics;
use model::spec::Pace;
use model::view::fold::FoldedRun;

use crate::labs::state::replay::Replay;
use crate::platform::reactive::{Each, piece};
use crate::testids;
use crate::ui::labels::{CONFLICTS, CRASHES, FIRST_TO_LAST, LOCK_WAITS, RETRIES, WASTED};
use crate::ui::units::{count, duration};

/// The note if the user reduced the load.
const SLOWED: &str = "The load was reduced manually in this run, so its rates do not measure the strategy.";
/// The note if an operation with messages gave up.
const GAVE_UP_LATE: &str = "An operation that gave up may already have committed. Unless it was undone, its \
    effect remains, but it does not count as completed.";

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
        replay.with_folded_at(replay.count.get(), FoldedRun::has_messages).unwrap_or_default()
    });
    let body = piece(move || match metrics() {
        None => view! { <p class="quiet">"The totals appear when the run ends."</p> }.into_any(),
        Some(metrics) => figures(&metrics, has_messages.get(), timing()),
    });
    view! {
        <section class="metrics panel" aria-labelledby="price-title" data-testid=testids::METRICS>
            <h2 id="price-title">{labels::TITLE}</h2>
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
        ("operations", labels::OPERATIONS, metrics.operations.to_string(), has_operations),
        ("done", labels::DONE, metrics.done.to_string(), has_operations && (!has_messages || sells)),
        ("replayed", labels::REPLAYED, metrics.replayed.to_string(), metrics.replayed > 0),
        ("sold_out", labels::SOLD_OUT, metrics.sold_out.to_string(), may_sell_out),
        ("gave_up", labels::GAVE_UP, metrics.gave_up.to_string(), has_operations && (!has_messages || sells)),
        ("unknown", "Outcome unknown", unknown.to_string(), unknown > 0),
        ("published", labels::PUBLISHED, metrics.published.to_string(), has_broker),
        ("deliveries", labels::DELIVERIES, metrics.deliveries.to_string(), has_broker),
        ("redeliveries", labels::REDELIVERIES, metrics.redeliveries.to_string(), has_broker),
        ("partition_peak", labels::PARTITION_PEAK, labels::messages(metrics.partition_peak), has_broker),
        ("outbox_peak", "Peak outbox backlog", rows_text(metrics.outbox_peak), has_outbox),
        ("outbox_wait_us", labels::OUTBOX_WAIT, duration(metrics.outbox_wait_us), has_outbox),
        (
            "outbox_drain_per_second",
            drain(is_scheduled),
            rows_per_second(metrics.outbox_drain_per_second),
            has_outbox,
        ),
        ("calls", labels::CALLS, metrics.calls.to_string(), metrics.calls > 0),
        ("remembered", "Peak deduplication ids", metrics.remembered.to_string(), metrics.remembered > 0),
        ("forgotten", "Expired ids", metrics.forgotten.to_string(), metrics.forgotten > 0),
        ("crashes", CRASHES, metrics.crashes.to_string(), has_messages || metrics.crashes > 0),
        ("conflicts", CONFLICTS, metrics.conflicts.to_string(), !has_messages),
        ("refusals", labels::REFUSALS, metrics.refusals.to_string(), true),
        ("retries", RETRIES, metrics.retries.to_string(), true),
        ("wasted", WASTED, metrics.wasted.to_string(), true),
        (
            "waits",
            if is_scheduled { LOCK_WAITS } else { "Lock waits (sampled)" },
            metrics.waits.to_string(),
            true,
        ),
        (
            "operations_per_second",
            throughput(is_scheduled),
            operations_per_second(metrics.operations_per_second),
            has_latency,
        ),
        ("done_per_second", "Completed only", done_rate(metrics), !has_messages && metrics.gave_up > 0),
        ("p50_us", "p50 latency", duration(metrics.p50_us), has_latency),
        ("p95_us", "p95 latency", duration(metrics.p95_us), has_latency),
        ("p99_us", "p99 latency", duration(metrics.p99_us), has_latency),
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
        <p class="quiet">{time(is_scheduled, pace)} " " {if is_scheduled { "" } else { labels::SAMPLED }}</p>
        <p class="quiet">{if has_messages && metrics.gave_up > 0 { GAVE_UP_LATE } else { "" }}</p>
        {metrics.was_slowed.then(|| view! { <p data-testid=testids::METRICS_SLOWED>{SLOWED}</p> })}
    }
    .into_any()
}

/// The label of the throughput.
fn throughput(is_scheduled: bool) -> &'static str {
    if is_scheduled { "Throughput (virtual time)" } else { "Throughput" }
}

/// The label of the rate at which the outbox drains.
fn drain(is_scheduled: bool) -> &'static str {
    if is_scheduled { "Drain rate (virtual time)" } else { "Drain rate" }
}

/// A number of rows.
fn rows_text(rows: u64) -> String {
    count(rows, "row", "rows")
}

/// A rate of operations. In virtual time it compares strategies and does not measure the database.
fn operations_per_second(rate: f64) -> String {
    if rate < 0.05 { "under 0.1 operations/s".to_owned() } else { format!("{rate:.1} operations/s") }
}

/// The rate of completed operations; the throughput also counts those that gave up.
fn done_rate(metrics: &Metrics) -> String {
    operations_per_second(metrics.done as f64 * 1e6 / metrics.elapsed_us.max(1) as f64)
}

/// A rate of rows.
fn rows_per_second(rate: f64) -> String {
    format!("{rate:.1} rows/s")
}

/// Says which clock the durations use.
fn time(is_scheduled: bool, pace: Pace) -> &'static str {
    match (is_scheduled, pace) {
        (true, _) => "Durations are in virtual time: the scheduler ran one actor at a time.",
        (false, Pace::Instant) => "Durations are real time.",
        (false, _) => {
            "At this speed every wait is lengthened so that you can watch it. To measure the database, run at the speed \u{201c}Instant\u{201d}."
        }
    }
}
