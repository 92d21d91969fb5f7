//! Shows the choice of engines, the list of what is simulated, and the curl command.

use leptos::prelude::*;
use model::shop::{KAFKA, RABBITMQ, SHOP_BROKER_PORT};
use model::spec::catalog::EngineCard;

use crate::client::shops;
use crate::pages::dashboard::setup::PORTS;
use crate::pages::dashboard::state::{Shop, ShopConnection};
use crate::pages::dashboard::{session, testids};
use crate::parts::widgets::{self, Button, Choice, choice};
use crate::platform::clipboard;
use crate::platform::reactive::{Each, effect, flag, piece, text};
use crate::words::dashboard::{self as words, brokers};

pub const DIALOG: &str = "settings-dialog";
/// The durations of the payment check that can be chosen, in milliseconds.
const PAYMENT_CHECKS: [&str; 5] = ["0", "5", "20", "100", "500"];

/// Renders the dialog of settings.
pub fn dialog(shop: Shop, engines: Vec<EngineCard>) -> AnyView {
    let ports = PORTS.into_iter().zip(words::PORTS).map(|(port, label)| engine(shop, &engines, port, label));
    let choices =
        PAYMENT_CHECKS.map(|value| Choice { value: value.into(), label: words::milliseconds(value) });
    let current = text(move || shop.status.setup.with(|setup| setup.traffic.payment_check_ms.to_string()));
    let choose = Callback::new(move |value: String| {
        shop.commands.set_traffic(|traffic| traffic.payment_check_ms = value.parse().ok());
    });
    let names = (testids::PAYMENT_CHECK, words::PAYMENT_CHECK);
    let broker = Memo::new(move |_| shop.status.broker_name());
    let body = view! {
        <div class="dash-fields">
            {ports.each()}
            <div class="field">
                <label for=testids::PAYMENT_CHECK>{words::PAYMENT_CHECK}</label>
                {choice(shop.connection.control_flag(), names, choices.into(), words::milliseconds, current, choose)}
                <p class="help">{words::PAYMENT_CHECK_HELP}</p>
            </div>
        </div>
        <p class="quiet">{words::ENGINE_HELP}</p>
        <p class="fault">{text(move || shop.connection.problem.get().unwrap_or_default())}</p>
        <h3>{words::SIMULATED_TITLE}</h3>
        <p>{words::REAL}</p>
        {piece(move || broker.with(|broker| simulated_and_real(broker)))}
    };
    widgets::dialog(DIALOG, text(|| words::SETTINGS), body.into_any())
}

fn simulated_and_real(broker: &str) -> AnyView {
    let list = |lines: &[&'static str]| {
        view! { <ul class="dash-list">{lines.iter().map(|line| view! { <li>{*line}</li> }).each()}</ul> }
            .into_any()
    };
    let real = brokers::real(broker);
    let real = (!real.is_empty()).then(|| view! { <h3>{brokers::REAL_TITLE}</h3>{list(real)} });
    view! { {list(&brokers::simulated(broker))}{real} }.into_any()
}

fn engine(shop: Shop, engines: &[EngineCard], port: &'static str, label: &'static str) -> AnyView {
    let is_broker = port == "broker";
    let (here, missing): (Vec<_>, Vec<_>) = engines
        .iter()
        .filter(|card| card.port == port && is_supported(card) || is_broker && card.port == SHOP_BROKER_PORT)
        .partition(|card| card.available);
    let is_unlisted = |name: &&str| is_broker && here.iter().all(|card| card.name != *name);
    let unlisted = [KAFKA, RABBITMQ].into_iter().filter(is_unlisted).map(brokers::missing);
    let remedies: Vec<String> = missing.iter().map(|card| card.remedy.clone()).chain(unlisted).collect();
    let choices =
        here.iter().map(|card| Choice { value: card.name.clone(), label: card.title.clone() }).collect();
    let current = text(move || shop.status.setup.with(|setup| setup.engine_at(port).to_owned()));
    let choose = Callback::new(move |name| {
        let mut setup = shop.status.setup.get_untracked();
        setup.set_engine(port, name);
        session::start(shop, setup);
    });
    let id = format!("engine-{port}");
    view! {
        <div class="field">
            <label for=id.clone()>{label}</label>
            {choice(shop.connection.control_flag(), (&id, label), choices, str::to_owned, current, choose)}
            {remedies.into_iter().map(|remedy| view! { <p class="help">{remedy}</p> }).each()}
        </div>
    }
    .into_any()
}

/// Whether the shop supports an engine. It runs on only two of the labs' databases.
fn is_supported(card: &EngineCard) -> bool {
    card.port != "store" || ["sqlite", "postgres"].contains(&card.name.as_str())
}

/// Renders the command that places an order from a terminal, and a link to the list of what is simulated.
pub fn footer(connection: ShopConnection) -> AnyView {
    let (command, label) = (RwSignal::new(String::new()), RwSignal::new(words::COPY));
    effect(move || {
        let Some(id) = connection.id.get() else { return };
        let origin = window().location().origin().unwrap_or_default();
        command.set(words::curl(&[origin, shops::path(&id, "/orders")].concat(), session::is_shared()));
        label.set(words::COPY);
    });
    let copy = move || {
        clipboard::copy(&command.get_untracked(), move |is_copied| {
            label.set(if is_copied { words::COPIED } else { words::COPY_MANUALLY });
        });
    };
    view! {
        <div class="dash-foot">
            <span>{words::CURL}</span>
            <code data-testid=testids::CURL>{text(move || command.get())}</code>
            {Button::changing(testids::COPY, text(move || label.get()))
                .class("link-button")
                .enabled(flag(move || connection.is_running()))
                .on_press(copy)}
            <span class="dash-foot-links">
                {Button::new("simulated", words::SIMULATED_TITLE).class("link-button").on_press(|| widgets::open(DIALOG))}
                <a href="/api/docs">{crate::words::frame::API}</a>
            </span>
        </div>
    }
    .into_any()
}
