//! Chooses the label of each mark and a line on which it overlaps no other label.

use lab::fold::{LaneKind, Mark, MarkKind, SpanKind};
use lab::names::{ORDERS, OUTBOX, STANDS_STILL};

use super::{Pen, half, leases};
use crate::stage::marks::{self, ABOVE_PX, WORDS_PX};
use crate::words::stage as words;

/// With so much room for each entry a write names its table.
const NAMED_PX: f64 = 24.0;
/// With so much a call names its key, and a look that finds nothing says so.
const WIDE_PX: f64 = 44.0;
/// From the word before to a name: the two must not be read as one.
const NAME_GAP_PX: f64 = 8.0;
/// The same between amounts.
const AMOUNT_GAP_PX: f64 = 2.0;
/// In a lane that is so high, words may stand on two lines, so far apart.
const TWO_LINES_PX: f64 = 56.0;
const WORDS_LINE_PX: f64 = 12.0;
/// A manual action on a message is labelled below its mark and its ring, because the counts are above.
const BELOW_PX: f64 = 33.0;
/// From the edge of an operation's bar to words above the outline of its transaction.
const OUTLINE_PX: f64 = 6.5;
/// From a lease to words above it.
const OVER_LEASE_PX: f64 = 5.0;

/// The two lines above a lane on which words stand.
pub(super) struct Lines {
    /// How far the words on each reach.
    said_to: [f64; 2],
    /// How much higher than usual the first one is.
    lift: f64,
    /// And how much higher than that the second one.
    apart: f64,
}

impl Pen<'_> {
    /// Empty lines for each lane. The outline of a transaction would strike words through: they stand above it, unless leases do.
    pub(super) fn lines(&self) -> Vec<Lines> {
        let lanes = self.stage.lanes.iter().zip(&self.places.lanes);
        let lines = lanes.map(|(lane, place)| {
            let is_outlined = lane.spans.iter().any(|span| span.kind == SpanKind::Transaction);
            let is_lifted = is_outlined && place.height >= TWO_LINES_PX && !self.stage.leases.is_used;
            let lift = if is_lifted { half(place.height) + OUTLINE_PX - ABOVE_PX } else { 0.0 };
            // A lease runs between the two: a word on it would hide where it ends.
            let over_leases = leases::above(place.height) + OVER_LEASE_PX - ABOVE_PX;
            let apart = if self.stage.leases.is_used { over_leases } else { WORDS_LINE_PX };
            Lines { said_to: [f64::MIN; 2], lift, apart }
        });
        lines.collect()
    }

    /// The words for the mark of this number, which stands at `x`, and how much higher than usual they stand.
    pub(super) fn said(&self, number: usize, x: f64, above: &mut Lines) -> Option<(String, f64)> {
        let Lines { said_to, lift, apart } = above;
        let (mark, entry_px) = (&self.stage.marks[number], self.scale.entry_px(self.stage));
        // What is lit has its words above the veil.
        if self.look.lit.contains(&mark.seq) {
            return None;
        }
        // Once a pause has ended, its bar has the label.
        if mark.label == STANDS_STILL && self.stage.lanes[mark.lane].last_seq != mark.seq {
            return None;
        }
        let spelled = self.spelled_out(mark, entry_px);
        let gap = if spelled.is_some() && self.stage.has_messages() { NAME_GAP_PX } else { AMOUNT_GAP_PX };
        let words = spelled.or_else(|| marks::words(mark, entry_px).map(str::to_owned))?;
        // It stands above both lines.
        if mark.kind == MarkKind::Crash {
            return Some((words, 0.0));
        }
        let is_on_row = self.stage.lanes[mark.lane].kind == LaneKind::Row;
        let lines = if self.places.lanes[mark.lane].height >= TWO_LINES_PX && !is_on_row { 2 } else { 1 };
        let half = marks::half_width(&words, self.look.large);
        // Flags stand as high as the first line.
        let is_clear = |line: usize| line > 0 || !self.meets_flag(number, x + half);
        let line = (0..lines).find(|line| x - half >= said_to[*line] + gap && is_clear(*line))?;
        said_to[line] = x + half;
        // In a narrow picture the leases take the room above.
        let is_below = is_on_row || entry_px < WORDS_PX && marks::is_fenced(mark);
        Some((words, if is_below { -BELOW_PX } else { *lift + line as f64 * *apart }))
    }

    /// Other words than the mark's own. Among messages a number is no amount, and a write says which table it goes to.
    pub(super) fn spelled_out(&self, mark: &Mark, entry_px: f64) -> Option<String> {
        let is_wide = entry_px >= WIDE_PX;
        match mark.kind {
            MarkKind::Call if is_wide => return Some(mark.label.to_string()),
            MarkKind::Idle if is_wide && mark.label.is_empty() => return Some(words::FINDS_NOTHING.into()),
            _ => {}
        }
        if !self.stage.has_messages() {
            let leases = &self.stage.leases;
            return marks::spelled_out(
                mark,
                entry_px,
                self.look.large,
                leases.is_used || leases.has_fences(),
            );
        }
        let table = &self.stage.lanes[mark.row_lane.filter(|_| entry_px >= WORDS_PX)?].name;
        let is_count = mark.label.starts_with(|letter: char| letter.is_ascii_digit());
        match mark.kind {
            MarkKind::Write if mark.label.is_empty() && entry_px >= NAMED_PX => Some(table.to_string()),
            // Its event has the same word, and may come right behind it.
            MarkKind::Write if table == ORDERS && is_wide && !mark.label.contains(' ') => {
                Some(words::amount(false, &mark.label))
            }
            MarkKind::Read if table == OUTBOX && is_count => Some(words::finds(&mark.label)),
            _ => None,
        }
    }
}
