//! Draws uncommitted writes as a hatched area between the committed and the pending amount.

use model::view::fold::{Lane, Span, SpanKind};

use super::Drawing;
use crate::pictures::diagram::lanes::LaneBounds;
use crate::pictures::diagram::shape::{Fill, Ink, Shape};

/// The minimum width in which a slanted line is visible.
const HATCH_PX: f64 = 4.0;
/// The minimum height of a change.
const HIGH_PX: f64 = 6.0;

impl Drawing<'_> {
    /// Draws all uncommitted writes of a row or a table.
    pub(super) fn hatches(&mut self, place: LaneBounds, lane: &Lane) {
        // No other transaction writes the row in between, so one transaction's writes are consecutive.
        let mut first: Option<&Span> = None;
        for span in lane.spans.iter().filter(|span| span.kind == SpanKind::Uncommitted) {
            first.take_if(|first| first.to_seq != span.to_seq);
            let first_seq = first.get_or_insert(span).seq;
            self.uncommitted(place, lane, span, first_seq);
        }
    }

    /// Draws one write. Its transaction first wrote this row in the entry `first_seq`.
    fn uncommitted(&mut self, place: LaneBounds, lane: &Lane, span: &Span, first_seq: u64) {
        let levels = &lane.levels;
        let (mut from, to) = self.scale.span(span, self.folded);
        // A row is drawn a little beyond the latest entry, and that must not look committed.
        let to = if span.to_seq.is_none() { to + self.scale.entry_px(self.folded) / 2.0 } else { to };
        if to.min(self.scale.right) - from.max(self.scale.left) < HATCH_PX {
            return;
        }
        // Before its insert, a row counts as 0.
        let before = |place: usize| place.checked_sub(1).map_or(0, |before| levels[before].amount);
        let lasts = |seq: u64| span.to_seq.is_none_or(|end| seq < end);
        match levels.binary_search_by_key(&span.seq, |level| level.seq) {
            Ok(written) => {
                let committed = before(levels.partition_point(|level| level.seq < first_seq));
                let replaced = levels.get(written + 1).filter(|next| lasts(next.seq));
                let to = replaced.map_or(to, |next| self.scale.at(next.seq, next.at_us));
                self.hatch(place, (from, to), [committed, levels[written].amount]);
            }
            // A table's line counts committed rows. The uncommitted row is drawn on top of it, whatever is committed
            // meanwhile.
            Err(after) if !lane.name.contains(' ') => {
                let mut amount = before(after);
                for level in levels[after..].iter().take_while(|level| lasts(level.seq)) {
                    let x = self.scale.at(level.seq, level.at_us);
                    self.hatch(place, (from, x), [amount, amount + 1]);
                    (from, amount) = (x, level.amount);
                }
                self.hatch(place, (from, to), [amount, amount + 1]);
            }
            Err(_) => {}
        }
    }

    /// Hatches the visible area between two amounts.
    fn hatch(&mut self, place: LaneBounds, (from, to): (f64, f64), amounts: [i64; 2]) {
        let x = from.max(self.scale.left);
        let w = to.min(self.scale.right) - x;
        if w >= HATCH_PX {
            let [before, now] = amounts.map(|amount| place.level(amount).max(place.top));
            let (y, h) = (before.min(now), (before - now).abs());
            // A change of one in a hundred must be visible too.
            let h = if amounts[0] == amounts[1] { h } else { h.max(HIGH_PX) };
            self.shapes.push(Shape::Bar { x, y, w, h, ink: Ink::Row, fill: Fill::Hatch });
        }
    }
}
