//! Plans the crash matrix: one run for each gap between two steps, with a crash in that gap.
//!
//! A run without faults lists the steps. Each crash run uses the same schedule and seed, so it is identical
//! up to the crash.

use std::collections::HashSet;

use serde::{Deserialize, Serialize};

use crate::journal::event::Entry;
use crate::journal::verdict::Verdict;
use crate::spec::schedule::{Choice, Schedule, is_step};
use crate::spec::settings;
use crate::spec::{FaultKind, InjectedFault, Selector, Spec};

/// The results of a crash at each point of a run.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct Matrix {
    /// The points, in the order of the run without crashes.
    pub points: Vec<CrashResult>,
}

/// The result of a crash at one point.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[cfg_attr(feature = "schema", schemars(rename = "CrashPoint"))]
pub struct CrashResult {
    /// The step before which the actor crashed.
    pub at: String,
    /// The spec of the run.
    pub spec: Spec,
    /// The invariants that broke, each with what was found.
    pub broken: Vec<(String, String)>,
    /// The invariants that the journal cannot decide.
    pub undecided: Vec<String>,
    /// Whether an order needs manual repair, which breaks no invariant.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub needs_a_person: bool,
}

impl CrashResult {
    /// Summarizes the verdict of a run with a crash at `at`.
    pub fn of(at: &Selector, spec: Spec, verdict: &Verdict) -> Self {
        Self {
            at: at.to_string(),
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
}

/// The same run without crashes, from which the steps are read. Live and manual runs are not repeatable, so they
/// become seeded.
pub fn without_crashes(spec: &Spec) -> Spec {
    let mut spec = spec.clone();
    spec.faults.retain(|fault| fault.kind != FaultKind::Crash);
    if let Some(crashes) = spec.workload.get_mut(settings::CRASHES) {
        *crashes = 0;
    }
    spec.schedule = match spec.schedule {
        Schedule::Manual { choices } if !choices.is_empty() => Schedule::Recorded { choices },
        Schedule::Live | Schedule::Manual { .. } => Schedule::Seeded,
        other => other,
    };
    spec
}

/// Collects the crash points of a run without crashes: each step of all actors, or of one, in journal order.
#[derive(Debug)]
pub struct CrashPointCollector<'a> {
    actor: Option<&'a str>,
    seen: HashSet<String>,
    found: Vec<Selector>,
}

impl<'a> CrashPointCollector<'a> {
    /// Creates a collector for one actor, or for all.
    pub fn of(actor: Option<&'a str>) -> Self {
        Self { actor, seen: HashSet::new(), found: Vec::new() }
    }

    /// Observes the next entry.
    pub fn see(&mut self, entry: &Entry) {
        let (Some(who), Some(step)) = (&entry.actor, &entry.step) else { return };
        let at = format!("{who}/{step}");
        if self.actor.is_some_and(|actor| actor != who) || self.seen.contains(&at) {
            return;
        }
        // An action on an in-flight message is not a step.
        self.found.extend(at.parse::<Choice>().ok().filter(|at| is_step(&at.label)).map(Selector::from));
        self.seen.insert(at);
    }

    /// Returns the crash points found so far.
    pub fn found(&self) -> &[Selector] {
        &self.found
    }
}

/// Returns the spec with a crash at a point.
pub fn with_crash(calm: &Spec, at: &Selector) -> Spec {
    let mut spec = calm.clone();
    spec.faults.push(InjectedFault { kind: FaultKind::Crash, at: at.clone(), for_ms: None });
    spec
}

/// Merges the crash points of several matrices: each actor with its steps, in the order in which the matrices have
/// them.
pub fn steps_by_actor<'a>(matrices: impl IntoIterator<Item = Vec<&'a str>>) -> Vec<(&'a str, Vec<&'a str>)> {
    let mut actors: Vec<(&str, Vec<&str>)> = Vec::new();
    for points in matrices {
        // For each actor, the index for its next new step: after the last step that is already known.
        let mut places = Vec::new();
        for (actor, step) in points.into_iter().filter_map(|at| at.split_once('/')) {
            let known = actors.iter().position(|(name, _)| *name == actor).unwrap_or_else(|| {
                actors.push((actor, Vec::new()));
                actors.len() - 1
            });
            places.resize(actors.len(), 0);
            let (steps, place) = (&mut actors[known].1, &mut places[known]);
            *place = 1 + steps.iter().position(|name| *name == step).unwrap_or_else(|| {
                steps.insert(*place, step);
                *place
            });
        }
    }
    actors
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::journal::event::Event;

    fn step(seq: u64, actor: &str, step: &str) -> Entry {
        Entry {
            seq,
            at_us: 0,
            wall_us: 0,
            actor: Some(actor.into()),
            step: Some(step.into()),
            line: None,
            began_us: None,
            operation: None,
            attempt: None,
            causes: Vec::new(),
            event: Event::Committed,
            sql: Vec::new(),
            raw: std::collections::BTreeMap::new(),
        }
    }

    #[test]
    fn repeated_step_is_one_crash_point() {
        let journal = [
            step(1, "publisher", "publish#1"),
            step(2, "consumer-1", "begin#1"),
            step(3, "consumer-1", "begin#1"),
            step(4, "consumer-1", "commit#1"),
        ];
        let places = |actor| {
            let mut places = CrashPointCollector::of(actor);
            journal.iter().for_each(|entry| places.see(entry));
            places.found().iter().map(ToString::to_string).collect::<Vec<_>>()
        };
        assert_eq!(places(Some("consumer-1")), ["consumer-1/begin#1", "consumer-1/commit#1"]);
        assert_eq!(places(None).len(), 3);
    }

    #[test]
    fn merged_matrices_keep_step_order() {
        let one = vec!["service-1/commit#1", "service-1/publish#1", "warehouse/act#1"];
        let other = vec!["service-1/outbox#1", "service-1/commit#1", "relay/claim#1", "warehouse/act#1"];
        assert_eq!(
            steps_by_actor([one, other]),
            [
                ("service-1", vec!["outbox#1", "commit#1", "publish#1"]),
                ("warehouse", vec!["act#1"]),
                ("relay", vec!["claim#1"]),
            ]
        );
    }
}
