//! Defines the header, which is the first entry of a journal.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::spec::Spec;

/// The first entry: the spec, and the versions that ran it.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct Header {
    /// The run's spec.
    pub spec: Spec,
    /// The catalog's version: it changes when a strategy, a scenario or an invariant does.
    pub catalog: String,
    /// The program's version.
    pub program: String,
    /// Each engine with its version, by role: `store` -> `SQLite 3.51.3`.
    pub engines: BTreeMap<String, String>,
    /// The actors, in order.
    pub actors: Vec<String>,
    /// The invariants that the verdict will judge.
    pub invariants: Vec<String>,
    /// Notes that a reader must know about this run, such as a privilege that the database did not grant.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub remarks: Vec<String>,
}
