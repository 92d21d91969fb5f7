//! Describes the result of an operation.

use lab::event::{Asked, Outcome, Reason};

/// Who asks for an order, for goods, and for money to be moved are not told the same.
pub(super) fn answered(outcome: &Outcome, asked: Asked) -> String {
    // An order is asked for by somebody else: whoever carries it out answers.
    let is_service = matches!(asked, Asked::Order | Asked::Change);
    match outcome {
        Outcome::Done | Outcome::Refused(Reason::Declined) if is_service => {
            format!("answers \u{201c}{}\u{201d}.", outcome.words(asked))
        }
        Outcome::Refused(Reason::EngineRefused) if is_service => {
            "answers that the engine refused: nothing is written.".into()
        }
        Outcome::Refused(Reason::NotThere) if is_service => {
            "answers \u{201c}not there\u{201d}: nothing is changed.".into()
        }
        Outcome::Unknown(why) if is_service => format!("answers nobody: {why}."),
        Outcome::Done | Outcome::Refused(Reason::SoldOut | Reason::NotCovered | Reason::Declined) => {
            format!("is told \u{201c}{}\u{201d}.", outcome.words(asked))
        }
        Outcome::Refused(Reason::GaveUp) => "gives up: the attempts ran out.".into(),
        Outcome::Refused(Reason::EngineRefused) => {
            "is turned away: the engine refused, and nobody tries again.".into()
        }
        Outcome::Refused(Reason::NotThere) => "is told \u{201c}not there\u{201d}: nothing is changed.".into(),
        Outcome::Unknown(why) => format!("gets no answer: {why}"),
    }
}
