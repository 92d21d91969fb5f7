//! Picks the next actor by the seed, a recorded list or the user's choice.

use std::collections::{HashMap, VecDeque};

use model::journal::event::OutageTarget;
use model::journal::manual::OutageMove;
use model::spec::dice::NamedRng;
use model::spec::schedule::{Choice, Schedule};

/// Picks the actor that moves next in a scheduled run.
#[derive(Debug)]
pub(crate) enum Chooser {
    /// Draws from the seed among the actors that may move.
    Seeded(SeededPicker),
    /// Follows a list of choices, and then picks the first actor that may move.
    Recorded(ChoiceList),
    /// Follows a list of choices, and then asks the user, who may leave single moves to the seed.
    Manual(ChoiceList, SeededPicker),
}

/// The remaining choices of a list.
#[derive(Debug)]
pub(crate) struct ChoiceList {
    choices: VecDeque<Choice>,
    /// The number of times that each choice remains in the list.
    times: HashMap<Choice, usize>,
}

/// Draws moves from the seed.
#[derive(Debug)]
pub(crate) struct SeededPicker {
    dice: NamedRng,
    /// The number of moves drawn so far.
    moves: u64,
}

impl Chooser {
    /// Returns the chooser for a schedule, or `None` for a live run.
    pub(crate) fn of(schedule: &Schedule, dice: NamedRng) -> Option<Self> {
        let drawn = SeededPicker { dice, moves: 0 };
        match schedule {
            Schedule::Live => None,
            Schedule::Seeded => Some(Self::Seeded(drawn)),
            Schedule::Recorded { choices } => Some(Self::Recorded(ChoiceList::of(choices))),
            Schedule::Manual { choices } => Some(Self::Manual(ChoiceList::of(choices), drawn)),
        }
    }

    /// Whether the run is in manual mode.
    pub(crate) fn is_manual(&self) -> bool {
        matches!(self, Self::Manual(..))
    }

    /// Whether recorded choices remain.
    pub(crate) fn has_list(&self) -> bool {
        self.peek().is_some()
    }

    /// Returns the next recorded choice without removing it.
    pub(crate) fn peek(&self) -> Option<&Choice> {
        match self {
            Self::Seeded(_) => None,
            Self::Recorded(list) | Self::Manual(list, _) => list.choices.front(),
        }
    }

    /// Removes and returns the next recorded choice.
    pub(crate) fn next_recorded(&mut self) -> Option<Choice> {
        match self {
            Self::Seeded(_) => None,
            Self::Recorded(list) | Self::Manual(list, _) => list.next(),
        }
    }

    /// Whether the remaining choices name this step of an actor.
    pub(crate) fn lists(&self, actor: &str, step: &str) -> bool {
        match self {
            Self::Seeded(_) => false,
            Self::Recorded(list) | Self::Manual(list, _) => list.names(actor, step),
        }
    }

    /// Whether the list named this step and has moved past it.
    pub(crate) fn is_past(&self, choice: &Choice) -> bool {
        match self {
            Self::Seeded(_) => false,
            Self::Recorded(list) | Self::Manual(list, _) => list.times.get(choice) == Some(&0),
        }
    }

    /// Whether any choice of the list, followed or remaining, names the actor.
    pub(crate) fn knows(&self, actor: &str) -> bool {
        match self {
            Self::Seeded(_) => false,
            Self::Recorded(list) | Self::Manual(list, _) => {
                list.times.keys().any(|choice| choice.actor == actor)
            }
        }
    }

    /// Picks one of these actor numbers. Returns `None` if there are none.
    pub(crate) fn pick(&mut self, candidates: &[usize]) -> Option<usize> {
        match self {
            Self::Recorded(_) => candidates.first().copied(),
            Self::Seeded(drawn) | Self::Manual(_, drawn) => drawn.pick(candidates),
        }
    }
}

impl ChoiceList {
    /// Appends choices that end the outages which the list leaves open, because nothing could end them later.
    fn of(given: &[Choice]) -> Self {
        let mut choices = given.to_vec();
        for port in OutageTarget::ALL.into_iter().filter(|port| OutageMove::leaves_down(given, *port)) {
            OutageMove::Lift(port).add_to(&mut choices);
        }
        let mut times = HashMap::new();
        choices.iter().for_each(|choice| *times.entry(choice.clone()).or_default() += 1);
        Self { choices: choices.into(), times }
    }

    fn next(&mut self) -> Option<Choice> {
        let choice = self.choices.pop_front()?;
        if let Some(times) = self.times.get_mut(&choice) {
            *times -= 1;
        }
        Some(choice)
    }

    fn names(&self, actor: &str, step: &str) -> bool {
        let choice = format!("{actor}/{step}").parse::<Choice>();
        choice.is_ok_and(|choice| self.times.get(&choice).is_some_and(|times| *times > 0))
    }
}

impl SeededPicker {
    fn pick(&mut self, candidates: &[usize]) -> Option<usize> {
        let drawn = self.dice.below(&["schedule", &self.moves.to_string()], candidates.len() as u64);
        let chosen = candidates.get(usize::try_from(drawn).unwrap_or_default()).copied();
        self.moves += u64::from(chosen.is_some());
        chosen
    }
}
