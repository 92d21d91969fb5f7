//! Defines the shapes and colours that diagrams are made of.

/// The font sizes of labels and of names, in normal and in large type.
pub const TYPE_PX: [[u32; 2]; 2] = [[12, 13], [15, 18]];

/// A position in the diagram, in CSS pixels from the top left.
pub type Point = (f64, f64);

/// A semantic colour. The style sheet defines each one (`--ink-NAME`) for the light and the dark theme.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Ink {
    /// The background.
    Paper,
    /// Text.
    Text,
    /// Secondary text.
    Faint,
    /// The translucent layer that dims everything but the evidence.
    Veil,
    /// Lines between lanes.
    Grid,
    /// The band of an outage.
    Outage,
    /// An operation's bar.
    Operation,
    /// A transaction's outline.
    Transaction,
    /// Waiting for a lock.
    Wait,
    /// A read.
    Read,
    /// A write.
    Write,
    /// A message and its path.
    Message,
    /// Something that went wrong: a lost update, a conflict.
    Trouble,
    /// A row's amount.
    Row,
    /// The area under a row's amount.
    Level,
    /// An operation that succeeded.
    Done,
    /// An operation that did not succeed.
    NotDone,
    /// The selection, or highlighted evidence.
    Lit,
}

impl Ink {
    /// All inks, for a painter that looks the colours up once.
    pub const ALL: [Self; 18] = [
        Self::Paper,
        Self::Text,
        Self::Faint,
        Self::Veil,
        Self::Grid,
        Self::Outage,
        Self::Operation,
        Self::Transaction,
        Self::Wait,
        Self::Read,
        Self::Write,
        Self::Message,
        Self::Trouble,
        Self::Row,
        Self::Level,
        Self::Done,
        Self::NotDone,
        Self::Lit,
    ];

    /// The name in the style sheet.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Paper => "paper",
            Self::Text => "text",
            Self::Faint => "faint",
            Self::Veil => "veil",
            Self::Grid => "grid",
            Self::Outage => "outage",
            Self::Operation => "operation",
            Self::Transaction => "transaction",
            Self::Wait => "wait",
            Self::Read => "read",
            Self::Write => "write",
            Self::Message => "message",
            Self::Trouble => "trouble",
            Self::Row => "row",
            Self::Level => "level",
            Self::Done => "done",
            Self::NotDone => "not-done",
            Self::Lit => "lit",
        }
    }
}

/// The fill style of an area.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Fill {
    /// The whole area.
    Solid,
    /// Only its outline.
    Outline,
    /// Slanted lines, which mean waiting.
    Hatch,
}

/// The horizontal alignment of a text at its position.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Anchor {
    /// At its left end.
    Start,
    /// In its middle.
    Middle,
    /// At its right end.
    End,
}

/// One shape. Later shapes lie over earlier ones.
#[derive(Debug, Clone, PartialEq)]
pub enum Shape {
    /// A rectangle with slightly round corners.
    Bar {
        /// Left edge.
        x: f64,
        /// Upper edge.
        y: f64,
        /// Width.
        w: f64,
        /// Height.
        h: f64,
        /// The colour.
        ink: Ink,
        /// The fill style.
        fill: Fill,
    },
    /// A line through some points.
    Line {
        /// The points.
        points: Vec<Point>,
        /// The colour.
        ink: Ink,
        /// The stroke width.
        width: f64,
        /// Whether it is dashed.
        dashed: bool,
    },
    /// A filled area with these corners.
    Area {
        /// The corners.
        points: Vec<Point>,
        /// The colour.
        ink: Ink,
    },
    /// A circle.
    Circle {
        /// The centre.
        at: Point,
        /// The radius.
        r: f64,
        /// The colour.
        ink: Ink,
        /// The fill style. An outlined circle covers what lies under it.
        fill: Fill,
    },
    /// An arc with an arrow's head at its end.
    Arrow {
        /// The start of the arc.
        from: Point,
        /// The control point of the curve.
        via: Point,
        /// The tip of the arrow.
        to: Point,
        /// The colour.
        ink: Ink,
    },
    /// A short text.
    Text {
        /// The position on the baseline.
        at: Point,
        /// The text.
        words: String,
        /// The colour.
        ink: Ink,
        /// The alignment.
        anchor: Anchor,
        /// Whether it is set in the larger size.
        large: bool,
    },
}

impl Shape {
    /// Returns a cross of two lines around a point.
    pub fn cross((x, y): Point, r: f64, ink: Ink) -> [Self; 2] {
        let stroke = |points| Self::Line { points, ink, width: 2.5, dashed: false };
        [stroke(vec![(x - r, y - r), (x + r, y + r)]), stroke(vec![(x - r, y + r), (x + r, y - r)])]
    }

    /// A thin straight line.
    pub fn rule(from: Point, to: Point, ink: Ink) -> Self {
        Self::Line { points: vec![from, to], ink, width: 1.0, dashed: false }
    }

    /// Returns a large text, centred on a point of its baseline.
    pub fn heading(at: Point, words: &str, ink: Ink) -> Self {
        Self::Text { at, words: words.to_owned(), ink, anchor: Anchor::Middle, large: true }
    }

    /// Returns a small text, centred on a point of its baseline.
    pub fn label(at: Point, words: &str, ink: Ink) -> Self {
        Self::Text { at, words: words.to_owned(), ink, anchor: Anchor::Middle, large: false }
    }
}
