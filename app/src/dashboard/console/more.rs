//! Shows the controls that have no room on the first screen, each group below its card.

use leptos::prelude::*;
use model::shop::{BUFFER, COMPENSATIONS, DEAD_LETTERS, KAFKA};

use super::{switches, triggers};
use crate::dashboard::dialogs::rows;
use crate::dashboard::stage::sentences;
use crate::dashboard::stage::triggers::{Concern, Group};
use crate::dashboard::state::{LiveStatus, Measurements, Shop};
use crate::platform::reactive::{Each, flag, text};
use crate::ui::widgets::Button;

/// The tables that have a button.
const TABLES: [&str; 9] =
    ["stock", "orders", "outbox", DEAD_LETTERS, "inbox", BUFFER, "order_view", "shipments", COMPENSATIONS];

/// Renders the further triggers and switches, the traffic and the tables.
pub fn panel(shop: Shop) -> AnyView {
    let Shop { status, measurements, commands, .. } = shop;
    let buttons = |concern| triggers::group(status, measurements, commands, Group::Below(concern));
    let table = |table: &'static str| {
        Button::new(&format!("table-{table}"), table)
            .class("dash-table")
            .enabled(flag(move || shop.connection.is_running()))
            .on_press(move || rows::open_at_problems(shop.measurements, shop.dialogs, table))
    };
    view! {
        <section class="dash-more panel" aria-label="More faults and protections">
            <div class="dash-group">
                <h2>"Locks and sagas"</h2>
                {buttons(Concern::Writes)}
                {switches::replicas(status, commands)}
            </div>
            <div class="dash-group">
                <h2>"Traffic and the relay"</h2>
                {triggers::traffic(status, commands)}
                {switches::relay_limit(status, measurements, commands)}
            </div>
            <div class="dash-group">
                <h2>"Partitions and gaps"</h2>
                {buttons(Concern::Ordering)}
                {switches::buffer(status, measurements, commands)}
                <p class="quiet">"Partitions keep order, but a retry can still arrive late."</p>
            </div>
            <div class="dash-group">
                <h2>"Other faults, and all switches"</h2>
                {triggers::menu(status, measurements, commands)}
                {switches::all(status, commands)}
            </div>
            <div class="dash-tables" role="group" aria-label="Tables: press one to see its newest rows">
                <b>{sentences::TABLES}</b>
                {TABLES.map(table).each()}
            </div>
            {broker_name(status, measurements)}
        </section>
    }
    .into_any()
}

/// Renders the name under which the broker's own tools show the shop.
fn broker_name(status: LiveStatus, measurements: Measurements) -> AnyView {
    let name = Memo::new(move |_| measurements.broker.with(|broker| broker.name.clone()));
    view! {
        <p class="dash-broker quiet" hidden=flag(move || name.with(Option::is_none))>
            {text(move || name_label(&status.broker_name()))}
            " "
            <code data-testid="broker-name">{text(move || name.get().unwrap_or_default())}</code>
        </p>
    }
    .into_any()
}

/// What the broker's own tools call the shop's things. The name follows.
fn name_label(broker: &str) -> &'static str {
    if broker == KAFKA { "Kafka topic and consumer group:" } else { "RabbitMQ exchange and queues:" }
}
