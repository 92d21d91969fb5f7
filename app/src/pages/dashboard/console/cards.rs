//! Shows the console's four cards. In each, a cause, its protection, its curve and its damage stand together.
//!
//! The style is `style/pages/dashboard-cards.css`.

mod graph;
mod list;

use lab::shop::Metric;
use lab::shop::scenes::SceneSpec;
use leptos::prelude::*;

use self::list::{CARDS, ConsoleCard};
use super::{manual, metrics, race, switches, triggers};
use crate::pages::dashboard::scene::race::RaceControl;
use crate::pages::dashboard::scene_link::scene_address;
use crate::pages::dashboard::state::{LiveStatus, Measurements, Shop};
use crate::parts::shop_stage::triggers::{Concern, Group};
use crate::platform::reactive::{Each, attribute, flag, press, text};
use crate::words::dashboard::cards as words;

/// The metrics whose tiles are in no card.
pub fn other_metrics() -> impl Iterator<Item = Metric> {
    Metric::ALL.iter().copied().filter(|metric| CARDS.iter().all(|card| !card.metrics.contains(metric)))
}

/// Renders all cards.
pub fn row(shop: Shop, control: RaceControl) -> AnyView {
    view! { <div class="console-cards">{CARDS.iter().map(|card| show(shop, control, card)).each()}</div> }
        .into_any()
}

/// Repeats each card's main number above the stage, for a phone. Screen readers get the cards themselves.
pub fn summary(measurements: Measurements) -> AnyView {
    let number = |card: &'static ConsoleCard| {
        let reading = metrics::reading(measurements, card.metrics[0]);
        view! {
            <p class:is-damaged=flag(move || measurements.damage.get().count(card.anomalies) > 0)>
                <b>{text(move || reading.get().0)}</b>
                {words::unit(card.metrics[0])}
            </p>
        }
    };
    view! { <div class="console-summary" aria-hidden="true">{CARDS.iter().map(number).each()}</div> }
        .into_any()
}

fn show(shop: Shop, control: RaceControl, card: &'static ConsoleCard) -> AnyView {
    let Shop { connection, status, measurements, results, commands, .. } = shop;
    let count = move || measurements.damage.get().count(card.anomalies);
    let chapter =
        move || Some(scene_address(SceneSpec::named(card.scene)?, status.setup.get().engine_pairs()));
    let hold = match card.concern {
        Concern::Writes => Some(race::button(control)),
        Concern::Ordering => Some(manual::button(commands)),
        Concern::Outbox | Concern::Duplicates => None,
    };
    let switches = card.protections.iter().map(|it| switches::switch(status, measurements, commands, *it));
    view! {
        <section
            class="console-card panel"
            class:is-damaged=flag(move || count() > 0)
            aria-label=card.title
            data-testid=format!("card-{}", card.name)
        >
            <header>
                <h2><a href=attribute(chapter) title=words::TO_SCENES>{card.title}</a></h2>
                <p class="console-damage" data-testid=format!("damage-{}", card.name) data-count=text(move || count().to_string())>
                    {text(move || words::damage(&measurements.damage.get().open, card.anomalies).join(", "))}
                </p>
            </header>
            {card.note.map(|note| view! { <p class="console-note">{note}</p> })}
            {graph::show(connection, status, measurements, results, card)}
            <div class="console-numbers">
                {card.metrics.iter().map(|metric| tile(measurements, *metric)).each()}
                {warning(status, measurements, card)}
            </div>
            <div class="console-controls">{triggers::group(status, measurements, commands, Group::Card(card.concern))}{hold}</div>
            <div class="console-controls is-switches">{switches.each()}</div>
        </section>
    }
    .into_any()
}

/// Renders a live number, which also chooses the large chart.
fn tile(measurements: Measurements, metric: Metric) -> AnyView {
    let reading = metrics::reading(measurements, metric);
    let age = (metric == Metric::Outbox).then(|| view! { " "<small>{text(move || reading.get().1)}</small> });
    view! {
        <button
            type="button"
            title=words::TO_CHART
            data-testid=format!("tile-{}", metric.name())
            aria-pressed=text(move || (measurements.metric.get() == metric).to_string())
            on:click=press(move || measurements.pick(metric))
        >
            <b data-testid=format!("tile-{}-value", metric.name())>{text(move || reading.get().0)}</b>
            " "
            <span>{words::unit(metric)}</span>
            {age}
        </button>
    }
    .into_any()
}

/// Says which of the card's protections is off, and since when.
fn warning(status: LiveStatus, measurements: Measurements, card: &'static ConsoleCard) -> AnyView {
    let sentence = move || {
        let protection = card.protections.iter().copied().find(|protection| !status.is_safe(*protection))?;
        let now_ms = measurements.sample.with(|sample| sample.at_ms);
        let since_ms = measurements.notices.with(|notices| notices.switched_ms(protection));
        let duration_ms = since_ms.map(|ms| now_ms.saturating_sub(ms));
        Some(words::unprotected(protection, status.protections().stock, duration_ms))
    };
    view! { <p>{text(move || sentence().unwrap_or_default())}</p> }.into_any()
}
