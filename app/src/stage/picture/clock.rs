//! Draws the time grid and its labels.

use super::Pen;
use crate::stage::shape::{Anchor, Ink, Shape};
use crate::words::stage::UNEVEN;
use crate::words::units::duration;

/// What the times take below the lanes.
pub(super) const HEIGHT: f64 = 16.0;
/// From the foot of a time to the end of the picture.
const FOOT: f64 = 5.0;

impl Pen<'_> {
    /// Beside the times: bars may not be read as durations.
    pub(super) fn uneven(&mut self) {
        let (at, words) = ((0.0, self.places.height - FOOT), UNEVEN.to_owned());
        self.shapes.push(Shape::Text { at, words, ink: Ink::Faint, anchor: Anchor::Start, large: false });
    }

    pub(super) fn clock(&mut self) {
        let (bottom, mut free_from) = (self.places.height, f64::MIN);
        for (at_us, x) in self.scale.clock(self.stage) {
            self.shapes.push(Shape::rule((x, self.top), (x, bottom - HEIGHT), Ink::Grid));
            // Where little happened in much time, lines stand close.
            if x >= free_from {
                let words = if at_us == 0 { "0".to_owned() } else { duration(at_us) };
                free_from = x + (words.len() + 1) as f64 * super::LETTER_PX;
                self.shapes.push(Shape::label((x, bottom - FOOT), &words, Ink::Faint));
            }
        }
    }
}
