//! Defines schedules and their choices, which name the next step so that a run can be shared and replayed.

use serde::{Deserialize, Serialize};

/// The start of the reason for skipping a choice whose actor is waiting for work.
pub const NOTHING_FOR: &str = "there is nothing for";

/// The actor name for actions on in-flight messages in a schedule. No real actor has it.
pub const NETWORK: &str = "network";

/// The most choices that a recorded schedule may hold.
pub const CHOICES_MAX: usize = 100_000;

/// The step labels, in alphabetical order; `wake` only lets time pass. A test checks that no run uses another, except
/// for `return`, which exists only as the place of a crash.
pub const STEPS: [&str; 59] = [
    "accept", "ack", "acquire", "advance", "answer", "apply", "begin", "buffer", "call", "change", "charge",
    "claim", "commit", "conclude", "connect", "drop", "fence", "fetch", "forbid", "forward", "key", "listen",
    "lock", "log", "look", "mark", "memorise", "mend", "nack", "notify", "order", "outbox", "park", "pay",
    "peek", "prune", "publish", "read", "recall", "receive", "recover", "redrive", "refund", "release",
    "remember", "remove", "request", "reserve", "respond", "retry", "rollback", "seek", "ship", "skip",
    "slot", "unbuffer", "version", "wake", "write",
];

/// Whether this is the label of a step.
pub fn is_step(label: &str) -> bool {
    STEPS.binary_search(&label).is_ok() || label == super::names::RETURN
}

/// The way in which a run decides which actor moves next.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(tag = "kind", rename_all = "kebab-case")]
pub enum Schedule {
    /// No scheduler: real concurrency on real connections.
    #[default]
    Live,
    /// One actor moves at a time, chosen by the seed.
    Seeded,
    /// One actor moves at a time, as the user says, after a list of choices that may be empty.
    #[serde(rename = "by-hand")]
    Manual {
        /// The choices that are played before the user is asked, in order.
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        #[cfg_attr(feature = "schema", schemars(length(max = CHOICES_MAX)))]
        choices: Vec<Choice>,
    },
    /// One actor moves at a time, as a list of choices says.
    Recorded {
        /// The choices, in order.
        #[cfg_attr(feature = "schema", schemars(length(max = CHOICES_MAX)))]
        choices: Vec<Choice>,
    },
}

impl Schedule {
    /// The names in a spec, in the order in which they are offered.
    pub const KINDS: [&'static str; 4] = ["live", "seeded", "by-hand", "recorded"];

    /// The name in a spec.
    pub fn kind(&self) -> &'static str {
        match self {
            Self::Live => "live",
            Self::Seeded => "seeded",
            Self::Manual { .. } => "by-hand",
            Self::Recorded { .. } => "recorded",
        }
    }

    /// The recorded choices; empty for other kinds of schedule.
    pub fn choices(&self) -> &[Choice] {
        match self {
            Self::Live | Self::Seeded => &[],
            Self::Manual { choices } | Self::Recorded { choices } => choices,
        }
    }

    /// Whether the user says who moves next.
    pub fn is_manual(&self) -> bool {
        matches!(self, Self::Manual { .. })
    }
}

/// One decision: this actor takes this step for the n-th time. Written `buyer-3/write#2`.
#[derive(Debug, Clone, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[cfg_attr(feature = "schema", schemars(extend("pattern" = "^[^/]+/[^#]+#[0-9]+$")))]
pub struct Choice {
    /// The actor that moves.
    pub actor: String,
    /// The step's label.
    pub label: String,
    /// The occurrence of this label among the actor's steps, from 1.
    pub occurrence: u64,
}

impl std::fmt::Display for Choice {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{}/{}#{}", self.actor, self.label, self.occurrence)
    }
}

impl From<Choice> for String {
    fn from(choice: Choice) -> Self {
        choice.to_string()
    }
}

/// The longest name of an actor, a step or an in-flight message, in bytes.
const NAME_BYTES_MAX: usize = 200;

/// A choice that cannot be read.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("a choice is written actor/step#occurrence, such as buyer-1/read#1")]
pub struct ChoiceError;

impl TryFrom<String> for Choice {
    type Error = ChoiceError;

    fn try_from(text: String) -> Result<Self, ChoiceError> {
        text.parse()
    }
}

impl std::str::FromStr for Choice {
    type Err = ChoiceError;

    fn from_str(text: &str) -> Result<Self, ChoiceError> {
        let (actor, step) = text.split_once('/').ok_or(ChoiceError)?;
        let (label, occurrence) = step.split_once('#').ok_or(ChoiceError)?;
        let occurrence: u64 = occurrence.parse().map_err(|_| ChoiceError)?;
        // A skipped choice is reported by name in pages, terminals and shell commands.
        let is_name = |name: &str| {
            (1..=NAME_BYTES_MAX).contains(&name.len()) && name.bytes().all(|sign| sign.is_ascii_graphic())
        };
        if !is_name(actor) || !is_name(label) || occurrence == 0 {
            return Err(ChoiceError);
        }
        Ok(Self { actor: actor.to_owned(), label: label.to_owned(), occurrence })
    }
}

/// The most choices that fit in an address. Servers refuse longer addresses.
pub const CHOICES_IN_ADDRESS_MAX: usize = 150;

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn choice_round_trips_through_text() {
        let choice: Choice = "buyer-3/write#2".parse().expect("well formed");
        assert_eq!(choice.to_string(), "buyer-3/write#2");
    }

    #[test]
    fn malformed_choice_is_refused() {
        for text in [
            "",
            "buyer-1",
            "buyer-1/read",
            "buyer-1/read#0",
            "/read#1",
            "a/#1",
            "a/b#x",
            "\u{15}.shell/read#1",
        ] {
            assert_eq!(text.parse::<Choice>(), Err(ChoiceError), "{text}");
        }
    }
}
