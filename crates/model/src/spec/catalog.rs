//! Defines the catalog of scenarios, strategies, invariants and engines that a spec may name.
//!
//! The engine fills it from its registries. Pages, the API and tests read it, so none of them lists the
//! strategies itself.

pub(crate) mod challenge;
pub(crate) mod lesson;
mod queue;

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::spec::Spec;
use challenge::Challenge;
use lesson::Lesson;

/// The name of the embedded broker in a spec.
const EMBEDDED_BROKER: &str = "embedded";
/// The strategies that model a feature of Kafka.
const KAFKA_MODELS: [&str; 3] = ["idempotent-producer", "offsets-read-on", "offsets-seek-back"];

/// Everything that a spec may name.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct Catalog {
    /// Changes whenever a strategy, a scenario or an invariant changes its meaning.
    pub version: String,
    /// The labs, in teaching order.
    pub labs: Vec<LabCard>,
    /// The scenarios.
    pub scenarios: Vec<ScenarioCard>,
    /// The strategies, in teaching order.
    pub strategies: Vec<StrategyCard>,
    /// The invariants.
    pub invariants: Vec<InvariantCard>,
    /// The engines, each with the reason if it cannot be used.
    pub engines: Vec<EngineCard>,
    /// The challenges, in teaching order.
    #[serde(default)]
    pub challenges: Vec<Challenge>,
    /// The lessons, in teaching order.
    #[serde(default)]
    pub lessons: Vec<Lesson>,
}

/// A lab: one way in which a shop loses or corrupts data.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct LabCard {
    /// The name in a spec and in the URL.
    pub name: String,
    /// The title.
    pub title: String,
    /// One or two sentences.
    pub idea: String,
}

/// A situation that goes wrong.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct ScenarioCard {
    /// The name in a spec.
    pub name: String,
    /// The lab it belongs to.
    pub lab: String,
    /// The title.
    pub title: String,
    /// The situation, in a few sentences.
    #[serde(rename = "story")]
    pub description: String,
    /// The workload's parameters.
    #[serde(rename = "knobs")]
    pub settings: Vec<Setting>,
    /// Whether messages go through a broker here.
    #[serde(default)]
    pub messages: bool,
    /// The invariants that are judged, by name.
    pub invariants: Vec<String>,
    /// The pinned counterexample of the classic failure, which breaks every time.
    #[serde(rename = "classic")]
    pub example: Spec,
    /// The strategy that fixes it on the same schedule.
    #[serde(rename = "cure")]
    pub fix: String,
    /// The kinds of fault that a spec of this scenario may list.
    #[serde(default)]
    #[serde(rename = "hardships")]
    pub faults: Vec<String>,
    /// For each of these kinds, an example of a step where it can strike (`crash`: `consumer-1/ack#1`).
    #[serde(default)]
    pub strikes: BTreeMap<String, String>,
    /// The designs that a matrix of crash points compares; empty if the scenario is not about crashes.
    #[serde(default)]
    pub designs: Vec<Design>,
    /// The classic failure's strategy with many concurrent actors, to be run live, with a title such as `16 buyers`.
    /// Null if a script fixes the actors.
    #[serde(default)]
    #[serde(rename = "crowd")]
    pub load: Option<Design>,
}

/// A strategy with the parameters that define a variant of it.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct Design {
    /// The title.
    pub title: String,
    /// The strategy.
    pub strategy: String,
    /// The parameters that differ from design to design.
    #[serde(rename = "knobs")]
    pub settings: BTreeMap<String, u64>,
}

impl ScenarioCard {
    /// Whether its actors may crash before a step.
    pub fn may_crash(&self) -> bool {
        self.faults.iter().any(|kind| kind == "crash")
    }
}

impl Design {
    /// Returns the spec with this design's strategy and parameters.
    pub fn of(&self, spec: &Spec) -> Spec {
        let mut spec = Spec { strategy: self.strategy.clone(), ..spec.clone() };
        spec.workload.extend(self.settings.clone());
        spec
    }
}

/// A strategy: one way to protect an operation, or to fail to.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct StrategyCard {
    /// The name in a spec.
    pub name: String,
    /// The scenarios that it belongs to.
    pub scenarios: Vec<String>,
    /// The title.
    pub title: String,
    /// One sentence: how it works.
    pub idea: String,
    /// Its costs.
    pub costs: String,
    /// The ways in which it still fails.
    pub fails: String,
    /// Whether it is a common mistake: it looks like a protection, but holds only by luck or on one engine.
    #[serde(default)]
    pub mistake: bool,
    /// Whether the spec's retry policy is used.
    pub retries: bool,
    /// If each unit has its own row: the most units of all products together.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub units_max: Option<u64>,
    /// Whether it asks a lock service for leases.
    #[serde(default)]
    pub leases: bool,
    /// Whether it uses a broker, even in a scenario that otherwise has none.
    #[serde(default)]
    pub messages: bool,
    /// The scenario's parameters that have no effect under it, which a form need not show.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub unused: Vec<String>,
    /// Its guarantees.
    #[serde(rename = "promises")]
    pub guarantees: Vec<Guarantee>,
    /// The strategy's own source file, as it was compiled.
    pub source: String,
    /// The source file's path in the repository.
    pub source_path: String,
}

/// A strategy's guarantee for one invariant on one engine.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[cfg_attr(feature = "schema", schemars(rename = "Promise"))]
pub struct Guarantee {
    /// The scenario in which it is judged.
    pub scenario: String,
    /// The invariant.
    pub invariant: String,
    /// The parameter values that it applies to. Other parameters may have any value that the assumptions allow.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[serde(rename = "knobs")]
    pub settings: BTreeMap<String, u64>,
    /// The engine, by its name in a spec.
    pub engine: String,
    /// Whether the invariant holds.
    pub value: GuaranteeValue,
    /// The assumptions: which actors take part, which faults may occur, and which limits apply.
    pub premises: String,
    /// Its test record, in a sentence.
    #[serde(default)]
    pub proof: String,
    /// A counterexample; always present for `breaks`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub witness: Option<Spec>,
    /// For `holds` and `refused`: a seeded run under the assumptions, which must keep the invariant with any other
    /// seed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub trial: Option<Spec>,
}

/// The claim of a guarantee.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
#[cfg_attr(feature = "schema", schemars(rename = "PromiseValue"))]
pub enum GuaranteeValue {
    /// The invariant holds under the assumptions.
    Holds,
    /// It can break; a counterexample shows it.
    Breaks,
    /// The database returns an error instead of breaking the invariant.
    Refused,
    /// The engine does not support the strategy.
    NotOnThisEngine,
}

/// Something that must be true of a run.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct InvariantCard {
    /// The name in a verdict.
    pub name: String,
    /// The title.
    pub title: String,
    /// The name of a violation, in a word or two.
    pub breach: String,
    /// The exact rule, in a sentence.
    pub rule: String,
}

/// A database, broker or lock service that a spec may name.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct EngineCard {
    /// Its role: `store`, `broker` or `locks`.
    pub port: String,
    /// The name in a spec.
    pub name: String,
    /// The title.
    pub title: String,
    /// Whether a run may name it on this server.
    pub available: bool,
    /// If it is not available: why, and how to get it.
    #[serde(default)]
    pub remedy: String,
    /// A note to read before choosing it.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub note: String,
}

/// One setting, with all that a form needs to offer it and the parser needs to validate it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[cfg_attr(feature = "schema", schemars(rename = "Knob"))]
pub struct Setting {
    /// The name in a spec.
    pub name: String,
    /// The label.
    pub label: String,
    /// One line of help.
    pub help: String,
    /// The unit; may be empty.
    pub unit: String,
    /// The smallest value.
    pub min: u64,
    /// The largest value.
    pub max: u64,
    /// The value if the spec gives none.
    pub default: u64,
    /// The names of the values from `min` on, if they have names. A spec may give the name or the number.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub words: Vec<SettingOption>,
    /// The meaning of 0, if it is not an amount: `ever`, `none`.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub zero: String,
}

/// The name of a parameter's value.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[cfg_attr(feature = "schema", schemars(rename = "KnobWord"))]
pub struct SettingOption {
    /// In a spec: `provider-call`.
    pub name: String,
    /// On screen.
    pub title: String,
}

impl Setting {
    /// Returns a value as a spec writes it: by its name, if it has one.
    pub fn written(&self, value: u64) -> String {
        self.word(value).map_or_else(|| value.to_string(), |word| word.name.clone())
    }

    /// The name of a value.
    pub fn word(&self, value: u64) -> Option<&SettingOption> {
        self.words.get(usize::try_from(value.checked_sub(self.min)?).ok()?)
    }

    /// The value of this name.
    pub fn value(&self, name: &str) -> Option<u64> {
        let place = self.words.iter().position(|word| word.name == name)?;
        Some(self.min + place as u64)
    }
}

impl Guarantee {
    /// Whether the guarantee applies to a spec's engine and parameters.
    pub fn is_about(&self, spec: &Spec) -> bool {
        self.engine == spec.engine.store
            && self.settings.iter().all(|(name, value)| spec.setting(name) == *value)
    }
}

impl StrategyCard {
    /// Whether this is a failure on PostgreSQL of an invariant that the strategy guarantees only on SQLite.
    pub fn is_hidden_by_sqlite(&self, failure: &Guarantee) -> bool {
        let is_kept_on = |engine: &str| {
            self.guarantees.iter().any(|other| {
                other.engine == engine
                    && matches!(other.value, GuaranteeValue::Holds | GuaranteeValue::Refused)
                    && (&other.scenario, &other.invariant, &other.settings)
                        == (&failure.scenario, &failure.invariant, &failure.settings)
            })
        };
        failure.value == GuaranteeValue::Breaks
            && failure.engine == "postgres"
            && is_kept_on("sqlite")
            && !is_kept_on("postgres")
    }

    /// Returns a `breaks` guarantee for a spec's engine and settings, with its counterexample.
    pub fn shown_breach(&self, spec: &Spec) -> Option<(&Guarantee, &Spec)> {
        let is_here = |guarantee: &&Guarantee| {
            (&guarantee.scenario, &guarantee.engine, guarantee.value)
                == (&spec.scenario, &spec.engine.store, GuaranteeValue::Breaks)
                && guarantee.witness.is_some()
        };
        // A counterexample with other settings would wrongly suggest that this run held by luck.
        let guarantee = self.guarantees.iter().filter(is_here).find(|guarantee| guarantee.is_about(spec))?;
        Some((guarantee, guarantee.witness.as_ref()?))
    }

    /// Whether it runs on this broker. The models of Kafka need the embedded one.
    pub fn runs_on_broker(&self, broker: &str) -> bool {
        broker == EMBEDDED_BROKER || !KAFKA_MODELS.contains(&self.name.as_str())
    }

    /// Whether it belongs to a scenario.
    pub fn plays_in(&self, scenario: &str) -> bool {
        self.scenarios.iter().any(|name| name == scenario)
    }

    /// Whether an engine does not support it with any parameters.
    pub fn is_missing_on(&self, engine: &str) -> bool {
        let is_missing = |guarantee: &Guarantee| {
            guarantee.value == GuaranteeValue::NotOnThisEngine && guarantee.settings.is_empty()
        };
        self.guarantees.iter().any(|guarantee| guarantee.engine == engine && is_missing(guarantee))
    }
}

impl Catalog {
    /// If a strategy cannot run with a spec's settings, returns the conflicting parameter and a value that works.
    pub fn way_out(&self, spec: &Spec) -> Option<(&Setting, u64)> {
        let card = self.strategy(&spec.scenario, &spec.strategy)?;
        let unsupported = |spec: &Spec| {
            let is_match = |guarantee: &&Guarantee| {
                guarantee.value == GuaranteeValue::NotOnThisEngine && guarantee.is_about(spec)
            };
            card.guarantees.iter().find(is_match)
        };
        let conflicting = &unsupported(spec)?.settings;
        let settings = &self.scenario(&spec.lab, &spec.scenario)?.settings;
        settings.iter().filter(|setting| conflicting.contains_key(&setting.name)).find_map(|setting| {
            let mut other = spec.clone();
            let value = (setting.min..=setting.max).find(|value| {
                other.workload.insert(setting.name.clone(), *value);
                unsupported(&other).is_none()
            });
            Some((setting, value?))
        })
    }

    /// The lab of this name.
    pub fn lab(&self, name: &str) -> Option<&LabCard> {
        self.labs.iter().find(|lab| lab.name == name)
    }

    /// The scenario of this name in this lab.
    pub fn scenario(&self, lab: &str, name: &str) -> Option<&ScenarioCard> {
        self.scenarios.iter().find(|scenario| scenario.lab == lab && scenario.name == name)
    }

    /// The strategy of this name, if it belongs to this scenario.
    pub fn strategy(&self, scenario: &str, name: &str) -> Option<&StrategyCard> {
        self.strategies.iter().find(|strategy| strategy.name == name && strategy.plays_in(scenario))
    }

    /// The strategies of a scenario, in teaching order.
    pub fn strategies_of<'a>(&'a self, scenario: &'a str) -> impl Iterator<Item = &'a StrategyCard> {
        self.strategies.iter().filter(move |strategy| strategy.plays_in(scenario))
    }

    /// The default strategy: the scenario's first one that the engine supports.
    pub fn first_strategy(&self, scenario: &str, engine: &str) -> Option<&StrategyCard> {
        let mut first = None;
        for card in self.strategies.iter().filter(|card| card.plays_in(scenario)) {
            if !card.is_missing_on(engine) {
                return Some(card);
            }
            first = first.or(Some(card));
        }
        first
    }

    /// The engines of a role: `store`, `broker` or `locks`.
    pub fn engines_of<'a>(&'a self, port: &'a str) -> impl Iterator<Item = &'a EngineCard> {
        self.engines.iter().filter(move |engine| engine.port == port)
    }

    /// The database that a spec asks for, if this server does not have it.
    pub fn missing_store(&self, spec: &Spec) -> Option<&EngineCard> {
        self.engines_of("store").find(|engine| engine.name == spec.engine.store && !engine.available)
    }

    /// The first of a spec's database, broker and lock service that is unavailable.
    pub fn missing_engine(&self, spec: &Spec) -> Option<&EngineCard> {
        let needed =
            [("store", &spec.engine.store), ("broker", &spec.engine.broker), ("locks", &spec.engine.locks)];
        let is_needed =
            |card: &EngineCard| needed.iter().any(|(port, name)| card.port == *port && card.name == **name);
        self.engines.iter().find(|card| !card.available && is_needed(card))
    }

    /// The challenge of this name.
    pub fn challenge(&self, name: &str) -> Option<&Challenge> {
        self.challenges.iter().find(|challenge| challenge.name == name)
    }

    /// The invariant of this name.
    pub fn invariant(&self, name: &str) -> Option<&InvariantCard> {
        self.invariants.iter().find(|invariant| invariant.name == name)
    }
}
