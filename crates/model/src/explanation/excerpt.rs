//! Keeps the entries around a verdict's evidence, so that a cause can be traced without holding a long journal.

use std::collections::BTreeSet;

use super::phrases::{fetched, message, operation, read, stored, wrote};
use crate::journal::event::{Basis, Entry, Event};
use crate::journal::verdict::Verdict;
use crate::spec::names::request_of;

/// The number of entries kept before each piece of evidence.
const BEFORE_MAX: u64 = 3_000;
/// The number of entries kept after it: a pause is recorded at its end, and a commit after its write.
const AFTER_MAX: u64 = 500;

/// Parts of a journal, in order.
#[derive(Debug)]
pub(super) struct Excerpt {
    evidence: BTreeSet<u64>,
    entries: Vec<Entry>,
}

impl Excerpt {
    pub(super) fn new(verdict: &Verdict) -> Self {
        let evidence = verdict.judgements.iter().flat_map(|judgement| &judgement.evidence);
        Self { evidence: evidence.map(|piece| piece.seq).collect(), entries: Vec::new() }
    }

    /// Keeps the entry if it is near a piece of evidence.
    pub(super) fn observe(&mut self, entry: &Entry) {
        let near = entry.seq.saturating_sub(AFTER_MAX)..=entry.seq.saturating_add(BEFORE_MAX);
        let is_idle = matches!(entry.event, Event::NothingThere | Event::Thought { .. } | Event::Verdict(_));
        if !is_idle && self.evidence.range(near).next().is_some() {
            self.entries.push(entry.clone());
        }
    }

    pub(super) fn get(&self, seq: u64) -> Option<&Entry> {
        self.between(seq.checked_sub(1)?, seq.saturating_add(1)).next()
    }

    pub(super) fn all(&self) -> std::slice::Iter<'_, Entry> {
        self.entries.iter()
    }

    /// Returns the entries strictly between two sequence numbers.
    pub(super) fn between(&self, after: u64, before: u64) -> std::slice::Iter<'_, Entry> {
        let start = self.entries.partition_point(|entry| entry.seq <= after);
        let rest = &self.entries[start..];
        rest[..rest.partition_point(|entry| entry.seq < before)].iter()
    }

    /// The entries before this one, latest first.
    pub(super) fn before(&self, entry: &Entry) -> impl Iterator<Item = &Entry> {
        self.between(entry.seq.saturating_sub(BEFORE_MAX), entry.seq).rev()
    }

    /// The earlier entries of the same actor, latest first.
    pub(super) fn own_before<'a>(&'a self, entry: &'a Entry) -> impl Iterator<Item = &'a Entry> {
        self.before(entry).filter(|other| other.actor == entry.actor)
    }

    /// Returns the delivery that an actor was handling in this entry.
    pub(super) fn delivery_for<'a>(&'a self, entry: &'a Entry) -> Option<&'a Entry> {
        let id = operation(entry);
        self.own_before(entry).find(|other| {
            matches!(other.event, Event::Delivered { .. })
                && message(other).is_some_and(|message| message.id == id || message.id == request_of(id))
        })
    }

    /// Returns the read of the same row that came before a write in its operation.
    pub(super) fn read_for<'a>(&'a self, write: &'a Entry) -> Option<&'a Entry> {
        let row = wrote(write)?.row;
        self.own_before(write)
            .find(|other| other.operation == write.operation && read(other).is_some_and(|(of, _)| of == row))
    }

    /// Returns the fetch from the source whose response a write stored.
    pub(super) fn fetch_for<'a>(&'a self, write: &'a Entry) -> Option<&'a Entry> {
        stored(write)?;
        let previous = self.own_before(write).find(|own| own.step.is_some() && own.step != write.step);
        previous.filter(|own| fetched(own).is_some())
    }

    /// Returns the write that this one replaced without having read it.
    ///
    /// The stamps that the database returned decide, since a live run may record the two in either order.
    pub(super) fn overwritten_by<'a>(&'a self, write: &'a Entry) -> Option<&'a Entry> {
        let Event::Wrote { row, overwrote, basis: Basis::EarlierRead, .. } = &write.event else {
            return None;
        };
        read(self.read_for(write)?).filter(|(_, found)| found.last_op != *overwrote)?;
        self.all()
            .rfind(|other| operation(other) == overwrote && wrote(other).is_some_and(|it| it.row == row))
    }
}
