//! An offer as the search keeps it: each move with its name and its cost, and which one was taken.

use std::collections::HashMap;

use crate::limits::Cost;
use crate::offer::{Kind, Move, Name};

/// Identifies a move across runs, and across the actors of a class.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub(crate) struct Key {
    pub class: usize,
    pub shape: u64,
    pub occurrence: u32,
}

/// How many moves each actor has taken of each shape.
pub(crate) type Occurrences = HashMap<(usize, u64), u32>;

/// One move of a point.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) struct Choice {
    pub offered: Move,
    pub name: Name,
    pub key: Key,
    pub cost: Cost,
    /// It is its actor's first step in the offer.
    pub is_default: bool,
}

impl Choice {
    pub(crate) fn actor(&self) -> usize {
        self.offered.actor
    }

    pub(crate) fn is_step(&self) -> bool {
        self.offered.kind == Kind::Step
    }

    pub(crate) fn is_crash(&self) -> bool {
        self.offered.kind == Kind::Fault { frees_switch: false }
    }
}

#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub(crate) struct Point {
    pub choices: Vec<Choice>,
    /// The actor whose step is free while all others cost a preemption.
    pub current: Option<usize>,
    /// The index of the step that happens at once.
    pub forced: Option<usize>,
    pub taken: usize,
}

impl Point {
    pub(crate) fn new(moves: &[Move], current: Option<usize>, occurrences: &Occurrences) -> Self {
        let is_step_of = |offered: &Move, actor| offered.kind == Kind::Step && offered.actor == actor;
        let forced = moves.iter().position(|offered| offered.kind == Kind::Step && offered.is_forced);
        let current = current.filter(|actor| moves.iter().any(|offered| is_step_of(offered, *actor)));
        let choice = |(index, offered): (usize, &Move)| {
            let Move { actor, shape, class, .. } = *offered;
            let earlier = &moves[..index];
            let occurrence = occurrences.get(&(actor, shape)).copied().unwrap_or(0);
            let namesakes =
                earlier.iter().filter(|other| other.actor == actor && other.shape == shape).count();
            let is_step = offered.kind == Kind::Step;
            let is_default = is_step && !earlier.iter().any(|other| is_step_of(other, actor));
            let is_switch = current.is_some_and(|current| current != actor);
            let is_parallel = is_step && !is_default;
            let is_preemption = forced.is_none() && (is_switch || is_parallel);
            Choice {
                offered: *offered,
                name: Name { actor, shape, occurrence: occurrence + namesakes as u32 },
                key: Key { class, shape, occurrence },
                cost: Cost { preemptions: is_preemption.into(), faults: (!is_step).into() },
                is_default,
            }
        };
        Self { choices: moves.iter().enumerate().map(choice).collect(), current, forced, taken: 0 }
    }

    pub(crate) fn taken(&self) -> &Choice {
        &self.choices[self.taken]
    }

    /// The indexes of the moves that a search may take here.
    pub(crate) fn options(&self) -> impl Iterator<Item = usize> {
        (0..self.choices.len()).filter(|index| {
            let choice = &self.choices[*index];
            self.forced.is_none_or(|forced| {
                *index == forced || !choice.is_step() && choice.actor() == self.choices[forced].actor()
            })
        })
    }

    /// The index of an actor's default step.
    pub(crate) fn default_of(&self, actor: usize) -> Option<usize> {
        self.choices.iter().position(|choice| choice.is_default && choice.actor() == actor)
    }

    pub(crate) fn steps_of(&self, actor: usize) -> impl Iterator<Item = &Choice> {
        self.choices.iter().filter(move |choice| choice.is_step() && choice.actor() == actor)
    }

    pub(crate) fn has_parallel_steps(&self, actor: usize) -> bool {
        self.steps_of(actor).count() > 1
    }

    pub(crate) fn faults(&self) -> impl Iterator<Item = &Choice> {
        self.choices.iter().filter(|choice| !choice.is_step())
    }
}
