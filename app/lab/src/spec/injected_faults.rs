//! Defines the faults that a spec can inject, and where they strike.

use serde::{Deserialize, Serialize};

use crate::spec::schedule::Choice;

/// The most hardships that one spec may list.
pub const HARDSHIPS_MAX: usize = 64;

/// The longest standstill or delay that a spec may ask for, in milliseconds of run time.
pub const LASTS_MS_MAX: u64 = 10_000;
/// What stands between a place and how long it lasts, where both are one word.
pub const LASTING: char = '@';

/// What stands in a selector where others name a step: it selects a message, the n-th event about something.
pub const EVENT: &str = "event";

/// One injected trouble.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct Hardship {
    /// What strikes.
    pub kind: HardshipKind,
    /// Where: at a step, or a message.
    pub at: Selector,
    /// For how long, in milliseconds of run time, from 1 to 10,000; only where it lasts. Where nothing is said, a
    /// standstill lasts twice as long as a lease, a late message is 60 ms late, and whoever crashes starts again at once. Where it
    /// is said of a crash, the machine is gone for so long, and PostgreSQL keeps its locks until then.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "schema", schemars(range(min = 1, max = LASTS_MS_MAX)))]
    pub for_ms: Option<u64>,
}

/// What strikes.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub enum HardshipKind {
    /// The actor's process dies just before this step, and starts again; or its machine is gone for a while.
    Crash,
    /// The actor's process stands still just before this step.
    Pause,
    /// The answer to the call that this step makes is lost: the service serves it and closes the connection.
    LostAnswer,
    /// The answer to the call that this step makes comes late: later than a broker's lease lasts.
    LateAnswer,
    /// The broker takes this message, or what is published at this step, and its confirmation is lost.
    LostConfirm,
    /// No consumer can read this message, or what is published at this step, until it is redriven from the dead letters.
    Poison,
    /// The network delays this message on its way to a consumer.
    LateMessage,
    /// The network delivers this message twice.
    DoubleMessage,
    /// The first delivery of this message is lost on its way; the broker hands it out again when its lease is over.
    LostMessage,
    /// The first acknowledgement of this message is lost on its way to the broker.
    LostAck,
    /// The connections to the run's database are cut just before this step, and new ones turned away for a while.
    CutDatabase,
    /// The broker cannot be reached from just before this step on, for a while.
    CutBroker,
    /// The node of the lock service that the actor talks to is cut off from the other two from just before this step
    /// on, for three leases.
    CutNode,
}

/// A place in a run, written `buyer-1/write#2`: the n-th time that an actor comes to a step. Or a message, written
/// `order-7/event#2`: the n-th event about something.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct Selector {
    /// Who; of a message, what it is about.
    pub actor: String,
    /// The step's label, such as `ack`; of a message, `event`.
    pub step: String,
    /// The how-many-th step with this label by this actor, or event about this, from 1.
    #[cfg_attr(feature = "schema", schemars(range(min = 1, max = super::OPERATIONS_MAX)))]
    pub nth: u64,
}

impl HardshipKind {
    /// All of them, in the order of [`Hardship::KINDS`].
    const ALL: [Self; Hardship::KINDS.len()] = [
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
    ];

    /// The kind of this name.
    pub fn named(name: &str) -> Option<Self> {
        let place = Hardship::KINDS.iter().position(|known| *known == name)?;
        Some(Self::ALL[place])
    }

    /// Whether it strikes a message, which its place then names.
    pub fn strikes_message(self) -> bool {
        matches!(self, Self::LateMessage | Self::DoubleMessage | Self::LostMessage | Self::LostAck)
    }

    /// Whether it strikes what somebody publishes: its place names the step or the message.
    pub fn strikes_publication(self) -> bool {
        matches!(self, Self::Poison | Self::LostConfirm)
    }

    /// Whether a spec may say for how long.
    pub fn lasts(self) -> bool {
        matches!(self, Self::Crash | Self::Pause | Self::LateMessage)
    }
}

impl Hardship {
    /// The kinds, by their names in a spec.
    pub const KINDS: [&'static str; 13] = [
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
    ];

    /// The hardship of this kind at this place; `None` for a kind that there is not.
    pub fn new(kind: &str, at: Selector) -> Option<Self> {
        HardshipKind::named(kind).map(|kind| Self { kind, at, for_ms: None })
    }

    /// The kind's name in a spec.
    pub fn name(&self) -> &'static str {
        Self::KINDS[self.kind as usize]
    }

    /// Where it strikes, and for how long, as an address has it: `buyer-1/write#1`, `buyer-1/write#1@3000`.
    pub fn place(&self) -> String {
        match self.for_ms {
            Some(for_ms) => format!("{}{LASTING}{for_ms}", self.at),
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
        for name in Hardship::KINDS {
            let kind = HardshipKind::named(name).expect("a kind");
            assert_eq!(serde_json::to_value(kind).expect("JSON"), name);
            let at = Selector { actor: "buyer-1".into(), step: "write".into(), nth: 1 };
            assert_eq!(Hardship { kind, at, for_ms: None }.name(), name);
        }
    }
}
