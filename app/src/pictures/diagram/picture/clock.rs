//! Draws the time grid and its labels.

use super::Drawing;
use crate::pictures::diagram::shape::{Anchor, Ink, Shape};
use crate::ui::units::duration;

/// The height of the time labels below the lanes.
pub(super) const HEIGHT: f64 = 16.0;
/// The distance from their baseline to the bottom of the diagram.
const FOOT: f64 = 5.0;

impl Drawing<'_> {
    /// Draws the note that the axis is not linear, so that bars are not read as durations.
    pub(super) fn uneven(&mut self) {
        let (at, words) = ((0.0, self.places.height - FOOT), "not to scale".to_owned());
        self.shapes.push(Shape::Text { at, words, ink: Ink::Faint, anchor: Anchor::Start, large: false });
    }

    pub(super) fn clock(&mut self) {
        let (bottom, mut free_from) = (self.places.height, f64::MIN);
        for (at_us, x) in self.scale.clock(self.folded) {
            self.shapes.push(Shape::rule((x, self.top), (x, bottom - HEIGHT), Ink::Grid));
            // Grid lines are close together where few entries fall into a long time.
            if x >= free_from {
                let words = if at_us == 0 { "0".to_owned() } else { duration(at_us) };
                free_from = x + (words.len() + 1) as f64 * super::LETTER_PX;
                self.shapes.push(Shape::label((x, bottom - FOOT), &words, Ink::Faint));
            }
        }
    }
}
