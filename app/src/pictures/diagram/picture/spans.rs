//! Draws intervals: operations, transactions, leases, waits and pauses.

use model::view::fold::{Span, SpanKind};

use super::{Drawing, LETTER_PX, clip, half};
use crate::pictures::diagram::lanes::LaneBounds;
use crate::pictures::diagram::shape::{Anchor, Fill, Ink, Point, Shape};
use crate::pictures::diagram::{labels, marks};

/// The minimum half-height of a bar in which a pause is labelled.
pub(super) const LABELLED_HALF_HEIGHT_MIN: f64 = 13.0;
/// The shortest dashed line.
const DASH_PX: f64 = 12.0;
/// The minimum width of a wait or a pause that is drawn in a histogram, where it explains the missing columns.
const BESIDE_COLUMNS_PX: f64 = 24.0;
/// The minimum width of a bar with a truncated label.
const WORDS_PX: f64 = 64.0;
/// The minimum width of a transaction, unless entries are narrower.
const OPENED_PX: f64 = 12.0;

impl Drawing<'_> {
    pub(super) fn spans(&mut self) {
        for (lane, place) in self.places.lanes.clone().iter().enumerate() {
            let mut drawn = [f64::MIN; SpanKind::COUNT];
            // The total width for which a row was locked since its last bar.
            let mut locked = 0.0;
            let mut waits_to = f64::MIN;
            let standstill = self.folded.standstill(lane);
            for span in self.folded.lanes[lane].spans.iter().chain(&standstill) {
                let is_work = matches!(span.kind, SpanKind::Operation | SpanKind::Transaction);
                if self.has_histograms && is_work || span.kind == SpanKind::Uncommitted {
                    continue;
                }
                let (from, to) = self.scale.span(span, self.folded);
                let is_brief = self.has_histograms
                    && matches!(span.kind, SpanKind::Wait | SpanKind::Pause)
                    && to - from < BESIDE_COLUMNS_PX;
                if !self.scale.shows(from, to) || is_brief {
                    continue;
                }
                let (from, to) = (from.max(self.scale.left - 12.0), to.min(self.scale.right + 12.0));
                if span.kind == SpanKind::Lock {
                    locked += to - from;
                }
                // Skip a span that would fall on the same pixels as the previous one.
                let slot = &mut drawn[span.kind as usize];
                if to - *slot >= self.cell * 0.7 {
                    *slot = to;
                    if span.kind == SpanKind::Lock {
                        // In a histogram, a bar includes the skipped ones, so that a row that is always locked does not
                        // look free.
                        let from = if self.has_histograms { to - std::mem::take(&mut locked) } else { from };
                        let at = (from, place.lock());
                        self.spots.push((span.seq, at));
                        marks::lock(
                            at,
                            to - from,
                            &span.label,
                            Ink::Transaction,
                            self.look.large,
                            &mut self.shapes,
                        );
                        continue;
                    }
                    // A pause starts at the previous mark, so it is selected at its middle.
                    let x = if span.kind == SpanKind::Pause { f64::midpoint(from, to) } else { from };
                    self.spots
                        .extend((span.seq <= self.folded.seq).then_some((span.seq, (x, place.middle()))));
                    match span.kind {
                        SpanKind::Lease => self.lease(lane, span, (from, to)),
                        SpanKind::Wait => self.wait(span, (from, to), *place, &mut waits_to),
                        _ => self.span(span, (from, to), place.middle(), half(place.height)),
                    }
                }
            }
        }
        // Move all labels on top. In low lanes, they would lie under the bars or the lock of a neighbouring lane.
        let is_words = |shape: &Shape| matches!(shape, Shape::Text { .. });
        let (words, bars): (Vec<_>, Vec<_>) = self.shapes.drain(..).partition(is_words);
        self.shapes.extend(bars);
        self.shapes.extend(words);
    }

    /// Draws a wait. Consecutive waits share one label; `labelled_to` is the right end of the waits that have one.
    fn wait(&mut self, span: &Span, (from, to): (f64, f64), place: LaneBounds, labelled_to: &mut f64) {
        let (middle, half, room) = (place.middle(), half(place.height), to - from);
        let (y, w, h) = (middle - half * 0.6, room.max(2.0), half * 1.2);
        self.shapes.push(Shape::Bar { x: from, y, w, h, ink: Ink::Wait, fill: Fill::Hatch });
        // A truncated name is useless.
        let whole = [labels::short_wait(&span.label), labels::short_wait("")];
        let words = whole.iter().find(|words| room >= words.len() as f64 * LETTER_PX);
        let is_labelled = from <= *labelled_to + 1.0;
        if is_labelled || words.is_some() {
            *labelled_to = to;
        }
        if let Some(words) = words.filter(|words| !is_labelled || **words != whole[1]) {
            // Below a low lane, the label would seem to belong to the next lane.
            let y = if half >= LABELLED_HALF_HEIGHT_MIN { middle + half + 15.0 } else { middle + 4.0 };
            self.words(words, (from + 4.0, y), room, Ink::Text);
        }
    }

    fn span(&mut self, span: &Span, (from, to): (f64, f64), middle: f64, half: f64) {
        let (width, room) = ((to - from).max(2.0), to - from);
        let bar = |y: f64, h: f64, ink, fill| Shape::Bar { x: from, y, w: width, h, ink, fill };
        match span.kind {
            SpanKind::Operation => {
                self.shapes.push(bar(middle - half, 2.0 * half, Ink::Operation, Fill::Solid))
            }
            SpanKind::Transaction => {
                // A transaction that has just begun would otherwise look like a commit's stroke.
                let (y, w, h) = (
                    middle - half - 3.0,
                    width.max(self.scale.entry_px(self.folded).min(OPENED_PX)),
                    2.0 * half + 6.0,
                );
                self.shapes.push(Shape::Bar { x: from, y, w, h, ink: Ink::Transaction, fill: Fill::Outline });
            }
            SpanKind::Stall => {
                self.shapes.push(bar(middle - half * 0.6, half * 1.2, Ink::Trouble, Fill::Hatch));
                // The legend is more useful than a truncated label.
                if room >= span.label.len() as f64 * LETTER_PX {
                    // The label goes inside the bar. Below it, it would be beside the next lane's lease.
                    self.shapes.push(Shape::label((from + room / 2.0, middle + 4.0), &span.label, Ink::Text));
                }
            }
            // Each has its own function.
            SpanKind::Uncommitted | SpanKind::Lock | SpanKind::Lease | SpanKind::Wait => {}
            // A line that is too short for one dash and one gap would look like work.
            SpanKind::Pause if room < DASH_PX => {}
            SpanKind::Pause => {
                let points = vec![(from, middle), (to, middle)];
                self.shapes.push(Shape::Line { points, ink: Ink::Faint, width: 2.0, dashed: true });
                // In a low lane, the label would lie on the line.
                if half >= LABELLED_HALF_HEIGHT_MIN {
                    let at = (from + 10.0, middle + half - 3.0);
                    self.words(short_pause(&span.label), at, room - 16.0, Ink::Faint);
                }
            }
        }
    }

    fn words(&mut self, words: &str, at: Point, room: f64, ink: Ink) {
        let letters = (room / LETTER_PX) as usize;
        if room >= WORDS_PX.min(words.len() as f64 * LETTER_PX) && letters > 3 {
            let words = if words.len() <= letters { words.to_owned() } else { clip(words, letters) };
            self.shapes.push(Shape::Text { at, words, ink, anchor: Anchor::Start, large: false });
        }
    }
}

/// Shortens the label of a delay before a retry.
fn short_pause(label: &str) -> &str {
    if label.starts_with("waits") { "backs off" } else { label }
}
