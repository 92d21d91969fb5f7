//! Draws the entry numbers that the sentence above the diagram cites next to their marks.

use model::view::fold::MarkKind;

use super::Drawing;
use crate::pictures::diagram::shape::{Anchor, Ink, Shape};
use crate::ui::labels;

/// The offset from a mark to its number, which goes to the lower left. The label is above the mark, and the next mark
/// to its right.
const LEFT_PX: f64 = 9.0;
const BELOW_PX: f64 = 19.0;
/// The offsets of the fallback positions, beside and above the mark.
const ALONG_PX: f64 = 13.0;
const BASE_PX: f64 = 4.0;
const ABOVE_PX: f64 = 11.0;
/// With narrower entries than the first value, a number is centred below its mark, away from its neighbour. Below the
/// second, no numbers are drawn.
const BESIDE_PX: f64 = 36.0;
const LEAST_PX: f64 = 8.0;

impl Drawing<'_> {
    /// Highlighted evidence has its own numbers, and between close marks a number would be ambiguous.
    pub(super) fn numbers(&mut self) {
        let entry_px = self.scale.entry_px(self.folded);
        // The labels of several protections already mark these steps, and leave no room between close marks.
        let is_crowded = self.look.saves.len() > 1 && entry_px < BESIDE_PX;
        if !self.look.lit.is_empty() || self.has_histograms || entry_px < LEAST_PX || is_crowded {
            return;
        }
        for seq in &self.look.cited {
            // A crash's zigzag reaches down to the number's position.
            let is_crash = self.folded.mark_of(*seq).is_some_and(|mark| mark.kind == MarkKind::Crash);
            let (left, anchor) = if entry_px < BESIDE_PX && !is_crash {
                (0.0, Anchor::Middle)
            } else {
                (LEFT_PX, Anchor::End)
            };
            let Some(&(_, (x, y))) = self.spots.iter().rev().find(|(spot, _)| spot == seq) else { continue };
            let places = [
                ((x - left, y + BELOW_PX), anchor),
                ((x - ALONG_PX, y + BASE_PX), Anchor::End),
                ((x + LEFT_PX, y + BELOW_PX), Anchor::Start),
                ((x + ALONG_PX, y + BASE_PX), Anchor::Start),
                ((x - LEFT_PX, y - ABOVE_PX), Anchor::End),
            ];
            let number = |(at, anchor)| Shape::Text {
                at,
                words: labels::cited(*seq),
                ink: Ink::Read,
                anchor,
                large: false,
            };
            let free = places.into_iter().map(number).find(|number| self.has_room_for(number));
            self.shapes.push(free.unwrap_or_else(|| number(places[0])));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::super::tests::{look, lost_update};
    use super::super::{DiagramOptions, Picture, Violation};
    use super::*;

    fn numbers(look: &DiagramOptions) -> Vec<String> {
        let shapes = Picture::of(&lost_update(), look).shapes.into_iter();
        let words = shapes.filter_map(|shape| match shape {
            Shape::Text { words, .. } => Some(words),
            _ => None,
        });
        words.filter(|words| words.starts_with('#')).collect()
    }

    #[test]
    fn violation_label_leaves_space_for_its_number() {
        let breaches =
            vec![Violation { seq: 6, words: vec!["lost update".into()], is_unsent: false, origin: None }];
        for (width, large) in [(360.0, false), (600.0, true), (900.0, true)] {
            let look = DiagramOptions { cited: vec![6], breaches: breaches.clone(), large, ..look(width) };
            assert_eq!(numbers(&look), ["#6"], "{width}");
        }
    }

    #[test]
    fn numbers_are_hidden_while_evidence_is_shown() {
        let cited = DiagramOptions { cited: vec![4, 6, 99], ..look(900.0) };
        assert_eq!(numbers(&cited), ["#4", "#6"]);
        assert!(numbers(&DiagramOptions { lit: vec![4], ..cited }).is_empty());
    }
}
