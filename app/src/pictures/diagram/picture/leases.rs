//! Draws a lease as a thin bar above its holder's lane, solid while it is known to be held.

use model::view::fold::Span;

use super::spans::LABELLED_HALF_HEIGHT_MIN;
use super::{Drawing, LETTER_PX, half};
use crate::pictures::diagram::axis::Axis;
use crate::pictures::diagram::labels;
use crate::pictures::diagram::shape::{Anchor, Fill, Ink, Shape};

/// The height of a lease's bar, and its gap to the holder's bar.
const HEIGHT_PX: f64 = 4.0;
const GAP_PX: f64 = 2.0;
/// The gap in a high lane, which leaves space for the marks' labels.
const ABOVE_WORDS_PX: f64 = 9.0;

/// Returns the distance from a lane's middle to the upper edge of its leases.
pub(super) fn above(lane_px: f64) -> f64 {
    let half = half(lane_px);
    half + HEIGHT_PX + if half >= LABELLED_HALF_HEIGHT_MIN { ABOVE_WORDS_PX } else { GAP_PX }
}

impl Drawing<'_> {
    pub(super) fn lease(&mut self, lane: usize, lease: &Span, (from, to): (f64, f64)) {
        let (folded, place) = (self.folded, self.places.lanes[lane]);
        let is_between = self.look.axis == Axis::Entries && folded.leases.ran_out(lease);
        let to = if is_between { to + self.scale.entry_px(folded) / 2.0 } else { to };
        let doubt =
            folded.doubt(lane, lease).map(|stall| self.scale.span(&stall, folded).0.max(from).min(to));
        let (y, ink) = (place.middle() - above(place.height), Ink::Transaction);
        let w = (doubt.unwrap_or(to) - from).max(2.0);
        self.shapes.push(Shape::Bar { x: from, y, w, h: HEIGHT_PX, ink, fill: Fill::Solid });
        if let Some(doubt) = doubt {
            let points = vec![(doubt, y + HEIGHT_PX / 2.0), (to, y + HEIGHT_PX / 2.0)];
            self.shapes.push(Shape::Line { points, ink, width: HEIGHT_PX / 2.0, dashed: true });
        }
        let of = lease.label.rsplit(' ').next().filter(|_| folded.leases.are_several());
        let whole = [labels::lease(lease.attempt), labels::short_lease(lease.attempt)];
        let named = of.into_iter().flat_map(|of| whole.iter().map(move |lease| of_text(lease, of)));
        let fits = |words: &String| to - from >= words.len() as f64 * LETTER_PX;
        if let Some(words) = named.chain(whole.iter().cloned()).find(fits) {
            let (at, ink) = ((from + 2.0, y - 3.0), Ink::Text);
            self.shapes.push(Shape::Text { at, words, ink, anchor: Anchor::Start, large: false });
        }
    }
}

/// A lease where there are several, with the key of its row.
fn of_text(lease: &str, key: &str) -> String {
    format!("{lease} of {key}")
}
