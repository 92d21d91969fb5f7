//! Plans the crash matrix: one run for each gap between two steps, with a crash in that gap.
//!
//! A run without faults lists the steps. Each crash run uses the same schedule and seed, so it is identical
//! up to the crash.

use std::collections::HashSet;

use serde::{Deserialize, Serialize};

use crate::journal::event::Entry;
use crate::journal::verdict::Verdict;
use crate::spec::knobs;
use crate::spec::schedule::{Choice, Schedule, is_step};
use crate::spec::{Hardship, HardshipKind, Selector, Spec};

/// What came of a crash at each point of a run.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct Matrix {
    /// The points, in the order of the calm run.
    pub points: Vec<Point>,
}

/// What came of a crash at one point.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[cfg_attr(feature = "schema", schemars(rename = "CrashPoint"))]
pub struct Point {
    /// Before which step the crash was.
    pub at: String,
    /// The spec of the run.
    pub spec: Spec,
    /// The invariants that broke, each with what was found.
    pub broken: Vec<(String, String)>,
    /// The invariants on which the journal did not say enough.
    pub undecided: Vec<String>,
    /// Whether an order is left to a person, which breaks no invariant.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub needs_a_person: bool,
}

impl Point {
    /// What a verdict says about a crash at a point.
    pub fn of(at: &Selector, spec: Spec, verdict: &Verdict) -> Self {
        Self {
            at: at.to_string(),
            spec,
            broken: verdict.broken(),
            undecided: verdict.undecided(),
            needs_a_person: verdict.needs_a_person,
        }
    }

    /// Whether everything held.
    pub fn is_fine(&self) -> bool {
        self.broken.is_empty() && self.undecided.is_empty()
    }
}

/// The same run without crashes, from which the steps are read. Live and manual runs are not repeatable, so they
/// become seeded.
pub fn calm(spec: &Spec) -> Spec {
    let mut spec = spec.clone();
    spec.hardships.retain(|hardship| hardship.kind != HardshipKind::Crash);
    if let Some(crashes) = spec.workload.get_mut(knobs::CRASHES) {
        *crashes = 0;
    }
    spec.schedule = match spec.schedule {
        Schedule::ByHand { choices } if !choices.is_empty() => Schedule::Recorded { choices },
        Schedule::Live | Schedule::ByHand { .. } => Schedule::Seeded,
        other => other,
    };
    spec
}

/// The crash points of a calm run: each step of the actors, or of one of them, in the order of the journal.
#[derive(Debug)]
pub struct Places<'a> {
    actor: Option<&'a str>,
    seen: HashSet<String>,
    found: Vec<Selector>,
}

impl<'a> Places<'a> {
    /// None yet, of one actor or of all.
    pub fn of(actor: Option<&'a str>) -> Self {
        Self { actor, seen: HashSet::new(), found: Vec::new() }
    }

    /// Takes the next entry.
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

    /// Those so far.
    pub fn found(&self) -> &[Selector] {
        &self.found
    }
}

/// The run with a crash at a point.
pub fn with_crash(calm: &Spec, at: &Selector) -> Spec {
    let mut spec = calm.clone();
    spec.hardships.push(Hardship { kind: HardshipKind::Crash, at: at.clone(), for_ms: None });
    spec
}

/// The places of several matrices side by side: each actor with its steps, in the order in which the matrices have them.
pub fn steps_by_actor<'a>(matrices: impl IntoIterator<Item = Vec<&'a str>>) -> Vec<(&'a str, Vec<&'a str>)> {
    let mut actors: Vec<(&str, Vec<&str>)> = Vec::new();
    for points in matrices {
        // Where the actor's next new step goes: behind the last one that is known already.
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
    fn each_step_is_one_crash_point_however_often_it_is_told() {
        let journal = [
            step(1, "publisher", "publish#1"),
            step(2, "consumer-1", "begin#1"),
            step(3, "consumer-1", "begin#1"),
            step(4, "consumer-1", "commit#1"),
        ];
        let places = |actor| {
            let mut places = Places::of(actor);
            journal.iter().for_each(|entry| places.see(entry));
            places.found().iter().map(ToString::to_string).collect::<Vec<_>>()
        };
        assert_eq!(places(Some("consumer-1")), ["consumer-1/begin#1", "consumer-1/commit#1"]);
        assert_eq!(places(None).len(), 3);
    }

    #[test]
    fn matrices_side_by_side_keep_each_actors_steps_in_order() {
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
