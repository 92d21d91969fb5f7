//! Tracks what relays did with the outbox, and why a row stayed unsent.

use super::{Mail, Stored, Trouble};
use crate::journal::event::{Entry, Event, Refusal, Text};
use crate::journal::verdict::Evidence;
use crate::spec::names::{OUTBOX, PARKED, PLACE, RELAY, WAITS};

/// The most interruptions that are cited for one row.
const STOPS_MAX: usize = 2;
/// The steps that create and drop a replication slot.
const MAKES_SLOT: &str = "slot";
const DROPS_SLOT: &str = "drop";

/// The latest look of a relay into the outbox, and what came after it.
#[derive(Debug, Default)]
pub struct Relays {
    looked: u64,
    /// The rows that were found by it.
    found: Vec<Text>,
    /// The entries since then in which a relay left off: it crashed, or did not reach the broker or the database, or was not
    /// answered.
    stops: Vec<u64>,
    /// What became of the slot, in order.
    slots: Vec<(Slot, Evidence)>,
}

/// A change to the replication slot, without which the database retains no log for the relay.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Slot {
    /// It was made: what is committed from then on is kept.
    Made,
    /// It was dropped, with all unread changes.
    Dropped,
    /// A relay found none.
    Missed,
}

impl Slot {
    /// What an entry says of it.
    pub fn of(entry: &Entry) -> Option<Self> {
        match &entry.event {
            Event::EngineRefused { refusal: Refusal::SlotGone, .. } => {
                is_relay(entry).then_some(Self::Missed)
            }
            Event::Note { .. } => match entry.step.as_deref()?.split('#').next()? {
                MAKES_SLOT => Some(Self::Made),
                DROPS_SLOT => Some(Self::Dropped),
                _ => None,
            },
            _ => None,
        }
    }
}

/// Whether an actor who empties the outbox did this.
pub fn is_relay(entry: &Entry) -> bool {
    entry.actor.as_deref().is_some_and(|actor| actor.split('-').next() == Some(RELAY))
}

impl Relays {
    /// Takes the next entry.
    pub fn see(&mut self, entry: &Entry) {
        let rows = match &entry.event {
            Event::Note { .. } | Event::EngineRefused { .. } => return self.see_slot(entry),
            Event::Claimed { rows, .. } => rows.as_slice(),
            Event::NothingThere => &[],
            Event::Crashed | Event::CutOff(_) | Event::Unreachable { .. } | Event::ConfirmLost { .. } => {
                if is_relay(entry) {
                    self.stops.push(entry.seq);
                }
                return;
            }
            _ => return,
        };
        if is_relay(entry) {
            self.looked = entry.seq;
            self.found.clear();
            self.found.extend(rows.iter().map(|row| row.row.key.clone()));
            self.stops.clear();
        }
    }

    fn see_slot(&mut self, entry: &Entry) {
        let Some(slot) = Slot::of(entry) else { return };
        let does = match slot {
            Slot::Made => "creates a replication slot, which only captures later commits",
            Slot::Dropped => "drops the replication slot",
            Slot::Missed => "finds no replication slot, so earlier commits were not captured",
        };
        let sentence = format!("{} {does}.", entry.actor.as_deref().unwrap_or_default());
        self.slots.push((slot, Evidence { seq: entry.seq, sentence }));
    }
}

impl Mail {
    /// Why an outbox event was never published: the slot was gone, a row of its order was unreadable, a relay had
    /// passed its id, or a relay stopped. If no relay polled at all, only the insert is cited.
    pub fn left_in_outbox(&self, event: &str) -> Vec<Evidence> {
        let Some(put) = self.put_in_outbox(event) else { return Vec::new() };
        // A missing slot affects every event. Any fault of this event alone would have been recovered from.
        let slotless = self.without_slot(put);
        if !slotless.is_empty() {
            return slotless;
        }
        if let Some(parked) = self.held_up(put) {
            let mended = self.mended_in_vain(parked.seq);
            return std::iter::once(parked).chain(mended).collect();
        }
        let is_overlooked =
            self.relays.looked > put.committed && self.relays.found.iter().all(|found| found != event);
        if let Some(passed) = self.passed(put).filter(|_| is_overlooked) {
            // It was not there yet when the relay went past its number.
            let late = self.commit(put).filter(|commit| commit.seq > passed.seq);
            return std::iter::once(passed).chain(late).collect();
        }
        let stops = self.relays.stops.iter().filter(|stop| **stop > put.committed).take(STOPS_MAX);
        let stops = stops.filter_map(|stop| self.troubles.iter().find(|trouble| trouble.seq == *stop));
        self.in_outbox(event).into_iter().chain(stops.map(Trouble::evidence)).collect()
    }

    /// Why no slot kept this row: the one that did was dropped, or there was none, and the next one was made only after the
    /// commit.
    fn without_slot(&self, put: &Stored) -> Vec<Evidence> {
        let slots = &self.relays.slots;
        let (before, after) = slots.split_at(slots.partition_point(|(_, piece)| piece.seq < put.committed));
        let made = after.iter().position(|(slot, _)| *slot == Slot::Made);
        let until_made = &after[..made.unwrap_or(after.len())];
        // Until a new slot is created, a dropped one is the slot that existed at the commit.
        if let Some(dropped) = until_made.iter().position(|(slot, _)| *slot == Slot::Dropped) {
            return until_made[dropped..].iter().take(2).map(|(_, piece)| piece.clone()).collect();
        }
        if let Some(made) = made {
            let commit = self.commit(put);
            let since = before.iter().rposition(|(slot, _)| *slot == Slot::Made).map_or(0, |last| last + 1);
            let dropped = before[since..].iter().find(|(slot, _)| *slot == Slot::Dropped);
            let slots = dropped.into_iter().chain([&after[made]]).map(|(_, piece)| piece.clone());
            return commit.into_iter().chain(slots).collect();
        }
        let missed = until_made.first().or(before.last()).filter(|(slot, _)| *slot == Slot::Missed);
        missed.map(|(_, piece)| piece.clone()).into_iter().collect()
    }

    /// The commit of a row, unless its response was lost.
    fn commit(&self, put: &Stored) -> Option<Evidence> {
        let is_said = put.committed > put.seq && self.unanswered.iter().all(|open| open.seq != put.seq);
        is_said.then(|| Evidence { seq: put.committed, sentence: format!("{} commits it.", put.actor) })
    }

    /// The parking of the order's first unreadable row, if that row was not repaired before this one committed.
    fn held_up(&self, put: &Stored) -> Option<Evidence> {
        let parked = self.parked(put.text("key"))?;
        let row = &self.stored.iter().find(|stored| stored.seq == parked.seq)?.row;
        let is_mended = |stored: &Stored| {
            stored.row == *row
                && stored.text("state") != PARKED
                && (parked.seq + 1..put.committed).contains(&stored.seq)
        };
        (!self.stored.iter().any(is_mended)).then_some(parked)
    }

    /// The repair of a parked row, if it came after the relays' last poll.
    fn mended_in_vain(&self, parked: u64) -> Option<Evidence> {
        let row = &self.stored.iter().find(|stored| stored.seq == parked)?.row;
        let is_it = |stored: &&Stored| {
            stored.row == *row && stored.text("state") == WAITS && stored.seq > parked.max(self.relays.looked)
        };
        let mended = self.stored.iter().find(is_it)?;
        let sentence = format!("{} repairs {}, but no relay polls after that.", mended.actor, row.key);
        Some(Evidence { seq: mended.seq, sentence })
    }

    /// The publication of a row with a higher id, after which a relay that polls by id skips this one.
    fn passed(&self, put: &Stored) -> Option<Evidence> {
        let is_higher =
            |stored: &&Stored| stored.row.table == OUTBOX && stored.number(PLACE) > put.number(PLACE);
        let higher = self.stored.iter().filter(is_higher);
        let published = higher.filter_map(|stored| self.publication(&stored.row.key));
        let first = published.min_by_key(|published| published.seq)?;
        let sentence = format!("{} publishes {}.", first.actor, first.message.id);
        Some(Evidence { seq: first.seq, sentence })
    }
}
