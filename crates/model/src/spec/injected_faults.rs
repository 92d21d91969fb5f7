//! Defines the faults that a spec can inject, and where they strike.

use serde::{Deserialize, Serialize};

use crate::spec::schedule::Choice;

/// The most faults that one spec may list.
pub const INJECTED_FAULTS_MAX: usize = 64;

/// The longest pause or delay in a spec, in milliseconds of run time.
pub const DURATION_MS_MAX: u64 = 10_000;
/// Separates a place from its duration: `buyer-1/write#1@3000`.
pub const DURATION_SEPARATOR: char = '@';

/// The step name that selects a message: the n-th event about a subject.
pub const EVENT: &str = "event";

/// One injected fault.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[cfg_attr(feature = "schema", schemars(rename = "Hardship"))]
pub struct InjectedFault {
    /// The kind of fault.
    pub kind: FaultKind,
    /// The step or message at which it is injected.
    pub at: Selector,
    /// The duration in milliseconds of run time, from 1 to 10,000, for the kinds that have one. By default a pause
    /// lasts two leases, a late message is 60 ms late, and a crashed actor restarts at once. A crash with a duration
    /// means that the machine is down for that long, and PostgreSQL keeps its locks until then.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "schema", schemars(range(min = 1, max = DURATION_MS_MAX)))]
    pub for_ms: Option<u64>,
}

/// The kind of fault.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
#[cfg_attr(feature = "schema", schemars(rename = "HardshipKind"))]
pub enum FaultKind {
    /// The actor's process crashes just before this step, and restarts.
    Crash,
    /// The actor's process pauses just before this step.
    Pause,
    /// The response to this step's call is lost: the service handles the call and closes the connection.
    LostAnswer,
    /// The response to this step's call takes 600 ms, which is longer than the default ack timeout.
    LateAnswer,
    /// The broker accepts this message, or the one that this step publishes, but its confirmation is lost.
    LostConfirm,
    /// No consumer can read this message, or the one that this step publishes, until it is redriven from the
    /// dead-letter queue.
    Poison,
    /// The network delays this message on its way to a consumer.
    LateMessage,
    /// The network delivers this message twice.
    DoubleMessage,
    /// The first delivery of this message is lost. The broker redelivers it when its lease expires.
    LostMessage,
    /// The first acknowledgement of this message is lost on its way to the broker.
    LostAck,
    /// The connections to the database are cut just before this step, and new ones are refused for a while.
    CutDatabase,
    /// The broker is unreachable for a while, starting just before this step.
    CutBroker,
    /// The actor's node of the lock service is partitioned from the other two for three leases, starting just before
    /// this step.
    CutNode,
    /// This send fails before it reaches the broker, and the publisher retries it.
    FailedSend,
}

/// A step or a message. `buyer-1/write#2` is the second write of buyer-1, and `order-7/event#2` is the second event
/// about order-7.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct Selector {
    /// The actor, or the subject of the message.
    pub actor: String,
    /// The step's label, such as `ack`, or `event` for a message.
    pub step: String,
    /// Which occurrence of the step or event, from 1.
    #[cfg_attr(feature = "schema", schemars(range(min = 1, max = super::OPERATIONS_MAX)))]
    pub nth: u64,
}

impl FaultKind {
    /// All kinds, in the order of [`InjectedFault::KINDS`].
    const ALL: [Self; InjectedFault::KINDS.len()] = [
        Self::Crash,
        Self::Pause,
        Self::LostAnswer,
        Self::LateAnswer,
        Self::LostConfirm,
        Self::Poison,
        Self::LateMessage,
        Self::DoubleMessage,
        Self::LostMessage,
        Self::LostAck,
        Self::CutDatabase,
        Self::CutBroker,
        Self::CutNode,
        Self::FailedSend,
    ];

    /// The kind of this name.
    pub fn named(name: &str) -> Option<Self> {
        let place = InjectedFault::KINDS.iter().position(|known| *known == name)?;
        Some(Self::ALL[place])
    }

    /// Whether the fault applies to a message and not to a step.
    pub fn strikes_message(self) -> bool {
        matches!(self, Self::LateMessage | Self::DoubleMessage | Self::LostMessage | Self::LostAck)
    }

    /// Whether the fault applies to a publication, selected by its step or by its message.
    pub fn strikes_publication(self) -> bool {
        matches!(self, Self::Poison | Self::LostConfirm | Self::FailedSend)
    }

    /// Whether the fault can have a duration.
    pub fn lasts(self) -> bool {
        matches!(self, Self::Crash | Self::Pause | Self::LateMessage)
    }
}

impl InjectedFault {
    /// The kinds, by their names in a spec.
    pub const KINDS: [&'static str; 14] = [
        "crash",
        "pause",
        "lost-answer",
        "late-answer",
        "lost-confirm",
        "poison",
        "late-message",
        "double-message",
        "lost-message",
        "lost-ack",
        "cut-database",
        "cut-broker",
        "cut-node",
        "failed-send",
    ];

    /// The fault of this kind at this place; `None` for an unknown kind.
    pub fn new(kind: &str, at: Selector) -> Option<Self> {
        FaultKind::named(kind).map(|kind| Self { kind, at, for_ms: None })
    }

    /// The kind's name in a spec.
    pub fn name(&self) -> &'static str {
        Self::KINDS[self.kind as usize]
    }

    /// The place and the duration as an address writes them: `buyer-1/write#1`, `buyer-1/write#1@3000`.
    pub fn place(&self) -> String {
        match self.for_ms {
            Some(for_ms) => format!("{}{DURATION_SEPARATOR}{for_ms}", self.at),
            None => self.at.to_string(),
        }
    }
}

impl std::fmt::Display for Selector {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{}/{}#{}", self.actor, self.step, self.nth)
    }
}

/// A selector is written like a choice.
impl From<Choice> for Selector {
    fn from(choice: Choice) -> Self {
        Self { actor: choice.actor, step: choice.label, nth: choice.occurrence }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_kind_has_its_own_name() {
        for name in InjectedFault::KINDS {
            let kind = FaultKind::named(name).expect("a kind");
            assert_eq!(serde_json::to_value(kind).expect("JSON"), name);
            let at = Selector { actor: "buyer-1".into(), step: "write".into(), nth: 1 };
            assert_eq!(InjectedFault { kind, at, for_ms: None }.name(), name);
        }
    }
}
