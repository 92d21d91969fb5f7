//! Describes entries about calls, remembered state and the broker's state.

use model::journal::event::{Entry, Event, NoAnswer, Pruned};

use super::describe;
use crate::ui::units::count;

/// Describes the entry; follows its actor's name.
pub(super) fn of(entry: &Entry) -> String {
    match &entry.event {
        Event::Called { request, to } => {
            let key = match &request.key {
                Some(key) => format!("with the idempotency key {key}"),
                None => "without an idempotency key".to_owned(),
            };
            let to = to.as_deref().unwrap_or("the provider");
            format!("calls {to}, {request} {key}: {}.", describe(&request.body))
        }
        Event::CallAnswered { status, replayed: true, body } => {
            format!("gets the stored response for this idempotency key, {status}: {}.", describe(body))
        }
        Event::CallAnswered { status, body, .. } => format!("gets response {status}: {}.", describe(body)),
        Event::NoAnswer(NoAnswer { reason, answered }) => {
            let lost = if *answered { " The simulated network dropped the response." } else { "" };
            format!("gets no response: {reason}. It cannot know whether the request succeeded.{lost}")
        }
        Event::ConfirmLost { message } => {
            format!(
                "publishes {message}, but the confirm is lost, so it cannot know whether the broker has it."
            )
        }
        Event::KnownAlready { message } => {
            format!("publishes {message}: the broker recognises the id and drops the duplicate.")
        }
        Event::Recalled { message, known: true } => format!("finds {message} in its in-memory cache."),
        Event::Recalled { message, .. } => format!("does not find {message} in its in-memory cache."),
        Event::Memorised { message } => format!("adds {message} to its in-memory cache."),
        Event::Pruned(Pruned { table, rows, .. }) => {
            format!(
                "deletes {} from {table} after the retention period.",
                count(rows.len() as u64, "row", "rows")
            )
        }
        other => other.name().into(),
    }
}
