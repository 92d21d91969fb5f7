//! Gives the coordinates of everything on the stage: from left to right on a wide screen, and downwards on a phone.
//!
//! A unit is the stage's width divided by the layout's. The style sheet picks the layout and has both sizes too.

/// The shop has this many partitions, and a consumer for each.
pub const LANES: u8 = 4;
/// The lines for requests in the order service.
pub const REQUEST_LINES: usize = 6;
/// The rows that a table shows in both layouts.
pub const TABLE_ROWS: usize = 4;

/// The centre of something.
pub type Point = (i32, i32);

/// A rectangle: left, top, width and height.
pub type Area = (i32, i32, i32, i32);

/// One of the two arrangements.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Layout {
    Wide,
    Narrow,
}

/// A part of the shop.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Zone {
    Customers,
    Service,
    Outbox,
    Relay,
    Broker,
    Consumers,
    Results,
}

impl Zone {
    pub const ALL: [Self; 7] = [
        Self::Customers,
        Self::Service,
        Self::Outbox,
        Self::Relay,
        Self::Broker,
        Self::Consumers,
        Self::Results,
    ];
}

/// A piece of the backdrop.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Part {
    Zone(Zone),
    Service,
    Tank,
    Lane(u8),
    SharedLane,
    Tray,
    Consumer(u8),
    InboxGate,
    VersionGate,
    Views,
    Shipments,
}

/// A position for a chip or a label. A `usize` counts the chips that are ahead in the same place.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Spot {
    Customer(usize),
    Request(usize),
    RequestNote(usize),
    RequestMark(usize),
    AtStockRow,
    StockRow,
    ServiceExit,
    Sending(usize),
    Outbox(usize),
    Floor(usize),
    Relay,
    AtRelay,
    /// `None` is the shared queue.
    Lane(Option<u8>, usize),
    Delayed(Option<u8>),
    /// By row and column.
    Held(usize, usize),
    DeadLetter,
    Consumer(u8),
    AtInbox(u8),
    BetweenGates(u8),
    Dropped(u8),
    View(usize),
    Shipment(usize),
}

/// An index as a factor. Chips beyond `last` share its position.
fn nth(index: usize, last: usize) -> i32 {
    i32::try_from(index.min(last)).unwrap_or(0)
}

impl Layout {
    pub const BOTH: [Self; 2] = [Self::Wide, Self::Narrow];

    pub const fn size(self) -> (i32, i32) {
        match self {
            Self::Wide => (1_200, 310),
            Self::Narrow => (360, 500),
        }
    }

    /// The coordinate of a lane's axis, across the flow.
    pub fn axis(self, lane: Option<u8>) -> i32 {
        match (self, lane) {
            (Self::Wide, Some(lane)) => 68 + 66 * i32::from(lane),
            (Self::Wide, None) => 167,
            (Self::Narrow, Some(lane)) => 45 + 90 * i32::from(lane),
            (Self::Narrow, None) => 180,
        }
    }

    pub fn area(self, part: Part) -> Area {
        match self {
            Self::Wide => self.wide_area(part),
            Self::Narrow => self.narrow_area(part),
        }
    }

    pub fn point(self, spot: Spot) -> Point {
        match self {
            Self::Wide => self.wide_point(spot),
            Self::Narrow => self.narrow_point(spot),
        }
    }

    /// The position of an event's label, relative to its chip.
    pub const fn label_offset(self, is_below: bool) -> Point {
        match (self, is_below) {
            (Self::Wide, true) => (0, 25),
            (Self::Wide, false) => (0, -24),
            (Self::Narrow, true) => (0, 19),
            (Self::Narrow, false) => (0, -19),
        }
    }

    fn wide_area(self, part: Part) -> Area {
        match part {
            Part::Zone(Zone::Customers) => (0, 0, 76, 310),
            Part::Zone(Zone::Service) => (84, 0, 256, 310),
            Part::Zone(Zone::Outbox) => (356, 0, 160, 250),
            Part::Zone(Zone::Relay) => (470, 268, 40, 40),
            Part::Zone(Zone::Broker) => (526, 0, 276, 310),
            Part::Zone(Zone::Consumers) => (806, 0, 244, 310),
            Part::Zone(Zone::Results) => (1_056, 0, 144, 310),
            Part::Service => (84, 26, 256, 282),
            Part::Tank => (356, 30, 106, 278),
            Part::Lane(lane) => (526, self.axis(Some(lane)) - 18, 266, 36),
            Part::SharedLane => (526, self.axis(None) - 18, 266, 36),
            Part::Tray => (506, 26, 294, 66),
            Part::Consumer(lane) => (810, self.axis(Some(lane)) - 19, 108, 38),
            Part::InboxGate => (930, 42, 7, 266),
            Part::VersionGate => (1_038, 42, 7, 266),
            Part::Views => (1_056, 26, 144, 138),
            Part::Shipments => (1_056, 170, 144, 138),
        }
    }

    fn wide_point(self, spot: Spot) -> Point {
        let line = |line| 118 + 33 * nth(line, REQUEST_LINES - 1);
        match spot {
            Spot::Customer(index) => (34, line(index)),
            Spot::Request(index) => (122, line(index)),
            Spot::RequestNote(index) => (154, line(index)),
            Spot::RequestMark(index) => (332, line(index)),
            Spot::AtStockRow => (212, 96),
            Spot::StockRow => (212, 63),
            Spot::ServiceExit => (320, 44),
            Spot::Sending(index) => (409, 110 - 28 * nth(index, 2)),
            Spot::Outbox(index) => (409, 289 - 29 * nth(index, 8)),
            Spot::Floor(index) => (405 + 8 * (nth(index, 5) % 2), 290 - 27 * nth(index, 5)),
            Spot::Relay | Spot::AtRelay => (490, 288),
            Spot::Lane(lane, index) => {
                (742 - 96 * nth(index, 1) - 14 * (nth(index, 6) - 1).max(0), self.axis(lane))
            }
            Spot::Delayed(lane) => (742, self.axis(lane) - 27),
            Spot::Held(row, column) => (558 + 95 * nth(column, 2), 68 + 32 * nth(row, 7)),
            Spot::DeadLetter => (690, 294),
            Spot::Consumer(lane) => (864, self.axis(Some(lane))),
            Spot::AtInbox(lane) => (884, self.axis(Some(lane))),
            Spot::BetweenGates(lane) => (988, self.axis(Some(lane))),
            Spot::Dropped(lane) => (858, self.axis(Some(lane)) + 27),
            Spot::View(index) => (1_128, 63 + 28 * nth(index, TABLE_ROWS - 1)),
            Spot::Shipment(index) => (1_128, 207 + 28 * nth(index, TABLE_ROWS - 1)),
        }
    }

    fn narrow_area(self, part: Part) -> Area {
        match part {
            Part::Zone(Zone::Customers) => (0, 0, 360, 17),
            Part::Zone(Zone::Service) => (6, 22, 112, 128),
            Part::Zone(Zone::Outbox) => (0, 155, 316, 64),
            Part::Zone(Zone::Relay) => (324, 181, 36, 36),
            Part::Zone(Zone::Broker) => (0, 222, 360, 70),
            Part::Zone(Zone::Consumers) => (0, 294, 360, 104),
            Part::Zone(Zone::Results) => (0, 400, 360, 100),
            Part::Service => (0, 18, 360, 134),
            Part::Tank => (0, 172, 316, 48),
            Part::Lane(lane) => (self.axis(Some(lane)) - 43, 240, 86, 52),
            Part::SharedLane => (self.axis(None) - 60, 240, 120, 52),
            Part::Tray => (0, 220, 360, 74),
            Part::Consumer(lane) => (self.axis(Some(lane)) - 43, 311, 86, 28),
            Part::InboxGate => (0, 350, 360, 5),
            Part::VersionGate => (0, 388, 360, 5),
            Part::Views => (0, 400, 176, 100),
            Part::Shipments => (184, 400, 176, 100),
        }
    }

    fn narrow_point(self, spot: Spot) -> Point {
        let line = |line| 31 + 22 * nth(line, REQUEST_LINES - 1);
        match spot {
            Spot::Customer(_) => (146, 4),
            Spot::Request(index) => (146, line(index)),
            Spot::RequestNote(index) => (173, line(index)),
            Spot::RequestMark(index) => (356, line(index)),
            Spot::AtStockRow => (118, 96),
            Spot::StockRow => (60, 98),
            Spot::ServiceExit => (60, 146),
            Spot::Sending(index) => (198 + 60 * nth(index, 1), 185),
            Spot::Outbox(index) => (275 - 78 * (nth(index, 7) % 4), 207 - 22 * (nth(index, 7) / 4)),
            Spot::Floor(index) => (48 + 80 * nth(index, 3), 206),
            Spot::Relay => (342, 199),
            Spot::AtRelay => (320, 222),
            Spot::Lane(lane, index) => {
                (self.axis(lane), 279 - 22 * nth(index, 1) - 3 * (nth(index, 4) - 1).max(0))
            }
            Spot::Delayed(lane) => (self.axis(lane), 250),
            Spot::Held(row, column) => (64 + 116 * nth(column, 2), 274 - 32 * nth(row, 7)),
            Spot::DeadLetter => (315, 250),
            Spot::Consumer(lane) => (self.axis(Some(lane)), 325),
            Spot::AtInbox(lane) => (self.axis(Some(lane)), 339),
            Spot::BetweenGates(lane) => (self.axis(Some(lane)), 372),
            Spot::Dropped(lane) => (self.axis(Some(lane)), 332),
            Spot::View(index) => (88, 427 + 20 * nth(index, TABLE_ROWS - 1)),
            Spot::Shipment(index) => (272, 427 + 20 * nth(index, TABLE_ROWS - 1)),
        }
    }

    /// The SVG path from the outbox to the tables, along one lane. `None` is the way into the shared queue.
    pub fn wire_to_lane(self, lane: Option<u8>, has_outbox: bool) -> String {
        let axis = self.axis(lane);
        match (self, has_outbox) {
            (Self::Wide, true) => format!("M462 288H490C506 288 500 {axis} 526 {axis}"),
            (Self::Wide, false) => format!("M340 110H470C506 110 494 {axis} 526 {axis}"),
            (Self::Narrow, true) => format!("M316 199H342V226C342 238 {axis} 228 {axis} 240"),
            (Self::Narrow, false) => format!("M198 152V216C198 238 {axis} 222 {axis} 240"),
        }
    }

    /// The SVG path from a lane through one consumer to the tables.
    pub fn wire_to_consumer(self, lane: Option<u8>, consumer: u8) -> String {
        let (from, to) = (self.axis(lane), self.axis(Some(consumer)));
        match self {
            Self::Wide => format!("M792 {from}C804 {from} 798 {to} 810 {to}H1056"),
            Self::Narrow => format!("M{from} 292C{from} 304 {to} 299 {to} 311V400"),
        }
    }
}

/// The style that puts something at a point of each layout.
pub fn point_style([(x, y), (narrow_x, narrow_y)]: [Point; 2]) -> String {
    format!("--x:{x};--y:{y};--nx:{narrow_x};--ny:{narrow_y}")
}

/// The style that gives a part of the backdrop its place and size in each layout.
pub fn area_style(part: Part) -> String {
    let [(x, y, width, height), (narrow_x, narrow_y, narrow_width, narrow_height)] =
        Layout::BOTH.map(|layout| layout.area(part));
    let corner = point_style([(x, y), (narrow_x, narrow_y)]);
    format!("{corner};--w:{width};--h:{height};--nw:{narrow_width};--nh:{narrow_height}")
}
