//! Draws outages, unsent messages and violations on the map.

use model::journal::event::OutageTarget;
use model::view::fold::{FoldedRun, Mark, MarkKind, PROVIDER};

use super::boxes::around;
use super::{Column, Frame, GAP, STACK_BELOW_PX, grouped};
use crate::pictures::diagram::labels;
use crate::pictures::diagram::picture::{Badge, DiagramOptions, Violation};
use crate::pictures::diagram::shape::{Ink, Point, Shape};

/// The gap between an unreachable box and the dashed line around it.
const OUTLINE_GAP_PX: f64 = 3.0;
/// Half the size of the cross at which a failed path ends.
const CROSS_R: f64 = 6.0;
/// The fraction of the path that is drawn for a message that was never sent.
const UNSENT_SHARE: f64 = 0.7;

/// Draws a dashed line around each unreachable box.
pub(super) fn outages(folded: &FoldedRun, frames: &[Frame], broker: Option<Frame>, out: &mut Vec<Shape>) {
    let provider = folded.lane(PROVIDER);
    for (column, lanes) in grouped(folded) {
        if column.port().and_then(|port| folded.outage(port)).is_none() {
            continue;
        }
        let is_inside = |place: &&usize| **place < folded.lanes.len() && Some(**place) != provider;
        let vacant = broker.filter(|_| column == Column::Broker && lanes.is_empty());
        for frame in lanes.iter().filter(is_inside).map(|place| frames[*place]).chain(vacant) {
            out.push(Shape::Line {
                points: around(frame, OUTLINE_GAP_PX),
                ink: Ink::Trouble,
                width: 2.5,
                dashed: true,
            });
        }
    }
}

/// Draws the path to the broker of a message that was never sent.
pub(super) fn never_sent(
    folded: &FoldedRun,
    look: &DiagramOptions,
    frames: &[Frame],
    broker: Frame,
    out: &mut Vec<Shape>,
) {
    let is_shown =
        |breach: &&Violation| breach.is_unsent && (look.lit.is_empty() || look.lit.contains(&breach.seq));
    let mark = look.breaches.iter().find(is_shown).and_then(|breach| folded.mark_of(breach.seq));
    let Some(sender) = mark.and_then(|mark| frames.get(mark.lane)) else { return };
    failed_path(*sender, broker, labels::NEVER_SENT, frames, out);
}

/// Draws the failed path to the broker, if this step could not reach it.
pub(super) fn unreached(mark: &Mark, frames: &[Frame], broker: Frame, out: &mut Vec<Shape>) {
    if mark.kind == MarkKind::Unreached && mark.label.contains(OutageTarget::Broker.name()) {
        failed_path(frames[mark.lane], broker, "", frames, out);
    }
}

/// Draws a path that ends in a cross before the broker.
fn failed_path(sender: Frame, broker: Frame, label: &str, frames: &[Frame], out: &mut Vec<Shape>) {
    let (from, to) = (sender.edge(&broker), broker.edge(&sender));
    let end = (from.0 + (to.0 - from.0) * UNSENT_SHARE, from.1 + (to.1 - from.1) * UNSENT_SHARE);
    // If a relay's box lies between them, messages take another path.
    if frames.iter().any(|frame| frame.holds(end)) {
        return;
    }
    out.push(Shape::Line { points: vec![from, end], ink: Ink::Trouble, width: 2.0, dashed: true });
    out.extend(Shape::cross(end, CROSS_R, Ink::Trouble));
    let down = if sender.is_stacked { 3.5 } else { -2.0 };
    out.push(Shape::label((end.0, end.1 + down * CROSS_R), label, Ink::Trouble));
}

/// Labels each violation at the box of the affected row or actor.
pub(super) fn breaches(folded: &FoldedRun, look: &DiagramOptions, frames: &[Frame], out: &mut Vec<Shape>) {
    let lane_of =
        |breach: &Violation| folded.mark_of(breach.seq).map(|mark| mark.row_lane.unwrap_or(mark.lane));
    for lane in (0..frames.len()).filter(|_| look.lit.is_empty()) {
        let here = look.breaches.iter().filter(|breach| lane_of(breach) == Some(lane));
        let words: Vec<String> = here.flat_map(|breach| breach.words.iter().cloned()).collect();
        if words.is_empty() {
            continue;
        }
        let Frame { x, y, w, h, is_compact, .. } = frames[lane];
        let sign = Badge::fitting(&words, w + 2.0 * GAP, look.large);
        // The label of the arrow to the next box is centred below this one.
        let aside = if look.width < STACK_BELOW_PX { 0.0 } else { (w - sign.w) / 2.0 };
        // In a crowded column there is no room below a box, which shows only its name.
        let (aside, down) = if is_compact { (w - sign.w, (h - sign.h) / 2.0) } else { (aside, h + 1.0) };
        // On another box, the label would seem to belong to that one.
        let is_free = |(aside, down): Point| {
            let (left, top) = (x + aside, y + down);
            let is_under = |other: &Frame| {
                other.x < left + sign.w
                    && left < other.x + other.w
                    && other.y < top + sign.h
                    && top < other.y + other.h
            };
            left >= 0.0 && left + sign.w <= look.width && !frames.iter().any(is_under)
        };
        let beside = (w + 2.0, (h - sign.h) / 2.0);
        let before = (-sign.w - 4.0, beside.1);
        let free = [(aside, down), beside, before].into_iter().find(|place| is_free(*place));
        let (aside, down) = free.unwrap_or((aside, down));
        sign.draw(((x + aside).clamp(0.0, (look.width - sign.w).max(0.0)), y + down), Ink::Trouble, out);
    }
}
