//! Defines the offer to make a setting that a trigger needs.

use model::shop::{Action, Patch};

/// A trigger that cannot run yet, and what would let it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Offer {
    /// The settings that go with the trigger. They are made only if it runs.
    pub patches: Vec<Patch>,
    pub trigger: Action,
    pub remedy: Remedy,
    /// The sentence that says what is missing.
    pub sentence: String,
    /// The label of the button that applies the remedy.
    pub label: &'static str,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Remedy {
    Change(Box<Patch>),
    /// Another engine means a new shop, so the user chooses it.
    ChooseEngine,
    /// Only a reset removes partitions.
    Reset,
}
