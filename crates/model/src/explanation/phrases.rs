//! Reads the parts of an entry that sentences need, and joins words.

use crate::journal::event::{Counter, Effect, Entry, Event, FenceRaised, Fields, Message, RowRef, Value};
use crate::spec::names::SOURCE;

/// The entry's actor.
pub(super) fn actor_of(entry: &Entry) -> &str {
    entry.actor.as_deref().unwrap_or("the run")
}

/// The step's label, without its number.
pub(super) fn step(entry: &Entry) -> &str {
    entry.step.as_deref().and_then(|step| step.split('#').next()).unwrap_or("next step")
}

/// Returns the row that an entry read, and its value.
pub(super) fn read(entry: &Entry) -> Option<(&RowRef, &Counter)> {
    match &entry.event {
        Event::Read { row, found: Some(found), .. }
        | Event::FenceRaised(FenceRaised { row, found: Some(found), .. }) => Some((row, found)),
        _ => None,
    }
}

/// A write to a counter row.
#[derive(Debug, Clone, Copy)]
pub(super) struct Wrote<'a> {
    pub row: &'a RowRef,
    pub amount: i64,
}

/// Returns an entry's write to a counter row, if it is one.
pub(super) fn wrote(entry: &Entry) -> Option<Wrote<'_>> {
    match &entry.event {
        Event::Wrote { row, now, .. } => Some(Wrote { row, amount: now.amount }),
        _ => None,
    }
}

/// A record that an entry stored.
#[derive(Debug, Clone, Copy)]
pub(super) struct Stored<'a> {
    pub row: &'a RowRef,
    pub effect: Effect,
    pub now: &'a Fields,
}

/// Returns the record that an entry stored, if any.
pub(super) fn stored(entry: &Entry) -> Option<Stored<'_>> {
    match &entry.event {
        Event::Stored { row, effect, now, .. } => Some(Stored { row, effect: *effect, now }),
        _ => None,
    }
}

/// The order that an entry fetched from the source, and its state.
pub(super) fn fetched(entry: &Entry) -> Option<(&RowRef, &Fields)> {
    match &entry.event {
        Event::Looked { row, found: Some(state) } if row.table == SOURCE => Some((row, state)),
        _ => None,
    }
}

/// Returns a record's field as text.
pub(super) fn field(fields: &Fields, name: &str) -> Option<String> {
    match fields.get(name)? {
        Value::Integer(number) => Some(number.to_string()),
        Value::Text(text) => Some(text.to_string()),
        Value::Null => None,
    }
}

/// Returns a record's field if it is an integer.
pub(super) fn number(fields: &Fields, name: &str) -> Option<i64> {
    match fields.get(name)? {
        Value::Integer(number) => Some(*number),
        _ => None,
    }
}

/// The message or operation that an entry belongs to.
pub(super) fn operation(entry: &Entry) -> &str {
    entry.operation.as_deref().unwrap_or_default()
}

/// The message that an entry publishes or delivers.
pub(super) fn message(entry: &Entry) -> Option<&Message> {
    match &entry.event {
        Event::Published { message, .. } | Event::Delivered { message, .. } => Some(message),
        _ => None,
    }
}

/// Whether the entry's statement compared event timestamps.
pub(super) fn compares_stamps(entry: &Entry) -> bool {
    entry.sql.iter().any(|sql| sql.text.contains("stamp_us < "))
}

/// Starts a sentence with a capital letter, unless its first word is a name such as `relay`.
pub(super) fn capitalised(part: &str) -> String {
    match part.strip_prefix("the ") {
        Some(rest) => format!("The {rest}"),
        None => part.to_owned(),
    }
}

/// Joins parts into a list: `a, b and c`.
pub(super) fn listed(parts: &[String]) -> String {
    match parts {
        [] => String::new(),
        [one] => one.clone(),
        [before @ .., last] => format!("{} and {last}", before.join(", ")),
    }
}
