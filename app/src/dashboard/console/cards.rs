//! Shows the console's four cards. In each, a cause, its protection, its curve and its damage stand together.
//! Below the first screen, a card goes on with its cost, its settings, and its other triggers and switches.
//!
//! The style is in `style/pages/dashboard-cards.css` and `dashboard-settings.css`.

mod cost;
mod graph;
mod hints;
mod list;

use leptos::prelude::*;
use model::shop::scenes::SceneSpec;
use model::shop::{Protection, Stock};

use self::list::{CARDS, ConsoleCard, Figure};
use super::{integrity, manual, race, switches, triggers};
use crate::dashboard::compare::Compare;
use crate::dashboard::scene::race::RaceControl;
use crate::dashboard::scene_link::scene_address;
use crate::dashboard::stage::triggers::{Concern, Group};
use crate::dashboard::state::{LiveStatus, Measurements, Shop};
use crate::dashboard::text::{cards, number, protections};
use crate::platform::reactive::{Each, attribute, flag, text};

/// Renders all cards.
pub fn row(shop: Shop, control: RaceControl, compare: Compare) -> AnyView {
    view! { <div class="console-cards">{CARDS.iter().map(|card| show(shop, control, compare, card)).each()}</div> }
        .into_any()
}

/// Repeats each card's anomalies or main number, and its trigger, above a phone's stage. Screen readers get the cards themselves.
pub fn summary(shop: Shop) -> AnyView {
    let Shop { status, measurements, commands, .. } = shop;
    let column = |card: &'static ConsoleCard| {
        let figure = reading(status, measurements, &card.figures[0]);
        let reading = Memo::new(move |_| match measurements.damage.get().count(card.anomalies) {
            0 => figure.get(),
            count => (count, anomalies(count)),
        });
        view! {
            <p class:is-damaged=flag(move || measurements.damage.get().count(card.anomalies) > 0)>
                <b>{text(move || number(reading.get().0 as f64))}</b>
                {text(move || reading.get().1)}
                {triggers::shortcut(status, measurements, commands, Group::Card(card.concern))}
            </p>
        }
    };
    view! { <div class="console-summary" aria-hidden="true">{CARDS.iter().map(column).each()}</div> }
        .into_any()
}

fn show(shop: Shop, control: RaceControl, compare: Compare, card: &'static ConsoleCard) -> AnyView {
    let Shop { status, measurements, commands, .. } = shop;
    let count = move || measurements.damage.get().count(card.anomalies);
    let chapter =
        move || Some(scene_address(SceneSpec::named(card.scene)?, status.setup.get().engine_pairs()));
    let hold = match card.concern {
        Concern::Writes => Some(race::button(control)),
        Concern::Ordering => Some(manual::button(commands)),
        Concern::Outbox | Concern::Duplicates => None,
    };
    let switch = |protection: &Protection| switches::switch(status, measurements, commands, *protection);
    let buffer =
        (card.concern == Concern::Ordering).then(|| switches::buffer(status, measurements, commands));
    let buttons = |group| triggers::group(status, measurements, commands, group);
    view! {
        <section class="console-card panel" class:is-damaged=flag(move || count() > 0) aria-label=card.title data-testid=format!("card-{}", card.name)>
            <div class="console-top">
                <header>
                    <h2><a href=attribute(chapter) title="Open the scenes that explain this">{card.title}</a></h2>
                    <p class="console-damage" data-testid=format!("damage-{}", card.name) data-count=text(move || count().to_string())>
                        {integrity::count(shop, card.anomalies)}
                    </p>
                </header>
                {graph::protection(shop, card)}
                <div class="console-numbers">{card.figures.iter().map(|it| figure(status, measurements, it)).each()}</div>
                <div class="console-controls is-triggers">{buttons(Group::Card(card.concern))}{hold}</div>
                <div class="console-controls is-switches">{switch(&card.protections[0])}{warning(status, measurements, card)}</div>
            </div>
            <div class="console-foot">
                {cost::show(shop, card)}
                {cost::settings(shop, card)}
                <div class="console-controls">{buttons(Group::Below(card.concern))}</div>
                <div class="console-controls">{card.protections[1..].iter().map(switch).each()}{buffer}</div>
                {compare.links(card.concern)}
            </div>
        </section>
    }
    .into_any()
}

fn reading(
    status: LiveStatus,
    measurements: Measurements,
    figure: &'static Figure,
) -> Memo<(u64, &'static str)> {
    Memo::new(move |_| match measurements.sample.with(|sample| (figure.read)(sample, status.protections())) {
        (1, unit) => (1, list::singular(unit)),
        reading => reading,
    })
}

fn figure(status: LiveStatus, measurements: Measurements, figure: &'static Figure) -> AnyView {
    let reading = reading(status, measurements, figure);
    view! {
        <p class="console-figure" hidden=flag(move || reading.get() == (0, cards::BUFFERED))>
            <b data-testid=figure.testid>{text(move || number(reading.get().0 as f64))}</b>
            " "
            {text(move || reading.get().1)}
            " "
            <small>{text(move || measurements.sample.with(figure.note))}</small>
        </p>
    }
    .into_any()
}

/// Says which of the card's protections is off, and since when.
fn warning(status: LiveStatus, measurements: Measurements, card: &'static ConsoleCard) -> AnyView {
    let sentence = move || {
        let protection = card.protections.iter().copied().find(|protection| !status.is_safe(*protection))?;
        if let (Protection::Dedup, true, Some(keeps_s)) =
            (protection, status.is_on(protection), status.traffic().inbox_keeps_s)
        {
            return Some(protections::retention(keeps_s));
        }
        let now_ms = measurements.sample.with(|sample| sample.at_ms);
        let since_ms = measurements.notices.with(|notices| notices.switched_ms(protection));
        let duration_ms = since_ms.map(|ms| now_ms.saturating_sub(ms));
        Some(unprotected(protection, status.protections().stock, duration_ms))
    };
    view! { <p class="console-warning">{text(move || sentence().unwrap_or_default())}</p> }.into_any()
}

/// The word below a number of anomalies.
const fn anomalies(count: u64) -> &'static str {
    if count == 1 { "anomaly" } else { "anomalies" }
}

/// Says that a protection is off or unsafe, and for how long if that is known.
fn unprotected(protection: Protection, stock: Stock, duration_ms: Option<u64>) -> String {
    let state = match (protection, stock) {
        (Protection::Stock, Stock::None) => protections::stock_name(stock).to_owned(),
        (Protection::Stock, _) => return format!("{}: unsafe", protections::stock_name(stock)),
        _ => format!("{} off", protections::switch_name(protection)),
    };
    match duration_ms.map(|ms| ms / 1_000) {
        None => state,
        Some(seconds @ ..120) => format!("{state} for {seconds} s"),
        Some(seconds) => format!("{state} for {} min", seconds / 60),
    }
}
