//! `-- @assume`: the doubts that a user may take on themselves.

use crate::ScriptError;
use crate::failure::{Place, clip};

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Assumption {
    /// No deadline passes and no wait for a lock times out while the sessions run.
    NoTimeouts,
    /// No other session comes between the statements of a routine, a trigger or a DO block.
    AtomicRoutines,
    /// No other session comes between the locks of one statement.
    AtomicStatements,
    /// The transactions of a session are not parts of one handler, so any serial order of transactions is right.
    IndependentTransactions,
}

impl Assumption {
    const ALL: [Self; 4] =
        [Self::NoTimeouts, Self::AtomicRoutines, Self::AtomicStatements, Self::IndependentTransactions];

    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::NoTimeouts => "no-timeouts",
            Self::AtomicRoutines => "atomic-routines",
            Self::AtomicStatements => "atomic-statements",
            Self::IndependentTransactions => "independent-transactions",
        }
    }

    /// The end of a doubt's message.
    pub(crate) fn offer(self) -> String {
        let condition = match self {
            Self::NoTimeouts => "if no session is ever that slow",
            Self::AtomicRoutines => "if a lock keeps other sessions out meanwhile",
            Self::AtomicStatements => "if that does no harm",
            Self::IndependentTransactions => "if each transaction stands alone",
        };
        format!("; or, {condition}, write -- @assume {}", self.name())
    }

    fn named(word: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|known| known.name().eq_ignore_ascii_case(word))
    }
}

/// A doubt's message without its offer of `-- @assume`, for a reader who cannot add directives.
pub fn without_assumption(message: &str) -> &str {
    Assumption::ALL.iter().find_map(|assumption| message.strip_suffix(&assumption.offer())).unwrap_or(message)
}

/// Whether the text after `@assume` is meant as a list of assumptions. A sentence is a comment.
pub(crate) fn is_list(argument: &str) -> bool {
    words(argument).count() <= 1 || words(argument).any(|word| Assumption::named(word).is_some())
}

pub(crate) fn parse(place: Place, argument: &str) -> Result<Vec<Assumption>, ScriptError> {
    let known = Assumption::ALL.map(Assumption::name).join(", ");
    if words(argument).next().is_none() {
        return Err(place.error(format!("@assume needs the name of an assumption; there are {known}")));
    }
    let unknown = |word: &str| place.error(format!("unknown assumption {:?}; there are {known}", clip(word)));
    words(argument).map(|word| Assumption::named(word).ok_or_else(|| unknown(word))).collect()
}

fn words(argument: &str) -> impl Iterator<Item = &str> {
    argument.split(|letter: char| letter.is_whitespace() || letter == ',').filter(|word| !word.is_empty())
}
