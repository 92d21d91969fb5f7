//! Detects a committed outbox row that a relay could not read yet, because an older transaction was still open.

use std::collections::BTreeMap;

use super::phrases::{actor_of, stored};
use crate::journal::event::{Effect, Entry, Event, Text};
use crate::spec::names::OUTBOX;

/// The function by which a relay reads only the rows of transactions that are older than every running one.
const XMIN: &str = "pg_snapshot_xmin";

/// Tracks transactions that have written, until there is an example.
#[derive(Debug, Default)]
pub(super) struct HeldBackRows {
    /// Each actor's open transaction.
    open: BTreeMap<Text, Transaction>,
    /// The latest row that was committed while an older transaction was open, until that transaction ends.
    waiting: Option<Waiting>,
    /// The first such row that a poll did not return, and that poll.
    missed: Option<(Waiting, Entry)>,
    /// The publication of that row.
    published: Option<Entry>,
}

#[derive(Debug)]
struct Transaction {
    /// The step at which PostgreSQL gave it its id.
    first_write: Entry,
    /// The event that it inserted into the outbox.
    event: Option<Text>,
}

#[derive(Debug)]
struct Waiting {
    event: Text,
    commit: Entry,
    /// The first write of the older transaction.
    older: Entry,
}

impl HeldBackRows {
    /// Observes the next entry.
    pub(super) fn observe(&mut self, entry: &Entry) {
        if let Some((row, _)) = &self.missed {
            let is_missed_row =
                matches!(&entry.event, Event::Published { message, .. } if message.id == row.event);
            if is_missed_row && self.published.is_none() {
                self.published = Some(entry.clone());
            }
            return;
        }
        let Some(actor) = &entry.actor else { return };
        match &entry.event {
            // A write gets its transaction id before it waits for a row lock.
            Event::Stored { committed: false, .. } | Event::Blocked { .. } => self.wrote(actor, entry),
            Event::Stored { .. }
            | Event::Committed
            | Event::RolledBack
            | Event::EngineRefused { .. }
            | Event::Crashed
            | Event::CutOff(_) => self.ended(actor, entry),
            Event::NothingThere | Event::Claimed { .. } if reads_below_xmin(entry) => {
                self.missed = self.waiting.take().map(|row| (row, entry.clone()));
            }
            _ => {}
        }
    }

    fn wrote(&mut self, actor: &Text, entry: &Entry) {
        let record = stored(entry);
        // An update that matches no row needs no id.
        if record.is_some_and(|it| it.effect == Effect::Unchanged) {
            return;
        }
        let begin = || Transaction { first_write: entry.clone(), event: None };
        let open = self.open.entry(actor.clone()).or_insert_with(begin);
        if let Some(insert) = record.filter(|it| it.row.table == OUTBOX && it.effect == Effect::Inserted) {
            open.event = Some(insert.row.key.clone());
        }
    }

    fn ended(&mut self, actor: &Text, entry: &Entry) {
        let Some(Transaction { first_write, event }) = self.open.remove(actor) else { return };
        self.waiting.take_if(|row| row.older.seq == first_write.seq);
        let others = self.open.values().map(|other| &other.first_write);
        let older = others.min_by_key(|write| write.seq).filter(|write| write.seq < first_write.seq);
        if let (Some(event), Some(older), Event::Committed) = (event, older, &entry.event) {
            self.waiting = Some(Waiting { event, commit: entry.clone(), older: older.clone() });
        }
    }

    /// Describes the wait. The order of entries proves it only in a scheduled run.
    pub(super) fn describe(&self) -> Option<String> {
        let ((Waiting { event, commit, older }, poll), published) =
            self.missed.as_ref().zip(self.published.as_ref())?;
        Some(format!(
            "{} committed {event} [{}] while {}'s older transaction was still open [{}]. {} reads only below xmin, so its poll left the row out [{}]. It was published after that transaction had ended [{}].",
            actor_of(commit),
            commit.seq,
            actor_of(older),
            older.seq,
            actor_of(poll),
            poll.seq,
            published.seq
        ))
    }
}

/// Whether an entry is a poll that reads by transaction id.
pub(super) fn reads_below_xmin(entry: &Entry) -> bool {
    entry.sql.iter().any(|sql| sql.text.contains(XMIN))
}
