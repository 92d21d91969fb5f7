//! Offers a comparison to a talk's clicker, which measures it once.

use leptos::prelude::*;

use super::Compare;
use crate::frame::clicker::{Offer, Sentence, Step};

impl Compare {
    /// The dialog's offer, while it is open. A measurement that has failed does not hold up the talk.
    pub fn offer(self) -> Option<Offer> {
        if !self.is_open.get() {
            return None;
        }
        let draft = self.draft.get();
        let measured = self.comparison.get().filter(|it| it.plan == draft.plan && it.store == draft.store);
        let next = if self.is_running() {
            Step::Wait
        } else if measured.is_some() {
            Step::Leave
        } else {
            Step::own("Measure", move || self.measure())
        };
        let claim = measured.and_then(|it| Some(it.conclusion?.statements.first()?.claim.clone()));
        let sentence = Sentence::plain(claim.unwrap_or_else(|| draft.plan.asks().title.to_owned()));
        Some(Offer { next, sentence, ..Offer::default() })
    }
}
