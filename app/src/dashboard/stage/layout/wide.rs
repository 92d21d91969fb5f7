//! Arranges the shop from left to right.

use super::{Area, Focus, OUTBOX_SLOTS, Part, Plan, Point, REQUEST_LINES, SIZE, Spot, TABLE_ROWS, Zone, nth};

/// The parts begin below their headings.
const TOP: i32 = 24;
const HEIGHT: i32 = SIZE.wide.y - TOP - 2;
const BUFFER_HEIGHT: i32 = 58;

/// The room of a part, without its heading.
const fn column(focus: Focus, zone: Zone) -> Area {
    let (left, width) = match (zone, focus) {
        (Zone::Customers, _) => (0, 76),
        (Zone::Service, Focus::Delivery) => (84, 92),
        (Zone::Service, _) => (84, 256),
        (Zone::Outbox | Zone::Relay, Focus::Delivery) => (188, 124),
        (Zone::Outbox | Zone::Relay, _) => (356, 106),
        (Zone::Broker, Focus::Delivery) => (376, 290),
        (Zone::Broker, _) => (526, 266),
        (Zone::Consumers, Focus::Delivery) => (726, 319),
        (Zone::Consumers, _) => (810, 235),
        (Zone::Results, _) => (1_056, 144),
    };
    Area::new(left, TOP, width, HEIGHT)
}

/// One of `count` rows in a column. A label fits above each.
fn row(plan: Plan, column: Area, index: u8, count: u8) -> Area {
    let room = if plan.has_buffer && count > 1 { HEIGHT - BUFFER_HEIGHT } else { HEIGHT } - 6;
    let pitch = room / i32::from(count);
    let height = (pitch - 13).min(32);
    Area { top: TOP + pitch * i32::from(index) + (pitch + 10 - height) / 2, height, ..column }
}

pub fn area(plan: Plan, part: Part) -> Area {
    let column = |zone| column(plan.focus, zone);
    let (broker, consumers, tables) = (column(Zone::Broker), column(Zone::Consumers), column(Zone::Results));
    let gate_height = if plan.has_buffer { HEIGHT - BUFFER_HEIGHT - 18 } else { HEIGHT - 14 };
    match part {
        Part::Zone(Zone::Relay) => Area::new(column(Zone::Outbox).right() + 7, 219, 38, 38),
        Part::Zone(Zone::Outbox) => {
            Area::new(column(Zone::Outbox).left, 0, column(Zone::Outbox).width + 50, 210)
        }
        Part::Zone(zone) => Area { top: 0, height: SIZE.wide.y, ..column(zone) },
        Part::Service => column(Zone::Service),
        Part::Tank => column(Zone::Outbox),
        Part::Lane(Some(lane)) => row(plan, broker, lane, plan.partitions),
        Part::Lane(None) => row(plan, broker, 0, 1),
        Part::InFlight => Area::new(broker.left - 20, TOP, broker.width + 28, 60),
        Part::Consumer(index) => {
            Area { width: consumers.width * 46 / 100, ..row(plan, consumers, index, plan.consumers) }
        }
        Part::InboxGate => Area::new(consumers.centre().x + 2, TOP + 14, 7, gate_height),
        // The buffer holds back all effects of an event. The version check guards only the view.
        Part::VersionGate => Area::new(
            consumers.right() - 7,
            TOP + 14,
            7,
            if plan.has_buffer { gate_height } else { area(plan, Part::Views).height - 14 },
        ),
        Part::Buffer => {
            Area::new(consumers.right() - 372, consumers.bottom() - BUFFER_HEIGHT, 372, BUFFER_HEIGHT)
        }
        Part::Views => Area { height: 114, ..tables },
        Part::Shipments => Area { top: TOP + 120, height: 114, ..tables },
    }
}

pub fn point(plan: Plan, spot: Spot) -> (i32, i32) {
    let area = |part| area(plan, part);
    let beside = |part, right: i32, down: i32| (area(part).centre().x + right, area(part).centre().y + down);
    let line = |line| 100 + 25 * nth(line, REQUEST_LINES - 1);
    // Chips are longer where they show their versions.
    let chip = if plan.has_buffer { 120 } else { 96 };
    let lane_head = (area(Part::Lane(None)).width - chip) / 2 - 2;
    match spot {
        Spot::Customer(index) => (34, line(index)),
        Spot::Request(index) => (122, line(index)),
        Spot::RequestNote(index) => (154, line(index)),
        Spot::RequestMark(index) => (332, line(index)),
        Spot::MoreRequests => (98, 247),
        Spot::AtStockRow => beside(Part::Service, 0, -54),
        Spot::StockRow => (212, 57),
        Spot::ServiceExit => (area(Part::Service).right() - 20, 42),
        Spot::Sending(index) => beside(Part::Tank, 0, -44 - 26 * nth(index, 2)),
        Spot::Outbox(index) => beside(Part::Tank, 0, 100 - 27 * nth(index, OUTBOX_SLOTS - 1)),
        Spot::Floor(index) => beside(Part::Tank, 8 * (nth(index, 4) % 2) - 4, 100 - 24 * nth(index, 4)),
        Spot::Relay | Spot::AtRelay => beside(Part::Zone(Zone::Relay), 0, 0),
        Spot::Lane(lane, index) => {
            beside(Part::Lane(lane), lane_head - chip * nth(index, 1) - 14 * (nth(index, 6) - 1).max(0), 0)
        }
        Spot::Delayed(lane) => beside(Part::Lane(lane), lane_head, -23),
        Spot::Held { row, column } => {
            beside(Part::InFlight, chip * (nth(column, 2) - 1), 10 + 26 * nth(row, 7))
        }
        Spot::DeadLetter => (area(Part::Lane(None)).left + 170, 241),
        Spot::Consumer(index) => beside(Part::Consumer(index), 0, 0),
        Spot::AtInbox(index) => beside(Part::Consumer(index), 20, 0),
        Spot::BetweenGates(index) => {
            (area(Part::VersionGate).left - chip / 2 - 2, area(Part::Consumer(index)).centre().y)
        }
        Spot::Dropped(index) => beside(Part::Consumer(index), -6, 18),
        Spot::Buffered { row, column } => {
            beside(Part::Buffer, 122 * (nth(column, 2) - 1), 12 - 24 * nth(row, 7))
        }
        Spot::View(index) => beside(Part::Views, 0, 28 * nth(index, TABLE_ROWS - 1) - 19),
        Spot::Shipment(index) => beside(Part::Shipments, 0, 28 * nth(index, TABLE_ROWS - 1) - 19),
    }
}

pub fn wire(plan: Plan, lane: Option<u8>, consumer: u8, has_outbox: bool) -> String {
    let (lane, consumer) = (area(plan, Part::Lane(lane)), area(plan, Part::Consumer(consumer)));
    let relay = area(plan, Part::Zone(Zone::Relay)).centre();
    let (source, y) = if has_outbox { (Part::Tank, relay.y) } else { (Part::Service, 97) };
    let curve = |from: Point, to: Area| {
        let (middle, y) = (from.x.midpoint(to.left), to.centre().y);
        format!("H{}C{middle},{},{middle},{y},{},{y}", from.x, from.y, to.left)
    };
    format!(
        "M{},{y}{}{}H{}",
        area(plan, source).right(),
        curve(Point { y, ..relay }, lane),
        curve(Point { x: lane.right(), ..lane.centre() }, consumer),
        area(plan, Part::Views).left
    )
}
