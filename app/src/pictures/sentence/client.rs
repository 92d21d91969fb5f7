//! Describes entries about sends, heartbeats and offset commits.

use model::journal::event::{Entry, Event};

use crate::ui::units::duration;

/// Describes the entry; follows its actor's name. `None` for other entries.
pub(super) fn of(entry: &Entry) -> Option<String> {
    let offset = entry.committed_offset();
    Some(match &entry.event {
        Event::SendFailed { message } => {
            format!("sends {message}, but the send fails before it reaches the broker.")
        }
        Event::OutOfSequence { message, sequence, expected } => {
            let result = if sequence < expected { "drops the duplicate" } else { "refuses it" };
            format!(
                "sends {message} with sequence number {sequence}; the broker expects {expected}, and {result}."
            )
        }
        Event::AckExtended { message, until_us } => {
            format!(
                "sends a heartbeat for {message}; its ack timeout now expires at {}.",
                duration(*until_us)
            )
        }
        Event::Acked { message } => format!("commits offset {}, the one after {message}.", offset?),
        Event::AckLost { .. } => format!("commits offset {}, but the commit is lost; it reads on.", offset?),
        Event::Nacked { message, reason, .. } if entry.step.as_deref()?.starts_with("seek#") => {
            format!("fails on {message} ({reason}), and seeks back to read it again.")
        }
        Event::Skipped { message, reason } => {
            format!("fails on {message} ({reason}), and reads on without committing it.")
        }
        Event::CommittedPast { message, offset } => {
            format!("has committed offset {offset}, which covers the unprocessed {message}.")
        }
        Event::CommitRefused { generation, current, .. } => {
            format!(
                "commits in generation {generation}; the broker refuses, because the partition is in generation {current}."
            )
        }
        _ => return None,
    })
}
