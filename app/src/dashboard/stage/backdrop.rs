//! Draws the fixed parts of the stage: the service, the outbox, the lanes, the consumers, the gates and the tables.

use leptos::prelude::*;
use model::shop::{Protection, Protections};
use model::spec::names::{SHIPMENTS, VIEW};

use super::layout::{CONSUMERS, Focus, OUTBOX_SLOTS, Part, Plan, Point, SIZE, Zone};
use super::player::Shown;
use super::surroundings::Surroundings;
use crate::parts::system_flow::Trouble;
use crate::platform::reactive::{Each, Live, attribute, flag, piece, text};
use crate::words::dashboard::{brokers, flow, stage as words};

/// The most marks in a lane.
const LAG_MARKS_MAX: u64 = 24;

/// The end of a zone's test id, and its title.
pub const fn names(zone: Zone) -> (&'static str, &'static str) {
    match zone {
        Zone::Customers => ("customers", flow::CUSTOMERS),
        Zone::Service => ("service", flow::SERVICE),
        Zone::Outbox => ("outbox", flow::OUTBOX),
        Zone::Relay => ("relay", words::RELAY),
        Zone::Broker => ("broker", flow::BROKER),
        Zone::Consumers => ("consumers", flow::CONSUMERS),
        Zone::Results => ("results", words::TABLES),
    }
}

/// The style that gives a part its place and size.
fn area_style(plan: Memo<Plan>, part: Part) -> Live<String> {
    text(move || {
        let area = plan.get().area(part);
        area.corner().position_style() + &area.size().size_style()
    })
}

/// Renders the backdrop.
pub fn backdrop(around: Memo<Surroundings>, shown: RwSignal<Shown>) -> AnyView {
    let plan = Memo::new(move |_| shown.with(|shown| shown.plan));
    let is_on = move |protection| around.with(|around| around.protections.is_on(protection));
    let is_partitioned =
        move || is_on(Protection::Routing) || around.with(|around| around.is_always_partitioned);
    let has_outbox = Memo::new(move |_| is_on(Protection::Publishing));
    let partitions = Memo::new(move |_| is_partitioned().then(|| plan.get().partitions));
    // The chips and this number add up to the outbox's depth.
    let undrawn = move || {
        let drawn = shown.with(|shown| shown.unsent) as u64;
        let backlog = around.with(|around| {
            let is_behind = around.is_broker_cut || around.troubles[Zone::Outbox as usize].is_some();
            if is_behind && drawn > 0 { around.outbox_depth } else { 0 }
        });
        words::more(backlog.max(drawn) - drawn.min(OUTBOX_SLOTS as u64))
    };
    let level =
        move || around.with(|around| format!("--fill:{}", around.outbox_depth * 100 / around.outbox_scale));
    let gate = |part, protection, name: fn(Protections) -> &'static str| {
        view! {
            <div class="shop-part shop-gate" class:is-open=flag(move || !is_on(protection)) style=area_style(plan, part)>
                <span>{text(move || around.with(|around| name(around.protections)))}</span>
            </div>
        }
    };
    let table = |part, name: &'static str| view! { <div class="shop-part shop-table" style=area_style(plan, part)>{name}</div> };
    let consumer = |lane| view! { <div class="shop-part shop-consumer" style=area_style(plan, Part::Consumer(lane))>{brokers::consumer(lane)}</div> };
    view! {
        <div class="shop-backdrop" aria-hidden="true">
            {piece(move || wires(plan.get(), has_outbox.get(), partitions.get()))}
            <div class="shop-part shop-service" style=area_style(plan, Part::Service)></div>
            <div class="shop-part shop-tank" class:is-unused=flag(move || !is_on(Protection::Publishing)) style=area_style(plan, Part::Tank)>
                <i style=text(level)></i>
                <span>{words::NO_OUTBOX}</span>
                <b>{text(undrawn)}</b>
            </div>
            {piece(move || lanes(around, plan, partitions.get()))}
            <div class="shop-part shop-cut" style=area_style(plan, Part::Zone(Zone::Broker))><span>{words::CUT}</span></div>
            {(0..CONSUMERS).map(consumer).each()}
            {gate(Part::InboxGate, Protection::Dedup, inbox_gate)}
            {gate(Part::VersionGate, Protection::Ordering, words::version_gate)}
            {table(Part::Views, VIEW)}
            {table(Part::Shipments, SHIPMENTS)}
        </div>
        {Zone::ALL.map(|zone| heading(around, plan, zone)).each()}
        <div class="shop-part shop-in-flight" style=area_style(plan, Part::InFlight)>{words::HELD}</div>
    }
    .into_any()
}

fn inbox_gate(protections: Protections) -> &'static str {
    if protections.is_on(Protection::Dedup) { words::INBOX_GATE } else { words::NO_INBOX }
}

fn heading(around: Memo<Surroundings>, plan: Memo<Plan>, zone: Zone) -> AnyView {
    let (name, title) = names(zone);
    let trouble = move || around.with(|around| around.troubles[zone as usize]);
    view! {
        <div
            class="shop-part shop-zone"
            class:is-enlarged=flag(move || matches!(plan.get().focus, Focus::CloseUp(zones) if zones.contains(&zone)))
            style=area_style(plan, Part::Zone(zone))
            data-zone=name
            data-testid=format!("node-{name}")
            data-state=attribute(move || trouble().map(Trouble::name))
        >
            {heading_texts(around, zone, title)}
        </div>
    }
    .into_any()
}

/// Renders a zone's title, its figure and its problem.
pub fn heading_texts(around: Memo<Surroundings>, zone: Zone, title: &'static str) -> AnyView {
    view! {
        <b>{title}</b>
        " "
        <span>{text(move || around.with(|around| around.figures[zone as usize].clone()))}</span>
        " "
        <em>{text(move || around.with(|around| around.troubles[zone as usize].map_or("", Trouble::label)))}</em>
    }
    .into_any()
}

fn lanes(around: Memo<Surroundings>, plan: Memo<Plan>, partitions: Option<u8>) -> Vec<AnyView> {
    match partitions {
        Some(count) => (0..count).map(|partition| lane(around, plan, Some(partition))).collect(),
        None => vec![lane(around, plan, None)],
    }
}

/// One partition, or the shared queue.
fn lane(around: Memo<Surroundings>, plan: Memo<Plan>, partition: Option<u8>) -> AnyView {
    let is_moving = flag(move || around.with(|around| brokers::handover(&around.lane(partition)).is_some()));
    view! {
        <div class="shop-part shop-lane" class:is-moving=is_moving style=area_style(plan, Part::Lane(partition)) data-testid="lane">
            {lane_texts(around, partition)}
            <i style=text(move || format!("--marks:{}", around.with(|around| around.lag(partition)).min(LAG_MARKS_MAX)))></i>
        </div>
    }
    .into_any()
}

/// Renders a lane's name, the broker's own numbers for it, and who has it.
pub fn lane_texts(around: Memo<Surroundings>, partition: Option<u8>) -> AnyView {
    let own = Memo::new(move |_| around.with(|around| around.lane(partition)));
    let label = move || match partition {
        Some(number) => brokers::lane(number, own.with(|own| own.ready.is_some())),
        None => words::SHARED_QUEUE.to_owned(),
    };
    view! {
        <span>{text(label)}" "<small>{text(move || own.with(brokers::figures))}</small></span>
        <em>{text(move || own.with(brokers::handover).unwrap_or_default())}</em>
    }
    .into_any()
}

fn wires(plan: Plan, has_outbox: bool, partitions: Option<u8>) -> AnyView {
    let (mut wide, mut narrow) = (String::new(), String::new());
    for index in 0..partitions.unwrap_or(CONSUMERS) {
        let wire = plan.wire(partitions.map(|_| index), index % CONSUMERS, has_outbox);
        wide += &wire.wide;
        narrow += &wire.narrow;
    }
    let drawing = |class: &'static str, size: Point, path: String| {
        view! { <svg class=class viewBox=format!("0 0 {} {}", size.x, size.y) preserveAspectRatio="none"><path d=path></path></svg> }
    };
    [drawing("shop-wires is-wide", SIZE.wide, wide), drawing("shop-wires is-narrow", SIZE.narrow, narrow)]
        .into_any()
}
