//! Tracks what relays did with the outbox, and why a row stayed unsent.

use super::{MessageHistory, ObservedFault, RecordWrite};
use crate::journal::event::{Entry, Event, Refusal, Text};
use crate::journal::verdict::Evidence;
use crate::spec::names::{OUTBOX, PARKED, PLACE, RELAY, WAITS};

/// The most interruptions that are cited for one row.
const STOPS_MAX: usize = 2;
/// The steps that create and drop a replication slot.
const CREATES_SLOT: &str = "slot";
const DROPS_SLOT: &str = "drop";

/// Tracks the relays' latest poll of the outbox, and what happened since.
#[derive(Debug, Default)]
pub(super) struct RelayLog {
    last_poll: u64,
    /// The rows that the poll returned.
    found: Vec<Text>,
    /// The entries since then that interrupted a relay: a crash, an unreachable broker or database, or a lost
    /// confirmation.
    stops: Vec<u64>,
    /// The changes to the replication slot, in order.
    slots: Vec<(SlotChange, Evidence)>,
}

/// A change to the replication slot, without which the database retains no log for the relay.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum SlotChange {
    /// It was created, and retains the commits from then on.
    Made,
    /// It was dropped, with all unread changes.
    Dropped,
    /// A relay found none.
    Missed,
}

impl SlotChange {
    /// Returns the change that an entry records, if any.
    pub fn of(entry: &Entry) -> Option<Self> {
        match &entry.event {
            Event::EngineRefused { refusal: Refusal::SlotGone, .. } => {
                is_relay(entry).then_some(Self::Missed)
            }
            Event::Note { .. } => match entry.step.as_deref()?.split('#').next()? {
                CREATES_SLOT => Some(Self::Made),
                DROPS_SLOT => Some(Self::Dropped),
                _ => None,
            },
            _ => None,
        }
    }
}

/// Whether the entry's actor is an outbox relay.
pub fn is_relay(entry: &Entry) -> bool {
    entry.actor.as_deref().is_some_and(|actor| actor.split('-').next() == Some(RELAY))
}

impl RelayLog {
    /// Observes the next entry.
    pub(super) fn see(&mut self, entry: &Entry) {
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
            self.last_poll = entry.seq;
            self.found.clear();
            self.found.extend(rows.iter().map(|row| row.row.key.clone()));
            self.stops.clear();
        }
    }

    fn see_slot(&mut self, entry: &Entry) {
        let Some(slot) = SlotChange::of(entry) else { return };
        let does = match slot {
            SlotChange::Made => "creates a replication slot, which only captures later commits",
            SlotChange::Dropped => "drops the replication slot",
            SlotChange::Missed => "finds no replication slot, so earlier commits were not captured",
        };
        let sentence = format!("{} {does}.", entry.actor.as_deref().unwrap_or_default());
        self.slots.push((slot, Evidence { seq: entry.seq, sentence }));
    }
}

impl MessageHistory {
    /// Why an outbox event was never published: the slot was gone, a row of its order was unreadable, a relay had
    /// passed its id, or a relay stopped. If no relay polled at all, only the insert is cited.
    pub fn left_in_outbox(&self, event: &str) -> Vec<Evidence> {
        let Some(insert) = self.put_in_outbox(event) else { return Vec::new() };
        // A missing slot affects every event. Any fault of this event alone would have been recovered from.
        let slotless = self.without_slot(insert);
        if !slotless.is_empty() {
            return slotless;
        }
        if let Some(parked) = self.held_up(insert) {
            let repair = self.repaired_too_late(parked.seq);
            return std::iter::once(parked).chain(repair).collect();
        }
        let is_overlooked =
            self.relays.last_poll > insert.committed && self.relays.found.iter().all(|found| found != event);
        if let Some(passed) = self.passed(insert).filter(|_| is_overlooked) {
            // The row was not committed yet when the relay passed its id.
            let late = self.commit(insert).filter(|commit| commit.seq > passed.seq);
            return std::iter::once(passed).chain(late).collect();
        }
        let stops = self.relays.stops.iter().filter(|stop| **stop > insert.committed).take(STOPS_MAX);
        let stops = stops.filter_map(|stop| self.troubles.iter().find(|fault| fault.seq == *stop));
        self.in_outbox(event).into_iter().chain(stops.map(ObservedFault::evidence)).collect()
    }

    /// Returns why no slot retained this row: its slot was dropped, or a slot was created only after the commit.
    fn without_slot(&self, insert: &RecordWrite) -> Vec<Evidence> {
        let slots = &self.relays.slots;
        let (before, after) =
            slots.split_at(slots.partition_point(|(_, piece)| piece.seq < insert.committed));
        let made = after.iter().position(|(slot, _)| *slot == SlotChange::Made);
        let until_made = &after[..made.unwrap_or(after.len())];
        // Until a new slot is created, a dropped one is the slot that existed at the commit.
        if let Some(dropped) = until_made.iter().position(|(slot, _)| *slot == SlotChange::Dropped) {
            return until_made[dropped..].iter().take(2).map(|(_, piece)| piece.clone()).collect();
        }
        if let Some(made) = made {
            let commit = self.commit(insert);
            let since =
                before.iter().rposition(|(slot, _)| *slot == SlotChange::Made).map_or(0, |last| last + 1);
            let dropped = before[since..].iter().find(|(slot, _)| *slot == SlotChange::Dropped);
            let slots = dropped.into_iter().chain([&after[made]]).map(|(_, piece)| piece.clone());
            return commit.into_iter().chain(slots).collect();
        }
        let missed = until_made.first().or(before.last()).filter(|(slot, _)| *slot == SlotChange::Missed);
        missed.map(|(_, piece)| piece.clone()).into_iter().collect()
    }

    /// The commit of a row, unless its response was lost.
    fn commit(&self, insert: &RecordWrite) -> Option<Evidence> {
        let is_recorded =
            insert.committed > insert.seq && self.unanswered.iter().all(|open| open.seq != insert.seq);
        is_recorded
            .then(|| Evidence { seq: insert.committed, sentence: format!("{} commits it.", insert.actor) })
    }

    /// The parking of the order's first unreadable row, if that row was not repaired before this one committed.
    fn held_up(&self, insert: &RecordWrite) -> Option<Evidence> {
        let parked = self.parked(insert.text("key"))?;
        let row = &self.stored.iter().find(|stored| stored.seq == parked.seq)?.row;
        let is_repaired = |stored: &RecordWrite| {
            stored.row == *row
                && stored.text("state") != PARKED
                && (parked.seq + 1..insert.committed).contains(&stored.seq)
        };
        (!self.stored.iter().any(is_repaired)).then_some(parked)
    }

    /// The repair of a parked row, if it came after the relays' last poll.
    fn repaired_too_late(&self, parked: u64) -> Option<Evidence> {
        let row = &self.stored.iter().find(|stored| stored.seq == parked)?.row;
        let is_repair = |stored: &&RecordWrite| {
            stored.row == *row
                && stored.text("state") == WAITS
                && stored.seq > parked.max(self.relays.last_poll)
        };
        let repair = self.stored.iter().find(is_repair)?;
        let sentence = format!("{} repairs {}, but no relay polls after that.", repair.actor, row.key);
        Some(Evidence { seq: repair.seq, sentence })
    }

    /// The publication of a row with a higher id, after which a relay that polls by id skips this one.
    fn passed(&self, insert: &RecordWrite) -> Option<Evidence> {
        let is_higher =
            |stored: &&RecordWrite| stored.row.table == OUTBOX && stored.number(PLACE) > insert.number(PLACE);
        let higher = self.stored.iter().filter(is_higher);
        let published = higher.filter_map(|stored| self.publication(&stored.row.key));
        let first = published.min_by_key(|published| published.seq)?;
        let sentence = format!("{} publishes {}.", first.actor, first.message.id);
        Some(Evidence { seq: first.seq, sentence })
    }
}
