//! Texts for the faults that can be injected at the selected entry.

use model::spec::{FaultKind, InjectedFault};

/// Precedes the links.
pub const WHAT_IF: &str = "What if";
/// The note for a live run.
pub const NOT_THE_SAME: &str = "The interleaving of a live run is repeated as closely as possible. Timed events, \
    such as outages, may hit other steps.";
/// The note if the same process has other injected faults.
pub const MAY_SHIFT: &str =
    "A restarted process repeats some steps, so its other injected faults may hit a different step.";

/// The text of the link that injects this fault.
pub fn had(fault: &InjectedFault) -> &'static str {
    match fault.kind {
        FaultKind::Crash if fault.for_ms.is_some() => {
            "its machine were unreachable for 3 s after its last step"
        }
        FaultKind::Crash => "the process crashed before this step",
        FaultKind::Pause => "the process paused before this step",
        FaultKind::LostAnswer => "the response were lost",
        FaultKind::LateAnswer => "the response were late",
        FaultKind::LostConfirm => "the confirm were lost",
        FaultKind::FailedSend => "the send failed",
        FaultKind::Poison => "it were a poison message",
        FaultKind::LateMessage => "it were delayed",
        FaultKind::DoubleMessage => "it were duplicated",
        FaultKind::LostMessage => "it were dropped once",
        FaultKind::LostAck => "its ack were lost",
        FaultKind::CutDatabase | FaultKind::CutBroker | FaultKind::CutNode => "the connection were cut",
    }
}
