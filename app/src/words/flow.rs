//! Texts for the path of one order, payment or purchase.

use lab::checks::history::request_of;
use lab::journal::event::{Effect, Entry, Event, Fields, Record, RowRef, Value};
use lab::spec::names::{OUTBOX, SAGAS, TEST, VIEW, WAITS};
use lab::view::flow::{Channel, FLOW_ENTRIES_MAX, Flow, Hop, WriteOutcome};

use super::sentence;
use super::units::count;

/// The step in which a consumer puts an event on the retry topic.
const RETRY: &str = "retry";
/// The status of a new order.
const PLACED: &str = "placed";
/// The prefix of a saga's next step when it has none.
const NOTHING: &str = "nothing";

/// The accessible name of the view.
pub const TITLE: &str = "The path through the system";
/// The label of the choice of subject, and its default option.
pub const SUBJECT: [&str; 2] = ["Flow of", "The selected entry"];
/// Shown while entries arrive too fast.
pub const TOO_FAST: &str = "The flow appears when the run is paused or finished.";
/// Shown while the subject has no entries.
pub const EMPTY: &str = "No actor has processed it yet.";
/// The note below the view.
pub const ABOUT: &str = "Each box is one unit of work by one actor. A fork means that it was processed \
    more than once or caused several events. Select a line for details.";

/// The label on the line between two boxes.
pub fn way(way: Channel) -> &'static str {
    match way {
        Channel::Request => "request",
        Channel::Outbox => "outbox",
        Channel::Broker => "broker",
        Channel::DeadLetters => "redrive",
        Channel::Log => "saga log",
    }
}

/// The commit status of a write.
pub fn fate(fate: WriteOutcome) -> &'static str {
    match fate {
        WriteOutcome::Open => "not committed yet",
        WriteOutcome::Committed => "",
        WriteOutcome::RolledBack => "rolled back",
        WriteOutcome::Unknown => "commit outcome unknown",
    }
}

/// The event or the attempt that a box is about.
pub fn occasion(hop: &Hop, subject: &str) -> String {
    let event = hop.about.strip_prefix(subject).and_then(|rest| rest.split_once('.')).map(|(_, event)| event);
    hop.first
        .attempt
        .map_or_else(|| event.unwrap_or_default().to_owned(), |attempt| format!("attempt {attempt}"))
}

/// Follows an action that was repeated.
pub fn times(times: usize) -> String {
    if times > 1 { format!(" ({times} times)") } else { String::new() }
}

/// The number of requests, publications and deliveries of the subject.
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
    let parts = counts.into_iter().zip(nouns).filter(|(number, _)| *number > 0);
    let parts = parts.map(|(number, (one, many))| count(number, one, many)).collect::<Vec<_>>().join(", ");
    if flow.is_cut { format!("only its first {FLOW_ENTRIES_MAX} entries") } else { parts }
}

/// An entry in a few words, without its actor and subject. `None` for entries that only start something or let time
/// pass.
pub fn deed(entry: &Entry, hop: &Hop) -> Option<String> {
    let is_about_another =
        entry.operation.as_deref().is_some_and(|operation| request_of(operation) != request_of(hop.about));
    match &entry.actor {
        Some(other) if entry.actor != hop.first.actor => Some(format!("{other} {}", done(entry)?)),
        // The step before which it crashed belongs to another box.
        _ if is_about_another && matches!(entry.event, Event::Crashed) => Some("crashes meanwhile".into()),
        _ => done(entry),
    }
}

/// Describes an actor's action in a few words.
pub fn done(entry: &Entry) -> Option<String> {
    Some(match &entry.event {
        Event::TransactionBegan { .. } | Event::Thought { .. } | Event::Departed { .. } => return None,
        Event::OperationBegan { .. } => "starts it".into(),
        Event::Read { row, found: Some(found), .. } => format!("reads {}: {}", name(row), found.amount),
        Event::Wrote { row, now, .. } => format!("writes {}: {}", name(row), now.amount),
        Event::Conflict { row, .. } => format!("finds {} changed", row.key),
        Event::Stored { row, effect, now, .. } => stored(row, *effect, now),
        Event::Looked { row, found } => match found.as_ref().map(|found| found.get("state")) {
            Some(Some(Value::Text(state))) => format!("checks {}: {state}", row.table),
            found => format!("checks {}: {}found", row.table, if found.is_some() { "" } else { "not " }),
        },
        Event::Claimed { rows, .. } => claimed(rows)?,
        Event::Published { .. } if step(entry) == RETRY => "fails, and puts it on the retry topic".into(),
        Event::Published { .. } => "publishes it".into(),
        Event::Redriven(_) => "redrives it".into(),
        Event::DeadLettered(_) => "dead-letters it".into(),
        Event::Delivered { delivery: 1, .. } => "receives it".into(),
        Event::Delivered { delivery, .. } => format!("gets delivery {delivery}"),
        Event::Nacked { .. } if step(entry) == "seek" => "fails, and seeks back".into(),
        Event::Nacked { .. } => "nacks it".into(),
        Event::Skipped { .. } => "fails, and reads on".into(),
        Event::SendFailed { .. } => "the send fails".into(),
        Event::AckExtended { .. } => "sends a heartbeat".into(),
        Event::CommitRefused { .. } => "its offset commit is refused".into(),
        Event::Acked { .. } if let Some(offset) = entry.committed_offset() => {
            format!("commits offset {offset}")
        }
        Event::Acked { .. } => "acknowledges".into(),
        Event::AckLost { .. } => "its ack is lost".into(),
        Event::ConfirmLost { .. } => "the publisher confirm is lost".into(),
        Event::Called { request, .. } => {
            let key = request.key.as_ref().map_or_else(String::new, |key| format!(", key {key}"));
            format!("calls {request}{key}")
        }
        Event::Marked(marked) => format!("marks it as {}", marked.state),
        Event::CallAnswered { status, replayed, .. } => {
            format!("gets {} {status}", if *replayed { "the stored response," } else { "response" })
        }
        Event::NoAnswer(call) if call.answered => "its response is lost".into(),
        Event::NoAnswer(_) => "gets no response".into(),
        Event::Crashed => format!("crashes before {}", step(entry)),
        _ => sentence::deed(entry).trim_end_matches('.').to_owned(),
    })
}

fn step(entry: &Entry) -> &str {
    entry.step.as_deref().and_then(|step| step.split('#').next()).unwrap_or_default()
}

/// A row's key, with its table if the key is a bare number that could be read as an amount.
fn name(row: &RowRef) -> String {
    if row.table == TEST { row.to_string() } else { row.key.to_string() }
}

fn claimed(rows: &[Record]) -> Option<String> {
    let found = rows.first()?;
    Some(match found.row.table.as_str() {
        OUTBOX if found.text("claimed_by").is_empty() => "finds it unsent".into(),
        OUTBOX => "claims it, under a lease".into(),
        SAGAS => "finds it open in the log".into(),
        table => format!("finds {} in {table}", count(rows.len() as u64, "row", "rows")),
    })
}

fn stored(row: &RowRef, effect: Effect, now: &Fields) -> String {
    let table = &row.table;
    let next = now.get("next").filter(|next| !matches!(next, Value::Text(step) if step.starts_with(NOTHING)));
    let state = match next.or_else(|| now.get("state")).or_else(|| now.get("status")) {
        Some(Value::Text(state)) if state == WAITS && effect == Effect::Updated => {
            return "repairs its row".into();
        }
        // A row's initial state adds nothing to the box.
        Some(Value::Text(state)) if [WAITS, PLACED].contains(&state.as_str()) && table != VIEW => {
            String::new()
        }
        Some(Value::Text(step)) if next.is_some() => format!(": {step} is next"),
        Some(Value::Text(state)) => format!(": {state}"),
        _ => String::new(),
    };
    match effect {
        Effect::Inserted => format!("inserts into {table}{state}"),
        Effect::Updated => format!("updates {table}{state}"),
        Effect::Removed => format!("deletes from {table}"),
        Effect::Unchanged if table == lab::spec::names::INBOX => "finds it in the inbox".into(),
        Effect::Unchanged => format!("changes nothing in {table}"),
    }
}
