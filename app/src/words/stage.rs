//! Texts in and around a run's diagram.

mod map;

pub use map::*;

use lab::fold::MarkKind;

use super::units::{count, duration};

/// Over it.
pub const TITLE: &str = "Stage";
/// Before any run.
pub const EMPTY: &str =
    "Nothing has run yet. Press Run: each actor gets a lane, each row of the database one below.";
/// Above the picture of a run that is over.
pub const PRESS_A_MARK: &str = "Press a mark to read what happened there, and the SQL that ran.";
/// The same where marks are counted.
pub const PRESS_A_COLUMN: &str =
    "Too many steps to draw each, so they are counted. Press a column to see single steps there.";
/// The same on the map.
pub const PRESS_A_BOX: &str = "The boxes show how the run ended. Press one to read what happened there last.";
/// While so much happens at once that no step is told.
pub const TOO_FAST: &str = "Too much at once to tell each step: pause the run to read, or press the picture.";
/// Under SQL that was picked.
pub const SMALL_PRINT: &str = "The small print is the lab\u{2019}s bookkeeping: the verdict comes from it.";
/// Before the first entry of a run.
pub const BEGINS: &str = "The run begins.";
/// Of a run that was cut off before its first entry was kept.
pub const NO_ENTRIES: &str = "No entry of this run is here.";
/// Shows stage and verdict alone, in large type.
pub const PRESENT: &str = "Present";
/// Shows everything again.
pub const LEAVE: &str = "End presentation";
/// The picture's frame.
pub const LANES: &str = "Lanes of the run";
/// Around the caption, and what was sent to the engine.
pub const TOLD: &str = "What happened there";
/// The log that is read out.
pub const LOG: &str = "The run, entry by entry";
/// Under the stage of a scheduled run.
pub const TIME_VIRTUAL: &str = "Scheduled run: one actor moves at a time, and time is virtual.";
/// Under the stage of a live run.
pub const TIME_REAL: &str = "Live run: real concurrency on real connections, and nobody decides the order.";
/// After that, where somebody was seen waiting.
pub const WAITS_SAMPLED: &str = "Short waits for a lock are not seen, and not hatched.";
/// Under a time axis.
pub const CLOCK: &str =
    "Entries take some room beside their time, so the clock's lines are not evenly spaced.";
/// The same in two words, on the picture itself.
pub const UNEVEN: &str = "not to scale";
/// In place of a drawing for readers without scripts.
pub const TOO_LONG: &str = "This run is too long for a still picture; the list below has its entries.";
/// The legend.
pub const LEGEND: &str = "What the marks mean";

/// What is drawn.
pub const PICTURE: &str = "Picture";
/// The two pictures, both, and the lanes with the strategy's code or with the statements.
pub const PICTURES: [&str; 6] = ["Lanes", "Map", "Both", "Code", "SQL", "Flow"];
/// The map, to those who cannot see it.
pub const MAP: &str = "Map of the run: who and what stands where at the moment that is shown";

/// What the axis counts.
pub const AXIS: &str = "Axis";
/// The two axes.
pub const AXES: [&str; 2] = ["By entry", "By time"];

/// Less of the run in more room.
pub const ZOOM_IN: &str = "Zoom in";
/// More of it.
pub const ZOOM_OUT: &str = "Zoom out";
/// All of it.
pub const FIT: &str = "Fit";

/// Under a picture that shows a part of the run: from here to there, as shares of it.
pub fn part((from, to): (f64, f64)) -> String {
    let share = ((to - from) * 100.0).round() as u64;
    if share >= 100 {
        return String::new();
    }
    let less = if share == 0 { "less than " } else { "" };
    format!("In view: {less}{} % of the run. Drag the picture, or press Fit.", share.max(1))
}

/// Below it: leads to all that is known of the entry.
pub const MORE: &str = "Causes and effects";

/// Under the entry that is told of a run that is over.
pub const DECIDED: &str = "The run is over, and this entry tells most of it. ";

/// The entries about one order, payment or purchase.
pub fn way(subject: &str) -> String {
    format!("the way of {subject}")
}

/// Lights them.
pub fn show_way(subject: &str) -> String {
    format!("Show me {}", way(subject))
}
/// The caption for an entry.
pub fn entry(seq: u64, sentence: &str) -> String {
    format!("Entry {seq}: {sentence}")
}

/// Over a panel that goes along with a proof.
pub fn after_entry(title: &str, seq: usize) -> String {
    format!("{title}, after entry {seq}")
}

/// The caption for a piece of evidence, and for what, where more than one thing went wrong.
pub fn evidence(breach: Option<String>, number: usize, all: usize, seq: u64, sentence: &str) -> String {
    let place = format!("{number} of {all}. Entry {seq}: {sentence}");
    breach.map_or(place.clone(), |breach| format!("{}, {place}", super::capital(breach)))
}

/// What a mark means; `None` for those that speak for themselves.
pub fn mark(kind: MarkKind, has_messages: bool) -> Option<&'static str> {
    Some(match kind {
        MarkKind::Read => "read",
        MarkKind::Write => "write",
        MarkKind::BlindWrite if has_messages => "write over a newer version",
        MarkKind::BlindWrite => "write over an unseen write, which is lost",
        MarkKind::Conflict => "conflict: nothing written",
        MarkKind::Refused => "refused",
        MarkKind::Insufficient if has_messages => "left as it is",
        MarkKind::Insufficient => "too few: nothing written",
        MarkKind::Retry => "next attempt",
        MarkKind::Commit => "commit",
        MarkKind::Rollback => "rollback",
        MarkKind::Done => "answered: done",
        MarkKind::NotDone => "answered: not done",
        MarkKind::Unknown => "outcome unknown",
        MarkKind::Publish => "publish",
        MarkKind::Deliver => "handed to a consumer",
        MarkKind::Call => "call",
        MarkKind::Answer => "answer to a call",
        MarkKind::Ack => "acknowledged",
        MarkKind::Nack => "given back",
        MarkKind::PutAside => "not handed out any more",
        MarkKind::Lost => "message or answer lost",
        MarkKind::Unreached => "not reached",
        MarkKind::Crash => "crash",
        MarkKind::Stall => "wakes up",
        MarkKind::Idle => "nothing to do",
        MarkKind::Note => "a remark",
        MarkKind::Begin | MarkKind::Wait => return None,
    })
}

/// Above the mark of a read or a write.
pub fn amount(is_read: bool, amount: &str) -> String {
    format!("{} {amount}", if is_read { "reads" } else { "writes" })
}

/// Above a look for work that found none.
pub const FINDS_NOTHING: &str = "finds nothing";

/// Above a relay's look into the outbox.
pub fn finds(rows: &str) -> String {
    format!("finds {rows}")
}

/// What the bars mean: first those on an actor's lane, then those on a row's.
pub const LASTING: [&str; 7] = [
    "at work on one operation",
    "open transaction",
    "waits",
    "stands still",
    "lease; nobody tells the holder when it is over. Dashed: it may be over",
    "on a row: written, not committed yet",
    "below a row: whose lock is on it, until that transaction ends or, in PostgreSQL, fails; SQLite has one lock for all rows",
];

/// Above columns: how much of the axis each stands for, in microseconds or entries, and what the highest counts.
pub fn columns(length: u64, is_time: bool, highest: u32) -> String {
    let length = if is_time { duration(length) } else { count(length, "entry", "entries") };
    format!("A column counts {length}; the highest is {highest}")
}

/// What columns count: two things above the line, and three below it. In a live run not every wait is seen.
pub fn counted(has_messages: bool) -> [&'static str; 5] {
    let (turned_away, overwritten) = if has_messages {
        ("refused, given back, left as it is", "writes over newer versions")
    } else {
        ("conflicts, refusals", "writes over writes not seen")
    };
    ["writes", "publications, calls", "waits seen", turned_away, overwritten]
}

/// Beside a write of which nothing is left.
pub const LOST: &str = "lost";
/// Under a partition's name: what its line counts.
pub const MESSAGES: &str = "messages";
/// In its place where that is one queue for all consumers, and over it on the map.
pub const SHARED_QUEUE: &str = "shared queue";
/// Below the picture of such a run.
pub const SHARED: &str = "The consumers share partition 0 as one queue: whoever asks gets the next message. A partition of Kafka would have one consumer.";
/// Below the picture of a run that has tables on both sides of the broker.
pub const ONE_DATABASE: &str = "The tables of both sides lie in the run\u{2019}s one database, though no transaction spans them; on SQLite they share its write lock.";
/// The same of a row that holds a plain value.
pub const VALUE: &str = "value";
/// The same of a product.
pub const LEFT: &str = "left";
/// The same of an account.
pub const BALANCE: &str = "balance";
/// The same of tables whose rows wait for something.
pub const WAITING: &str = "waiting";
/// The same of a service's table: rows that still hold something for somebody.
pub const TAKEN: &str = "taken";
/// The same of a row that is replaced as a whole.
pub const VERSION: &str = "version";
/// The same of the payment provider.
pub const CHARGES: &str = "charges";
/// The same of any other table.
pub const ROWS: &str = "rows";

/// On the map, where no message has come and no row was written: while the run goes on, and when it is over.
pub const VACANT: [&str; 2] = ["nothing yet", "nothing came"];

/// Below what is done for the second time or later. A number with `#` is an entry.
pub fn attempt(number: u64) -> String {
    format!("try {number}")
}

/// In the box of whoever is told to crash.
pub const CRASHED: &str = "crashed";

/// At the end of a way that a message never went.
pub const NEVER_SENT: &str = "never sent";

/// At the end of the second of two accounts that cover each other.
pub fn together(sum: i64) -> [String; 2] {
    ["a + b:".to_owned(), sum.to_string()]
}

/// At the end of a row: how much was sold, of how much.
pub fn sold(sold: i64, of: i64) -> [String; 2] {
    [format!("{sold} sold"), format!("of {of}")]
}

/// The same where the row says that more is left than can be.
pub fn sold_yet_left(sold: i64, of: i64, left: i64) -> [String; 3] {
    [format!("{sold} sold"), format!("of {of}, yet"), format!("{left} left")]
}

/// At the end of the charges: how many there are, for how many that were asked for.
pub fn charged(charges: i64, asked: i64) -> [String; 2] {
    [format!("{charges} for"), format!("{asked} asked")]
}

/// At the end of a view that counts steps: how many, of how many that were told.
pub fn steps(steps: i64, told: i64) -> [String; 2] {
    [super::units::count(steps.unsigned_abs(), "step", "steps"), format!("of {told}")]
}

/// At the left edge of a picture that begins in the middle of its run.
pub const EARLIER: &str = "\u{2026} earlier";
/// At the right edge of one that ends there.
pub const LATER: &str = "later \u{2026}";

/// The name of a partition's lane where there is little room.
pub fn short_partition(number: &str) -> String {
    format!("part. {number}")
}

/// On a row, where its fence is raised to a token.
pub fn fence(token: i64) -> String {
    format!("fence {token}")
}

/// Beside a lease's bar.
pub fn lease(number: u64) -> String {
    format!("lease {number}")
}

/// A lease where there are several, with the key of its row.
pub fn of(lease: &str, key: &str) -> String {
    format!("{lease} of {key}")
}

/// A lease over a short bar: a number alone would be read as an amount.
pub fn short_lease(number: u64) -> String {
    format!("L{number}")
}

/// `waits for the row lock of stock sku-1, behind buyer-1` is too long for a bar: who is waited for matters most.
pub fn short_wait(label: &str) -> String {
    let whom = label.split_once("behind ");
    match whom.and_then(|(_, rest)| rest.split(" for ").next()) {
        Some(whom) if !whom.is_empty() => format!("waits for {whom}"),
        _ => "waits".to_owned(),
    }
}

/// The same for a pause before the next attempt.
pub fn short_pause(label: &str) -> &str {
    if label.starts_with("waits") { "backs off" } else { label }
}
