//! Decides which interleavings are equivalent: partial-order reduction and symmetry reduction.
//!
//! Every rule is conservative. A step that is not known to commute conflicts with all others. No rule applies if the
//! virtual clock, a fault or a random draw can affect the result, because reordering steps changes those.

use std::collections::BTreeMap;

use model::journal::event::{Entry, Event};
use model::journal::manual::{ActorState, ActorStatus};
use model::spec::Spec;

/// Scenarios whose actors share nothing but a database.
const DATABASE_ONLY: [&str; 3] = ["stock", "transfer", "anomalies"];
/// Their settings that inject faults at random.
const RANDOM_FAULTS: [&str; 2] = ["crashes", "pauses"];

/// How a step interacts with other actors' steps.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) enum Access {
    /// It commutes with every step: a `BEGIN` that takes neither a lock nor a snapshot.
    Local,
    /// It commutes with other shared steps: a read without a lock.
    Shared,
    /// It commutes only with local steps.
    Exclusive,
}

/// One actor's next move.
#[derive(Debug, Clone, Copy)]
pub(super) struct Step {
    /// The actor's number.
    pub actor: usize,
    access: Access,
    is_interchangeable: bool,
}

/// For each actor, its steps with the number of exclusive steps before each. Interchangeable actors have no number.
/// Prefixes with equal keys lead to the same state, up to the names of those actors.
pub(super) type Key = Vec<(Option<usize>, Vec<(Access, u8)>)>;

/// The equivalences that a search may use.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Rules {
    begins_commute: bool,
    reads_commute: bool,
    buyers_are_identical: bool,
}

impl Rules {
    /// Every interleaving is its own class.
    pub(crate) const NONE: Self =
        Self { begins_commute: false, reads_commute: false, buyers_are_identical: false };

    /// Returns the rules that a spec allows. Its journals may rule out more: see [`Rules::sound_for`].
    pub(super) fn of(spec: &Spec) -> Self {
        let Some(strategy) = crate::strategies::find(&spec.scenario, &spec.strategy) else {
            return Self::NONE;
        };
        let has_faults = !spec.faults.is_empty() || RANDOM_FAULTS.iter().any(|name| spec.setting(name) > 0);
        let uses_clock = strategy.takes_messages() || strategy.about.leases;
        if has_faults || uses_clock || !DATABASE_ONLY.contains(&spec.scenario.as_str()) {
            return Self::NONE;
        }
        Self {
            begins_commute: true,
            // A search for a free unit and a read through SQLite's shared cache take locks without announcing them.
            reads_commute: !strategy.has_unit_rows() && !strategy.about.shares_cache,
            // With several products, each buyer draws its own.
            buyers_are_identical: spec.scenario == "stock" && spec.setting("products") == 1,
        }
    }

    /// Returns these rules, without those that a run's journal shows to be unsound.
    pub(crate) fn sound_for(mut self, entries: &[Entry]) -> Self {
        for entry in entries {
            if entry.sql.iter().any(|sql| sql.text.contains("lock_timeout")) {
                return Self::NONE;
            }
            match &entry.event {
                // Serializable reads take predicate locks, and their order decides which transaction is aborted.
                Event::TransactionBegan { mode } if mode.contains("serializable") => {
                    self.reads_commute = false
                }
                // An actor woke without taking a step, so the clock decides whether that is a move.
                Event::Departed { .. } => return Self::NONE,
                _ => {}
            }
        }
        self
    }

    /// Classifies an actor's next move. That of a sleeping actor is not known yet, so it is exclusive.
    pub(super) fn step(self, actor: usize, standing: &ActorStatus) -> Step {
        let access = match &standing.stand {
            ActorState::AtStep { step, lock: None, .. } => match step.split('#').next() {
                Some("begin") if self.begins_commute => Access::Local,
                Some("read") if self.reads_commute => Access::Shared,
                _ => Access::Exclusive,
            },
            _ => Access::Exclusive,
        };
        Step {
            actor,
            access,
            is_interchangeable: self.buyers_are_identical && standing.actor.starts_with("buyer-"),
        }
    }
}

/// Returns the key of a prefix followed by one more step. A walk is too short for the counter to saturate.
pub(super) fn key(prefix: &[Step], next: Step) -> Key {
    let (mut timelines, mut exclusive) = (BTreeMap::new(), 0_u8);
    for step in prefix.iter().chain([&next]) {
        let name = (!step.is_interchangeable).then_some(step.actor);
        let (_, timeline) = timelines.entry(step.actor).or_insert_with(|| (name, Vec::new()));
        timeline.push((step.access, if step.access == Access::Local { 0 } else { exclusive }));
        exclusive = exclusive.saturating_add(u8::from(step.access == Access::Exclusive));
    }
    let mut key: Key = timelines.into_values().collect();
    key.sort_unstable();
    key
}
