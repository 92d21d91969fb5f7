//! Lists the challenges in teaching order, with one file for each lab.
//!
//! Each challenge is based on an invariant that a strategy breaks on SQLite. It starts from the
//! counterexample, with the part that the reader must find removed.

mod concurrency;
mod duplicates;
mod end_to_end;
mod messages;
mod outbox;

use model::spec::catalog::{Guarantee, GuaranteeValue, StrategyCard};
use model::spec::schedule::{Choice, Schedule};
use model::spec::{InjectedFault, Pace, Spec};
use model::teaching::challenge::{Challenge, Goal, Means};

/// The engine that is always available.
const STORE: &str = "sqlite";

/// Think time makes all actors read before any writes, which would give the answer away.
const THINK: &str = "think_ms";

/// A seed whose interleaving breaks nothing, for challenges where the reader must find one that does.
const HARMLESS_SEED: u64 = 5;

/// The strategy with a choice for each stage. By default it protects none.
const BY_STAGES: &str = "stage-by-stage";

/// A challenge and the guarantee that it is based on.
struct Plan {
    name: &'static str,
    title: &'static str,
    setting: &'static str,
    hint: &'static str,
    goal: Goal,
    means: Means,
    /// The most crashes or process pauses that the reader may inject.
    faults_max: u64,
    scenario: &'static str,
    strategy: &'static str,
    invariant: &'static str,
    /// Parameters that the guarantee specifies.
    settings: &'static [(&'static str, u64)],
    premises: &'static str,
    /// Extra crash points: the counterexample's crash, for strategies with different steps.
    extra_crashes: &'static [&'static str],
}

/// Builds the challenges for these strategies, in teaching order.
pub fn of(strategies: &[StrategyCard]) -> Vec<Challenge> {
    plans().filter_map(|plan| Some(plan.challenge(plan.cell(strategies)?.witness.as_ref()?))).collect()
}

/// Returns the number of challenges, if each finds its guarantee.
pub fn count() -> usize {
    plans().count()
}

/// Returns the counterexample that a challenge is based on. It solves a challenge whose goal is to break an invariant.
pub fn witness(challenge: &Challenge, strategies: &[StrategyCard]) -> Option<Spec> {
    plans().find(|plan| plan.name == challenge.name)?.cell(strategies)?.witness.clone()
}

/// Parses a crash point such as `relay/mark#1`.
pub(crate) fn crash_at(at: &str) -> Option<InjectedFault> {
    InjectedFault::new("crash", at.parse::<Choice>().ok()?.into())
}

fn plans() -> impl Iterator<Item = &'static Plan> {
    let first = concurrency::ALL.iter().chain(&messages::ALL).chain(&duplicates::ALL);
    first.chain(&outbox::ALL).chain(&end_to_end::ALL)
}

impl Plan {
    fn cell<'a>(&self, strategies: &'a [StrategyCard]) -> Option<&'a Guarantee> {
        let card =
            strategies.iter().find(|card| card.name == self.strategy && card.plays_in(self.scenario))?;
        card.guarantees.iter().find(|cell| {
            cell.value == GuaranteeValue::Breaks
                && (cell.engine.as_str(), cell.scenario.as_str()) == (STORE, self.scenario)
                && (cell.invariant.as_str(), cell.premises.as_str()) == (self.invariant, self.premises)
                && self.settings.iter().all(|(setting, value)| cell.settings.get(*setting) == Some(value))
        })
    }

    fn challenge(&self, witness: &Spec) -> Challenge {
        Challenge {
            name: self.name.into(),
            title: self.title.into(),
            setting: self.setting.into(),
            hint: self.hint.into(),
            invariant: self.invariant.into(),
            goal: self.goal,
            means: self.means,
            most: self.faults_max,
            spec: self.starting_spec(witness),
        }
    }

    /// Returns the counterexample without the part that the reader must find.
    fn starting_spec(&self, witness: &Spec) -> Spec {
        let mut spec = Spec { pace: Pace::Brisk, ..witness.clone() };
        if let Some(kind) = self.means.fault() {
            spec.faults.retain(|fault| fault.name() != kind);
        }
        if let (Means::Order | Means::Strategy, Some(think_ms)) = (self.means, spec.workload.get_mut(THINK)) {
            *think_ms = 0;
        }
        spec.faults.extend(self.extra_crashes.iter().filter_map(|at| crash_at(at)));
        if self.means == Means::Order {
            (spec.schedule, spec.seed) = (Schedule::Manual { choices: Vec::new() }, HARMLESS_SEED);
        }
        if self.means == Means::Stages {
            spec.strategy = BY_STAGES.into();
        }
        spec
    }
}
