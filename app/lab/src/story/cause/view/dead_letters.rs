//! Explains an event that is missing from the view because it was dead-lettered.

use super::Proof;
use crate::journal::event::{Entry, Event, TOO_EARLY, Tray};
use crate::journal::hand::TrayAct;

/// Whether the broker hands a message out no more.
pub(super) fn is_put_aside(entry: &Entry) -> bool {
    matches!(entry.event, Event::DeadLettered(_) | Event::Stuck(_))
}

/// Whether the network lost a delivery of a message that went to the dead letters after that.
pub(super) fn is_last_attempt(proof: &Proof<'_>, entry: &Entry) -> bool {
    let Event::Tray(Tray { act: TrayAct::Drop, message, .. }) = &entry.event else { return false };
    let is_its_end =
        |end: &Entry| matches!(&end.event, Event::DeadLettered(letter) if letter.message == *message);
    proof.first(is_its_end).is_some_and(|end| end.seq > entry.seq)
}

/// What the network did to an event for lack of which a later one went to the dead letters.
pub(super) fn late_predecessor(proof: &Proof<'_>, entry: &Entry) -> Option<String> {
    let Event::Tray(Tray { act, message, .. }) = &entry.event else { return None };
    proof.first(|end| {
        matches!(&end.event, Event::DeadLettered(letter) if letter.reason == TOO_EARLY && letter.message != *message) && end.seq > entry.seq
    })?;
    match act {
        TrayAct::Drop => Some(format!("The network lost a delivery of {message}")),
        TrayAct::Hold => Some(format!("The network held {message} back")),
        _ => None,
    }
}
