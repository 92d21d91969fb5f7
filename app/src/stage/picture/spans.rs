//! Draws intervals: operations, transactions, leases, waits and pauses.

use lab::fold::{Span, SpanKind};

use super::{LETTER_PX, Pen, clip, half};
use crate::stage::lanes::Place;
use crate::stage::marks;
use crate::stage::shape::{Anchor, Fill, Ink, Point, Shape};
use crate::words::stage as words;

/// Pauses are named in bars at least this high, from the middle to the edge.
pub(super) const PAUSE_WORDS_HALF: f64 = 13.0;
/// The shortest dashed line.
const DASH_PX: f64 = 12.0;
/// Among columns, a wait or a pause that lasts this long is drawn: it says why there are none.
const BESIDE_COLUMNS_PX: f64 = 24.0;
/// A bar needs this much room for words in it.
const WORDS_PX: f64 = 64.0;
/// How wide a transaction is at least, where entries have so much room.
const OPENED_PX: f64 = 12.0;

impl Pen<'_> {
    pub(super) fn spans(&mut self) {
        for (lane, place) in self.places.lanes.clone().iter().enumerate() {
            let mut drawn = [f64::MIN; SpanKind::COUNT];
            // For how many pixels a row was locked since its last bar.
            let mut locked = 0.0;
            let mut waits_to = f64::MIN;
            let standstill = self.stage.standstill(lane);
            for span in self.stage.lanes[lane].spans.iter().chain(&standstill) {
                let is_work = matches!(span.kind, SpanKind::Operation | SpanKind::Transaction);
                if self.is_counted && is_work || span.kind == SpanKind::Uncommitted {
                    continue;
                }
                let (from, to) = self.scale.span(span, self.stage);
                let is_brief = self.is_counted
                    && matches!(span.kind, SpanKind::Wait | SpanKind::Pause)
                    && to - from < BESIDE_COLUMNS_PX;
                if !self.scale.shows(from, to) || is_brief {
                    continue;
                }
                let (from, to) = (from.max(self.scale.left - 12.0), to.min(self.scale.right + 12.0));
                if span.kind == SpanKind::Lock {
                    locked += to - from;
                }
                // What would fall on the same pixels as the one before is not drawn again.
                let slot = &mut drawn[span.kind as usize];
                if to - *slot >= self.cell * 0.7 {
                    *slot = to;
                    if span.kind == SpanKind::Lock {
                        // Among columns a bar stands for those left out, too: a row that is always locked must not look free.
                        let from = if self.is_counted { to - std::mem::take(&mut locked) } else { from };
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
                    // A pause begins at the mark after which nothing was done: it is pressed on its own line.
                    let x = if span.kind == SpanKind::Pause { f64::midpoint(from, to) } else { from };
                    self.spots
                        .extend((span.seq <= self.stage.seq).then_some((span.seq, (x, place.middle()))));
                    match span.kind {
                        SpanKind::Lease => self.lease(lane, span, (from, to)),
                        SpanKind::Wait => self.wait(span, (from, to), *place, &mut waits_to),
                        _ => self.span(span, (from, to), place.middle(), half(place.height)),
                    }
                }
            }
        }
        // In low lanes the words of one would lie under the bars of the next, and the figures of a row under the lock above it.
        let is_words = |shape: &Shape| matches!(shape, Shape::Text { .. });
        let (words, bars): (Vec<_>, Vec<_>) = self.shapes.drain(..).partition(is_words);
        self.shapes.extend(bars);
        self.shapes.extend(words);
    }

    /// Waits that follow each other say "waits" once; `said_to` is where those end that have said it.
    fn wait(&mut self, span: &Span, (from, to): (f64, f64), place: Place, said_to: &mut f64) {
        let (middle, half, room) = (place.middle(), half(place.height), to - from);
        let (y, w, h) = (middle - half * 0.6, room.max(2.0), half * 1.2);
        self.shapes.push(Shape::Bar { x: from, y, w, h, ink: Ink::Wait, fill: Fill::Hatch });
        // Half a name says nothing.
        let whole = [words::short_wait(&span.label), words::short_wait("")];
        let words = whole.iter().find(|words| room >= words.len() as f64 * LETTER_PX);
        let is_said = from <= *said_to + 1.0;
        if is_said || words.is_some() {
            *said_to = to;
        }
        if let Some(words) = words.filter(|words| !is_said || **words != whole[1]) {
            // Below a low lane words would be read as the next one's.
            let y = if half >= PAUSE_WORDS_HALF { middle + half + 15.0 } else { middle + 4.0 };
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
                // One that has just begun would look like the stroke of a commit.
                let (y, w, h) = (
                    middle - half - 3.0,
                    width.max(self.scale.entry_px(self.stage).min(OPENED_PX)),
                    2.0 * half + 6.0,
                );
                self.shapes.push(Shape::Bar { x: from, y, w, h, ink: Ink::Transaction, fill: Fill::Outline });
            }
            SpanKind::Stall => {
                self.shapes.push(bar(middle - half * 0.6, half * 1.2, Ink::Trouble, Fill::Hatch));
                // The legend says it better than half a word.
                if room >= span.label.len() as f64 * LETTER_PX {
                    // In the bar: below it they would stand beside the lease of the next lane.
                    self.shapes.push(Shape::label((from + room / 2.0, middle + 4.0), &span.label, Ink::Text));
                }
            }
            // Each has its own function.
            SpanKind::Uncommitted | SpanKind::Lock | SpanKind::Lease | SpanKind::Wait => {}
            // Too short for one dash and one gap, a line would look like work.
            SpanKind::Pause if room < DASH_PX => {}
            SpanKind::Pause => {
                let points = vec![(from, middle), (to, middle)];
                self.shapes.push(Shape::Line { points, ink: Ink::Faint, width: 2.0, dashed: true });
                // In a low lane the words would lie on the line itself.
                if half >= PAUSE_WORDS_HALF {
                    let at = (from + 10.0, middle + half - 3.0);
                    self.words(words::short_pause(&span.label), at, room - 16.0, Ink::Faint);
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
