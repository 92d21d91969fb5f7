//! Arranges the shop from top to bottom, for a phone.

use super::{
    Area, Focus, OUTBOX_SLOTS, PARTITIONS, Part, Plan, Point, REQUEST_LINES, SIZE, Spot, TABLE_ROWS, Zone,
    nth,
};

const WIDTH: i32 = SIZE.narrow.x;
/// The height that the order service gives to the lanes or the buffer when they grow.
const GROWTH: i32 = 92;
/// The part of that height which the buffer takes.
const BUFFER_ROOM: i32 = 62;

/// One of `count` columns in a row.
fn column(top: i32, height: i32, index: u8, count: u8) -> Area {
    let pitch = WIDTH / i32::from(count);
    Area::new(pitch * i32::from(index) + 2, top, pitch - 4, height)
}

pub fn area(plan: Plan, part: Part) -> Area {
    let shrunk = if plan.focus == Focus::Delivery { GROWTH } else { 0 };
    let (outbox, broker) = (149 - shrunk, 214 - shrunk);
    let consumers = if plan.has_buffer { 285 - BUFFER_ROOM } else { 285 };
    let lane_height = consumers - broker - 19 - shrunk / 6;
    match part {
        Part::Zone(Zone::Customers) => Area::new(0, 0, WIDTH, 17),
        Part::Zone(Zone::Service) => Area::new(6, 21, 112, 122 - shrunk),
        Part::Zone(Zone::Outbox) => Area::new(0, outbox, 316, 62),
        Part::Zone(Zone::Relay) => Area::new(324, outbox + 24, 36, 36),
        Part::Zone(Zone::Broker) => Area::new(0, broker, WIDTH, lane_height + 17),
        Part::Zone(Zone::Consumers) => Area::new(0, consumers, WIDTH, 386 - consumers),
        Part::Zone(Zone::Results) => Area::new(0, 388, WIDTH, 82),
        Part::Service => Area::new(0, 18, WIDTH, 128 - shrunk),
        Part::Tank => Area::new(0, outbox + 16, 316, 47),
        Part::Lane(Some(lane)) => column(broker + 17, lane_height, lane, plan.partitions),
        Part::Lane(None) => column(broker + 17, lane_height, 1, 3),
        Part::InFlight => Area::new(0, consumers - 74, WIDTH, 74),
        Part::Consumer(index) => column(consumers + 17, 26, index, plan.consumers),
        Part::InboxGate => Area::new(0, consumers + 53, WIDTH, 5),
        Part::VersionGate => {
            Area::new(0, 376, if plan.has_buffer { WIDTH } else { area(plan, Part::Views).width }, 5)
        }
        Part::Buffer => Area::new(0, 316, WIDTH, 50),
        Part::Views => Area::new(0, 388, 176, 82),
        Part::Shipments => Area::new(184, 388, 176, 82),
    }
}

pub fn point(plan: Plan, spot: Spot) -> (i32, i32) {
    let area = |part| area(plan, part);
    // A chip may be wider than its lane, but must not leave the stage.
    let margin = if plan.has_buffer { 50 } else { 40 };
    let beside = |part, right: i32, down: i32| {
        ((area(part).centre().x + right).clamp(margin, WIDTH - margin), area(part).centre().y + down)
    };
    let line = |line| 30 + 21 * nth(line, REQUEST_LINES - 1);
    let lane_head = area(Part::Lane(None)).height / 2 - 13;
    match spot {
        Spot::Customer(_) => (146, 4),
        Spot::Request(index) if plan.focus == Focus::Delivery => (146 + 52 * nth(index, 3), 36),
        Spot::Request(index) => (146, line(index)),
        Spot::RequestNote(index) => (173, line(index)),
        Spot::RequestMark(index) => (356, line(index)),
        Spot::MoreRequests => (8, 138),
        Spot::AtStockRow => beside(Part::Service, -62, 8),
        Spot::StockRow => (60, 91),
        Spot::ServiceExit => (60, area(Part::Service).bottom() - 6),
        Spot::Sending(index) => beside(Part::Tank, 40 + 60 * nth(index, 1), -11),
        Spot::Outbox(index) => {
            let slot = nth(index, OUTBOX_SLOTS - 1);
            beside(Part::Tank, 117 - 78 * (slot % 4), 11 - 22 * (slot / 4))
        }
        Spot::Floor(index) => beside(Part::Tank, 80 * nth(index, 3) - 110, 10),
        Spot::Relay => beside(Part::Zone(Zone::Relay), 0, 0),
        Spot::AtRelay => beside(Part::Zone(Zone::Relay), 0, 23),
        Spot::Lane(lane, index) => {
            // Where a chip is wider than its lane, it stands higher than its neighbours.
            let is_raised = plan.partitions > PARTITIONS && lane.is_some_and(|lane| lane % 2 == 1);
            let head = if is_raised { lane_head - 20 } else { lane_head };
            beside(Part::Lane(lane), 0, head - 22 * nth(index, 1) - 3 * (nth(index, 4) - 1).max(0))
        }
        Spot::Delayed(lane) => beside(Part::Lane(lane), 0, lane_head - 25),
        Spot::Held { row, column } => {
            beside(Part::InFlight, 116 * (nth(column, 2) - 1), 17 - 26 * nth(row, 7))
        }
        Spot::DeadLetter => (WIDTH - margin, area(Part::Lane(None)).top + 28),
        Spot::Consumer(index) => beside(Part::Consumer(index), 0, 0),
        Spot::AtInbox(index) => beside(Part::Consumer(index), 0, 13),
        Spot::BetweenGates(index) => beside(Part::Consumer(index), 0, 45),
        Spot::Dropped(index) => beside(Part::Consumer(index), 0, 7),
        Spot::Buffered { row, column } => {
            beside(Part::Buffer, 116 * (nth(column, 2) - 1), 10 - 21 * nth(row, 7))
        }
        Spot::View(index) => beside(Part::Views, 0, 21 * nth(index, TABLE_ROWS - 1) - 14),
        Spot::Shipment(index) => beside(Part::Shipments, 0, 21 * nth(index, TABLE_ROWS - 1) - 14),
    }
}

pub fn wire(plan: Plan, lane: Option<u8>, consumer: u8, has_outbox: bool) -> String {
    let (lane, consumer) = (area(plan, Part::Lane(lane)), area(plan, Part::Consumer(consumer)));
    let start = if has_outbox {
        area(plan, Part::Zone(Zone::Relay)).centre()
    } else {
        Point { x: 198, y: area(plan, Part::Service).bottom() }
    };
    let curve = |from: Point, to: Area| {
        let (middle, x) = (from.y.midpoint(to.top), to.centre().x);
        format!("V{}C{},{middle},{x},{middle},{x},{}", from.y, from.x, to.top)
    };
    format!(
        "M{},{}{}{}V{}",
        start.x,
        start.y,
        curve(Point { y: lane.top - 14, ..start }, lane),
        curve(Point { y: lane.bottom(), ..lane.centre() }, consumer),
        area(plan, Part::Views).top
    )
}
