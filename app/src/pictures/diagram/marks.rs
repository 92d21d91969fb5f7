//! Gives each kind of mark its own shape, so that colour is never the only cue.

use model::view::fold::{Mark, MarkKind};

use super::labels::amount;
use super::shape::{Anchor, Fill, Ink, Point, Shape};

/// Half the size of a mark.
const R: f64 = 6.0;
/// Half the size of a mark in a dense diagram.
const R_CROWD: f64 = 3.0;
/// The minimum in a diagram that is not dense.
const R_MIN: f64 = 4.0;
/// The minimum gap between two consecutive marks.
const APART_PX: f64 = 1.5;
/// The distance by which a crash extends above and below its lane's bar.
const CRASH_PX: f64 = 8.0;
/// With fewer pixels per entry the diagram is dense: marks are smaller and have no labels.
pub const CROWD_PX: f64 = 4.0;
/// The minimum width of an entry at which marks have labels.
pub const WORDS_PX: f64 = 13.0;
/// The distance from a mark's centre to the baseline of its label.
pub const ABOVE_PX: f64 = R + 8.0;
/// The average width of a character of a label.
const LETTER_PX: f64 = 6.0;
/// The average width of a character in large type.
const LARGE_LETTER_PX: f64 = 8.0;
/// The distance from a flag to its label, which a ring around the flag must not cover.
const BESIDE_FLAG_PX: f64 = 14.0;
/// The space that a flag needs besides its label, including a gap before the next mark.
const FLAG_PX: f64 = BESIDE_FLAG_PX + 8.0;
/// The minimum width of an entry at which a retry's number has a circle.
pub const RETRY_PX: f64 = 18.0;

/// The height of a lock's bar.
const LOCK_PX: f64 = 15.0;
/// The width of the padlock in a lock's bar.
const PADLOCK_PX: f64 = 16.0;

/// The space that is available to a mark.
#[derive(Debug, Clone, Copy)]
pub struct MarkSpace {
    /// Pixels from one entry to the next.
    pub entry_px: f64,
    /// For a flag: pixels to the next mark on its lane.
    pub right: f64,
    /// Half the height of the bars in its lane.
    pub half: f64,
    /// The distance by which its label is raised.
    pub lift: f64,
}

impl MarkSpace {
    fn r(&self) -> f64 {
        if self.entry_px < CROWD_PX { R_CROWD } else { ((self.entry_px - APART_PX) / 2.0).clamp(R_MIN, R) }
    }
}

/// Whether the mark shows a problem, and must be visible however dense the diagram is.
pub fn is_trouble(kind: MarkKind) -> bool {
    matches!(
        kind,
        MarkKind::BlindWrite
            | MarkKind::Conflict
            | MarkKind::Refused
            | MarkKind::Unknown
            | MarkKind::Lost
            | MarkKind::Unreached
            | MarkKind::PutAside
            | MarkKind::Crash
            | MarkKind::Stall
    )
}

/// Draws a mark on its actor's lane, with an optional label above it.
pub fn draw(mark: &Mark, at: Point, room: MarkSpace, words: Option<&str>, out: &mut Vec<Shape>) {
    let r = room.r();
    match mark.kind {
        MarkKind::Read => out.push(Shape::Circle { at, r, ink: Ink::Read, fill: Fill::Outline }),
        MarkKind::Write => square(at, room, out),
        MarkKind::BlindWrite => blind_write(at, r, out),
        // A conflict is the protection at work, so it does not get the colour of a problem.
        MarkKind::Conflict => out.extend(Shape::cross(at, r + 2.0, Ink::NotDone)),
        MarkKind::Refused => refused(at, r, out),
        MarkKind::Insufficient => insufficient(at, r, out),
        MarkKind::Retry => retry(mark, at, room, out),
        MarkKind::Commit => out.push(tick(at, room.half + 4.0, false)),
        MarkKind::Rollback => out.push(tick(at, room.half + 4.0, true)),
        MarkKind::Done | MarkKind::NotDone | MarkKind::Unknown => flag(mark, at, room, out),
        MarkKind::Idle => out.push(idle(at)),
        MarkKind::Note => out.push(Shape::Circle { at, r: 3.0, ink: Ink::Faint, fill: Fill::Solid }),
        MarkKind::Publish => out.push(wedge(at, r, true)),
        MarkKind::Call => out.push(angle(at, room, true)),
        MarkKind::Answer => out.push(angle(at, room, false)),
        MarkKind::Deliver => out.push(wedge(at, r, false)),
        MarkKind::Ack => out.push(Shape::Circle { at, r: r * 0.6, ink: Ink::Done, fill: Fill::Solid }),
        MarkKind::Nack => out.push(Shape::Circle { at, r: r * 0.8, ink: Ink::Message, fill: Fill::Outline }),
        MarkKind::PutAside => dead_letter(at, r, out),
        MarkKind::Lost => out.extend(Shape::cross(at, R, Ink::Trouble)),
        MarkKind::Unreached => out.extend(Shape::cross(at, r, Ink::Trouble)),
        MarkKind::Crash => crash(at, room, out),
        MarkKind::Stall => stall(at, room, out),
        MarkKind::Begin | MarkKind::Wait => {}
    }
    draw_labels(mark, at, room, words, out);
}

/// A poll that changed nothing. It must be visible without hiding other marks.
pub fn idle((x, y): Point) -> Shape {
    Shape::Bar { x: x - 1.0, y: y - 1.0, w: 2.0, h: 2.0, ink: Ink::Faint, fill: Fill::Solid }
}

/// Draws a write as a square. A gap on its left keeps adjacent squares from merging into a bar.
fn square((x, y): Point, room: MarkSpace, out: &mut Vec<Shape>) {
    let (r, fill) = (room.r(), Fill::Solid);
    if (CROWD_PX..2.0 * r + APART_PX).contains(&room.entry_px) {
        let x = x - r - APART_PX / 2.0;
        let points = vec![(x, y - r), (x, y + r)];
        out.push(Shape::Line { points, ink: Ink::Operation, width: APART_PX, dashed: false });
    }
    out.push(Shape::Bar { x: x - r, y: y - r, w: 2.0 * r, h: 2.0 * r, ink: Ink::Write, fill });
}

/// Draws a write that replaced an unread one, as a framed square.
fn blind_write((x, y): Point, r: f64, out: &mut Vec<Shape>) {
    let square = |r: f64, fill| {
        let (x, y, w) = (x - r, y - r, 2.0 * r);
        Shape::Bar { x, y, w, h: w, ink: Ink::Trouble, fill }
    };
    out.extend([square(r + 3.5, Fill::Outline), square(r - 1.0, Fill::Solid)]);
}

/// Returns a wedge that points right for a published message and left for a delivered one.
fn wedge(at: Point, r: f64, is_outgoing: bool) -> Shape {
    Shape::Area { points: pointing(at, r, is_outgoing), ink: Ink::Message }
}

/// Returns an open wedge, for a call or its response. These travel directly, without a broker.
fn angle((x, y): Point, room: MarkSpace, is_outgoing: bool) -> Shape {
    // Tip to tip they would form a cross, which means a loss.
    let apart = if room.entry_px < RETRY_PX { R_CROWD + 1.0 } else { 0.0 };
    let (y, r) = if is_outgoing { (y - apart, room.r()) } else { (y + apart, room.r()) };
    let points = pointing((x, y), if apart > 0.0 { r.min(apart) } else { r }, is_outgoing);
    Shape::Line { points, ink: Ink::Message, width: 3.0, dashed: false }
}

fn pointing((x, y): Point, r: f64, is_outgoing: bool) -> Vec<Point> {
    let (base, tip) = if is_outgoing { (x - r, x + r + 2.0) } else { (x + r, x - r - 2.0) };
    vec![(base, y - r), (tip, y), (base, y + r)]
}

/// Draws a dead letter as a box with a bar: the message is stored, but no longer delivered.
fn dead_letter((x, y): Point, r: f64, out: &mut Vec<Shape>) {
    let (ink, r) = (Ink::Trouble, r + 1.0);
    out.push(Shape::Bar { x: x - r, y: y - r, w: 2.0 * r, h: 2.0 * r, ink, fill: Fill::Outline });
    let points = vec![(x - r, y), (x + r, y)];
    out.push(Shape::Line { points, ink, width: 2.5, dashed: false });
}

/// Draws a crash as a zigzag through the lane.
fn crash((x, y): Point, room: MarkSpace, out: &mut Vec<Shape>) {
    let half = room.half + CRASH_PX;
    let points = vec![(x + 4.0, y - half), (x - 4.0, y - 2.0), (x + 4.0, y + 2.0), (x - 4.0, y + half)];
    out.push(Shape::Line { points, ink: Ink::Trouble, width: 3.0, dashed: false });
}

/// Draws two posts where a paused actor resumes.
fn stall((x, y): Point, room: MarkSpace, out: &mut Vec<Shape>) {
    let half = room.half + 2.0;
    for x in [x - 3.0, x + 3.0] {
        let points = vec![(x, y - half), (x, y + half)];
        out.push(Shape::Line { points, ink: Ink::Trouble, width: 3.0, dashed: false });
    }
}

fn refused((x, y): Point, r: f64, out: &mut Vec<Shape>) {
    let r = r + 2.0;
    out.push(Shape::Area { points: vec![(x, y - r), (x + r, y), (x, y + r), (x - r, y)], ink: Ink::NotDone });
}

fn insufficient((x, y): Point, r: f64, out: &mut Vec<Shape>) {
    out.push(Shape::Circle { at: (x, y), r: r + 1.0, ink: Ink::NotDone, fill: Fill::Outline });
    out.push(Shape::Line {
        points: vec![(x - r + 2.0, y), (x + r - 2.0, y)],
        ink: Ink::NotDone,
        width: 2.0,
        dashed: false,
    });
}

fn retry(mark: &Mark, (x, y): Point, room: MarkSpace, out: &mut Vec<Shape>) {
    let number = mark.label.rsplit(' ').next().unwrap_or_default();
    // A retry directly follows its conflict. If it does not fit beside the cross, only its number is drawn, above the
    // lane.
    if room.entry_px < CROWD_PX {
        return;
    }
    if room.entry_px < RETRY_PX {
        out.push(Shape::label((x, y - R - 4.0), number, Ink::Faint));
        return;
    }
    out.push(Shape::Circle { at: (x, y), r: R + 3.0, ink: Ink::Wait, fill: Fill::Outline });
    out.push(Shape::label((x, y + 4.0), number, Ink::Text));
}

fn tick((x, y): Point, half: f64, dashed: bool) -> Shape {
    Shape::Line { points: vec![(x, y - half), (x, y + half)], ink: Ink::Transaction, width: 2.5, dashed }
}

/// Draws an operation's result as a flag: filled if it succeeded, and outlined if not.
fn flag(mark: &Mark, (x, y): Point, room: MarkSpace, out: &mut Vec<Shape>) {
    let top = y - room.half - 8.0;
    let ink = if mark.kind == MarkKind::Done { Ink::Done } else { Ink::NotDone };
    out.push(Shape::Line { points: vec![(x, y + room.half), (x, top)], ink, width: 2.0, dashed: false });
    // In a dense diagram only the poles mark successes; the flags would overlap.
    if mark.kind == MarkKind::Done && room.entry_px < CROWD_PX {
        return;
    }
    let pennant = vec![(x, top), (x + 12.0, top + 5.0), (x, top + 10.0)];
    if mark.kind == MarkKind::Done {
        out.push(Shape::Area { points: pennant, ink });
    } else {
        let points = pennant.into_iter().chain([(x, top)]).collect();
        out.push(Shape::Line { points, ink, width: 1.5, dashed: mark.kind == MarkKind::Unknown });
    }
    if 2.0 * half_width(&mark.label, false) + FLAG_PX <= room.right {
        let words = mark.label.to_string();
        out.push(Shape::Text {
            at: (x + BESIDE_FLAG_PX, y + 4.0),
            words,
            ink: Ink::Text,
            anchor: Anchor::Start,
            large: false,
        });
    }
}

/// Returns a mark's label (an amount, an event or an error code), if there is space for it.
pub fn words(mark: &Mark, entry_px: f64) -> Option<&str> {
    let has_words = has_amount(mark.kind)
        || is_of_messages(mark.kind)
        || is_fenced(mark)
        || matches!(
            mark.kind,
            MarkKind::Refused
                | MarkKind::Insufficient
                | MarkKind::Nack
                | MarkKind::PutAside
                | MarkKind::Lost
                | MarkKind::Unreached
                | MarkKind::Crash
                | MarkKind::Note
        );
    // These two are labelled even in denser diagrams. A zigzag is unclear without its label, which is above all others,
    // and nothing else shows a fencing token.
    let least_px = match mark.kind {
        MarkKind::Crash => WORDS_PX / 2.0,
        MarkKind::Conflict => CROWD_PX,
        _ => WORDS_PX,
    };
    Some(in_short(mark)).filter(|label| has_words && entry_px >= least_px && !label.is_empty())
}

/// Returns a mark's label; for a call, only its method.
pub fn in_short(mark: &Mark) -> &str {
    let method = mark.label.split_once(',').filter(|_| mark.kind == MarkKind::Call);
    method.map_or(&mark.label, |(method, _)| method)
}

/// Whether a write was rejected because of its fencing token.
pub fn is_fenced(mark: &Mark) -> bool {
    mark.kind == MarkKind::Conflict && mark.label.starts_with("token")
}

/// Returns an amount with its verb, such as `reads 1`, if there is space for it or if a bare number would look like a
/// fencing token.
pub fn spelled_out(mark: &Mark, entry_px: f64, large: bool, has_tokens: bool) -> Option<String> {
    let is_amount =
        has_amount(mark.kind) && mark.label.bytes().all(|byte| byte.is_ascii_digit() || byte == b'-');
    let words = words(mark, entry_px).filter(|_| is_amount)?;
    // Both reads and writes get a verb, or neither, so measure the longer one.
    let has_room = 2.0 * half_width(&amount(false, words), large) <= entry_px;
    (has_room || has_tokens).then(|| amount(mark.kind == MarkKind::Read, words))
}

/// Draws a held lock as a solid bar with a padlock and as much of the holder's name as fits.
pub fn lock((x, y): Point, w: f64, holder: &str, ink: Ink, large: bool, out: &mut Vec<Shape>) {
    out.push(Shape::Bar { x, y, w, h: LOCK_PX, ink, fill: Fill::Solid });
    if w < PADLOCK_PX {
        return;
    }
    let (left, right, top, shut) = (x + 5.0, x + 9.0, y + 3.0, y + 7.0);
    let points = vec![(left, shut), (left, top), (right, top), (right, shut)];
    out.push(Shape::Line { points, ink: Ink::Paper, width: 1.5, dashed: false });
    out.push(Shape::Bar { x: x + 3.5, y: shut, w: 7.0, h: 5.0, ink: Ink::Paper, fill: Fill::Solid });
    // The number is enough to identify a buyer.
    let number = holder.rsplit('-').next().unwrap_or_default();
    let fits = |words: &&str| lock_width(words, large) <= w;
    if let Some(words) = [holder, number].into_iter().find(fits) {
        let (at, words) = ((x + PADLOCK_PX - 2.0, y + LOCK_PX - 3.5), words.to_owned());
        out.push(Shape::Text { at, words, ink: Ink::Paper, anchor: Anchor::Start, large: false });
    }
}

/// Returns the width that a lock's bar needs for this label.
pub fn lock_width(words: &str, large: bool) -> f64 {
    PADLOCK_PX + 2.0 * half_width(words, large)
}

/// Returns half the approximate width of a text. `large` is for a presentation.
pub fn half_width(words: &str, large: bool) -> f64 {
    let letter_px = if large { LARGE_LETTER_PX } else { LETTER_PX };
    // A digit is a sixth wider than the average letter.
    let width = |letter: char| if letter.is_ascii_digit() { letter_px * 7.0 / 6.0 } else { letter_px };
    words.chars().map(width).sum::<f64>() / 2.0
}

fn has_amount(kind: MarkKind) -> bool {
    matches!(kind, MarkKind::Read | MarkKind::Write | MarkKind::BlindWrite)
}

fn is_of_messages(kind: MarkKind) -> bool {
    matches!(kind, MarkKind::Publish | MarkKind::Deliver | MarkKind::Call | MarkKind::Answer)
}

/// Draws a mark's label above it, and the number of the attempt below it.
fn draw_labels(mark: &Mark, (x, y): Point, room: MarkSpace, words: Option<&str>, out: &mut Vec<Shape>) {
    if let Some(words) = words {
        // A crash spans the whole lane, so its label goes above that.
        let above = if mark.kind == MarkKind::Crash { room.half + CRASH_PX + 4.0 } else { ABOVE_PX };
        let ink = if mark.kind == MarkKind::Crash { Ink::Trouble } else { Ink::Text };
        out.push(Shape::label((x, y - above - room.lift), words, ink));
    }
    // A redelivery is labelled above its mark.
    if mark.attempt > 1
        && mark.kind != MarkKind::Deliver
        && (has_amount(mark.kind) || is_of_messages(mark.kind) || mark.kind == MarkKind::Conflict)
        && room.entry_px >= WORDS_PX
    {
        out.push(Shape::label((x, y + R + 14.0), &attempt_text(mark.attempt), Ink::Faint));
    }
}

/// Labels a second or later attempt. It has no `#`, which marks entries.
fn attempt_text(number: u64) -> String {
    format!("try {number}")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_fencing_conflicts_have_a_label() {
        let conflict = |label: &str| {
            let kind = MarkKind::Conflict;
            Mark { seq: 9, lane: 0, row_lane: None, at_us: 0, kind, label: label.into(), attempt: 1 }
        };
        assert_eq!(words(&conflict("token 1 is too old"), CROWD_PX), Some("token 1 is too old"));
        assert_eq!(words(&conflict("version 2"), WORDS_PX), None);
    }
}
