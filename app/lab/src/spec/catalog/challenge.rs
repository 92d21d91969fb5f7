//! Defines a challenge: a run, a goal, and what the reader may change to reach it.

use serde::{Deserialize, Serialize};

use crate::spec::Spec;

/// A situation with a goal.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct Challenge {
    /// The name in an address.
    pub name: String,
    /// The title.
    pub title: String,
    /// What there is to know before one begins, in a few sentences.
    pub setting: String,
    /// A hint for a player who is stuck.
    pub hint: String,
    /// The invariant that it is about.
    pub invariant: String,
    /// What is to become of it.
    pub goal: Goal,
    /// What the reader may change.
    pub means: Means,
    /// The most crashes or pauses, where those are the means.
    pub most: u64,
    /// What the workbench begins with.
    pub spec: Spec,
}

/// What is to become of the invariant.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub enum Goal {
    /// It is to be broken.
    Break,
    /// It is to hold, and every other invariant beside it.
    Keep,
}

/// What the reader may change. The order of the steps, the pace and the seed are always free.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub enum Means {
    /// Nothing but the order.
    Order,
    /// Where an actor crashes.
    Crash,
    /// Where an actor is paused.
    Pause,
    /// The strategy, and how it tries again.
    Strategy,
    /// The choices of which the strategy is made, one for each stage, and how it tries again.
    Stages,
}

impl Means {
    /// The name, as in JSON.
    pub fn name(self) -> &'static str {
        match self {
            Self::Order => "order",
            Self::Crash => "crash",
            Self::Pause => "pause",
            Self::Strategy => "strategy",
            Self::Stages => "stages",
        }
    }

    /// The kind of fault that the player may place.
    pub fn hardship(self) -> Option<&'static str> {
        match self {
            Self::Crash => Some("crash"),
            Self::Pause => Some("pause"),
            Self::Order | Self::Strategy | Self::Stages => None,
        }
    }
}
