//! Draws each actor's lane as a histogram when its marks are too dense to tell apart.
//!
//! Successful steps extend above the lane's line, and blocked or harmful steps below it. All lanes share one scale, which
//! shows starvation, conflicts and losses. Faults and highlighted entries keep their marks.

mod key;

use model::view::fold::{FoldedRun, LaneKind, MarkKind};

pub(super) use self::key::Key;
use super::Drawing;
use crate::pictures::diagram::axis::{SPACED_MAX, Scale, Slices};
use crate::pictures::diagram::marks::{idle, is_trouble};
use crate::pictures::diagram::shape::{Fill, Ink, Shape};

/// The minimum width per mark of the busiest actor. With less, its marks would overlap.
const APART_PX: f64 = 6.0;
/// The minimum width of a column, including its gap.
const COLUMN_PX: f64 = 8.0;
/// The gap between two columns, and between two lanes.
const GAP_PX: f64 = 2.0;
/// The distance by which a column may extend beyond its lane.
const REACH_PX: f64 = 6.0;
/// The minimum height of a bar, so that a single step among hundreds is visible.
const HEIGHT_MIN: f64 = 1.5;

/// The kinds of step that are counted. Side, width and fill distinguish them without colour. A click on a column
/// selects the kind that is listed last.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd)]
enum Category {
    Written,
    Sent,
    Waited,
    Rejected,
    Overwritten,
}

impl Category {
    const ALL: [Self; 5] = [Self::Written, Self::Sent, Self::Waited, Self::Rejected, Self::Overwritten];

    fn of(kind: MarkKind, has_messages: bool) -> Option<Self> {
        match kind {
            MarkKind::Write => Some(Self::Written),
            MarkKind::Publish | MarkKind::Call => Some(Self::Sent),
            MarkKind::Conflict | MarkKind::Refused | MarkKind::Nack => Some(Self::Rejected),
            // Too little stock is a correct result for a buyer; a consumer that leaves a row unchanged has rejected a
            // message.
            MarkKind::Insufficient if has_messages => Some(Self::Rejected),
            MarkKind::Wait => Some(Self::Waited),
            MarkKind::BlindWrite => Some(Self::Overwritten),
            _ => None,
        }
    }

    fn is_below_line(self) -> bool {
        self >= Self::Waited
    }

    /// Returns this kind's bar in a column at `x` with width `w`. It starts at `foot` and extends away from the line.
    fn bar(self, x: f64, w: f64, foot: f64, h: f64) -> Shape {
        let (ink, share) = match self {
            Self::Written => (Ink::Write, 1.0),
            Self::Sent => (Ink::Message, 0.5),
            Self::Waited => {
                // Half of the outline lies outside the bar.
                return Shape::Bar {
                    x: x + 1.0,
                    y: foot + 1.0,
                    w: w - 2.0,
                    h: h - 1.0,
                    ink: Ink::Wait,
                    fill: Fill::Outline,
                };
            }
            Self::Rejected => (Ink::NotDone, 0.5),
            Self::Overwritten => (Ink::Trouble, 1.0),
        };
        let (x, end) = (x + w / 2.0, if self.is_below_line() { foot + h } else { foot - h });
        Shape::Line { points: vec![(x, foot), (x, end)], ink, width: w * share, dashed: false }
    }
}

/// Whether a mark keeps its own shape in a histogram.
pub fn stands_alone(kind: MarkKind) -> bool {
    is_trouble(kind) && Category::of(kind, false).is_none()
}

/// The steps of one actor in one slice of the axis.
#[derive(Debug, Clone, Copy, Default)]
struct Column {
    counts: [u32; Category::ALL.len()],
    /// The entry that a click selects, and its category. `None` if the actor did nothing.
    representative: Option<(u64, Option<Category>)>,
}

/// The histograms of the visible marks.
#[derive(Debug)]
pub(super) struct Columns {
    slices: Slices,
    /// The columns, ordered by lane and then by slice.
    all: Vec<Column>,
    /// The extent of the columns.
    pub reach: HistogramExtent,
}

/// The largest counts above and below the lanes' lines.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct HistogramExtent {
    /// The largest count above a line.
    above: u32,
    /// The largest count below a line.
    below: u32,
}

impl HistogramExtent {
    /// Returns the extent that covers both.
    #[must_use]
    pub fn with(self, other: Self) -> Self {
        Self { above: self.above.max(other.above), below: self.below.max(other.below) }
    }

    /// The count of the highest column.
    fn highest(self) -> u32 {
        self.above.max(self.below)
    }

    /// Returns the height of one counted step in lanes of this height. One side may use the space that the neighbouring
    /// lane leaves free.
    fn each_px(self, lane_px: f64) -> f64 {
        let both_sides = (lane_px - 2.0 * GAP_PX) / f64::from((self.above + self.below).max(1));
        both_sides.min((lane_px / 2.0 + REACH_PX) / f64::from(self.highest().max(1)))
    }
}

impl Columns {
    /// Counts the visible marks. Returns nothing if they can be told apart without a histogram.
    pub fn of(folded: &FoldedRun, scale: &Scale) -> Option<Self> {
        if folded.seq <= SPACED_MAX as u64 || scale.entry_px(folded) >= APART_PX {
            return None;
        }
        let (slices, has_messages) = (scale.slices(COLUMN_PX), folded.has_messages());
        let mut all = vec![Column::default(); folded.lanes.len() * slices.count];
        let mut on_lane = vec![0_u32; folded.lanes.len()];
        for mark in folded.marks.iter().filter(|mark| folded.lanes[mark.lane].kind == LaneKind::Actor) {
            let Some(slice) = slices.of(mark) else { continue };
            let (column, category) =
                (&mut all[mark.lane * slices.count + slice], Category::of(mark.kind, has_messages));
            on_lane[mark.lane] += 1;
            if let Some(category) = category {
                column.counts[category as usize] += 1;
            }
            if column.representative.is_none_or(|(_, before)| before < category) {
                column.representative = Some((mark.seq, category));
            }
        }
        let (mut above, mut below) = (0, 0);
        for Column { counts: [written, sent, waited, rejected, overwritten], .. } in &all {
            above = above.max(written + sent);
            below = below.max(waited + rejected + overwritten);
        }
        let is_too_dense =
            on_lane.iter().any(|marks| f64::from(*marks) * APART_PX > scale.right - scale.left);
        is_too_dense.then_some(Self { slices, all, reach: HistogramExtent { above, below } })
    }

    fn has(&self, category: Category) -> bool {
        self.all.iter().any(|column| column.counts[category as usize] > 0)
    }
}

impl Drawing<'_> {
    pub(super) fn columns(&mut self, columns: &Columns) {
        for (lane, of_lane) in columns.all.chunks(columns.slices.count).enumerate() {
            let place = self.places.lanes[lane];
            let (line, each_px) = (place.middle(), columns.reach.with(self.look.reach).each_px(place.height));
            for (slice, column) in of_lane.iter().enumerate() {
                let Some((seq, category)) = column.representative else { continue };
                let (x, w) = (columns.slices.x(slice).round(), (columns.slices.px - GAP_PX).round());
                self.dots.push((seq, (x + w / 2.0, line)));
                if category.is_none() {
                    self.shapes.push(idle((x + w / 2.0, line)));
                }
                let (mut top, mut bottom) = (line - 0.5, line + 0.5);
                for category in Category::ALL {
                    let count = column.counts[category as usize];
                    if count > 0 {
                        let h = (f64::from(count) * each_px).max(HEIGHT_MIN);
                        let (foot, by) =
                            if category.is_below_line() { (&mut bottom, h) } else { (&mut top, -h) };
                        self.shapes.push(category.bar(x, w, *foot, h));
                        *foot += by;
                        self.dots.push((seq, (x + w / 2.0, *foot)));
                    }
                }
            }
        }
    }
}

#[cfg(test)]
mod tests;
