//! Chooses the label of each mark and a line on which it overlaps no other label.

use model::spec::names::{ORDERS, OUTBOX, PAUSED_LABEL};
use model::view::fold::{LaneKind, Mark, MarkKind, SpanKind};

use super::{Drawing, half, leases};
use crate::pictures::diagram::labels;
use crate::pictures::diagram::marks::{self, ABOVE_PX, WORDS_PX};

/// The minimum width of an entry at which a write names its table.
const NAMED_PX: f64 = 24.0;
/// The minimum width of an entry at which a call names its key and an empty poll is labelled.
const WIDE_PX: f64 = 44.0;
/// The gap before a name, so that it is not read as part of the previous label.
const NAME_GAP_PX: f64 = 8.0;
/// The gap between two amounts.
const AMOUNT_GAP_PX: f64 = 2.0;
/// The minimum height of a lane with two lines of labels, and their line height.
const TWO_LINES_PX: f64 = 56.0;
const WORDS_LINE_PX: f64 = 12.0;
/// A manual action on a message is labelled below its mark and its ring, because the counts are above.
const BELOW_PX: f64 = 33.0;
/// The distance from an operation's bar to a label above its transaction's outline.
const OUTLINE_PX: f64 = 6.5;
/// The distance from a lease to a label above it.
const OVER_LEASE_PX: f64 = 5.0;

/// The two lines of labels above a lane.
pub(super) struct Lines {
    /// The right end of the labels on each line.
    right_ends: [f64; 2],
    /// The distance by which the first line is raised.
    lift: f64,
    /// The distance from the first line to the second.
    apart: f64,
}

impl Drawing<'_> {
    /// Creates empty lines for each lane. Labels go above a transaction's outline, which would strike through them,
    /// unless leases use that space.
    pub(super) fn lines(&self) -> Vec<Lines> {
        let lanes = self.folded.lanes.iter().zip(&self.places.lanes);
        let lines = lanes.map(|(lane, place)| {
            let is_outlined = lane.spans.iter().any(|span| span.kind == SpanKind::Transaction);
            let is_lifted = is_outlined && place.height >= TWO_LINES_PX && !self.folded.leases.is_used;
            let lift = if is_lifted { half(place.height) + OUTLINE_PX - ABOVE_PX } else { 0.0 };
            // A lease runs between the two lines, because a label on it would hide its end.
            let over_leases = leases::above(place.height) + OVER_LEASE_PX - ABOVE_PX;
            let apart = if self.folded.leases.is_used { over_leases } else { WORDS_LINE_PX };
            Lines { right_ends: [f64::MIN; 2], lift, apart }
        });
        lines.collect()
    }

    /// Returns the label of the mark with this index at `x`, and the distance by which it is raised.
    pub(super) fn label_of(&self, number: usize, x: f64, above: &mut Lines) -> Option<(String, f64)> {
        let Lines { right_ends, lift, apart } = above;
        let (mark, entry_px) = (&self.folded.marks[number], self.scale.entry_px(self.folded));
        // A highlighted mark is labelled later, above the veil.
        if self.look.lit.contains(&mark.seq) {
            return None;
        }
        // Once a pause has ended, its bar has the label.
        if mark.label == PAUSED_LABEL && self.folded.lanes[mark.lane].last_seq != mark.seq {
            return None;
        }
        let spelled = self.spelled_out(mark, entry_px);
        let gap = if spelled.is_some() && self.folded.has_messages() { NAME_GAP_PX } else { AMOUNT_GAP_PX };
        let words = spelled.or_else(|| marks::words(mark, entry_px).map(str::to_owned))?;
        // A crash's label is above both lines.
        if mark.kind == MarkKind::Crash {
            return Some((words, 0.0));
        }
        let is_on_row = self.folded.lanes[mark.lane].kind == LaneKind::Row;
        let lines = if self.places.lanes[mark.lane].height >= TWO_LINES_PX && !is_on_row { 2 } else { 1 };
        let half = marks::half_width(&words, self.look.large);
        // Flags reach as high as the first line.
        let is_clear = |line: usize| line > 0 || !self.meets_flag(number, x + half);
        let line = (0..lines).find(|line| x - half >= right_ends[*line] + gap && is_clear(*line))?;
        right_ends[line] = x + half;
        // In a narrow diagram, the leases use the space above.
        let is_below = is_on_row || entry_px < WORDS_PX && marks::is_fenced(mark);
        Some((words, if is_below { -BELOW_PX } else { *lift + line as f64 * *apart }))
    }

    /// Returns a longer label than the mark's own, if there is one. In a run with messages, a number is not an amount,
    /// and a write names its table.
    pub(super) fn spelled_out(&self, mark: &Mark, entry_px: f64) -> Option<String> {
        let is_wide = entry_px >= WIDE_PX;
        match mark.kind {
            MarkKind::Call if is_wide => return Some(mark.label.to_string()),
            MarkKind::Idle if is_wide && mark.label.is_empty() => return Some("finds nothing".into()),
            _ => {}
        }
        if !self.folded.has_messages() {
            let leases = &self.folded.leases;
            return marks::spelled_out(
                mark,
                entry_px,
                self.look.large,
                leases.is_used || leases.has_fences(),
            );
        }
        let table = &self.folded.lanes[mark.row_lane.filter(|_| entry_px >= WORDS_PX)?].name;
        let is_count = mark.label.starts_with(|letter: char| letter.is_ascii_digit());
        match mark.kind {
            MarkKind::Write if mark.label.is_empty() && entry_px >= NAMED_PX => Some(table.to_string()),
            // The order's event has the same label, and may follow directly.
            MarkKind::Write if table == ORDERS && is_wide && !mark.label.contains(' ') => {
                Some(labels::amount(false, &mark.label))
            }
            MarkKind::Read if table == OUTBOX && is_count => Some(finds(&mark.label)),
            _ => None,
        }
    }
}

/// Labels a relay's poll of the outbox.
fn finds(rows: &str) -> String {
    format!("finds {rows}")
}
