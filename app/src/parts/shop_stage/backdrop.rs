//! Draws the fixed parts of the stage: the service, the outbox, the lanes, the consumers, the gates and the tables.

use lab::names::{SHIPMENTS, VIEW};
use lab::shop::{Lane, Protection, Protections};
use leptos::prelude::*;

use super::layout::{CONSUMERS, Focus, OUTBOX_SLOTS, Part, Plan, Point, SIZE, Zone};
use super::player::Shown;
use super::script::Subject;
use crate::parts::system_flow::Trouble;
use crate::platform::reactive::{Each, Live, attribute, flag, piece, text};
use crate::words::dashboard::{brokers, flow, stage as words};

/// The backlog at which the outbox is drawn half full.
const OUTBOX_HALF_FULL: u64 = 120;
/// The most marks in a lane.
const LAG_MARKS_MAX: u64 = 24;
/// The grey dots that stand for customers.
const CUSTOMERS: usize = 9;

/// The state of the shop around the drawn orders.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Surroundings {
    pub protections: Protections,
    pub is_broker_cut: bool,
    /// Whether background orders pass.
    pub has_traffic: bool,
    pub outbox_depth: u64,
    pub partition_lag: Vec<u64>,
    /// The broker's own view of its partitions or queues.
    pub lanes: Vec<Lane>,
    /// Whether the broker has partitions even without a key, as Kafka does.
    pub is_always_partitioned: bool,
    /// For each of [`Zone::ALL`], the figure beside its name.
    pub figures: [String; Zone::ALL.len()],
    /// For each, its problem.
    pub troubles: [Option<Trouble>; Zone::ALL.len()],
}

impl Surroundings {
    /// The shop around a recorded scene, which has no other orders.
    pub fn recorded(shown: &Shown) -> Self {
        let mut around = Self::quiet(shown.protections);
        around.is_broker_cut = shown.subject == Subject::Outage;
        around.troubles[Zone::Broker as usize] =
            around.is_broker_cut.then_some(Trouble::Down(flow::UNREACHABLE));
        if matches!(shown.subject, Subject::Outage | Subject::Recovery)
            && shown.protections.is_on(Protection::Publishing)
        {
            around.figures[Zone::Outbox as usize] = words::figure(shown.unsent as f64, flow::UNSENT);
        }
        around
    }

    /// A shop without other orders.
    pub fn quiet(protections: Protections) -> Self {
        Self {
            protections,
            is_broker_cut: false,
            has_traffic: false,
            outbox_depth: 0,
            partition_lag: Vec::new(),
            lanes: Vec::new(),
            is_always_partitioned: false,
            figures: Default::default(),
            troubles: Default::default(),
        }
    }
}

const fn names(zone: Zone) -> (&'static str, &'static str) {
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
    let level = move || {
        let depth = around.with(|around| around.outbox_depth);
        format!("--fill:{}", depth * 100 / (depth + OUTBOX_HALF_FULL))
    };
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
            <div class="shop-part shop-customers" style=area_style(plan, Part::Zone(Zone::Customers))>
                {(0..CUSTOMERS).map(|_| view! { <i></i> }).each()}
            </div>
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
        <div class="shop-part shop-tray" style=area_style(plan, Part::Tray)>{words::HELD}</div>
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
            <b>{title}</b>
            " "
            <span>{text(move || around.with(|around| around.figures[zone as usize].clone()))}</span>
            " "
            <em>{text(move || trouble().map_or("", Trouble::label))}</em>
        </div>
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
    let part = Part::Lane(partition);
    let own = Memo::new(move |_| {
        around.with(|around| {
            around.lanes.iter().find(|lane| lane.partition == partition).cloned().unwrap_or_default()
        })
    });
    let label = move || match partition {
        Some(number) => brokers::lane(number, own.with(|own| own.ready.is_some())),
        None => words::SHARED_QUEUE.to_owned(),
    };
    let handover = move || own.with(brokers::handover);
    let lag = move |around: &Surroundings| match partition {
        Some(number) => around.partition_lag.get(usize::from(number)).copied().unwrap_or(0),
        None => around.partition_lag.iter().sum(),
    };
    view! {
        <div class="shop-part shop-lane" class:is-moving=flag(move || handover().is_some()) style=area_style(plan, part) data-testid="lane">
            <span>{text(label)}" "<small>{text(move || own.with(brokers::figures))}</small></span>
            <em>{text(move || handover().unwrap_or_default())}</em>
            <i style=text(move || format!("--marks:{}", around.with(lag).min(LAG_MARKS_MAX)))></i>
            <u></u>
        </div>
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
