//! Draws rings around selected and highlighted entries.

use std::f64::consts::TAU;

use model::view::fold::LaneKind;

use super::Drawing;
use crate::pictures::diagram::shape::{Fill, Ink, Point, Shape};

/// A ring is drawn as a polygon with this many sides.
const RING_SIDES: u32 = 24;
/// The distance from a mark to its number, and the radius of the number's badge.
const BADGE_PX: f64 = 21.0;
const BADGE_R: f64 = 9.0;
/// The radius of a ring: it must not touch the amount over its mark.
pub(super) const RING_R: f64 = 11.0;
/// The stroke width of the ring around the current entry, and around earlier evidence.
const BOLD_PX: f64 = 3.0;
const THIN_PX: f64 = 1.25;

impl Drawing<'_> {
    pub(super) fn rings(&mut self) {
        let lit: Vec<(usize, Point)> = self
            .look
            .lit
            .iter()
            .enumerate()
            .filter_map(|(i, &seq)| Some((i + 1, self.position_of(seq)?)))
            .collect();
        for (place, &(number, (x, y))) in lit.iter().enumerate() {
            // If two numbers would overlap, the later one is shown.
            if lit[place + 1..].iter().any(|(_, later)| (later.0 - x).hypot(later.1 - y) < 2.0 * BADGE_R) {
                continue;
            }
            self.ring((x, y), if number == self.look.lit.len() { BOLD_PX } else { THIN_PX });
            // The badge goes below the mark, because the amount is above. At the bottom edge, only the space above is
            // free.
            let is_low = y + BADGE_PX + BADGE_R > self.places.height;
            let badge = (x, if is_low { y - BADGE_PX } else { y + BADGE_PX });
            self.shapes.push(Shape::Circle { at: badge, r: BADGE_R, ink: Ink::Lit, fill: Fill::Solid });
            self.shapes.push(Shape::label((badge.0, badge.1 + 4.0), &number.to_string(), Ink::Paper));
        }
        // Ring the current entry. A finished run has a label at its violation instead.
        let now = self.now();
        let spot = self.spots.iter().rev().find(|(seq, _)| *seq == now);
        if let Some((_, at)) = spot.filter(|_| !self.folded.is_over) {
            self.ring(*at, BOLD_PX);
        }
        if let Some((x, y)) = self.look.selected.and_then(|seq| self.position_of(seq)) {
            self.shapes.push(Shape::rule((x, self.top), (x, self.places.height), Ink::Lit));
            self.ring((x, y), BOLD_PX);
        }
    }

    /// Draws a ring that does not cover what it surrounds.
    fn ring(&mut self, (x, y): Point, width: f64) {
        let angles = (0..=RING_SIDES).map(|corner| TAU * f64::from(corner) / f64::from(RING_SIDES));
        let points = angles.map(|angle| (x + RING_R * angle.cos(), y + RING_R * angle.sin())).collect();
        self.shapes.push(Shape::Line { points, ink: Ink::Lit, width, dashed: false });
    }

    /// Returns an entry's position: at its mark, at the start of its span, or else on the row that the evidence is
    /// about, or on the first row.
    fn position_of(&self, seq: u64) -> Option<Point> {
        if let Some((_, at)) = self.spots.iter().rev().find(|(spot, _)| *spot == seq) {
            return Some(*at);
        }
        let lit = self.look.lit.iter().rev().filter_map(|lit| self.folded.mark_of(*lit)?.row_lane);
        let is_row = |lane: &LaneKind| *lane == LaneKind::Row;
        let row = lit.chain(self.folded.lanes.iter().position(|lane| is_row(&lane.kind))).next()?;
        if seq > self.folded.seq || self.folded.mark_of(seq).is_some() {
            return None;
        }
        let before = self.folded.marks.first().is_none_or(|mark| seq < mark.seq);
        let at_us = if before { 0 } else { self.folded.end_us };
        let levels = &self.folded.lanes[row].levels;
        let after = levels.partition_point(|level| level.seq <= seq);
        let amount = levels.get(after.saturating_sub(1)).map_or(0, |level| level.amount);
        Some((self.scale.at(seq, at_us), self.places.lanes[row].level(amount)))
    }
}
