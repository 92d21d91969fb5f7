//! Divides the time axis into slices of a round length.
//!
//! Slices start at multiples of that length, so their contents stay the same while the run grows or the diagram is dragged.

use lab::fold::Mark;

use super::{Axis, Scale, round_up};

/// The slices that are in view, in part at least.
#[derive(Debug, Clone, Copy)]
pub struct Slices {
    axis: Axis,
    /// How many lie before them.
    before: u64,
    /// Where the first begins, in pixels.
    left: f64,
    /// How many they are; one at least.
    pub count: usize,
    /// The length of each, in entries or microseconds.
    pub length: u64,
    /// The same in pixels.
    pub px: f64,
}

impl Scale {
    /// Slices of at least so many pixels, on an axis that is even.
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
    /// Which of them holds a mark, if any does.
    pub fn of(&self, mark: &Mark) -> Option<usize> {
        let moment = if self.axis == Axis::Time { mark.at_us } else { mark.seq };
        let slice = (moment / self.length).checked_sub(self.before)?;
        (slice < self.count as u64).then_some(slice as usize)
    }

    /// Where one begins, in pixels.
    pub fn x(&self, slice: usize) -> f64 {
        self.left + slice as f64 * self.px
    }
}
