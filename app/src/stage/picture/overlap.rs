//! Removes the less important label where two labels overlap.

use super::{LETTER_PX, Pen};
use crate::stage::shape::{Anchor, Fill, Ink, Shape};

/// Of the height of a line, what stands above its base and below it.
const ABOVE_PX: f64 = 9.0;
const BELOW_PX: f64 = 2.0;
/// How much larger all of this is in large type.
const LARGE_TIMES: f64 = 1.25;
/// Words may touch others by so much: letters are narrower than their room.
const TOUCH_PX: f64 = 3.0;
/// What a mark takes around its middle.
const MARK_R: f64 = 8.0;
/// Of more words than these none goes: a frame must suffice.
const WORDS_MAX: usize = 400;

/// Left, top, right and bottom.
type Frame = [f64; 4];

impl Pen<'_> {
    /// Whether words would stay where they are, and lie on no mark.
    pub(super) fn has_room_for(&self, words: &Shape) -> bool {
        let Some((_, _, own)) = frame(0, words, self.times()) else { return true };
        let marks = self.spots.iter().map(|(_, (x, y))| [x - MARK_R, y - MARK_R, x + MARK_R, y + MARK_R]);
        let written = self.shapes.iter().filter_map(|shape| frame(0, shape, self.times()));
        let weighty = written.filter(|(_, weight, _)| *weight != Weight::Mark).map(|(.., frame)| frame);
        !marks.chain(weighty).any(|other| is_over(&other, &own))
    }

    fn times(&self) -> f64 {
        if self.look.large { LARGE_TIMES } else { 1.0 }
    }

    /// Takes away small words that would lie over others, those that say less first.
    pub(super) fn legible(&mut self) {
        // What lies behind a veil is not read, and some of it is written on top of it once more.
        let is_veil = |shape: &Shape| matches!(shape, Shape::Bar { ink: Ink::Veil, .. });
        let first = self.shapes.iter().rposition(is_veil).map_or(0, |veil| veil + 1);
        let times = self.times();
        let written: Vec<_> = self
            .shapes
            .iter()
            .enumerate()
            .skip(first)
            .filter_map(|(place, shape)| frame(place, shape, times))
            .collect();
        if written.len() > WORDS_MAX {
            return;
        }
        let mut kept: Vec<Frame> = Vec::new();
        let mut is_gone = vec![false; self.shapes.len()];
        for turn in [Weight::Always, Weight::Trouble, Weight::Mark] {
            for (place, _, frame) in written.iter().filter(|(_, weight, _)| *weight == turn) {
                if turn == Weight::Always || !kept.iter().any(|other| is_over(other, frame)) {
                    kept.push(*frame);
                } else {
                    is_gone[*place] = true;
                }
            }
        }
        // It shows through, though.
        let veiled =
            self.shapes[..first].iter().enumerate().filter_map(|(place, shape)| frame(place, shape, times));
        for (place, _, frame) in veiled.take(WORDS_MAX) {
            is_gone[place] = kept.iter().any(|other| is_over(other, &frame));
        }
        let mut is_gone = is_gone.into_iter();
        self.shapes.retain(|_| is_gone.next() == Some(false));
    }
}

/// How much words say.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Weight {
    /// Names, amounts, lock holders and violations.
    Always,
    /// What went wrong, and the numbers that the sentence above cites.
    Trouble,
    /// What a mark is about.
    Mark,
}

/// The place that words take, if a shape is words or a ground for them.
fn frame(place: usize, shape: &Shape, times: f64) -> Option<(usize, Weight, Frame)> {
    match shape {
        Shape::Text { at: (x, y), words, ink, anchor, large } => {
            let width = words.chars().count() as f64 * LETTER_PX * times;
            let left = match anchor {
                Anchor::Start => *x,
                Anchor::Middle => x - width / 2.0,
                Anchor::End => x - width,
            };
            let weight = match ink {
                _ if *large => Weight::Always,
                Ink::Paper => Weight::Always,
                // The name of a lane.
                Ink::Text | Ink::Lit if *x == 0.0 => Weight::Always,
                Ink::Trouble | Ink::Read => Weight::Trouble,
                _ => Weight::Mark,
            };
            Some((place, weight, [left, y - ABOVE_PX * times, left + width, y + BELOW_PX * times]))
        }
        // The ground of a sign is wider than its words, and a mark is not.
        Shape::Bar { x, y, w, h, ink: Ink::Trouble | Ink::Done, fill: Fill::Solid } if w > h => {
            Some((place, Weight::Always, [*x, *y, x + w, y + h]))
        }
        _ => None,
    }
}

fn is_over(one: &Frame, other: &Frame) -> bool {
    let [left, top, right, bottom] = *one;
    let [other_left, other_top, other_right, other_bottom] = *other;
    left + TOUCH_PX < other_right
        && other_left + TOUCH_PX < right
        && top + TOUCH_PX < other_bottom
        && other_top + TOUCH_PX < bottom
}
