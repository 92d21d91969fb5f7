//! Summarizes the results of a small run in every possible interleaving.
//!
//! Guarantees are tested on random interleavings, whereas this search covers all of them. A result for two
//! actors says nothing about three.

use serde::{Deserialize, Serialize};

use crate::journal::verdict::Verdict;
use crate::spec::catalog::{ScenarioCard, StrategyCard};
use crate::spec::schedule::Schedule;
use crate::spec::{FaultKind, InjectedFault, Pace, Spec};

/// The attempts at an operation in a smallest run: each further attempt multiplies the interleavings.
const ATTEMPTS: u64 = 2;

/// The lab in which competing consumers reorder messages without any fault.
const ORDERING_LAB: &str = "messages";

/// The result of each interleaving.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct Explored {
    /// The interleavings, sorted by their steps.
    pub orders: Vec<ExploredInterleaving>,
    /// Whether these are all interleavings.
    pub is_all: bool,
}

/// The result of a reduced search: one interleaving of each class of equivalent ones.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[cfg_attr(feature = "schema", schemars(rename = "Explored"))]
pub struct Reduced {
    /// One interleaving of each class, sorted by their steps.
    pub orders: Vec<ExploredInterleaving>,
    /// Whether the classes cover all interleavings.
    pub is_all: bool,
    /// For each of `orders`, how many interleavings it represents, itself included. If the search is incomplete, there
    /// may be more.
    pub counts: Vec<u64>,
    /// The number of runs that the search took.
    pub runs: u64,
}

impl Reduced {
    /// Returns the number of interleavings that are covered.
    pub fn total(&self) -> u64 {
        self.count(|_| true)
    }

    /// Returns the number of covered interleavings that have this result.
    pub fn count(&self, is_counted: impl Fn(&ExploredInterleaving) -> bool) -> u64 {
        let counted = self.orders.iter().zip(&self.counts).filter(|(order, _)| is_counted(order));
        counted.fold(0, |sum, (_, count)| sum.saturating_add(*count))
    }
}

impl From<Explored> for Reduced {
    /// Each interleaving represents only itself.
    fn from(Explored { orders, is_all }: Explored) -> Self {
        Self { counts: vec![1; orders.len()], runs: orders.len() as u64, orders, is_all }
    }
}

/// One interleaving that was run.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[cfg_attr(feature = "schema", schemars(rename = "OrderOfSteps"))]
pub struct ExploredInterleaving {
    /// Each actor and step in turn: `buyer-1/read#1`.
    pub steps: Vec<String>,
    /// The spec of the run; its schedule is this interleaving.
    pub spec: Spec,
    /// The invariants that broke, each with what was found.
    pub broken: Vec<(String, String)>,
    /// The invariants that the journal cannot decide.
    pub undecided: Vec<String>,
    /// Whether an order needs manual repair, which breaks no invariant.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub needs_a_person: bool,
}

impl ExploredInterleaving {
    /// The result of an interleaving with this verdict.
    pub fn of(steps: Vec<String>, spec: Spec, verdict: &Verdict) -> Self {
        Self {
            steps,
            spec,
            broken: verdict.broken(),
            undecided: verdict.undecided(),
            needs_a_person: verdict.needs_a_person,
        }
    }

    /// Whether every invariant held.
    pub fn is_fine(&self) -> bool {
        self.broken.is_empty() && self.undecided.is_empty()
    }

    /// Whether an invariant holds in it.
    pub fn keeps(&self, invariant: &str) -> bool {
        !self.broken.iter().any(|(name, _)| name == invariant)
            && !self.undecided.iter().any(|name| name == invariant)
    }

    /// Formats the steps on one line, grouping an actor's consecutive steps: `buyer-1 read, write`. `then` separates
    /// the groups.
    pub fn turns(&self, then: &str) -> String {
        let (mut line, mut last) = (String::new(), "");
        for (actor, step) in self.steps.iter().filter_map(|step| step.split_once('/')) {
            let is_same = actor == last;
            if !line.is_empty() {
                line += if is_same { ", " } else { then };
            }
            if !is_same {
                line += actor;
                line.push(' ');
            }
            let is_here = |fault: &InjectedFault| {
                fault.kind == FaultKind::Crash && fault.at.to_string() == [actor, step].join("/")
            };
            if self.spec.faults.iter().any(is_here) {
                line += "dies before ";
            }
            line += step.split('#').next().unwrap_or(step);
            last = actor;
        }
        line
    }
}

/// Returns the spec in manual mode from its first step, without delays.
pub fn manual(spec: &Spec) -> Spec {
    Spec { schedule: Schedule::Manual { choices: Vec::new() }, pace: Pace::Instant, ..spec.clone() }
}

/// The smallest useful run of a scenario on this engine: the workload of its classic failure, with two attempts.
/// `None` for strategies with leases, and for those with messages outside the ordering lab, whose failures need faults.
pub fn smallest(scenario: &ScenarioCard, card: &StrategyCard, engine: &str) -> Option<Spec> {
    if card.leases || card.messages && scenario.lab != ORDERING_LAB {
        return None;
    }
    let mut spec = Spec { strategy: card.name.clone(), faults: Vec::new(), ..manual(&scenario.example) };
    engine.clone_into(&mut spec.engine.store);
    spec.retry.attempts_max = ATTEMPTS;
    Some(spec)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::spec::retry::Retry;
    use crate::spec::{Engines, VERSION};

    #[test]
    fn consecutive_steps_form_one_turn() {
        let spec = Spec {
            version: VERSION,
            lab: "concurrency".into(),
            scenario: "stock".into(),
            strategy: "unprotected".into(),
            workload: std::collections::BTreeMap::new(),
            retry: Retry::default(),
            faults: Vec::new(),
            engine: Engines::default(),
            schedule: Schedule::Live,
            pace: Pace::Instant,
            seed: 0,
        };
        let steps = ["buyer-1/read#1", "buyer-2/read#1", "buyer-2/write#1", "buyer-1/write#1"];
        let steps = steps.map(str::to_owned).to_vec();
        let order = ExploredInterleaving {
            steps,
            spec,
            broken: Vec::new(),
            undecided: Vec::new(),
            needs_a_person: false,
        };
        assert_eq!(order.turns("; "), "buyer-1 read; buyer-2 read, write; buyer-1 write");
    }
}
