//! Explains why a response of the broker was lost and what followed, where the evidence does not.

use std::collections::BTreeMap;

use crate::journal::event::{Entry, Event, Port, Text};

/// Follows outages of the broker and publications without a confirmation, until there is an example of each.
#[derive(Debug, Default)]
pub(super) struct Losses {
    /// The broker's outage, while it lasts.
    outage: Option<Entry>,
    /// By message: that its publisher never learned that the broker had it.
    unconfirmed: BTreeMap<Text, Entry>,
    /// An outage, and what got lost in it that the verdict cites.
    pub in_outage: Option<[Entry; 2]>,
    /// A confirmation that got lost, and the publication for that reason that the verdict cites without it.
    pub sent_again: Option<[Entry; 2]>,
}

impl Losses {
    /// Takes one entry into account; `is_cited` tells what the verdict cites.
    pub fn see(&mut self, entry: &Entry, is_cited: impl Fn(u64) -> bool) {
        match &entry.event {
            Event::OutageBegan(outage) if outage.port == Port::Broker => self.outage = Some(entry.clone()),
            Event::OutageEnded(over) if over.port == Port::Broker => self.outage = None,
            Event::AckLost { .. } | Event::ConfirmLost { .. } => {
                if self.in_outage.is_none() && is_cited(entry.seq) {
                    self.in_outage = self.outage.clone().map(|outage| [outage, entry.clone()]);
                }
                if let Event::ConfirmLost { message } = &entry.event {
                    self.unconfirmed.insert(message.clone(), entry.clone());
                }
            }
            Event::Published { message, .. } => {
                let lost = self.unconfirmed.remove(&message.id).filter(|lost| lost.actor == entry.actor);
                let lost = lost.filter(|lost| is_cited(entry.seq) && !is_cited(lost.seq));
                if self.sent_again.is_none() {
                    self.sent_again = lost.map(|lost| [lost, entry.clone()]);
                }
            }
            _ => {}
        }
    }
}
