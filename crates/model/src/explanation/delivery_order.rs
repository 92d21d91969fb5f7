//! Tracks the sequence and number of deliveries, which shows whether a run tested duplicates and reordering.

use std::collections::BTreeSet;

use hashbrown::HashMap;

use super::Counted;
use super::overlap::Finding;
use super::phrases::field;
use crate::checks::mail::is_relay;
use crate::explanation::delivery_tracker::DeliveryTracker;
use crate::journal::event::{Effect, Entry, Event, Message, Text};
use crate::spec::names::{OUTBOX, PARKED, VIEW};

/// Tracks the order and the number of deliveries.
#[derive(Debug, Default)]
pub(super) struct DeliveryOrder {
    /// The number of deliveries, and the consumers that received any.
    pub count: u64,
    pub busy: BTreeSet<Text>,
    tracked: DeliveryTracker,
    /// For each topic and key, the newest delivered version. Its entry is kept until there is an example.
    newest: HashMap<(bool, Text), (u64, Option<Entry>)>,
    has_overtaken: bool,
    /// For each delivered event, its position within its order and the version that its source gave it.
    positions: HashMap<Text, (u64, u64)>,
    /// For each order, the event that the view shows. The write is kept until there is an example.
    shown: HashMap<Text, (Text, Option<Entry>)>,
    has_discarded: bool,
    /// An outbox row whose event has not been published yet.
    pending: Option<PendingOutboxRow>,
    was_kept: bool,
}

/// An unpublished outbox row.
#[derive(Debug)]
struct PendingOutboxRow {
    insert: Entry,
    /// Only a committed row can survive a fault.
    is_committed: bool,
    /// The first fault that occurred while the row was pending.
    fault: Option<Entry>,
}

impl DeliveryOrder {
    /// Observes the next entry.
    pub(super) fn observe(&mut self, entry: &Entry) -> Option<Finding> {
        let tracked = self.tracked.observe(entry);
        let (Event::Delivered { message, .. }, Some((is_second_topic, is_redelivery))) =
            (&entry.event, tracked)
        else {
            return self.view(entry).or_else(|| self.outbox(entry));
        };
        self.positions.insert(message.id.clone(), (message.version, message.source_version()));
        self.count += 1;
        self.busy.extend(entry.actor.clone());
        if is_redelivery {
            return Some((Counted::Doubled, vec![entry.clone()]));
        }
        self.overtakes(entry, message, is_second_topic)
    }

    /// Tracks what the view shows, and finds a newer event that was discarded as stale.
    fn view(&mut self, entry: &Entry) -> Option<Finding> {
        let Event::Stored { row, effect, .. } = &entry.event else { return None };
        if row.table != VIEW {
            return None;
        }
        if *effect != Effect::Unchanged {
            let write = (!self.has_discarded).then(|| entry.clone());
            self.shown.insert(row.key.clone(), (entry.operation.clone()?, write));
            return None;
        }
        let ((place, version), (shown_place, shown_version)) = self.arriving_and_shown(entry)?;
        // An event that came early is reported through its buffering or requeueing.
        if place <= shown_place || version > shown_version + 1 {
            return None;
        }
        self.has_discarded = true;
        let shown = self.shown.get(&row.key).and_then(|(_, write)| write.clone());
        Some((Counted::TurnedAway, shown.into_iter().chain([entry.clone()]).collect()))
    }

    /// Whether the entry's event is newer than the view. Ignoring such an event is no protection.
    pub(super) fn is_newer(&self, entry: &Entry) -> bool {
        self.arriving_and_shown(entry).is_some_and(|((place, _), (shown, _))| place > shown)
    }

    /// Whether an event is newer than all that the view has shown of its order.
    pub(super) fn is_ahead_of_the_view(&self, message: &Message) -> bool {
        let shown = self.shown.get(&message.key).and_then(|(id, _)| self.positions.get(id));
        shown.is_none_or(|(place, _)| *place < message.version)
    }

    /// Returns the position and version of the arriving event and of the one in the view, if the entry is about the
    /// view.
    fn arriving_and_shown(&self, entry: &Entry) -> Option<((u64, u64), (u64, u64))> {
        let Event::Stored { row, .. } = &entry.event else { return None };
        let left = self.positions.get(entry.operation.as_ref()?).filter(|_| row.table == VIEW)?;
        let shown = self.shown.get(&row.key).and_then(|(id, _)| self.positions.get(id));
        Some((*left, shown.copied().unwrap_or_default()))
    }

    fn outbox(&mut self, entry: &Entry) -> Option<Finding> {
        if self.was_kept {
            return None;
        }
        match (&entry.event, &mut self.pending) {
            (Event::Stored { row, effect: Effect::Inserted, .. }, None) if row.table == OUTBOX => {
                let is_committed = matches!(entry.event, Event::Stored { committed: true, .. });
                self.pending = Some(PendingOutboxRow { insert: entry.clone(), is_committed, fault: None });
            }
            // Without the outbox, the event would have been lost with its writer or sender. A crash inside the
            // transaction leaves no row, and a crash during the writer's next order is harmless in any design.
            (Event::Crashed | Event::Unreachable { .. }, Some(pending))
                if pending.is_committed
                    && (pending.insert.actor == entry.actor
                        && pending.insert.operation == entry.operation
                        || is_relay(entry)) =>
            {
                pending.fault.get_or_insert_with(|| entry.clone());
            }
            // A parked row waits for another reason.
            (Event::Stored { row, now, .. }, Some(pending))
                if is_row_of(&pending.insert, &row.key) && field(now, "state").as_deref() == Some(PARKED) =>
            {
                self.pending = None;
            }
            (Event::Committed, Some(pending)) if pending.insert.actor == entry.actor => {
                pending.is_committed = true
            }
            (Event::RolledBack | Event::Crashed | Event::EngineRefused { .. }, Some(pending))
                if pending.insert.actor == entry.actor && !pending.is_committed =>
            {
                self.pending = None;
            }
            (Event::Published { message, .. }, Some(pending)) if is_row_of(&pending.insert, &message.id) => {
                let PendingOutboxRow { insert, fault, .. } = self.pending.take()?;
                let fault = fault?;
                self.was_kept = true;
                return Some((Counted::KeptInOutbox, vec![insert, fault, entry.clone()]));
            }
            _ => {}
        }
        None
    }

    fn overtakes(&mut self, entry: &Entry, message: &Message, is_second_topic: bool) -> Option<Finding> {
        let key = (is_second_topic, message.key.clone());
        match self.newest.get(&key) {
            Some((newest, newer)) if message.version < *newest => {
                let newer = newer.clone();
                self.has_overtaken = true;
                Some((Counted::Overtaken, newer.into_iter().chain([entry.clone()]).collect()))
            }
            _ => {
                let kept = (!self.has_overtaken).then(|| entry.clone());
                self.newest.insert(key, (message.version, kept));
                None
            }
        }
    }
}

fn is_row_of(insert: &Entry, message: &str) -> bool {
    matches!(&insert.event, Event::Stored { row, .. } if row.key == message)
}
