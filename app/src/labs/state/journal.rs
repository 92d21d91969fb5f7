//! Holds a run's journal in the browser and folds it up to any entry.

mod checkpoints;
mod timeline;

use model::journal::event::{Entry, Event};
use model::journal::verdict::Verdict;
use model::view::fold::FoldedRun;

use self::checkpoints::Checkpoints;
use self::timeline::{Incident, violations};

/// The most entries that the page keeps; a longer journal is judged by the server and read through the API.
pub const ENTRIES_HELD_MAX: usize = 200_000;

/// A run's entries in order, with the folded state of all of them and of earlier positions.
#[derive(Debug, Default)]
pub struct Journal {
    entries: Vec<Entry>,
    last_seq: u64,
    head: FoldedRun,
    checkpoints: Checkpoints,
    incidents: Vec<(u64, Incident)>,
    kinds: Vec<&'static str>,
    cut: Option<String>,
}

/// The result of adding entries to a [`Journal`].
#[derive(Debug, Default)]
pub struct Appended {
    /// The verdict, if it was among the entries.
    pub verdict: Option<Verdict>,
    /// Whether the run was interrupted.
    pub interrupted: bool,
    /// Whether an entry was missing. The entries after the gap were not added, and must be requested again.
    pub gap: bool,
}

impl Journal {
    /// Removes all entries but keeps their allocation: wasm never returns memory, and would seldom find megabytes in
    /// one piece again.
    pub fn clear(&mut self) {
        let Self { mut entries, .. } = std::mem::take(self);
        entries.clear();
        self.entries = entries;
    }

    /// Appends entries. Known entries are skipped, so a resumed feed repeats nothing.
    pub fn take(&mut self, entries: Vec<Entry>) -> Appended {
        let mut appended = Appended::default();
        for entry in entries {
            if entry.seq <= self.last_seq {
                continue;
            }
            if entry.seq != self.last_seq + 1 {
                appended.gap = true;
                break;
            }
            self.push(entry, &mut appended);
        }
        appended
    }

    fn push(&mut self, entry: Entry, appended: &mut Appended) {
        self.last_seq = entry.seq;
        match &entry.event {
            Event::Verdict(verdict) => {
                for violation in violations(verdict, &self.entries) {
                    self.incidents
                        .insert(self.incidents.partition_point(|other| *other < violation), violation);
                }
                appended.verdict = Some((**verdict).clone());
            }
            Event::Interrupted { reason } => {
                self.cut = Some(reason.clone());
                appended.interrupted = true;
            }
            _ => {}
        }
        if self.entries.len() >= ENTRIES_HELD_MAX {
            return;
        }
        if !self.kinds.contains(&entry.event.name()) {
            self.kinds.push(entry.event.name());
        }
        self.head.see(&entry);
        self.incidents.extend(Incident::of(&entry, &self.head).map(|incident| (entry.seq, incident)));
        self.entries.push(entry);
    }

    /// Returns the reason why the run was interrupted, if it was.
    pub fn cut(&self) -> Option<&str> {
        self.cut.as_deref()
    }

    /// Returns the seq of the last entry that arrived.
    pub fn last_seq(&self) -> u64 {
        self.last_seq
    }

    /// Returns the number of loaded entries.
    pub fn len(&self) -> usize {
        self.entries.len()
    }

    /// Returns all loaded entries.
    pub fn entries(&self) -> &[Entry] {
        &self.entries
    }

    /// The distinct event names, in order of first appearance, so that a list of them never reorders.
    pub fn kinds(&self) -> &[&'static str] {
        &self.kinds
    }

    /// Returns the entry with this seq. There are no gaps, so the seq gives the index.
    pub fn entry(&self, seq: u64) -> Option<&Entry> {
        self.entries.get(usize::try_from(seq).ok()?.checked_sub(1)?)
    }

    /// Returns the folded state of the first `shown` entries.
    pub fn folded(&mut self, shown: usize) -> &FoldedRun {
        if shown >= self.entries.len() {
            return &self.head;
        }
        self.checkpoints.at(shown, &self.entries)
    }

    /// Returns the seq of an actor's next entry after `seq`, or of its last one before.
    pub fn of_actor(&self, actor: &str, seq: u64, forwards: bool) -> Option<u64> {
        let index = usize::try_from(seq).unwrap_or(usize::MAX).min(self.entries.len());
        let is_by_actor = |entry: &&Entry| entry.actor.as_deref() == Some(actor);
        let found = if forwards {
            self.entries[index..].iter().find(is_by_actor)
        } else {
            self.entries[..index.saturating_sub(1)].iter().rfind(is_by_actor)
        };
        found.map(|entry| entry.seq)
    }

    /// The first conflict or violation after an entry, or else the first of all.
    pub fn trouble_after(&self, seq: u64) -> Option<u64> {
        self.incidents
            .iter()
            .find(|incident| incident.0 > seq)
            .or(self.incidents.first())
            .map(|incident| incident.0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn notes(seqs: std::ops::RangeInclusive<u64>) -> Vec<Entry> {
        let note = |seq| Entry {
            seq,
            at_us: seq,
            wall_us: seq,
            actor: None,
            step: None,
            line: None,
            began_us: None,
            operation: None,
            attempt: None,
            causes: Vec::new(),
            event: Event::Note { text: String::new() },
            sql: Vec::new(),
            raw: std::collections::BTreeMap::new(),
        };
        seqs.map(note).collect()
    }

    #[test]
    fn repeated_entry_is_added_once() {
        let mut journal = Journal::default();
        assert!(!journal.take(notes(1..=5)).gap);
        assert!(!journal.take(notes(3..=8)).gap);
        assert_eq!((journal.len(), journal.last_seq()), (8, 8));
    }

    #[test]
    fn entries_after_a_gap_are_rejected() {
        let mut journal = Journal::default();
        journal.take(notes(1..=5));
        assert!(journal.take(notes(7..=8)).gap);
        assert_eq!(journal.last_seq(), 5);
    }

    #[test]
    fn stepping_by_actor_skips_other_actors() {
        let mut entries = notes(1..=6);
        for (entry, actor) in entries.iter_mut().zip(["a", "b", "a", "b", "b", "a"]) {
            entry.actor = Some(actor.into());
        }
        let mut journal = Journal::default();
        journal.take(entries);
        let along = [(1, true), (3, true), (6, true), (6, false), (1, false), (4, false)];
        let along = along.map(|(seq, forwards)| journal.of_actor("a", seq, forwards));
        assert_eq!(along, [Some(3), Some(6), None, Some(3), None, Some(3)]);
    }

    #[test]
    fn fold_follows_the_position_both_ways() {
        let mut journal = Journal::default();
        journal.take(notes(1..=9));
        for shown in [9, 3, 7, 0, 1] {
            assert_eq!(journal.folded(shown).seq, shown as u64);
        }
    }
}
