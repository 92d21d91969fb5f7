//! What became of one order, payment or purchase.

use lab::checks::{ORDERS, OUTBOX};
use lab::event::{Effect, Entry, Event, Fields, RowRef, Value};
use lab::flow::{DEEDS_MAX, Fate, Flow, Way};

use super::sentence;
use super::units::count;

/// To those who cannot see it.
pub const TITLE: &str = "Whose hands it went through";
/// Before the choice of a subject, and what it says while none is chosen.
pub const SUBJECT: [&str; 2] = ["Flow of", "Whatever the entry is about"];
/// While entries come too fast.
pub const TOO_FAST: &str = "The flow stands here when the run is paused or over.";
/// While no entry is about anything.
pub const EMPTY: &str = "Nobody has taken anything up yet.";
/// Below it.
pub const ABOUT: &str = "Each box is what one actor did for one request, attempt or delivery; a fork means that it was handed on more than once. Press a line to read all of it.";

/// On the line between two boxes.
pub fn way(way: Way) -> &'static str {
    match way {
        Way::Request => "request",
        Way::Outbox => "outbox",
        Way::Broker => "broker",
    }
}

/// Behind a write.
pub fn fate(fate: Fate) -> &'static str {
    match fate {
        Fate::Open => "not committed yet",
        Fate::Committed => "",
        Fate::RolledBack => "rolled back",
        Fate::Unknown => "committed or not",
    }
}

/// Beside a box's actor: the event that it is about, and which attempt it is.
pub fn occasion(first: &Entry, subject: &str) -> String {
    let operation = first.operation.as_deref().unwrap_or_default();
    let event = operation.strip_prefix(subject).and_then(|rest| rest.split_once('.')).map(|(_, event)| event);
    first.attempt.map_or_else(|| event.unwrap_or_default().to_owned(), |attempt| format!("attempt {attempt}"))
}

/// Behind a deed that was done several times in a row.
pub fn times(times: usize) -> String {
    if times > 1 { format!(" ({times} times)") } else { String::new() }
}

/// Behind the subject: how often it was handed on.
pub fn sum(flow: &Flow) -> String {
    let mut counts = [0; 3];
    for deed in flow.deeds() {
        match deed.entry.event {
            Event::Called { .. } => counts[0] += 1,
            Event::Published { .. } | Event::Redriven(_) => counts[1] += 1,
            Event::Delivered { .. } => counts[2] += 1,
            _ => {}
        }
    }
    let nouns = [("request", "requests"), ("publication", "publications"), ("delivery", "deliveries")];
    let told = counts.into_iter().zip(nouns).filter(|(number, _)| *number > 0);
    let told = told.map(|(number, (one, many))| count(number, one, many)).collect::<Vec<_>>().join(", ");
    if flow.is_cut { format!("only its first {DEEDS_MAX} entries") } else { told }
}

/// An entry in a few words, where its box says who and about what; nothing for what only begins something or lets time pass.
pub fn deed(entry: &Entry) -> Option<String> {
    Some(match &entry.event {
        Event::TransactionBegan { .. } | Event::Thought { .. } | Event::Departed { .. } => return None,
        Event::OperationBegan { .. } => "takes it up".into(),
        Event::Read { row, found: Some(found), .. } => format!("reads {}: {}", row.key, found.amount),
        Event::Wrote { row, now, .. } => format!("writes {}: {}", row.key, now.amount),
        Event::Conflict { row, .. } => format!("finds {} changed", row.key),
        Event::Stored { row, effect, now, .. } => stored(row, *effect, now),
        Event::Looked { row, found } => {
            format!("looks into {}: {}there", row.table, if found.is_some() { "" } else { "not " })
        }
        Event::Published { .. } => "publishes it".into(),
        Event::Delivered { delivery: 1, .. } => "is handed it".into(),
        Event::Delivered { delivery, .. } => format!("gets delivery {delivery}"),
        Event::Nacked { .. } => "gives it back".into(),
        Event::Acked { .. } => "acknowledges".into(),
        Event::AckLost { .. } => "its acknowledgement is lost".into(),
        Event::ConfirmLost { .. } => "the confirmation is lost".into(),
        Event::Called { request, .. } => format!("calls {request}"),
        Event::Marked(marked) => format!("marks it as {}", marked.state),
        Event::CallAnswered { status, replayed, .. } => {
            format!("is {} {status}", if *replayed { "given the kept answer," } else { "answered" })
        }
        Event::NoAnswer(_) => "gets no answer".into(),
        Event::Crashed => {
            format!("crashes before {}", entry.step.as_deref().and_then(|step| step.split('#').next())?)
        }
        _ => sentence::deed(entry).trim_end_matches('.').to_owned(),
    })
}

fn stored(row: &RowRef, effect: Effect, now: &Fields) -> String {
    let table = &row.table;
    let state = match now.get("state").or_else(|| now.get("status")) {
        // What is inserted into these says no more than the box does.
        Some(_) if effect == Effect::Inserted && [ORDERS, OUTBOX].contains(&table.as_str()) => String::new(),
        Some(Value::Text(state)) => format!(": {state}"),
        _ => String::new(),
    };
    match effect {
        Effect::Inserted => format!("inserts into {table}{state}"),
        Effect::Updated => format!("updates {table}{state}"),
        Effect::Removed => format!("deletes from {table}"),
        Effect::Unchanged if table == sentence::INBOX => "finds it in the inbox".into(),
        Effect::Unchanged => format!("changes nothing in {table}"),
    }
}
