//! Draws marks, the lines from marks to rows, and the arcs between marks.

use model::view::fold::{Arc, LaneKind, Mark, MarkKind};

use super::columns::stands_alone;
use super::rings::RING_R;
use super::{Drawing, half};
use crate::pictures::diagram::marks::{self, CROWD_PX, MarkSpace, RETRY_PX};
use crate::pictures::diagram::shape::{Anchor, Fill, Ink, Point, Shape};

/// The most message paths that are drawn in a dense diagram.
const FLIGHTS_MAX: usize = 30;
/// With more arcs than this, only the emphasized ones are drawn, and one more: the latest, or in a finished run the
/// first.
const ARCS_MAX: usize = 5;
/// With more lanes than this, the lines from marks to rows are fainter.
const LANES_MAX: usize = 12;
/// A call reaches the callee's bars from above.
const CALL_PX: f64 = 4.0;
/// Half the size of the cross over a lost write. It is wider than the write's square, so that both are visible.
const CROSS_R: f64 = 11.0;
/// The minimum width of an entry at which a lost write is labelled.
const LOST_PX: f64 = 30.0;
/// The distance at which a message's path passes the marks of other actors.
const PASS_PX: f64 = 26.0;
/// The limit of that distance, as a fraction of an entry's width.
const PASS_SHARE: f64 = 0.6;
/// A redelivery's path starts this far before the delivery.
const REDELIVERY_PX: f64 = 40.0;
/// The vertical distance from a row's line to the label of its fencing token.
const FENCE_PX: f64 = 16.0;
/// The horizontal distance from the dot on that line to the label.
const BESIDE_DOT_PX: f64 = 4.0;
/// The most marks that are read for one message or label, because a frame must not scan a long run.
const SCANNED_MARKS_MAX: usize = 400;

/// Whether the mark is an operation's result.
fn is_flag(kind: MarkKind) -> bool {
    matches!(kind, MarkKind::Done | MarkKind::NotDone | MarkKind::Unknown)
}

impl Drawing<'_> {
    pub(super) fn marks(&mut self) {
        let entry_px = self.scale.entry_px(self.folded);
        // The last cell drawn for each lane and kind. Marks are in order, so an earlier cell never comes again.
        let mut drawn = vec![i64::MIN; self.folded.lanes.len() * MarkKind::COUNT];
        let mut lines = self.lines();
        let mut on_top = Vec::new();
        for (number, mark) in self.folded.marks.iter().enumerate() {
            // Beside leases, a bare number would look like a fencing token.
            let is_bare = mark.kind == MarkKind::Retry && entry_px < RETRY_PX && self.folded.leases.is_used;
            if is_bare || self.is_in_a_column(mark) {
                continue;
            }
            let x = self.scale.x_of(mark);
            let at = (x, self.places.middle(mark.lane));
            if !self.scale.shows(x, x) {
                continue;
            }
            // Draw one mark of a kind per lane and cell. More could not be told apart or selected.
            let cell = (x / self.cell) as i64;
            let last = &mut drawn[mark.lane * MarkKind::COUNT + mark.kind as usize];
            if *last == cell && !self.is_emphasized(mark.seq) {
                continue;
            }
            *last = cell;
            self.spots.push((mark.seq, at));
            let is_emphasized = self.is_emphasized(mark.seq);
            if entry_px >= CROWD_PX || is_emphasized {
                self.line_to_row(mark, at, is_emphasized);
            }
            let room = self.room(mark, entry_px);
            let is_on_row = self.folded.lanes[mark.lane].kind == LaneKind::Row;
            if is_on_row && mark.kind == MarkKind::Lost {
                // The broker had the message, and lost it on the way out of the partition.
                let points = vec![(x - LOST_PX / 2.0, self.queue_position(mark.lane, mark).1), at];
                self.shapes.push(Shape::Line { points, ink: Ink::Trouble, width: 1.5, dashed: false });
            }
            let (words, lift) = self.label_of(number, x, &mut lines[mark.lane]).unzip();
            let (words, lift) = (words.as_deref(), lift.unwrap_or_default());
            let right = if is_flag(mark.kind) && entry_px >= CROWD_PX {
                self.next_on_lane(number).map_or(self.look.width, |next| self.scale.x_of(next)) - x
            } else {
                0.0
            };
            let out = if marks::is_trouble(mark.kind) { &mut on_top } else { &mut self.shapes };
            marks::draw(mark, at, MarkSpace { right, lift, ..room }, words, out);
        }
        self.shapes.append(&mut on_top);
    }

    fn is_in_a_column(&self, mark: &Mark) -> bool {
        self.has_histograms
            && self.folded.lanes[mark.lane].kind == LaneKind::Actor
            && !stands_alone(mark.kind)
            && !self.is_emphasized(mark.seq)
    }

    fn room(&self, mark: &Mark, entry_px: f64) -> MarkSpace {
        MarkSpace { entry_px, right: 0.0, half: half(self.places.lanes[mark.lane].height), lift: 0.0 }
    }

    /// Dims everything with a veil while evidence is highlighted, and draws the evidence again on top.
    pub(super) fn veil(&mut self) {
        if self.look.lit.is_empty() {
            return;
        }
        let (x, w, h) = (self.gutter, self.look.width - self.gutter, self.places.height);
        self.shapes.push(Shape::Bar { x, y: 0.0, w, h, ink: Ink::Veil, fill: Fill::Solid });
        self.shapes.append(&mut self.proven);
        self.flights(true);
        let entry_px = self.scale.entry_px(self.folded);
        for mark in self.look.lit.iter().filter_map(|&seq| self.folded.mark_of(seq)) {
            let at = (self.scale.x_of(mark), self.places.middle(mark.lane));
            if self.scale.shows(at.0, at.0) {
                self.line_to_row(mark, at, true);
                marks::draw(mark, at, self.room(mark, entry_px), None, &mut self.shapes);
                // Above the ring.
                let spelled = self.spelled_out(mark, entry_px);
                let words = spelled.as_deref().or_else(|| marks::words(mark, entry_px)).unwrap_or_default();
                self.shapes.push(Shape::label((at.0, at.1 - RING_R - 5.0), words, Ink::Text));
            }
        }
        self.highlight_totals();
    }

    /// Draws the rows' totals above the veil, once the final read is highlighted.
    fn highlight_totals(&mut self) {
        let done = self.folded.marks.last().map_or(0, |mark| mark.seq);
        if self.look.lit.iter().any(|&seq| seq > done) {
            let ends = std::mem::take(&mut self.ends);
            self.shapes.extend(ends);
        }
    }

    /// Returns the next mark on the same lane, if it is near.
    fn next_on_lane(&self, number: usize) -> Option<&Mark> {
        let lane = self.folded.marks[number].lane;
        self.folded.marks[number + 1..].iter().take(SCANNED_MARKS_MAX).find(|mark| mark.lane == lane)
    }

    /// Whether a label that ends at `end` would overlap a flag that follows on its lane.
    pub(super) fn meets_flag(&self, number: usize, end: f64) -> bool {
        self.next_on_lane(number).is_some_and(|next| is_flag(next.kind) && self.scale.x_of(next) < end)
    }

    /// Whether an entry is selected, highlighted, current, or labelled as a violation or a protection.
    fn is_emphasized(&self, seq: u64) -> bool {
        let look = self.look;
        let is_labelled = || seq == self.now() || look.breaches.iter().any(|breach| breach.seq == seq);
        let is_labelled = || is_labelled() || look.saves.iter().any(|(saved, _)| *saved == seq);
        look.selected == Some(seq) || look.lit.contains(&seq) || look.lit.is_empty() && is_labelled()
    }

    /// Draws the line between an actor and the row that it touched. With many lanes the lines would form a lattice, so
    /// only the emphasized ones are coloured.
    fn line_to_row(&mut self, mark: &Mark, (x, y): Point, is_emphasized: bool) {
        let Some(row) = mark.row_lane else { return };
        let place = self.places.lanes[row];
        let levels = &self.folded.lanes[row].levels;
        let after = levels.partition_point(|level| level.seq <= mark.seq);
        // A read sees the committed amount or its snapshot, whereas the row's line shows the latest write.
        let is_of_amount =
            mark.kind == MarkKind::Read && self.folded.rows.contains_key(&self.folded.lanes[row].name);
        let found = mark.label.parse().ok().filter(|_| is_of_amount);
        let level = match self.folded.lanes[row].kind {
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
        let line_ink = if is_emphasized || self.places.lanes.len() <= LANES_MAX { ink } else { Ink::Grid };
        self.shapes.push(Shape::rule((x, y), (x, level), line_ink));
        self.shapes.push(Shape::Circle { at: (x, level), r: 3.5, ink, fill });
        self.dots.push((mark.seq, (x, level)));
        if let Some(token) = self.folded.leases.fence(mark.seq) {
            // The label goes inside the row's band, or above the line if that is at zero. The amount is to its right.
            let y =
                if level + FENCE_PX <= place.ground() { level + FENCE_PX } else { level - FENCE_PX / 2.0 };
            let (words, ink, anchor) = (fence(token), Ink::Transaction, Anchor::End);
            let at =
                ((x - BESIDE_DOT_PX).max(self.gutter + 2.0 * marks::half_width(&words, self.look.large)), y);
            self.shapes.push(Shape::Text { at, words, ink, anchor, large: false });
        }
    }

    /// Draws the paths of all messages, or only of the emphasized ones. Two paths cross if the messages arrived out of
    /// order.
    pub(super) fn flights(&mut self, only_emphasized: bool) {
        let is_crowd = only_emphasized
            || self.scale.entry_px(self.folded) < CROWD_PX && self.folded.flights.len() > FLIGHTS_MAX;
        for flight in &self.folded.flights {
            let (Some(from), Some(to)) =
                (self.folded.marks.get(flight.from), self.folded.marks.get(flight.to))
            else {
                continue;
            };
            if is_crowd && !self.is_emphasized(to.seq) {
                continue;
            }
            let (from_x, to_x) = (self.scale.x_of(from).max(self.scale.left - 8.0), self.scale.x_of(to));
            if !self.scale.shows(from_x, to_x) {
                continue;
            }
            let at = (to_x, self.places.middle(to.lane));
            // The publisher sent the message once; a redelivery starts at its partition.
            let again = to.row_lane.filter(|_| to.attempt > 1).map(|queue| self.queue_position(queue, to));
            let (points, dashed) = match again {
                Some(queue_position) => (vec![queue_position, at], true),
                None => (self.message_path(flight, [(from_x, self.places.middle(from.lane)), at]), false),
            };
            self.shapes.push(Shape::Line { points, ink: Ink::Message, width: 1.5, dashed });
        }
    }

    /// A message's position in its partition just before its delivery.
    fn queue_position(&self, queue: usize, to: &Mark) -> Point {
        let levels = &self.folded.lanes[queue].levels;
        let before = levels.partition_point(|level| level.seq < to.seq).checked_sub(1);
        let amount = before.map_or(0, |last| levels[last].amount);
        let back = REDELIVERY_PX.min(self.scale.entry_px(self.folded) * PASS_SHARE);
        (self.scale.x_of(to) - back, self.places.lanes[queue].level(amount))
    }

    /// Draws an arc from each blind write or conflict to the write that it replaced or lost against. Without a veil,
    /// arcs are inserted at the index `below_words`, so that they do not cut through labels.
    pub(super) fn arcs(&mut self, below_words: usize) {
        let is_crowd = !self.look.lit.is_empty() || self.folded.arcs.len() > ARCS_MAX;
        // The explanation of a finished run starts with the first arc.
        let shown = if self.folded.is_over { 0 } else { self.folded.arcs.len().saturating_sub(1) };
        for (number, arc) in self.folded.arcs.iter().enumerate() {
            let (Some(from), Some(to)) = (self.folded.marks.get(arc.from), self.folded.marks.get(arc.to))
            else {
                continue;
            };
            let is_shown = self.look.lit.is_empty() && number == shown;
            let is_emphasized = !is_crowd || is_shown || self.is_emphasized(from.seq);
            let (from_x, to_x) = (self.scale.x_of(from), self.scale.x_of(to).max(self.scale.left - 8.0));
            let (from_y, to_y) = (self.places.middle(from.lane), self.places.middle(to.lane));
            if is_emphasized && self.look.lit.is_empty() && self.scale.shows(to_x, to_x) {
                self.line_to_row(to, (to_x, to_y), true);
            }
            if from.kind == MarkKind::BlindWrite && (is_emphasized || self.look.lit.is_empty()) {
                self.lost((to_x, to_y), is_emphasized);
            }
            if !is_emphasized || !self.scale.shows(from_x, from_x) {
                continue;
            }
            let (dx, dy) = (to_x - from_x, to_y - from_y);
            let far = dx.hypot(dy).max(1.0);
            // Both ends stay clear of their marks. The bend keeps the arc off the straight lines to the rows.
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

    /// Crosses out a write that was lost.
    fn lost(&mut self, (x, y): Point, is_emphasized: bool) {
        let entry_px = self.scale.entry_px(self.folded);
        if entry_px < CROWD_PX || !self.scale.shows(x, x) {
            return;
        }
        self.shapes.extend(Shape::cross((x, y), CROSS_R, Ink::Trouble));
        if is_emphasized && entry_px >= LOST_PX {
            self.shapes.push(Shape::label((x - CROSS_R - 14.0, y + 4.0), "lost", Ink::Trouble));
        }
    }

    /// A message's path, around the marks of other actors; a line through them would suggest that they processed it.
    fn message_path(&self, flight: &Arc, [from, to]: [Point; 2]) -> Vec<Point> {
        let marks = self.folded.marks.get(flight.from..=flight.to).unwrap_or_default();
        let (mut message_path, pass) =
            (vec![from], PASS_PX.min(self.scale.entry_px(self.folded) * PASS_SHARE));
        let lanes = marks.first().map_or(0, |mark| mark.lane)..marks.last().map_or(0, |mark| mark.lane);
        for lane in lanes.skip(1).filter(|_| marks.len() <= SCANNED_MARKS_MAX) {
            let y = self.places.middle(lane);
            let x = from.0 + (to.0 - from.0) * (y - from.1) / (to.1 - from.1);
            let of_lane = marks.iter().filter(|mark| mark.lane == lane).map(|mark| self.scale.x_of(mark));
            let near = of_lane.rev().find(|mark_x| (mark_x - x).abs() < pass);
            // Pass to the right of the mark if that is before the delivery, and otherwise to its left.
            let beside = near.map(|near| if near + pass < to.0 { near + pass } else { near - pass });
            message_path.extend(beside.map(|x| (x, y - pass)));
        }
        message_path.push(to);
        message_path
    }
}

/// Labels a raised fencing token on a row.
fn fence(token: i64) -> String {
    format!("fence {token}")
}
