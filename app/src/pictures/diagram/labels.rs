//! Texts in and around a run's diagram.

mod map;

pub use map::*;

use model::journal::wire::View;
use model::view::fold::MarkKind;

use super::units::{count, duration};

/// The heading before the first run.
pub const TITLE: &str = "Diagram";
/// Shown before the first run.
pub const EMPTY: &str = "Press Run. Each actor gets a lane, with the database rows below.";
/// The hint above a finished run.
pub const PRESS_A_MARK: &str = "Select a mark to see that step and its SQL.";
/// The hint if steps are aggregated into columns.
pub const PRESS_A_COLUMN: &str =
    "There are too many steps to draw, so they are counted. Select a column to zoom in.";
/// The hint above the map.
pub const PRESS_A_BOX: &str = "The boxes show how the run ended. Select one to see its last step.";
/// The hint while entries arrive too fast to describe.
pub const TOO_FAST: &str = "Too many steps to describe. Pause the run or select a point in the diagram.";
/// The note below the selected entry's SQL.
pub const SMALL_PRINT: &str = "The small print is bookkeeping that the checks use.";
/// Shown until the first entry arrives.
pub const BEGINS: &str = "The run begins.";
/// Shown for a run that was interrupted before its first entry was saved.
pub const NO_ENTRIES: &str = "This run has no entries.";
/// Shows only the diagram and the verdict, in large type.
pub const PRESENT: &str = "Present";
/// Ends the presentation.
pub const LEAVE: &str = "End presentation";
/// The accessible name of the diagram.
pub const LANES: &str = "Lanes of the run";
/// The accessible name of the caption.
pub const CAPTION: &str = "Current step";
/// The accessible name of the log for screen readers.
pub const LOG: &str = "The run, entry by entry";
/// The note below a scheduled run.
pub const TIME_VIRTUAL: &str = "Scheduled run: one actor runs at a time, and time is virtual.";
/// The note below a live run.
pub const TIME_REAL: &str = "Live run: real concurrency on real connections, without a scheduler.";
/// Follows that note if locks were used.
pub const WAITS_SAMPLED: &str = "Lock waits are sampled, so short ones are not drawn.";
/// The note below a time axis.
pub const CLOCK: &str = "Each entry needs some width, so the time grid is not evenly spaced.";
/// The short form of that note, in the diagram.
pub const UNEVEN: &str = "not to scale";
/// Shown instead of the diagram without scripts.
pub const TOO_LONG: &str = "This run is too long for a static diagram; its entries are listed below.";
/// The accessible name of the legend.
pub const LEGEND: &str = "What the marks mean";

/// The accessible name of the choice of view.
pub const PICTURE: &str = "View";
/// The text on a view's button.
pub fn picture(view: View) -> &'static str {
    match view {
        View::Map => "Map",
        View::Code => "Code",
        _ => "Lanes",
    }
}

/// The accessible name of the choice of axis.
pub const AXIS: &str = "Axis";
/// The two axes.
pub const AXES: [&str; 2] = ["By entry", "By time"];

/// Zooms in.
pub const ZOOM_IN: &str = "Zoom in";
/// Zooms out.
pub const ZOOM_OUT: &str = "Zoom out";
/// Shows the whole run.
pub const FIT: &str = "Fit";

/// The note below a zoomed diagram; `from` and `to` are fractions of the run.
pub fn part((from, to): (f64, f64)) -> String {
    let share = ((to - from) * 100.0).round() as u64;
    if share >= 100 {
        return String::new();
    }
    let less = if share == 0 { "less than " } else { "" };
    format!("In view: {less}{} % of the run. Drag the diagram, or press Fit.", share.max(1))
}

/// Scrolls to the inspector.
pub const MORE: &str = "Causes and effects";

/// The note below the decisive entry of a finished run.
pub const DECIDED: &str = "This is the decisive step of the run. ";

/// The entries about one order, payment or purchase.
pub fn way(subject: &str) -> String {
    format!("the path of {subject}")
}

/// Highlights those entries.
pub fn show_way(subject: &str) -> String {
    format!("Show {}", way(subject))
}
/// The caption for an entry.
pub fn entry(seq: u64, sentence: &str) -> String {
    format!("Entry {seq}: {sentence}")
}

/// The title of a panel that follows the highlighted evidence.
pub fn after_entry(title: &str, seq: usize) -> String {
    format!("{title}, after entry {seq}")
}

/// The caption of a piece of evidence, with its violation if there are several.
pub fn evidence(breach: Option<String>, number: usize, all: usize, seq: u64, sentence: &str) -> String {
    let place = format!("{number} of {all}. Entry {seq}: {sentence}");
    breach.map_or(place.clone(), |breach| format!("{}, {place}", super::capital(breach)))
}

/// A mark's meaning in the legend; `None` if it needs no explanation.
pub fn mark(kind: MarkKind, has_messages: bool) -> Option<&'static str> {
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

/// The label above the mark of a read or a write.
pub fn amount(is_read: bool, amount: &str) -> String {
    format!("{} {amount}", if is_read { "reads" } else { "writes" })
}

/// Labels a poll that found nothing.
pub const FINDS_NOTHING: &str = "finds nothing";

/// Labels a relay's poll of the outbox.
pub fn finds(rows: &str) -> String {
    format!("finds {rows}")
}

/// The legend of the bars: first those on an actor's lane, then those on a row's.
pub const SPAN_LEGEND: [&str; 7] = [
    "operation",
    "open transaction",
    "waits",
    "process pause",
    "lease; the holder is not notified when it expires. Dashed: it may have expired",
    "uncommitted write",
    "lock, held until the transaction ends or fails; SQLite locks all rows at once",
];

/// The note above columns: their width in microseconds or entries, and the highest count.
pub fn columns(length: u64, is_time: bool, highest: u32) -> String {
    let length = if is_time { duration(length) } else { count(length, "entry", "entries") };
    format!("A column counts {length}; the highest is {highest}")
}

/// The legend of the columns: two kinds above the line and three below. A live run only samples its waits.
pub fn counted(has_messages: bool) -> [&'static str; 5] {
    let (turned_away, overwritten) = if has_messages {
        ("refused, nacked, unchanged", "writes over newer versions")
    } else {
        ("conflicts, refusals", "lost updates")
    };
    ["writes", "publications, calls", "waits seen", turned_away, overwritten]
}

/// Labels a lost write.
pub const LOST: &str = "lost";
/// The unit of a partition's lane.
pub const MESSAGES: &str = "messages";
/// Replaces that unit, and labels the map, if all consumers share one queue.
pub const SHARED_QUEUE: &str = "shared queue";
/// The note below such a run.
pub const SHARED: &str = "The consumers share partition 0 as one queue: the next message goes to the first \
    consumer that asks. In a Kafka consumer group, a partition has one consumer.";
/// The note below a run with tables on both sides of the broker.
pub const ONE_DATABASE: &str = "The tables of both services are in one database, but no transaction spans them. \
    On SQLite they share its write lock.";
/// The unit of a row with a plain value.
pub const VALUE: &str = "value";
/// The unit of a product.
pub const LEFT: &str = "left";
/// The unit of an account.
pub const BALANCE: &str = "balance";
/// The unit of a table of pending rows.
pub const WAITING: &str = "waiting";
/// The unit of a service's table of active reservations.
pub const TAKEN: &str = "taken";
/// The unit of a row that is replaced as a whole.
pub const VERSION: &str = "version";
/// The unit of the payment provider.
pub const CHARGES: &str = "charges";
/// The unit of any other table.
pub const ROWS: &str = "rows";

/// Labels an empty box on the map, during the run and after it.
pub const VACANT: [&str; 2] = ["nothing yet", "empty"];

/// Labels a second or later attempt. It has no `#`, which marks entries.
pub fn attempt(number: u64) -> String {
    format!("try {number}")
}

/// Labels the box of a crashed actor.
pub const CRASHED: &str = "crashed";

/// Labels the path of a message that was never published.
pub const NEVER_SENT: &str = "never sent";

/// The sum of two accounts that cover each other.
pub fn together(sum: i64) -> [String; 2] {
    ["a + b:".to_owned(), sum.to_string()]
}

/// Units sold out of the initial stock, at the end of a row.
pub fn sold(sold: i64, of: i64) -> [String; 2] {
    [format!("{sold} sold"), format!("of {of}")]
}

/// Units sold and left, if the row shows more stock than can be left.
pub fn sold_yet_left(sold: i64, of: i64, left: i64) -> [String; 3] {
    [format!("{sold} sold"), format!("of {of}, yet"), format!("{left} left")]
}

/// Charges made and charges requested, at the end of the provider's lane.
pub fn charged(charges: i64, asked: i64) -> [String; 2] {
    [format!("{charges} for"), format!("{asked} asked")]
}

/// Steps counted and steps published, at the end of a view's lane.
pub fn steps(steps: i64, told: i64) -> [String; 2] {
    [super::units::count(steps.unsigned_abs(), "step", "steps"), format!("of {told}")]
}

/// Marks the left edge of a diagram that starts in the middle of the run.
pub const EARLIER: &str = "\u{2026} earlier";
/// Marks the right edge of a diagram that ends in the middle of the run.
pub const LATER: &str = "later \u{2026}";

/// The short name of a partition's lane.
pub fn short_partition(number: &str) -> String {
    format!("part. {number}")
}

/// Labels a raised fencing token on a row.
pub fn fence(token: i64) -> String {
    format!("fence {token}")
}

/// The label of a lease's bar.
pub fn lease(number: u64) -> String {
    format!("lease {number}")
}

/// A lease where there are several, with the key of its row.
pub fn of(lease: &str, key: &str) -> String {
    format!("{lease} of {key}")
}

/// A lease's label on a short bar; a bare number would look like an amount.
pub fn short_lease(number: u64) -> String {
    format!("L{number}")
}

/// Shortens `waits for the row lock of stock sku-1, behind buyer-1` to the blocking actor.
pub fn short_wait(label: &str) -> String {
    let whom = label.split_once("behind ");
    match whom.and_then(|(_, rest)| rest.split(" for ").next()) {
        Some(whom) if !whom.is_empty() => format!("waits for {whom}"),
        _ => "waits".to_owned(),
    }
}

/// Shortens the label of a delay before a retry.
pub fn short_pause(label: &str) -> &str {
    if label.starts_with("waits") { "backs off" } else { label }
}
