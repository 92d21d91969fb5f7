//! Explains a run's marks, drawing them with the same code as the diagram.

use leptos::prelude::*;
use model::view::fold::{FoldedRun, LaneKind, Mark, MarkKind, SpanKind};

use super::Painter;
use crate::labs::state::replay::Replay;
use crate::pictures::diagram::marks::{self, MarkSpace};
use crate::pictures::diagram::picture::{Picture, View, stands_alone};
use crate::pictures::diagram::shape::{Fill, Ink, Point, Shape};
use crate::pictures::diagram::svg::PictureSvg;
use crate::pictures::diagram::{labels, map};
use crate::platform::reactive::{Each, piece};

/// The legend of the bars: first those on an actor's lane, then those on a row's.
const SPAN_LEGEND: [&str; 7] = [
    "operation",
    "open transaction",
    "waits",
    "process pause",
    "lease; the holder is not notified when it expires. Dashed: it may have expired",
    "uncommitted write",
    "lock in PostgreSQL, held until the transaction ends or fails",
];
/// The legend of a lock in a run on SQLite.
const DATABASE_LOCK: &str = "lock, held until the transaction ends or fails; SQLite locks all rows at once";
/// The note below a map.
const MAP_KEY: &str = "The rings and the bold arrow show the current step.";
/// Follows that note if the boxes are too small for labels.
const CROWD_KEY: &str =
    " A tinted box is working, a hatched box is blocked or paused, and a plain box is idle.";

/// The legend's bar for each kind of span: its colour, its fill and half its height.
const SPAN_BARS: [(SpanKind, Ink, Fill, f64); 7] = [
    (SpanKind::Operation, Ink::Operation, Fill::Solid, ROOM.half),
    (SpanKind::Transaction, Ink::Transaction, Fill::Outline, ROOM.half),
    (SpanKind::Wait, Ink::Wait, Fill::Hatch, ROOM.half),
    (SpanKind::Stall, Ink::Trouble, Fill::Hatch, ROOM.half),
    (SpanKind::Lease, Ink::Transaction, Fill::Solid, 2.0),
    (SpanKind::Uncommitted, Ink::Row, Fill::Hatch, ROOM.half),
    (SpanKind::Lock, Ink::Transaction, Fill::Solid, 6.0),
];
/// The size of one drawn mark, in CSS pixels.
const WIDTH: f64 = 30.0;
const HEIGHT: f64 = 30.0;
/// The position of a mark in its picture. It is a little low, because some marks have a label above.
const MIDDLE: Point = (WIDTH / 2.0, HEIGHT / 2.0 + 3.0);
/// Enough space for a whole mark, but not for a label beside it.
const ROOM: MarkSpace = MarkSpace { entry_px: 20.0, right: 0.0, half: 8.0, lift: 0.0 };

/// Explains the kinds of mark that the run has had so far.
#[component]
pub fn Legend(
    /// The run.
    replay: Replay,
    /// The painter of the run's diagram.
    painter: Painter,
) -> impl IntoView {
    let signs = Memo::new(move |_| {
        let is_counted = painter.is_counted();
        replay.with_folded(|folded| LegendItems::of(folded, is_counted)).unwrap_or_default()
    });
    let items = piece(move || signs.get().told(replay.view.get()));
    view! { <ul class="legend" aria-label=labels::LEGEND>{items}</ul> }
}

/// The kinds of mark and span that a run's diagram contains.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct LegendItems {
    kinds: Vec<MarkKind>,
    /// Whether each kind of span in [`SPAN_BARS`] occurs.
    has_span_kind: [bool; SPAN_BARS.len()],
    has_messages: bool,
    has_broker: bool,
    has_outbox: bool,
    /// Whether the run's database is SQLite, with its one lock.
    has_one_lock: bool,
    /// Whether a map has too many boxes to show text in them.
    has_crowd: bool,
}

impl LegendItems {
    /// Collects the kinds that occur in a folded run. With `is_counted`, those in histograms are left out; they have their
    /// own legend.
    pub fn of(folded: &FoldedRun, is_counted: bool) -> Self {
        let mut kinds: Vec<MarkKind> = Vec::new();
        let mut seen = [false; MarkKind::COUNT];
        for mark in &folded.marks {
            if !std::mem::replace(&mut seen[mark.kind as usize], true)
                && (!is_counted || stands_alone(mark.kind))
            {
                kinds.push(mark.kind);
            }
        }
        let lasts = |kind| folded.lanes.iter().flat_map(|lane| &lane.spans).any(|span| span.kind == kind);
        let is_among_columns =
            |kind| matches!(kind, SpanKind::Lease | SpanKind::Uncommitted | SpanKind::Lock);
        Self {
            kinds,
            has_span_kind: SPAN_BARS.map(|(kind, ..)| (!is_counted || is_among_columns(kind)) && lasts(kind)),
            has_messages: folded.has_messages(),
            has_broker: folded.count(MarkKind::Publish) > 0,
            has_outbox: folded.outbox.ever() > 0,
            has_one_lock: folded.has_one_lock,
            has_crowd: folded.lanes.iter().filter(|lane| lane.kind == LaneKind::Actor).count() > map::CROWD,
        }
    }

    /// Renders each kind with its meaning, as list items.
    pub fn told(self, view: View) -> impl IntoView {
        let Self { kinds, has_span_kind, has_messages, has_broker, has_outbox, has_one_lock, has_crowd } =
            self;
        let has_map = view == View::Map;
        let key = if has_map { map::key(MIDDLE, has_broker, has_outbox) } else { Vec::new() };
        let key = key.into_iter().map(|(shapes, meaning)| legend_item(picture(shapes), meaning)).each();
        let about_map = has_map.then(|| view! { <li>{MAP_KEY}{has_crowd.then_some(CROWD_KEY)}</li> });
        // A map explains itself in text; the marks belong to the lanes.
        let kinds = if has_map { Vec::new() } else { kinds };
        let told = kinds.into_iter().filter_map(|kind| Some((kind, mark_text(kind, has_messages)?)));
        let bars = (0..SPAN_BARS.len()).filter(|place| has_span_kind[*place] && !has_map);
        let bar_text = |place: usize| match SPAN_BARS[place].0 {
            SpanKind::Lock if has_one_lock => DATABASE_LOCK,
            _ => SPAN_LEGEND[place],
        };
        let bars = bars.map(|place| (bar_picture(SPAN_BARS[place]), bar_text(place)));
        let items = told.map(|(kind, meaning)| (of_mark(kind), meaning)).chain(bars);
        let items = items.map(|(picture, meaning)| legend_item(picture, meaning));
        (items.each(), about_map, key)
    }
}

fn legend_item(picture: Picture, meaning: &'static str) -> impl IntoView {
    view! {
        <li>
            <span aria-hidden="true">
                <PictureSvg picture label=String::new() />
            </span>
            {meaning}
        </li>
    }
}

fn of_mark(kind: MarkKind) -> Picture {
    let mark = Mark { seq: 0, lane: 0, row_lane: None, at_us: 0, kind, label: "2".into(), attempt: 1 };
    let mut shapes = Vec::new();
    marks::draw(&mark, MIDDLE, ROOM, None, &mut shapes);
    picture(shapes)
}

fn bar_picture((_, ink, fill, half): (SpanKind, Ink, Fill, f64)) -> Picture {
    let (x, y) = (2.0, MIDDLE.1 - half);
    picture(vec![Shape::Bar { x, y, w: WIDTH - 2.0 * x, h: 2.0 * half, ink, fill }])
}

fn picture(shapes: Vec<Shape>) -> Picture {
    Picture::plain(WIDTH, HEIGHT, shapes)
}

/// A mark's meaning in the legend; `None` if it needs no explanation.
fn mark_text(kind: MarkKind, has_messages: bool) -> Option<&'static str> {
    Some(match kind {
        MarkKind::Read => "read",
        MarkKind::Write => "write",
        MarkKind::BlindWrite if has_messages => "write over a newer version",
        MarkKind::BlindWrite => "write that loses an update",
        MarkKind::Conflict => "conflict: nothing written",
        MarkKind::Refused => "refused",
        MarkKind::Insufficient if has_messages => "unchanged",
        MarkKind::Insufficient => "too few: nothing written",
        MarkKind::Retry => "next attempt",
        MarkKind::Commit => "commit",
        MarkKind::Rollback => "rollback",
        MarkKind::Done => "succeeded",
        MarkKind::NotDone => "rejected or failed",
        MarkKind::Unknown => "outcome unknown",
        MarkKind::Publish => "publish",
        MarkKind::Deliver => "delivery",
        MarkKind::Call => "call",
        MarkKind::Answer => "response",
        MarkKind::Ack => "acknowledged",
        MarkKind::Nack => "nack",
        MarkKind::PutAside => "dead-lettered or stuck",
        MarkKind::Lost => "message or response lost",
        MarkKind::Unreached => "unreachable",
        MarkKind::Crash => "crash",
        MarkKind::Stall => "resumes",
        MarkKind::Idle => "nothing to do",
        MarkKind::Note => "note",
        MarkKind::Begin | MarkKind::Wait => return None,
    })
}
