//! Defines one node of a flow and the entries that it covers.

use super::{Deed, Fate, Hop, Way};
use crate::journal::event::{Entry, Event, Marked};

impl Hop<'_> {
    pub(super) fn has(&self, is_it: impl Fn(&Event) -> bool) -> bool {
        self.deeds.iter().any(|deed| is_it(&deed.entry.event))
    }

    pub(super) fn is_delivery(&self) -> bool {
        matches!(self.first.event, Event::Delivered { .. })
    }

    pub(super) fn has_died(&self) -> bool {
        self.has(|event| matches!(event, Event::Crashed))
    }

    /// Whether its actor still holds an unacknowledged message.
    pub(super) fn is_unanswered(&self) -> bool {
        let lets_go = |event: &Event| {
            matches!(event, Event::Acked { .. } | Event::AckLost { .. } | Event::Nacked { .. })
                || matches!(event, Event::Skipped { .. } | Event::CommitRefused { .. })
                || matches!(
                    event,
                    Event::Crashed | Event::CutOff(_) | Event::DeadLettered(_) | Event::Stuck(_)
                )
        };
        self.is_delivery() && !self.has(lets_go)
    }

    /// Whether a relay still holds a row that it has not marked as done.
    fn is_unmarked(&self) -> bool {
        let settles = |deed: &&Deed| {
            matches!(deed.entry.event, Event::Marked(_) | Event::Stored { .. } | Event::Crashed)
                || matches!(deed.entry.event, Event::Note { .. }) && deed.entry.step.is_some()
        };
        let since = self.deeds.iter().rev().take_while(|deed| !settles(deed));
        self.is_claimed
            && matches!(self.from, Some((_, Way::Outbox)))
            && since.count() > 0
            && !self.has_died()
    }

    /// Whether an entry of its actor concerns it without naming it.
    pub(super) fn is_struck_by(&self, entry: &Entry) -> bool {
        match &entry.event {
            Event::Crashed => self.is_unanswered() || self.is_unmarked(),
            Event::Marked(Marked { rows, .. }) => {
                self.is_unmarked() && rows.iter().any(|row| row == self.about)
            }
            _ => false,
        }
    }

    /// Gives what is open its fate; whether there was any.
    pub(super) fn settle(&mut self, fate: Fate) -> bool {
        let open = self.deeds.iter_mut().filter(|deed| deed.fate == Some(Fate::Open));
        open.map(|deed| deed.fate = Some(fate)).count() > 0
    }
}
