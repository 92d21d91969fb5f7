//! Tracks the sequence and number of deliveries, which shows whether a run tested duplicates and reordering.

use std::collections::BTreeSet;

use hashbrown::HashMap;

use super::Counted;
use super::overlap::Find;
use super::phrases::field;
use crate::checks::mail::is_relay;
use crate::journal::event::{Effect, Entry, Event, Message, Text};
use crate::spec::names::{OUTBOX, PARKED, VIEW};
use crate::story::delivery_tracker::Handed;

/// Follows the deliveries.
#[derive(Debug, Default)]
pub(super) struct Post {
    /// How many there were, and to whom.
    pub count: u64,
    pub busy: BTreeSet<Text>,
    handed: Handed,
    /// By topic and key: the newest version that was delivered, with its entry for as long as an example is wanted.
    newest: HashMap<(bool, Text), (u64, Option<Entry>)>,
    has_overtaken: bool,
    /// By event that was delivered: its place among those of its order, and the version that its source gave it.
    places: HashMap<Text, (u64, u64)>,
    /// By order: the event that the view shows, and the write that brought it there for as long as an example is wanted.
    shown: HashMap<Text, (Text, Option<Entry>)>,
    has_turned_away: bool,
    /// A row of the outbox whose event was not published yet.
    lies: Option<Lies>,
    was_kept: bool,
}

/// A row of the outbox.
#[derive(Debug)]
struct Lies {
    put: Entry,
    /// Before its transaction has committed there is nothing that could survive.
    is_committed: bool,
    /// What went wrong while it lay there.
    trouble: Option<Entry>,
}

impl Post {
    /// Takes the next entry.
    pub fn see(&mut self, entry: &Entry) -> Option<Find> {
        let handed = self.handed.see(entry);
        let (Event::Delivered { message, .. }, Some((is_second, is_again))) = (&entry.event, handed) else {
            return self.view(entry).or_else(|| self.outbox(entry));
        };
        self.places.insert(message.id.clone(), (message.version, message.source_version()));
        self.count += 1;
        self.busy.extend(entry.actor.clone());
        if is_again {
            return Some((Counted::Doubled, vec![entry.clone()]));
        }
        self.overtakes(entry, message, is_second)
    }

    /// Follows what the view shows. It finds what was turned away as old, and was not.
    fn view(&mut self, entry: &Entry) -> Option<Find> {
        let Event::Stored { row, effect, .. } = &entry.event else { return None };
        if row.table != VIEW {
            return None;
        }
        if *effect != Effect::Unchanged {
            let write = (!self.has_turned_away).then(|| entry.clone());
            self.shown.insert(row.key.clone(), (entry.operation.clone()?, write));
            return None;
        }
        let ((place, version), (shown_place, shown_version)) = self.left_and_shown(entry)?;
        // An event that came early is reported through its buffering or requeueing.
        if place <= shown_place || version > shown_version + 1 {
            return None;
        }
        self.has_turned_away = true;
        let shown = self.shown.get(&row.key).and_then(|(_, write)| write.clone());
        Some((Counted::TurnedAway, shown.into_iter().chain([entry.clone()]).collect()))
    }

    /// Whether the view was left alone though an event is newer than what it shows: that protects it from nothing.
    pub fn is_newer(&self, entry: &Entry) -> bool {
        self.left_and_shown(entry).is_some_and(|((place, _), (shown, _))| place > shown)
    }

    /// Whether an event is newer than all that the view has shown of its order.
    pub fn is_ahead_of_the_view(&self, message: &Message) -> bool {
        let shown = self.shown.get(&message.key).and_then(|(id, _)| self.places.get(id));
        shown.is_none_or(|(place, _)| *place < message.version)
    }

    /// The position and version of the arriving event and of the one in the view, if the entry is about the view.
    fn left_and_shown(&self, entry: &Entry) -> Option<((u64, u64), (u64, u64))> {
        let Event::Stored { row, .. } = &entry.event else { return None };
        let left = self.places.get(entry.operation.as_ref()?).filter(|_| row.table == VIEW)?;
        let shown = self.shown.get(&row.key).and_then(|(id, _)| self.places.get(id));
        Some((*left, shown.copied().unwrap_or_default()))
    }

    fn outbox(&mut self, entry: &Entry) -> Option<Find> {
        if self.was_kept {
            return None;
        }
        match (&entry.event, &mut self.lies) {
            (Event::Stored { row, effect: Effect::Inserted, .. }, None) if row.table == OUTBOX => {
                let is_committed = matches!(entry.event, Event::Stored { committed: true, .. });
                self.lies = Some(Lies { put: entry.clone(), is_committed, trouble: None });
            }
            // Without the outbox, the event would have been lost with its writer or sender. A crash inside the
            // transaction leaves no row, and a crash during the writer's next order is harmless in any design.
            (Event::Crashed | Event::Unreachable { .. }, Some(lies))
                if lies.is_committed
                    && (lies.put.actor == entry.actor && lies.put.operation == entry.operation
                        || is_relay(entry)) =>
            {
                lies.trouble.get_or_insert_with(|| entry.clone());
            }
            // It waits for another reason.
            (Event::Stored { row, now, .. }, Some(lies))
                if is_row_of(&lies.put, &row.key) && field(now, "state").as_deref() == Some(PARKED) =>
            {
                self.lies = None;
            }
            (Event::Committed, Some(lies)) if lies.put.actor == entry.actor => lies.is_committed = true,
            (Event::RolledBack | Event::Crashed | Event::EngineRefused { .. }, Some(lies))
                if lies.put.actor == entry.actor && !lies.is_committed =>
            {
                self.lies = None;
            }
            (Event::Published { message, .. }, Some(lies)) if is_row_of(&lies.put, &message.id) => {
                let Lies { put, trouble, .. } = self.lies.take()?;
                let trouble = trouble?;
                self.was_kept = true;
                return Some((Counted::KeptInOutbox, vec![put, trouble, entry.clone()]));
            }
            _ => {}
        }
        None
    }

    fn overtakes(&mut self, entry: &Entry, message: &Message, is_second: bool) -> Option<Find> {
        let key = (is_second, message.key.clone());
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

fn is_row_of(put: &Entry, message: &str) -> bool {
    matches!(&put.event, Event::Stored { row, .. } if row.key == message)
}
