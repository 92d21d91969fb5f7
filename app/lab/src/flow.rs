//! What became of one order, payment or purchase, as a tree: whose hands it went through, and who had it from whom.
//!
//! Lanes show when things happened, and tangle where one thing is tried, sent and handed out several times. Here each of those
//! times is a branch of its own, so that a duplicate is a fork and a loss a branch that ends early.

#[cfg(test)]
mod tests;

use crate::checks::OUTBOX;
use crate::event::{Effect, Entry, Event, Marked, Text};

/// A flow holds no more deeds; a message that fails again and again would have thousands.
pub const DEEDS_MAX: usize = 150;

/// The way of one subject through a run.
#[derive(Debug, Default)]
pub struct Flow<'a> {
    /// In the order in which they began, so that each comes after its parent.
    pub hops: Vec<Hop<'a>>,
    /// Whether there was more than [`DEEDS_MAX`].
    pub is_cut: bool,
}

/// What one actor did with the subject in one go: for one request, one attempt or one delivery.
#[derive(Debug)]
pub struct Hop<'a> {
    /// The place of the hop that it has the subject from, and by which way.
    pub from: Option<(usize, Way)>,
    /// The entry with which it began.
    pub first: &'a Entry,
    /// What was done, in order; at least the first entry.
    pub deeds: Vec<Deed<'a>>,
}

/// How a subject gets from one actor to the next.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Way {
    /// As a request to a service.
    Request,
    /// As a row of the outbox.
    Outbox,
    /// As a message.
    Broker,
}

/// An entry in a hop.
#[derive(Debug)]
pub struct Deed<'a> {
    /// The entry.
    pub entry: &'a Entry,
    /// What became of what it wrote; nothing if it wrote nothing.
    pub fate: Option<Fate>,
}

/// What became of a write.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Fate {
    /// Its transaction has not ended.
    Open,
    /// It was committed.
    Committed,
    /// Its transaction ended without a commit.
    RolledBack,
    /// The commit was sent and never answered.
    Unknown,
}

/// What an entry is about, whichever try or event of that it belongs to: `order-1` for `order-1~2.placed`.
pub fn subject(entry: &Entry) -> Option<&str> {
    let operation = operation(entry)?;
    let of_event = operation.rsplit_once('.').filter(|(_, event)| event.starts_with(char::is_alphabetic));
    of_event.map_or(operation, |(order, _)| order).split('~').next()
}

fn operation(entry: &Entry) -> Option<&str> {
    match &entry.event {
        Event::Tray(moved) => Some(&moved.message),
        _ => entry.operation.as_deref(),
    }
}

impl<'a> Flow<'a> {
    /// The flow of a subject after these entries, which are a journal's first ones.
    pub fn of(of: &str, entries: &'a [Entry]) -> Self {
        let mut flow = Self::default();
        for entry in entries.iter().filter(|entry| entry.actor.is_some()) {
            let is_own = subject(entry) == Some(of);
            if is_own && flow.deeds().count() >= DEEDS_MAX {
                flow.is_cut = true;
            }
            // What has been written is followed to its end, even where nothing more is taken in.
            flow.see(entry, is_own && !flow.is_cut);
        }
        flow
    }

    /// All deeds, hop after hop.
    pub fn deeds(&self) -> impl Iterator<Item = &Deed<'a>> {
        self.hops.iter().flat_map(|hop| &hop.deeds)
    }

    fn see(&mut self, entry: &'a Entry, is_own: bool) {
        // That its asker hears nothing is all that an operation says after its actor died.
        let is_epitaph = matches!(entry.event, Event::OperationEnded { .. })
            && self.hops.iter().rfind(|hop| hop.first.actor == entry.actor).is_some_and(Hop::has_died);
        let own = (is_own && !is_epitaph).then(|| self.place_of(entry));
        let end = end_of(entry);
        if own.is_none() && end.is_none() && !matches!(entry.event, Event::Marked(_)) {
            return;
        }
        // One commit, one crash or one statement may be about many subjects, and names one at most.
        for (place, hop) in self.hops.iter_mut().enumerate().filter(|(_, hop)| hop.first.actor == entry.actor)
        {
            let had_open = end.is_some_and(|fate| hop.settle(fate));
            if own == Some(place) || had_open || hop.is_struck_by(entry) {
                hop.deeds.push(Deed { entry, fate: fate_of(&entry.event) });
            }
        }
    }

    /// The hop that an entry of the subject belongs to; a new one if need be.
    fn place_of(&mut self, entry: &'a Entry) -> usize {
        self.going_on(entry).unwrap_or_else(|| {
            self.hops.push(Hop { from: self.source_of(entry), first: entry, deeds: Vec::new() });
            self.hops.len() - 1
        })
    }

    fn going_on(&self, entry: &Entry) -> Option<usize> {
        if matches!(entry.event, Event::Delivered { .. }) {
            return None;
        }
        let own = || self.hops.iter().enumerate().rev().filter(|(_, hop)| hop.first.actor == entry.actor);
        let (latest, in_hand) = own().next()?;
        let is_alike = |hop: &Hop| operation(hop.first) == operation(entry);
        let (place, hop) = if in_hand.is_delivery() {
            // Of several that were taken at once it is the one that the entry names. What a consumer takes from its buffer it
            // does for the message in hand.
            own().find(|(_, hop)| is_alike(hop) && hop.is_unanswered()).unwrap_or((latest, in_hand))
        } else {
            own().find(|(_, hop)| is_alike(hop)).filter(|(_, hop)| hop.first.attempt == entry.attempt)?
        };
        let sends_again = is_publication(&entry.event) && hop.has(is_publication);
        (!hop.has_died() && !sends_again).then_some(place)
    }

    /// From whom the actor of a new hop has the subject.
    fn source_of(&self, entry: &Entry) -> Option<(usize, Way)> {
        let latest = |is_it: &dyn Fn(&Entry) -> bool| {
            self.hops.iter().rposition(|hop| hop.deeds.iter().any(|deed| is_it(deed.entry)))
        };
        let cause = || latest(&|earlier| entry.causes.contains(&earlier.seq));
        let is_alike = |earlier: &Entry| operation(earlier) == operation(entry);
        let publication = || latest(&|earlier| is_publication(&earlier.event) && is_alike(earlier));
        match entry.event {
            Event::Delivered { .. } => cause().or_else(publication).map(|place| (place, Way::Broker)),
            Event::OperationBegan { .. } => cause().map(|place| (place, Way::Request)),
            Event::Tray(_) | Event::Redriven(_) | Event::DeadLettered(_) | Event::Stuck(_) => {
                publication().map(|place| (place, Way::Broker))
            }
            _ => {
                let row = latest(&|earlier| {
                    put_into_outbox(earlier).is_some_and(|key| Some(key.as_str()) == operation(entry))
                });
                let before =
                    self.hops.iter().rfind(|hop| hop.first.actor == entry.actor && is_alike(hop.first));
                before.map_or(row.map(|place| (place, Way::Outbox)), |before| before.from)
            }
        }
    }
}

impl Hop<'_> {
    fn has(&self, is_it: impl Fn(&Event) -> bool) -> bool {
        self.deeds.iter().any(|deed| is_it(&deed.entry.event))
    }

    fn is_delivery(&self) -> bool {
        matches!(self.first.event, Event::Delivered { .. })
    }

    fn has_died(&self) -> bool {
        self.has(|event| matches!(event, Event::Crashed))
    }

    /// Whether its actor still has a message in hand.
    fn is_unanswered(&self) -> bool {
        let lets_go = |event: &Event| {
            matches!(event, Event::Acked { .. } | Event::AckLost { .. } | Event::Nacked { .. })
                || matches!(
                    event,
                    Event::Crashed | Event::CutOff(_) | Event::DeadLettered(_) | Event::Stuck(_)
                )
        };
        self.is_delivery() && !self.has(lets_go)
    }

    /// Whether an entry of its actor concerns it without naming it.
    fn is_struck_by(&self, entry: &Entry) -> bool {
        let is_unmarked = || {
            let ends = |event: &Event| {
                matches!(event, Event::Marked(_) | Event::Stored { .. } | Event::Note { .. } | Event::Crashed)
            };
            matches!(self.from, Some((_, Way::Outbox))) && self.has(is_publication) && !self.has(ends)
        };
        match &entry.event {
            Event::Crashed => self.is_unanswered() || is_unmarked(),
            Event::Marked(Marked { rows, .. }) => {
                is_unmarked() && rows.iter().any(|row| Some(row.as_str()) == operation(self.first))
            }
            _ => false,
        }
    }

    /// Gives what is open its fate; whether there was any.
    fn settle(&mut self, fate: Fate) -> bool {
        let open = self.deeds.iter_mut().filter(|deed| deed.fate == Some(Fate::Open));
        open.map(|deed| deed.fate = Some(fate)).count() > 0
    }
}

fn is_publication(event: &Event) -> bool {
    matches!(event, Event::Published { .. } | Event::Redriven(_) | Event::KnownAlready { .. })
}

fn put_into_outbox(entry: &Entry) -> Option<&Text> {
    match &entry.event {
        Event::Stored { row, effect: Effect::Inserted, .. } if row.table == OUTBOX => Some(&row.key),
        _ => None,
    }
}

fn fate_of(event: &Event) -> Option<Fate> {
    match event {
        Event::Stored { effect: Effect::Unchanged, .. } => None,
        Event::Stored { committed, .. } | Event::Wrote { committed, .. } => {
            Some(if *committed { Fate::Committed } else { Fate::Open })
        }
        _ => None,
    }
}

/// What an entry makes of its actor's open writes, if it ends a transaction.
fn end_of(entry: &Entry) -> Option<Fate> {
    match entry.event {
        Event::Committed => Some(Fate::Committed),
        Event::CutOff(_) if entry.step.as_deref().is_some_and(|step| step.starts_with("commit")) => {
            Some(Fate::Unknown)
        }
        Event::RolledBack | Event::EngineRefused { .. } | Event::Crashed | Event::CutOff(_) => {
            Some(Fate::RolledBack)
        }
        _ => None,
    }
}
