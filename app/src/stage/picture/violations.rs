//! Labels the entries that violated an invariant and those at which a protection took effect.

use lab::catalog::Catalog;
use lab::event::{Entry, Event};
use lab::fold::{LaneKind, Mark};
use lab::verdict::{Judgement, Ruling, Verdict};

use super::{Pen, half};
use crate::stage::marks::{WORDS_PX, half_width, is_trouble};
use crate::stage::shape::{Anchor, Fill, Ink, Point, Shape};
use crate::words::stage as words;

/// How much wider the letters of these words are than those above marks.
const BOLD_TIMES: f64 = 1.22;
/// Room beside the words, on both sides together.
const MARGIN_PX: f64 = 14.0;
/// How high they are with their ground: usually, and in large type.
const HEIGHTS: [f64; 2] = [19.0, 24.0];
/// How far the words begin left of the mark: arrows to what was written over come from there.
const LEFT_PX: f64 = 14.0;
/// From a lane's bar to the words under it: a transaction's outline and the mark of its end stand out of the bar.
const BELOW_PX: f64 = 6.0;

/// Half of the frame around a mark that broke something.
const FRAME_R: f64 = 9.5;

/// How often a sign looks for a better place, and how much further away each time.
const STEPS: usize = 8;
const STEP_PX: f64 = 8.0;
/// A mark that is hidden counts as much as so many words.
const HIDDEN_WEIGHT: usize = 2;
/// What a mark takes around it.
const CLEAR_PX: f64 = 8.0;
/// How far words stand above their base line.
const WORDS_HIGH_PX: f64 = 9.0;
/// To cover another sign is worse than to cover so many marks.
const SIGN_WEIGHT: usize = 1_000;

/// The invariant that is about reads of what was rolled back afterwards.
const NO_ABORTED_READ: &str = "no-aborted-read";
/// The invariant about lost messages.
const NO_EVENT_LOST: &str = "no-event-lost";
/// How far to the right a message that was never sent would have gone, and half the cross there.
const UNSENT_PX: f64 = 70.0;
/// The same in entries, where they have less room.
const UNSENT_ENTRIES: f64 = 3.0;
const UNSENT_R: f64 = 6.0;

/// A broken invariant at the entry that broke it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Breach {
    /// The entry.
    pub seq: u64,
    /// What is the matter: a word or two for each invariant.
    pub words: Vec<String>,
    /// Whether a missing message was never published.
    pub is_unsent: bool,
    /// The first action in the evidence, if the violation is not about an order or a message.
    pub origin: Option<u64>,
}

impl Breach {
    /// The violations in a verdict whose entries are loaded; `entries` are the run's first entries.
    pub fn of(verdict: &Verdict, catalog: &Catalog, entries: &[Entry]) -> Vec<Self> {
        let mut breaches: Vec<Self> = Vec::new();
        let broken = verdict.judgements.iter().filter(|judgement| judgement.ruling == Ruling::Broken);
        for judgement in broken {
            let card = catalog.invariant(&judgement.invariant);
            let (Some(seq), Some(card)) = (decisive(judgement, entries), card) else { continue };
            let is_unsent = judgement.invariant == NO_EVENT_LOST && !is_sent(judgement, entries);
            let is_about = |seq: &u64| entry_at(entries, *seq).is_some_and(|entry| entry.operation.is_some());
            let origin =
                judgement.evidence.iter().map(|piece| piece.seq).find(is_about).filter(|_| !is_about(&seq));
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
    let is_it = |entry: &Entry| {
        let is_taken_back =
            matches!(entry.event, Event::RolledBack) && judgement.invariant == NO_ABORTED_READ;
        entry.actor.is_some() && !is_taken_back
    };
    let seqs = judgement.evidence.iter().rev().map(|piece| piece.seq);
    seqs.into_iter().find(|seq| entry_at(entries, *seq).is_some_and(is_it))
}

fn entry_at(entries: &[Entry], seq: u64) -> Option<&Entry> {
    entries.get(usize::try_from(seq).ok()?.checked_sub(1)?)
}

/// Whether the evidence about an event includes its publication.
fn is_sent(judgement: &Judgement, entries: &[Entry]) -> bool {
    let mut evidence = judgement.evidence.iter().filter_map(|piece| entry_at(entries, piece.seq));
    evidence.any(|entry| matches!(entry.event, Event::Published { .. }))
}

/// A label for violations, on its own background.
pub struct Sign {
    line: String,
    /// How wide it is.
    pub w: f64,
    /// How high it is.
    pub h: f64,
}

impl Sign {
    /// As many words as there is room for, one at least.
    pub fn fitting(words: &[String], room: f64, is_large: bool) -> Self {
        let width = |line: &str| 2.0 * half_width(line, is_large) * BOLD_TIMES + MARGIN_PX;
        let mut count = words.len();
        while count > 1 && width(&words[..count].join(", ")) > room {
            count -= 1;
        }
        let line = words[..count].join(", ");
        Self { w: width(&line), h: HEIGHTS[usize::from(is_large)], line }
    }

    /// Puts it up, with its upper left corner at a place.
    pub fn draw(&self, (x, y): Point, ink: Ink, out: &mut Vec<Shape>) {
        let Self { w, h, .. } = *self;
        out.push(Shape::Bar { x, y, w, h, ink, fill: Fill::Solid });
        out.push(Shape::heading((x + w / 2.0, y + h * 0.74), &self.line, Ink::Paper));
    }
}

impl<'a> Pen<'a> {
    /// The mark of an entry, if it lies in the part that is shown.
    fn shown_mark(&self, seq: u64) -> Option<&'a Mark> {
        self.stage.mark_of(seq).filter(|mark| self.scale.shows(self.scale.x_of(mark), self.scale.x_of(mark)))
    }

    /// Draws the path that a message never took, to the last actor. Returns its end point and its width with the label.
    fn never_sent(&mut self, (x, y): Point) -> Option<(Point, f64)> {
        let to = self.stage.lanes.iter().rposition(|lane| lane.kind == LaneKind::Actor);
        let entry_px = self.scale.entry_px(self.stage);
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
        let (at, words) = ((to_x + 2.0 * UNSENT_R, to_y + 4.0), words::NEVER_SENT.to_owned());
        let wide = 3.0 * UNSENT_R + 2.0 * half_width(&words, self.look.large);
        self.shapes.push(Shape::Text { at, words, ink: Ink::Trouble, anchor: Anchor::Start, large: false });
        Some((end, wide))
    }

    /// Evidence that is lit has numbers in the same place, and its sentences; the way that a message did not go is a part of it.
    pub(super) fn breaches(&mut self) {
        let is_proof = !self.look.lit.is_empty();
        let mut taken = Vec::new();
        // No label of any violation may cover the end of such a path.
        for Breach { seq, .. } in self.look.breaches.iter().filter(|breach| breach.is_unsent) {
            if let Some(mark) = self.shown_mark(*seq).filter(|_| !is_proof || self.look.lit.contains(seq)) {
                taken.extend(self.never_sent((self.scale.x_of(mark), self.places.middle(mark.lane))));
            }
        }
        for Breach { seq, words, .. } in self.look.breaches.iter().filter(|_| !is_proof) {
            let Some(mark) = self.shown_mark(*seq) else { continue };
            let middle = self.scale.x_of(mark);
            // What looks like any other mark, and is not.
            if !is_trouble(mark.kind) {
                let (x, y, w) = (middle - FRAME_R, self.places.middle(mark.lane) - FRAME_R, 2.0 * FRAME_R);
                self.shapes.push(Shape::Bar { x, y, w, h: w, ink: Ink::Trouble, fill: Fill::Outline });
            }
            self.put_up(words, mark, Ink::Trouble, &mut taken);
        }
    }

    /// Labels the steps at which a protection prevented harm.
    pub(super) fn saves(&mut self) {
        if !self.look.lit.is_empty() || self.is_counted {
            return;
        }
        let mut taken = Vec::new();
        // Where marks stand close, several signs would push each other onto the lanes of others.
        let most = if self.scale.entry_px(self.stage) < WORDS_PX { 1 } else { self.look.saves.len() };
        for (seq, words) in self.look.saves.iter().take(most) {
            if let Some(mark) = self.shown_mark(*seq) {
                self.put_up(std::slice::from_ref(words), mark, Ink::Done, &mut taken);
            }
        }
    }

    /// A sign at a mark, clear of the places that other signs have taken.
    fn put_up(&mut self, words: &[String], mark: &Mark, ink: Ink, taken: &mut Vec<(Point, f64)>) {
        let at = (self.scale.x_of(mark), self.places.middle(mark.lane));
        let sign = Sign::fitting(words, self.look.width - at.0 + LEFT_PX, self.look.large);
        let (x, y) = self.clear_place(at, mark.lane, &sign, taken);
        // A line says whose it is, however far it had to give way.
        let end = (at.0.clamp(x, x + sign.w), at.1.clamp(y, y + sign.h));
        let edge = (at.0, end.1.clamp(at.1 - CLEAR_PX, at.1 + CLEAR_PX));
        self.shapes.push(Shape::rule(edge, end, ink));
        taken.push(((x, y), sign.w));
        sign.draw((x, y), ink, &mut self.shapes);
    }

    /// Finds the place where a label covers no other label and the fewest marks and words, preferably directly below its
    /// mark. Each step away costs as much as a covered word, because a distant label seems to belong to another mark.
    fn clear_place(&self, (x, y): Point, lane: usize, sign: &Sign, taken: &[(Point, f64)]) -> Point {
        let Sign { w, h, .. } = *sign;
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

    /// How much of what is drawn a sign would hide.
    fn covered(&self, (left, top): Point, sign: &Sign) -> usize {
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
