//! Removes the less important label where two labels overlap.

use super::{Drawing, LETTER_PX};
use crate::pictures::diagram::shape::{Anchor, Fill, Ink, Shape};

/// The height of a line of text above its baseline and below it.
const ABOVE_PX: f64 = 9.0;
const BELOW_PX: f64 = 2.0;
/// The factor for all of these sizes in large type.
const LARGE_TYPE_SCALE: f64 = 1.25;
/// The overlap that is tolerated, because letters are narrower than their boxes.
const TOUCH_PX: f64 = 3.0;
/// Half the size of a mark.
const MARK_R: f64 = 8.0;
/// With more labels than this none is removed, because the check must fit into one animation frame.
const WORDS_MAX: usize = 400;

/// Left, top, right and bottom.
type Bounds = [f64; 4];

impl Drawing<'_> {
    /// Whether a label would cover no mark and would not be removed for an overlap.
    pub(super) fn has_room_for(&self, words: &Shape) -> bool {
        let Some((_, _, own)) = bounds(0, words, self.type_scale()) else { return true };
        let marks = self.spots.iter().map(|(_, (x, y))| [x - MARK_R, y - MARK_R, x + MARK_R, y + MARK_R]);
        let written = self.shapes.iter().filter_map(|shape| bounds(0, shape, self.type_scale()));
        let important =
            written.filter(|(_, priority, _)| *priority != Priority::Mark).map(|(.., bounds)| bounds);
        !marks.chain(important).any(|other| overlaps(&other, &own))
    }

    fn type_scale(&self) -> f64 {
        if self.look.large { LARGE_TYPE_SCALE } else { 1.0 }
    }

    /// Removes small labels that overlap others, the least important first.
    pub(super) fn remove_overlaps(&mut self) {
        // Labels under the veil have no priority, and some are drawn again on top of it.
        let is_veil = |shape: &Shape| matches!(shape, Shape::Bar { ink: Ink::Veil, .. });
        let first = self.shapes.iter().rposition(is_veil).map_or(0, |veil| veil + 1);
        let type_scale = self.type_scale();
        let written: Vec<_> = self
            .shapes
            .iter()
            .enumerate()
            .skip(first)
            .filter_map(|(index, shape)| bounds(index, shape, type_scale))
            .collect();
        if written.len() > WORDS_MAX {
            return;
        }
        let mut kept: Vec<Bounds> = Vec::new();
        let mut is_removed = vec![false; self.shapes.len()];
        for level in [Priority::Always, Priority::Trouble, Priority::Mark] {
            for (index, _, bounds) in written.iter().filter(|(_, priority, _)| *priority == level) {
                if level == Priority::Always || !kept.iter().any(|other| overlaps(other, bounds)) {
                    kept.push(*bounds);
                } else {
                    is_removed[*index] = true;
                }
            }
        }
        // They still show through, so remove those that lie under another label.
        let veiled = self.shapes[..first]
            .iter()
            .enumerate()
            .filter_map(|(index, shape)| bounds(index, shape, type_scale));
        for (index, _, bounds) in veiled.take(WORDS_MAX) {
            is_removed[index] = kept.iter().any(|other| overlaps(other, &bounds));
        }
        let mut is_removed = is_removed.into_iter();
        self.shapes.retain(|_| is_removed.next() == Some(false));
    }
}

/// The importance of a label.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Priority {
    /// Names, amounts, lock holders and violations.
    Always,
    /// Problems, and the entry numbers that the sentence above the diagram cites.
    Trouble,
    /// The label of a mark.
    Mark,
}

/// Returns the bounds and the priority of a shape, if it is a label or a label's background.
fn bounds(index: usize, shape: &Shape, type_scale: f64) -> Option<(usize, Priority, Bounds)> {
    match shape {
        Shape::Text { at: (x, y), words, ink, anchor, large } => {
            let width = words.chars().count() as f64 * LETTER_PX * type_scale;
            let left = match anchor {
                Anchor::Start => *x,
                Anchor::Middle => x - width / 2.0,
                Anchor::End => x - width,
            };
            let priority = match ink {
                _ if *large => Priority::Always,
                Ink::Paper => Priority::Always,
                // The name of a lane.
                Ink::Text | Ink::Lit if *x == 0.0 => Priority::Always,
                Ink::Trouble | Ink::Read => Priority::Trouble,
                _ => Priority::Mark,
            };
            Some((
                index,
                priority,
                [left, y - ABOVE_PX * type_scale, left + width, y + BELOW_PX * type_scale],
            ))
        }
        // A label's background is wider than it is high, and a mark is not.
        Shape::Bar { x, y, w, h, ink: Ink::Trouble | Ink::Done, fill: Fill::Solid } if w > h => {
            Some((index, Priority::Always, [*x, *y, x + w, y + h]))
        }
        _ => None,
    }
}

fn overlaps(one: &Bounds, other: &Bounds) -> bool {
    let [left, top, right, bottom] = *one;
    let [other_left, other_top, other_right, other_bottom] = *other;
    left + TOUCH_PX < other_right
        && other_left + TOUCH_PX < right
        && top + TOUCH_PX < other_bottom
        && other_top + TOUCH_PX < bottom
}
