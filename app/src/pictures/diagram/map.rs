//! Draws the map of a run at one moment, from the clients on the left to the stored data on the right.
//!
//! Actors, tables, partitions and rows are boxes in columns. The latest step is an arrow between two boxes, so during
//! playback the arrows follow a message's path.

mod boxes;
mod columns;
mod faults;
mod layout;
mod lock_service;
mod text;

pub(super) use boxes::is_partition;

use model::spec::names::OUTBOX;
use model::view::fold::{FoldedRun, Lane, LaneKind, Mark, MarkKind, SpanKind};

pub use self::boxes::key;
use self::columns::{Column, grouped};
pub use self::layout::CROWD;
use self::layout::layout_of;
use super::marks::half_width;
use super::picture::{DiagramOptions, Picture};
use super::shape::{Ink, Point, Shape};
use super::svg::arrow_head;

/// The content of a row that does not exist.
pub(crate) const NO_ROW: &str = "no row";

/// The gap between boxes in a column, and the margin around the map.
const GAP: f64 = 10.0;
/// The gap between a box and the lines that end at it.
const EDGE_PX: f64 = 3.0;
/// The line height of an arrow's label.
const LINE_PX: f64 = 14.0;
/// Below this width, the columns are stacked.
const STACK_BELOW_PX: f64 = 620.0;
/// The height of a box, normally and in a crowded column.
const HEIGHTS: [f64; 2] = [62.0, 30.0];
/// The number of recent marks that are read to find which actor touches what; a frame must not read a whole long run.
const RECENT_MARKS_MAX: usize = 2_000;
/// The most paths that are drawn.
const PATHS_MAX: usize = 64;
/// With more paths than this, they are drawn fainter and without arrowheads.
const ARROWS_MAX: usize = 16;

/// The positions of all boxes and headings.
#[derive(Clone)]
struct Layout {
    /// The box of each lane, and after them that of the lock service, if it is used.
    frames: Vec<Frame>,
    /// The total height.
    height: f64,
    /// Each column, with the position of its heading.
    headings: Vec<(Point, Column)>,
    /// The position of the first box of each column that is still empty.
    vacant: Vec<Frame>,
    /// The position of the broker's first box.
    broker: Option<Frame>,
}

/// The position, size and style of a box.
#[derive(Debug, Clone, Copy, PartialEq)]
struct Frame {
    x: f64,
    y: f64,
    w: f64,
    h: f64,
    /// Whether the box has space only for its name.
    is_compact: bool,
    /// Whether its text is in large type.
    is_large: bool,
    /// Whether the columns are stacked.
    is_stacked: bool,
}

impl Frame {
    fn middle(&self) -> Point {
        (self.x + self.w / 2.0, self.y + self.h / 2.0)
    }

    fn holds(&self, (x, y): Point) -> bool {
        (self.x..=self.x + self.w).contains(&x) && (self.y..=self.y + self.h).contains(&y)
    }

    /// Returns the point at which a line to another box leaves this one. That is on the side that faces the other
    /// column, so that the line crosses no box of its own column. Within a column, it is on the line between the two
    /// centres.
    fn edge(&self, other: &Self) -> Point {
        let (x, y) = self.middle();
        if self.is_stacked && other.y != self.y {
            let leaning = x + ((other.middle().0 - x) / 4.0).clamp(-self.w / 3.0, self.w / 3.0);
            return (leaning, if other.y > self.y { self.y + self.h + EDGE_PX } else { self.y - EDGE_PX });
        }
        if other.x > self.x + self.w {
            return (self.x + self.w + EDGE_PX, y);
        }
        if other.x + other.w < self.x {
            return (self.x - EDGE_PX, y);
        }
        let (to_x, to_y) = other.middle();
        let (dx, dy) = (to_x - x, to_y - y);
        let share = |half: f64, by: f64| if by == 0.0 { f64::INFINITY } else { half / by.abs() };
        let times = share(self.w / 2.0 + EDGE_PX, dx).min(share(self.h / 2.0 + EDGE_PX, dy)).min(1.0);
        (x + dx * times, y + dy * times)
    }
}

/// Draws the map of a folded run.
pub fn draw(folded: &FoldedRun, look: &DiagramOptions) -> Picture {
    let Layout { frames, height, headings, vacant, broker } = layout_of(folded, look);
    let mut shapes = Vec::new();
    faults::outages(folded, &frames, broker, &mut shapes);
    vacant.iter().for_each(|frame| boxes::vacant(*frame, folded.is_over, &mut shapes));
    // At the end all actors are idle, unless a step is selected or caused a violation.
    let is_at_rest =
        folded.is_over && look.selected.is_none() && look.lit.is_empty() && look.breaches.is_empty();
    let current = current_mark(folded, look)
        .filter(|_| !is_at_rest || look.now.is_some_and(|now| folded.mark_of(now).is_some()))
        .filter(|_| !has_no_actor(folded, look));
    paths(folded, &frames, is_at_rest && current.is_none(), &mut shapes);
    // An actor is drawn as crashed at its crash entry, even if it has restarted since.
    let dead = current.as_ref().filter(|mark| mark.kind == MarkKind::Crash).map(|mark| mark.lane);
    let (of_lanes, of_service) = frames.split_at(folded.lanes.len());
    for (lane, frame) in of_lanes.iter().enumerate() {
        boxes::draw(folded, lane, *frame, dead == Some(lane), &mut shapes);
    }
    of_service.iter().for_each(|frame| lock_service::draw(folded, *frame, &mut shapes));
    let step = match thinking_actor(folded, look)
        .or_else(|| finally_read_row(folded, look))
        .and_then(|lane| frames.get(lane))
    {
        Some(frame) => {
            boxes::ring(*frame, Ink::Lit, &mut shapes);
            None
        }
        None => current.as_ref().and_then(|mark| step(folded, mark, &frames, &mut shapes)),
    };
    // Drawn over the step's rings and arrow, which would cross out the names.
    shapes.extend(headings.into_iter().map(|(at, column)| column.head(at, folded, look)));
    for (lane, frame) in of_lanes.iter().enumerate() {
        boxes::holder(folded, lane, *frame, &mut shapes);
    }
    if let Some(broker) = broker {
        // On another message's arrow, the cross would seem to belong to that message.
        if current.as_ref().is_none_or(|mark| mark.kind != MarkKind::Publish) {
            faults::never_sent(folded, look, &frames, broker, &mut shapes);
        }
        current.iter().for_each(|mark| faults::unreached(mark, &frames, broker, &mut shapes));
    }
    faults::breaches(folded, look, &frames, &mut shapes);
    let last = last_marks(folded);
    let area = |(lane, frame): (usize, &Frame)| {
        Some((last[lane]?, (frame.x, frame.y), (frame.x + frame.w, frame.y + frame.h)))
    };
    let areas = frames.iter().enumerate().filter_map(area).collect();
    Picture {
        width: look.width,
        height,
        part: (0.0, 1.0),
        columns: None,
        shapes,
        spots: step.into_iter().collect(),
        dots: Vec::new(),
        areas,
    }
}

/// A thin line between boxes that interacted, drawn below the boxes. If there are few, arrows show the flow of work: from a
/// partition or the outbox to its reader, and otherwise from caller to callee.
fn paths(folded: &FoldedRun, frames: &[Frame], is_at_rest: bool, out: &mut Vec<Shape>) {
    let outbox = folded.lane(OUTBOX);
    let mut paths: Vec<([usize; 2], bool)> = Vec::new();
    for mark in folded.marks.iter().rev().take(RECENT_MARKS_MAX) {
        let Some(ends) = other_end(folded, mark).map(|row| [mark.lane, row]) else { continue };
        let is_inbound =
            mark.kind == MarkKind::Deliver || mark.kind == MarkKind::Read && mark.row_lane == outbox;
        match paths.iter().position(|(known, _)| *known == ends) {
            Some(place) => paths[place].1 |= is_inbound,
            None if paths.len() < PATHS_MAX => paths.push((ends, is_inbound)),
            None => {}
        }
    }
    let are_few = paths.len() <= ARROWS_MAX;
    for ([actor, row], is_inbound) in paths {
        let [from, to] = if is_inbound { [row, actor] } else { [actor, row] }.map(|lane| frames[lane]);
        let (from, to) = (from.edge(&to), to.edge(&from));
        out.push(Shape::rule(from, to, if are_few { Ink::Faint } else { Ink::Grid }));
        // While a step is shown, only its own arrow has a head.
        if are_few && is_at_rest {
            out.extend(arrow_head(from, to).map(|barb| Shape::rule(barb, to, Ink::Faint)));
        }
    }
}

/// Returns the box that a step involves besides its actor's.
fn other_end(folded: &FoldedRun, mark: &Mark) -> Option<usize> {
    mark.row_lane.or_else(|| lock_service::place(folded).filter(|_| folded.leases.answered(mark.seq)))
}

/// Whether the current entry has no actor: it starts or ends an outage, or is the final read.
fn has_no_actor(folded: &FoldedRun, look: &DiagramOptions) -> bool {
    let current = look.selected.or(look.lit.last().copied()).or(look.now);
    let mut moments = folded.outages.iter().flat_map(|outage| [Some(outage.from), outage.until]).flatten();
    let is_closing = folded.closing.is_some() && current >= folded.closing && !folded.is_over;
    is_closing || moments.any(|(seq, _)| Some(seq) == current)
}

/// Returns, for each box, the latest entry that involves it, among the last [`MARKS_LOOKED_AT`] marks.
fn last_marks(folded: &FoldedRun) -> Vec<Option<u64>> {
    let mut last = vec![None; folded.lanes.len() + 1];
    for mark in folded.marks.iter().rev().take(RECENT_MARKS_MAX) {
        for lane in std::iter::once(mark.lane).chain(other_end(folded, mark)) {
            last[lane].get_or_insert(mark.seq);
        }
    }
    last
}

/// Returns the actor whose current step has no mark and touches nothing.
fn thinking_actor(folded: &FoldedRun, look: &DiagramOptions) -> Option<usize> {
    let now = look.now.filter(|_| look.selected.is_none() && look.lit.is_empty() && !folded.is_over)?;
    let does_it = |lane: &Lane| lane.kind == LaneKind::Actor && lane.last_seq == now;
    folded.mark_of(now).is_none().then(|| folded.lanes.iter().position(does_it)).flatten()
}

/// Returns the row that the evidence is about, once the highlight has reached the final read.
fn finally_read_row(folded: &FoldedRun, look: &DiagramOptions) -> Option<usize> {
    let last = *look.lit.last()?;
    folded.marks.last().filter(|mark| mark.seq < last)?;
    look.lit.iter().rev().find_map(|seq| folded.mark_of(*seq)?.row_lane)
}

/// The mark of the selected step, or else of the latest. A response goes to its actor's caller; if there is none and the
/// response is the violation, its cause is shown.
fn current_mark(folded: &FoldedRun, look: &DiagramOptions) -> Option<Mark> {
    // In a finished run, the last step is seldom the one that matters.
    let broke = look.breaches.first().filter(|_| folded.is_over).map(|breach| breach.seq);
    let pointed = look.selected.or(look.lit.last().copied()).or(broke).or(look.now);
    let shown = pointed.and_then(|seq| folded.mark_of(seq)).or(folded.marks.last())?;
    if !matches!(shown.kind, MarkKind::Done | MarkKind::NotDone) {
        return Some(Mark { row_lane: other_end(folded, shown), ..shown.clone() });
    }
    let before = || folded.marks.iter().rev().take(RECENT_MARKS_MAX).filter(|mark| mark.seq < shown.seq);
    let mut calls = before().filter(|mark| mark.kind == MarkKind::Call && mark.row_lane == Some(shown.lane));
    // Only if the response is the violation; otherwise the step before it would look like a further step.
    let own =
        || before().filter(|mark| mark.lane == shown.lane).take_while(|mark| mark.kind != MarkKind::Begin);
    let cause = || own().find(|mark| mark.row_lane.is_some() && broke == Some(shown.seq));
    let Some(call) = calls.next() else { return Some(cause().unwrap_or(shown).clone()) };
    // If several actors have called, the mark does not say which one the response is for.
    let caller = calls.all(|other| other.lane == call.lane).then_some(call.lane);
    Some(Mark { row_lane: caller, ..shown.clone() })
}

/// Draws a step as an arrow between two boxes and returns the arrow's midpoint, or as a ring if it involves only one
/// box.
fn step(folded: &FoldedRun, mark: &Mark, frames: &[Frame], out: &mut Vec<Shape>) -> Option<(u64, Point)> {
    let is_of_lease = folded.leases.answered(mark.seq);
    let is_granted = is_of_lease
        && folded.lanes[mark.lane]
            .spans
            .iter()
            .rev()
            .any(|span| span.seq == mark.seq && span.kind == SpanKind::Lease);
    let actor = frames.get(mark.lane)?;
    let Some(other) = mark.row_lane.and_then(|lane| frames.get(lane)) else {
        boxes::ring(*actor, Ink::Lit, out);
        return None;
    };
    let is_inbound = matches!(mark.kind, MarkKind::Read | MarkKind::Deliver | MarkKind::Answer) || is_granted;
    let (from, to) = if is_inbound { (other, actor) } else { (actor, other) };
    let (from, to) = (from.edge(to), to.edge(from));
    let ink = match mark.kind {
        MarkKind::Read => Ink::Read,
        MarkKind::Publish | MarkKind::Deliver | MarkKind::Nack | MarkKind::Call | MarkKind::Answer => {
            Ink::Message
        }
        MarkKind::Ack => Ink::Done,
        MarkKind::BlindWrite | MarkKind::PutAside => Ink::Trouble,
        MarkKind::Conflict | MarkKind::Refused => Ink::NotDone,
        MarkKind::Unreached => Ink::Trouble,
        MarkKind::Wait if is_of_lease => Ink::Wait,
        _ if is_of_lease => Ink::Transaction,
        _ => Ink::Write,
    };
    let via = ((from.0 + to.0) / 2.0, (from.1 + to.1) / 2.0);
    out.push(Shape::Arrow { from, via, to, ink });
    boxes::ring(*actor, ink, out);
    boxes::ring(*other, ink, out);
    let is_level = (from.1 - to.1).abs() < actor.h / 2.0;
    let room = if is_level { (from.0 - to.0).abs() + 2.0 * EDGE_PX } else { f64::INFINITY };
    label(super::marks::in_short(mark), via, room, actor, out);
    Some((mark.seq, via))
}

/// Labels a step above the middle of its arrow. A label that is wider than `room`, the gap between the boxes, is
/// wrapped. If that is not enough, it goes below the boxes.
fn label(words: &str, (x, y): Point, room: f64, actor: &Frame, out: &mut Vec<Shape>) {
    let fits = |words: &str| 2.0 * half_width(words, actor.is_large) <= room;
    let mut put = |y: f64, words: &str| out.push(Shape::label((x, y), words, Ink::Text));
    if fits(words) {
        return put(y - LINE_PX / 2.0, words);
    }
    let spaces = words.bytes().enumerate().filter(|(_, letter)| *letter == b' ');
    let mut halves = spaces.map(|(at, _)| (&words[..at], &words[at + 1..]));
    match halves.find(|(first, second)| fits(first) && fits(second)) {
        Some((first, second)) => {
            put(y - 1.5 * LINE_PX, first);
            put(y - LINE_PX / 2.0, second);
        }
        // In a crowded column, the next box is directly below.
        None if actor.is_compact => put(actor.y + actor.h - EDGE_PX, words),
        None => put(actor.y + actor.h + EDGE_PX + LINE_PX, words),
    }
}

#[cfg(test)]
mod tests;
