//! Texts for the SQL statements beside a run's diagram.

use model::journal::event::{Entry, Event};

use super::sentence;

/// The heading of the statements that decided a run.
pub const KEY: &str = "The SQL that mattered";
/// The heading of the latest statements while a run plays.
pub const LATEST: &str = "Latest SQL";

/// The tooltip of both headings.
pub(crate) const WITHOUT_BOOKKEEPING: &str =
    "Without the columns and statements that only the checks use. Select a step to see all of its SQL.";

/// Describes a fault in a few words, without its actor. Returns `None` for any other entry.
pub fn fault(entry: &Entry) -> Option<String> {
    Some(match &entry.event {
        Event::Crashed => {
            let step = entry.step.as_deref().and_then(|step| step.split('#').next()).unwrap_or_default();
            format!("crashes before {step}")
        }
        Event::AckLost { .. } => "its ack is lost".into(),
        Event::ConfirmLost { .. } => "the publisher confirm is lost".into(),
        Event::SendFailed { .. } => "the send fails".into(),
        Event::Skipped { .. } => "fails, and reads on".into(),
        Event::CommittedPast { .. } => sentence::deed(entry).trim_end_matches('.').to_owned(),
        Event::NoAnswer(call) if call.answered => "its response is lost".into(),
        Event::NoAnswer(_) => "gets no response".into(),
        _ => return None,
    })
}
