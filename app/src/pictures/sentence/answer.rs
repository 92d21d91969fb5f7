//! Describes the result of an operation.

use model::journal::event::{OperationKind, Outcome, Reason};

/// Describes the result in the terms of the operation: an order, a purchase or a transfer.
pub(super) fn answered(outcome: &Outcome, asked: OperationKind) -> String {
    // The actor of an order is a service, which responds to a client.
    let is_service = matches!(asked, OperationKind::Order | OperationKind::Change);
    match outcome {
        Outcome::Done | Outcome::Refused(Reason::Declined) if is_service => {
            format!("responds \u{201c}{}\u{201d}.", outcome.words(asked))
        }
        Outcome::Refused(Reason::EngineRefused) if is_service => {
            "responds with a database error: nothing is written.".into()
        }
        Outcome::Refused(Reason::NotThere) if is_service => {
            "responds \u{201c}not found\u{201d}: nothing is changed.".into()
        }
        Outcome::Unknown(why) if is_service => format!("sends no response: {why}."),
        Outcome::Done | Outcome::Refused(Reason::SoldOut | Reason::NotCovered | Reason::Declined) => {
            format!("gets the result \u{201c}{}\u{201d}.", outcome.words(asked))
        }
        Outcome::Refused(Reason::GaveUp) => "gives up: no attempts are left.".into(),
        Outcome::Refused(Reason::EngineRefused) => {
            "fails: the database refused, and there is no retry.".into()
        }
        Outcome::Refused(Reason::NotThere) => {
            "gets the result \u{201c}not found\u{201d}: nothing is changed.".into()
        }
        Outcome::Unknown(why) => format!("gets no response: {why}"),
    }
}
