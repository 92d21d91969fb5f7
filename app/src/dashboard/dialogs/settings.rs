//! Shows the choice of engines, the list of what is simulated, and the curl command.

use leptos::prelude::*;
use model::shop::{KAFKA, RABBITMQ, SHOP_BROKER_PORT};
use model::spec::catalog::EngineCard;

use crate::client::shops;
use crate::dashboard::setup::PORTS;
use crate::dashboard::state::{Shop, ShopConnection};
use crate::dashboard::{session, testids, text};
use crate::platform::clipboard;
use crate::platform::reactive::{Each, effect, flag, piece, text};
use crate::ui::widgets::{self, Button, Choice, choice};

pub const TITLE: &str = "Engines";
const SIMULATED_TITLE: &str = "What is simulated?";
const REAL: &str = "Every transaction runs on the database, and anomalies come from an audit of its tables. These parts are simulated:";
/// The labels of the database, the broker and the lock service.
const PORTS_TEXT: [&str; 3] =
    [crate::ui::labels::DATABASE, crate::ui::labels::BROKER, crate::ui::labels::LOCK_SERVICE];
/// The list of what is simulated.
const SIMULATED: [&str; 6] = [
    "Customers, with their timeouts and resends. The payment check and the handlers' time only wait.",
    "Duplicates and reordering. They are injected in the network behind the broker, so partitioning does not prevent them.",
    "A lost response and a broker outage. The network drops the messages; the broker keeps running.",
    "Crashes. The service, the relay and the consumers are tasks in the server, which lose their work in progress and restart.",
    "A slow consumer, a poison message, and held events, which wait in the server's memory.",
    "The relay's speed limit, which makes a backlog drain slowly enough to watch.",
];
const OWN_CRASHES: &str = "Crashes of the service and the relay. They are tasks in the server, which lose their work in progress and restart.";
const CAUSES: &str =
    "The causes of faults: a lost response, a consumer's stall or crash, and an event that cannot be read.";
const HELD: &str = "Held events. They are acknowledged, and wait in the server's memory.";
const ON_EVERY_BROKER: [&str; 5] = [
    "The carrier. While it is down, the handler of \u{201c}shipped\u{201d} fails, and its transaction really rolls back.",
    "A copy that comes late. It waits in the server's memory, on every broker.",
    "Replicas and writers. They run in the server and share its connections: a replica has its own mutexes, and a writer its own queue.",
    "A declined payment, and the pause of a lock's holder. Its lease or session really expires.",
    "The backlog behind which an event waits while a partition is added. The partition is real.",
];

pub const DIALOG: &str = "settings-dialog";

/// Renders the dialog.
pub fn dialog(shop: Shop, engines: Vec<EngineCard>) -> AnyView {
    let ports = PORTS.into_iter().zip(PORTS_TEXT).map(|(port, label)| engine(shop, &engines, port, label));
    let broker = Memo::new(move |_| shop.status.broker_name());
    let body = view! {
        <div class="dash-fields">{ports.each()}</div>
        <p class="quiet">"Another engine starts a new shop with empty tables and the same settings."</p>
        <p class="fault">{text(move || shop.connection.problem.get().unwrap_or_default())}</p>
        <h3>{SIMULATED_TITLE}</h3>
        <p>{REAL}</p>
        {piece(move || broker.with(|broker| simulated_and_real(broker)))}
    };
    widgets::dialog(DIALOG, text(|| TITLE), body.into_any())
}

fn simulated_and_real(broker: &str) -> AnyView {
    let list = |lines: &[&'static str]| {
        view! { <ul class="dash-list">{lines.iter().map(|line| view! { <li>{*line}</li> }).each()}</ul> }
            .into_any()
    };
    let real = real_text(broker);
    let real = (!real.is_empty()).then(|| view! { <h3>"What the broker really does"</h3>{list(real)} });
    view! { {list(&simulated(broker))}{real} }.into_any()
}

fn engine(shop: Shop, engines: &[EngineCard], port: &'static str, label: &'static str) -> AnyView {
    let is_broker = port == "broker";
    let (here, missing): (Vec<_>, Vec<_>) = engines
        .iter()
        .filter(|card| card.port == port && is_supported(card) || is_broker && card.port == SHOP_BROKER_PORT)
        .partition(|card| card.available);
    let is_unlisted = |name: &&str| is_broker && here.iter().all(|card| card.name != *name);
    let unlisted = [KAFKA, RABBITMQ].into_iter().filter(is_unlisted).map(missing_text);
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
    let (command, label) = (RwSignal::new(String::new()), RwSignal::new(text::COPY));
    effect(move || {
        let Some(id) = connection.id.get() else { return };
        let origin = window().location().origin().unwrap_or_default();
        command.set(curl(&[origin, shops::path(&id, "/orders")].concat(), session::is_shared()));
        label.set(text::COPY);
    });
    let copy = move || {
        clipboard::copy(&command.get_untracked(), move |is_copied| {
            label.set(if is_copied { text::COPIED } else { text::COPY_MANUALLY });
        });
    };
    view! {
        <div class="dash-foot">
            <span>"Place an order:"</span>
            <code data-testid=testids::CURL>{text(move || command.get())}</code>
            {Button::changing(testids::COPY, text(move || label.get()))
                .class("link-button")
                .enabled(flag(move || connection.is_running()))
                .on_press(copy)}
            <span class="dash-foot-links">
                {Button::new("simulated", SIMULATED_TITLE).class("link-button").on_press(|| widgets::open(DIALOG))}
                <a href="/api/docs">{crate::frame::API}</a>
            </span>
        </div>
    }
    .into_any()
}

/// The command that places an order. A shared server also wants its join code.
fn curl(url: &str, is_shared: bool) -> String {
    let code = if is_shared { " -H 'interleave-join: JOIN-CODE'" } else { "" };
    format!("curl {url}{code} -H 'Content-Type: application/json' -d '{{}}'")
}

/// The list of what is simulated on this broker.
fn simulated(broker: &str) -> Vec<&'static str> {
    let [customers, .., relay_limit] = SIMULATED;
    let reordering = "Reordering. A partition keeps its order, so one event is committed and then delayed in the server's memory.";
    let takeover = "A rebalance. The shop itself hands the partition to the next consumer when the ack timeout has passed.";
    let mut lines = match broker {
        KAFKA => vec![customers, CAUSES, OWN_CRASHES, reordering, HELD, relay_limit],
        RABBITMQ => vec![customers, CAUSES, OWN_CRASHES, HELD, relay_limit],
        _ => [&SIMULATED[..], &[takeover]].concat(),
    };
    lines.extend(ON_EVERY_BROKER);
    lines
}

/// The list of what this broker does itself.
fn real_text(broker: &str) -> &'static [&'static str] {
    match broker {
        KAFKA => &[
            "A consumer group assigns the partitions, and the lag is the end offset less the committed one.",
            "A crashed consumer goes without leaving or committing. Kafka reassigns its partition when its session ends.",
            "A consumer that stalls past max.poll.interval.ms loses its partition, and its commit is refused.",
            "Add partition creates one in the topic, and the group rebalances. The shop maps keys to partitions.",
            "A duplicate is a seek back, and dead letters go to a topic of their own.",
            "In a cut, the producer and the consumers disconnect. Kafka keeps running.",
        ],
        RABBITMQ => &[
            "Four quorum queues with one subscriber each, or one that all share, and publisher confirms.",
            "When a consumer crashes or stalls, the shop drops its connection, and RabbitMQ requeues its messages. In a stall, the shop subscribes the next consumer.",
            "Add partition declares one more queue. The shop maps keys to queues.",
            "A duplicate and a reordering are a nack with requeue.",
            "A message that is returned three times goes through the dead-letter exchange, also if crashes caused that.",
            "In a cut, the publisher and the consumers disconnect. RabbitMQ keeps running.",
        ],
        _ => &[],
    }
}

/// How to get a broker that the server was not given.
fn missing_text(broker: &str) -> String {
    let flags = format!("--engine {broker}=ADDRESS or --engine {broker}=temporary");
    if broker == KAFKA {
        // The builds of `./dev` and `cargo run` have no client for Kafka, and refuse these flags.
        format!("For Apache Kafka, run ./dev full, or start a release archive's program with {flags}.")
    } else {
        format!("For RabbitMQ, start the program with {flags}.")
    }
}
