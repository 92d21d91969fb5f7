//! Draws the map's boxes for actors, partitions and rows with their current contents.

use model::spec::names::{OUTBOX, VIEW};
use model::view::fold::{
    ActorActivity, FoldedRun, LaneKind, MarkKind, OutboxRowStatus, PROVIDER, RETRY_TOPIC, SECOND_TOPIC,
};

use super::Frame;
use super::text::{below, body_text, letters, line, small_letters, title};
use crate::pictures::diagram::marks::{lock, lock_width};
use crate::pictures::diagram::picture::counted;
use crate::pictures::diagram::shape::{Fill, Ink, Point, Shape};
use crate::pictures::diagram::{labels, map};

/// Labels an empty box on the map, during the run and after it.
const VACANT: [&str; 2] = ["nothing yet", "empty"];
/// The legend of the messages in a partition's box.
const MESSAGE_SIGNS: [&str; 2] = ["waiting message", "delivered message, not acknowledged"];
/// The legend of the rows in the outbox's box.
const ROW_SIGNS: [&str; 4] = [
    "unsent row",
    "published row, not yet marked as sent",
    "row marked as sent",
    "row that cannot be sent, or is blocked by one",
];

/// Half the size of the symbol for an outbox row or a message.
const SYMBOL_R: f64 = 4.0;
/// The distance by which a row's lock extends above its box.
const LOCK_UP: f64 = 8.0;
/// The approximate number of characters of space that wrapping a text wastes.
const WRAP_LETTERS: usize = 6;

/// Whether the lane with this name holds messages.
pub fn is_partition(name: &str) -> bool {
    name == RETRY_TOPIC || name.starts_with("partition ") || name.starts_with(SECOND_TOPIC)
}

/// Draws a lane's box, and an actor's as crashed if requested.
pub(super) fn draw(folded: &FoldedRun, lane: usize, frame: Frame, is_dead: bool, out: &mut Vec<Shape>) {
    let row = &folded.lanes[lane];
    let Frame { x, y, w, h, is_compact, .. } = frame;
    if row.kind == LaneKind::Actor {
        return actor(folded, lane, frame, is_dead, out);
    }
    let (background, edge) = match row.name.as_str() {
        PROVIDER => (Ink::Paper, Ink::Message),
        name if is_partition(name) => (Ink::Operation, Ink::Message),
        _ => (Ink::Level, Ink::Row),
    };
    out.push(Shape::Bar { x, y, w, h, ink: background, fill: Fill::Solid });
    out.push(Shape::Bar { x, y, w, h, ink: edge, fill: Fill::Outline });
    let amount = row.levels.last().map_or(0, |level| level.amount);
    if is_partition(&row.name) && !is_compact {
        title(frame, &row.name, out);
        return partition(folded, lane, frame, out);
    }
    if row.name == OUTBOX && !is_compact {
        title(frame, &row.name, out);
        return outbox(folded, folded.committed(lane).map_or(amount, Option::unwrap_or_default), frame, out);
    }
    // A row's name is its table and its key. If both do not fit, the key identifies it. A partition's number alone
    // would look like an amount.
    let key = row.name.split_once(' ').map(|(_, key)| key);
    // In a crowded column the right half of a box is reserved for a symbol.
    let room = if is_compact { letters(frame) / 2 } else { letters(frame) };
    let name = key.filter(|_| room < row.name.len() && !is_partition(&row.name)).unwrap_or(&row.name);
    if is_compact {
        return title(frame, &format!("{name}: {amount}"), out);
    }
    title(frame, name, out);
    let held = match (folded.rows.get(&row.name), key) {
        _ if let Some(committed) = folded.committed(lane) => uncommitted(committed, amount),
        (Some(counter), _) => row_text(amount, counter.version, &counter.last_op),
        (None, Some(_)) if row.name.starts_with(VIEW) && amount > 0 => version(amount),
        (None, Some(_)) => map::NO_ROW.to_owned(),
        (None, None) => in_it(counted(folded, &row.name), amount),
    };
    body_text(frame, &held, Ink::Text, out);
}

/// Draws a row's lock holder or an actor's lease on the box's upper edge, which has no text.
pub(super) fn holder(folded: &FoldedRun, lane: usize, Frame { x, y, w, .. }: Frame, out: &mut Vec<Shape>) {
    let believed = folded.leases.believed(lane);
    let is_gone = believed.is_some() && folded.token(lane) != believed;
    let forms: [fn(u64) -> String; 2] =
        if is_gone { [lease_gone, short_lease_gone] } else { [labels::lease, labels::short_lease] };
    let lease = believed.map(|token| forms[usize::from(lock_width(&forms[0](token), false) > w)](token));
    if let Some(holder) = folded.holder(lane).or(lease.as_deref()) {
        let wide = lock_width(holder, true).min(w);
        let ink = if is_gone { Ink::Trouble } else { Ink::Transaction };
        lock((x + w - wide, y - LOCK_UP), wide, holder, ink, false, out);
    }
}

/// Draws a ring around a box.
pub(super) fn ring(frame: Frame, ink: Ink, out: &mut Vec<Shape>) {
    out.push(Shape::Line { points: around(frame, 3.0), ink, width: 2.5, dashed: false });
}

/// Draws the placeholder of an empty column. An empty broker may be all that went wrong.
pub(super) fn vacant(frame: Frame, is_over: bool, out: &mut Vec<Shape>) {
    out.push(Shape::Line { points: around(frame, 0.0), ink: Ink::Faint, width: 1.0, dashed: true });
    line(frame, VACANT[usize::from(is_over)], frame.h / 2.0 + 4.0, Ink::Faint, out);
}

pub(super) fn around(Frame { x, y, w, h, .. }: Frame, by: f64) -> Vec<Point> {
    let (left, right, top, bottom) = (x - by, x + w + by, y - by, y + h + by);
    vec![(left, top), (right, top), (right, bottom), (left, bottom), (left, top)]
}

fn actor(folded: &FoldedRun, lane: usize, frame: Frame, is_dead: bool, out: &mut Vec<Shape>) {
    let Frame { x, y, w, h, is_compact, .. } = frame;
    let (doing, about) =
        if is_dead { (ActorActivity::Dead, "crashed".to_owned()) } else { folded.doing(lane) };
    out.push(Shape::Bar { x, y, w, h, ink: Ink::Paper, fill: Fill::Solid });
    if matches!(doing, ActorActivity::Works | ActorActivity::InTransaction) {
        out.push(Shape::Bar { x, y, w, h, ink: Ink::Operation, fill: Fill::Solid });
    }
    let (ink, fill) = match doing {
        ActorActivity::Waits => (Ink::Wait, Fill::Hatch),
        ActorActivity::InTransaction => (Ink::Transaction, Fill::Outline),
        ActorActivity::Stands => (Ink::Trouble, Fill::Hatch),
        ActorActivity::Dead => (Ink::Trouble, Fill::Outline),
        ActorActivity::Works | ActorActivity::Nothing => (Ink::Faint, Fill::Outline),
    };
    out.push(Shape::Bar { x, y, w, h, ink, fill });
    if fill == Fill::Hatch {
        // The text needs a plain background.
        let (x, w) = (x + 4.0, (w - 8.0).max(0.0));
        out.push(Shape::Bar { x, y: y + 5.0, w, h: h - 10.0, ink: Ink::Paper, fill: Fill::Solid });
    }
    title(frame, &folded.lanes[lane].name, out);
    if doing == ActorActivity::Dead {
        // If the name fills its line, the cross moves out to the corner.
        let inside = if folded.lanes[lane].name.len() + 2 > letters(frame) { 0.0 } else { 14.0 };
        out.extend(Shape::cross((x + w - inside, y + inside), 6.0, Ink::Trouble));
    }
    if is_compact {
        return;
    }
    let is_at_work = matches!(doing, ActorActivity::Works | ActorActivity::InTransaction);
    if let Some((amount, now)) = folded.has_read(lane).filter(|_| is_at_work) {
        let ink = if now.is_some() { Ink::Trouble } else { Ink::Text };
        body_text(frame, &has_read(amount, now), ink, out);
    } else {
        let about = if is_at_work {
            at_work(&about, doing == ActorActivity::InTransaction, small_letters(frame))
        } else {
            about
        };
        // The blocker's name matters more than the name of the lock.
        let is_long = doing == ActorActivity::Waits && about.len() + WRAP_LETTERS > 2 * small_letters(frame);
        let about = if is_long && about.contains("behind") { labels::short_wait(&about) } else { about };
        // A relay has no long-running operation, but it is still working between its steps.
        let was_busy = matches!(
            folded.lanes[lane].last_kind,
            Some(MarkKind::Read | MarkKind::Write | MarkKind::Insufficient | MarkKind::Publish)
        );
        let is_idle = doing == ActorActivity::Nothing && (folded.is_over || !was_busy);
        let about = if is_idle { "idle" } else { &about };
        body_text(frame, about, Ink::Faint, out);
    }
}

/// Draws the messages: outlined ones are waiting, and filled ones are delivered but not acknowledged.
fn partition(folded: &FoldedRun, lane: usize, frame: Frame, out: &mut Vec<Shape>) {
    let lying: Vec<bool> = folded.lying(lane).map(|lying| lying.with.is_some()).collect();
    let waiting = lying.iter().filter(|is_delivered| !**is_delivered).count();
    for (at, is_delivered) in symbol_positions(frame, lying.len()).into_iter().zip(&lying) {
        let fill = if *is_delivered { Fill::Solid } else { Fill::Outline };
        out.push(Shape::Circle { at, r: SYMBOL_R, ink: Ink::Message, fill });
    }
    below(frame, &partition_text(waiting, lying.len() - waiting), out);
}

/// Draws the outbox's rows in order: filled if sent, outlined if not, and crossed out if parked.
fn outbox(folded: &FoldedRun, waiting: i64, frame: Frame, out: &mut Vec<Shape>) {
    let rows = folded.outbox.rows();
    let room = symbol_positions(frame, rows.len());
    // Start at the oldest unsent row, or earlier if there is space.
    let is_open = |row: &&_| !matches!(folded.outbox.standing(row), OutboxRowStatus::Sent);
    let first = rows.iter().position(is_open).unwrap_or(rows.len());
    let shown = rows.iter().skip(first.min(rows.len().saturating_sub(room.len())));
    for (at, row) in room.iter().copied().zip(shown) {
        out.extend(row_symbol(&folded.outbox.standing(row), at));
    }
    below(frame, &outbox_text(waiting), out);
    // In the stacked layout, the arrows start below the box.
    if let Some(since_us) = folded.outbox.oldest_since_us().filter(|_| !frame.is_stacked) {
        // This line is outside the box, so it may be wider.
        let room = Frame { w: 3.0 * frame.w, ..frame };
        line(room, &oldest(folded.end_us.saturating_sub(since_us)), frame.h + 18.0, Ink::Wait, out);
    }
}

fn circle(at: Point, ink: Ink, fill: Fill) -> Vec<Shape> {
    vec![Shape::Circle { at, r: SYMBOL_R, ink, fill }]
}

/// Returns the symbol of an outbox row. It is square, whereas messages are round.
fn row_symbol(standing: &OutboxRowStatus, at: Point) -> Vec<Shape> {
    let (x, y, w) = (at.0 - SYMBOL_R, at.1 - SYMBOL_R, 2.0 * SYMBOL_R - 0.5);
    let square = |ink, fill| vec![Shape::Bar { x, y, w, h: w, ink, fill }];
    match standing {
        OutboxRowStatus::Sent => square(Ink::Done, Fill::Solid),
        OutboxRowStatus::Unmarked => square(Ink::Message, Fill::Solid),
        OutboxRowStatus::Parked | OutboxRowStatus::Held(_) => {
            Shape::cross(at, SYMBOL_R, Ink::Trouble).into_iter().collect()
        }
        OutboxRowStatus::Waits | OutboxRowStatus::Claimed(_) | OutboxRowStatus::Locked(_) => {
            square(Ink::Wait, Fill::Outline)
        }
    }
}

/// Returns the legend of the symbols in the map's boxes.
pub fn key(at: Point, has_messages: bool, has_outbox: bool) -> Vec<(Vec<Shape>, &'static str)> {
    let messages = [Fill::Outline, Fill::Solid].map(|fill| circle(at, Ink::Message, fill));
    let rows =
        [OutboxRowStatus::Waits, OutboxRowStatus::Unmarked, OutboxRowStatus::Sent, OutboxRowStatus::Parked];
    let rows = rows.map(|standing| row_symbol(&standing, at));
    let messages = messages.into_iter().zip(MESSAGE_SIGNS).filter(|_| has_messages);
    messages.chain(rows.into_iter().zip(ROW_SIGNS).filter(|_| has_outbox)).collect()
}

/// Returns the positions of up to `count` symbols in one line, as many as fit.
fn symbol_positions(frame: Frame, count: usize) -> Vec<(f64, f64)> {
    let step = 3.0 * SYMBOL_R;
    let room = ((frame.w - 2.0 * step) / step).max(1.0) as usize;
    let y = frame.y + frame.h * 0.55;
    (0..count.min(room)).map(|place| (frame.x + step + place as f64 * step, y)).collect()
}

/// The state of an actor that works on an operation or a message. `letters` is the width of a line.
fn at_work(about: &str, is_in_transaction: bool, letters: usize) -> String {
    const INSIDE: &str = "in a transaction";
    match (about.is_empty(), is_in_transaction) {
        (true, false) => String::new(),
        (true, true) => INSIDE.to_owned(),
        (false, false) => format!("working on {about}"),
        (false, true) if letters < INSIDE.len() => format!("{about}, uncommitted"),
        (false, true) => format!("{about}, {INSIDE}"),
    }
}

/// A row's committed value, if any, and its uncommitted value.
fn uncommitted(committed: Option<i64>, written: i64) -> String {
    let committed = committed.map_or_else(|| map::NO_ROW.to_owned(), |amount| amount.to_string());
    format!("{committed}; {written} not committed")
}

/// Labels a holder that has not noticed that its lease expired.
fn lease_gone(number: u64) -> String {
    format!("lease {number} is gone")
}

/// The label of an expired lease in a narrow box.
fn short_lease_gone(number: u64) -> String {
    format!("L{number} gone")
}

/// The value that an actor has read, and the current value if that differs.
fn has_read(amount: &str, now: Option<i64>) -> String {
    let version = if amount.starts_with('v') { "v" } else { "" };
    let now = now.map(|now| format!(", now {version}{now}")).unwrap_or_default();
    match amount {
        "there" | "known" => "has found it".to_owned(),
        "not there" | "not known" => "has found nothing".to_owned(),
        _ => format!("has read {amount}{now}"),
    }
}

/// A row's value, version and writer.
fn row_text(amount: i64, version: i64, by: &str) -> String {
    format!("{amount}, version {version}, by {by}")
}

/// A row's version.
fn version(version: i64) -> String {
    format!("version {version}")
}

/// The size of a table.
fn in_it(counted: &str, amount: i64) -> String {
    format!("{counted}: {amount}")
}

/// The waiting and the delivered messages of a partition.
fn partition_text(waiting: usize, handed_out: usize) -> String {
    match (waiting, handed_out) {
        (0, 0) => "none waiting".to_owned(),
        (_, 0) => format!("{waiting} waiting"),
        (0, _) => format!("{handed_out} unacked"),
        _ => format!("{waiting} wait, {handed_out} out"),
    }
}

/// The age of the oldest unsent row.
fn oldest(us: u64) -> String {
    format!("oldest {}", crate::ui::units::duration(us))
}

/// The rows that the relay has not marked as sent.
fn outbox_text(waiting: i64) -> String {
    format!("{waiting} waiting")
}
