//! Defines the verdict: a ruling on each invariant, with the entries that prove it.

use serde::{Deserialize, Serialize};

use crate::journal::metrics::Metrics;

/// The most entries that one judgement cites.
pub const EVIDENCE_MAX: usize = 6;

/// The result of checking a run's journal.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct Verdict {
    /// One judgement for each invariant, in the scenario's order.
    pub judgements: Vec<Judgement>,
    /// The run's metrics.
    #[serde(rename = "price")]
    pub metrics: Metrics,
    /// Whether an order is marked for manual repair. That breaks no invariant, but is not a clean result either.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub needs_a_person: bool,
}

impl Verdict {
    /// Whether every invariant holds. A verdict that judged nothing does not hold.
    pub fn holds(&self) -> bool {
        !self.judgements.is_empty()
            && self.judgements.iter().all(|judgement| judgement.ruling == Ruling::Holds)
    }

    /// Whether any invariant is broken.
    pub fn is_broken(&self) -> bool {
        self.judgements.iter().any(|judgement| judgement.ruling == Ruling::Broken)
    }

    /// Returns the invariants that broke, each with what was found.
    pub fn broken(&self) -> Vec<(String, String)> {
        let found = |judgement: &Judgement| (judgement.invariant.clone(), judgement.found.clone());
        self.ruled(Ruling::Broken).map(found).collect()
    }

    /// Returns the invariants that the journal cannot decide.
    pub fn undecided(&self) -> Vec<String> {
        self.ruled(Ruling::Undecided).map(|judgement| judgement.invariant.clone()).collect()
    }

    fn ruled(&self, ruling: Ruling) -> impl Iterator<Item = &Judgement> {
        self.judgements.iter().filter(move |judgement| judgement.ruling == ruling)
    }

    /// Returns the judgement on an invariant.
    pub fn on(&self, invariant: &str) -> Option<&Judgement> {
        self.judgements.iter().find(|judgement| judgement.invariant == invariant)
    }
}

/// The result for one invariant. There are three values, because a check that lacks evidence must not guess.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub enum Ruling {
    /// Nothing in the journal breaks it.
    Holds,
    /// The evidence breaks it.
    Broken,
    /// The journal does not say enough.
    Undecided,
}

/// The judgement on one invariant.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct Judgement {
    /// The invariant's name.
    pub invariant: String,
    /// The ruling.
    pub ruling: Ruling,
    /// The result that the invariant requires.
    pub expected: String,
    /// The result that the journal shows.
    pub found: String,
    /// The number of violations; for an oversell, the number of units.
    pub count: u64,
    /// The first violation, entry by entry: at most [`EVIDENCE_MAX`].
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[cfg_attr(feature = "schema", schemars(description = "The first breach, entry by entry.", length(max = EVIDENCE_MAX)))]
    pub evidence: Vec<Evidence>,
}

/// One entry that proves something.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct Evidence {
    /// The entry.
    pub seq: u64,
    /// One sentence about the entry, whose names and numbers come from it.
    pub sentence: String,
}
