//! Texts for the faults that can be injected at the selected entry.

use lab::spec::{Hardship, HardshipKind};

/// Before the links.
pub const WHAT_IF: &str = "What if";
/// Behind them, where the run was live.
pub const NOT_THE_SAME: &str = "The order of a live run is followed as far as it can be; what the clock decided, such as an outage, may fall elsewhere.";
/// Behind them, where other trouble is set for a step of the same process.
pub const MAY_SHIFT: &str = "Who starts again takes some steps twice, so the other trouble of this process may strike another of them.";

/// On a link: what would have happened there.
pub fn had(hardship: &Hardship) -> &'static str {
    match hardship.kind {
        HardshipKind::Crash if hardship.for_ms.is_some() => {
            "its machine had been gone for 3 s, from its last step on"
        }
        HardshipKind::Crash => "the process had died just before this",
        HardshipKind::Pause => "the process had stood still just before this",
        HardshipKind::LostAnswer => "the answer had been lost",
        HardshipKind::LateAnswer => "the answer had come late",
        HardshipKind::LostConfirm => "the confirmation had been lost",
        HardshipKind::Poison => "nobody could read it",
        HardshipKind::LateMessage => "it had been slow on its way",
        HardshipKind::DoubleMessage => "it had come twice",
        HardshipKind::LostMessage => "it had been lost once",
        HardshipKind::LostAck => "its acknowledgement had been lost",
        HardshipKind::CutDatabase | HardshipKind::CutBroker | HardshipKind::CutNode => "it had been cut off",
    }
}
