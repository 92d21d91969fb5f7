//! Checks that no committed write replaces a newer version in the view with an older one.
//!
//! The statement that replaces a version also stores the replaced one on the row, so the evidence comes from
//! the database.

use hashbrown::HashMap;
use hashbrown::hash_map::Entry;
use text::counted;

use super::history::History;
use super::mail::{Delivery, MessageHistory, Published, RecordWrite};
use super::{Check, EVIDENCE_MAX, Finding};
use crate::journal::event::{Effect, RowRef};
use crate::journal::verdict::Evidence;
use crate::spec::names::VIEW;

/// The check of this invariant.
pub(crate) const CHECK: Check = Check {
    name: "view-never-goes-back",
    title: "The view never goes back",
    breach: "stale overwrite",
    rule: "No transaction leaves a row of the view at a lower version than it found. If the source restarted its numbering, the real order of events counts.",
    judge,
};

/// A transaction's net change to a row; intermediate values are invisible.
struct Change<'a> {
    first: &'a RecordWrite,
    last: &'a RecordWrite,
}

impl Change<'_> {
    /// Returns the version that the transaction replaced, and the one that it wrote.
    fn versions(&self) -> (i64, i64) {
        (self.first.versions.0, self.last.versions.1)
    }

    fn goes_back(&self, history: &History) -> bool {
        let (from, to) = self.versions();
        if history.mail.begins_anew {
            place(&history.mail, self.last) < replaced(history, self.first)
        } else {
            to < from
        }
    }
}

/// Returns the position of a written event among the events of its key.
fn place(mail: &MessageHistory, stored: &RecordWrite) -> u64 {
    mail.publication(&stored.operation).map_or(0, |published| published.message.version)
}

/// The position of the event that a write replaced. In a live run several may have left this version, and the
/// earliest gives no false violation.
fn replaced(history: &History, stored: &RecordWrite) -> u64 {
    let mail = &history.mail;
    if history.ordered {
        return newer(mail, stored).map_or(0, |newer| place(mail, newer));
    }
    let left = mail.stored.iter().filter(|other| other.seq != stored.seq && is_replaced(other, stored));
    left.map(|other| place(mail, other)).min().unwrap_or_default()
}

/// Returns the last earlier write of the version that this one replaced.
fn newer<'a>(mail: &'a MessageHistory, stored: &RecordWrite) -> Option<&'a RecordWrite> {
    mail.stored.iter().rev().find(|other| other.seq < stored.seq && is_replaced(other, stored))
}

fn is_replaced(other: &RecordWrite, stored: &RecordWrite) -> bool {
    other.row == stored.row && other.effect != Effect::Unchanged && other.versions.1 == stored.versions.0
}

fn judge(history: &History) -> Finding {
    let writes = history.mail.stored.iter();
    let writes = writes.filter(|stored| stored.row.table == VIEW && stored.effect != Effect::Unchanged);
    let changes = changes(writes);
    let mut back = changes.iter().filter(|change| change.goes_back(history));
    let count = back.clone().count() as u64;
    let (found, evidence) = match back.next() {
        None => (format!("{}, none to a lower version", counted(changes.len(), "write")), Vec::new()),
        Some(change) => {
            let (from, to) = change.versions();
            let own = Change { first: change.first, last: change.first };
            let lower = if own.goes_back(history) { change.first } else { change.last };
            let found = match newer(&history.mail, change.first).filter(|_| history.mail.begins_anew) {
                Some(newer) => {
                    format!("the view went from {} back to {}", newer.operation, change.last.operation)
                }
                None => format!("{} went from version {from} back to {to}", change.last.row.key),
            };
            (found, evidence(history, lower))
        }
    };
    Finding { expected: "versions that only increase".into(), found, count, evidence }
}

/// Merges each transaction's writes to a row into one change.
fn changes<'a>(writes: impl Iterator<Item = &'a RecordWrite>) -> Vec<Change<'a>> {
    let mut changes: Vec<Change> = Vec::new();
    let mut places: HashMap<(&RowRef, u64), usize> = HashMap::new();
    for stored in writes {
        let change = Change { first: stored, last: stored };
        if stored.committed == stored.seq {
            changes.push(change);
            continue;
        }
        match places.entry((&stored.row, stored.committed)) {
            Entry::Occupied(place) => changes[*place.get()].last = stored,
            Entry::Vacant(place) => {
                place.insert(changes.len());
                changes.push(change);
            }
        }
    }
    changes
}

fn describe_publication(published: &Published) -> Evidence {
    let (id, version) = (&published.message.id, published.message.source_version());
    Evidence { seq: published.seq, sentence: format!("{id} is published, version {version}.") }
}

fn evidence(history: &History, stored: &RecordWrite) -> Vec<Evidence> {
    let mail = &history.mail;
    if let Some(pieces) = mail.stale_fetch(stored) {
        return pieces;
    }
    let mut pieces = Vec::new();
    let (previous, version) = stored.versions;
    let newer = newer(mail, stored);
    let delivery = mail.delivery_before(stored);
    if let Some(newer) = newer {
        let sentence = format!("{} writes {}: version {previous}.", newer.actor, newer.operation);
        pieces.push(Evidence { seq: newer.seq, sentence });
        // After a renumbering, only its publication shows that it is newer.
        let renumbered = mail.publication(&newer.operation).filter(|_| mail.begins_anew);
        pieces.extend(renumbered.map(describe_publication));
    }
    pieces.extend(mail.publication(&stored.operation).map(describe_publication));
    pieces.extend(newer.and_then(|newer| stored.look_before(newer)));
    pieces.extend(mail.detour(stored));
    if let Some(delivery) = delivery {
        let sentence = format!("{} receives {}.", delivery.actor, delivery.message);
        pieces.push(Evidence { seq: delivery.seq, sentence });
    }
    // One partition delivers in order, so different partitions explain the reordering.
    let is_apart = |of_newer: &&Delivery| delivery.is_some_and(|own| own.partition != of_newer.partition);
    // So does a consumer that received the newer event later and wrote it first.
    let has_room = history.ordered && pieces.len() + 2 <= EVIDENCE_MAX;
    let overtook = |of_newer: &&Delivery| has_room && delivery.is_some_and(|own| own.seq < of_newer.seq);
    let of_newer = newer.and_then(|newer| mail.delivery_before(newer));
    let of_newer = of_newer.filter(|of_newer| is_apart(of_newer) || overtook(of_newer));
    pieces.extend(of_newer.map(|Delivery { seq, actor, message, partition, .. }| {
        let sentence = format!("{actor} receives {message} from partition {partition}.");
        Evidence { seq: *seq, sentence }
    }));
    let sentence =
        format!("{} writes {}: version {version} over {previous}.", stored.actor, stored.operation);
    pieces.push(Evidence { seq: stored.seq, sentence });
    pieces
}
