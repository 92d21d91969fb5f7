//! Defines the spec of a run, and the catalog, schedules and names that a spec refers to.

pub mod catalog;
pub mod counters;
pub mod dice;
mod injected_faults;
pub mod names;
mod parse;
pub mod partitions;
pub mod query;
pub mod retry;
pub mod schedule;
pub mod settings;

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::spec::catalog::Catalog;
use crate::spec::retry::Retry;
use crate::spec::schedule::Schedule;
pub use injected_faults::{
    DURATION_MS_MAX, DURATION_SEPARATOR, EVENT, FaultKind, INJECTED_FAULTS_MAX, InjectedFault, Selector,
};
pub(crate) use parse::echo;
pub(crate) use parse::hints::did_you_mean;

/// The spec format that this program reads and writes.
pub const VERSION: u64 = 1;
/// The most operations that one run may carry, over all its actors.
pub const OPERATIONS_MAX: u64 = 20_000;
/// The default seed.
pub const SEED_DEFAULT: u64 = 42;

/// A validated spec. [`Spec::read`] returns one whose values are all within their ranges.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[cfg_attr(
    feature = "schema",
    schemars(description = "What a run is asked to do. Every decision of a run follows from it.")
)]
pub struct Spec {
    /// The format, [`VERSION`].
    #[cfg_attr(feature = "schema", schemars(description = "The format.", range(min = VERSION, max = VERSION)))]
    pub version: u64,
    /// The lab.
    pub lab: String,
    /// The scenario.
    pub scenario: String,
    /// The strategy.
    pub strategy: String,
    /// The workload, one value for each parameter of the scenario.
    pub workload: BTreeMap<String, u64>,
    /// The retry policy.
    pub retry: Retry,
    /// The injected faults, at most [`INJECTED_FAULTS_MAX`].
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[cfg_attr(feature = "schema", schemars(description = "The trouble that is injected.", length(max = INJECTED_FAULTS_MAX)))]
    #[serde(rename = "hardships")]
    pub faults: Vec<InjectedFault>,
    /// The database, broker and lock service.
    pub engine: Engines,
    /// The schedule, which decides which actor moves next.
    pub schedule: Schedule,
    /// The speed of the run.
    pub pace: Pace,
    /// The seed of all draws (0 ..= 2^53 - 1).
    #[cfg_attr(feature = "schema", schemars(description = "The seed of all draws.", range(max = crate::spec::dice::SEED_MAX)))]
    pub seed: u64,
}

/// The engines of a run, by name.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct Engines {
    /// The database.
    pub store: String,
    /// The message broker.
    pub broker: String,
    /// The lock service.
    pub locks: String,
}

impl Default for Engines {
    fn default() -> Self {
        Self { store: "sqlite".into(), broker: "embedded".into(), locks: LEASE_TABLE.into() }
    }
}

/// The speed of a run.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub enum Pace {
    /// Slow enough to follow: two seconds for each step, and less for repeated steps in a long run.
    #[default]
    Watch,
    /// A few steps a second.
    Brisk,
    /// As fast as the engine answers.
    Instant,
}

impl Pace {
    /// All paces, slowest first.
    pub const ALL: [Self; 3] = [Self::Watch, Self::Brisk, Self::Instant];

    /// The name in a spec.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Watch => "watch",
            Self::Brisk => "brisk",
            Self::Instant => "instant",
        }
    }

    /// Real milliseconds between two moves, at most.
    pub const fn step_ms(self) -> u64 {
        match self {
            Self::Watch => 2_000,
            Self::Brisk => 250,
            Self::Instant => 0,
        }
    }

    /// The factor by which a live run stretches its own waits (think time, backoff).
    pub const fn stretch(self) -> u64 {
        match self {
            Self::Watch => 40,
            Self::Brisk => 8,
            Self::Instant => 1,
        }
    }
}

/// One validation error, in a sentence that names the field, the value and the range.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[error("{message}")]
#[cfg_attr(feature = "schema", schemars(rename = "Fault"))]
pub struct FieldError {
    /// The field's path: `workload.buyers`.
    pub field: String,
    /// The error message.
    pub message: String,
}

/// All validation errors of a spec; never empty.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
#[error("{}", .0.iter().map(|fault| fault.message.as_str()).collect::<Vec<_>>().join(" "))]
pub struct FieldErrors(pub Vec<FieldError>);

/// The parameter for how long the run's database is cut off, in milliseconds; 0 for no outage.
pub const DATABASE_OUTAGE_SETTING: &str = "database_ms";
/// The lock service that is a table of the run's database.
pub const LEASE_TABLE: &str = "lease-table";
/// The lock service whose nodes are in the lab's process.
pub const RAFT: &str = "raft";
/// The lock service that is an ensemble of ZooKeeper servers.
pub const ZOOKEEPER: &str = "zookeeper";

impl Spec {
    /// Reads a spec from JSON. Missing fields take their defaults. All errors are reported at once, up to a limit, with
    /// the number of the rest.
    ///
    /// # Errors
    /// One [`FieldError`] for each unknown name, wrong type and value out of range.
    pub fn read(json: &serde_json::Value, catalog: &Catalog) -> Result<Self, FieldErrors> {
        parse::spec(json, catalog)
    }

    /// Reads a spec from text.
    ///
    /// # Errors
    /// As [`Spec::read`]. Text that is not JSON gives one error without a field, with line and column.
    pub fn parse(text: &str, catalog: &Catalog) -> Result<Self, FieldErrors> {
        let json = serde_json::from_str(text).map_err(|error| {
            let message = format!("The spec is not JSON: {error}.");
            FieldErrors(vec![FieldError { field: String::new(), message }])
        })?;
        Self::read(&json, catalog)
    }

    /// A workload value; 0 for a parameter that the scenario does not have.
    pub fn setting(&self, name: &str) -> u64 {
        self.workload.get(name).copied().unwrap_or_default()
    }

    /// The broker's ack timeout, in microseconds of run time.
    pub fn ack_timeout_us(&self) -> u64 {
        let ms =
            self.workload.get(settings::ACK_TIMEOUT_MS).copied().unwrap_or(settings::ACK_TIMEOUT_MS_DEFAULT);
        ms.saturating_mul(1_000 * self.stretch())
    }

    /// Adds a fault, unless one of its kind is listed for that place. Returns false if the list is full.
    pub fn add_fault(&mut self, fault: InjectedFault) -> bool {
        let is_listed = self.faults.iter().any(|known| known.kind == fault.kind && known.at == fault.at);
        let has_room = self.faults.len() < INJECTED_FAULTS_MAX;
        if has_room && !is_listed {
            self.faults.push(fault);
        }
        has_room || is_listed
    }

    /// Whether a scheduler decides which actor moves next, as in every run that is not live.
    pub fn is_scheduled(&self) -> bool {
        self.schedule != Schedule::Live
    }

    /// The factor by which the run stretches its own waits. Only a live run does, because its run time is real time.
    pub fn stretch(&self) -> u64 {
        if self.is_scheduled() { 1 } else { self.pace.stretch() }
    }
}
