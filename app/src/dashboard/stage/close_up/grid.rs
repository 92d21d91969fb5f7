//! Lays a close-up out in columns and rows of named sizes.
//!
//! Orders travel along a row, from column to column. On a phone the grid is turned, so that they travel downwards.
//! The style sheet stretches the grid to the room that a page gives it.

use crate::dashboard::stage::layout::{Area, Both, Point, at};

/// The width and height of a close-up.
const SIZE: Both<Point> = at((680, 350), (360, 410));
/// The height of a box's title.
const TITLE: Both<i32> = Both { wide: 32, narrow: 20 };
/// The height of a footnote: two lines, and three on a phone.
const FOOTNOTE: Both<i32> = Both { wide: 38, narrow: 42 };

/// The share of the room that a column or a row gets in each layout.
#[derive(Clone, Copy)]
pub struct Size {
    share: Both<i32>,
    has_title: bool,
}

impl Size {
    /// A column for a word or two.
    pub const WORD: Self = Self::new(90, 36);
    /// A column for a chip or a short label.
    pub const CHIP: Self = Self::new(130, 56);
    /// A column for a label of several words.
    pub const LABEL: Self = Self::new(200, 80);
    /// A column for a table with up to three lines.
    pub const TABLE: Self = Self::new(156, 80);
    /// A column for three short lines.
    pub const NOTES: Self = Self::new(130, 90);
    /// A column for a table with one row on each trail.
    pub const ROW: Self = Self::new(156, 40);
    /// A column for the steps of a whole race, one after the other.
    pub const TIMELINE: Self = Self::new(500, 244);
    pub const GATE: Self = Self::new(44, 30);
    /// A column or a row for a short arrow between two boxes.
    pub const ARROW: Self = Self::new(28, 18);
    /// A row for one trail.
    pub const TRAIL: Self = Self::new(80, 100);
    /// A row for two trails with labels on both sides.
    pub const TWO_TRAILS: Self = Self::new(240, 250);
    /// A row for one line of text.
    pub const LINE: Self = Self::new(44, 90);
    /// A row for a trail with one word.
    pub const RETURN: Self = Self::new(44, 56);
    /// A column or a row that keeps two boxes apart.
    pub const GAP: Self = Self::new(10, 6);

    const fn new(wide: i32, narrow: i32) -> Self {
        Self { share: Both { wide, narrow }, has_title: false }
    }

    /// Adds room for the title of a box that begins here.
    pub const fn titled(self) -> Self {
        Self { has_title: true, ..self }
    }

    /// This size, or no room at all.
    pub const fn when(self, is_wanted: bool) -> Self {
        if is_wanted { self } else { Self::new(0, 0) }
    }
}

/// A stretch of one axis. A title lies between `start` and `body`.
#[derive(Clone, Copy)]
struct Span {
    start: i32,
    body: i32,
    end: i32,
}

impl Span {
    const fn new(start: i32, end: i32) -> Self {
        Self { start, body: start, end }
    }

    const fn middle(self) -> i32 {
        self.body.midpoint(self.end)
    }

    /// Divides the span by the sizes' shares, after each title has got its height.
    fn divide(self, sizes: &[Size], share: fn(&Size) -> i32, title: i32) -> Vec<Self> {
        let title_of = |size: &Size| if size.has_title { title } else { 0 };
        let mut room = self.end - self.body - sizes.iter().map(title_of).sum::<i32>();
        let mut shares: i32 = sizes.iter().map(share).sum();
        let mut spans: Vec<Self> = Vec::new();
        for size in sizes {
            let start = spans.last().map_or(self.body, |before| before.end);
            let (body, length) = (start + title_of(size), room * share(size) / shares.max(1));
            spans.push(Self { start, body, end: body + length });
            room -= length;
            shares -= share(size);
        }
        spans
    }
}

impl Both<Span> {
    fn divide(self, sizes: &[Size], title: Both<i32>) -> impl Iterator<Item = Self> + use<> {
        let wide = self.wide.divide(sizes, |size| size.share.wide, title.wide);
        let narrow = self.narrow.divide(sizes, |size| size.share.narrow, title.narrow);
        wide.into_iter().zip(narrow).map(|(wide, narrow)| Self { wide, narrow })
    }

    fn split(self, count: usize) -> impl Iterator<Item = Self> {
        self.divide(&vec![Size::TRAIL; count], TITLE)
    }

    const fn to(self, last: Self) -> Self {
        Self {
            wide: Span { end: last.wide.end, ..self.wide },
            narrow: Span { end: last.narrow.end, ..self.narrow },
        }
    }
}

/// The room that columns and rows divide.
#[derive(Clone, Copy)]
pub struct Grid {
    top: Both<i32>,
    bottom: Both<i32>,
}

impl Grid {
    pub const WHOLE: Self =
        Self { top: Both { wide: 0, narrow: 0 }, bottom: Both { wide: SIZE.wide.y, narrow: SIZE.narrow.y } };
    /// The room below the [`Self::strip`].
    pub const BELOW_STRIP: Self = Self { top: Both { wide: 42, narrow: 30 }, ..Self::WHOLE };

    /// Takes a footnote from the bottom, and returns the rest with it. It runs from left to right on a phone too.
    pub const fn with_footnote(self) -> (Self, Cell) {
        let bottom =
            Both { wide: self.bottom.wide - FOOTNOTE.wide, narrow: self.bottom.narrow - FOOTNOTE.narrow };
        let x = Both { wide: Span::new(0, SIZE.wide.x), narrow: Span::new(0, SIZE.narrow.x) };
        let y = Both {
            wide: Span::new(bottom.wide, self.bottom.wide),
            narrow: Span::new(bottom.narrow, self.bottom.narrow),
        };
        (Self { bottom, ..self }, Cell { x, y, line: 0 })
    }

    /// Divides a line at the top into equal cells. The line runs from left to right on a phone too.
    pub fn strip<const COUNT: usize>() -> [Cell; COUNT] {
        let bottom = Self::BELOW_STRIP.top;
        let y = Both {
            wide: Span::new(0, bottom.wide - Size::GAP.share.wide),
            narrow: Span::new(0, bottom.narrow - Size::GAP.share.narrow),
        };
        let width = Both { wide: Span::new(0, SIZE.wide.x), narrow: Span::new(0, SIZE.narrow.x) };
        let spans: Vec<_> = width.split(COUNT).collect();
        std::array::from_fn(|index| Cell { x: spans[index], y, line: 0 })
    }

    pub fn columns<const COUNT: usize>(self, sizes: [Size; COUNT]) -> [Column; COUNT] {
        let room =
            Both { wide: Span::new(0, SIZE.wide.x), narrow: Span::new(self.top.narrow, self.bottom.narrow) };
        let spans: Vec<_> = room.divide(&sizes, Both { wide: 0, ..TITLE }).collect();
        std::array::from_fn(|index| Column(spans[index]))
    }

    pub fn rows<const COUNT: usize>(self, sizes: [Size; COUNT]) -> [Row; COUNT] {
        let room =
            Both { wide: Span::new(self.top.wide, self.bottom.wide), narrow: Span::new(0, SIZE.narrow.x) };
        let spans: Vec<_> = room.divide(&sizes, Both { narrow: 0, ..TITLE }).collect();
        std::array::from_fn(|index| Row(spans[index]))
    }
}

/// One station on the orders' way, or several in a row.
#[derive(Clone, Copy)]
pub struct Column(Both<Span>);

impl Column {
    /// The columns from this one to `last`.
    pub const fn to(self, last: Self) -> Self {
        Self(self.0.to(last.0))
    }

    /// Divides the column into equal ones.
    pub fn split(self, count: usize) -> Vec<Self> {
        self.0.split(count).map(Self).collect()
    }

    pub const fn at(self, row: Row) -> Cell {
        Cell {
            x: Both { wide: self.0.wide, narrow: row.0.narrow },
            y: Both { wide: row.0.wide, narrow: self.0.narrow },
            line: 0,
        }
    }
}

/// The room of one trail, or of several side by side.
#[derive(Clone, Copy)]
pub struct Row(Both<Span>);

impl Row {
    /// The rows from this one to `last`.
    pub const fn to(self, last: Self) -> Self {
        Self(self.0.to(last.0))
    }

    /// Divides the row into equal ones.
    pub fn split(self, count: usize) -> Vec<Self> {
        self.0.split(count).map(Self).collect()
    }
}

/// The place of a shape.
#[derive(Clone, Copy)]
pub struct Cell {
    x: Both<Span>,
    y: Both<Span>,
    /// The distance of a text from the centre, downwards, in half lines.
    pub line: i8,
}

impl Cell {
    /// The line of text above this one.
    pub const fn above(self) -> Self {
        Self { line: self.line - 2, ..self }
    }

    /// The line of text below this one.
    pub const fn below(self) -> Self {
        Self { line: self.line + 2, ..self }
    }

    /// Lines of text that are centred on this one, from the top.
    pub fn lines(self, count: u8) -> impl Iterator<Item = Self> {
        let count = count.cast_signed();
        (0..count).map(move |index| Self { line: self.line + 2 * index + 1 - count, ..self })
    }

    /// The cell with its title.
    pub fn frame(self) -> Both<Area> {
        let area = |x: Span, y: Span| Area::new(x.start, y.start, x.end - x.start, y.end - y.start);
        Both { wide: area(self.x.wide, self.y.wide), narrow: area(self.x.narrow, self.y.narrow) }
    }

    fn point(self, in_column: fn(Span) -> i32, in_row: fn(Span) -> i32) -> Both<Point> {
        at((in_column(self.x.wide), in_row(self.y.wide)), (in_row(self.x.narrow), in_column(self.y.narrow)))
    }

    pub fn centre(self) -> Both<Point> {
        self.point(Span::middle, Span::middle)
    }

    /// The edge towards the column before.
    pub fn entry(self) -> Both<Point> {
        self.point(|column| column.start, Span::middle)
    }

    /// The edge towards the next column.
    pub fn exit(self) -> Both<Point> {
        self.point(|column| column.end, Span::middle)
    }

    /// The edge towards the row before.
    pub fn top(self) -> Both<Point> {
        self.point(Span::middle, |row| row.start)
    }

    /// The edge towards the row before, without the room for a title.
    pub fn below_title(self) -> Both<Point> {
        self.point(Span::middle, |row| row.body)
    }

    /// The edge towards the next row.
    pub fn bottom(self) -> Both<Point> {
        self.point(Span::middle, |row| row.end)
    }

    /// The place of a gate's name: at the end of the title, and on a phone between this row's trail and the next.
    pub fn gate_name(self, first_trail: Row) -> Both<Point> {
        let title = self.y.wide.start.midpoint(self.y.wide.body);
        at((self.x.wide.end, title), (first_trail.0.narrow.end, self.y.narrow.middle()))
    }
}
