//! Picks the next actor by the seed, a recorded list or the user's choice.

use std::collections::{HashMap, VecDeque};

use lab::dice::Dice;
use lab::event::Port;
use lab::hand::CutMove;
use lab::schedule::{Choice, Schedule};

/// Picks the next mover of a scheduled run.
#[derive(Debug)]
pub enum Chooser {
    /// By the seed, among all who may move.
    Seeded(Drawn),
    /// By a list; when it ends, the first in actor order who may move.
    Recorded(List),
    /// By a list, and after it by the user, who may leave moves to the seed.
    ByHand(List, Drawn),
}

/// What is left of a list of choices.
#[derive(Debug)]
pub struct List {
    choices: VecDeque<Choice>,
    /// How often each of them is in it.
    times: HashMap<Choice, usize>,
}

/// Moves that the seed draws.
#[derive(Debug)]
pub struct Drawn {
    dice: Dice,
    /// How many moves were drawn.
    moves: u64,
}

impl Chooser {
    /// The chooser of a schedule; `None` for a live run.
    pub fn of(schedule: &Schedule, dice: Dice) -> Option<Self> {
        let drawn = Drawn { dice, moves: 0 };
        match schedule {
            Schedule::Live => None,
            Schedule::Seeded => Some(Self::Seeded(drawn)),
            Schedule::Recorded { choices } => Some(Self::Recorded(List::of(choices))),
            Schedule::ByHand { choices } => Some(Self::ByHand(List::of(choices), drawn)),
        }
    }

    /// Whether the user says who moves next.
    pub fn is_by_hand(&self) -> bool {
        matches!(self, Self::ByHand(..))
    }

    /// Whether a list has something left.
    pub fn has_list(&self) -> bool {
        self.peek().is_some()
    }

    /// The next choice of a list, which it stays.
    pub fn peek(&self) -> Option<&Choice> {
        match self {
            Self::Seeded(_) => None,
            Self::Recorded(list) | Self::ByHand(list, _) => list.choices.front(),
        }
    }

    /// The next choice of a list, if there is one.
    pub fn next_recorded(&mut self) -> Option<Choice> {
        match self {
            Self::Seeded(_) => None,
            Self::Recorded(list) | Self::ByHand(list, _) => list.next(),
        }
    }

    /// Whether what is left of a list names this step of an actor.
    pub fn lists(&self, actor: &str, step: &str) -> bool {
        match self {
            Self::Seeded(_) => false,
            Self::Recorded(list) | Self::ByHand(list, _) => list.names(actor, step),
        }
    }

    /// Whether a list has named this step, and is past it.
    pub fn is_past(&self, choice: &Choice) -> bool {
        match self {
            Self::Seeded(_) => false,
            Self::Recorded(list) | Self::ByHand(list, _) => list.times.get(choice) == Some(&0),
        }
    }

    /// Whether a list names an actor at all, in what was followed or in what is left.
    pub fn knows(&self, actor: &str) -> bool {
        match self {
            Self::Seeded(_) => false,
            Self::Recorded(list) | Self::ByHand(list, _) => {
                list.times.keys().any(|choice| choice.actor == actor)
            }
        }
    }

    /// One of these actor numbers; `None` if there are none.
    pub fn pick(&mut self, able: &[usize]) -> Option<usize> {
        match self {
            Self::Recorded(_) => able.first().copied(),
            Self::Seeded(drawn) | Self::ByHand(_, drawn) => drawn.pick(able),
        }
    }
}

impl List {
    /// Outages that the list does not end are ended after it, because nothing could do that later.
    fn of(given: &[Choice]) -> Self {
        let mut choices = given.to_vec();
        for port in Port::ALL.into_iter().filter(|port| CutMove::leaves_down(given, *port)) {
            CutMove::Lift(port).add_to(&mut choices);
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

impl Drawn {
    fn pick(&mut self, able: &[usize]) -> Option<usize> {
        let drawn = self.dice.below(&["schedule", &self.moves.to_string()], able.len() as u64);
        let chosen = able.get(usize::try_from(drawn).unwrap_or_default()).copied();
        self.moves += u64::from(chosen.is_some());
        chosen
    }
}
