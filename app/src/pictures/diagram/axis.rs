//! Computes the visible range of the time axis and maps moments to positions.

mod slices;

use model::view::fold::{FoldedRun, Mark, Span};

pub use slices::Slices;

/// The most entries for which a run starts on the axis of entries instead of the time axis.
pub const BY_ENTRY_MAX: usize = 200;
/// The most entries for which each entry gets extra width on the time axis.
pub const SPACED_MAX: usize = 1_000;
/// The minimum width of an entry. A run that would need less is shown only in part, because its marks would blur.
const ENTRY_PX_MIN: f64 = 7.0;
/// The width of a mark after zooming in on single steps.
const MARK_PX: f64 = 20.0;
/// A new run is drawn as if it had at least this many entries, so that its first marks do not jump around.
const ENTRIES_MIN: f64 = 14.0;
/// Replaces [`ENTRIES_MIN`] on an axis that is shorter than [`SHORT_PX`].
const ENTRIES_MIN_SHORT: f64 = 9.0;
const SHORT_PX: f64 = 300.0;
/// The minimum length of the time axis, in microseconds.
const TIME_US_MIN: f64 = 1_000.0;
/// The minimum distance between two lines of the time grid.
const CLOCK_PX: f64 = 64.0;
/// An upper bound of a run's duration, in microseconds.
const RUN_US_MAX: u64 = 1_000_000_000_000;
/// The deepest zoom.
const ZOOM_MAX: f64 = 10_000.0;

/// The unit of the horizontal axis.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Axis {
    /// Entries, evenly spaced, so that no marks collide.
    Entries,
    /// Run time. In a run of at most [`SPACED_MAX`] entries each entry also has a width, so that simultaneous entries
    /// appear side by side. The grid lines show how much time lies between them.
    Time,
}

/// The visible part of the run.
#[derive(Debug, Clone, Copy, PartialEq)]
pub enum Zoom {
    /// On the axis of entries: the whole run if its marks stay apart, or else its latest part. On the time axis: the
    /// whole run, because its latest moments alone say little. With a focus, marks stay apart on both axes.
    Auto,
    /// The whole run, however dense.
    Whole,
    /// A range, as fractions of the whole axis. Playback still scrolls it.
    Part(f64, f64),
    /// The whole run, on an axis that reaches at least this entry or run time. Compared runs share such an axis.
    Until(u64),
}

/// Maps the visible range of the axis to pixels.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Scale {
    /// The unit of the axis.
    pub axis: Axis,
    /// The first moment in view.
    pub from: f64,
    /// The last moment in view.
    pub to: f64,
    /// The x coordinate of the first moment.
    pub left: f64,
    /// The x coordinate of the last moment.
    pub right: f64,
    /// The zoom factor; 1 shows the whole run.
    pub times: f64,
    /// The visible range, as fractions of the whole axis.
    pub part: (f64, f64),
    /// The extra width of each entry on the time axis, in microseconds.
    entry_us: f64,
    /// On the axis of entries: the first of the closing entries, which have no marks and share one position.
    closing: u64,
}

impl Axis {
    /// Returns the axis on which a run with this many entries is easiest to read.
    pub fn best_for(entries: usize) -> Self {
        if entries <= BY_ENTRY_MAX { Self::Entries } else { Self::Time }
    }

    /// Returns the extra width of each entry on the time axis. All entries together get as much as the run's duration.
    fn entry_us(self, folded: &FoldedRun, zoom: Zoom) -> f64 {
        let is_short = (1..=SPACED_MAX as u64).contains(&folded.seq);
        // Compared runs share a clock, so only time may count.
        if self == Self::Entries || !is_short || matches!(zoom, Zoom::Until(_)) {
            return 0.0;
        }
        (folded.end_us as f64).max(TIME_US_MIN) / folded.seq as f64
    }
}

impl Zoom {
    /// Returns a zoom around an entry of a long run that shows as many marks as can be told apart at this width.
    pub fn around(folded: &FoldedRun, axis: Axis, seq: u64, width: f64) -> Self {
        let whole = Scale::of(folded, axis, Self::Whole, None, (0.0, width));
        let index = folded.marks.partition_point(|mark| mark.seq < seq);
        let beside = (width / MARK_PX / 2.0) as usize;
        let share = |index: usize| folded.marks.get(index).map_or(1.0, |mark| whole.x_of(mark) / width);
        let (before, here, after) =
            (share(index.saturating_sub(beside)), share(index), share(index + beside));
        // The denser side decides, because the other may span a pause.
        let half = match (index < beside, index + beside >= folded.marks.len()) {
            (true, _) => after - here,
            (_, true) => here - before,
            _ => f64::min(here - before, after - here),
        };
        let from = (here - half).max(0.0);
        Self::Part(from, from + 2.0 * half)
    }
}

impl Scale {
    /// Creates the scale for the pixels from `left` to `right`. It shows `focus` if there is one, or else the latest
    /// moment.
    pub fn of(
        folded: &FoldedRun,
        axis: Axis,
        zoom: Zoom,
        focus: Option<u64>,
        (left, right): (f64, f64),
    ) -> Self {
        let entry_us = axis.entry_us(folded, zoom);
        let closing = folded.closing.unwrap_or(u64::MAX);
        let least = if right - left < SHORT_PX { ENTRIES_MIN_SHORT } else { ENTRIES_MIN };
        let (first, last) = match axis {
            // Entry 1 is the header, which is not drawn.
            Axis::Entries => (2.0, (folded.seq.min(closing) as f64).max(least)),
            Axis::Time => (0.0, (folded.end_us as f64).max(TIME_US_MIN) + entry_us * folded.seq as f64),
        };
        let last = match zoom {
            Zoom::Until(until) => last.max(until as f64),
            _ => last,
        };
        let times = match zoom {
            Zoom::Auto if axis == Axis::Time && focus.is_none() => 1.0,
            Zoom::Auto => (folded.seq as f64 * ENTRY_PX_MIN / (right - left).max(1.0)).max(1.0),
            Zoom::Whole | Zoom::Until(_) => 1.0,
            Zoom::Part(from, to) => (to - from).max(f64::EPSILON).recip().clamp(1.0, ZOOM_MAX),
        };
        let whole = last - first;
        let length = whole / times;
        let part = (0.0, 1.0);
        let mut scale = Self { axis, from: first, to: last, left, right, times, part, entry_us, closing };
        let focus = focus.map(|seq| scale.moment(seq, at_us(folded, seq)));
        let (start, is_chosen) = match zoom {
            Zoom::Part(from, _) => ((first + whole * from).min(last - length), true),
            _ => (last - length, false),
        };
        // A range that the user chose stays as long as it contains the focus.
        let is_elsewhere = |focus: &f64| !(is_chosen && (start..=start + length).contains(focus));
        let centred = |focus: f64| (focus - length / 2.0).clamp(first, last - length);
        scale.from = focus.filter(is_elsewhere).map_or(start, centred);
        scale.to = scale.from + length;
        scale.part = ((scale.from - first) / whole, (scale.to - first) / whole);
        scale
    }

    /// Returns an entry's position in the units of the axis.
    fn moment(&self, seq: u64, at_us: u64) -> f64 {
        match self.axis {
            Axis::Entries => seq.min(self.closing) as f64,
            Axis::Time => at_us as f64 + self.entry_us * seq as f64,
        }
    }

    /// Returns an entry's x coordinate.
    pub fn at(&self, seq: u64, at_us: u64) -> f64 {
        self.x(self.moment(seq, at_us))
    }

    fn x(&self, moment: f64) -> f64 {
        let length = (self.to - self.from).max(f64::EPSILON);
        self.left + (moment - self.from) / length * (self.right - self.left)
    }

    /// Returns a mark's x coordinate.
    pub fn x_of(&self, mark: &Mark) -> f64 {
        self.at(mark.seq, mark.at_us)
    }

    /// Returns the x coordinates of a span's ends. An open span reaches to the latest moment of the run.
    pub fn span(&self, span: &Span, folded: &FoldedRun) -> (f64, f64) {
        let from = self.at(span.from_seq, span.from_us);
        let to = self.at(span.to_seq.unwrap_or(folded.seq), span.to_us.unwrap_or(folded.end_us));
        (from, to.max(from))
    }

    /// Whether any part of this range of x coordinates is visible.
    pub fn shows(&self, from_x: f64, to_x: f64) -> bool {
        to_x >= self.left && from_x <= self.right
    }

    /// Whether the axis is linear, which it is unless entries have extra width.
    pub fn is_even(&self) -> bool {
        self.entry_us == 0.0
    }

    /// Returns the visible lines of the time grid: round run times, each with its x coordinate.
    pub fn clock(&self, folded: &FoldedRun) -> Vec<(u64, f64)> {
        let mut lines = Vec::new();
        if self.axis == Axis::Entries {
            return lines;
        }
        let between_us = (self.to - self.from) / (self.right - self.left).max(1.0) * CLOCK_PX;
        let step_us = round_up(between_us);
        // Entries shift a moment to the right by at most their total width.
        let first = (self.from - self.entry_us * folded.seq as f64).max(0.0) as u64 / step_us;
        for count in first..=(self.to as u64).min(folded.end_us) / step_us {
            let at_us = count * step_us;
            // If entries have a width, all entries before a moment lie before its grid line.
            let seq = if self.entry_us > 0.0 { last_before(folded, at_us) } else { 0 };
            let x = self.at(seq, at_us);
            if self.shows(x, x) {
                lines.push((at_us, x));
            }
        }
        lines
    }

    /// Returns the average distance between two entries, in pixels.
    pub fn entry_px(&self, folded: &FoldedRun) -> f64 {
        let whole = (self.right - self.left) * self.times;
        match self.axis {
            Axis::Entries => whole / ((self.to - self.from) * self.times + 2.0),
            Axis::Time => whole / (folded.seq as f64).max(ENTRIES_MIN),
        }
    }
}

/// The smallest of 1, 2, 5, 10, 20, 50 and so on that is not below a length.
fn round_up(length_us: f64) -> u64 {
    let mut ten = 1;
    while ten < RUN_US_MAX {
        for round in [ten, 2 * ten, 5 * ten] {
            if round as f64 >= length_us {
                return round;
            }
        }
        ten *= 10;
    }
    ten
}

/// Returns the last entry before a run time that has a mark or ends a span.
fn last_before(folded: &FoldedRun, at_us: u64) -> u64 {
    let mut last = 0;
    for mark in &folded.marks {
        if mark.at_us < at_us {
            last = last.max(mark.seq);
        }
    }
    for lane in &folded.lanes {
        for span in &lane.spans {
            if span.to_us.is_some_and(|to_us| to_us < at_us) {
                last = last.max(span.to_seq.unwrap_or_default());
            }
        }
    }
    last
}

/// The run time of an entry, or of the next one that has a mark.
fn at_us(folded: &FoldedRun, seq: u64) -> u64 {
    let after = folded.marks.partition_point(|mark| mark.seq < seq);
    folded.marks.get(after).map_or(folded.end_us, |mark| mark.at_us)
}

#[cfg(test)]
mod tests {
    use model::view::fold::MarkKind;

    use super::*;

    fn folded(entries: u64) -> FoldedRun {
        let mut folded = FoldedRun::default();
        folded.seq = entries;
        folded.end_us = entries * 100;
        folded
    }

    fn scale(entries: u64, zoom: Zoom, focus: Option<u64>) -> Scale {
        Scale::of(&folded(entries), Axis::Entries, zoom, focus, (100.0, 800.0))
    }

    #[test]
    fn short_run_is_shown_whole() {
        let scale = scale(20, Zoom::Auto, None);
        assert_eq!((scale.x(2.0), scale.x(20.0)), (100.0, 800.0));
    }

    #[test]
    fn closing_entries_share_one_position() {
        let mut folded = folded(20);
        folded.closing = Some(17);
        let scale = Scale::of(&folded, Axis::Entries, Zoom::Auto, None, (100.0, 800.0));
        assert_eq!([17, 20].map(|seq| scale.at(seq, 0)), [800.0; 2]);
    }

    #[test]
    fn long_run_shows_its_latest_part() {
        let scale = scale(1_000, Zoom::Auto, None);
        assert_eq!(scale.to, 1_000.0);
        assert!(scale.from > 800.0, "{scale:?}");
        assert!(scale.entry_px(&folded(1_000)) >= ENTRY_PX_MIN - 0.01);
    }

    #[test]
    fn focus_is_visible() {
        for focus in [2, 40, 500, 990, 1_000] {
            let scale = scale(1_000, Zoom::Part(0.9, 0.95), Some(focus));
            let x = scale.x(focus as f64);
            assert!((99.9..=800.1).contains(&x), "{focus} lies at {x}");
        }
    }

    #[test]
    fn chosen_range_stays_while_it_has_the_focus() {
        let part = Zoom::Part(0.25, 0.5);
        assert_eq!(scale(1_000, part, None).part, (0.25, 0.5));
        assert_eq!(scale(1_000, part, Some(300)).part, (0.25, 0.5));
        let (from, to) = scale(1_000, part, Some(800)).part;
        assert!(from < 0.8 && 0.8 < to && (to - from - 0.25).abs() < 1e-9, "{from} {to}");
    }

    #[test]
    fn compared_runs_share_the_longest_axis() {
        let scale = Scale::of(&folded(10), Axis::Time, Zoom::Until(4_000), None, (0.0, 100.0));
        assert_eq!((scale.x(0.0), scale.x(1_000.0), scale.to), (0.0, 25.0, 4_000.0));
        let places = [20, 30].map(|entries| super::tests::scale(entries, Zoom::Until(30), None).x(20.0));
        assert_eq!(places[0], places[1]);
    }

    #[test]
    fn simultaneous_entries_are_spaced_out() {
        let mut folded = folded(4);
        let at_us = [0, 100, 100, 400];
        let mark = |(index, at_us): (usize, u64)| Mark {
            seq: index as u64 + 1,
            lane: 0,
            row_lane: None,
            at_us,
            kind: MarkKind::Note,
            label: "".into(),
            attempt: 1,
        };
        folded.marks = at_us.into_iter().enumerate().map(mark).collect();
        folded.end_us = 400;
        let scale = Scale::of(&folded, Axis::Time, Zoom::Auto, None, (0.0, 1_000.0));
        let places: Vec<f64> = folded.marks.iter().map(|mark| scale.x_of(mark)).collect();
        let [before, at_once, after] = [0, 1, 2].map(|index| places[index + 1] - places[index]);
        assert!(0.0 < at_once && at_once < before && before < after, "{places:?}");
    }

    #[test]
    fn empty_run_has_a_scale() {
        let scale = Scale::of(&FoldedRun::default(), Axis::Time, Zoom::Auto, Some(7), (0.0, 100.0));
        assert_eq!(scale.x(0.0), 0.0);
    }
}
