//! Shows the buttons that open the shop's tables, and the name under which the broker's own tools show the shop.

use leptos::prelude::*;
use model::shop::{BUFFER, COMPENSATIONS, DEAD_LETTERS};

use crate::dashboard::dialogs::rows;
use crate::dashboard::stage::sentences;
use crate::dashboard::state::Shop;
use crate::platform::reactive::{Each, flag, text};
use crate::ui::widgets::Button;

/// The tables that have a button.
const TABLES: [&str; 9] =
    ["stock", "orders", "outbox", DEAD_LETTERS, "inbox", BUFFER, "order_view", "shipments", COMPENSATIONS];

/// Renders the buttons and the name.
pub fn show(shop: Shop) -> AnyView {
    let table = |table: &'static str| {
        Button::new(&format!("table-{table}"), table)
            .class("dash-table")
            .enabled(flag(move || shop.connection.is_running()))
            .on_press(move || rows::open_at_problems(shop.measurements, shop.dialogs, table))
    };
    let name = Memo::new(move |_| shop.measurements.broker.with(|broker| broker.name.clone()));
    view! {
        <div class="dash-tables" role="group" aria-label=sentences::TABLES>
            <b>{sentences::TABLES}</b>
            {TABLES.map(table).each()}
        </div>
        <p class="dash-broker quiet" hidden=flag(move || name.with(Option::is_none))>
            {text(move || if shop.status.is_on_kafka() { "Kafka topic and consumer group:" } else { "RabbitMQ exchange and queues:" })}
            " "
            <code data-testid="broker-name">{text(move || name.get().unwrap_or_default())}</code>
        </p>
    }
    .into_any()
}
