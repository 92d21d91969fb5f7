//! Decides whether a run solves a challenge.
//!
//! The run's verdict decides. Where an invariant has to hold, the catalog's guarantees count too: a strategy
//! that held in this run but breaks in another interleaving is no solution.

use std::collections::BTreeSet;

use crate::journal::event::{Entry, Event};
use crate::journal::verdict::{Ruling, Verdict};
pub use crate::spec::catalog::challenge::{Challenge, Goal, Means};
use crate::spec::catalog::{Catalog, Guarantee, GuaranteeValue};
use crate::spec::schedule::Schedule;
use crate::spec::settings::OUTSIDER;
use crate::spec::{Pace, Spec, query};

/// The result of grading a run against a challenge.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ChallengeResult {
    /// The goal is reached.
    Solved,
    /// The player changed fixed settings: these fields, as an address names them.
    Changed(Vec<String>),
    /// There were more crashes or pauses than allowed.
    TooMany,
    /// The invariant should break, but it held.
    Held,
    /// The invariants should hold, but this one broke. It need not be the challenge's own.
    Broke(String),
    /// The journal does not say enough.
    Undecided,
    /// A crash or a pause is required and none struck: its step was never reached, or none was requested.
    NotStruck,
    /// The invariant held as required, but the strategy breaks it under these conditions.
    Lucky(String),
}

/// The kinds of fault that leave their own entry when they strike.
const RECORDED_FAULTS: [&str; 2] = ["crash", "pause"];

/// The parameter for the time that an actor sleeps between its read and its write.
const THINK: &str = "think_ms";

/// Whether any actor crashed or was paused.
pub fn struck(entries: &[Entry]) -> bool {
    entries.iter().any(|entry| matches!(entry.event, Event::Crashed | Event::Paused { .. }))
}

impl Challenge {
    /// Returns the spec with which the challenge's own page starts. A player who must break an invariant chooses every
    /// step. A sleeping actor has no next step to pause at, so a challenge with pauses has no think time there.
    pub fn game_spec(&self) -> Spec {
        let mut spec = Spec { pace: Pace::Instant, ..self.spec.clone() };
        if self.goal == Goal::Break {
            spec.schedule = Schedule::Manual { choices: Vec::new() };
        }
        if self.means == Means::Pause {
            spec.workload.entry(THINK.to_owned()).and_modify(|think_ms| *think_ms = 0);
        }
        spec
    }

    /// Grades a run by its spec and verdict; `struck` is the result of [`struck`] for its entries.
    pub fn outcome(
        &self,
        spec: &Spec,
        verdict: &Verdict,
        struck: bool,
        catalog: &Catalog,
    ) -> ChallengeResult {
        let changed = self.changed(spec, catalog);
        if !changed.is_empty() {
            return ChallengeResult::Changed(changed);
        }
        if let Some(kind) = self.means.fault()
            && spec.faults.iter().filter(|fault| fault.name() == kind).count() as u64 > self.most
        {
            return ChallengeResult::TooMany;
        }
        let outcome = match self.goal {
            Goal::Break => self.broken(verdict),
            Goal::Keep => self.kept(spec, verdict, catalog),
        };
        let never_struck = !struck && spec.faults.iter().any(|fault| RECORDED_FAULTS.contains(&fault.name()));
        match outcome {
            ChallengeResult::Held | ChallengeResult::Solved if never_struck => ChallengeResult::NotStruck,
            ChallengeResult::Solved if !struck && self.means.fault().is_some() => ChallengeResult::NotStruck,
            outcome => outcome,
        }
    }

    fn broken(&self, verdict: &Verdict) -> ChallengeResult {
        match verdict.on(&self.invariant).map(|judgement| judgement.ruling) {
            Some(Ruling::Broken) => ChallengeResult::Solved,
            Some(Ruling::Holds) => ChallengeResult::Held,
            Some(Ruling::Undecided) | None => ChallengeResult::Undecided,
        }
    }

    fn kept(&self, spec: &Spec, verdict: &Verdict, catalog: &Catalog) -> ChallengeResult {
        let mut own_first = verdict.on(&self.invariant).into_iter().chain(&verdict.judgements);
        if let Some(broken) = own_first.find(|judgement| judgement.ruling == Ruling::Broken) {
            return ChallengeResult::Broke(broken.invariant.clone());
        }
        if !verdict.holds() {
            return ChallengeResult::Undecided;
        }
        self.known_failure(spec, catalog)
            .map_or(ChallengeResult::Solved, |(premises, _)| ChallengeResult::Lucky(premises))
    }

    /// Returns the run that breaks a spec's strategy, and because of which a run that held is only lucky.
    pub fn counterexample(&self, spec: &Spec, catalog: &Catalog) -> Option<Spec> {
        let (_, guarantee) = self.known_failure(spec, catalog)?;
        Some(Spec { pace: spec.pace, ..guarantee.witness.clone()? })
    }

    /// Returns the address fields in which a run differs from the challenge's fixed settings.
    fn changed(&self, spec: &Spec, catalog: &Catalog) -> Vec<String> {
        let (given, run) =
            (query::pairs(&self.spec, catalog), query::pairs(&self.with_free_parts(spec, catalog), catalog));
        let differs = |pair: &&(String, String)| !(given.contains(pair) && run.contains(pair));
        let changed: BTreeSet<&String> =
            given.iter().chain(&run).filter(differs).map(|(key, _)| key).collect();
        changed.into_iter().cloned().collect()
    }

    /// Returns the run's spec, with everything that the player may change reset to the challenge's values.
    fn with_free_parts(&self, spec: &Spec, catalog: &Catalog) -> Spec {
        let given = self.spec.clone();
        let mut run = Spec { schedule: given.schedule, pace: given.pace, seed: given.seed, ..spec.clone() };
        if let Some(kind) = self.means.fault() {
            run.faults.retain(|fault| fault.name() != kind);
        }
        if self.means == Means::Pause {
            run.workload.entry(THINK.to_owned()).and_modify(|think_ms| {
                if *think_ms == 0 {
                    *think_ms = self.spec.setting(THINK);
                }
            });
        }
        let card = catalog.strategy(&given.scenario, &given.strategy);
        let free: Vec<&String> = match (self.means, card) {
            // Settings that the initial strategy does not use are free for the chosen one.
            (Means::Strategy, Some(card)) => card.unused.iter().collect(),
            (Means::Stages, Some(card)) => {
                card.guarantees.iter().flat_map(|guarantee| guarantee.settings.keys()).collect()
            }
            _ => return run,
        };
        for setting in free {
            run.workload.insert(setting.clone(), self.spec.setting(setting));
        }
        if self.means == Means::Strategy {
            // A strategy that the challenge's database does not support may use another database.
            let chosen = catalog.strategy(&spec.scenario, &spec.strategy);
            if chosen.is_some_and(|card| card.is_missing_on(&given.engine.store)) {
                run.engine.store = given.engine.store;
            }
            run.strategy = given.strategy;
        }
        Spec { retry: given.retry, ..run }
    }

    /// The conditions under which the run's strategy breaks something in this situation, on any database. A common
    /// mistake also counts in other situations, but without faults not in those that need them. So does a weak choice
    /// for a stage, unless it needs an unprotected writer. The guarantee has the counterexample.
    fn known_failure<'a>(&self, spec: &Spec, catalog: &'a Catalog) -> Option<(String, &'a Guarantee)> {
        let is_mistake = catalog.strategy(&spec.scenario, &spec.strategy)?.mistake;
        let examples = Counterexample::all(spec, catalog);
        let applies_here =
            |example: &&Counterexample| example.has_same_settings && !example.needs_other_faults;
        let is_near = |example: &&Counterexample| {
            let is_weak_stage = self.means == Means::Stages
                && !example.guarantee.settings.is_empty()
                && !example.needs_outsider;
            is_weak_stage || is_mistake && !(spec.faults.is_empty() && example.needs_other_faults)
        };
        let here = examples
            .iter()
            .filter(applies_here)
            .find(|example| example.guarantee.engine == spec.engine.store);
        let own =
            || examples.iter().filter(is_near).find(|example| example.guarantee.invariant == self.invariant);
        let found = here
            .or_else(|| examples.iter().find(applies_here))
            .or_else(own)
            .or_else(|| examples.iter().find(is_near))?;
        let premises = found.premises(spec, &examples, catalog);
        // With five stages, the assumptions alone do not identify the guarantee.
        let named = catalog.invariant(&found.guarantee.invariant).filter(|_| self.means == Means::Stages);
        let title = named.map(|card| format!("\u{201c}{}\u{201d}; ", card.title)).unwrap_or_default();
        Some((title + &premises, found.guarantee))
    }

    /// Another case in which the solving strategy is known to break. One with these settings comes first.
    pub fn caveat(&self, spec: &Spec, catalog: &Catalog) -> Option<String> {
        let examples = if self.goal == Goal::Keep { Counterexample::all(spec, catalog) } else { Vec::new() };
        let by_choice = |example: &&Counterexample| {
            !example.guarantee.settings.is_empty() && !example.is_known_here(spec, &examples)
        };
        let found = examples
            .iter()
            .find(|example| example.has_same_settings)
            .or_else(|| examples.iter().find(by_choice))
            .or_else(|| examples.iter().find(|example| !example.needs_outsider));
        found.map(|example| example.premises(spec, &examples, catalog))
    }
}

/// A counterexample for a spec's strategy, on any database.
struct Counterexample<'a> {
    guarantee: &'a Guarantee,
    /// Whether it needs only settings that the spec has.
    has_same_settings: bool,
    /// Whether it needs a kind of fault that the spec lacks, or an unprotected writer.
    needs_other_faults: bool,
    /// Whether it needs an unprotected writer.
    needs_outsider: bool,
}

impl<'a> Counterexample<'a> {
    fn all(spec: &Spec, catalog: &'a Catalog) -> Vec<Self> {
        let scenario = catalog.scenario(&spec.lab, &spec.scenario);
        let Some((scenario, card)) = scenario.zip(catalog.strategy(&spec.scenario, &spec.strategy)) else {
            return Vec::new();
        };
        // For a strategy that is assembled from options, the guarantee itself names the options that matter.
        let is_choice =
            |setting: &str| card.guarantees.iter().any(|guarantee| guarantee.settings.contains_key(setting));
        let has_kind = |kind| spec.faults.iter().any(|fault| fault.name() == kind);
        let example = |guarantee: &'a Guarantee| {
            let is_about = guarantee.value == GuaranteeValue::Breaks
                && guarantee.scenario == spec.scenario
                && guarantee.settings.iter().all(|(setting, value)| spec.setting(setting) == *value);
            let witness = guarantee.witness.as_ref().filter(|_| is_about)?;
            let has_same_settings = scenario.settings.iter().all(|setting| {
                [setting.default, spec.setting(&setting.name)].contains(&witness.setting(&setting.name))
                    || is_choice(&setting.name)
            });
            let needs_outsider = witness.setting(OUTSIDER) > spec.setting(OUTSIDER);
            let needs_other_faults =
                needs_outsider || !witness.faults.iter().all(|fault| has_kind(fault.name()));
            Some(Self { guarantee, has_same_settings, needs_other_faults, needs_outsider })
        };
        card.guarantees.iter().filter_map(example).collect()
    }

    /// Whether the same counterexample exists on the spec's own database.
    fn is_known_here(&self, spec: &Spec, all: &[Self]) -> bool {
        all.iter().any(|other| {
            other.guarantee.engine == spec.engine.store && other.guarantee.premises == self.guarantee.premises
        })
    }

    /// Describes the counterexample's conditions, with the database if that is another one.
    fn premises(&self, spec: &Spec, all: &[Self], catalog: &Catalog) -> String {
        let Guarantee { engine, premises, .. } = self.guarantee;
        let other =
            catalog.engines.iter().find(|card| card.name == *engine && !self.is_known_here(spec, all));
        other.map_or_else(|| premises.clone(), |other| format!("on {}: {premises}", other.title))
    }
}
