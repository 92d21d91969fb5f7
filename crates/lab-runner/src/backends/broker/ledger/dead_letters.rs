//! Moves messages that were delivered too often to the dead letters, and redrives them.

use super::{Ledger, State, StoredMessage};
use crate::backends::broker::in_flight::MessageActionRefused;
use crate::backends::broker::{DeadLetter, MessagePosition};

impl Ledger {
    /// Returns the dead letters, by version and then in publish order.
    pub fn dead_letters(&self) -> Vec<DeadLetter> {
        let mut letters: Vec<DeadLetter> = self.messages.iter().filter_map(StoredMessage::letter).collect();
        letters.sort_by_key(|letter| letter.message.version);
        letters
    }

    /// Stores a dead letter again at a new position at the end of the queue. Its attempts start again.
    pub fn redrive(&mut self, letter: &DeadLetter, place: MessagePosition, now_us: u64) {
        let Some(old) = self.slot(letter.place) else { return };
        self.end(old, State::Done);
        let (seq, deliveries) = (self.messages[old].seq, self.messages[old].deliveries);
        self.keep(letter.message.clone(), place, now_us, now_us);
        if let Some(kept) = self.at(place) {
            (kept.seq, kept.deliveries, kept.uncounted_deliveries, kept.redriven) =
                (seq, deliveries, deliveries, true);
        }
    }

    /// Makes a message a dead letter. Its copies are finished, and do not become dead letters.
    pub(super) fn dead_letter(&mut self, at: usize, reason: String) -> DeadLetter {
        let place = self.messages[at].place;
        let deliveries = self.messages[at].deliveries + self.deliveries_of_others(at);
        for each in self.all_at(place) {
            let is_copy = self.messages[each].copy;
            self.end(each, if is_copy { State::Done } else { State::Dead(reason.clone()) });
        }
        let letter = self.messages[at].letter_for(reason);
        DeadLetter { deliveries, ..letter }
    }

    /// Returns the dead letter with this name.
    ///
    /// # Errors
    /// When there is none, or the ledger has no room to redrive it.
    pub(crate) fn letter_on(&self, card: &str) -> Result<DeadLetter, MessageActionRefused> {
        let named = self.messages.iter().filter(|kept| kept.name() == card);
        let Some(letter) = named.filter_map(StoredMessage::letter).next() else {
            let sentence = format!("{card:?} is no dead letter, so there is nothing to redrive.");
            return Err(MessageActionRefused::NoSuchCard(sentence));
        };
        let full = || MessageActionRefused::NotNow("The broker keeps no more messages.".into());
        self.next_place(letter.place.partition).map(|_| letter).ok_or_else(full)
    }

    /// Whether this is a copy of an acknowledged message, so that nothing is lost if it is never handled.
    pub(super) fn is_copy_of_finished(&self, at: usize) -> bool {
        let original = self.slot(self.messages[at].place);
        self.messages[at].copy && original.is_some_and(|original| !self.messages[original].is_queued())
    }
}
