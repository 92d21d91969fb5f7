//! Tracks messages that were published inside a transaction that did not commit.

use hashbrown::HashMap;

use crate::checks::no_phantom;
use crate::journal::event::{Entry, Event, Text};
use crate::journal::verdict::Evidence;

/// Messages that were published before they were committed.
#[derive(Debug, Default)]
pub struct UncommittedPublications {
    /// Whether the run checks for phantom events. Other runs skip this tracking.
    is_enabled: bool,
    /// Each actor's latest publication, while its operation is open.
    open: HashMap<Text, Text>,
    /// The refusals and rollbacks that followed a publication, in order.
    undone: Vec<(Text, Evidence)>,
}

impl UncommittedPublications {
    /// Observes the next entry.
    pub fn see(&mut self, entry: &Entry) {
        if let Event::Header(header) = &entry.event {
            self.is_enabled = header.invariants.iter().any(|invariant| invariant == no_phantom::CHECK.name);
        }
        let Some(actor) = entry.actor.as_ref().filter(|_| self.is_enabled) else { return };
        let sentence = match &entry.event {
            Event::Published { message, .. } => {
                self.open.insert(actor.clone(), message.id.clone());
                return;
            }
            Event::Committed | Event::OperationEnded { .. } => {
                self.open.remove(actor);
                return;
            }
            Event::EngineRefused { .. } => format!("The database refuses {actor}'s statement."),
            Event::RolledBack => format!("{actor} rolls back."),
            _ => return,
        };
        let message = self.open.get(actor).cloned();
        self.undone.extend(message.map(|message| (message, Evidence { seq: entry.seq, sentence })));
    }

    /// Returns the last refusal and rollback of the transaction in which a message was published.
    pub fn undone(&self, message: &str) -> Vec<Evidence> {
        let of_it = self.undone.iter().rev().filter(|(undone, _)| undone == message);
        of_it.take(2).map(|(_, evidence)| evidence.clone()).collect()
    }
}
