//! Draws the flow's stations with their gates, headings and labels, and the names on the tagged order's events.

use leptos::prelude::*;
use model::shop::{HOT_PRODUCT, Ordering, Protection, Protections, REGULAR_PRODUCTS, Stock};

use super::faults::LabelZone;
use super::layout::{self, Point, Station, at, style};
use super::legs::Goal;
use super::playback::Tag;
use super::{Flow, Host};
use crate::dashboard::stage::backdrop::{heading_texts, lane_texts, names};
use crate::dashboard::stage::picture::LAST_VERSION;
use crate::dashboard::stage::{Surroundings, Zone, sentences};
use crate::dashboard::text::{self, number, protections};
use crate::pictures::system_flow::Trouble;
use crate::platform::reactive::{Each, attribute, flag, piece, piece_when, press, text};

/// The width of a lane and of a consumer, across the flow.
const LANE_WIDTH: f64 = 11.0;

/// Renders the flow's static background.
pub fn parts(flow: Flow, host: Host) -> AnyView {
    let around = Memo::new(move |_| flow.with_shown(Surroundings::clone));
    let wiring = Memo::new(move |_| {
        flow.with_shown(|it| (it.partitions(), it.consumers(), it.protections.is_on(Protection::Publishing)))
    });
    let broker = piece(move || {
        let (partitions, consumers, has_outbox) = wiring.get();
        let lanes = (0..partitions.unwrap_or(1)).map(|index| lane(around, index, partitions));
        let boxes = (0..consumers).map(|index| consumer(index, consumers, partitions));
        (wires(partitions, consumers, has_outbox), lanes.each(), boxes.each())
    });
    let note = move |corner, class: &'static str, read: fn(&Surroundings) -> Option<String>| {
        view! { <p class=class style=style(corner, 0.0, 0.0)>{text(move || around.with(read).unwrap_or_default())}</p> }
    };
    let cut = |station: Station| {
        view! { <div class="live-part live-cut" style=style(at(station.along, 0.0), 0.0, 100.0)><span>{sentences::CUT}</span></div> }
    };
    let above = |zone, from: f64, to: f64| heading(around, zone, style(at(from, 0.0), to - from, 0.0));
    view! {
        {above(Zone::Customers, 0.0, 125.0)}
        {above(Zone::Service, layout::STOCK.along - 10.0, layout::OUTBOX.along)}
        {above(Zone::Outbox, layout::OUTBOX.along, layout::BROKER_ENTRY.along)}
        {heading(around, Zone::Relay, style(layout::RELAY, 0.0, 0.0))}
        {above(Zone::Broker, layout::BROKER_ENTRY.along, 715.0)}
        {above(Zone::Consumers, 720.0, 1_000.0)}
        <div aria-hidden="true">
            {broker}
            <div class:is-protected=flag(move || flow.with_shown(|around| around.protections.stock.is_safe(around.traffic.replicas)))>
                {(0..layout::STOCK_ROWS).map(|index| stock_row(flow, host, index)).each()}
            </div>
            {tank(around)}
            {note(layout::RELAY, "live-part live-relay-note", relay_note)}
            {note(at(layout::DETOUR, 0.0), "live-part live-dead-letters", dead_letters)}
            {piece_when(move || flow.with_shown(|around| around.is_broker_cut), move || cut(layout::BROKER_ENTRY))}
            {piece_when(move || flow.stations.with(|stations| stations.is_delivery_cut), move || cut(layout::BROKER_EXIT))}
            {gate(around, host, layout::KEYS, Protection::Requests)}
            {gate(around, host, layout::STOCK, Protection::Stock)}
            {gate(around, host, layout::INBOX, Protection::Dedup)}
            {gate(around, host, layout::VERSION_CHECK, Protection::Ordering)}
            {LabelZone::ALL.map(|zone| label(flow, zone)).each()}
        </div>
    }
    .into_any()
}

pub fn heading(around: Memo<Surroundings>, zone: Zone, place: String) -> AnyView {
    let (name, title) = names(zone);
    let title = match zone {
        Zone::Customers => "Orders",
        Zone::Service => "Stock",
        _ => title,
    };
    let state = attribute(move || around.with(|around| around.troubles[zone as usize].map(Trouble::name)));
    view! {
        <div class="live-part live-heading shop-zone" style=place data-zone=name data-testid=format!("node-{name}") data-state=state>
            {heading_texts(around, zone, title)}
        </div>
    }
    .into_any()
}

/// A consumer is idle if the partitions are too few to give it one.
fn consumer(index: u8, consumers: u8, partitions: Option<u8>) -> AnyView {
    let is_idle = partitions.is_some_and(|partitions| index >= partitions);
    let along = layout::CONSUMER.along - layout::CONSUMER_LENGTH / 2.0;
    let corner = at(along, layout::consumer(index, consumers) - LANE_WIDTH / 2.0);
    view! {
        <div class="live-part live-consumer" style=style(corner, layout::CONSUMER_LENGTH, LANE_WIDTH) data-testid="consumer" data-idle=is_idle.to_string()>
            <span>{text::consumer(index)}</span>
            {is_idle.then(|| view! { <em>"idle: no partition"</em> })}
        </div>
    }
    .into_any()
}

/// The batches of a relay that polls.
fn relay_note(around: &Surroundings) -> Option<String> {
    let poll_ms =
        around.traffic.relay_poll_ms.filter(|_| around.protections.is_on(Protection::Publishing))?;
    let batch =
        around.traffic.relay_batch.map_or_else(|| "a batch".to_owned(), |rows| format!("up to {rows}"));
    Some(format!("{batch} every {poll_ms}\u{a0}ms"))
}

fn dead_letters(around: &Surroundings) -> Option<String> {
    (around.dead_letters > 0).then(|| text::many(around.dead_letters, "dead letter", "dead letters"))
}

fn gate(around: Memo<Surroundings>, host: Host, station: Station, protection: Protection) -> AnyView {
    let state = Memo::new(move |_| {
        around.with(|around| {
            let (all, replicas) = (around.protections, around.traffic.replicas);
            let note = match (protection, all.ordering) {
                (Protection::Ordering, Ordering::VersionCheck) => "only for the view".to_owned(),
                (Protection::Ordering, Ordering::Buffer) => waiting(around.buffer_depth),
                _ => String::new(),
            };
            let position = match (all.is_on(protection), around.traffic.is_protected(all, protection)) {
                (false, _) => "off",
                (true, false) => "unsafe",
                (true, true) => "on",
            };
            let name = match around.traffic.inbox_keeps_s {
                Some(keeps_s) if protection == Protection::Dedup && all.is_on(protection) => {
                    format!("inbox: {keeps_s} s")
                }
                _ => gate_text(protection, all, replicas),
            };
            (position, name, note)
        })
    });
    view! {
        <div class="live-part live-gate" data-gate=protection.name() data-state=text(move || state.get().0) style=style(at(station.along, 0.0), 0.0, 100.0)>
            <span title="Press to switch this protection" on:click=press(move || host.flip.run(protection))>
                {text(move || state.get().1)}" "<small>{text(move || state.get().2)}</small>
            </span>
        </div>
    }
    .into_any()
}

fn stock_row(flow: Flow, host: Host, index: usize) -> AnyView {
    let wrong = Memo::new(move |_| {
        flow.tables.with(|tables| {
            tables.stock.iter().find(|row| layout::stock_row(row.product.as_deref()) == index).cloned()
        })
    });
    let width = 100.0 / layout::STOCK_ROWS as f64;
    view! {
        <div
            class="live-part live-stock"
            class:is-wrong=flag(move || wrong.with(Option::is_some))
            class:is-hot=flag(move || index == HOT_PRODUCT && flow.with_shown(|around| around.traffic.hot_share > 0))
            style=style(at(layout::STOCK.along + 5.0, index as f64 * width), layout::STOCK_LENGTH, width)
            on:click=press(move || host.open.run((model::spec::names::STOCK, wrong.get_untracked())))
        >
            <span>{REGULAR_PRODUCTS.get(index).copied().unwrap_or("others")}</span>
        </div>
    }
    .into_any()
}

fn tank(around: Memo<Surroundings>) -> AnyView {
    let is_calm = move || {
        around.with(|around| !matches!(around.troubles[Zone::Outbox as usize], Some(Trouble::Behind(_))))
    };
    let tick = |share: f64| text(move || number(around.with(|around| around.outbox_scale) as f64 * share));
    view! {
        <div
            class="live-part live-tank"
            class:is-unused=flag(move || around.with(|around| !around.protections.is_on(Protection::Publishing)))
            data-depth=text(move || around.with(|around| around.outbox_depth.to_string()))
            style=style(at(layout::OUTBOX.along, layout::TANK_RIM), layout::TANK_LENGTH, 100.0 - layout::TANK_RIM)
        >
            <small>{tick(1.0)}</small>
            <small>{tick(0.5)}</small>
            <span>"no outbox"</span>
            <em hidden=flag(is_calm)>"as it was 2 s ago"</em>
        </div>
    }
    .into_any()
}

fn lane(around: Memo<Surroundings>, index: u8, partitions: Option<u8>) -> AnyView {
    let corner = at(layout::BROKER_ENTRY.along, layout::lane(index, partitions) - LANE_WIDTH / 2.0);
    let place = style(corner, layout::BROKER_EXIT.along - corner.along, LANE_WIDTH);
    view! { <div class="live-part shop-lane" style=place data-testid="lane">{lane_texts(around, partitions.map(|_| index))}</div> }
        .into_any()
}

fn wires(partitions: Option<u8>, consumers: u8, has_outbox: bool) -> AnyView {
    let line = |points: &[Point]| {
        let pairs: Vec<String> =
            points.iter().map(|point| format!("{},{}", point.along, point.across * 10.0)).collect();
        format!("M{}", pairs.join(" "))
    };
    let (mut path, sender) = if has_outbox {
        let outlet = at(layout::OUTBOX.along + layout::TANK_LENGTH, layout::RELAY.across);
        (line(&[layout::SERVICE_EXIT, layout::TANK_INLET]) + &line(&[outlet, layout::RELAY]), layout::RELAY)
    } else {
        (line(&[layout::SERVICE_EXIT, layout::FAN_OUT]), layout::FAN_OUT)
    };
    for index in 0..partitions.unwrap_or(consumers) {
        let (lane, consumer) =
            (layout::lane(index, partitions), layout::consumer(index % consumers, consumers));
        path += &line(&[
            sender,
            at(layout::BROKER_ENTRY.along, lane),
            at(layout::BROKER_EXIT.along - layout::GAP, lane),
            at(layout::CONSUMER.along, consumer),
            at(layout::VERSION_CHECK.along, consumer),
        ]);
    }
    view! { <svg class="live-wires" viewBox="0 0 1000 1000" preserveAspectRatio="none"><path d=path></path></svg> }.into_any()
}

fn label(flow: Flow, zone: LabelZone) -> AnyView {
    let (fault, room) = (move || flow.labels.with(|labels| labels[zone as usize]), zone.room());
    view! {
        <p
            class="live-part live-label"
            class:is-wrong=flag(move || fault().is_some_and(|fault| fault.is_wrong))
            data-shape=attribute(move || fault().map(|fault| fault.shape.name()))
            style=style(at(room.start, 100.0), room.end - room.start, 0.0)
        >
            {text(move || fault().map_or("", |fault| fault.text))}
        </p>
    }
    .into_any()
}

/// The value of a chip's `data-place`.
const fn place_name(goal: Goal) -> &'static str {
    match goal {
        Goal::Stock | Goal::Lock | Goal::Customer | Goal::Sending => "service",
        Goal::Outbox => "outbox",
        Goal::Lost => "lost",
        Goal::Lane => "partition",
        Goal::Detour => "delayed",
        Goal::Consumer => "consumer",
        Goal::DeadLetter => "dead-letter",
        Goal::Dropped => "dropped",
        Goal::Ignored => "ignored",
        Goal::Buffer => "buffer",
        Goal::Tables => "applied",
    }
}

/// Names the events of one order at a time. Among other traffic, only its first event shows its name.
pub fn tags(flow: Flow) -> AnyView {
    let chip = move |version: u8| {
        let tag = move || flow.tags.with(|tags| tags.iter().find(|tag| tag.version == version).copied());
        let is_shown = move |tag: &Tag| {
            if flow.with_shown(|around| around.has_traffic) {
                tag.is_moving && version == 1
            } else {
                tag.is_moving || tag.goal == Goal::Outbox
            }
        };
        let state = Memo::new(move |_| tag().map(|tag| (tag.order, tag.goal)));
        let order = move || state.get().map_or(0, |(order, _)| order);
        let place = move || {
            let Point { along, across } = tag().filter(is_shown)?.point;
            Some(format!("--along:{};--across:{};--version:{version}", along as i32, across as i32))
        };
        piece_when(
            move || state.with(Option::is_some),
            move || {
                view! {
                    <span
                        class="live-tag"
                        data-testid="stage-chip"
                        data-order=text(move || order().to_string())
                        data-version=version.to_string()
                        data-place=attribute(move || state.get().map(|(_, goal)| place_name(goal)))
                        style=text(move || place().unwrap_or_else(|| "opacity:0;pointer-events:none".to_owned()))
                    >
                        {text(move || event(order(), version))}
                    </span>
                }
            },
        )
    };
    view! { <div class="live-tags" aria-hidden="true">{(1..=LAST_VERSION).map(chip).each()}</div> }.into_any()
}

/// The name above a gate.
fn gate_text(protection: Protection, all: Protections, replicas: u64) -> String {
    match protection {
        Protection::Stock if all.stock == Stock::None => "no locking".to_owned(),
        Protection::Stock => sentences::protection(protection, all, replicas).to_lowercase(),
        Protection::Ordering if all.ordering == Ordering::Buffer => sentences::BUFFER.to_owned(),
        _ if all.is_on(protection) => protections::switch_name(protection).to_lowercase(),
        _ => format!("no {}", protections::switch_name(protection).to_lowercase()),
    }
}

/// The level of the buffer, or its rule while it is empty.
fn waiting(events: u64) -> String {
    if events == 0 { sentences::BUFFER_GATE.to_owned() } else { format!("{} waiting", number(events as f64)) }
}

/// The name of an event.
fn event(order: u64, version: u8) -> String {
    format!("order {order}, event {version}")
}
