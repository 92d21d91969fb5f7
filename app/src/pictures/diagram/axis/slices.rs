//! Divides the time axis into slices of a round length.
//!
//! Slices start at multiples of that length, so their contents stay the same while the run grows or the diagram is dragged.

use model::view::fold::Mark;

use super::{Axis, Scale, round_up};

/// The slices that are at least partly visible.
#[derive(Debug, Clone, Copy)]
pub struct Slices {
    axis: Axis,
    /// The number of slices before the first visible one.
    before: u64,
    /// The x coordinate at which the first visible slice begins.
    left: f64,
    /// The number of visible slices; at least one.
    pub count: usize,
    /// The length of each, in entries or microseconds.
    pub length: u64,
    /// The length of each, in pixels.
    pub px: f64,
}

impl Scale {
    /// Divides a linear axis into slices that are at least `px_min` wide.
    pub fn slices(&self, px_min: f64) -> Slices {
        let each_px = (self.to - self.from) / (self.right - self.left).max(1.0);
        let length = round_up(each_px * px_min);
        let before = self.from as u64 / length;
        let count = (self.to.ceil() as u64 / length - before) as usize + 1;
        let (left, px) = (self.x((before * length) as f64), length as f64 / each_px);
        Slices { axis: self.axis, before, left, count, length, px }
    }
}

impl Slices {
    /// Returns the index of the visible slice that contains a mark.
    pub fn of(&self, mark: &Mark) -> Option<usize> {
        let moment = if self.axis == Axis::Time { mark.at_us } else { mark.seq };
        let slice = (moment / self.length).checked_sub(self.before)?;
        (slice < self.count as u64).then_some(slice as usize)
    }

    /// Returns the x coordinate at which a slice begins.
    pub fn x(&self, slice: usize) -> f64 {
        self.left + slice as f64 * self.px
    }
}
