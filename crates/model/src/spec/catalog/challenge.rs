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
    /// The situation, in a few sentences.
    pub setting: String,
    /// A hint for a player who is stuck.
    pub hint: String,
    /// The invariant that it is about.
    pub invariant: String,
    /// Whether the invariant should break or hold.
    pub goal: Goal,
    /// The part of the spec that the player may change.
    pub means: Means,
    /// The most crashes or pauses that the player may inject.
    pub most: u64,
    /// The spec that the lab page starts with.
    pub spec: Spec,
}

/// The goal of a challenge.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub enum Goal {
    /// Break the invariant.
    Break,
    /// Make it hold, along with every other invariant.
    Keep,
}

/// The part of a spec that the player may change. The interleaving, the pace and the seed are always free.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub enum Means {
    /// Only the interleaving.
    Order,
    /// Where an actor crashes.
    Crash,
    /// Where an actor is paused.
    Pause,
    /// The strategy and its retry policy.
    Strategy,
    /// The strategy's option for each stage, and its retry policy.
    Stages,
}

impl Means {
    /// The kind of fault that the player may place.
    pub fn fault(self) -> Option<&'static str> {
        match self {
            Self::Crash => Some("crash"),
            Self::Pause => Some("pause"),
            Self::Order | Self::Strategy | Self::Stages => None,
        }
    }
}
