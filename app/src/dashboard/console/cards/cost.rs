//! Shows the lower half of a card: what its protection costs, as figures and a curve, and the settings that change it.

use leptos::prelude::*;
use model::shop::{Action, Counters, Latency, Sample, Setting};

use super::graph;
use super::hints::{Situation, why_idle};
use super::list::ConsoleCard;
use crate::dashboard::console::offer::send_or_offer;
use crate::dashboard::console::sliders;
use crate::dashboard::stage::triggers::Concern;
use crate::dashboard::state::history::{Series, has_backlog};
use crate::dashboard::state::{Measurements, Shop};
use crate::dashboard::text::{many, number};
use crate::platform::reactive::{Each, flag, piece_when, text};
use crate::ui::widgets::Button;

/// The share of customers who are answered in time is taken over this long.
const IN_TIME_MS: u64 = 3_000;

/// Renders the card's cost.
pub fn show(shop: Shop, card: &'static ConsoleCard) -> AnyView {
    let Shop { measurements, commands, .. } = shop;
    let read = move |read: fn(&Sample) -> String| text(move || measurements.sample.with(read));
    let rate = move |read: fn(&Counters) -> u64| text(move || number(measurements.value(Series::Rate(read))));
    let (throughput, figures) = match card.concern {
        Concern::Writes => (
            view! { <span data-testid="tile-orders-value">{rate(|all| all.orders)}</span>" orders/s" }
                .into_any(),
            view! { <b>{read(response_time)}</b><span class="is-loss">{read(unanswered)}</span> }.into_any(),
        ),
        Concern::Outbox => (
            view! { {rate(|all| all.relay_queries)}" queries/s" }.into_any(),
            view! { <b>{read(handling_time)}</b> }.into_any(),
        ),
        Concern::Ordering => {
            let letters = move || measurements.sample.with(|sample| sample.gauges.dead_letters);
            let redrive = move || {
                Button::new("redrive", "Redrive")
                    .class("link-button")
                    .enabled(commands.allowed_flag())
                    .on_press(move || send_or_offer(measurements, commands, Action::Redrive {}))
            };
            let figures = view! {
                <b><span data-testid="tile-lag-value">{read(|now| number(now.gauges.consumer_lag as f64))}</span>" waiting"</b>
                <span class:is-loss=flag(move || letters() > 0)>{text(move || many(letters(), "dead letter", "dead letters"))}</span>
                {piece_when(move || letters() > 0, redrive)}
            };
            (view! { {rate(|all| all.handled)}" handled/s" }.into_any(), figures.into_any())
        }
        Concern::Duplicates => (
            ().into_any(),
            view! { <b>{read(|now| many(now.gauges.inbox_rows, "row", "rows"))}</b> }.into_any(),
        ),
    };
    view! {
        <div class="console-cost" data-testid=format!("cost-{}", card.name)>
            <header><h3>{card.cost.title}</h3><p>{throughput}</p></header>
            <p class="console-cost-figures">{figures}</p>
            {graph::cost(shop, card)}
        </div>
    }
    .into_any()
}

/// Renders the card's settings. Neighbours that are idle for the same reason share it.
pub fn settings(shop: Shop, card: &'static ConsoleCard) -> AnyView {
    let Shop { status, measurements, commands, .. } = shop;
    let situation = Memo::new(move |_| {
        measurements.sample.with(|sample| Situation {
            partitions: (sample.gauges.partition_lag.len() as u64).max(model::shop::PARTITIONS),
            is_carrier_down: status.down.with(|down| down.carrier),
            has_outbox_backlog: has_backlog(sample),
        })
    });
    let reason = move |setting| status.setup.with(|setup| why_idle(setting, setup, situation.get()));
    let row = |(index, &setting): (usize, &Setting)| {
        let is_shared = move |own: &String| {
            card.settings.get(index + 1).and_then(|next| reason(*next)).as_ref() == Some(own)
        };
        view! {
            {sliders::row(status, commands, setting)}
            <p class="console-hint" data-testid=format!("hint-{}", setting.name())>
                {text(move || reason(setting).filter(|own| !is_shared(own)).unwrap_or_default())}
            </p>
        }
    };
    let has_timeout =
        move || card.concern == Concern::Duplicates && status.traffic().client_timeout_ms.is_some();
    let in_time = move || view! { <p class="console-in-time" data-testid="answered-in-time">{text(move || answered_in_time(measurements))}</p> };
    view! { <div class="console-settings">{card.settings.iter().enumerate().map(row).each()}{piece_when(has_timeout, in_time)}</div> }
        .into_any()
}

/// A time in milliseconds, with a decimal place while it is short.
fn milliseconds(us: u64) -> String {
    if us < 9_950 { format!("{:.1} ms", us as f64 / 1e3) } else { format!("{} ms", number(us as f64 / 1e3)) }
}

fn response_time(now: &Sample) -> String {
    match now.latency.p95_us {
        0 => "no response lately".to_owned(),
        p95_us => format!("p95 {}", milliseconds(p95_us)),
    }
}

/// The customers who got no good answer.
fn unanswered(now: &Sample) -> String {
    let Counters { gave_up, timed_out, skipped_orders, refused, .. } = now.counters;
    let counts = [
        (gave_up, "gave up"),
        (timed_out, "timed out"),
        (skipped_orders, "stayed away"),
        (refused.saturating_sub(gave_up), "refused"),
    ];
    let counts = counts.into_iter().filter(|(count, _)| *count > 0);
    counts.map(|(count, what)| format!("{} {what}", number(count as f64))).collect::<Vec<_>>().join(", ")
}

fn handling_time(now: &Sample) -> String {
    match (now.handling, now.gauges.outbox_oldest_ms / 1_000) {
        (Some(Latency { p50_us, p95_us }), _) => {
            format!("p50 {} \u{b7} p95 {}", milliseconds(p50_us), milliseconds(p95_us))
        }
        (None, 0) => "none handled lately".to_owned(),
        (None, seconds) => format!("none handled, oldest waits {seconds} s"),
    }
}

/// The customers of the last seconds who got their order in time, and the requests that were sent again.
fn answered_in_time(measurements: Measurements) -> String {
    measurements.with_history(|history, now_ms| {
        let per_second = |read| number(history.mean_rate(read, now_ms, IN_TIME_MS));
        let (answered, resends) = (per_second(|all| all.answered_in_time), per_second(|all| all.resends));
        format!("{answered}/s answered in time \u{b7} {resends}/s sent again")
    })
}
