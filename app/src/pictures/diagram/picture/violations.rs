//! Labels the entries that violated an invariant and those at which a protection took effect.

use model::journal::event::{Entry, Event};
use model::journal::verdict::{Judgement, Ruling, Verdict};
use model::spec::catalog::Catalog;
use model::view::fold::{LaneKind, Mark};

use super::{Drawing, half};
use crate::pictures::diagram::labels;
use crate::pictures::diagram::marks::{WORDS_PX, half_width, is_trouble};
use crate::pictures::diagram::shape::{Anchor, Fill, Ink, Point, Shape};

/// The width of these bold labels relative to the labels of marks.
const BOLD_TIMES: f64 = 1.22;
/// The horizontal padding of a label, both sides together.
const MARGIN_PX: f64 = 14.0;
/// The height of a label's background, in normal and in large type.
const HEIGHTS: [f64; 2] = [19.0, 24.0];
/// The distance by which a label starts left of its mark. Arcs to a replaced write leave the mark on that side.
const LEFT_PX: f64 = 14.0;
/// The gap between a lane's bar and a label below it. It clears a transaction's outline and its commit mark.
const BELOW_PX: f64 = 6.0;

/// Half the size of the frame around a violating mark.
const FRAME_R: f64 = 9.5;

/// The number of distances that are tried for a label, and the step between them.
const STEPS: usize = 8;
const STEP_PX: f64 = 8.0;
/// The cost of covering a mark. Covering a text costs 1.
const HIDDEN_WEIGHT: usize = 2;
/// The clearance around a mark.
const CLEAR_PX: f64 = 8.0;
/// The height of text above its baseline.
const WORDS_HIGH_PX: f64 = 9.0;
/// The cost of covering another violation's label.
const SIGN_WEIGHT: usize = 1_000;

/// The invariant that forbids reading a write that is later rolled back.
const NO_ABORTED_READ: &str = "no-aborted-read";
/// The invariant about lost messages.
const NO_EVENT_LOST: &str = "no-event-lost";
/// The width of the path of a message that was never sent.
const UNSENT_PX: f64 = 70.0;
/// The limit of that width, in entries.
const UNSENT_ENTRIES: f64 = 3.0;
const UNSENT_R: f64 = 6.0;

/// A broken invariant at the entry that broke it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Violation {
    /// The entry.
    pub seq: u64,
    /// A short name of the violation for each invariant.
    pub words: Vec<String>,
    /// Whether a missing message was never published.
    pub is_unsent: bool,
    /// The first action in the evidence, if the violation is not about an order or a message.
    pub origin: Option<u64>,
}

impl Violation {
    /// The violations in a verdict whose entries are loaded; `entries` are the run's first entries.
    pub fn of(verdict: &Verdict, catalog: &Catalog, entries: &[Entry]) -> Vec<Self> {
        let mut breaches: Vec<Self> = Vec::new();
        let broken = verdict.judgements.iter().filter(|judgement| judgement.ruling == Ruling::Broken);
        for judgement in broken {
            let card = catalog.invariant(&judgement.invariant);
            let (Some(seq), Some(card)) = (decisive(judgement, entries), card) else { continue };
            let is_unsent = judgement.invariant == NO_EVENT_LOST && !is_sent(judgement, entries);
            let has_operation =
                |seq: &u64| entry_at(entries, *seq).is_some_and(|entry| entry.operation.is_some());
            let origin = judgement
                .evidence
                .iter()
                .map(|piece| piece.seq)
                .find(has_operation)
                .filter(|_| !has_operation(&seq));
            match breaches.iter_mut().find(|breach| breach.seq == seq) {
                Some(breach) => {
                    breach.words.push(card.breach.clone());
                    breach.is_unsent |= is_unsent;
                }
                None => breaches.push(Self { seq, words: vec![card.breach.clone()], is_unsent, origin }),
            }
        }
        breaches
    }
}

/// The last action of an actor in the evidence; the final read only reveals the violation. For an aborted read it is the
/// read, not the rollback.
pub fn decisive(judgement: &Judgement, entries: &[Entry]) -> Option<u64> {
    let is_action = |entry: &Entry| {
        let is_rollback = matches!(entry.event, Event::RolledBack) && judgement.invariant == NO_ABORTED_READ;
        entry.actor.is_some() && !is_rollback
    };
    let seqs = judgement.evidence.iter().rev().map(|piece| piece.seq);
    seqs.into_iter().find(|seq| entry_at(entries, *seq).is_some_and(is_action))
}

fn entry_at(entries: &[Entry], seq: u64) -> Option<&Entry> {
    entries.get(usize::try_from(seq).ok()?.checked_sub(1)?)
}

/// Whether the evidence about an event includes its publication.
fn is_sent(judgement: &Judgement, entries: &[Entry]) -> bool {
    let mut evidence = judgement.evidence.iter().filter_map(|piece| entry_at(entries, piece.seq));
    evidence.any(|entry| matches!(entry.event, Event::Published { .. }))
}

/// A label for violations or protections, on its own background.
pub struct Badge {
    line: String,
    /// The width.
    pub w: f64,
    /// The height.
    pub h: f64,
}

impl Badge {
    /// Creates a label from as many of the names as fit into `room`, but at least one.
    pub fn fitting(words: &[String], room: f64, is_large: bool) -> Self {
        let width = |line: &str| 2.0 * half_width(line, is_large) * BOLD_TIMES + MARGIN_PX;
        let mut count = words.len();
        while count > 1 && width(&words[..count].join(", ")) > room {
            count -= 1;
        }
        let line = words[..count].join(", ");
        Self { w: width(&line), h: HEIGHTS[usize::from(is_large)], line }
    }

    /// Draws the label with its upper left corner at the given point.
    pub fn draw(&self, (x, y): Point, ink: Ink, out: &mut Vec<Shape>) {
        let Self { w, h, .. } = *self;
        out.push(Shape::Bar { x, y, w, h, ink, fill: Fill::Solid });
        out.push(Shape::heading((x + w / 2.0, y + h * 0.74), &self.line, Ink::Paper));
    }
}

impl<'a> Drawing<'a> {
    /// Returns an entry's mark, if it is visible.
    fn shown_mark(&self, seq: u64) -> Option<&'a Mark> {
        self.folded.mark_of(seq).filter(|mark| self.scale.shows(self.scale.x_of(mark), self.scale.x_of(mark)))
    }

    /// Draws the path that a message never took, to the last actor. Returns its end point and its width with the label.
    fn never_sent(&mut self, (x, y): Point) -> Option<(Point, f64)> {
        let to = self.folded.lanes.iter().rposition(|lane| lane.kind == LaneKind::Actor);
        let entry_px = self.scale.entry_px(self.folded);
        let right = UNSENT_PX.min(entry_px * UNSENT_ENTRIES);
        let (to_x, to_y) = (x + right, self.places.middle(to.unwrap_or_default()));
        if to_y <= y {
            return None;
        }
        let points = vec![(x + 8.0, y + 8.0), (to_x, to_y)];
        self.shapes.push(Shape::Line { points, ink: Ink::Trouble, width: 1.5, dashed: true });
        self.shapes.extend(Shape::cross((to_x, to_y), UNSENT_R, Ink::Trouble));
        let end = (to_x - UNSENT_R, to_y - HEIGHTS[0] / 2.0);
        if entry_px < WORDS_PX {
            return Some((end, 2.0 * UNSENT_R));
        }
        let (at, words) = ((to_x + 2.0 * UNSENT_R, to_y + 4.0), labels::NEVER_SENT.to_owned());
        let wide = 3.0 * UNSENT_R + 2.0 * half_width(&words, self.look.large);
        self.shapes.push(Shape::Text { at, words, ink: Ink::Trouble, anchor: Anchor::Start, large: false });
        Some((end, wide))
    }

    /// Labels the violations. While evidence is highlighted its numbers take their place, and only the paths of unsent
    /// messages remain.
    pub(super) fn breaches(&mut self) {
        let shows_evidence = !self.look.lit.is_empty();
        let mut taken = Vec::new();
        // No label of any violation may cover the end of such a path.
        for Violation { seq, .. } in self.look.breaches.iter().filter(|breach| breach.is_unsent) {
            if let Some(mark) =
                self.shown_mark(*seq).filter(|_| !shows_evidence || self.look.lit.contains(seq))
            {
                taken.extend(self.never_sent((self.scale.x_of(mark), self.places.middle(mark.lane))));
            }
        }
        for Violation { seq, words, .. } in self.look.breaches.iter().filter(|_| !shows_evidence) {
            let Some(mark) = self.shown_mark(*seq) else { continue };
            let middle = self.scale.x_of(mark);
            // Frame a mark that would otherwise look harmless.
            if !is_trouble(mark.kind) {
                let (x, y, w) = (middle - FRAME_R, self.places.middle(mark.lane) - FRAME_R, 2.0 * FRAME_R);
                self.shapes.push(Shape::Bar { x, y, w, h: w, ink: Ink::Trouble, fill: Fill::Outline });
            }
            self.place_label(words, mark, Ink::Trouble, &mut taken);
        }
    }

    /// Labels the steps at which a protection prevented harm.
    pub(super) fn saves(&mut self) {
        if !self.look.lit.is_empty() || self.has_histograms {
            return;
        }
        let mut taken = Vec::new();
        // If marks are close, several labels would push each other onto other lanes.
        let most = if self.scale.entry_px(self.folded) < WORDS_PX { 1 } else { self.look.saves.len() };
        for (seq, words) in self.look.saves.iter().take(most) {
            if let Some(mark) = self.shown_mark(*seq) {
                self.place_label(std::slice::from_ref(words), mark, Ink::Done, &mut taken);
            }
        }
    }

    /// Draws a label at a mark, away from the positions that other labels have taken.
    fn place_label(&mut self, words: &[String], mark: &Mark, ink: Ink, taken: &mut Vec<(Point, f64)>) {
        let at = (self.scale.x_of(mark), self.places.middle(mark.lane));
        let sign = Badge::fitting(words, self.look.width - at.0 + LEFT_PX, self.look.large);
        let (x, y) = self.best_position(at, mark.lane, &sign, taken);
        // A line connects the label to its mark, however far it had to move.
        let end = (at.0.clamp(x, x + sign.w), at.1.clamp(y, y + sign.h));
        let edge = (at.0, end.1.clamp(at.1 - CLEAR_PX, at.1 + CLEAR_PX));
        self.shapes.push(Shape::rule(edge, end, ink));
        taken.push(((x, y), sign.w));
        sign.draw((x, y), ink, &mut self.shapes);
    }

    /// Finds the place where a label covers no other label and the fewest marks and words, preferably directly below its
    /// mark. Each step away costs as much as a covered word, because a distant label seems to belong to another mark.
    fn best_position(&self, (x, y): Point, lane: usize, sign: &Badge, taken: &[(Point, f64)]) -> Point {
        let Badge { w, h, .. } = *sign;
        let near = half(self.places.lanes[lane].height) + BELOW_PX;
        let (mut least, mut best) = (usize::MAX, (x, y + near));
        for step in 0..STEPS {
            let far = near + step as f64 * STEP_PX;
            // Low lanes have no room between them: above or below its own lane, the label would lie on another.
            let (along, aside) = (y - h / 2.0, x + FRAME_R + LEFT_PX + step as f64 * STEP_PX);
            let is_low = self.places.lanes[lane].height < h + 2.0 * BELOW_PX;
            for (top, left) in [
                (y + far, x - LEFT_PX),
                (y - far - h, x - LEFT_PX),
                (y + far, x + LEFT_PX),
                (y + far, x - LEFT_PX - w),
                (y - far - h, x - 2.0 * LEFT_PX - w),
            ]
            .into_iter()
            .chain(is_low.then_some((along, aside)))
            {
                let left = left.min(self.look.width - w).max(self.gutter);
                let signs = taken
                    .iter()
                    .filter(|((x, y), other)| *x < left + w && left < x + other && (y - top).abs() < h + 2.0);
                let lanes = (0..self.places.lanes.len()).filter(|other| {
                    is_low && *other != lane && (top..top + h).contains(&self.places.middle(*other))
                });
                let hidden = signs.count() * SIGN_WEIGHT + lanes.count() * STEPS;
                let covered = hidden + self.covered((left, top), sign) + step;
                if covered < least && top >= self.top && top + h <= self.places.height {
                    (least, best) = (covered, (left, top));
                }
            }
        }
        best
    }

    /// Returns the cost of the marks and texts that a label would cover.
    fn covered(&self, (left, top): Point, sign: &Badge) -> usize {
        let (right, bottom) = (left + sign.w, top + sign.h);
        let marks = self.spots.iter().filter(|(_, (x, y))| {
            *x > left - CLEAR_PX && *x < right + CLEAR_PX && *y > top - CLEAR_PX && *y < bottom + CLEAR_PX
        });
        let words = self.shapes.iter().filter(|shape| match shape {
            Shape::Text { at: (x, y), words, anchor, .. } if *y > top && y - WORDS_HIGH_PX < bottom => {
                let half = half_width(words, self.look.large);
                let from = match anchor {
                    Anchor::Start => *x,
                    Anchor::Middle => x - half,
                    Anchor::End => x - 2.0 * half,
                };
                from < right && left < from + 2.0 * half
            }
            _ => false,
        });
        marks.count() * HIDDEN_WEIGHT + words.count()
    }
}
