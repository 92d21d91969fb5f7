//! Records a manual outage as two choices of a schedule: `network/cut:broker#1` and `network/lift:broker#1`.
//!
//! The spec does not contain such an outage, and its time in a live run means nothing in a scheduled one. Its
//! position among the choices makes the same steps fail in a replay.

use crate::journal::event::OutageTarget;
use crate::spec::schedule::{Choice, NETWORK};

const CUT: &str = "cut:";
const LIFT: &str = "lift:";

/// The beginning or the end of an outage in a list of choices.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum OutageMove {
    /// The service is cut off.
    Cut(OutageTarget),
    /// The service is reachable again.
    Lift(OutageTarget),
}

impl OutageMove {
    /// Parses a choice; `None` if it is not about an outage.
    pub fn of(choice: &Choice) -> Option<Self> {
        let port = |act: &str| {
            let name = choice.label.strip_prefix(act).filter(|_| choice.actor == NETWORK)?;
            OutageTarget::ALL.into_iter().find(|port| port.name() == name)
        };
        port(CUT).map(Self::Cut).or_else(|| port(LIFT).map(Self::Lift))
    }

    /// Whether a list of choices has an outage move.
    pub fn is_in(list: &[Choice]) -> bool {
        list.iter().any(|choice| Self::of(choice).is_some())
    }

    /// Whether the service is still cut off at the end of a list.
    pub fn leaves_down(list: &[Choice], port: OutageTarget) -> bool {
        let mut moves = list.iter().rev().filter_map(Self::of);
        moves.find(|(Self::Cut(of) | Self::Lift(of))| *of == port) == Some(Self::Cut(port))
    }

    /// Appends the move's choice to a list.
    pub fn add_to(self, list: &mut Vec<Choice>) {
        let label = match self {
            Self::Cut(port) => [CUT, port.name()].concat(),
            Self::Lift(port) => [LIFT, port.name()].concat(),
        };
        let before = list.iter().rfind(|choice| choice.label == label).map_or(0, |choice| choice.occurrence);
        list.push(Choice { actor: NETWORK.to_owned(), label, occurrence: before.saturating_add(1) });
    }
}
