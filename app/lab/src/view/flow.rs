//! Builds the tree of actors that handled one order, payment or purchase.
//!
//! A timeline is hard to read when one item is retried and redelivered. Here each attempt is its own branch,
//! so a duplicate is a fork and a loss is a branch that ends early.

mod hop;
#[cfg(test)]
mod tests;

use crate::checks::mail::is_relay;
use crate::journal::event::{Effect, Entry, Event, InFlightAction, Record, Redriven, Value};
use crate::journal::hand::InFlightActionKind;
use crate::spec::names::{COMMIT, OUTBOX, SAGAS, WAITS};

/// The most entries that a flow holds. A message that fails repeatedly would have thousands.
pub const FLOW_ENTRIES_MAX: usize = 150;

/// The step in which a relay looks for rows.
const CLAIM: &str = "claim#";
/// The step in which a consumer asks for a message.
const RECEIVE: &str = "receive#";
/// The actor that resumes other coordinators' sagas.
const SUPERVISOR: &str = "supervisor";

/// The path of one subject (an order, payment or purchase) through a run.
#[derive(Debug, Default)]
pub struct Flow<'a> {
    /// The hops in the order in which they began, so that each comes after its parent.
    pub hops: Vec<Hop<'a>>,
    /// Whether entries were left out because there were more than [`FLOW_ENTRIES_MAX`].
    pub is_cut: bool,
    /// The actors that have an open transaction.
    in_transaction: Vec<Option<&'a str>>,
}

/// One actor's work on the subject for one request, one outbox row or one delivery.
#[derive(Debug)]
pub struct Hop<'a> {
    /// The index of the parent hop, and how the subject came from it.
    pub from: Option<(usize, Channel)>,
    /// The id of the operation or event.
    pub about: &'a str,
    /// The hop's first entry.
    pub first: &'a Entry,
    /// The hop's entries in order, starting with `first`. They include what others did to its message in flight.
    pub deeds: Vec<HopEntry<'a>>,
    /// Whether the relay's latest poll returned this hop's row.
    is_claimed: bool,
}

/// The channel by which a subject gets from one actor to the next.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Channel {
    /// As a request to a service.
    Request,
    /// As a row of the outbox.
    Outbox,
    /// As a message.
    Broker,
    /// As a dead letter.
    DeadLetters,
    /// As a saga that was left open in its log.
    Log,
}

/// An entry in a hop.
#[derive(Debug)]
pub struct HopEntry<'a> {
    /// The entry.
    pub entry: &'a Entry,
    /// The outcome of the entry's write; `None` if it wrote nothing.
    pub fate: Option<WriteOutcome>,
}

/// The outcome of a write.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum WriteOutcome {
    /// Its transaction has not ended.
    Open,
    /// It was committed.
    Committed,
    /// Its transaction ended without a commit.
    RolledBack,
    /// The commit was sent and never answered.
    Unknown,
}

/// Returns an entry's subject without the attempt and the event: `order-1` for `order-1~2.placed`.
pub fn subject(entry: &Entry) -> Option<&str> {
    operation(entry).map(subject_of)
}

fn subject_of(operation: &str) -> &str {
    let of_event = operation.rsplit_once('.').filter(|(_, event)| event.starts_with(char::is_alphabetic));
    of_event.map_or(operation, |(order, _)| order).split('~').next().unwrap_or_default()
}

fn operation(entry: &Entry) -> Option<&str> {
    match &entry.event {
        Event::Tray(InFlightAction { message, .. }) | Event::Redriven(Redriven { message, .. }) => {
            Some(message)
        }
        _ => entry.operation.as_deref(),
    }
}

impl<'a> Flow<'a> {
    /// Builds the flow of a subject from a prefix of a journal.
    pub fn of(of: &str, entries: &'a [Entry]) -> Self {
        let mut flow = Self::default();
        for entry in entries.iter().filter(|entry| entry.actor.is_some()) {
            flow.follow_actor(entry);
            match &entry.event {
                Event::Claimed { rows, .. } if is_relay(entry) || rows.iter().any(is_saga) => {
                    // The log shows all coordinators' sagas, and each resumes its own.
                    let is_own = |found: &&Record| {
                        subject_of(&found.row.key) == of
                            && (!is_saga(found) || Some(found.text("coordinator")) == entry.actor.as_deref())
                    };
                    rows.iter().filter(is_own).for_each(|found| flow.observe(entry, Some(&found.row.key)));
                }
                // A polling relay's entry still names its previous row.
                _ if is_step(entry, CLAIM) => flow.observe(entry, None),
                _ => flow.observe(entry, operation(entry).filter(|operation| subject_of(operation) == of)),
            }
        }
        flow
    }

    /// Returns all entries, hop by hop.
    pub fn deeds(&self) -> impl Iterator<Item = &HopEntry<'a>> {
        self.hops.iter().flat_map(|hop| &hop.deeds)
    }

    /// Tracks an actor's current message, whatever its subject.
    fn follow_actor(&mut self, entry: &'a Entry) {
        let actor = entry.actor.as_deref();
        match entry.event {
            Event::TransactionBegan { .. } => self.in_transaction.push(actor),
            Event::Claimed { .. } | Event::NothingThere => {
                let own = self.hops.iter_mut().filter(|hop| hop.first.actor == entry.actor);
                own.for_each(|hop| hop.is_claimed = false);
            }
            _ if transaction_outcome(entry).is_some() => self.in_transaction.retain(|open| *open != actor),
            _ => {}
        }
    }

    /// Adds an entry. `about` is its operation or event, if that belongs to the subject.
    fn observe(&mut self, entry: &'a Entry, about: Option<&'a str>) {
        self.is_cut |= about.is_some() && self.deeds().count() >= FLOW_ENTRIES_MAX;
        // After a crash, the end of the operation only says that the caller got no response.
        let is_after_crash = matches!(entry.event, Event::OperationEnded { .. })
            && self.hops.iter().rfind(|hop| hop.first.actor == entry.actor).is_some_and(Hop::has_crashed);
        // Follow each write to the end of its transaction, even if the flow is full.
        let own =
            about.filter(|_| !self.is_cut && !is_after_crash).and_then(|about| self.hop_index(entry, about));
        let end = transaction_outcome(entry);
        if own.is_none() && end.is_none() && !matches!(entry.event, Event::Marked(_)) {
            return;
        }
        let fate = write_outcome(&entry.event, self.in_transaction.contains(&entry.actor.as_deref()));
        // A commit, crash or statement can affect many subjects, but names at most one.
        for (place, hop) in self.hops.iter_mut().enumerate() {
            let is_match = hop.first.actor == entry.actor;
            let is_affected =
                is_match && (end.is_some_and(|fate| hop.settle(fate)) || hop.is_affected_by(entry));
            if own == Some(place) || is_affected {
                hop.deeds.push(HopEntry { entry, fate });
            }
        }
    }

    /// Returns the index of the entry's hop, and creates the hop if needed. Returns `None` if the entry adds nothing.
    fn hop_index(&mut self, entry: &'a Entry, about: &'a str) -> Option<usize> {
        let place =
            self.sender_hop(entry, about).or_else(|| self.continued_hop(entry, about)).unwrap_or_else(|| {
                let from = self.source_of(entry, about);
                self.hops.push(Hop { from, about, first: entry, deeds: Vec::new(), is_claimed: false });
                self.hops.len() - 1
            });
        let (hop, is_claim) = (&mut self.hops[place], |event: &Event| matches!(event, Event::Claimed { .. }));
        hop.is_claimed |= is_claim(&entry.event);
        // A relay that makes no progress finds the same row in every poll.
        Some(place).filter(|_| !(is_claim(&entry.event) && !hop.is_delivery() && hop.has(is_claim)))
    }

    /// Holding a message back or repairing a row is no hop of its own; it is shown with the sender.
    fn sender_hop(&self, entry: &Entry, about: &str) -> Option<usize> {
        match &entry.event {
            Event::Tray(moved) if moved.act != InFlightActionKind::Drop => {
                self.latest(about, &is_publication)
            }
            Event::Stored { row, effect: Effect::Updated, now, .. } if row.table == OUTBOX => {
                let is_repaired = matches!(now.get("state"), Some(Value::Text(state)) if state == WAITS);
                self.hops.iter().rposition(|hop| is_repaired && hop.about == about)
            }
            _ => None,
        }
    }

    fn continued_hop(&self, entry: &Entry, about: &str) -> Option<usize> {
        let begins =
            matches!(entry.event, Event::Called { to: Some(_), .. } | Event::Tray(_) | Event::Redriven(_));
        // A receive returns a message, or reports what became of an earlier delivery.
        if begins || matches!(entry.event, Event::Delivered { .. }) || is_step(entry, RECEIVE) {
            return None;
        }
        let own = || self.hops.iter().enumerate().rev().filter(|(_, hop)| hop.first.actor == entry.actor);
        let (latest, current) = own().next()?;
        let (place, hop) = if current.is_delivery() {
            // Within a batch, the entry names the message. Work on the buffer belongs to the current delivery.
            own().find(|(_, hop)| hop.about == about && hop.is_unacked()).unwrap_or((latest, current))
        } else {
            own().find(|(_, hop)| hop.about == about)?
        };
        let starts_sending = is_publication(&entry.event) || matches!(entry.event, Event::Claimed { .. });
        // A service that publishes twice does so for one request.
        let is_resend =
            starts_sending && hop.has(is_publication) && !matches!(hop.from, Some((_, Channel::Request)));
        (!hop.has_crashed() && !is_resend).then_some(place)
    }

    /// Returns the parent of a new hop, and how the subject came from it.
    fn source_of(&self, entry: &Entry, about: &str) -> Option<(usize, Channel)> {
        let by = |way| move |place| (place, way);
        let is_cause = |hop: &Hop| hop.deeds.iter().any(|deed| entry.causes.contains(&deed.entry.seq));
        let publication = || self.latest(about, &is_publication);
        match &entry.event {
            Event::Delivered { partition, offset, .. } => {
                let is_match = |event: &Event| stored_at(event) == Some((*partition, *offset));
                self.latest(about, &is_match).or_else(publication).map(by(Channel::Broker))
            }
            Event::OperationBegan { .. } => self.hops.iter().rposition(is_cause).map(by(Channel::Request)),
            Event::Redriven(_) => self
                .latest(about, &|event| matches!(event, Event::DeadLettered(_)))
                .map(by(Channel::DeadLetters)),
            Event::Tray(_) | Event::DeadLettered(_) | Event::Stuck(_) => {
                publication().map(by(Channel::Broker))
            }
            event
                if matches!(event, Event::Claimed { .. }) && !is_relay(entry)
                    || entry.actor.as_deref() == Some(SUPERVISOR) =>
            {
                let logs = |event: &Event| matches!(event, Event::Stored { row, .. } if row.table == SAGAS);
                self.latest(about, &logs).map(by(Channel::Log))
            }
            _ => {
                let inserts_row = |event: &Event| matches!(event, Event::Stored { row, effect: Effect::Inserted, .. } if row.table == OUTBOX && row.key == about);
                let row = self.hops.iter().rposition(|hop| hop.has(inserts_row)).map(by(Channel::Outbox));
                let before =
                    self.hops.iter().rfind(|hop| hop.first.actor == entry.actor && hop.about == about);
                before.map_or(row, |before| before.from)
            }
        }
    }

    /// Returns the latest hop that has a matching event for this operation or event id.
    fn latest(&self, about: &str, predicate: &dyn Fn(&Event) -> bool) -> Option<usize> {
        let is_about = |hop: &Hop, event: &Event| match event {
            // A service sends the event of its operation.
            Event::Published { message, .. } => message.id == about,
            _ => hop.about == about,
        };
        self.hops.iter().rposition(|hop| hop.has(|event| is_about(hop, event) && predicate(event)))
    }
}

fn is_saga(found: &Record) -> bool {
    found.row.table == SAGAS
}

fn is_publication(event: &Event) -> bool {
    stored_at(event).is_some() || matches!(event, Event::KnownAlready { .. })
}

/// Returns the partition and offset at which the event stored a message.
fn stored_at(event: &Event) -> Option<(u64, u64)> {
    match event {
        Event::Published { partition, offset, .. } | Event::Redriven(Redriven { partition, offset, .. }) => {
            Some((*partition, *offset))
        }
        _ => None,
    }
}

fn is_step(entry: &Entry, label: &str) -> bool {
    entry.step.as_deref().is_some_and(|step| step.starts_with(label))
}

fn write_outcome(event: &Event, is_in_transaction: bool) -> Option<WriteOutcome> {
    let is_committed = match event {
        Event::Stored { effect: Effect::Unchanged, .. } => return None,
        Event::Stored { committed, .. } | Event::Wrote { committed, .. } => *committed,
        Event::Marked(_) => !is_in_transaction,
        _ => return None,
    };
    Some(if is_committed { WriteOutcome::Committed } else { WriteOutcome::Open })
}

/// Returns the outcome of the actor's open writes, if the entry ends a transaction.
fn transaction_outcome(entry: &Entry) -> Option<WriteOutcome> {
    match entry.event {
        Event::Committed => Some(WriteOutcome::Committed),
        Event::CutOff(_) if is_step(entry, COMMIT) => Some(WriteOutcome::Unknown),
        Event::RolledBack | Event::EngineRefused { .. } | Event::Crashed | Event::CutOff(_) => {
            Some(WriteOutcome::RolledBack)
        }
        _ => None,
    }
}
