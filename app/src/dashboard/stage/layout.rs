//! Gives the coordinates of the shop's parts: from left to right on a wide screen, and downwards on a phone.
//!
//! A unit is the stage's width divided by the layout's. The style sheet picks the layout and has both sizes too.

mod map;
mod narrow;
mod wide;

/// A new shop has this many partitions, and as many consumers.
pub const PARTITIONS: u8 = model::shop::PARTITIONS as u8;
/// The lines for requests in the order service.
pub const REQUEST_LINES: usize = 6;
/// The rows that a table shows.
pub const TABLE_ROWS: usize = 3;
/// The chips that fit into the outbox.
pub const OUTBOX_SLOTS: usize = 7;
/// The stage's width and height.
pub const SIZE: Both<Point> = at((1_200, 260), (360, 470));

/// A position, or the distance between two.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Point {
    pub x: i32,
    pub y: i32,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Area {
    pub left: i32,
    pub top: i32,
    pub width: i32,
    pub height: i32,
}

impl Area {
    pub const fn new(left: i32, top: i32, width: i32, height: i32) -> Self {
        Self { left, top, width, height }
    }

    const fn right(self) -> i32 {
        self.left + self.width
    }

    const fn bottom(self) -> i32 {
        self.top + self.height
    }

    const fn centre(self) -> Point {
        Point { x: self.left + self.width / 2, y: self.top + self.height / 2 }
    }
}

/// A value for each of the two layouts.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Both<T> {
    pub wide: T,
    pub narrow: T,
}

/// A point from its x and y in each layout.
pub const fn at(wide: (i32, i32), narrow: (i32, i32)) -> Both<Point> {
    Both { wide: Point { x: wide.0, y: wide.1 }, narrow: Point { x: narrow.0, y: narrow.1 } }
}

impl Both<Point> {
    /// The point that lies this far to the right and down in each layout.
    pub const fn moved(self, wide: (i32, i32), narrow: (i32, i32)) -> Self {
        at((self.wide.x + wide.0, self.wide.y + wide.1), (self.narrow.x + narrow.0, self.narrow.y + narrow.1))
    }

    pub fn position_style(self) -> String {
        format!("--x:{};--y:{};--nx:{};--ny:{};", self.wide.x, self.wide.y, self.narrow.x, self.narrow.y)
    }

    pub fn size_style(self) -> String {
        format!("--w:{};--h:{};--nw:{};--nh:{};", self.wide.x, self.wide.y, self.narrow.x, self.narrow.y)
    }
}

impl Both<Area> {
    pub const fn corner(self) -> Both<Point> {
        at((self.wide.left, self.wide.top), (self.narrow.left, self.narrow.top))
    }

    pub const fn size(self) -> Both<Point> {
        at((self.wide.width, self.wide.height), (self.narrow.width, self.narrow.height))
    }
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
    /// `None` is the shared queue.
    Lane(Option<u8>),
    InFlight,
    Consumer(u8),
    InboxGate,
    VersionGate,
    Buffer,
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
    MoreRequests,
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
    Held {
        row: usize,
        column: usize,
    },
    DeadLetter,
    Consumer(u8),
    AtInbox(u8),
    BetweenGates(u8),
    Dropped(u8),
    /// The buffer has a column for each version.
    Buffered {
        row: usize,
        column: usize,
    },
    View(usize),
    Shipment(usize),
}

/// The part of the shop that grows, while the others shrink.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Focus {
    Whole,
    /// A close-up of these parts takes the stage, and the shop shrinks to a map.
    CloseUp(&'static [Zone]),
    /// The broker and the consumers.
    Delivery,
}

impl Focus {
    /// The value of `data-focus`.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Whole => "whole",
            Self::CloseUp(_) => "close-up",
            Self::Delivery => "delivery",
        }
    }
}

/// The arrangement of the shop's parts in one picture.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Plan {
    pub focus: Focus,
    pub partitions: u8,
    pub consumers: u8,
    pub has_buffer: bool,
}

impl Plan {
    pub fn area(self, part: Part) -> Both<Area> {
        if matches!(self.focus, Focus::CloseUp(_)) {
            return map::area(self, part);
        }
        Both { wide: wide::area(self, part), narrow: narrow::area(self, part) }
    }

    pub fn point(self, spot: Spot) -> Both<Point> {
        at(wide::point(self, spot), narrow::point(self, spot))
    }

    /// The SVG path from the order service to the tables, through one lane and one consumer.
    pub fn wire(self, lane: Option<u8>, consumer: u8, has_outbox: bool) -> Both<String> {
        Both {
            wide: wide::wire(self, lane, consumer, has_outbox),
            narrow: narrow::wire(self, lane, consumer, has_outbox),
        }
    }
}

/// An index as a factor. Chips beyond `last` share its position.
pub fn nth(index: usize, last: usize) -> i32 {
    i32::try_from(index.min(last)).unwrap_or(0)
}
