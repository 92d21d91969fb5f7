//! Finds the order, payment or purchase that an entry is about.

use crate::journal::event::{Entry, Event, InFlightAction, Redriven};

/// Returns an entry's subject without the attempt and the event: `order-1` for `order-1~2.placed`.
pub fn subject(entry: &Entry) -> Option<&str> {
    operation(entry).map(subject_of)
}

fn subject_of(operation: &str) -> &str {
    let of_event = operation.rsplit_once('.').filter(|(_, event)| event.starts_with(char::is_alphabetic));
    of_event.map_or(operation, |(order, _)| order).split('~').next().unwrap_or_default()
}

fn operation(entry: &Entry) -> Option<&str> {
    match &entry.event {
        Event::InFlight(InFlightAction { message, .. }) | Event::Redriven(Redriven { message, .. }) => {
            Some(message)
        }
        _ => entry.operation.as_deref(),
    }
}
