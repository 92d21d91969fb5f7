//! Draws the fixed parts of the stage: the service, the outbox, the lanes, the consumers, the gates and the tables.

use leptos::prelude::*;
use model::shop::{Lane, Protection, Protections};
use model::spec::names::{SHIPMENTS, VIEW};

use super::layout::{Focus, OUTBOX_SLOTS, Part, Plan, Point, SIZE, Zone};
use super::player::Shown;
use super::sentences;
use super::surroundings::Surroundings;
use crate::dashboard::text::{self, number};
use crate::pictures::system_flow::Trouble;
use crate::platform::reactive::{Each, Live, attribute, flag, piece, text};

/// The partitions are dealt out in turn to this many consumers.
const HELD: &str = "Held: drag to a consumer, or press";

/// The most marks in a lane.
const LAG_MARKS_MAX: u64 = 24;

/// The end of a zone's test id, and its title.
pub const fn names(zone: Zone) -> (&'static str, &'static str) {
    match zone {
        Zone::Customers => ("customers", "Customers"),
        Zone::Service => ("service", "Order service"),
        Zone::Outbox => ("outbox", "Outbox"),
        Zone::Relay => ("relay", sentences::RELAY),
        Zone::Broker => ("broker", "Broker"),
        Zone::Consumers => ("consumers", "Consumers"),
        Zone::Results => ("results", sentences::TABLES),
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
        sentences::more(backlog.max(drawn) - drawn.min(OUTBOX_SLOTS as u64))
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
    let consumers = Memo::new(move |_| plan.get().consumers);
    let consumer = move |lane| view! { <div class="shop-part shop-consumer" style=area_style(plan, Part::Consumer(lane))>{text::consumer(lane)}</div> };
    view! {
        <div class="shop-backdrop" aria-hidden="true">
            {piece(move || wires(plan.get(), has_outbox.get(), partitions.get()))}
            <div class="shop-part shop-service" style=area_style(plan, Part::Service)></div>
            <div class="shop-part shop-tank" class:is-unused=flag(move || !is_on(Protection::Publishing)) style=area_style(plan, Part::Tank)>
                <i style=text(level)></i>
                <span>"no outbox"</span>
                <b>{text(undrawn)}</b>
            </div>
            {piece(move || lanes(around, plan, partitions.get()))}
            <div class="shop-part shop-cut" style=area_style(plan, Part::Zone(Zone::Broker))><span>{sentences::CUT}</span></div>
            {piece(move || (0..consumers.get()).map(consumer).each())}
            {gate(Part::InboxGate, Protection::Dedup, inbox_gate)}
            {gate(Part::VersionGate, Protection::Ordering, sentences::version_gate)}
            {table(Part::Views, VIEW)}
            {table(Part::Shipments, SHIPMENTS)}
        </div>
        {Zone::ALL.map(|zone| heading(around, plan, zone)).each()}
        <div class="shop-part shop-in-flight" style=area_style(plan, Part::InFlight)>{HELD}</div>
    }
    .into_any()
}

fn inbox_gate(protections: Protections) -> &'static str {
    if protections.is_on(Protection::Dedup) { sentences::INBOX_GATE } else { sentences::NO_INBOX }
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
    let is_moving =
        flag(move || around.with(|around| handover(&around.lane(partition), around.consumers()).is_some()));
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
        Some(number) => lane_text(number, own.with(|own| own.ready.is_some())),
        None => sentences::SHARED_QUEUE.to_owned(),
    };
    view! {
        <span>{text(label)}" "<small>{text(move || own.with(figures))}</small></span>
        <em>{text(move || own.with(|own| handover(own, around.with(Surroundings::consumers))).unwrap_or_default())}</em>
    }
    .into_any()
}

fn wires(plan: Plan, has_outbox: bool, partitions: Option<u8>) -> AnyView {
    let (mut wide, mut narrow) = (String::new(), String::new());
    for index in 0..partitions.unwrap_or(plan.consumers) {
        let wire = plan.wire(partitions.map(|_| index), index % plan.consumers, has_outbox);
        wide += &wire.wide;
        narrow += &wire.narrow;
    }
    let drawing = |class: &'static str, size: Point, path: String| {
        view! { <svg class=class viewBox=format!("0 0 {} {}", size.x, size.y) preserveAspectRatio="none"><path d=path></path></svg> }
    };
    [drawing("shop-wires is-wide", SIZE.wide, wide), drawing("shop-wires is-narrow", SIZE.narrow, narrow)]
        .into_any()
}

/// A lane's numbers in the broker's own terms.
fn figures(lane: &Lane) -> String {
    let shown = |count: u64| number(count as f64);
    match (lane.committed_offset.zip(lane.end_offset), lane.ready.zip(lane.unacknowledged)) {
        (Some((committed, end)), _) => format!("committed {} of {}", shown(committed), shown(end)),
        (_, Some((ready, unacked))) => format!("{} ready, {} unacked", shown(ready), shown(unacked)),
        _ => String::new(),
    }
}

/// Says who has a partition, unless that is its usual consumer.
fn handover(lane: &Lane, consumers: u8) -> Option<String> {
    let seconds = lane.reassigned_in_ms.map(|ms| ms.div_ceil(1_000));
    Some(match (lane.partition?, lane.owner, seconds) {
        (_, None, None | Some(0)) => "no owner".to_owned(),
        (_, None, Some(seconds)) => format!("no owner: moves in {seconds} s"),
        (_, Some(_), Some(0)) => "stalled: rebalancing".to_owned(),
        (_, Some(_), Some(seconds)) => format!("stalled: moves in {seconds} s"),
        (partition, Some(owner), None) if owner != partition % consumers => {
            format!("moved to {}", text::consumer(owner))
        }
        _ => return None,
    })
}

/// The label of a lane.
fn lane_text(partition: u8, is_queue: bool) -> String {
    if is_queue { format!("queue {partition}") } else { super::sentences::partition(partition.into()) }
}
