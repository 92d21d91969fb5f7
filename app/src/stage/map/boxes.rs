//! Draws the map's boxes for actors, partitions and rows with their current contents.

use lab::fold::{Doing, LaneKind, MarkKind, PROVIDER, RETRY_TOPIC, SECOND_TOPIC, Stage, Standing};
use lab::names::{OUTBOX, VIEW};

use super::Frame;
use super::text::{below, letters, line, said, small_letters, title};
use crate::stage::marks::{lock, lock_width};
use crate::stage::picture::counted;
use crate::stage::shape::{Fill, Ink, Point, Shape};
use crate::words::stage as words;

/// Half of a small sign that stands for a row of the outbox or for a message.
const SIGN: f64 = 4.0;
/// How far the lock of a row stands out of its box.
const LOCK_UP: f64 = 8.0;
/// About so many letters of room are lost where words are broken into two lines.
const WRAP_LETTERS: usize = 6;

/// Whether messages lie in the lane of this name.
pub fn is_partition(name: &str) -> bool {
    name == RETRY_TOPIC || name.starts_with("partition ") || name.starts_with(SECOND_TOPIC)
}

/// Draws a lane's box, and an actor's as crashed if requested.
pub(super) fn draw(stage: &Stage, lane: usize, frame: Frame, is_dead: bool, out: &mut Vec<Shape>) {
    let row = &stage.lanes[lane];
    let Frame { x, y, w, h, is_crowd, .. } = frame;
    if row.kind == LaneKind::Actor {
        return actor(stage, lane, frame, is_dead, out);
    }
    let (ground, edge) = match row.name.as_str() {
        PROVIDER => (Ink::Paper, Ink::Message),
        name if is_partition(name) => (Ink::Operation, Ink::Message),
        _ => (Ink::Level, Ink::Row),
    };
    out.push(Shape::Bar { x, y, w, h, ink: ground, fill: Fill::Solid });
    out.push(Shape::Bar { x, y, w, h, ink: edge, fill: Fill::Outline });
    let amount = row.levels.last().map_or(0, |level| level.amount);
    if is_partition(&row.name) && !is_crowd {
        title(frame, &row.name, out);
        return partition(stage, lane, frame, out);
    }
    if row.name == OUTBOX && !is_crowd {
        title(frame, &row.name, out);
        return outbox(stage, stage.committed(lane).map_or(amount, Option::unwrap_or_default), frame, out);
    }
    // A row's name is its table and its key; where both do not fit, the key says which one it is. A partition's number would
    // be taken for an amount.
    let key = row.name.split_once(' ').map(|(_, key)| key);
    // In a crowded column the right half of a box is reserved for a symbol.
    let room = if is_crowd { letters(frame) / 2 } else { letters(frame) };
    let name = key.filter(|_| room < row.name.len() && !is_partition(&row.name)).unwrap_or(&row.name);
    if is_crowd {
        return title(frame, &format!("{name}: {amount}"), out);
    }
    title(frame, name, out);
    let held = match (stage.rows.get(&row.name), key) {
        _ if let Some(committed) = stage.committed(lane) => words::uncommitted(committed, amount),
        (Some(counter), _) => words::row(amount, counter.version, &counter.last_op),
        (None, Some(_)) if row.name.starts_with(VIEW) && amount > 0 => words::version(amount),
        (None, Some(_)) => words::NO_ROW.to_owned(),
        (None, None) => words::in_it(counted(stage, &row.name), amount),
    };
    said(frame, &held, Ink::Text, out);
}

/// The lock holder of a row, or the lease of an actor, on the box's upper edge, which has no text.
pub(super) fn holder(stage: &Stage, lane: usize, Frame { x, y, w, .. }: Frame, out: &mut Vec<Shape>) {
    let believed = stage.leases.believed(lane);
    let is_gone = believed.is_some() && stage.token(lane) != believed;
    let forms: [fn(u64) -> String; 2] = if is_gone {
        [words::lease_gone, words::short_lease_gone]
    } else {
        [words::lease, words::short_lease]
    };
    let lease = believed.map(|token| forms[usize::from(lock_width(&forms[0](token), false) > w)](token));
    if let Some(holder) = stage.holder(lane).or(lease.as_deref()) {
        let wide = lock_width(holder, true).min(w);
        let ink = if is_gone { Ink::Trouble } else { Ink::Transaction };
        lock((x + w - wide, y - LOCK_UP), wide, holder, ink, false, out);
    }
}

/// A ring around a box.
pub(super) fn ring(frame: Frame, ink: Ink, out: &mut Vec<Shape>) {
    out.push(Shape::Line { points: around(frame, 3.0), ink, width: 2.5, dashed: false });
}

/// Where nothing has come yet. That a broker has got nothing may be all that went wrong.
pub(super) fn vacant(frame: Frame, is_over: bool, out: &mut Vec<Shape>) {
    out.push(Shape::Line { points: around(frame, 0.0), ink: Ink::Faint, width: 1.0, dashed: true });
    line(frame, words::VACANT[usize::from(is_over)], frame.h / 2.0 + 4.0, Ink::Faint, out);
}

pub(super) fn around(Frame { x, y, w, h, .. }: Frame, by: f64) -> Vec<Point> {
    let (left, right, top, bottom) = (x - by, x + w + by, y - by, y + h + by);
    vec![(left, top), (right, top), (right, bottom), (left, bottom), (left, top)]
}

fn actor(stage: &Stage, lane: usize, frame: Frame, is_dead: bool, out: &mut Vec<Shape>) {
    let Frame { x, y, w, h, is_crowd, .. } = frame;
    let (doing, about) = if is_dead { (Doing::Dead, words::CRASHED.to_owned()) } else { stage.doing(lane) };
    out.push(Shape::Bar { x, y, w, h, ink: Ink::Paper, fill: Fill::Solid });
    if matches!(doing, Doing::Works | Doing::InTransaction) {
        out.push(Shape::Bar { x, y, w, h, ink: Ink::Operation, fill: Fill::Solid });
    }
    let (ink, fill) = match doing {
        Doing::Waits => (Ink::Wait, Fill::Hatch),
        Doing::InTransaction => (Ink::Transaction, Fill::Outline),
        Doing::Stands => (Ink::Trouble, Fill::Hatch),
        Doing::Dead => (Ink::Trouble, Fill::Outline),
        Doing::Works | Doing::Nothing => (Ink::Faint, Fill::Outline),
    };
    out.push(Shape::Bar { x, y, w, h, ink, fill });
    if fill == Fill::Hatch {
        // Words stand on plain ground.
        let (x, w) = (x + 4.0, (w - 8.0).max(0.0));
        out.push(Shape::Bar { x, y: y + 5.0, w, h: h - 10.0, ink: Ink::Paper, fill: Fill::Solid });
    }
    title(frame, &stage.lanes[lane].name, out);
    if doing == Doing::Dead {
        // A name that fills its line leaves the corner alone.
        let inside = if stage.lanes[lane].name.len() + 2 > letters(frame) { 0.0 } else { 14.0 };
        out.extend(Shape::cross((x + w - inside, y + inside), 6.0, Ink::Trouble));
    }
    if is_crowd {
        return;
    }
    let is_at_work = matches!(doing, Doing::Works | Doing::InTransaction);
    if let Some((amount, now)) = stage.has_read(lane).filter(|_| is_at_work) {
        let ink = if now.is_some() { Ink::Trouble } else { Ink::Text };
        said(frame, &words::has_read(amount, now), ink, out);
    } else {
        let about = if is_at_work {
            words::at_work(&about, doing == Doing::InTransaction, small_letters(frame))
        } else {
            about
        };
        // For whom matters more than for what.
        let is_long = doing == Doing::Waits && about.len() + WRAP_LETTERS > 2 * small_letters(frame);
        let about = if is_long && about.contains("behind") { words::short_wait(&about) } else { about };
        // A relay has no operation that lasts: between its steps it is at work all the same.
        let was_busy = matches!(
            stage.lanes[lane].last_kind,
            Some(MarkKind::Read | MarkKind::Write | MarkKind::Insufficient | MarkKind::Publish)
        );
        let is_idle = doing == Doing::Nothing && (stage.is_over || !was_busy);
        let about = if is_idle { words::IDLE } else { &about };
        said(frame, about, Ink::Faint, out);
    }
}

/// Draws the messages: outlined ones are waiting, and filled ones are delivered but not acknowledged.
fn partition(stage: &Stage, lane: usize, frame: Frame, out: &mut Vec<Shape>) {
    let lying: Vec<bool> = stage.lying(lane).map(|lying| lying.with.is_some()).collect();
    let waiting = lying.iter().filter(|is_with| !**is_with).count();
    for (at, is_with) in signs(frame, lying.len()).into_iter().zip(&lying) {
        let fill = if *is_with { Fill::Solid } else { Fill::Outline };
        out.push(Shape::Circle { at, r: SIGN, ink: Ink::Message, fill });
    }
    below(frame, &words::partition(waiting, lying.len() - waiting), out);
}

/// The rows as signs, in the order of their numbers: filled when sent, open when not, crossed out when parked.
fn outbox(stage: &Stage, waiting: i64, frame: Frame, out: &mut Vec<Shape>) {
    let rows = stage.outbox.rows();
    let room = signs(frame, rows.len());
    // From the oldest that is not sent; with room to spare, from those that are.
    let is_open = |row: &&_| !matches!(stage.outbox.standing(row), Standing::Sent);
    let first = rows.iter().position(is_open).unwrap_or(rows.len());
    let shown = rows.iter().skip(first.min(rows.len().saturating_sub(room.len())));
    for (at, row) in room.iter().copied().zip(shown) {
        out.extend(row_sign(&stage.outbox.standing(row), at));
    }
    below(frame, &words::outbox(waiting), out);
    // Below an upright box the arrows leave.
    if let Some(since_us) = stage.outbox.oldest_since_us().filter(|_| !frame.is_upright) {
        // It stands outside the box, so it may be wider.
        let room = Frame { w: 3.0 * frame.w, ..frame };
        line(room, &words::oldest(stage.end_us.saturating_sub(since_us)), frame.h + 18.0, Ink::Wait, out);
    }
}

fn circle(at: Point, ink: Ink, fill: Fill) -> Vec<Shape> {
    vec![Shape::Circle { at, r: SIGN, ink, fill }]
}

/// The sign of a row in the outbox: square, where messages are round.
fn row_sign(standing: &Standing, at: Point) -> Vec<Shape> {
    let (x, y, w) = (at.0 - SIGN, at.1 - SIGN, 2.0 * SIGN - 0.5);
    let square = |ink, fill| vec![Shape::Bar { x, y, w, h: w, ink, fill }];
    match standing {
        Standing::Sent => square(Ink::Done, Fill::Solid),
        Standing::Unmarked => square(Ink::Message, Fill::Solid),
        Standing::Parked | Standing::Held(_) => Shape::cross(at, SIGN, Ink::Trouble).into_iter().collect(),
        Standing::Waits | Standing::Claimed(_) | Standing::Locked(_) => square(Ink::Wait, Fill::Outline),
    }
}

/// The signs that a map has in its boxes, each with what it means.
pub fn key(at: Point, has_messages: bool, has_outbox: bool) -> Vec<(Vec<Shape>, &'static str)> {
    let messages = [Fill::Outline, Fill::Solid].map(|fill| circle(at, Ink::Message, fill));
    let rows = [Standing::Waits, Standing::Unmarked, Standing::Sent, Standing::Parked];
    let rows = rows.map(|standing| row_sign(&standing, at));
    let messages = messages.into_iter().zip(words::MESSAGE_SIGNS).filter(|_| has_messages);
    messages.chain(rows.into_iter().zip(words::ROW_SIGNS).filter(|_| has_outbox)).collect()
}

/// The places of so many signs in one line, as many as there is room for.
fn signs(frame: Frame, count: usize) -> Vec<(f64, f64)> {
    let step = 3.0 * SIGN;
    let room = ((frame.w - 2.0 * step) / step).max(1.0) as usize;
    let y = frame.y + frame.h * 0.55;
    (0..count.min(room)).map(|place| (frame.x + step + place as f64 * step, y)).collect()
}
