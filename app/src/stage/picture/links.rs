//! Draws marks, the lines from marks to rows, and the arcs between marks.

use lab::fold::{Arc, LaneKind, Mark, MarkKind};

use super::columns::stands_alone;
use super::rings::RING_R;
use super::{Pen, half};
use crate::stage::marks::{self, CROWD_PX, RETRY_PX, Room};
use crate::stage::shape::{Anchor, Fill, Ink, Point, Shape};
use crate::words::stage as words;

/// The most message paths that are drawn in a dense diagram.
const FLIGHTS_MAX: usize = 30;
/// Of more arcs than these, those are drawn that something is said about, and one: the latest, in the end the first.
const ARCS_MAX: usize = 5;
/// Through more lanes than these, threads step back.
const LANES_MAX: usize = 12;
/// A call reaches the callee's bars from above.
const CALL_PX: f64 = 4.0;
/// The cross over a write that was lost: wider than its square, so that both are seen.
const CROSS_R: f64 = 11.0;
/// With at least so many pixels for each entry there is room for a word beside it.
const LOST_PX: f64 = 30.0;
/// How far a message passes by the marks of others.
const PASS_PX: f64 = 26.0;
/// The same as a share of the room that an entry has, where that is less.
const PASS_SHARE: f64 = 0.6;
/// A redelivery's path starts this far before the delivery.
const AGAIN_PX: f64 = 40.0;
/// From a row's line to the words for its fence.
const FENCE_PX: f64 = 16.0;
/// And from the dot on that line.
const BESIDE_DOT_PX: f64 = 4.0;
/// No more marks are looked at for one message or word: a frame must not read a long run.
const PASSED_MAX: usize = 400;

/// Whether it is the answer to an operation.
fn is_flag(kind: MarkKind) -> bool {
    matches!(kind, MarkKind::Done | MarkKind::NotDone | MarkKind::Unknown)
}

impl Pen<'_> {
    pub(super) fn marks(&mut self) {
        let entry_px = self.scale.entry_px(self.stage);
        // The last cell of each lane and kind; marks come in their order, so a cell that is left does not come again.
        let mut drawn = vec![i64::MIN; self.stage.lanes.len() * MarkKind::COUNT];
        let mut lines = self.lines();
        let mut on_top = Vec::new();
        for (number, mark) in self.stage.marks.iter().enumerate() {
            // Beside leases a number that stands alone would be read as a token.
            let is_bare = mark.kind == MarkKind::Retry && entry_px < RETRY_PX && self.stage.leases.is_used;
            if is_bare || self.is_in_a_column(mark) {
                continue;
            }
            let x = self.scale.x_of(mark);
            let at = (x, self.places.middle(mark.lane));
            if !self.scale.shows(x, x) {
                continue;
            }
            // One mark of a kind for each lane and cell: the eye could not tell more apart, nor a finger pick one.
            let cell = (x / self.cell) as i64;
            let last = &mut drawn[mark.lane * MarkKind::COUNT + mark.kind as usize];
            if *last == cell && !self.is_pointed_at(mark.seq) {
                continue;
            }
            *last = cell;
            self.spots.push((mark.seq, at));
            let is_told = self.is_pointed_at(mark.seq);
            if entry_px >= CROWD_PX || is_told {
                self.thread(mark, at, is_told);
            }
            let room = self.room(mark, entry_px);
            let is_on_row = self.stage.lanes[mark.lane].kind == LaneKind::Row;
            if is_on_row && mark.kind == MarkKind::Lost {
                // The broker had it: it was lost on its way out of the partition.
                let points = vec![(x - LOST_PX / 2.0, self.kept(mark.lane, mark).1), at];
                self.shapes.push(Shape::Line { points, ink: Ink::Trouble, width: 1.5, dashed: false });
            }
            let (words, lift) = self.said(number, x, &mut lines[mark.lane]).unzip();
            let (words, lift) = (words.as_deref(), lift.unwrap_or_default());
            let right = if is_flag(mark.kind) && entry_px >= CROWD_PX {
                self.next_on_lane(number).map_or(self.look.width, |next| self.scale.x_of(next)) - x
            } else {
                0.0
            };
            let out = if marks::is_trouble(mark.kind) { &mut on_top } else { &mut self.shapes };
            marks::draw(mark, at, Room { right, lift, ..room }, words, out);
        }
        self.shapes.append(&mut on_top);
    }

    fn is_in_a_column(&self, mark: &Mark) -> bool {
        self.is_counted
            && self.stage.lanes[mark.lane].kind == LaneKind::Actor
            && !stands_alone(mark.kind)
            && !self.is_pointed_at(mark.seq)
    }

    fn room(&self, mark: &Mark, entry_px: f64) -> Room {
        Room { entry_px, right: 0.0, half: half(self.places.lanes[mark.lane].height), lift: 0.0 }
    }

    /// While evidence is lit, everything else steps back behind a veil.
    pub(super) fn veil(&mut self) {
        if self.look.lit.is_empty() {
            return;
        }
        let (x, w, h) = (self.gutter, self.look.width - self.gutter, self.places.height);
        self.shapes.push(Shape::Bar { x, y: 0.0, w, h, ink: Ink::Veil, fill: Fill::Solid });
        self.shapes.append(&mut self.proven);
        self.flights(true);
        let entry_px = self.scale.entry_px(self.stage);
        for mark in self.look.lit.iter().filter_map(|&seq| self.stage.mark_of(seq)) {
            let at = (self.scale.x_of(mark), self.places.middle(mark.lane));
            if self.scale.shows(at.0, at.0) {
                self.thread(mark, at, true);
                marks::draw(mark, at, self.room(mark, entry_px), None, &mut self.shapes);
                // Above the ring.
                let spelled = self.spelled_out(mark, entry_px);
                let words = spelled.as_deref().or_else(|| marks::words(mark, entry_px)).unwrap_or_default();
                self.shapes.push(Shape::label((at.0, at.1 - RING_R - 5.0), words, Ink::Text));
            }
        }
        self.ends_lit();
    }

    /// What came of it all is a part of the evidence, once the final read is lit.
    fn ends_lit(&mut self) {
        let done = self.stage.marks.last().map_or(0, |mark| mark.seq);
        if self.look.lit.iter().any(|&seq| seq > done) {
            let ends = std::mem::take(&mut self.ends);
            self.shapes.extend(ends);
        }
    }

    /// The next mark on the lane of this one, if it is near.
    fn next_on_lane(&self, number: usize) -> Option<&Mark> {
        let lane = self.stage.marks[number].lane;
        self.stage.marks[number + 1..].iter().take(PASSED_MAX).find(|mark| mark.lane == lane)
    }

    /// Whether words that end there run into the flag of an answer that follows on their lane.
    pub(super) fn meets_flag(&self, number: usize, end: f64) -> bool {
        self.next_on_lane(number).is_some_and(|next| is_flag(next.kind) && self.scale.x_of(next) < end)
    }

    /// Whether the reader picked it, it is lit as evidence, it happens now, or something is said of it.
    fn is_pointed_at(&self, seq: u64) -> bool {
        let look = self.look;
        let is_said = || seq == self.now() || look.breaches.iter().any(|breach| breach.seq == seq);
        let is_said = || is_said() || look.saves.iter().any(|(saved, _)| *saved == seq);
        look.selected == Some(seq) || look.lit.contains(&seq) || look.lit.is_empty() && is_said()
    }

    /// The line between an actor and the row that it touched. Through many lanes these lines would be a lattice: only those
    /// stand out that something is said about.
    fn thread(&mut self, mark: &Mark, (x, y): Point, is_told: bool) {
        let Some(row) = mark.row_lane else { return };
        let place = self.places.lanes[row];
        let levels = &self.stage.lanes[row].levels;
        let after = levels.partition_point(|level| level.seq <= mark.seq);
        // A read is shown what is committed, or its snapshot, and the line has the latest write.
        let is_of_amount =
            mark.kind == MarkKind::Read && self.stage.rows.contains_key(&self.stage.lanes[row].name);
        let found = mark.label.parse().ok().filter(|_| is_of_amount);
        let level = match self.stage.lanes[row].kind {
            LaneKind::Row => {
                place.level(found.or_else(|| Some(levels[after.checked_sub(1)?].amount)).unwrap_or(0))
            }
            LaneKind::Actor => place.middle() - half(place.height) - CALL_PX,
        };
        let (ink, fill) = match mark.kind {
            MarkKind::Read => (Ink::Read, Fill::Outline),
            MarkKind::Write => (Ink::Write, Fill::Solid),
            MarkKind::BlindWrite => (Ink::Trouble, Fill::Solid),
            MarkKind::Conflict => (Ink::NotDone, Fill::Outline),
            // The message's path is drawn instead, from sender to receiver.
            MarkKind::Publish | MarkKind::Deliver | MarkKind::Ack => return,
            _ => (Ink::Faint, Fill::Outline),
        };
        let line_ink = if is_told || self.places.lanes.len() <= LANES_MAX { ink } else { Ink::Grid };
        self.shapes.push(Shape::rule((x, y), (x, level), line_ink));
        self.shapes.push(Shape::Circle { at: (x, level), r: 3.5, ink, fill });
        self.dots.push((mark.seq, (x, level)));
        if let Some(token) = self.stage.leases.fence(mark.seq) {
            // Inside the row's band, or above its line where that lies on the ground. To the right stands the amount.
            let y =
                if level + FENCE_PX <= place.ground() { level + FENCE_PX } else { level - FENCE_PX / 2.0 };
            let (words, ink, anchor) = (words::fence(token), Ink::Transaction, Anchor::End);
            let at =
                ((x - BESIDE_DOT_PX).max(self.gutter + 2.0 * marks::half_width(&words, self.look.large)), y);
            self.shapes.push(Shape::Text { at, words, ink, anchor, large: false });
        }
    }

    /// Messages on their way: where two of these lines cross, the order of arrival is not that of sending. All of them, or only
    /// those that are pointed at.
    pub(super) fn flights(&mut self, pointed_at: bool) {
        let is_crowd = pointed_at
            || self.scale.entry_px(self.stage) < CROWD_PX && self.stage.flights.len() > FLIGHTS_MAX;
        for flight in &self.stage.flights {
            let (Some(from), Some(to)) = (self.stage.marks.get(flight.from), self.stage.marks.get(flight.to))
            else {
                continue;
            };
            if is_crowd && !self.is_pointed_at(to.seq) {
                continue;
            }
            let (from_x, to_x) = (self.scale.x_of(from).max(self.scale.left - 8.0), self.scale.x_of(to));
            if !self.scale.shows(from_x, to_x) {
                continue;
            }
            let at = (to_x, self.places.middle(to.lane));
            // The publisher sent the message once; a redelivery starts at its partition.
            let again = to.row_lane.filter(|_| to.attempt > 1).map(|queue| self.kept(queue, to));
            let (points, dashed) = match again {
                Some(kept) => (vec![kept, at], true),
                None => (self.way(flight, [(from_x, self.places.middle(from.lane)), at]), false),
            };
            self.shapes.push(Shape::Line { points, ink: Ink::Message, width: 1.5, dashed });
        }
    }

    /// A message's position in its partition just before its delivery.
    fn kept(&self, queue: usize, to: &Mark) -> Point {
        let levels = &self.stage.lanes[queue].levels;
        let before = levels.partition_point(|level| level.seq < to.seq).checked_sub(1);
        let amount = before.map_or(0, |last| levels[last].amount);
        let back = AGAIN_PX.min(self.scale.entry_px(self.stage) * PASS_SHARE);
        (self.scale.x_of(to) - back, self.places.lanes[queue].level(amount))
    }

    /// From a write or a conflict to the write that it destroyed or that beat it. Without a veil an arc lies under the shapes
    /// from this place on: it would cut through their words.
    pub(super) fn arcs(&mut self, below_words: usize) {
        let is_crowd = !self.look.lit.is_empty() || self.stage.arcs.len() > ARCS_MAX;
        // What is said of a run that is over begins with the first of them.
        let shown = if self.stage.is_over { 0 } else { self.stage.arcs.len().saturating_sub(1) };
        for (number, arc) in self.stage.arcs.iter().enumerate() {
            let (Some(from), Some(to)) = (self.stage.marks.get(arc.from), self.stage.marks.get(arc.to))
            else {
                continue;
            };
            let is_shown = self.look.lit.is_empty() && number == shown;
            let is_told = !is_crowd || is_shown || self.is_pointed_at(from.seq);
            let (from_x, to_x) = (self.scale.x_of(from), self.scale.x_of(to).max(self.scale.left - 8.0));
            let (from_y, to_y) = (self.places.middle(from.lane), self.places.middle(to.lane));
            if is_told && self.look.lit.is_empty() && self.scale.shows(to_x, to_x) {
                self.thread(to, (to_x, to_y), true);
            }
            if from.kind == MarkKind::BlindWrite && (is_told || self.look.lit.is_empty()) {
                self.lost((to_x, to_y), is_told);
            }
            if !is_told || !self.scale.shows(from_x, from_x) {
                continue;
            }
            let (dx, dy) = (to_x - from_x, to_y - from_y);
            let far = dx.hypot(dy).max(1.0);
            // Both ends stay clear of their marks; the bend leaves the straight line to the threads.
            let (clear_x, clear_y) = (dx / far * 13.0, dy / far * 13.0);
            let place = if self.look.lit.is_empty() { below_words } else { self.shapes.len() };
            self.shapes.insert(
                place,
                Shape::Arrow {
                    from: (from_x + clear_x, from_y + clear_y),
                    via: (from_x + dx / 2.0 - dy * 0.18, from_y + dy / 2.0 + dx * 0.18),
                    to: (to_x - clear_x, to_y - clear_y),
                    ink: if from.kind == MarkKind::Conflict { Ink::NotDone } else { Ink::Trouble },
                },
            );
        }
    }

    /// Nothing is left of what was written here.
    fn lost(&mut self, (x, y): Point, is_told: bool) {
        let entry_px = self.scale.entry_px(self.stage);
        if entry_px < CROWD_PX || !self.scale.shows(x, x) {
            return;
        }
        self.shapes.extend(Shape::cross((x, y), CROSS_R, Ink::Trouble));
        if is_told && entry_px >= LOST_PX {
            self.shapes.push(Shape::label((x - CROSS_R - 14.0, y + 4.0), words::LOST, Ink::Trouble));
        }
    }

    /// A message's path, around the marks of other actors; a line through them would suggest that they processed it.
    fn way(&self, flight: &Arc, [from, to]: [Point; 2]) -> Vec<Point> {
        let marks = self.stage.marks.get(flight.from..=flight.to).unwrap_or_default();
        let (mut way, pass) = (vec![from], PASS_PX.min(self.scale.entry_px(self.stage) * PASS_SHARE));
        let lanes = marks.first().map_or(0, |mark| mark.lane)..marks.last().map_or(0, |mark| mark.lane);
        for lane in lanes.skip(1).filter(|_| marks.len() <= PASSED_MAX) {
            let y = self.places.middle(lane);
            let x = from.0 + (to.0 - from.0) * (y - from.1) / (to.1 - from.1);
            let of_lane = marks.iter().filter(|mark| mark.lane == lane).map(|mark| self.scale.x_of(mark));
            let near = of_lane.rev().find(|mark_x| (mark_x - x).abs() < pass);
            // Behind the mark if there is room before the message arrives, else before it.
            let beside = near.map(|near| if near + pass < to.0 { near + pass } else { near - pass });
            way.extend(beside.map(|x| (x, y - pass)));
        }
        way.push(to);
        way
    }
}
