//! Texts for the faults that can be injected at the selected entry.

use lab::spec::{Hardship, HardshipKind};

/// Precedes the links.
pub const WHAT_IF: &str = "What if";
/// The note for a live run.
pub const NOT_THE_SAME: &str = "The interleaving of a live run is repeated as closely as possible. Timed events, \
    such as outages, may hit other steps.";
/// The note if the same process has other injected faults.
pub const MAY_SHIFT: &str =
    "A restarted process repeats some steps, so its other injected faults may hit a different step.";

/// The text of the link that injects this fault.
pub fn had(hardship: &Hardship) -> &'static str {
    match hardship.kind {
        HardshipKind::Crash if hardship.for_ms.is_some() => {
            "its machine were unreachable for 3 s after its last step"
        }
        HardshipKind::Crash => "the process crashed before this step",
        HardshipKind::Pause => "the process paused before this step",
        HardshipKind::LostAnswer => "the response were lost",
        HardshipKind::LateAnswer => "the response were late",
        HardshipKind::LostConfirm => "the confirm were lost",
        HardshipKind::FailedSend => "the send failed",
        HardshipKind::Poison => "it were a poison message",
        HardshipKind::LateMessage => "it were delayed",
        HardshipKind::DoubleMessage => "it were duplicated",
        HardshipKind::LostMessage => "it were dropped once",
        HardshipKind::LostAck => "its ack were lost",
        HardshipKind::CutDatabase | HardshipKind::CutBroker | HardshipKind::CutNode => {
            "the connection were cut"
        }
    }
}
