//! Chooses the moves of a trigger's run after its fault.

use crate::run::{Action, Choice};
use crate::step::ids::ActorId;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(in crate::explore) enum Order {
    /// One request or job after another.
    Serial,
    /// The actors take steps round-robin.
    InTurn,
    /// This actor moves only when no other can.
    Holding(ActorId),
    LastRequestFirst,
    /// Consumers wait until everything is published, then receive the newest deliverable message first.
    LastMessageFirst,
}

impl Order {
    /// Picks the next move's index, or `None` to continue serially. `current` is the actor in the middle of a
    /// request or job, and `last` the one that moved last.
    pub(crate) fn choose(
        self,
        choices: &[Choice],
        current: Option<ActorId>,
        last: Option<ActorId>,
    ) -> Option<usize> {
        // Skip retry loops, which cannot succeed until another actor has moved.
        let is_step = |choice: &Choice| !choice.is_fault() && !matches!(choice.action, Action::Repeat(_));
        let steps: Vec<_> = choices.iter().enumerate().filter(|(_, choice)| is_step(choice)).collect();
        let first = |is_match: &dyn Fn(&Choice) -> bool| steps.iter().find(|(_, choice)| is_match(choice));
        let last_of = |is_match: &dyn Fn(&Choice) -> bool| steps.iter().rfind(|(_, choice)| is_match(choice));
        let goes_on = |choice: &Choice| Some(choice.actor()) == current;
        let chosen = match self {
            Self::Serial => None,
            Self::InTurn => first(&|choice| Some(choice.actor()) > last).or(steps.first()),
            Self::Holding(held) => first(&|choice| choice.actor() != held && goes_on(choice))
                .or_else(|| first(&|choice| choice.actor() != held)),
            Self::LastRequestFirst => {
                first(&goes_on).or_else(|| last_of(&|choice| choice.action == Action::Send))
            }
            Self::LastMessageFirst => first(&goes_on)
                .or_else(|| first(&|choice| choice.rank == 0 && !is_delivery(choice)))
                .or_else(|| last_of(&is_delivery)),
        };
        chosen.map(|(index, _)| *index)
    }
}

fn is_delivery(choice: &Choice) -> bool {
    matches!(choice.action, Action::Deliver(_))
}

/// Whether one consumer can get either of two messages.
pub(super) fn has_two_deliveries(offer: &[Choice]) -> bool {
    let consumers: Vec<_> = offer.iter().filter(|choice| is_delivery(choice)).map(Choice::actor).collect();
    consumers.windows(2).any(|pair| pair[0] == pair[1])
}

/// Whether either of two different sessions can send next.
pub(super) fn has_two_requests(offer: &[Choice]) -> bool {
    offer.iter().filter(|choice| choice.action == Action::Send && !choice.offered.is_redundant).count() > 1
}
