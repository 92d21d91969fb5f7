//! Draws each actor's lane as a histogram when its marks are too dense to tell apart.
//!
//! Successful steps extend above the lane's line, and blocked or harmful steps below it. All lanes share one scale, which
//! shows starvation, conflicts and losses. Faults and highlighted entries keep their marks.

mod key;

use lab::fold::{LaneKind, MarkKind, Stage};

pub(super) use self::key::Key;
use super::Pen;
use crate::stage::axis::{SPACED_MAX, Scale, Slices};
use crate::stage::marks::{idle, is_trouble};
use crate::stage::shape::{Fill, Ink, Shape};

/// With fewer pixels for each mark of the busiest actor, its marks lie on each other.
const APART_PX: f64 = 6.0;
/// A column has at least this much room,
const COLUMN_PX: f64 = 8.0;
/// of which this stays free, as it does between two lanes.
const GAP_PX: f64 = 2.0;
/// How far a column may reach beyond its lane.
const REACH_PX: f64 = 6.0;
/// A single one among hundreds is seen.
const HEIGHT_MIN: f64 = 1.5;

/// What is counted. Side, width and filling tell them apart without colour; of those in one column a press picks the last.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd)]
enum Counted {
    Written,
    Sent,
    Waited,
    TurnedAway,
    Overwritten,
}

impl Counted {
    const ALL: [Self; 5] = [Self::Written, Self::Sent, Self::Waited, Self::TurnedAway, Self::Overwritten];

    fn of(kind: MarkKind, has_messages: bool) -> Option<Self> {
        match kind {
            MarkKind::Write => Some(Self::Written),
            MarkKind::Publish | MarkKind::Call => Some(Self::Sent),
            MarkKind::Conflict | MarkKind::Refused | MarkKind::Nack => Some(Self::TurnedAway),
            // Too little stock is a correct result for a buyer; a consumer that leaves a row unchanged has rejected a
            // message.
            MarkKind::Insufficient if has_messages => Some(Self::TurnedAway),
            MarkKind::Wait => Some(Self::Waited),
            MarkKind::BlindWrite => Some(Self::Overwritten),
            _ => None,
        }
    }

    fn hangs(self) -> bool {
        self >= Self::Waited
    }

    /// Its bar in a column that begins at `x` and is `w` wide, from `foot` away from the line.
    fn bar(self, x: f64, w: f64, foot: f64, h: f64) -> Shape {
        let (ink, share) = match self {
            Self::Written => (Ink::Write, 1.0),
            Self::Sent => (Ink::Message, 0.5),
            Self::Waited => {
                // Its edge lies half outside.
                return Shape::Bar {
                    x: x + 1.0,
                    y: foot + 1.0,
                    w: w - 2.0,
                    h: h - 1.0,
                    ink: Ink::Wait,
                    fill: Fill::Outline,
                };
            }
            Self::TurnedAway => (Ink::NotDone, 0.5),
            Self::Overwritten => (Ink::Trouble, 1.0),
        };
        let (x, end) = (x + w / 2.0, if self.hangs() { foot + h } else { foot - h });
        Shape::Line { points: vec![(x, foot), (x, end)], ink, width: w * share, dashed: false }
    }
}

/// Whether a mark keeps its own shape among columns.
pub fn stands_alone(kind: MarkKind) -> bool {
    is_trouble(kind) && Counted::of(kind, false).is_none()
}

/// What one actor did in one slice of the axis.
#[derive(Debug, Clone, Copy, Default)]
struct Column {
    counts: [u32; Counted::ALL.len()],
    /// The entry that a press picks, and what it counts as; nothing where the actor did nothing.
    telling: Option<(u64, Option<Counted>)>,
}

/// The marks in view, counted.
#[derive(Debug)]
pub(super) struct Columns {
    slices: Slices,
    /// Lane by lane, slice by slice.
    all: Vec<Column>,
    /// How far they reach.
    pub reach: Reach,
}

/// How far columns reach from their lines, as counts.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Reach {
    /// The most that stands on a line.
    above: u32,
    /// The most that hangs below one.
    below: u32,
}

impl Reach {
    /// What has room for both.
    #[must_use]
    pub fn with(self, other: Self) -> Self {
        Self { above: self.above.max(other.above), below: self.below.max(other.below) }
    }

    /// The count of the highest column.
    fn highest(self) -> u32 {
        self.above.max(self.below)
    }

    /// How high each thing is that was counted, in lanes of this height. One side may reach into what the next lane's other side
    /// leaves free.
    fn each_px(self, lane_px: f64) -> f64 {
        let both_sides = (lane_px - 2.0 * GAP_PX) / f64::from((self.above + self.below).max(1));
        both_sides.min((lane_px / 2.0 + REACH_PX) / f64::from(self.highest().max(1)))
    }
}

impl Columns {
    /// Counts what is in view; nothing where marks can be told apart.
    pub fn of(stage: &Stage, scale: &Scale) -> Option<Self> {
        if stage.seq <= SPACED_MAX as u64 || scale.entry_px(stage) >= APART_PX {
            return None;
        }
        let (slices, has_messages) = (scale.slices(COLUMN_PX), stage.has_messages());
        let mut all = vec![Column::default(); stage.lanes.len() * slices.count];
        let mut on_lane = vec![0_u32; stage.lanes.len()];
        for mark in stage.marks.iter().filter(|mark| stage.lanes[mark.lane].kind == LaneKind::Actor) {
            let Some(slice) = slices.of(mark) else { continue };
            let (column, counted) =
                (&mut all[mark.lane * slices.count + slice], Counted::of(mark.kind, has_messages));
            on_lane[mark.lane] += 1;
            if let Some(counted) = counted {
                column.counts[counted as usize] += 1;
            }
            if column.telling.is_none_or(|(_, before)| before < counted) {
                column.telling = Some((mark.seq, counted));
            }
        }
        let (mut above, mut below) = (0, 0);
        for Column { counts: [written, sent, waited, turned_away, overwritten], .. } in &all {
            above = above.max(written + sent);
            below = below.max(waited + turned_away + overwritten);
        }
        let is_smear = on_lane.iter().any(|marks| f64::from(*marks) * APART_PX > scale.right - scale.left);
        is_smear.then_some(Self { slices, all, reach: Reach { above, below } })
    }

    fn has(&self, counted: Counted) -> bool {
        self.all.iter().any(|column| column.counts[counted as usize] > 0)
    }
}

impl Pen<'_> {
    pub(super) fn columns(&mut self, columns: &Columns) {
        for (lane, of_lane) in columns.all.chunks(columns.slices.count).enumerate() {
            let place = self.places.lanes[lane];
            let (line, each_px) = (place.middle(), columns.reach.with(self.look.reach).each_px(place.height));
            for (slice, column) in of_lane.iter().enumerate() {
                let Some((seq, counted)) = column.telling else { continue };
                let (x, w) = (columns.slices.x(slice).round(), (columns.slices.px - GAP_PX).round());
                self.dots.push((seq, (x + w / 2.0, line)));
                if counted.is_none() {
                    self.shapes.push(idle((x + w / 2.0, line)));
                }
                let (mut top, mut bottom) = (line - 0.5, line + 0.5);
                for counted in Counted::ALL {
                    let count = column.counts[counted as usize];
                    if count > 0 {
                        let h = (f64::from(count) * each_px).max(HEIGHT_MIN);
                        let (foot, by) = if counted.hangs() { (&mut bottom, h) } else { (&mut top, -h) };
                        self.shapes.push(counted.bar(x, w, *foot, h));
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
